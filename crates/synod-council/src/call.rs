//! What clients ask members, and what members answer **[format]**.
//!
//! An answer is JSON, and its member signs it together with the call. Honest members give the same text, so clients compare texts.

use crate::roll::encoded;
use crate::{Key, Signer, SpaceId};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use synod_core::codec::{Malformed, Reader, Wire};
use synod_core::entry::Request;
use synod_core::refusal::Reason;
use synod_core::refusal::{Code, Refusal};
use synod_node::node::{At, Cursor};

/// What a member says to a key that it does not know. Members of all releases use these words.
pub(crate) const STRANGER: &str = "it does not know this key";

/// A call to a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// A message of the consensus engine. It has no answer.
    Peer(Vec<u8>),
    /// Carry out a signed request, or tell how it ended.
    Submit(Request),
    /// Answer a query as of an index or later, or as of a point in the past.
    Ask(Vec<u8>, u64, Option<At>),
    /// Return events after a cursor and up to an index.
    Events(Cursor, u64),
    /// Answer when the space has passed this index, or after some seconds.
    News(u64),
    /// Return the members, if their list has at least this number.
    Members(u64),
    /// Return the state of the member.
    Status,
    /// Find in the log how a request has ended at this index, and sign that as the answer to its [`Call::Submit`].
    Outcome(u64, Request),
    /// Return the list of members that was chosen last, which may not vote yet.
    Chosen,
    /// If the request with this number waits, carry out this withdrawal after so many milliseconds, unless it is renewed again.
    Renew(u64, u64, Vec<u8>),
}

impl Call {
    /// The call as bytes.
    pub fn bytes(&self) -> Vec<u8> {
        let (tag, body) = match self {
            Call::Peer(message) => return [&[0], &message[..]].concat(),
            Call::Submit(request) => {
                (1, encoded(&(&request.bytes[..], &request.payloads[..], request.payload_count)))
            }
            Call::Ask(query, min_index, None) => (2, encoded(&(&query[..], *min_index, 0u64))),
            Call::Ask(query, min_index, Some(At::Index(at))) => (3, encoded(&(&query[..], *min_index, *at))),
            Call::Ask(query, min_index, Some(At::Time(at))) => (4, encoded(&(&query[..], *min_index, *at))),
            Call::Events(after, until) => (5, encoded(&(after.index, after.n, *until))),
            Call::News(after) => (6, encoded(after)),
            Call::Members(number) => (7, encoded(number)),
            Call::Status => (8, Vec::new()),
            Call::Outcome(index, request) => {
                (9, [&index.to_le_bytes()[..], &Call::Submit(request.clone()).bytes()].concat())
            }
            Call::Chosen => (10, Vec::new()),
            Call::Renew(nonce, for_ms, withdrawal) => (11, encoded(&(*nonce, *for_ms, &withdrawal[..]))),
        };
        [&[tag], &body[..]].concat()
    }

    /// Reads what [`Call::bytes`] wrote.
    pub fn read(bytes: &[u8]) -> Result<Call, Malformed> {
        let from = &mut Reader::new(bytes);
        let call = match from.byte()? {
            0 => return Ok(Call::Peer(from.rest().to_vec())),
            1 => Call::Submit(request(from)?),
            tag @ 2..=4 => {
                let (query, min_index, at) = <(&[u8], u64, u64)>::get(from)?;
                Call::Ask(
                    query.to_vec(),
                    min_index,
                    [None, Some(At::Index(at)), Some(At::Time(at))][usize::from(tag) - 2],
                )
            }
            5 => Call::Events(Cursor { index: from.varint()?, n: from.varint()? }, from.varint()?),
            6 => Call::News(from.varint()?),
            7 => Call::Members(from.varint()?),
            8 => Call::Status,
            9 => match (from.u64_le()?, from.byte()?) {
                (index, 1) => Call::Outcome(index, request(from)?),
                _ => return Err(Malformed("call")),
            },
            10 => Call::Chosen,
            11 => Call::Renew(from.varint()?, from.varint()?, from.bytes()?.to_vec()),
            _ => return Err(Malformed("call")),
        };
        from.end().map(|()| call)
    }
}

fn request(from: &mut Reader<'_>) -> Result<Request, Malformed> {
    let (bytes, payloads, payload_count) = <(&[u8], &[u8], u32)>::get(from)?;
    Ok(Request { bytes: bytes.to_vec(), payloads: payloads.to_vec(), payload_count, ..Request::default() })
}

/// The call that an answer is signed for.
pub(crate) fn subject(call: &[u8]) -> &[u8] {
    call.get(9..).filter(|_| call[0] == 9).unwrap_or(call)
}

/// The answer of a member.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Said {
    /// A command was carried out, or a query answered.
    Replied(Replied),
    /// A command or query was refused.
    Refused(Refused),
    /// Events, the cursor after them, and whether they are the last.
    Events(Vec<Heard>, (u64, u64), bool),
    /// The newest index, and the number of the list of members.
    News(u64, u64),
    /// The council, as an invitation.
    Members(String),
    /// The state of the member.
    Status(Status),
    /// The request still waits.
    Renewed,
    /// This member cannot answer. It says nothing about the space, so it is never believed.
    Cannot(Trouble, String),
}

impl Said {
    /// The index of an outcome.
    pub fn index(&self) -> Option<u64> {
        match self {
            Said::Replied(Replied { index, .. }) | Said::Refused(Refused { index, .. }) => Some(*index),
            _ => None,
        }
    }
}

/// Why a member cannot answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Trouble {
    /// It is behind, busy or unreachable.
    NotNow,
    /// It does not know the key.
    Stranger,
    /// Asking again will not help.
    Never,
}

/// A reply.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Replied {
    /// The index that it reflects.
    pub index: u64,
    /// The time that it reflects.
    pub time: u64,
    /// The reply as the HTTP API gives it.
    pub reply: Box<RawValue>,
    /// The index of an earlier request with the same key, whose reply this is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first: Option<u64>,
    /// A command: it grants something. A query: its answer is empty, and the caller may wait for more.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub holds: bool,
    /// A query: its page ended early.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cut: bool,
}

/// A refusal, with the fields of a problem document.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Refused {
    /// Index and time of a command; 0 for a query.
    pub index: u64,
    pub time: u64,
    pub code: String,
    pub detail: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub holder: Option<Box<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current: Option<String>,
    /// Members of two releases may differ in it, as in the wording; f + 1 of any 2f + 1 still agree.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

impl Refused {
    pub(crate) fn of(refusal: Refusal, current: Option<String>, index: u64, time: u64) -> Refused {
        let Refusal { code, text, holder, retry_after_ms, revision, number, reason, .. } = refusal;
        let current = current.or(number.map(|number| number.to_string()));
        Refused {
            index,
            time,
            code: code.word().to_owned(),
            detail: text.into_owned(),
            holder,
            retry_after_ms,
            revision,
            current,
            reason: reason.map(|reason| reason.word().to_owned()),
        }
    }

    /// The refusal, without `current`.
    pub fn refusal(&self) -> Refusal {
        let code = Code::ALL.iter().find(|code| code.word() == self.code);
        let mut refusal = Refusal::new(*code.unwrap_or(&Code::Invalid), self.detail.clone());
        (refusal.holder, refusal.retry_after_ms, refusal.revision) =
            (self.holder.clone(), self.retry_after_ms, self.revision);
        refusal.reason = Reason::ALL.iter().copied().find(|it| Some(it.word()) == self.reason.as_deref());
        refusal
    }
}

/// An event: cursor, time, name, agent, trace and fields.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Heard(pub (u64, u64), pub u64, pub String, pub Box<str>, pub Box<str>, pub String);

/// What a member reports about itself. Only `evidence` can be checked.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Status {
    /// Its newest index.
    pub index: u64,
    /// The number of its entries.
    pub entries: u64,
    /// The digest of all outcomes up to there.
    pub outcomes: String,
    /// Its clock, in milliseconds since 1970.
    pub clock: u64,
    /// Proofs that members have lied.
    pub evidence: Vec<String>,
    /// The last entry that it refused to vote for, and why.
    pub objection: Option<String>,
    /// Its release, and the newest fold version of that.
    pub release: (String, u16),
    /// The fold version of the council.
    pub fold_version: u16,
    /// Whether the setting `council_ownership` is on.
    pub ownership: bool,
    /// The number of the list of members that was chosen last.
    pub chosen: u64,
    /// The first entry for which it has voted without remembering it, if it has noticed one since its start.
    pub forgot: Option<u64>,
}

/// An answer as it travels: the signature, then the text.
pub fn seal(space: &SpaceId, signer: &Signer, call: &[u8], said: &Said) -> Vec<u8> {
    let text = serde_json::to_string(said).unwrap_or_default();
    [&signer.sign(&statement(space, call, &text))[..], text.as_bytes()].concat()
}

/// Whether a member has given this answer to this call.
pub fn is_signed(space: &SpaceId, key: &Key, call: &[u8], text: &str, signature: &[u8]) -> bool {
    synod_bft::verify(key, &statement(space, call, text), signature)
}

fn statement(space: &SpaceId, call: &[u8], text: &str) -> Vec<u8> {
    [
        b"synod answer 1",
        &space[..],
        blake3::hash(subject(call)).as_bytes(),
        blake3::hash(text.as_bytes()).as_bytes(),
    ]
    .concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_keeps_its_reason() {
        let refusal = Refusal::new(Code::Conflict, "used").because(Reason::KeyReused);
        let text = serde_json::to_string(&Refused::of(refusal.clone(), None, 7, 9)).unwrap();
        assert_eq!(serde_json::from_str::<Refused>(&text).unwrap().refusal(), refusal);
    }
}
