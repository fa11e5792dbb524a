//! The judge: honest entries pass, and each thing that a lying member or client could try does not.

mod members;
mod ownership;

use serde_json::{Value, json};
use synod_core::catalogue::{self, Right};
use synod_core::codec::{Late, Wire};
use synod_core::effects::What;
use synod_core::entry::{Envelope, JSON, Request};
use synod_core::fold::Fold;
use synod_core::ids::{Index, Millis};
use synod_core::machines::space as verbs;
use synod_core::vote::{did_key, hex};
use synod_council::home::Identity;
use synod_council::motion::Motion;
use synod_council::roll::Roll;
use synod_council::{judge, nonce, now, request};

/// Four owners, and a space in which ada has 100.
struct Space {
    owners: Vec<Identity>,
    roll: Roll,
    fold: Fold,
    time: Millis,
}

fn owner(nth: usize) -> Identity {
    Identity::of(["ada", "bo", "cy", "dan", "eve"][nth], Some(&format!("10.0.0.{nth}:7173")), [nth as u8; 32])
}

fn of<'a>(principal: &'a str) -> Envelope<'a> {
    Envelope { principal, agent: principal, ..Envelope::default() }
}

impl Space {
    fn new() -> Space {
        let owners: Vec<Identity> = (0..4).map(owner).collect();
        let roll = Roll::found(&owners.iter().map(|it| it.card.clone()).collect::<Vec<_>>()).unwrap();
        let mut space = Space { owners, roll, fold: Fold::new(), time: now() };
        space.write(&[]);
        space.write(&[&space.motion(3, "ledger.issue", json!({"ledger": "c", "to": "ada", "amount": 100}))]);
        space
    }

    fn sign(&self, by: usize, request: &Request) -> Request {
        request::sign(&self.roll.id(), &self.owners[by].signer, request, nonce(), self.time.plus(60_000))
    }

    fn send(&self, by: usize, command: &str, fields: Value) -> Request {
        self.sign(
            by,
            &request::encode(&of(&self.owners[by].card.name), command, &fields.to_string()).unwrap(),
        )
    }

    fn transfer(&self, by: usize, to: &str, amount: u64) -> Request {
        self.send(by, "ledger.transfer", json!({"ledger": "c", "to": to, "amount": amount}))
    }

    fn motion(&self, signers: usize, command: &str, fields: Value) -> Request {
        let motion = Motion::propose(&self.roll, &self.owners[0].signer, command, &fields).unwrap();
        self.owners[1..signers]
            .iter()
            .fold(motion, |motion, it| motion.sign(&self.roll, &it.signer).unwrap())
            .0
            .request
    }

    fn entry(&self, requests: &[&Request]) -> Vec<u8> {
        judge::compose(&self.roll, &self.fold, self.time, requests)
    }

    fn judge(&self, entry: &[u8]) -> Result<Millis, String> {
        let check = |it| request::check(&self.roll.id(), it).map_err(|why| why.text.into_owned());
        judge::judge(&self.roll, &self.fold, entry, check)
    }

    /// Writes an entry that must pass, and returns the refusal of its requests, if any.
    fn write(&mut self, requests: &[&Request]) -> Option<String> {
        let entry = self.entry(requests);
        assert_eq!(self.judge(&entry), Ok(self.time));
        self.fold.apply(&entry).unwrap();
        self.fold.check();
        self.fold.effects().refusals.first().map(|(_, refusal)| refusal.text.to_string())
    }

    /// Writes a command of an owner, and returns its refusal, if any.
    fn run(&mut self, by: usize, command: &str, fields: Value) -> Option<String> {
        self.write(&[&self.send(by, command, fields)])
    }

    /// The same for a motion.
    fn pass(&mut self, command: &str, fields: Value) -> Option<String> {
        self.write(&[&self.motion(3, command, fields)])
    }

    #[track_caller]
    fn refuses(&self, requests: &[&Request], because: &str) {
        let why = self.judge(&self.entry(requests)).unwrap_err();
        assert!(why.contains(because), "{why}");
    }
}

#[test]
fn the_example_of_every_command_passes_unless_a_council_does_not_have_it() {
    let space = Space::new();
    let mut refused = Vec::new();
    for spec in catalogue::commands().filter(|spec| spec.is_public() && spec.right != Right::Admin) {
        let request = space.sign(0, &request::encode(&of("ada"), &spec.name(), spec.example).unwrap());
        if let Err(why) = space.judge(&space.entry(&[&request])) {
            assert!(why.contains("not possible in a council"), "{}: {why}", spec.name());
            refused.push(spec.name());
        }
    }
    refused.retain(|name| !name.starts_with("blob."));
    assert_eq!(refused, ["agent.endpoint"]);
}

#[test]
fn no_byte_of_an_entry_can_be_changed_except_its_time() {
    let space = Space::new();
    let entry = space.entry(&[&space.send(0, "kv.put", json!({"key": "k", "value": {"a": "text"}}))]);
    for (at, bit) in (0..entry.len()).filter(|at| !(32..40).contains(at)).flat_map(|at| [(at, 1), (at, 128)])
    {
        let mut changed = entry.clone();
        changed[at] ^= bit;
        assert!(space.judge(&changed).is_err(), "byte {at} of {}", entry.len());
    }
    assert!(space.judge(&[&entry[..], &[0]].concat()).is_err());
    assert!(space.judge(&synod_core::entry::erase(&entry, |_| true).unwrap()).is_err());
}

#[test]
fn a_request_needs_the_key_of_its_principal_in_this_space() {
    let mut space = Space::new();
    let unsigned =
        request::encode(&of("ada"), "ledger.transfer", r#"{"ledger":"c","to":"dan","amount":1}"#).unwrap();
    space.refuses(&[&unsigned], "malformed request");
    space.refuses(&[&space.sign(3, &unsigned)], "not signed by `ada`");
    let elsewhere = request::sign(&[9; 32], &space.owners[0].signer, &unsigned, 1, space.time.plus(1_000));
    space.refuses(&[&elsewhere], "the signature does not match");
    let as_ada =
        request::encode(&Envelope { agent: "ada", ..of("dan") }, "kv.put", r#"{"key":"k","value":1}"#)
            .unwrap();
    assert!(space.write(&[&space.sign(3, &as_ada)]).unwrap().contains("another principal"));
    let late = space.transfer(0, "bo", 1);
    assert_eq!(space.write(&[&space.motion(3, "space.revoke", json!({"principal": "ada"}))]), None);
    space.refuses(&[&late], "not signed by `ada`");
}

#[test]
fn a_request_is_written_once_also_if_it_was_refused() {
    let mut space = Space::new();
    let (paid, uncovered) = (space.transfer(0, "bo", 10), space.transfer(1, "dan", 50));
    space.refuses(&[&paid, &paid], "request 2 was written before");
    assert!(space.write(&[&paid, &uncovered]).unwrap().contains("`bo` has 10"));
    space.write(&[&space.transfer(0, "bo", 90)]);
    space.fold = Fold::load(&space.fold.save().0).unwrap();
    for request in [&paid, &uncovered] {
        space.refuses(&[request], "was written before");
    }
    // Once it is forgotten, it has expired.
    let nonce = request::check(&space.roll.id(), uncovered.clone()).unwrap().nonce;
    space.time = space.time.plus(121_000);
    space.write(&[]);
    assert!(!space.fold.has_seen("bo", nonce));
    space.refuses(&[&uncovered], "not valid at this time");
}

#[test]
fn time_does_not_go_back_and_requests_do_not_last_long() {
    let mut space = Space::new();
    let unsigned = request::encode(&of("ada"), "kv.put", r#"{"key":"k","value":1}"#).unwrap();
    let lasting =
        request::sign(&space.roll.id(), &space.owners[0].signer, &unsigned, 1, space.time.plus(3_600_000));
    space.refuses(&[&lasting], "not valid at this time");
    space.time = Millis(space.time.0 - 1);
    space.refuses(&[], "before that of the last entry");
}

#[test]
fn a_proposer_cannot_speak_as_the_node() {
    let space = Space::new();
    let absent = verbs::Absent { ticket: Index(1), agent: "ada".into(), key: None };
    for command in [
        verbs::Command::Withdraw(verbs::Withdraw { callers: vec![absent] }),
        verbs::Command::TurnBack(verbs::TurnBack { to: Millis(1) }),
        verbs::Command::Epoch(verbs::OpenEpoch { version: "", fitting: Late(None) }),
        verbs::Command::Mark(verbs::Mark {}),
        verbs::Command::Repair(verbs::Repair { what: "all", token: Some([1; 32]), lost: false, clock: None }),
        verbs::Command::Members(verbs::Members {
            number: 2,
            members: space.roll.members.clone(),
            keep_agents: false,
        }),
    ] {
        space.refuses(&[&judge::own(&command)], "only a node may send");
        let mut signed = Request::new(&of("dan"));
        command.put(&mut signed.bytes);
        if !matches!(command, verbs::Command::Withdraw(_)) {
            space.refuses(&[&space.sign(3, &signed)], "not possible in a council");
        }
    }
}

#[test]
fn a_client_cannot_sign_bytes_that_no_api_would_write() {
    let space = Space::new();
    let put = |payload: &[u8]| {
        let mut request = Request::new(&of("dan"));
        // kv.put without optional fields, of the key `k` and a payload.
        request.bytes.extend_from_slice(&[3, 1, 0, 1, b'k', 1]);
        request.payload(JSON, [0; 16], payload);
        request
    };
    assert!(space.judge(&space.entry(&[&space.sign(3, &put(b"[1]"))])).is_ok());
    space.refuses(&[&space.sign(3, &put(br#"[1],"if_absent":true"#))], "request 1");
    space.refuses(&[&space.sign(3, &put(b"[1"))], "request 1");
    space.refuses(
        &[&space.sign(3, &Request { payloads: put(b"[2]").payloads, ..put(b"[1]") })],
        "not in canonical form",
    );
    let mut huge = Request::new(&of("dan"));
    huge.bytes.extend_from_slice(&[18, 2, 0]);
    ("c", "ada", u64::MAX).put(&mut huge.bytes);
    space.refuses(&[&space.sign(3, &huge)], "`amount` takes");
    let mut nested = vec![3, 2, 0, 1, b'k'];
    for _ in 0..20_000 {
        let mut commands = vec![1];
        (&nested[..]).put(&mut commands);
        nested = vec![0, 6];
        (&commands[..]).put(&mut nested);
    }
    let deep = Request { bytes: [Request::new(&of("dan")).bytes, nested].concat(), ..Request::default() };
    space.refuses(&[&space.sign(3, &deep)], "nesting");
    let carried = json!({"schedule": "s", "every_ms": 60_000, "commands": [{"blob.put": {"content": "x"}}]});
    space.refuses(&[&space.send(3, "schedule.set", carried)], "does not store blobs");
}

#[test]
fn a_vote_is_marked_as_verified_only_with_a_right_signature() {
    let space = Space::new();
    let cast = json!({"ballot": 1, "choice": "yes", "round": 1, "terms": hex(&[0; 32]), "key": did_key(&space.owners[3].card.key), "signature": hex(&[1; 64])});
    for (verified, fields) in
        [(true, cast.clone()), (false, cast), (true, json!({"ballot": 1, "choice": "yes"}))]
    {
        let request =
            request::encode(&Envelope { verified, ..of("dan") }, "ballot.cast", &fields.to_string()).unwrap();
        space.refuses(&[&space.sign(3, &request)], "signature of a vote");
    }
}

#[test]
fn only_a_quorum_is_the_admin_and_it_cannot_spend() {
    let mut space = Space::new();
    let issue = json!({"ledger": "c", "to": "dan", "amount": 1});
    space.refuses(&[&space.motion(2, "ledger.issue", issue.clone())], "not signed by `members`");
    let stranger = request::countersign(
        &space.roll.id(),
        &owner(4).signer,
        &space.motion(2, "ledger.issue", issue.clone()),
    );
    space.refuses(&[&stranger.unwrap()], "not signed by `members`");
    assert!(
        space
            .write(&[&space.send(3, "ledger.issue", issue.clone())])
            .unwrap()
            .contains("synod council propose")
    );
    let propose = |command, fields| {
        Motion::propose(&space.roll, &space.owners[0].signer, command, &fields).unwrap_err()
    };
    assert!(propose("ledger.transfer", issue).contains("a motion only issues"));
    assert!(propose("space.grant", json!({"principal": "dan", "role": "admin"})).contains("only a quorum"));
    assert!(propose("space.redact", json!({"index": 4, "reason": "r"})).contains("whole log"));
    assert!(space.write(&[&space.transfer(0, "members", 1)]).unwrap().contains("cannot have an account"));
}

#[test]
fn members_change_once_for_each_list_and_do_not_take_over_names() {
    let mut space = Space::new();
    let five = [space.roll.members.clone(), vec![owner(4).card.member().unwrap()]].concat();
    let add = |space: &Space| space.motion(3, "space.members", Motion::members(&space.roll, &five).unwrap());
    let mut taken = Space::new();
    let enroll = taken.send(3, "space.enroll", json!({"agent": "eve", "token": hex(&[7; 32])}));
    assert!(taken.write(&[&enroll]).unwrap().contains("begins with `dan/`"));
    taken.write(&[&taken.motion(3, "space.grant", json!({"principal": "eve", "role": "agent"}))]);
    assert!(taken.write(&[&add(&taken)]).unwrap().contains("the name `eve` is in use"));
    assert!(space.write(&[&add(&space), &add(&space)]).unwrap().contains("have changed"));
    (0..4).for_each(|by| assert_eq!(space.run(by, "space.members", json!({"number": 2})), None));
    assert_eq!(judge::members(&space.roll, &space.fold), five);
    let issue = json!({"ledger": "c", "to": "eve", "amount": 1});
    space.refuses(&[&space.motion(3, "ledger.issue", issue.clone())], "not signed by `members`");
    assert_eq!(space.write(&[&space.motion(4, "ledger.issue", issue)]), None);
}

#[test]
fn entries_have_the_version_that_the_members_chose() {
    let mut space = Space::new();
    let (old, next) = (space.entry(&[]), synod_core::fold::FOLD_VERSION + 1);
    let upgrade = space.sign(
        0,
        &request::encode(&of("members"), "space.upgrade", &json!({"to": next}).to_string()).unwrap(),
    );
    let countersign =
        |it: Request, by: &Identity| request::countersign(&space.roll.id(), &by.signer, &it).unwrap();
    let upgrade = space.owners.iter().fold(upgrade, countersign);
    assert_eq!(space.write(&[&upgrade]), None);
    assert!(space.judge(&old).is_err());
    assert_eq!(space.fold.apply(&space.entry(&[])), Err(synod_core::fold::Stop::Newer(next)));
}

#[test]
fn a_wait_is_withdrawn_only_by_its_own_principal() {
    let mut space = Space::new();
    let claim = space.send(0, "queue.claim", json!({"queue": "q", "wait_ms": 600_000}));
    let number = request::check(&space.roll.id(), claim.clone()).unwrap().nonce;
    let withdraw = |space: &Space, by: usize, number| {
        let mut request = Request::new(&of(&space.owners[by].card.name));
        let absent = verbs::Absent { ticket: Index(number), agent: "ada".into(), key: None };
        verbs::Command::Withdraw(verbs::Withdraw { callers: vec![absent] }).put(&mut request.bytes);
        space.sign(by, &request)
    };
    space.write(&[&withdraw(&space, 3, number)]);
    space.write(&[&claim]);
    assert!(matches!(space.fold.effects().outcomes[0].what, What::Parked(_)));
    assert!(space.fold.waiting("ada", number, &claim.bytes).is_some());
    let other = request::encode(&of("ada"), "kv.put", r#"{"key":"k","value":1}"#).unwrap();
    let other = request::sign(&space.roll.id(), &space.owners[0].signer, &other, number, space.time);
    assert_eq!(space.fold.waiting("ada", number, &other.bytes), None, "the answer is for one request");
    // The wait outlasts its request.
    space.time = space.time.plus(300_000);
    space.write(&[&withdraw(&space, 3, number), &withdraw(&space, 3, space.fold.index().0)]);
    assert_eq!(space.fold.parked(), 1);
    space.write(&[&withdraw(&space, 0, number)]);
    assert_eq!(space.fold.parked(), 0);
    // A withdrawal that overtakes its request prevents it.
    let claim = space.send(0, "queue.claim", json!({"queue": "q", "wait_ms": 1_000}));
    space.write(&[&withdraw(&space, 0, request::check(&space.roll.id(), claim.clone()).unwrap().nonce)]);
    space.refuses(&[&claim], "was written before");
}

#[test]
fn an_owner_admits_its_agent_although_another_has_used_the_name() {
    let mut space = Space::new();
    let put =
        request::encode(&Envelope { agent: "ada/heron", ..of("dan") }, "kv.put", r#"{"key":"k","value":1}"#)
            .unwrap();
    assert!(space.write(&[&space.sign(3, &put)]).unwrap().contains("belongs to `ada`"));
    space.pass("space.set", json!({"name": "council_ownership", "value": 0}));
    assert_eq!(space.write(&[&space.sign(3, &put)]), None);
    let enroll = space.send(0, "space.enroll", json!({"agent": "ada/heron", "token": hex(&[7; 32])}));
    assert_eq!(space.write(&[&enroll]), None);
    assert!(space.write(&[&space.sign(3, &put)]).unwrap().contains("another principal"));
}

#[test]
fn an_owner_is_not_asked_to_sign_what_it_is_not_shown() {
    let space = Space::new();
    let read = |envelope: Envelope<'_>, days: u64| {
        let issue =
            request::encode(&envelope, "ledger.issue", r#"{"ledger":"c","to":"dan","amount":1}"#).unwrap();
        let signed = request::sign(
            &space.roll.id(),
            &space.owners[3].signer,
            &issue,
            1,
            now().plus(days * 86_400_000),
        );
        Motion::read(&space.roll, &Motion(request::check(&space.roll.id(), signed).unwrap()).to_string())
            .is_ok()
    };
    assert!(read(of("members"), 14));
    assert!(!read(of("members"), 15) && !read(Envelope { key: Some("k"), ..of("members") }, 1));
}

#[test]
fn request_keys_are_remembered_across_a_checkpoint() {
    let mut space = Space::new();
    let fields = r#"{"ledger":"c","to":"bo","amount":1}"#;
    let transfer =
        request::encode(&Envelope { key: Some("once"), ..of("ada") }, "ledger.transfer", fields).unwrap();
    space.write(&[&space.sign(0, &transfer)]);
    space.fold = Fold::load(&space.fold.save().0).unwrap();
    space.write(&[&space.sign(0, &transfer)]);
    assert!(matches!(space.fold.effects().outcomes[0].what, What::Repeated { .. }));
}
