//! A space for tests: composes entries like a node, folds them, and shows their effects.

#![allow(dead_code)]

pub mod grants;
pub mod life;
pub mod play;
pub mod runs;

use serde_json::{Value, json};
use std::collections::{BTreeMap, HashMap};
use std::fmt::{Display, Write};
use std::sync::LazyLock;
use synod_core::catalogue::{self, Spec};
use synod_core::codec::{Late, Reader, Wire};
use synod_core::effects::{Item, items};
use synod_core::entry::{Entry, Envelope, Guard, Header, JSON, Request, compose};
use synod_core::erasable::{StandIn, spell_json};
use synod_core::fold::{Applied, FOLD_VERSION, Fold, Stop};
use synod_core::history::Recorded;
use synod_core::ids::{Epoch, Index, Millis};
use synod_core::json::{Hole, NoBodies, Render, encode, encode_plain, fill};
use synod_core::machines::{Query, space};
use synod_core::refusal::{Code, Refusal};
use synod_core::rules::Rules;
use synod_core::settings::Settings;

/// The first admin of every space here.
pub const OWNER: &str = "owner";

/// The caller, and the request key.
#[derive(Clone, Copy, Debug)]
pub struct Who<'a> {
    pub principal: &'a str,
    pub agent: &'a str,
    pub key: Option<&'a str>,
    pub sequence: Option<(u64, u64)>,
    /// The lease that the agent must hold.
    pub guard: Option<Guard<'a>>,
    /// Whether the node has verified the signatures in the request.
    pub verified: bool,
    /// The task that its pushes come from.
    pub parent: Option<u64>,
}

impl<'a> Who<'a> {
    /// An agent of the owner.
    pub const fn agent(agent: &'a str) -> Self {
        Who { principal: OWNER, agent, key: None, sequence: None, guard: None, verified: false, parent: None }
    }

    /// The node itself.
    pub fn node() -> Self {
        Who { principal: "", ..Who::agent("") }
    }

    fn envelope(&self) -> Envelope<'a> {
        let Who { principal, agent, key, sequence, guard, verified, parent } = *self;
        let (guards, parent) = (guard.into_iter().collect(), parent.map(synod_core::ids::Serial));
        Envelope { principal, agent, key, sequence, guards, verified, parent, ..Envelope::default() }
    }
}

/// A fold, and the log that it has folded.
pub struct World {
    pub fold: Fold,
    pub log: Vec<Vec<u8>>,
    pub time: u64,
    /// The rules of new entries.
    pub rules: Rules,
    pub epoch: u64,
    pub seq: u64,
    tickets: BTreeMap<u64, &'static Spec>,
    /// The index of the first request of each entry of the log.
    firsts: Vec<u64>,
}

impl Default for World {
    fn default() -> Self {
        World::new()
    }
}

impl World {
    /// A space after genesis, in its first epoch, one second after 1970.
    pub fn new() -> Self {
        World::under(Rules::NEWEST)
    }

    /// The same under these rules; later entries may have newer ones.
    pub fn under(rules: Rules) -> Self {
        let fold = Fold::new();
        let mut world = World {
            fold,
            log: Vec::new(),
            time: 1_000,
            rules,
            epoch: 1,
            seq: 0,
            tickets: BTreeMap::new(),
            firsts: Vec::new(),
        };
        world.entry(&[
            genesis(),
            node(&space::Command::Epoch(space::OpenEpoch { version: "test", fitting: Late(None) })),
        ]);
        world
    }

    /// The bytes of the next entry.
    pub fn compose(&mut self, requests: &[Request]) -> Vec<u8> {
        self.seq += 1;
        let header = Header {
            fold_version: self.rules.version(),
            writer: 7,
            epoch: Epoch(self.epoch),
            seq: self.seq,
            time: Millis(self.time),
            known: self.fold.index(),
            known_digest: self.fold.outcomes(),
        };
        compose(&header, requests)
    }

    /// Folds one entry of these requests and checks every invariant.
    pub fn entry(&mut self, requests: &[Request]) -> Applied {
        let bytes = self.compose(requests);
        self.firsts.push(self.fold.index().0 + 1);
        let applied = self.fold.apply(&bytes).expect("an entry of our own folds");
        self.log.push(bytes);
        self.fold.check();
        applied
    }

    /// Restarts the node: opens a new epoch.
    pub fn restart(&mut self) -> Applied {
        (self.epoch, self.seq) = (self.epoch + 1, 0);
        self.entry(&[node(&space::Command::Epoch(space::OpenEpoch { version: "test", fitting: Late(None) }))])
    }

    /// An entry that only carries time.
    pub fn pulse(&mut self) -> Applied {
        self.entry(&[node(&space::Command::Pulse(space::Pulse {}))])
    }

    /// Saves a checkpoint and continues with the loaded one.
    pub fn save_load(&mut self) {
        let (bytes, _) = self.fold.save();
        self.fold = Fold::load(&bytes).expect("a checkpoint just written can be read");
        assert_eq!(self.fold.save().0, bytes, "a checkpoint read back writes the same bytes");
        self.fold.check();
    }

    /// Folds the whole log again: the result must be the same.
    pub fn check_replay(&self) {
        let again = replay(&self.log).expect("the log folds again");
        assert_eq!(again.outcomes(), self.fold.outcomes(), "replay gives the same outcomes");
        assert_eq!(again.chain(), self.fold.chain(), "replay gives the same chain");
        assert!(again.save() == self.fold.save(), "replay gives the same state");
    }

    /// Sends one command in its own entry, and returns the reply as JSON or the refusal.
    pub fn call(&mut self, who: Who<'_>, name: &str, json: impl Display) -> Result<Value, Refusal> {
        self.entry(&[request(who, name, json)?]);
        // A waiting request may be refused in the same entry.
        match self.refused() {
            Some(refusal) => Err(refusal.clone()),
            None => Ok(self.reply(name)),
        }
    }

    /// The same as an agent of the owner; of a refusal it returns only the code.
    pub fn try_as(&mut self, agent: &str, name: &str, json: impl Display) -> Result<Value, Code> {
        self.call(Who::agent(agent), name, json).map_err(|refusal| refusal.code)
    }

    /// The same for a command that must succeed.
    pub fn run_as(&mut self, agent: &str, name: &str, json: impl Display) -> Value {
        self.call(Who::agent(agent), name, json).unwrap_or_else(|no| panic!("{agent}: {name}: {no}"))
    }

    /// Sends one command in its own entry, and returns the reply as JSON; null if there is none.
    pub fn send(&mut self, who: Who<'_>, name: &str, json: impl Display) -> Value {
        self.entry(&[request(who, name, &json).unwrap_or_else(|no| panic!("{name} {json}: {no}"))]);
        self.reply(name)
    }

    /// Changes a setting of the space.
    pub fn set(&mut self, name: &str, value: u64) {
        self.run_as(OWNER, "space.set", json!({"name": name, "value": value}));
    }

    /// Gives a principal the role `agent`.
    pub fn grant(&mut self, principal: &str) {
        self.run_as(OWNER, "space.grant", json!({"principal": principal, "role": "agent"}));
    }

    /// The refusal of the newest request.
    pub fn refused(&self) -> Option<&Refusal> {
        let refusals = &self.fold.effects().refusals;
        refusals.iter().find(|(at, _)| *at == self.fold.index()).map(|(_, refusal)| refusal)
    }

    /// The reply to the newest request, which was the command `name`; null if there is none.
    fn reply(&self, name: &str) -> Value {
        let record = self.items().find_map(|item| match item {
            Item::Reply(at, record) if at == self.fold.index() => Some(record),
            _ => None,
        });
        record.map_or(Value::Null, |record| self.decode(name, record))
    }

    /// The effects of the newest entry, in order.
    pub fn items(&self) -> impl Iterator<Item = Item<'_>> {
        items(&self.fold.effects().stream).map(|item| item.expect("a stream of our own reads"))
    }

    /// The answers of the newest entry to waiting requests: their tickets and records.
    pub fn answers(&self) -> Vec<(u64, Vec<u8>)> {
        let answer = |item: Item<'_>| match item {
            Item::Answer(ticket, record) => Some((ticket.0, record.to_vec())),
            _ => None,
        };
        self.items().filter_map(answer).collect()
    }

    /// A reply to the command `name` as JSON.
    pub fn decode(&self, name: &str, record: &[u8]) -> Value {
        parse(&self.shown(spec(name), record))
    }

    /// A query's answer as JSON text.
    pub fn ask(&self, principal: &str, name: &str, json: impl Display) -> Result<String, Refusal> {
        let spec = spec(name);
        let mut request = Request::default();
        encode(spec, &json.to_string(), &mut request, &mut |_| [0; 16])?;
        let query = Query::get(&mut Reader::new(&request.bytes)).expect("an encoded query reads");
        let mut answer = Vec::new();
        self.fold.ask(principal, query, &mut answer)?;
        Ok(self.shown(spec, &answer))
    }

    /// The answer to a query by the owner, or the code of its refusal.
    pub fn query(&self, name: &str, json: impl Display) -> Result<Value, Code> {
        self.ask(OWNER, name, json).map(|answer| parse(&answer)).map_err(|refusal| refusal.code)
    }

    /// The same for a query that must succeed.
    pub fn asked(&self, name: &str, json: impl Display) -> Value {
        parse(&self.ask(OWNER, name, &json).unwrap_or_else(|no| panic!("{name} {json}: {no}")))
    }

    /// Records which commands the tickets of a new entry belong to.
    pub fn expect(&mut self, first: Index, specs: &[&'static Spec]) {
        for (n, spec) in specs.iter().enumerate() {
            self.tickets.insert(first.0 + n as u64, spec);
        }
    }

    /// Reports that the caller of the request with this ticket has disconnected.
    pub fn withdraw(&mut self, ticket: u64, who: &str) -> Applied {
        let callers = vec![space::Absent { ticket: Index(ticket), agent: who.into(), key: None }];
        self.entry(&[node(&space::Command::Withdraw(space::Withdraw { callers }))])
    }

    /// All effects of the newest entry, one per line.
    pub fn effects(&self) -> String {
        let mut out = String::new();
        let effects = self.fold.effects();
        for item in self.items() {
            match item {
                Item::Reply(index, record) => match self.tickets.get(&index.0) {
                    Some(spec) => writeln!(out, "{}", self.shown(spec, record)),
                    None => Ok(()),
                },
                Item::Refusal(index, code) => {
                    let (_, refusal) =
                        effects.refusals.iter().find(|(at, _)| *at == index).expect("a refusal has a text");
                    assert_eq!(refusal.code, code);
                    // A request that waited may be refused later.
                    if index < effects.first {
                        write!(out, "answer to #{index}: ").expect("writing to a string");
                    }
                    writeln!(out, "{}", self.refusal(refusal))
                }
                Item::Parked(index) => writeln!(out, "parked as #{index}"),
                Item::Void(_) => writeln!(out, "void"),
                Item::Answer(ticket, record) => {
                    let spec = self.tickets.get(&ticket.0).expect("only a request of ours is answered");
                    writeln!(out, "answer to #{ticket}: {}", self.shown(spec, record))
                }
                Item::Event(machine, tag, record) => {
                    let (name, json) = event(machine, tag, record);
                    let text =
                        |it: &StandIn| Some(self.recorded(it.index, |own| own.text(it).into_owned()).into());
                    writeln!(out, "  {name} {}", spell_json(&json, text))
                }
            }
            .expect("writing to a string");
        }
        out
    }

    /// A refusal with all its details.
    pub fn refusal(&self, refusal: &Refusal) -> String {
        let mut out = self.fold.spelled(refusal.clone()).to_string();
        let mut more = |name: &str, value: Option<String>| {
            if let Some(value) = value {
                write!(out, " [{name} {value}]").expect("writing to a string");
            }
        };
        more("holder", refusal.holder.as_ref().map(ToString::to_string));
        more("retry_after_ms", refusal.retry_after_ms.map(|ms| ms.to_string()));
        more("revision", refusal.revision.map(|n| n.to_string()));
        more("number", refusal.number.map(|n| n.to_string()));
        let current = refusal.current.map(|key| {
            let body = self.fold.machines.body(3, synod_core::ids::Serial(key));
            let bytes = body.and_then(|body| body.view().bytes).unwrap_or_default();
            String::from_utf8_lossy(bytes).into_owned()
        });
        more("current", current);
        out
    }

    /// A record as JSON, with its payloads, including those that only the log has.
    pub fn shown(&self, spec: &Spec, record: &[u8]) -> String {
        let mut json = String::new();
        let bodies = (&self.fold, spec.machine_tag);
        let render = Render::new(&bodies);
        render.object(spec.reply, record, &mut json).expect("a reply matches its spec");
        let holes = render.into_holes();
        // Decodes each request once, for all of its payloads.
        let mut shown = Vec::new();
        for of_one in holes.chunk_by(|one, other| one.index == other.index) {
            self.recorded(of_one[0].index, |recorded| {
                for hole in of_one {
                    let mut text = String::new();
                    let is = recorded.show(hole, &mut text).expect("a record of ours is shown");
                    shown.push(is.then_some(text));
                }
            });
        }
        let mut shown = shown.into_iter();
        fill(&mut json, &holes, |_, out| {
            let text = shown.next().flatten();
            out.push_str(text.as_deref().unwrap_or_default());
            text.is_some()
        });
        json
    }

    /// Whether the log has to keep a payload.
    pub fn keeps(&self, recorded: &Recorded<'_>, index: Index, ordinal: u32) -> bool {
        self.fold.needed(index..index.next()).uses(recorded, index)[ordinal as usize]
            != synod_core::history::Use::Dead
    }

    /// Passes the request at an index, as recorded in the log, to `look`.
    pub fn recorded<T>(&self, index: Index, look: impl FnOnce(&Recorded<'_>) -> T) -> T {
        let at = self.firsts.partition_point(|first| *first <= index.0) - 1;
        let entry = Entry::parse(&self.log[at]).expect("an entry of ours");
        let nth = (index.0 - self.firsts[at]) as usize;
        look(&Recorded::of(&entry, nth).expect("a request of ours"))
    }
}

/// The name of an event, and its fields as JSON text.
pub fn event(machine: u8, tag: u8, record: &[u8]) -> (String, String) {
    let spec = catalogue::event(machine, tag).expect("every event has a spec");
    let mut json = String::new();
    Render::new(&NoBodies).object(spec.fields, record, &mut json).expect("an event reads");
    (format!("{}.{}", spec.machine, spec.name), json)
}

/// The placeholder for a payload of a request.
pub fn hole(ordinal: u32) -> Hole {
    Hole { range: 0..0, name: "", index: Index(0), ordinal, at: None, is_anonymous: false, media: None }
}

/// Parses JSON that the space has written.
pub fn parse(json: &str) -> Value {
    serde_json::from_str(json).unwrap_or_else(|error| panic!("{json}: {error}"))
}

/// Folds a whole log.
pub fn replay(log: &[Vec<u8>]) -> Result<Fold, Stop> {
    let mut fold = Fold::new();
    for bytes in log {
        fold.apply(bytes)?;
    }
    Ok(fold)
}

/// The spec of `machine.verb`.
pub fn spec(name: &str) -> &'static Spec {
    static SPECS: LazyLock<HashMap<String, &'static Spec>> = LazyLock::new(|| {
        catalogue::commands().chain(catalogue::queries()).map(|spec| (spec.name(), spec)).collect()
    });
    SPECS.get(name).unwrap_or_else(|| panic!("there is no `{name}`"))
}

/// Encodes a command as an API would.
pub fn request(who: Who<'_>, name: &str, json: impl Display) -> Result<Request, Refusal> {
    let mut request = Request::new(&who.envelope());
    encode(spec(name), &json.to_string(), &mut request, &mut |n| [n as u8; 16])?;
    Ok(request)
}

/// A request as an earlier release wrote it, with all texts inside of the command.
pub fn plain_request(who: Who<'_>, name: &str, json: impl Display) -> Request {
    let mut request = Request::new(&who.envelope());
    encode_plain(spec(name), &json.to_string(), &mut request, &mut |n| [n as u8; 16])
        .expect("a valid command");
    request
}

/// A command of the node itself.
pub fn node(command: &space::Command<'_>) -> Request {
    let mut request = Request::new(&Who::node().envelope());
    command.put(&mut request.bytes);
    request
}

fn genesis() -> Request {
    let mut request = Request::new(&Who::node().envelope());
    // Genesis, with its one optional field.
    request.bytes.extend_from_slice(&[0, 1, 1]);
    ("00000000-test", "test").put(&mut request.bytes);
    (42u64, OWNER).put(&mut request.bytes);
    request.bytes.extend_from_slice(&[1; 32]);
    request.payload(JSON, [0; 16], &[5; 32]);
    FOLD_VERSION.put(&mut request.bytes);
    Settings::default().at_genesis().put(&mut request.bytes);
    request
}

/// The newest serial of the space.
pub fn serial(fold: &Fold) -> u64 {
    let mut answer = Vec::new();
    let query = Query::Space(space::Query::Show(space::Show { id: None }));
    fold.ask(OWNER, query, &mut answer).expect("the owner may look");
    let shown = space::Shown::get(&mut Reader::new(&answer)).expect("an answer reads");
    shown.serial
}
