//! Signs requests, and checks everything about one that does not depend on state.
//!
//! A signature covers the space, the envelope with its nonce and expiry, and the command, which has the hashes of its payloads **[format]**.
//!
//! An ordinary node encodes each command itself, from JSON that it has checked. Here the bytes come from a client that may lie.
//! So a command is decoded to JSON and encoded again, and must give the same bytes: that checks every range, hash and payload.

use crate::roll::encoded;
use crate::{Key, Signer, SpaceId};
use synod_core::catalogue::{self, Spec};
use synod_core::codec::{Reader, Wire, put_bytes};
use synod_core::council::{MEMBERS, Signature, Signed};
use synod_core::entry::{Digest, Entry, Envelope, Header, Request, compose};
use synod_core::history::Recorded;
use synod_core::ids::{Epoch, Index, Millis, NUMBER_MAX};
use synod_core::json::{self, NoBodies, Render};
use synod_core::machines::{Command, agent, ballot, space};
use synod_core::refusal::{Code, Refusal, denied, invalid, unsupported};
use synod_core::rights::Role;
use synod_core::vote::Statement;

/// The largest request, in bytes.
pub const BYTES_MAX: usize = 3 << 20;

/// A request whose form and signatures are right. Whether the keys are those of its principal depends on state.
#[derive(Clone, Debug)]
pub struct Checked {
    /// The request.
    pub request: Request,
    /// The hash of what was signed.
    pub id: Digest,
    /// Its principal.
    pub principal: Box<str>,
    /// Its random number.
    pub nonce: u64,
    /// When it expires.
    pub until: Millis,
    /// The keys that signed it, all different.
    pub keys: Vec<Key>,
    /// Its command.
    pub spec: &'static Spec,
    /// The fields of the command as JSON.
    pub fields: String,
}

/// A request with these fields as JSON, without a signature.
pub fn encode(envelope: &Envelope<'_>, command: &str, fields: &str) -> Result<Request, Refusal> {
    append(Request::new(envelope), command, fields)
}

/// A query with these fields as JSON.
pub fn query(query: &str, fields: &str) -> Result<Vec<u8>, Refusal> {
    append(Request::default(), query, fields).map(|request| request.bytes)
}

fn append(mut request: Request, name: &str, fields: &str) -> Result<Request, Refusal> {
    let spec = name.split_once('.').and_then(|(machine, verb)| catalogue::find(machine, verb));
    let spec = spec.ok_or_else(|| invalid(format!("no command `{name}`; name it like `space.set`")))?;
    json::encode_plain(spec, fields, &mut request, &mut |_| crate::random())?;
    Ok(request)
}

/// The request that ends a wait of a principal.
pub fn withdrawal(principal: &str, absent: space::Absent) -> Request {
    let agent = if absent.agent.is_empty() { principal } else { &absent.agent };
    let mut request = Request::new(&Envelope { principal, agent, ..Envelope::default() });
    space::Command::Withdraw(space::Withdraw { callers: vec![absent] }).put(&mut request.bytes);
    request
}

/// Gives a request its nonce and expiry, and signs it.
pub fn sign(space: &SpaceId, signer: &Signer, request: &Request, nonce: u64, until: Millis) -> Request {
    with_signature(space, signer, request, Signed { nonce, until, signatures: Vec::new() })
}

/// Adds a signature to a signed request.
pub fn countersign(space: &SpaceId, signer: &Signer, request: &Request) -> Result<Request, Refusal> {
    let signed = Envelope::get(&mut Reader::new(&request.bytes)).and_then(|envelope| Signed::of(&envelope));
    Ok(with_signature(space, signer, request, signed.map_err(malformed)?))
}

fn with_signature(space: &SpaceId, signer: &Signer, request: &Request, mut signed: Signed) -> Request {
    let key = signer.key();
    signed.signatures.retain(|signature| signature.key != key);
    signed
        .signatures
        .push(Signature { key, signature: signer.sign(&statement(&id(space, &request.bytes, &signed))) });
    signed.signatures.sort_by_key(|signature| signature.key);
    Request { bytes: with_proof(&request.bytes, &signed), ..request.clone() }
}

/// The same envelope and command with this proof.
fn with_proof(bytes: &[u8], signed: &Signed) -> Vec<u8> {
    let (mut from, proof) = (Reader::new(bytes), encoded(signed));
    let envelope = Envelope::get(&mut from).unwrap_or_default();
    [&encoded(&Envelope { signed: Some(&proof), ..envelope }), from.rest()].concat()
}

fn id(space: &SpaceId, bytes: &[u8], signed: &Signed) -> Digest {
    let unsigned = Signed { nonce: signed.nonce, until: signed.until, signatures: Vec::new() };
    *blake3::keyed_hash(space, &with_proof(bytes, &unsigned)).as_bytes()
}

/// The ID and the command of a request that was checked before; `None` for one of a node.
pub fn name(space: &SpaceId, bytes: &[u8]) -> Option<(Digest, &'static Spec)> {
    let mut from = Reader::new(bytes);
    let signed = Signed::of(&Envelope::get(&mut from).ok()?).ok()?;
    let [machine, verb] = *from.array().ok()?;
    Some((id(space, bytes, &signed), catalogue::command(machine, verb)?))
}

fn statement(id: &Digest) -> Vec<u8> {
    [b"synod request 1", &id[..]].concat()
}

/// The requests of an entry.
pub fn of_entry<'e>(entry: &'e Entry<'_>) -> impl Iterator<Item = Request> + 'e {
    entry.requests().map(|from| {
        let mut request =
            Request { bytes: from.rest().to_vec(), payload_count: from.payloads(), ..Request::default() };
        for payload in (0..from.payloads()).filter_map(|ordinal| from.payload(ordinal as usize).ok()) {
            request.payloads.push(payload.bytes.is_none().into());
            request.payloads.extend_from_slice(payload.salt);
            payload.bytes.inspect(|bytes| put_bytes(&mut request.payloads, bytes));
        }
        request
    })
}

/// Checks a request. The result is the same on every node and in the client.
pub fn check(space: &SpaceId, request: Request) -> Result<Checked, Refusal> {
    check_as(space, request, false)
}

/// The same; but the form of a request that `is_older` was checked by the limits of its release, which may have been wider.
pub(crate) fn check_as(space: &SpaceId, request: Request, is_older: bool) -> Result<Checked, Refusal> {
    if request.size() > BYTES_MAX {
        return Err(invalid(format!(
            "a request to a council has at most {BYTES_MAX} bytes; send less at once"
        )));
    }
    let entry = compose(&header(0, 0, Millis(0)), [&request]);
    let entry = Entry::parse(&entry).map_err(|_| malformed("payloads"))?;
    let mut from = entry.requests().next().ok_or_else(|| malformed("request"))?;
    let recorded = Recorded::read(from, Millis(0));
    let envelope = Envelope::get(&mut from).map_err(malformed)?;
    let signed = Signed::of(&envelope).map_err(malformed)?;
    let (id, keys) =
        (id(space, &request.bytes, &signed), signed.signatures.iter().map(|it| it.key).collect::<Vec<_>>());
    let is_right = |it: &Signature| synod_bft::verify(&it.key, &statement(&id), &it.signature);
    let is_counted = keys.len() == 1 || envelope.principal == MEMBERS && (1..=31).contains(&keys.len());
    if !is_counted || !keys.is_sorted_by(|a, b| a < b) || !signed.signatures.iter().all(is_right) {
        return Err(Refusal::new(Code::Unauthenticated, "the signature does not match the request"));
    }
    check_envelope(&envelope)?;
    let (spec, fields, again) =
        match (reencode(&envelope, from), is_older.then(|| name(space, &request.bytes))) {
            (Err(_), Some(Some((_, spec)))) => (spec, String::new(), request.clone()),
            (again, _) => again?,
        };
    if with_proof(&again.bytes, &signed) != request.bytes || again.payloads != request.payloads {
        return Err(malformed("not in canonical form"));
    }
    check_commands(&envelope, spec, &recorded.ok_or_else(|| malformed("command"))?)?;
    check_votes(space, &request)?;
    let (principal, Signed { nonce, until, .. }) = (envelope.principal.into(), signed);
    Ok(Checked { request, id, principal, nonce, until, keys, spec, fields })
}

/// The header of the entry at a height.
pub(crate) fn header(fold_version: u16, height: u64, time: Millis) -> Header {
    Header {
        fold_version,
        writer: 0,
        epoch: Epoch(1),
        seq: height,
        time,
        known: Index(0),
        known_digest: [0; 32],
    }
}

fn malformed(what: impl std::fmt::Display) -> Refusal {
    invalid(format!("malformed request: {what}"))
}

/// The limits that the HTTP API has for headers.
fn check_envelope(envelope: &Envelope<'_>) -> Result<(), Refusal> {
    let Envelope { principal, agent, key, sequence, trace, guards, .. } = envelope;
    let fits = |text: &str, max| (1..=max).contains(&text.len()) && !text.chars().any(char::is_control);
    let is_right = fits(principal, 200)
        && fits(agent, 220)
        && key.is_none_or(|key| key.len() <= 256)
        && trace.is_none_or(|trace| fits(trace, 55))
        && envelope.tracestate.is_none_or(|state| state.len() <= synod_core::trace::STATE_MAX)
        && envelope.baggage.is_none_or(|baggage| baggage.len() <= synod_core::trace::BAGGAGE_MAX)
        && sequence.is_none_or(|(session, seq)| session.max(seq) <= NUMBER_MAX)
        && envelope.parent.is_none_or(|parent| parent.0 <= NUMBER_MAX)
        && guards.len() <= 16
        && guards.iter().all(|guard| guard.name.len() <= 512);
    if is_right { Ok(()) } else { Err(malformed("envelope")) }
}

/// Decodes the command to JSON, and encodes that.
fn reencode(
    envelope: &Envelope<'_>,
    mut from: Reader<'_>,
) -> Result<(&'static Spec, String, Request), Refusal> {
    let [machine, verb] = *from.array().map_err(malformed)?;
    let spec = catalogue::command(machine, verb)
        .ok_or_else(|| unsupported("unknown command; upgrade synod on all members"))?;
    let (mut fields, mut again) = (String::new(), Request::new(envelope));
    Render::new(&NoBodies).object_from(spec.fields, from, &mut fields).map_err(malformed)?;
    let salt = |ordinal: u32| from.payload(ordinal as usize).ok()?.salt.try_into().ok();
    json::encode_plain(spec, &fields, &mut again, &mut |ordinal| salt(ordinal).unwrap_or_default())?;
    Ok((spec, fields, again))
}

/// Whether motions have had this command from the start.
pub(crate) fn manages(spec: &Spec) -> bool {
    matches!((spec.machine, spec.verb), ("space" | "fleet", _) | ("ledger", "issue"))
}

/// Whether the members need this command against an owner that is gone, or is in their way.
pub(crate) fn overrules(spec: &Spec) -> bool {
    spec.does.contains(&synod_core::impact::Impact::Destroys)
        || matches!(
            spec.verb,
            "pause" | "resume" | "retry" | "limit" | "define" | "rule" | "project" | "expose"
        )
}

/// Refuses what a council cannot do, or what would give one party power over all.
fn check_commands(envelope: &Envelope<'_>, spec: &Spec, recorded: &Recorded<'_>) -> Result<(), Refusal> {
    let is_quorum = envelope.principal == MEMBERS;
    if is_quorum && (envelope.agent != MEMBERS || spec.verb == "txn") {
        return Err(denied("the members cannot act as an agent"));
    }
    for command in recorded.all_commands() {
        let spec = command.spec();
        let why = match command {
            Command::Space(space::Command::Grant(grant)) if grant.role == Role::Admin => {
                "only a quorum of its members is an admin"
            }
            Command::Space(space::Command::Redact(_)) => "its members keep and check the whole log",
            Command::Space(space::Command::Withdraw(withdraw)) if withdraw.callers.len() == 1 => continue,
            Command::Space(space::Command::Members(list)) if is_quorum || list.members.is_empty() => continue,
            _ if is_quorum && !manages(spec) && !overrules(spec) => {
                "a motion only issues amounts, manages the space and its limits, and deletes or stops things"
            }
            Command::Agent(agent::Command::Register(_)) => "no member can prove that it called a webhook",
            Command::Agent(agent::Command::Join(join)) if join.endpoint.is_some() => {
                "no member can prove that it called a webhook"
            }
            Command::Blob(_) => "it does not store blobs",
            _ if !spec.is_public() => "it has only the commands of the HTTP API",
            _ => continue,
        };
        return Err(unsupported(format!(
            "{} is not possible in a council: {why}; see docs/guide/councils.md",
            spec.name()
        )));
    }
    Ok(())
}

/// The fold trusts the mark `verified`, so every member verifies the signed votes.
fn check_votes(space: &SpaceId, request: &Request) -> Result<(), Refusal> {
    let (votes, is_marked) = ballot::signed(request).map_err(malformed)?;
    let space = &crate::judge::space_name(space);
    let is_right = |vote: &ballot::SignedVote<'_>| {
        vote.key.is_some_and(|key| {
            synod_bft::verify(&key, &Statement { space, ..vote.statement }.bytes(), &vote.signature)
        })
    };
    match is_marked != votes.is_empty() && votes.iter().all(is_right) {
        true => Ok(()),
        false => Err(invalid("the signature of a vote does not match; sign it again")),
    }
}
