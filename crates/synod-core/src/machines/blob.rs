//! `blob`: stores files and other bytes (blobs) under the hash of their content.
//!
//! ```text
//!          begin            part                seal: hash of the whole
//!   ──────────────▶ upload ◀──────┐ ─────────────────────────────▶ blob ◀── put (one part)
//!                     │  └────────┘                                │ │
//!     abort ◀─────────┤                  referred to by a body, ┌──┘ │
//!     timeout ◀───────┘                  or pinned              ▼    ▼
//!                                                              kept  unused ── keep_ms ──▶ deleted
//!                                                               ▲     │  └──── delete ───▶
//!                                                               └─────┘ referred to again, stored again
//! ```
//!
//! The name of a blob is the BLAKE3 hash of its bytes. The bytes stay in the log, or in files of a cluster's nodes ([`crate::parts`]). State stores for each part the request that carried it, its length, and the hash of its subtree.
//! From the subtree hashes the fold computes the name itself ([`crate::content`]). So every replica refuses a wrong hash by rule, `seal` can be in one transaction with the task that refers to the blob, and the bytes need not be read back.
//! Equal bytes are one blob: storing them again returns the existing one at once.
//!
//! Parts arrive in order. Sending a part again is accepted if it is the same. A part at a wrong offset is refused as a conflict that contains the right offset. This is all that resuming an upload needs.
//!
//! Rights cannot be limited to some blobs: every agent that knows a hash can read the blob. So listing blobs needs rights to everything, and ending a blob needs rights to the agent that stored it.
//!
//! A body of any machine keeps the blobs that it refers to: before a request commits, the fold passes on which references were added and removed.
//! A body that refers to a missing blob is refused. One transaction can store the blob and refer to it.
//!
//! Invariants: the parts of an upload or blob are contiguous from 0, and have the same length except the last; each part has its own place in the log; `bytes` is the sum of all parts; exactly the uploads and the blobs that are neither referred to nor pinned have a timer; the count of a blob is the number of bodies that refer to it.
//! An expired upload or blob counts as deleted even before `wake` has processed it.
//!
//! Not part of this module: the bytes, names for changing content (store the hash under a key), and directories (use a body or a blob that lists others).

mod keep;
mod show;
mod upload;
mod vocabulary;

pub use upload::write_part;
pub use vocabulary::*;

use crate::content;
use crate::entry::Digest;
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Machine, Out, Verdict, View};
use crate::machines::passed;
use crate::parts::{self, PartId};
use crate::pauses::Gap;
use crate::record::{Field, Record};
use crate::refusal::Refusal;
use crate::settings::Settings;
use crate::tables::{Cell, Map, Ordered, Table, Timers};
use crate::{machine, record, tables};

/// Maximum number of parts of a blob. They are released in one entry.
const PARTS_MAX: u64 = 65_536;
/// Minimum part length for which a blob may have [`PARTS_MAX`] parts.
const PART_LARGE: u64 = 64 << 10;
/// Maximum number of shorter parts. A short part costs as much memory and work as a long one.
const PARTS_SMALL_MAX: u64 = 64;
/// Default length of a part: long enough that an entry is mostly content, short enough not to delay other requests.
const PART_BYTES: u64 = 1 << 20;

record! {
    /// Metadata of a blob.
    pub(crate) struct About {
        /// Length of every part except the last.
        part_bytes: u64,
        /// Media type of the bytes.
        media_type: Option<Box<str>>,
        /// A name for people, such as a file name.
        name: Option<Box<str>>,
        /// When it was stored.
        since: Millis,
        /// The agent that stored it.
        agent: Box<str>,
        /// How long it is kept without a reference.
        keep_ms: u64,
    }
    /// An unfinished upload.
    pub(crate) struct Upload {
        /// Metadata of the future blob.
        about: About,
        /// The principal that started it. Parts from other principals are refused.
        principal: Box<str>,
        /// The hash that the whole content must have.
        blob: Option<Digest>,
        /// The length that the whole content must have.
        size: Option<u64>,
        /// How long the upload waits for the next part.
        timeout_ms: u64,
    }
    /// The combined subtree hashes of an upload's parts: as many as the binary number of parts has ones, or one more.
    pub(crate) struct Joined {
        /// Number of parts.
        parts: u64,
        /// The hashes, those of the longest runs first.
        stack: Vec<Digest>,
    }
    /// A blob.
    pub(crate) struct Row {
        /// Metadata.
        about: About,
        /// Hash of its content.
        hash: Digest,
        /// Length of its content.
        size: u64,
        /// Whether it is kept without a reference.
        pinned: bool,
    }
    /// Where a part's bytes are stored.
    #[derive(Copy)]
    pub(crate) struct Stretch {
        /// The request that carried the part.
        index: Index,
        /// Which payload of that request.
        ordinal: u32,
        /// Number of bytes.
        len: u32,
        /// Hash of the part's subtree.
        tree: Digest,
        /// Hash of the part on its own; only for the first part.
        alone: Option<Digest>,
    }
}

tables! {
    /// The state of all blobs and uploads, without their bytes.
    pub(crate) struct Tables {
        /// Blob numbers by hash. A blob has the number of the upload that created it.
        hashes: Map<Digest, Serial>,
        /// Blobs by number.
        rows: Table<Row>,
        /// Number of bodies that refer to each blob, if there are any.
        mentions: Table<u64>,
        /// Unfinished uploads by number.
        uploads: Table<Upload>,
        /// Combined hashes of the parts of each upload that has parts.
        joined: Table<Joined>,
        /// Number of unfinished uploads of each principal.
        uploading: Map<Box<str>, u64>,
        /// (hash, upload): uploads that announced their hash.
        expected_hashes: Ordered<(Digest, Serial)>,
        /// (upload or blob, offset): the parts.
        parts: Map<(Serial, u64), Stretch>,
        /// (index, ordinal) of each part: the payloads that history must keep.
        places: Ordered<(Index, u32)>,
        /// When each upload times out, and when each blob without a reference is deleted.
        timers: Timers,
        /// Total length of all parts.
        bytes: Cell<u64>,
    }
    later {
        /// Number of bodies that contain a bare hash which may be a blob, by the hash from [`content::named`].
        named: Map<Digest, u64>,
    }
    later {
        /// The places of parts whose bytes were redacted.
        redacted: Ordered<(Index, u32)>,
    }
}

machine!(Blobs = 8 "blob");

impl Hooks for Blobs {
    fn wake(&mut self, moment: Timestamp, _: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(serial) = passed(&self.tables.timers, moment.time, *budget) {
            // Each part costs one unit of the budget, so that one entry does not delete many long blobs.
            *budget = budget.saturating_sub(1 + self.parts_of(serial, 0).count() as u64);
            self.lapse(serial, out);
        }
    }

    fn due(&self) -> Option<Millis> {
        self.tables.timers.due()
    }

    // Anything that had expired before the pause stays expired, even if it was not deleted yet.
    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        let mut timers = std::mem::take(&mut self.tables.timers);
        timers.outlast(gap, settings.grace_ms, |serial| self.span(serial));
        self.tables.timers = timers;
    }

    fn recall(command: &Command<'_>, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
        use crate::codec::Wire;
        record.clear();
        match command {
            Command::Part(part) if part.content.payload.ordinal == ordinal => {
                part.put(record);
                Some(Part::FIELDS)
            }
            Command::Put(put) if put.content.payload.ordinal == ordinal => {
                put.put(record);
                Some(Put::FIELDS)
            }
            _ => None,
        }
    }

    fn keeps(&self, index: Index, _: &Command<'_>, ordinal: u32) -> bool {
        self.tables.places.has((index, ordinal))
    }

    fn oldest(&self) -> Option<Index> {
        self.tables.places.range(..).next().map(|(index, _)| index)
    }

    fn referred(&self) -> u64 {
        *self.tables.bytes.get()
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        let tables = &self.tables;
        assert_eq!(tables.hashes.len(), tables.rows.len(), "one row a hash");
        let mut parts = 0;
        let mut bytes = 0;
        for (serial, row) in tables.rows.iter() {
            assert_eq!(tables.hashes.get(&row.hash), Some(&serial), "a blob is found by its hash");
            assert!(!tables.uploads.has(serial), "a blob is no longer an upload");
            let kept = row.pinned || self.mentions(serial) > 0;
            assert_eq!(
                kept,
                tables.timers.get(serial).is_none(),
                "a timer for each blob without reference or pin"
            );
            assert_eq!(self.content_hash(serial), row.hash, "a blob's parts hash to its name");
            let (count, size) = self.check_parts(serial, row.about.part_bytes);
            assert_eq!(size, row.size, "a blob is as long as its parts");
            (parts, bytes) = (parts + count, bytes + size);
        }
        for (serial, upload) in tables.uploads.iter() {
            assert!(tables.timers.get(serial).is_some(), "a timer for each upload");
            let (count, size) = self.check_parts(serial, upload.about.part_bytes);
            assert!(upload.size.is_none_or(|most| size <= most), "no upload is longer than announced");
            assert!(upload.blob.is_none_or(|hash| tables.expected_hashes.has((hash, serial))));
            let joined = tables.joined.get(serial);
            assert_eq!(joined.map_or(0, |joined| joined.parts), count as u64, "all parts are combined");
            assert_eq!(
                self.upload_hash(serial),
                self.content_hash(serial),
                "the combined hash is that of the parts"
            );
            (parts, bytes) = (parts + count, bytes + size);
        }
        let mut uploading = std::collections::BTreeMap::new();
        tables.uploads.iter().for_each(|(_, row)| *uploading.entry(row.principal.clone()).or_insert(0) += 1);
        assert!(tables.uploading.iter().eq(uploading.iter()), "uploads of each principal are counted");
        let expected_hashes = tables.uploads.iter().filter(|(_, upload)| upload.blob.is_some()).count();
        assert_eq!(expected_hashes, tables.expected_hashes.len(), "announced hashes belong to uploads");
        assert_eq!(parts, tables.parts.len(), "each part belongs to an upload or a blob");
        assert_eq!(parts, tables.places.len(), "each part has its place");
        assert!(tables.redacted.iter().all(|place| tables.places.has(place)), "only parts are redacted");
        assert_eq!(bytes, *tables.bytes.get(), "bytes is the sum of all parts");
        for (serial, count) in tables.mentions.iter() {
            assert!(*count > 0 && tables.rows.has(serial), "only existing blobs have references");
        }
    }
}

impl Blobs {
    /// The parts of all blobs and uploads whose bytes must exist: all but the redacted ones.
    pub fn needed(&self) -> Vec<parts::Part> {
        let kept = self.tables.parts.iter().filter(|(_, part)| !self.is_redacted(part));
        kept.map(|(&(_, offset), &Stretch { index, ordinal, len, tree, .. })| parts::Part {
            id: PartId { tree, offset },
            len,
            index,
            ordinal,
        })
        .collect()
    }

    fn is_redacted(&self, part: &Stretch) -> bool {
        self.tables.redacted.has((part.index, part.ordinal))
    }

    /// Marks the parts among these payloads of a request as redacted; no ordinals means all payloads.
    pub(crate) fn redact(&mut self, index: Index, ordinals: &[u32]) {
        let places: Vec<_> = self.tables.places.range((index, 0)..=(index, u32::MAX)).collect();
        for place in places.into_iter().filter(|place| ordinals.is_empty() || ordinals.contains(&place.1)) {
            self.tables.redacted.put(place);
        }
    }

    /// The blob with this hash, unless it has expired.
    fn find(&self, hash: &Digest, now: Millis) -> Option<Serial> {
        self.tables.hashes.get(hash).copied().filter(|serial| !self.lapsed(*serial, now))
    }

    /// Whether a blob with this hash exists.
    pub(crate) fn has(&self, hash: &Digest, now: Millis) -> bool {
        self.find(hash, now).is_some()
    }

    /// Number of bodies that refer to a blob or contain its bare hash.
    fn mentions(&self, serial: Serial) -> u64 {
        let named =
            self.tables.rows.get(serial).and_then(|row| self.tables.named.get(&content::named(&row.hash)));
        self.tables.mentions.get(serial).copied().unwrap_or(0) + named.copied().unwrap_or(0)
    }

    /// The blobs for a hash as a payload lists it: the one that it mentions, or the stored ones that it names.
    pub fn listed_as(&self, listed: &Digest) -> Vec<Digest> {
        match content::meant(listed) {
            Some((from, to)) => self.tables.hashes.range(from..=to).map(|(hash, _)| *hash).collect(),
            None => vec![*listed],
        }
    }

    /// Whether a blob exists, and nothing but so many bodies keeps it.
    pub fn is_kept_by(&self, hash: &Digest, bodies: u64) -> bool {
        let serial = self.tables.hashes.get(hash).copied();
        serial.is_some_and(|it| {
            self.mentions(it) <= bodies && self.tables.rows.get(it).is_some_and(|row| !row.pinned)
        })
    }

    fn lapsed(&self, serial: Serial, now: Millis) -> bool {
        self.tables.timers.get(serial).is_some_and(|at| at <= now)
    }

    /// The parts of an upload or blob from `offset` on, with their offsets.
    fn parts_of(&self, serial: Serial, offset: u64) -> impl DoubleEndedIterator<Item = (u64, &Stretch)> + '_ {
        let range = (serial, offset)..=(serial, u64::MAX);
        self.tables.parts.range(range).map(|((_, offset), part)| (*offset, part))
    }

    /// Number of received bytes.
    fn size(&self, serial: Serial) -> u64 {
        self.parts_of(serial, 0).next_back().map_or(0, |(offset, part)| offset + part.len as u64)
    }

    /// Hash of the received bytes.
    fn content_hash(&self, serial: Serial) -> Digest {
        let mut parts = self.parts_of(serial, 0).map(|(_, part)| part);
        match (parts.next(), parts.next()) {
            (None, _) => content::nothing(),
            (Some(one), None) => one.alone.unwrap_or_default(),
            _ => content::join(self.parts_of(serial, 0).map(|(_, part)| part.tree)).unwrap_or_default(),
        }
    }

    /// The same for an upload, computed without visiting every part.
    fn upload_hash(&self, upload: Serial) -> Digest {
        match self.tables.joined.get(upload) {
            None => content::nothing(),
            Some(joined) if joined.parts == 1 => {
                self.tables.parts.get(&(upload, 0)).and_then(|part| part.alone).unwrap_or_default()
            }
            Some(joined) => content::root(joined.stack.clone()).unwrap_or_default(),
        }
    }

    /// How long an upload waits for a part, or a blob is kept without a reference.
    fn span(&self, serial: Serial) -> u64 {
        let upload = self.tables.uploads.get(serial).map(|upload| upload.timeout_ms);
        upload.or_else(|| Some(self.tables.rows.get(serial)?.about.keep_ms)).unwrap_or_default()
    }

    fn check_parts(&self, serial: Serial, part_bytes: u64) -> (usize, u64) {
        let (mut count, mut size) = (0, 0);
        for (offset, part) in self.parts_of(serial, 0) {
            assert_eq!(offset, size, "parts follow each other");
            assert_eq!(offset, count as u64 * part_bytes, "every part but the last is full");
            assert!(part.len as u64 <= part_bytes, "no part is too long");
            assert_eq!(part.alone.is_some(), offset == 0, "only the first part has a hash of its own");
            assert!(self.tables.places.has((part.index, part.ordinal)), "a part has its place");
            (count, size) = (count + 1, size + part.len as u64);
        }
        (count, size)
    }
}
