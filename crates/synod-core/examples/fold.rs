//! Folds 26,496 commands with request keys, for counting instructions: push, claim and finish in turn, 64 in each entry.
//!
//! Run a release build with symbols under `valgrind --tool=callgrind --toggle-collect='*fold::counted*'`.
//! The count does not depend on the load of the machine.

use serde_json::{Value, json};
use synod_core::catalogue;
use synod_core::codec::Late;
use synod_core::effects::What;
use synod_core::entry::{Envelope, Header, Payload, Request, compose};
use synod_core::fold::{FOLD_VERSION, Fold};
use synod_core::ids::{Epoch, Millis};
use synod_core::json::{self, NoBodies, Render};
use synod_core::machines::space::{Command, Genesis, OpenEpoch};
use synod_core::settings::Settings;

const ROUNDS: usize = 138;
const BATCH: usize = 64;

#[derive(Default)]
struct Space {
    fold: Fold,
    seq: u64,
    keys: u64,
}

/// The only function that is counted.
#[inline(never)]
fn counted(fold: &mut Fold, entry: &[u8]) {
    fold.apply(entry).expect("entries of this version fold");
}

impl Space {
    fn begin(&mut self) {
        let hash = [0; 32];
        let secret =
            Payload { ordinal: 0, media: 1, len: 32, hash: &hash, blobs: &[], bytes: None, origin: None };
        let (mut first, mut second) =
            (Request::new(&Envelope::default()), Request::new(&Envelope::default()));
        let (fold_version, settings) = (FOLD_VERSION, Settings::default().at_genesis());
        let genesis = Genesis {
            id: "a",
            name: "a",
            seed: 7,
            owner: "owner",
            token: hash,
            secret,
            fold_version,
            settings,
        };
        Command::Genesis(genesis).put(&mut first.bytes);
        first.payloads.push(1);
        first.payload_count = 1;
        Command::Epoch(OpenEpoch { version: "a", fitting: Late(None) }).put(&mut second.bytes);
        self.apply(&[first, second]);
    }

    fn apply(&mut self, requests: &[Request]) {
        self.seq += 1;
        let header = Header {
            fold_version: FOLD_VERSION,
            writer: 1,
            epoch: Epoch(1),
            seq: self.seq,
            time: Millis(1_700_000_000_000 + self.seq / 8),
            known: self.fold.index(),
            known_digest: self.fold.outcomes(),
        };
        counted(&mut self.fold, &compose(&header, requests));
        assert!(self.fold.effects().refusals.is_empty());
    }

    /// One entry with this verb of `queue`; returns the replies.
    fn run(&mut self, verb: &str, all: Vec<Value>) -> Vec<Value> {
        let spec = catalogue::find("queue", verb).expect("a verb of queues");
        let request = |fields: Value| {
            self.keys += 1;
            let key = format!("{:016x}", self.keys.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            let envelope =
                Envelope { principal: "owner", agent: "heron", key: Some(&key), ..Envelope::default() };
            let mut request = Request::new(&envelope);
            json::encode(spec, &fields.to_string(), &mut request, &mut |_| [7; 16]).expect("valid fields");
            request
        };
        let requests: Vec<Request> = all.into_iter().map(request).collect();
        self.apply(&requests);
        let effects = self.fold.effects();
        let replies = effects.outcomes.iter().filter_map(|outcome| {
            let What::Replied(range) = &outcome.what else { return None };
            let mut text = String::new();
            Render::new(&NoBodies).object(spec.reply, &effects.stream[range.clone()], &mut text).ok()?;
            serde_json::from_str(&text).ok()
        });
        replies.collect()
    }
}

fn main() {
    let mut space = Space::default();
    space.begin();
    for _ in 0..ROUNDS {
        space.run("push", vec![json!({"queue": "work", "body": {"text": "x".repeat(245)}}); BATCH]);
        let claimed = space.run("claim", vec![json!({"queue": "work"}); BATCH]);
        let lease =
            |reply: &Value| json!({"task": reply["tasks"][0]["task"], "fence": reply["tasks"][0]["fence"]});
        assert_eq!(space.run("finish", claimed.iter().map(lease).collect()).len(), BATCH);
    }
}
