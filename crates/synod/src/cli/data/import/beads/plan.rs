//! The dependencies of the imported tasks, and the order of the import.
//!
//! An issue can depend on a task of this import, on one that was imported before, or on a closed issue.
//! Other dependencies belong to another project or were deleted; they are ignored, as in beads itself. In a cycle, one dependency is ignored. Both are reported.
//! An issue that depends on an invalid line cannot be imported.

use super::super::Bad;
use super::super::order::{self, Waits};
use super::issue::{Fate, Issue};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Most dependencies of a task.
const AFTER_MAX: usize = 1_000;

pub type Issues = BTreeMap<String, Issue>;
type Parents = BTreeMap<String, BTreeSet<String>>;

/// The order of the import.
#[derive(Debug)]
pub struct Plan {
    /// The issues to import, each with its dependencies.
    pub waits: Waits,
    /// The same in levels: each issue comes after its dependencies.
    pub levels: Vec<Vec<String>>,
    /// Dependencies that were ignored.
    pub notes: Vec<String>,
}

/// Finds the order. Issues that cannot be imported are added to `bad`.
pub fn plan(issues: &mut Issues, bad: &mut Vec<Bad>, before: &BTreeMap<String, Value>) -> Plan {
    let (opened, mut notes) = loop {
        let (mut waits, parents) = waits(issues);
        // Issues that were imported before are tasks already, whatever their line says now.
        waits.iter_mut().filter(|(id, _)| before.contains_key(*id)).for_each(|(_, of)| of.clear());
        let notes = part(&mut waits, issues, before);
        let found: Vec<(String, String)> = waits
            .iter()
            .filter_map(|(id, of)| Some((id.clone(), obstacle(id, of, issues, before)?)))
            .collect();
        if found.is_empty() {
            break (open_circles(waits, &parents), notes);
        }
        for (id, why) in found {
            if let Some(issue) = issues.get_mut(&id) {
                issue.fate = Fate::Bad;
                bad.push(Bad { line: issue.line, why });
            }
        }
    };
    bad.sort_by_key(|bad| bad.line);
    let (waits, levels, circles) = opened;
    notes.extend(circles);
    Plan { waits, levels, notes }
}

/// Removes dependencies that are neither in the file nor imported.
fn part(waits: &mut Waits, issues: &Issues, before: &BTreeMap<String, Value>) -> Vec<String> {
    let mut apart: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for (id, of) in waits.iter_mut() {
        of.retain(|other| {
            let is_known = issues.contains_key(other) || before.contains_key(other);
            if !is_known {
                apart.entry(other.clone()).or_default().push(id);
            }
            is_known
        });
    }
    let told = apart.into_iter().map(|(other, of)| {
        format!("{other} is not in this file; imported without this dependency: {}", super::some(&of))
    });
    told.collect()
}

/// Why an issue with these dependencies cannot be imported.
fn obstacle(
    id: &str,
    of: &BTreeSet<String>,
    issues: &Issues,
    before: &BTreeMap<String, Value>,
) -> Option<String> {
    if of.len() > AFTER_MAX {
        return Some(format!("{id} waits for {} issues; the limit is {AFTER_MAX}", of.len()));
    }
    let bad = of.iter().filter(|other| !before.contains_key(*other)).find_map(|other| {
        let issue = issues.get(other).filter(|issue| issue.fate == Fate::Bad)?;
        Some((other, issue.line))
    });
    bad.map(|(other, line)| format!("{id} waits for {other}, which is left out as well (line {line})"))
}

/// Removes one dependency from each cycle; returns the levels and a note for each cycle.
fn open_circles(mut waits: Waits, parents: &Parents) -> (Waits, Vec<Vec<String>>, Vec<String>) {
    let mut notes = Vec::new();
    loop {
        let mut all = waits.clone();
        let others = waits.values().flatten().filter(|of| !waits.contains_key(*of));
        all.extend(others.map(|of| (of.clone(), BTreeSet::new())));
        let circle = match order::levels(&all) {
            Ok(levels) => return (waits, levels, notes),
            Err(circle) => circle,
        };
        let steps = || circle.iter().zip(circle.iter().cycle().skip(1));
        let is_child =
            |(one, next): &(&String, &String)| parents.get(*one).is_some_and(|of| of.contains(*next));
        // Prefer a child that waits for its parent; otherwise take the last step of the cycle.
        let Some((one, next)) = steps().find(is_child).or(steps().last()) else {
            return (waits, Vec::new(), notes);
        };
        notes
            .push(format!("dependency cycle ({}): {one} does not wait for {next}", order::describe(&circle)));
        if let Some(of) = waits.get_mut(one) {
            of.remove(next);
        }
    }
}

/// The dependencies of open issues, and the parents. Marks issues that wait for skipped ones.
fn waits(issues: &mut Issues) -> (Waits, Parents) {
    let (mut waits, mut parents) = (Waits::new(), Parents::new());
    for (id, issue) in issues.iter() {
        let entry = waits.entry(id.clone()).or_default();
        for (kind, of) in &issue.edges {
            match kind.as_str() {
                "blocks" | "waits-for" | "conditional-blocks" | "depends-on" | "blocked-by" => {
                    entry.insert(of.clone());
                }
                "parent-child" => {
                    parents.entry(id.clone()).or_default().insert(of.clone());
                }
                _ => {}
            }
        }
    }
    inherit(&mut waits, &parents);
    for (child, of) in &parents {
        for parent in of {
            if let Some(entry) = waits.get_mut(parent) {
                entry.insert(child.clone());
            }
        }
    }
    // An issue that waits for a permanently skipped one would start too early.
    loop {
        let away = |id: &String| issues.get(id).is_some_and(|issue| matches!(issue.fate, Fate::Away(_)));
        let more: Vec<String> = waits
            .iter()
            .filter(|(id, of)| issues[*id].fate == Fate::Open && of.iter().any(away))
            .map(|(id, _)| id.clone())
            .collect();
        if more.is_empty() {
            break;
        }
        for id in more {
            if let Some(issue) = issues.get_mut(&id) {
                issue.fate = Fate::Away("left out because they wait for one of these");
            }
        }
    }
    let fate = |id: &String| issues.get(id).map(|issue| issue.fate);
    waits.retain(|id, _| fate(id) == Some(Fate::Open));
    waits.values_mut().for_each(|of| of.retain(|id| matches!(fate(id), None | Some(Fate::Open | Fate::Bad))));
    (waits, parents)
}

/// Children wait for what their parents and ancestors wait for, but not for each other.
fn inherit(waits: &mut Waits, parents: &Parents) {
    let own = waits.clone();
    for child in parents.keys() {
        for above in ancestors(child, parents) {
            let of = own.get(above).into_iter().flatten();
            let of = of.filter(|of| *of != child && !ancestors(of, parents).contains(above));
            waits.entry(child.clone()).or_default().extend(of.cloned());
        }
    }
}

fn ancestors<'p>(id: &'p str, parents: &'p Parents) -> BTreeSet<&'p str> {
    let (mut seen, mut line) = (BTreeSet::new(), vec![id]);
    while let Some(at) = line.pop() {
        let above = parents.get(at).into_iter().flatten().map(String::as_str);
        line.extend(above.filter(|parent| seen.insert(*parent)).collect::<Vec<_>>());
    }
    seen
}

#[cfg(test)]
mod tests {
    use super::super::read;
    use super::*;
    use serde_json::json;

    #[test]
    fn what_waits_for_a_bad_line_is_bad_as_well() {
        let text = r#"{"id":"a","title":"x","priority":9}
{"id":"b","title":"x","dependencies":[{"depends_on_id":"a"}]}
{"id":"c","title":"x","dependencies":[{"depends_on_id":"b"}]}
{"id":"d","title":"x","dependencies":[{"depends_on_id":"external:other:api"}]}
{"id":"e","title":"x","dependencies":[{"depends_on_id":"f"}]}
{"id":"f","title":"x","dependencies":[{"depends_on_id":"e"}]}
{"id":"g","title":"x","dependencies":[{"depends_on_id":"old"}]}
{"id":"j","title":"x","dependencies":[{"depends_on_id":"b","type":"related"}]}"#;
        let mut found = read(text);
        let before = BTreeMap::from([("old".to_owned(), json!({}))]);
        let plan = plan(&mut found.issues, &mut found.bad, &before);
        let told: Vec<String> = found.bad.iter().map(|bad| format!("{} {}", bad.line, bad.why)).collect();
        assert!(told[0].starts_with("1 a has the priority 9"), "{told:?}");
        assert!(told[1].starts_with("2 b waits for a, which is left out as well (line 1)"), "{told:?}");
        assert!(told.len() == 3 && told[2].starts_with("3 c waits for b"), "{told:?}");
        assert_eq!(plan.waits.keys().collect::<Vec<_>>(), ["d", "e", "f", "g", "j"]);
        assert_eq!(plan.levels, [vec!["d", "f", "j", "old"], vec!["e", "g"]]);
        assert_eq!(plan.notes.len(), 2, "{:?}", plan.notes);
        assert!(plan.notes[0].starts_with("external:other:api is not in this file"), "{:?}", plan.notes);
        assert!(plan.notes[1].ends_with("f does not wait for e"), "{:?}", plan.notes);
    }

    #[test]
    fn parents_come_after_their_children_and_lend_them_what_they_wait_for() {
        let line = |id: &str, status: &str, edges: &[(&str, &str)]| {
            let edges: Vec<Value> =
                edges.iter().map(|(kind, of)| json!({"type": kind, "depends_on_id": of})).collect();
            json!({"id": id, "title": "t", "status": status, "dependencies": edges}).to_string()
        };
        let text = [
            line("epic", "open", &[("blocks", "base"), ("blocks", "part")]),
            line("base", "open", &[("blocks", "old"), ("related", "x"), ("blocks", "note")]),
            line("old", "closed", &[]),
            line("note", "pinned", &[]),
            line("part", "in_progress", &[("parent-child", "epic"), ("blocks", "epic")]),
            line("more", "open", &[("parent-child", "epic")]),
            line("ice", "deferred", &[]),
            line("cold", "open", &[("blocks", "ice")]),
            line("colder", "open", &[("blocks", "cold")]),
        ]
        .join("\n");
        let mut found = read(&text);
        assert!(found.bad.is_empty());
        let plan = plan(&mut found.issues, &mut found.bad, &BTreeMap::new());
        assert_eq!(plan.levels, [vec!["base"], vec!["more", "part"], vec!["epic"]], "{plan:?}");
        assert_eq!(plan.waits.len(), 4, "what waits for the deferred is left out with it");
        assert!(plan.notes.len() == 1 && plan.notes[0].ends_with("part does not wait for epic"), "{plan:?}");
    }
}
