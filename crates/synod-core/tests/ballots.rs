//! Tests ballots against a model that keeps all votes in a list, and counts them again each time. It shares no code with the machine.
//!
//! Both get the same requests. After every entry they must agree on refusals, on the state of every ballot, on votes and contradictions, and on how often the commands in `then` ran.
//!
//! A ballot must be decided at most once, its decision must not change, and the commands that follow it must run exactly once.
//! `SYNOD_LONG=1` runs ten thousand random lives.

use crate::common::play::{elements, games, text};
use crate::common::{OWNER, Who, World};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use synod_core::refusal::{Code, Refusal};
use synod_core::vote;

const AGENTS: [&str; 4] = ["heron", "wren", "robin", "owl"];
const OPTIONS: [&str; 3] = ["a", "b", "c"];
const KEEP_MS: u64 = 30 * 86_400_000;

#[derive(Clone, Debug)]
enum Action {
    Open(Opening),
    Cast { ballot: usize, who: usize, under: Under, choice: usize, proof: Proof },
    Close { ballot: usize, who: usize },
    Cancel { ballot: usize, who: usize },
    Again { ballot: usize, who: usize, deadline_ms: u64 },
    Forget { ballot: usize, who: usize },
    Restart,
    Reload,
    Pulse,
}

#[derive(Clone, Debug)]
struct Opening {
    who: usize,
    options: usize,
    /// Weight by agent; zero for an agent that is not a voter.
    weights: [u64; 4],
    /// The only principal that may vote for heron, if there is one.
    only: bool,
    rule: usize,
    k: u64,
    deadline_ms: u64,
    changes: bool,
    signed: bool,
    shared: bool,
    /// Whether commands follow the first option, and whether the author has the rights for them.
    then: Option<bool>,
}

/// Whose credential an agent uses.
#[derive(Clone, Copy, Debug)]
enum Under {
    Own,
    /// The admin, who may act as every agent.
    Owner,
}

/// How a vote is signed.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Proof {
    None,
    Good,
    Unverified,
    OtherKey,
    OtherTerms,
}

fn actions() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let spans = prop_oneof![8 => Just(0u64), 3 => 1u64..500, 2 => 500u64..5_000, 1 => Just(KEEP_MS)];
    let weights = [0u64..4, 0u64..3, 0u64..3, 0u64..3];
    let flags = (
        prop::bool::weighted(0.3),
        prop::bool::weighted(0.3),
        prop::bool::weighted(0.3),
        prop::bool::weighted(0.2),
    );
    let then = proptest::option::of(prop::bool::weighted(0.7));
    let open = (0..4usize, 1..4usize, weights, 0..5usize, 1u64..5, 100u64..9_000, flags, then);
    let open = open.prop_map(|(who, options, weights, rule, k, deadline_ms, flags, then)| {
        let (changes, signed, shared, only) = flags;
        Action::Open(Opening {
            who,
            options,
            weights,
            only,
            rule,
            k,
            deadline_ms,
            changes,
            signed,
            shared,
            then,
        })
    });
    let any = || any::<usize>();
    let under = prop_oneof![2 => Just(Under::Own), 1 => Just(Under::Owner)];
    let proof = prop_oneof![
        5 => Just(Proof::Good),
        5 => Just(Proof::None),
        1 => Just(Proof::Unverified),
        1 => Just(Proof::OtherKey),
        1 => Just(Proof::OtherTerms),
    ];
    let cast = (any(), 0..4usize, under, 0..3usize, proof);
    let action = prop_oneof![
        5 => open,
        24 => cast.prop_map(|(ballot, who, under, choice, proof)| Action::Cast { ballot, who, under, choice, proof }),
        2 => (any(), 0..5usize).prop_map(|(ballot, who)| Action::Close { ballot, who }),
        1 => (any(), 0..5usize).prop_map(|(ballot, who)| Action::Cancel { ballot, who }),
        3 => (any(), 0..5usize, 100u64..9_000).prop_map(|(ballot, who, deadline_ms)| Action::Again { ballot, who, deadline_ms }),
        1 => (any(), 0..5usize).prop_map(|(ballot, who)| Action::Forget { ballot, who }),
        1 => Just(Action::Restart),
        1 => Just(Action::Reload),
        1 => Just(Action::Pulse),
    ];
    proptest::collection::vec((spans, action), 1..80)
}

/// A ballot in the model.
#[derive(Clone, Debug)]
struct Ballot {
    opening: Opening,
    number: u64,
    round: u64,
    terms: String,
    deadline: u64,
    /// All votes in order: (agent, option, principal, round). The last one of an agent and round counts.
    votes: Vec<(usize, usize, String, u64)>,
    /// (agent, round) of voters that signed two different votes.
    liars: BTreeSet<(usize, u64)>,
    state: &'static str,
    choice: Option<usize>,
    ended: u64,
    /// How long no node ran since then.
    away: u64,
}

impl Ballot {
    fn total(&self) -> u64 {
        self.opening.weights.iter().sum()
    }

    /// The votes that count: one for each agent.
    fn cast(&self) -> BTreeMap<usize, (usize, String)> {
        let of_round = self.votes.iter().filter(|(.., round)| *round == self.round);
        of_round.map(|(who, option, principal, _)| (*who, (*option, principal.clone()))).collect()
    }

    fn weight(&self, option: usize) -> u64 {
        self.cast()
            .iter()
            .filter(|(_, (of, _))| *of == option)
            .map(|(who, _)| self.opening.weights[*who])
            .sum()
    }

    /// Whether this weight is enough under the rule.
    fn enough(&self, weight: u64) -> bool {
        let total = self.total();
        match self.opening.rule {
            0 => 2 * weight > total,
            1 => 3 * weight >= 2 * total,
            2 => weight == total,
            3 => weight >= self.opening.k,
            _ => {
                // Even if as many voters cheat as the rule tolerates, two quorums share an honest one.
                let liars = (0..total).filter(|f| 3 * f < total).max().unwrap_or(0);
                2 * weight > total + liars
            }
        }
    }

    /// Whether an option can still win with the votes that are missing.
    fn hopeless(&self) -> bool {
        let left: u64 =
            (0..4).filter(|who| !self.cast().contains_key(who)).map(|who| self.opening.weights[who]).sum();
        !(0..self.opening.options).any(|option| self.enough(self.weight(option) + left))
    }

    /// Counts the votes at the end.
    fn count(&self) -> Option<usize> {
        let most = (0..self.opening.options).map(|option| self.weight(option)).max()?;
        let best: Vec<usize> =
            (0..self.opening.options).filter(|option| self.weight(*option) == most).collect();
        (self.enough(most) && best.len() == 1).then(|| best[0])
    }

    fn end(&mut self, state: &'static str, choice: Option<usize>, now: u64) {
        assert_eq!(self.state, "open", "a ballot ends only once");
        (self.state, self.choice, self.ended, self.away) = (state, choice, now, 0);
    }
}

#[derive(Default)]
struct Pair {
    world: World,
    ballots: Vec<Ballot>,
    /// How often the commands in `then` ran or were refused.
    followed: (u64, u64),
}

/// What the model expects of a request.
type Expected = Result<Value, Code>;

impl Pair {
    fn new() -> Pair {
        let mut pair = Pair::default();
        for agent in AGENTS {
            pair.world.grant(agent);
        }
        pair
    }

    fn act(&mut self, span: u64, action: &Action) {
        self.world.time += span;
        let now = self.world.time;
        // An entry that starts an epoch does not process timers.
        if !matches!(action, Action::Restart) {
            self.wake(now);
        }
        match action {
            Action::Restart => {
                let away = now - self.world.fold.time().0;
                let ended = self.ballots.iter_mut().filter(|ballot| ballot.state != "open");
                ended.for_each(|ballot| ballot.away += away);
                self.world.restart();
            }
            Action::Reload => {
                self.world.save_load();
                self.world.pulse();
            }
            Action::Pulse => {
                self.world.pulse();
            }
            Action::Open(opening) => self.open(opening, now),
            action => {
                let index = self.ballot_of(action);
                let Some(index) = index else {
                    self.world.pulse();
                    return;
                };
                let ballot = self.ballots[index].clone();
                let (outcome, expected) = self.apply(index, action, now);
                let outcome = outcome.map_err(|no| no.code);
                assert_eq!(outcome, expected, "{action:?} of {ballot:?}");
            }
        }
        self.compare();
    }

    fn ballot_of(&self, action: &Action) -> Option<usize> {
        let dice = match action {
            Action::Cast { ballot, .. } | Action::Close { ballot, .. } | Action::Cancel { ballot, .. } => {
                *ballot
            }
            Action::Again { ballot, .. } | Action::Forget { ballot, .. } => *ballot,
            _ => return None,
        };
        // Usually one of the newest.
        let count = self.ballots.len();
        (count > 0).then(|| if dice % 3 == 0 { dice / 3 % count } else { count - 1 })
    }

    fn wake(&mut self, now: u64) {
        for at in 0..self.ballots.len() {
            if self.ballots[at].state == "open" && self.ballots[at].deadline <= now {
                match self.ballots[at].count() {
                    Some(won) => self.win(at, won, now),
                    None => self.ballots[at].end("lapsed", None, now),
                }
            }
        }
        let is_asked = |ballot: &Ballot| ballot.choice == Some(0) && ballot.opening.then == Some(false);
        self.ballots.retain(|ballot| {
            ballot.state == "open" || is_asked(ballot) || ballot.ended + KEEP_MS + ballot.away > now
        });
    }

    fn win(&mut self, at: usize, won: usize, now: u64) {
        self.ballots[at].end("decided", Some(won), now);
        match self.ballots[at].opening.then.filter(|_| won == 0) {
            Some(true) => self.followed.0 += 1,
            Some(false) => self.followed.1 += 1,
            None => {}
        }
    }

    fn open(&mut self, opening: &Opening, now: u64) {
        let key = |who: usize| vote::did_key(&[who as u8 + 1; 32]);
        let seat = |who: usize| {
            let mut seat = json!({"voter": AGENTS[who], "weight": opening.weights[who], "key": key(who)});
            if who == 0 && opening.only {
                seat["principal"] = AGENTS[0].into();
            }
            seat
        };
        let seats: Vec<Value> = (0..4).filter(|who| opening.weights[*who] > 0).map(seat).collect();
        let rules = ["majority", "two-thirds", "unanimous", "k-of-n", "byzantine"];
        let mut fields = json!({
            "name": "n", "question": "?", "options": OPTIONS[..opening.options], "seats": seats, "rule": rules[opening.rule],
            "deadline_ms": opening.deadline_ms, "changes": opening.changes, "signed": opening.signed, "shared_principals": opening.shared,
        });
        if opening.rule == 3 {
            fields["k"] = opening.k.into();
        }
        if let Some(may) = opening.then {
            let add = json!({"kv.increment": {"key": "followed"}});
            let no = json!({"kv.check": {"key": "there is no such key"}});
            let commands = if may { json!([add]) } else { json!([add, no]) };
            fields["then"] = json!([{"choice": "a", "commands": commands}]);
        }
        let total: u64 = opening.weights.iter().sum();
        let ballot = Ballot {
            opening: opening.clone(),
            number: 0,
            round: 1,
            terms: String::new(),
            deadline: now + opening.deadline_ms,
            votes: Vec::new(),
            liars: BTreeSet::new(),
            state: "open",
            choice: None,
            ended: 0,
            away: 0,
        };
        let needed = (1..=total).find(|weight| ballot.enough(*weight));
        let wrong = total == 0
            || (opening.signed && opening.changes)
            || (opening.rule == 3 && opening.k > total)
            || (opening.rule == 4 && total < 4)
            || (opening.signed && opening.options > 1 && needed.is_some_and(|needed| 2 * needed <= total));
        let outcome = self.by(opening.who, "ballot.open", &fields);
        match outcome {
            Err(no) => assert!(wrong && no.code == Code::Invalid, "{no}: {opening:?}"),
            Ok(opened) => {
                assert!(!wrong, "{opening:?}");
                assert_eq!(opened["needed"].as_u64(), needed, "{opening:?}");
                let (number, terms) = (opened["ballot"].as_u64().unwrap(), text(&opened["terms"]));
                self.ballots.push(Ballot { number, terms, ..ballot });
            }
        }
    }

    /// Sends a request to both. Returns the result and what the model expects.
    fn apply(&mut self, at: usize, action: &Action, now: u64) -> (Result<Value, Refusal>, Expected) {
        let number = self.ballots[at].number;
        let fields = json!({"ballot": number});
        match *action {
            Action::Cast { who, under, choice, proof, .. } => {
                let principal = match under {
                    Under::Own => AGENTS[who],
                    Under::Owner => OWNER,
                };
                let mut fields = json!({"ballot": number, "choice": OPTIONS[choice]});
                if proof != Proof::None {
                    let key = if proof == Proof::OtherKey { [99; 32] } else { [who as u8 + 1; 32] };
                    fields["key"] = vote::did_key(&key).into();
                    fields["round"] = self.ballots[at].round.into();
                    let terms = self.ballots[at].terms.clone();
                    fields["terms"] = if proof == Proof::OtherTerms { "00".repeat(32) } else { terms }.into();
                    // Each request has a signature of its own.
                    fields["signature"] = format!("{:0128x}", self.world.fold.index().0).into();
                }
                let voter =
                    Who { principal, verified: proof != Proof::Unverified, ..Who::agent(AGENTS[who]) };
                let outcome = self.world.call(voter, "ballot.cast", fields);
                (outcome, self.cast(at, who, principal, choice, proof, now))
            }
            Action::Close { who, .. } => {
                let outcome = self.by(who, "ballot.close", &fields);
                let expected = self.may_end(at, who).map(|()| {
                    match self.ballots[at].count() {
                        Some(won) => self.win(at, won, now),
                        None => self.ballots[at].end("failed", None, now),
                    }
                    self.with_state(at, json!({}))
                });
                (outcome, expected)
            }
            Action::Cancel { who, .. } => {
                let outcome = self.by(who, "ballot.cancel", &fields);
                let expected = self.may_end(at, who).map(|()| {
                    self.ballots[at].end("cancelled", None, now);
                    self.with_state(at, json!({}))
                });
                (outcome, expected)
            }
            Action::Again { who, deadline_ms, .. } => {
                let outcome =
                    self.by(who, "ballot.again", &json!({"ballot": number, "deadline_ms": deadline_ms}));
                let expected = self.own(at, who).and_then(|()| {
                    let ballot = &mut self.ballots[at];
                    if !matches!(ballot.state, "failed" | "lapsed") {
                        return Err(Code::Conflict);
                    }
                    (ballot.state, ballot.round, ballot.ended) = ("open", ballot.round + 1, 0);
                    ballot.deadline = now + deadline_ms;
                    let opened = outcome.as_ref().expect("another round starts");
                    assert_ne!(text(&opened["terms"]), ballot.terms, "another round has other terms");
                    ballot.terms = text(&opened["terms"]);
                    assert_eq!(opened["round"].as_u64(), Some(ballot.round));
                    Ok(opened.clone())
                });
                (outcome, expected)
            }
            Action::Forget { who, .. } => {
                let outcome = self.by(who, "ballot.forget", &fields);
                let seats = self.ballots[at].opening.weights.iter().filter(|weight| **weight > 0).count();
                let expected = self.own(at, who).and_then(|()| {
                    if self.ballots[at].state == "open" {
                        return Err(Code::Conflict);
                    }
                    self.ballots.remove(at);
                    Ok(json!({"seats": seats}))
                });
                (outcome, expected)
            }
            _ => unreachable!("about no ballot"),
        }
    }

    /// The agent with number 4 is the admin.
    fn by(&mut self, who: usize, name: &str, fields: &Value) -> Result<Value, Refusal> {
        let who = AGENTS.get(who).copied().unwrap_or(OWNER);
        self.world.call(Who { principal: who, ..Who::agent(who) }, name, fields)
    }

    fn own(&self, at: usize, who: usize) -> Result<(), Code> {
        if who == 4 || who == self.ballots[at].opening.who { Ok(()) } else { Err(Code::Denied) }
    }

    fn may_end(&self, at: usize, who: usize) -> Result<(), Code> {
        self.own(at, who)?;
        if self.ballots[at].state == "open" { Ok(()) } else { Err(Code::Conflict) }
    }

    fn with_state(&self, at: usize, mut reply: Value) -> Value {
        let ballot = &self.ballots[at];
        reply["state"] = ballot.state.into();
        if let Some(choice) = ballot.choice {
            reply["choice"] = OPTIONS[choice].into();
        }
        reply
    }

    fn cast(
        &mut self,
        at: usize,
        who: usize,
        principal: &str,
        choice: usize,
        proof: Proof,
        now: u64,
    ) -> Expected {
        let ballot = &mut self.ballots[at];
        let opening = ballot.opening.clone();
        if opening.weights[who] == 0 || (who == 0 && opening.only && principal != AGENTS[0]) {
            return Err(Code::Denied);
        }
        if choice >= opening.options || opening.signed != (proof != Proof::None) {
            return Err(Code::Invalid);
        }
        match proof {
            Proof::Unverified => return Err(Code::Unsupported),
            Proof::OtherKey => return Err(Code::Denied),
            Proof::OtherTerms => return Err(Code::Conflict),
            Proof::None | Proof::Good => {}
        }
        let mine = ballot.cast().get(&who).cloned();
        if let Some((before, _)) = &mine {
            if *before == choice {
                return Ok(self.with_state(at, json!({"counted": true, "again": true})));
            }
            if opening.signed {
                let known = !ballot.liars.insert((who, ballot.round));
                return Ok(self.with_state(at, json!({"counted": false, "again": known})));
            }
        }
        match ballot.state {
            "open" => {}
            "lapsed" => return Err(Code::Expired),
            _ => return Err(Code::Conflict),
        }
        let other = |(of, (_, by)): (&usize, &(usize, String))| *of != who && by == principal;
        if (mine.is_some() && !opening.changes) || (!opening.shared && ballot.cast().iter().any(other)) {
            return Err(Code::Conflict);
        }
        ballot.votes.push((who, choice, principal.to_owned(), ballot.round));
        if !opening.changes {
            let won = (0..opening.options).find(|option| ballot.enough(ballot.weight(*option)));
            match won {
                Some(won) => self.win(at, won, now),
                None if self.ballots[at].hopeless() => self.ballots[at].end("failed", None, now),
                None => {}
            }
        }
        Ok(self.with_state(at, json!({"counted": true, "again": false})))
    }

    /// Compares the whole state.
    fn compare(&self) {
        let listed = self.world.asked("ballot.list", json!({"limit": 1000}));
        let listed: Vec<(u64, String)> = elements(&listed["ballots"])
            .map(|shown| (shown["ballot"].as_u64().unwrap(), text(&shown["state"])))
            .collect();
        let expected: Vec<(u64, String)> =
            self.ballots.iter().map(|ballot| (ballot.number, ballot.state.to_owned())).collect();
        assert_eq!(listed, expected, "all ballots with their states");
        for ballot in &self.ballots {
            let shown = self.world.asked("ballot.show", json!({"ballot": ballot.number}));
            assert_eq!(shown.get("choice").map(text), ballot.choice.map(|choice| OPTIONS[choice].to_owned()));
            let weights: Vec<u64> =
                elements(&shown["options"]).map(|option| option["weight"].as_u64().unwrap()).collect();
            let expected: Vec<u64> =
                (0..ballot.opening.options).map(|option| ballot.weight(option)).collect();
            assert_eq!(weights, expected, "the weights in {ballot:?}");
            assert_eq!(text(&shown["terms"]), ballot.terms);
            assert_eq!(shown["contradictions"].as_u64(), Some(ballot.liars.len() as u64));
            let votes = self.world.asked("ballot.votes", json!({"ballot": ballot.number}));
            let votes: BTreeMap<String, String> = elements(&votes["votes"])
                .filter_map(|vote| Some((text(&vote["voter"]), text(vote.get("choice")?))))
                .collect();
            let named = |(who, (choice, _)): (usize, (usize, String))| {
                (AGENTS[who].to_owned(), OPTIONS[choice].to_owned())
            };
            assert_eq!(votes, ballot.cast().into_iter().map(named).collect(), "the votes of {ballot:?}");
            let evidence = self.world.asked("ballot.evidence", json!({"ballot": ballot.number}));
            let liars: BTreeSet<(String, u64)> = elements(&evidence["evidence"])
                .map(|pair| (text(&pair["voter"]), pair["round"].as_u64().unwrap()))
                .collect();
            let expected =
                ballot.liars.iter().map(|(who, round)| (AGENTS[*who].to_owned(), *round)).collect();
            assert_eq!(liars, expected, "contradicting votes in {ballot:?}");
            let refused = elements(&shown["then"]).filter(|then| then.get("refused").is_some()).count();
            let expected = ballot.choice == Some(0) && ballot.opening.then == Some(false);
            assert_eq!(refused > 0, expected, "refused commands of {ballot:?}");
        }
        let counted =
            self.world.query("kv.get", r#"{"key":"followed"}"#).map(|got| got["value"].as_u64().unwrap());
        assert_eq!(
            counted.unwrap_or(0),
            self.followed.0,
            "what follows is carried out once for each decision"
        );
    }
}

proptest! {
    #![proptest_config(games(200))]

    /// Machine and model agree after every entry.
    #[test]
    fn ballots_do_what_the_model_says(actions in actions()) {
        let mut pair = Pair::new();
        for (span, action) in &actions {
            pair.act(*span, action);
        }
        pair.world.check_replay();
    }
}
