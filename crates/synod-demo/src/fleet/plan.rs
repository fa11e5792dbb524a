//! The list of tasks, drawn from a seed.
//!
//! ```text
//!   first commands ─▶ commands that use them ─▶ a sweep of each area ─▶ more commands, in the new style
//! ```
//!
//! A *command* is a calculation: `NAME x` is `x`, or the results of other commands for `x`, times a factor plus a number.
//! Only the task itself has the name of the command's function, so its agent must send that name to the others.
//! A *sweep* changes every file of an area. It depends on all earlier tasks of the area, and later tasks depend on it.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::random::Random;

/// All results are taken modulo this prime, so that they stay small.
pub const MODULUS: u64 = 9_973;
const AREAS: [&str; 6] = ["length", "time", "weight", "money", "light", "sound"];
/// Names of commands; when they are used up, they are repeated with a number.
const WORDS: &str = "amber birch cedar delta ember fjord grove hazel inlet jetty knoll larch maple north ocean \
    pearl quill ridge slate tulip umber vivid willow xenon yarrow zephyr acorn basil clover dune elm fern";

/// A task: a command to add or, without a name, an area to sweep.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Task {
    /// Its number, from 1.
    pub n: u32,
    /// The area it belongs to: a directory under `lib`.
    pub area: String,
    /// Tasks that must be done first.
    pub after: Vec<u32>,
    /// The name of the command.
    pub name: String,
    /// The name of its function.
    pub function: String,
    /// The commands whose results it adds; if there are none, it uses its argument.
    pub uses: Vec<String>,
    /// The factor of the first of them, and the number to add.
    pub sum: (u64, u64),
    /// The style of its file: 1 before the sweep, 2 after it.
    pub style: u8,
    /// Whether it has a line in the changelog.
    pub announced: bool,
    /// Its test: an argument and the expected result.
    pub test: (u64, u64),
}

impl Task {
    /// Whether it changes every file of its area.
    pub fn sweep(&self) -> bool {
        self.name.is_empty()
    }

    /// The names to lock: single files, or a pattern for an area.
    pub fn files(&self) -> Vec<String> {
        let (area, name) = (&self.area, &self.name);
        if self.sweep() {
            return vec![format!("lib/{area}/**")];
        }
        let mut files =
            vec![format!("lib/{area}/{name}.sh"), format!("lib/{area}/index"), format!("tests/{area}.test")];
        files.extend(self.announced.then(|| "CHANGELOG.md".to_owned()));
        files
    }

    /// The title of the task.
    pub fn title(&self) -> String {
        let area = &self.area;
        if self.sweep() {
            format!("{area}: every file in style 2")
        } else {
            format!("{area}: add {}", self.name)
        }
    }

    /// The body of the task in a queue.
    pub fn to_json(&self) -> Value {
        let Task { n, area, after, name, function, uses, sum, style, announced, test } = self;
        json!([n, area, after, name, function, uses, sum, style, announced, test])
    }

    /// The task back from such a body.
    pub fn from_json(body: &Value) -> serde_json::Result<Task> {
        let (n, area, after, name, function, uses, sum, style, announced, test) =
            serde_json::from_value(body.clone())?;
        Ok(Task { n, area, after, name, function, uses, sum, style, announced, test })
    }
}

/// Draws the list; each task comes after its dependencies. A seed gives the same list on every machine.
pub fn draw(seed: u64, tasks: u32) -> Vec<Task> {
    let mut random = Random::new(seed ^ 0x0066_6c65_6574);
    let areas = (tasks as usize / 8).clamp(2, AREAS.len());
    let shift = random.below(AREAS.len() as u64) as usize;
    let area = |n: usize| AREAS[(n % areas + shift) % AREAS.len()];
    let late = ((tasks as usize - areas) * 3 / 8).max(1);
    let early = tasks as usize - areas - late;
    let mut plan = Vec::new();
    (0..early).for_each(|n| add_command(&mut plan, &mut random, area(n), areas));
    for n in 0..areas {
        let after = plan.iter().filter(|task: &&Task| task.area == area(n)).map(|task| task.n).collect();
        plan.push(Task { n: plan.len() as u32 + 1, area: area(n).to_owned(), after, ..Task::default() });
    }
    (0..late).for_each(|n| add_command(&mut plan, &mut random, area(n), areas));
    plan
}

fn add_command(plan: &mut Vec<Task>, random: &mut Random, area: &str, areas: usize) {
    let known: Vec<&Task> = plan.iter().filter(|task| !task.sweep()).collect();
    // The first command of each area uses no others. Later ones use commands from some time before, so that many tasks can run in parallel.
    let reach = if known.len() < areas { 0 } else { known.len() - areas / 2 };
    let mut used: Vec<&Task> = Vec::new();
    for _ in 0..(1 + random.below(2)).min(reach as u64) {
        let one = known[reach - 1 - random.below(reach.min(12) as u64) as usize];
        if !used.contains(&one) {
            used.push(one);
        }
    }
    let words: Vec<&str> = WORDS.split_whitespace().collect();
    let (word, again) = (words[known.len() % words.len()], known.len() / words.len());
    let name = if again == 0 { word.to_owned() } else { format!("{word}{again}") };
    let sweep = plan.iter().find(|task| task.sweep() && task.area == area);
    let mut task = Task {
        n: plan.len() as u32 + 1,
        area: area.to_owned(),
        after: used.iter().copied().chain(sweep).map(|task| task.n).collect(),
        function: format!("{area}_{name}_{:04x}", random.below(0x1_0000)),
        name,
        uses: used.iter().map(|task| task.name.clone()).collect(),
        sum: (2 + random.below(8), 1 + random.below(90)),
        style: if sweep.is_some() { 2 } else { 1 },
        announced: random.below(4) == 0,
        test: (1 + random.below(60), 0),
    };
    plan.push(task.clone());
    task.test.1 = answers(plan, task.test.0)[&task.name];
    plan.pop();
    plan.push(task);
}

/// The result of each command for a number.
pub fn answers(plan: &[Task], number: u64) -> BTreeMap<String, u64> {
    let mut answers: BTreeMap<String, u64> = BTreeMap::new();
    for task in plan.iter().filter(|task| !task.sweep()) {
        let first = task.uses.first().map_or(number, |used| answers[used]);
        let rest: u64 = task.uses.iter().skip(1).map(|used| answers[used]).sum();
        answers.insert(task.name.clone(), (first * task.sum.0 + rest + task.sum.1) % MODULUS);
    }
    answers
}

/// The function name of each command.
#[cfg(test)]
pub fn functions(plan: &[Task]) -> BTreeMap<String, String> {
    plan.iter().map(|task| (task.name.clone(), task.function.clone())).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_list_is_in_order_and_repeatable() {
        for (seed, tasks) in (0..100).flat_map(|seed| [8, 12, 40, 100].map(|tasks| (seed, tasks))) {
            let plan = draw(seed, tasks);
            assert_eq!((plan.len(), &plan), (tasks as usize, &draw(seed, tasks)));
            for (at, task) in plan.iter().enumerate() {
                assert_eq!(task.n as usize, at + 1);
                assert!(task.after.iter().all(|before| *before < task.n), "{task:?}");
            }
            let areas: BTreeSet<&String> = plan.iter().map(|task| &task.area).collect();
            let names: BTreeSet<&String> = plan.iter().map(|task| &task.name).collect();
            assert_eq!(
                names.len() + areas.len() - 1,
                plan.len(),
                "names are unique, and each area has one sweep"
            );
            assert!(plan.iter().any(|task| !task.uses.is_empty()));
        }
        assert_ne!(draw(1, 40), draw(2, 40));
    }

    #[test]
    fn a_task_has_no_function_names_of_others() {
        let plan = draw(7, 40);
        for task in &plan {
            assert_eq!(&Task::from_json(&task.to_json()).unwrap(), task);
            let mut others = plan.iter().filter(|other| other.n != task.n && !other.sweep());
            assert!(others.all(|other| !task.to_json().to_string().contains(&other.function)));
        }
    }
}
