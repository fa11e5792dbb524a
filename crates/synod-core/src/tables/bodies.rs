//! Payloads held in memory: moved in and out, never cloned.
//!
//! A body is one allocation: its origin (index, ordinal), its media, and the bytes.
//! The canonical part contains only its origin and length; the bytes are in a separate section, so that erasing them does not change the hash of the state.
//! The mentioned blobs are part of the canonical part, because an erased payload still keeps them.
//! A body that the log has to keep can be [dropped from memory](Storage); replies then read it from there.

use super::{Journalled, Moved, Moves, Table};
use crate::codec::{Malformed, Reader, Wire, put_bytes, put_varint};
use crate::entry::{Digest, MENTIONING, Payload, blobs, put_blobs};
use crate::ids::{Index, Serial};

/// A payload held in memory.
#[derive(Debug)]
pub struct Body(Box<[u8]>);

/// The decoded contents of a [`Body`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct View<'a> {
    /// The request that carried it.
    pub index: Index,
    /// The ordinal of the payload in that request.
    pub ordinal: u32,
    /// Its length in bytes, even if it was redacted.
    pub len: u32,
    /// [`crate::entry::JSON`] or [`crate::entry::RAW`].
    pub media: u8,
    /// The blobs that it mentions, sorted and without duplicates.
    pub blobs: &'a [Digest],
    /// The bytes; `None` when redacted, or only in the log.
    pub bytes: Option<&'a [u8]>,
    /// Where the bytes are.
    pub storage: Storage,
}

/// Where the bytes of a body are. The values are bits next to its media.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Storage {
    /// In memory; the log may lose them.
    Memory = 0,
    /// In memory, and the log has to keep them.
    Both = 0x10,
    /// Only in the log.
    Log = 0x20,
}

impl Storage {
    /// Splits a byte into the storage and the other bits.
    fn split(byte: u8) -> (Storage, u8) {
        let found = [Storage::Both, Storage::Log].into_iter().find(|it| byte & *it as u8 != 0);
        found.map_or((Storage::Memory, byte), |storage| (storage, byte ^ storage as u8))
    }
}

const MENTIONS: u8 = 0x40;
const REDACTED: u8 = 0x80;

impl Body {
    /// Copies a payload of the request at `index`, or of the earlier request that carried it.
    pub fn new(index: Index, payload: &Payload<'_>) -> Self {
        Body::stored(index, payload, Storage::Memory)
    }

    pub(crate) fn stored(index: Index, payload: &Payload<'_>, storage: Storage) -> Self {
        let Payload { media, len, blobs, bytes, .. } = *payload;
        let (index, ordinal) = payload.origin.unwrap_or((index, payload.ordinal));
        Body::build(&View { index, ordinal, len, media, blobs, bytes, storage })
    }

    /// The same without its bytes, if the log keeps them.
    pub(crate) fn dropped(&self) -> Option<Body> {
        let view = Some(self.view()).filter(|view| view.storage == Storage::Both)?;
        Some(Body::build(&View { bytes: None, storage: Storage::Log, ..view }))
    }

    /// What it takes of the memory, and what the log has to keep for it.
    fn bytes(&self) -> [u64; 2] {
        let view = self.view();
        [self.0.len() as u64, if view.storage == Storage::Memory { 0 } else { view.len.into() }]
    }

    fn build(view: &View<'_>) -> Self {
        let View { index, ordinal, len, media, blobs, bytes, storage } = *view;
        let mut head = [0u8; 24];
        let mut at = 0;
        for mut n in [index.0, ordinal as u64, len as u64] {
            while n >= 0x80 {
                head[at] = n as u8 | 0x80;
                n >>= 7;
                at += 1;
            }
            head[at] = n as u8;
            at += 1;
        }
        head[at] = media | storage as u8;
        head[at] |= if bytes.is_some() { 0 } else { REDACTED };
        head[at] |= if blobs.is_empty() { 0 } else { MENTIONS };
        let bytes = bytes.unwrap_or_default();
        let mut all = Vec::with_capacity(at + 1 + bytes.len() + blobs.len() * 33);
        all.extend_from_slice(&head[..=at]);
        if !blobs.is_empty() {
            put_blobs(&mut all, blobs);
        }
        all.extend_from_slice(bytes);
        Body(all.into_boxed_slice())
    }

    /// Decodes it.
    pub fn view(&self) -> View<'_> {
        let mut from = Reader::new(&self.0);
        let index = from.varint().unwrap_or_default();
        let ordinal = from.varint().unwrap_or_default();
        let len = from.varint().unwrap_or_default() as u32;
        let media = from.byte().unwrap_or_default();
        let blobs = if media & MENTIONS == 0 { &[] } else { blobs(&mut from).unwrap_or_default() };
        let bytes = (media & REDACTED == 0).then_some(from.rest());
        let (storage, media) = Storage::split(media & !(REDACTED | MENTIONS));
        View { index: Index(index), ordinal: ordinal as u32, len, media, blobs, bytes, storage }
    }

    /// Its size in bytes for quotas: close to the memory it takes, and unchanged by redaction, because quotas decide outcomes.
    pub fn size(&self) -> u64 {
        let view = self.view();
        let len = if view.storage == Storage::Log { 0 } else { view.len };
        u64::from(len) + 40 + 32 * view.blobs.len() as u64
    }
}

/// Bodies by serial.
#[derive(Debug, Default)]
pub struct Bodies {
    rows: Table<Body>,
    /// The sums of [`Body::bytes`]. Derived.
    bytes: [u64; 2],
    moves: Moves,
}

impl Bodies {
    /// The body of `key`.
    pub fn get(&self, key: Serial) -> Option<&Body> {
        self.rows.get(key)
    }

    /// Moves a body in.
    pub fn put(&mut self, key: Serial, body: Body) {
        self.moves.record(self.rows.undo.len() + 1, body.view().blobs, true);
        self.count(body.bytes(), [0; 2]);
        self.rows.put(key, body);
        self.count_removed();
    }

    /// Removes the body of `key`, and returns whether it existed.
    pub fn del(&mut self, key: Serial) -> bool {
        let was = self.rows.del(key);
        if was {
            self.count_removed();
        }
        was
    }

    /// Changes the body of this key without the undo log, and updates the total size.
    fn change(&mut self, key: Serial, change: impl FnOnce(&mut Table<Body>)) {
        let size = |rows: &Table<Body>| rows.get(key).map_or([0; 2], Body::bytes);
        let before = size(&self.rows);
        change(&mut self.rows);
        self.count(size(&self.rows), before);
    }

    fn count(&mut self, added: [u64; 2], removed: [u64; 2]) {
        self.bytes = [0, 1].map(|n| self.bytes[n] + added[n] - removed[n]);
    }

    /// The bytes that the log has to keep for all bodies.
    pub fn logged_bytes(&self) -> u64 {
        self.bytes[1]
    }

    /// Subtracts the size of the body that the last change removed, and records its mentions.
    fn count_removed(&mut self) {
        let Some(Some(old)) = self.rows.previous.last() else { return };
        self.moves.record(self.rows.undo.len(), old.view().blobs, false);
        self.count([0; 2], old.bytes());
    }

    /// The number of bodies.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether the table is empty.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Every body, in key order.
    pub fn iter(&self) -> impl Iterator<Item = (Serial, &Body)> + '_ {
        self.rows.iter()
    }
}

impl Journalled for Bodies {
    #[inline]
    fn mark(&self) -> usize {
        self.rows.undo.len()
    }
    fn undo_to(&mut self, mark: usize) {
        while let Some(&key) = self.rows.undo.last().filter(|_| self.rows.undo.len() > mark) {
            let one = self.rows.undo.len() - 1;
            self.change(key, |rows| rows.undo_rows(one));
        }
        self.moves.undo_to(mark);
    }
    #[inline]
    fn commit(&mut self) {
        self.rows.commit_rows();
        self.moves.0.clear();
    }
    #[inline]
    fn moved(&mut self, moved: &mut Vec<Moved>) {
        self.moves.drain_into(moved);
    }
    fn mentioned(&self, mentioned: &mut Vec<Digest>) {
        self.iter().for_each(|(_, body)| mentioned.extend_from_slice(body.view().blobs));
    }
    fn each_body(&self, visit: &mut dyn FnMut(&View<'_>)) {
        self.iter().for_each(|(_, body)| visit(&body.view()));
    }
    fn erase(&mut self, meant: &dyn Fn(&View<'_>) -> bool) -> u64 {
        let of = |(key, body): (Serial, &Body)| meant(&body.view()).then_some(key);
        let found: Vec<Serial> = self.iter().filter_map(of).collect();
        for key in &found {
            let erased = self.get(*key).map(|body| Body::build(&View { bytes: None, ..body.view() }));
            // Not in the undo log: its mentions stay, and nothing that is compared changes.
            erased.into_iter().for_each(|body| self.change(*key, |rows| drop(rows.set(*key, body))));
        }
        found.len() as u64
    }
    fn save(&self, state: &mut Vec<u8>, bodies: &mut Vec<u8>) {
        put_varint(state, self.len() as u64);
        for (key, body) in self.iter() {
            let view = body.view();
            key.put(state);
            view.index.put(state);
            view.ordinal.put(state);
            view.len.put(state);
            if view.blobs.is_empty() {
                state.push(view.media | view.storage as u8);
            } else {
                state.push(MENTIONING | view.storage as u8);
                put_blobs(state, view.blobs);
            }
            match view.bytes {
                Some(bytes) => {
                    bodies.push(0);
                    put_bytes(bodies, bytes);
                }
                None => bodies.push(1),
            }
        }
    }
    fn weight(&self) -> u64 {
        self.rows.rows_weight() + self.bytes[0]
    }
    fn load(&mut self, state: &mut Reader<'_>, bodies: &mut Reader<'_>) -> Result<(), Malformed> {
        for _ in 0..state.count()? {
            let key = Serial::get(state)?;
            let (index, ordinal, len) = (Index::get(state)?, u32::get(state)?, u32::get(state)?);
            let (storage, media) = Storage::split(state.byte()?);
            let (media, blobs) = match media {
                MENTIONING => (crate::entry::JSON, blobs(state)?),
                media => (media, &[][..]),
            };
            let bytes = match bodies.byte()? {
                0 => Some(bodies.bytes()?),
                1 => None,
                _ => return Err(Malformed("body flag")),
            };
            let body = Body::build(&View { index, ordinal, len, media, blobs, bytes, storage });
            self.change(key, |rows| drop(rows.set(key, body)));
        }
        Ok(())
    }
}
