//! Random administration under writes: a quorum that is running can always pass a motion, and every true receipt verifies.
//!
//! `SYNOD_SEEDS=20` runs more seeds.

use super::rig::{Council, OWNERS, Payer, address};
use serde_json::Value;
use synod_council::quorum;
use synod_rig::random::Dice;

#[derive(Clone, Copy, Debug)]
enum Step {
    Add,
    Remove,
    Swap,
    NewKey,
    WrongAddress,
    Kill,
    Restart,
    Restore,
}

#[derive(Clone, Debug)]
struct Owner {
    name: String,
    machine: String,
    is_up: bool,
}

struct World {
    council: Council,
    /// The model: the members, and which of them run.
    owners: Vec<Owner>,
    dice: Dice,
    machines: usize,
}

fn can_decide(owners: &[Owner]) -> bool {
    owners.len() >= 4 && owners.iter().filter(|it| it.is_up).count() >= quorum(owners.len())
}

impl World {
    fn below(&mut self, end: usize) -> usize {
        self.dice.below(end as u64) as usize
    }

    fn running(&self) -> Vec<String> {
        self.owners.iter().filter(|it| it.is_up).map(|it| it.machine.clone()).collect()
    }

    /// A random quorum passes a motion.
    fn decide(&mut self, proposal: &str) -> Value {
        let mut running = self.running();
        let signers: Vec<String> =
            (0..quorum(self.owners.len())).map(|_| running.remove(self.below(running.len()))).collect();
        self.council.decide(proposal, &signers.iter().map(String::as_str).collect::<Vec<_>>())
    }

    fn newcomer(&mut self, name: Option<String>) -> (Owner, String) {
        self.machines += 1;
        let machine = format!("m{}", self.machines);
        let name = name.unwrap_or_else(|| machine.clone());
        let card = self.council.card(&machine, &name);
        (Owner { name, machine, is_up: true }, card)
    }

    /// Waits until the council has the members of the model.
    fn settle(&self) -> Value {
        let status = self.council.settled("heron", self.running().len());
        let names: Vec<&str> =
            status["members"].as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()).collect();
        assert_eq!(names, self.owners.iter().map(|it| &*it.name).collect::<Vec<_>>());
        status
    }

    /// Passes a motion for a new list, starts its new node, and ends the one that has left.
    fn change(&mut self, proposal: &str, next: Vec<Owner>) {
        if !can_decide(&next) {
            let why = if next.len() < 4 { "4 to 31 members" } else { "would stop the council" };
            return self.council.fails(&self.running()[0], &format!("council propose {proposal}"), why);
        }
        let (decided, before) = (self.decide(proposal), self.running());
        self.decide_if_waiting(&decided);
        self.owners = next;
        self.running()
            .iter()
            .filter(|it| !before.contains(it))
            .for_each(|new| self.council.follow(new, &decided));
        self.settle();
        let after = self.running();
        before.iter().filter(|it| !after.contains(it)).for_each(|gone| self.council.kill(gone));
    }

    /// The old members go on while the new node has not started.
    fn decide_if_waiting(&mut self, decided: &Value) {
        if decided["invitation"].is_string() {
            self.decide("issue credits ada/heron 1");
        }
    }

    /// A machine that was off may know none of the members.
    fn restart(&mut self, at: usize) {
        self.council.follow(&self.owners[at].machine, &self.council.json("heron", "council invite"));
        self.owners[at].is_up = true;
    }

    fn take(&mut self, step: Step, payer: &Payer) {
        let (at, mut next) = (self.below(self.owners.len()), self.owners.clone());
        let Owner { name, machine, is_up } = next[at].clone();
        eprintln!("{step:?} {name} of {next:?}");
        match step {
            Step::Add => {
                let (new, card) = self.newcomer(None);
                self.change(&format!("add {card}"), [next, vec![new]].concat());
            }
            Step::Remove => self.change(&format!("remove {}", next.remove(at).name), next),
            Step::Swap | Step::NewKey => {
                let is_swap = matches!(step, Step::Swap);
                let (new, card) = self.newcomer(Some(name.clone()).filter(|_| !is_swap));
                next[at] = new;
                self.change(
                    &if is_swap {
                        format!("swap {name} {card}")
                    } else {
                        format!("add {card} --keep-agents")
                    },
                    next,
                );
            }
            Step::WrongAddress => {
                let known = self.settle()["members"][at]["card"].as_str().unwrap().to_owned();
                let card = if self.below(2) == 0 { known } else { self.newcomer(None).1 };
                let wrong = synod_council::roll::Card { address: Some(address()), ..card.parse().unwrap() };
                self.decide(&format!("add {wrong}"));
                payer.next();
                self.decide("cancel");
            }
            Step::Kill => {
                next[at].is_up = false;
                if is_up && can_decide(&next) {
                    self.council.kill(&machine);
                    self.owners = next;
                }
            }
            Step::Restart => (0..next.len()).filter(|at| !next[*at].is_up).for_each(|at| self.restart(at)),
            // A node from an old copy is one of the faults that the council bears, so all others run.
            Step::Restore => {
                self.take(Step::Restart, payer);
                for (from, to) in [(&*machine, "old"), ("old", &machine)] {
                    self.settle();
                    payer.next();
                    self.council.kill(&machine);
                    self.council.copy(from, to);
                    self.restart(at);
                }
            }
        }
    }
}

fn run(seed: u64) {
    use Step::*;
    eprintln!("seed {seed}");
    let owners = OWNERS.map(|name| Owner { name: name.into(), machine: name.into(), is_up: true }).into();
    let mut world = World { council: Council::running(), owners, dice: Dice(seed), machines: 0 };
    world.council.admit("heron");
    world.decide("issue credits ada/heron 1000000");
    let (payer, mut receipts) = (Payer::start(world.council.space("heron")), Vec::new());
    let mut steps = [Add, Remove, Swap, NewKey, WrongAddress, Kill].repeat(2);
    steps.extend([Add, Kill, Restart, Restore]);
    while !steps.is_empty() {
        receipts.push(world.council.run("heron", &format!("council receipt {}", payer.next())).out);
        let step = steps.remove(world.below(steps.len()));
        world.take(step, &payer);
        world.settle();
        world.decide("issue credits ada/heron 1");
    }
    let (paid, last) = (payer.stop(), world.running().pop().unwrap());
    assert_eq!(world.council.json("heron", "ledger balance credits bo")["balance"], paid);
    for receipt in receipts {
        let verdict = world.council.verify(&last, &receipt);
        assert_eq!(verdict.exit, 0, "{verdict:?}");
    }
    world.council.json(&last, "council verify");
}

#[test]
fn a_running_quorum_always_passes_a_motion_and_receipts_verify() {
    let usual = if std::env::var_os("SYNOD_LONG").is_some() { 20 } else { 1 };
    (1..=std::env::var("SYNOD_SEEDS").map_or(usual, |seeds| seeds.parse().unwrap())).for_each(run);
}
