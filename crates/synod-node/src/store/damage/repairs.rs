//! Records repairs: the next start writes to the log of a space what `synod repair` or `synod restore` did to it.
//!
//! ```text
//!   SPACE/repairs      {"what":"…","token":"…"}      one per line, until it is in the log
//! ```

use crate::common::request::own;
use crate::support::files::{found, write_durably};
use serde_json::{Value, json};
use std::io;
use std::path::{Path, PathBuf};
use synod_core::entry::{Digest, Envelope, Request};
use synod_core::fold::Fold;
use synod_core::ids::Millis;
use synod_core::machines::space as verbs;
use synod_core::vote::{hex, unhex};

/// This file in a space says that its member takes it over from a lost majority. It is removed when the log says so.
pub(crate) const TAKEN_OVER: &str = "taken-over";

/// The request that says so, while that file exists.
pub(crate) fn taken_over(space: &Path) -> Option<Request> {
    let what = "recovered from one member of a cluster";
    let repair = verbs::Repair { what, token: None, lost: true, clock: None };
    space.join(TAKEN_OVER).exists().then(|| own(&verbs::Command::Repair(repair)))
}

fn file(space: &Path) -> PathBuf {
    space.join("repairs")
}

fn read(space: &Path) -> io::Result<String> {
    Ok(found(std::fs::read_to_string(file(space)))?.unwrap_or_default())
}

/// Records a repair for the next start. If `token` is given, it becomes the owner's token; all other repairs have lost requests.
pub(crate) fn add(space: &Path, what: &str, token: Option<Digest>) -> io::Result<()> {
    let line = json!({ "what": what, "token": token.map(|token| hex(&token)) });
    append(space, &line)
}

/// Records that the next start revokes all principals but the owner.
pub(crate) fn revoke_all(space: &Path) -> io::Result<()> {
    append(space, &json!({ "revoke_all": true }))
}

fn append(space: &Path, line: &Value) -> io::Result<()> {
    write_durably(&file(space), &[read(space)?.as_bytes(), line.to_string().as_bytes(), b"\n"], 0o600)
}

/// Whether the next start has repairs to write.
pub(crate) fn are_waiting(space: &Path) -> bool {
    file(space).exists()
}

/// The request that gives the owner another token.
pub(crate) fn new_owner(token: Digest) -> Request {
    own(&verbs::Command::Repair(verbs::Repair {
        what: "the owner has a new token",
        token: Some(token),
        lost: false,
        clock: None,
    }))
}

/// The owner's requests that revoke all other principals. Each also revokes those that its principal has enrolled.
pub(crate) fn revocations(fold: &Fold) -> Vec<Request> {
    let Some(owner) = fold.about().map(|about| &*about.owner) else { return Vec::new() };
    let first = fold
        .principals()
        .filter(|(name, it)| *name != owner && it.by.as_deref().is_none_or(|by| by == owner));
    let revoke = |(principal, _)| {
        let mut request = Request::new(&Envelope { principal: owner, agent: owner, ..Envelope::default() });
        verbs::Command::Revoke(verbs::Revoke { principal }).put(&mut request.bytes);
        request
    };
    first.map(revoke).collect()
}

/// The recorded repairs as requests. `revocations` are those of all principals but the owner, and `now` is the wall clock.
pub(crate) fn waiting(space: &Path, revocations: &[Request], now: Millis) -> io::Result<Vec<Request>> {
    let text = read(space)?;
    let repairs = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    Ok(repairs
        .flat_map(|repair| {
            if repair["revoke_all"] == true {
                return revocations.to_vec();
            }
            // Far below the size limit of the log.
            let what: String = repair["what"].as_str().unwrap_or("repaired").chars().take(500).collect();
            let token = repair["token"].as_str().and_then(unhex);
            let repair = verbs::Repair { what: &what, token, lost: token.is_none(), clock: Some(now) };
            vec![own(&verbs::Command::Repair(repair))]
        })
        .collect())
}

/// Removes the records once they are in the log.
pub(crate) fn written(space: &Path) -> io::Result<()> {
    std::fs::remove_file(file(space))
}
