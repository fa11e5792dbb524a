//! Receipts: a command and its answer, signed by f + 1 members. Checking one needs the list of members, and no connection.

use crate::call::{self, Call, Said};
use crate::client::Client;
use crate::request::{self, Checked};
use crate::roll::Roll;
use crate::{Key, SpaceId, liars};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use synod_core::vote::{did_key, hex, public_key, unhex};

/// The files of receipts, the newer first.
const FILES: [&str; 2] = ["receipts.jsonl", "receipts.1.jsonl"];
/// At this size the newer file replaces the older one.
const FILE_MAX: u64 = 64 << 20;

/// See the [module](self).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Receipt {
    /// The call as bytes.
    pub call: Vec<u8>,
    /// The answer as JSON.
    pub answer: String,
    /// The keys of members, and their signatures.
    pub signatures: Vec<(Key, [u8; 64])>,
}

/// What a valid receipt proves.
#[derive(Debug)]
pub struct Proven {
    /// The request.
    pub request: Checked,
    /// Its outcome.
    pub said: Said,
    /// The members that signed.
    pub signers: Vec<Box<str>>,
}

impl Receipt {
    /// The receipt as one line of JSON.
    pub fn line(&self, index: u64) -> String {
        let signatures = self.signatures.iter().map(|(key, signature)| json!([did_key(key), hex(signature)]));
        let rest = json!({"answer": self.answer, "request": STANDARD.encode(&self.call), "signatures": signatures.collect::<Value>()});
        format!("{{\"index\":{index},{}", &rest.to_string()[1..])
    }

    /// Reads what [`Receipt::line`] wrote.
    pub fn read(text: &str) -> Option<Receipt> {
        let kept: Value = serde_json::from_str(text).ok()?;
        let signature = |pair: &Value| Some((public_key(pair[0].as_str()?)?, unhex(pair[1].as_str()?)?));
        Some(Receipt {
            call: STANDARD.decode(kept["request"].as_str()?).ok()?,
            answer: kept["answer"].as_str()?.to_owned(),
            signatures: kept["signatures"].as_array()?.iter().map(signature).collect::<Option<_>>()?,
        })
    }

    fn is_signed_by(&self, space: &SpaceId, key: &Key) -> bool {
        let mut own = self.signatures.iter().filter(|(signer, _)| signer == key);
        own.any(|(_, signature)| call::is_signed(space, key, &self.call, &self.answer, signature))
    }

    /// Whether it could have been valid under earlier members.
    pub fn is_intact(&self, space: &SpaceId) -> bool {
        let keys: std::collections::HashSet<&Key> = self.signatures.iter().map(|(key, _)| key).collect();
        keys.into_iter().filter(|key| self.is_signed_by(space, key)).nth(1).is_some()
    }

    /// Has the present members look the request up in their logs, and sign its outcome. `None` if they have no such outcome.
    pub async fn renew(&self, client: &Client) -> Result<Option<Receipt>, String> {
        let said = serde_json::from_str::<Said>(&self.answer).ok();
        let (Ok(Call::Submit(request)), Some(index)) =
            (Call::read(&self.call), said.and_then(|it| it.index()))
        else {
            return Ok(None);
        };
        let mut agreed = match client.call(&Call::Outcome(index, request)).await {
            Err(no) if no.trouble == call::Trouble::Never => return Ok(None),
            agreed => agreed.map_err(|no| no.text)?,
        };
        let late = agreed.late_signatures().await;
        agreed.receipt.signatures.extend(late);
        let [mut old, new] =
            [self, &agreed.receipt].map(|it| serde_json::from_str::<Value>(&it.answer).unwrap_or_default());
        // A later release may word a refusal differently, and add fields.
        old.get_mut("refused").and_then(Value::as_object_mut).map(|it| it.remove("detail"));
        Ok(is_part_of(&old, &new).then_some(agreed.receipt))
    }

    /// Checks the receipt against the present members. Former ones do not count: they can sign anything today.
    pub fn check(&self, roll: &Roll) -> Result<Proven, String> {
        let space = roll.id();
        let signers: Vec<_> = roll
            .members
            .iter()
            .filter(|it| self.is_signed_by(&space, &it.key))
            .map(|it| it.name.clone())
            .collect();
        let needed = liars(roll.members.len()) + 1;
        if signers.len() < needed {
            return Err(format!(
                "it has {} valid signatures of present members, and needs {needed}",
                signers.len()
            ));
        }
        match (Call::read(&self.call), serde_json::from_str(&self.answer)) {
            (Ok(Call::Submit(request)), Ok(said @ (Said::Replied(_) | Said::Refused(_)))) => Ok(Proven {
                request: request::check(&space, request).map_err(|why| why.text)?,
                said,
                signers,
            }),
            _ => Err("it is not about the outcome of a command".to_owned()),
        }
    }

    /// Appends the receipt to those of a data directory. It is not flushed: the log of the members is the record.
    pub fn keep(&self, data: &Path, index: u64) -> io::Result<()> {
        let [newer, older] = FILES.map(|name| data.join(name));
        if newer.metadata().is_ok_and(|about| about.len() > FILE_MAX) {
            std::fs::rename(&newer, older)?;
        }
        OpenOptions::new()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(newer)?
            .write_all((self.line(index) + "\n").as_bytes())
    }
}

fn is_part_of(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            old.iter().all(|(name, old)| new.get(name).is_some_and(|new| is_part_of(old, new)))
        }
        (Value::Array(old), Value::Array(new)) => {
            old.len() == new.len() && old.iter().zip(new).all(|(old, new)| is_part_of(old, new))
        }
        _ => old == new,
    }
}

/// The receipt of the command at an index, with all signatures that this data directory has for it.
///
/// Signatures that came late have a line of their own, without request and answer.
pub fn find(data: &Path, space: &SpaceId, index: u64) -> Option<Receipt> {
    let start = format!("{{\"index\":{index},");
    let files = FILES.iter().rev().filter_map(|name| File::open(data.join(name)).ok());
    let lines = files.flat_map(|file| BufReader::new(file).lines().map_while(Result::ok));
    let all: Vec<Receipt> =
        lines.filter(|line| line.starts_with(&start)).filter_map(|it| Receipt::read(&it)).collect();
    // Waits that an entry ends have the index of its last command.
    let waits = |it: &&Receipt| matches!(Call::read(&it.call), Ok(Call::Submit(it)) if request::name(space, &it.bytes).is_some_and(|(_, spec)| spec.waits()));
    let Receipt { call, answer, .. } =
        all.iter().rev().filter(|it| !it.call.is_empty()).min_by_key(waits)?.clone();
    let signatures = all.into_iter().flat_map(|it| it.signatures);
    let mut signatures: Vec<_> =
        signatures.filter(|(key, it)| call::is_signed(space, key, &call, &answer, it)).collect();
    signatures.sort_unstable();
    signatures.dedup();
    Some(Receipt { call, answer, signatures })
}
