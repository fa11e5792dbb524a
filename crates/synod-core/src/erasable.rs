//! Texts that machines pass on without reading them, and that can be erased: questions, reasons and warnings.
//!
//! ```text
//!   "no route to Reiherweg 17" ── the node ──▶ a payload, and its reference in the command
//!                                                │ the machine keeps the payload with its task
//!   replies, events, mail ◀── a stand-in in ◀────┘
//!                             their texts ── when they are shown ──▶ the text, [erased] or [deleted]
//! ```
//!
//! A machine copies, compares and quotes a stand-in as it would the text. So no digest depends on the text, and erasing its payload erases every quotation.
//! The logs of earlier releases and those of councils have such texts inside of the command, where they stay.

use crate::codec::{Malformed, Reader, Wire, put_bytes};
use crate::entry::{Payload, RAW, Request};
use crate::ids::{Index, Serial};
use crate::record::{Kind, Typed};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use std::borrow::Cow;

/// The first byte of a reference, which no text has.
const REFERENCE: u8 = 0xff;
/// Two noncharacters of Unicode enclose a stand-in.
const OPEN: char = '\u{fdd0}';
const CLOSE: char = '\u{fdd1}';

/// The ordinal of a body that the fold has written, and that may therefore have stand-ins.
pub const NO_ORDINAL: u32 = u32::MAX;

/// A field with such a text **[format]**: a length, then the text, or the byte 255 and a [`Reference`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Erasable<'a> {
    /// The text itself.
    Plain(&'a str),
    /// A payload.
    Detached(Reference<'a>),
}

/// What a command has in place of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reference<'a> {
    /// The [`digest`] of the text.
    pub digest: [u8; 8],
    /// The fixed words in it that a rule reads, if any. Its stand-in has them too.
    pub quoted: &'a str,
    /// The text.
    pub payload: Payload<'a>,
}

impl<'a> Wire<'a> for Erasable<'a> {
    fn put(&self, out: &mut Vec<u8>) {
        match *self {
            Erasable::Plain(text) => text.put(out),
            Erasable::Detached(Reference { digest, quoted, payload }) => {
                let mut bytes = vec![REFERENCE];
                (digest, quoted, payload).put(&mut bytes);
                put_bytes(out, &bytes);
            }
        }
    }

    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        match from.bytes()? {
            [REFERENCE, rest @ ..] => {
                let mut inner = from.lend(rest);
                let (digest, quoted, payload) = Wire::get(&mut inner)?;
                inner.end().map(|()| Erasable::Detached(Reference { digest, quoted, payload }))
            }
            text => str::from_utf8(text).map(Erasable::Plain).map_err(|_| Malformed("text")),
        }
    }
}

impl Typed for Erasable<'_> {
    const KIND: Kind = Kind::Text;
    const IS_ERASABLE: bool = true;
}

impl<'a> Erasable<'a> {
    /// Adds a text to a request as a payload, and its reference to the command being written.
    pub(crate) fn write(text: &str, quoted: &str, salt: [u8; 16], request: &mut Request) {
        let (ordinal, len) = (request.payload_count, text.len() as u32);
        let hash = &request.attach(salt, text.as_bytes());
        request.texts.push(ordinal);
        let payload = Payload { ordinal, media: RAW, len, hash, blobs: &[], bytes: None, origin: None };
        Erasable::Detached(Reference { digest: digest(text), quoted, payload }).put(&mut request.bytes);
    }

    /// Its payload, if it is one.
    pub fn payload(self) -> Option<Payload<'a>> {
        match self {
            Erasable::Plain(_) => None,
            Erasable::Detached(reference) => Some(reference.payload),
        }
    }

    /// The text for people. No rule may depend on it.
    pub fn shown(self) -> Cow<'a, str> {
        match self {
            Erasable::Plain(text) => text.into(),
            Erasable::Detached(reference) => shown(Some(reference.payload.bytes)),
        }
    }
}

crate::record! {
    /// What stands for a text inside of other texts.
    #[derive(Copy)]
    pub struct StandIn {
        /// The task that keeps the text.
        task: Serial,
        /// The [`digest`] of the text.
        digest: [u8; 8],
        /// The request that carried it.
        index: Index,
        /// Its ordinal there.
        ordinal: u32,
        /// The beginning of its salted hash, so that no caller can make up a stand-in and read the text.
        check: [u8; 8],
    }
}

impl StandIn {
    /// That of a text of the request at `index`, or of the earlier request that carried it.
    pub(crate) fn new(task: Serial, index: Index, Reference { digest, payload, .. }: &Reference<'_>) -> Self {
        let (index, ordinal) = payload.origin.unwrap_or((index, payload.ordinal));
        StandIn { task, digest: *digest, index, ordinal, check: head(payload.hash) }
    }

    /// Whether it stands for this payload of its request.
    pub(crate) fn is_for(&self, payload: &Payload<'_>) -> bool {
        payload.ordinal == self.ordinal && head(payload.hash) == self.check
    }

    /// Without `quoted` it has at most 60 characters, and so fits where sentences cut the name of a step.
    pub(crate) fn text(&self, quoted: &str) -> Box<str> {
        let mut bytes = Vec::new();
        self.put(&mut bytes);
        format!("{OPEN}{}:{quoted}{CLOSE}", URL_SAFE_NO_PAD.encode(bytes)).into()
    }

    /// The stand-in at the beginning of a text, and the rest.
    fn split(text: &str) -> Option<(StandIn, &str)> {
        let inner = text.strip_prefix(OPEN)?;
        let (inner, rest) = inner.split_at(inner.find([OPEN, CLOSE])?);
        let bytes = URL_SAFE_NO_PAD.decode(inner.split_once(':')?.0).ok()?;
        Some((StandIn::get(&mut Reader::new(&bytes)).ok()?, rest.strip_prefix(CLOSE)?))
    }

    /// The stand-in that is this whole text.
    fn of(text: &str) -> Option<StandIn> {
        StandIn::split(text).filter(|(_, rest)| rest.is_empty()).map(|(stand_in, _)| stand_in)
    }

    /// All stand-ins in a text.
    pub(crate) fn all_in(text: &str) -> impl Iterator<Item = StandIn> {
        text.match_indices(OPEN).filter_map(|(at, _)| Some(StandIn::split(&text[at..])?.0))
    }
}

fn head(hash: &[u8; 32]) -> [u8; 8] {
    std::array::from_fn(|at| hash[at])
}

/// Tells texts apart. A stand-in has the digest of its text.
pub(crate) fn digest(text: &str) -> [u8; 8] {
    StandIn::of(text).map_or_else(|| head(blake3::hash(text.as_bytes()).as_bytes()), |it| it.digest)
}

/// Whether two texts are equal, or one stands for the other.
pub(crate) fn is_same(one: &str, other: &str) -> bool {
    one == other || (one.starts_with(OPEN) || other.starts_with(OPEN)) && digest(one) == digest(other)
}

/// What people see of a payload that is kept with these bytes, kept without them, or not kept.
pub fn shown(kept: Option<Option<&[u8]>>) -> Cow<'_, str> {
    kept.map_or("[deleted]".into(), |bytes| bytes.map_or("[erased]".into(), String::from_utf8_lossy))
}

/// Replaces each stand-in in a text for which `find` returns another text.
pub fn spell<'t, 'f>(text: &'t str, mut find: impl FnMut(&StandIn) -> Option<Cow<'f, str>>) -> Cow<'t, str> {
    let (mut spelled, mut done) = (String::new(), 0);
    for (at, _) in text.match_indices(OPEN) {
        if let Some((stand_in, rest)) = StandIn::split(&text[at..])
            && let Some(found) = find(&stand_in)
        {
            spelled.extend([&text[done..at], &found]);
            done = text.len() - rest.len();
        }
    }
    if done == 0 { text.into() } else { (spelled + &text[done..]).into() }
}

/// The same inside of the strings of a JSON text.
pub fn spell_json<'t, 'f>(
    json: &'t str,
    mut find: impl FnMut(&StandIn) -> Option<Cow<'f, str>>,
) -> Cow<'t, str> {
    spell(json, |stand_in| {
        let quoted = serde_json::to_string(&find(stand_in)?).ok()?;
        Some(quoted[1..quoted.len() - 1].to_owned().into())
    })
}

#[test]
fn only_a_whole_stand_in_is_replaced() {
    let most = crate::ids::NUMBER_MAX;
    let stand_in =
        StandIn { task: Serial(most), digest: digest("a"), index: Index(most), ordinal: 9, check: [7; 8] };
    let text = stand_in.text("");
    assert!(text.chars().count() <= 60 && is_same(&text, "a") && !is_same(&text, "b"));
    let around = format!("{OPEN}x{text}{CLOSE}{OPEN}:{CLOSE}{}", stand_in.text("quoted"));
    let find = |found: &StandIn| (*found == stand_in).then_some("\"a\"".into());
    assert_eq!(spell_json(&around, find), format!(r#"{OPEN}x\"a\"{CLOSE}{OPEN}:{CLOSE}\"a\""#));
    assert_eq!(spell(&around, |_| None), around);
}
