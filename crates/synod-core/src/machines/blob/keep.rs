//! References and pins that keep a blob, and the ways blobs and uploads end.

use super::upload::named;
use super::*;
use crate::refusal::{held, not_found};
use crate::tables::Moved;
use std::collections::BTreeMap;

impl Blobs {
    pub(super) fn delete(&mut self, cx: &Context<'_>, delete: &Delete<'_>, out: &mut Out) -> Verdict {
        let hash = named(delete.blob)?;
        let Some(serial) = self.find(&hash, cx.now()) else { return out.reply(&Deleted { deleted: false }) };
        let name = content::name(&hash);
        if let Some(mentions) = self.tables.mentions.get(serial) {
            return Err(held(format!(
                "{name} is in use by {mentions} bodies (tasks, keys, messages); remove those references first"
            )));
        }
        if self.tables.rows.get(serial).is_some_and(|row| row.pinned) {
            return Err(held(format!("{name} is pinned; unpin it first with blob.unpin")));
        }
        out.event(&BlobDeleted { blob: &name });
        self.forget(serial);
        out.reply(&Deleted { deleted: true })
    }

    /// The agent that started this upload; empty if the upload does not exist.
    pub(super) fn started_by(&self, upload: Serial) -> &str {
        self.tables.uploads.get(upload).map_or("", |upload| &upload.about.agent)
    }

    /// The agent that stored this blob; empty if the blob does not exist.
    pub(super) fn stored_by(&self, name: &str) -> &str {
        let serial = content::hash(name).and_then(|hash| self.tables.hashes.get(&hash));
        serial.and_then(|serial| self.tables.rows.get(*serial)).map_or("", |row| &row.about.agent)
    }

    pub(super) fn pin(&mut self, cx: &Context<'_>, pin: &Pin<'_>, out: &mut Out) -> Verdict {
        self.set_pinned(cx, pin.blob, true, out)
    }

    pub(super) fn unpin(&mut self, cx: &Context<'_>, unpin: &Unpin<'_>, out: &mut Out) -> Verdict {
        self.set_pinned(cx, unpin.blob, false, out)
    }

    fn set_pinned(&mut self, cx: &Context<'_>, name: &str, pinned: bool, out: &mut Out) -> Verdict {
        let serial = self.find_named(name, cx.now())?;
        if self.tables.rows.get(serial).is_some_and(|row| row.pinned != pinned) {
            if let Some(row) = self.tables.rows.edit(serial) {
                row.pinned = pinned;
            }
            self.update_timer(serial, cx.now());
            let hash = self.tables.rows.get(serial).map(|row| row.hash).unwrap_or_default();
            let blob = &*content::name(&hash);
            match pinned {
                true => out.event(&BlobPinned { blob }),
                false => out.event(&BlobUnpinned { blob }),
            }
        }
        let mentions = self.mentions(serial);
        out.reply(&Kept { mentions, pinned, until: self.tables.timers.get(serial) })
    }

    /// Applies references that were added and removed in the bodies of all machines.
    ///
    /// With `strict`, a reference to a missing blob is refused. Without it, nothing can be refused any more, and no new references can occur.
    pub(crate) fn refer(&mut self, moved: &[Moved], now: Millis, strict: bool) -> Result<(), Refusal> {
        let mut net: BTreeMap<Digest, i64> = BTreeMap::new();
        for Moved { blob, added } in moved {
            *net.entry(*blob).or_default() += if *added { 1 } else { -1 };
        }
        for (hash, change) in net.into_iter().filter(|(_, change)| *change != 0) {
            if let Some(range) = content::meant(&hash) {
                self.name(hash, change, range, now);
                continue;
            }
            let Some(serial) = self.find(&hash, now) else {
                if strict && change > 0 {
                    return Err(no_blob(&hash).within("a body refers to a blob"));
                }
                continue;
            };
            let count = self.tables.mentions.get(serial).copied().unwrap_or(0).saturating_add_signed(change);
            match count {
                0 => drop(self.tables.mentions.del(serial)),
                _ => self.tables.mentions.put(serial, count),
            }
            self.update_timer(serial, now);
        }
        Ok(())
    }

    /// Counts bodies that contain a bare hash. Counts them even if no such blob exists, because it may be stored later.
    fn name(&mut self, listed: Digest, change: i64, (from, to): (Digest, Digest), now: Millis) {
        match self.tables.named.get(&listed).copied().unwrap_or(0).saturating_add_signed(change) {
            0 => drop(self.tables.named.del(&listed)),
            count => self.tables.named.put(listed, count),
        }
        let meant: Vec<Serial> = self.tables.hashes.range(from..=to).map(|(_, serial)| *serial).collect();
        meant.into_iter().for_each(|serial| self.update_timer(serial, now));
    }

    /// Number of bodies that refer to each blob or contain a bare hash. For tests.
    pub(crate) fn counts(&self) -> BTreeMap<Digest, u64> {
        let count = |(serial, count): (Serial, &u64)| Some((self.tables.rows.get(serial)?.hash, *count));
        let named = self.tables.named.iter().map(|(listed, count)| (*listed, *count));
        self.tables.mentions.iter().filter_map(count).chain(named).collect()
    }

    /// The blob with this name.
    pub(super) fn find_named(&self, name: &str, now: Millis) -> Result<Serial, Refusal> {
        let hash = named(name)?;
        self.find(&hash, now).ok_or_else(|| no_blob(&hash))
    }

    /// The blob with this hash, before it is stored again. An expired one is deleted first.
    pub(super) fn renew(&mut self, hash: &Digest, now: Millis, out: &mut Out) -> Option<Serial> {
        let serial = self.tables.hashes.get(hash).copied()?;
        if !self.lapsed(serial, now) {
            return Some(serial);
        }
        self.lapse(serial, out);
        None
    }

    /// Handles a blob that was stored again: it is kept for the longer of the old and the new time.
    pub(super) fn keep_longer(&mut self, serial: Serial, keep_ms: Option<u64>, now: Millis) {
        let keep_ms = keep_ms.unwrap_or(0).max(self.span(serial));
        if self.span(serial) != keep_ms
            && let Some(row) = self.tables.rows.edit(serial)
        {
            row.about.keep_ms = keep_ms;
        }
        self.update_timer(serial, now);
    }

    /// Starts the timer of a blob without reference or pin; removes it from any other.
    fn update_timer(&mut self, serial: Serial, now: Millis) {
        let pinned = self.tables.rows.get(serial).is_some_and(|row| row.pinned);
        if pinned || self.mentions(serial) > 0 {
            self.tables.timers.del(serial);
        } else {
            self.tables.timers.set(serial, now.plus(self.span(serial)));
        }
    }

    /// Creates a blob from stored parts.
    pub(super) fn store(&mut self, serial: Serial, row: Row, now: Millis) {
        self.tables.hashes.put(row.hash, serial);
        self.tables.rows.put(serial, row);
        self.update_timer(serial, now);
    }

    pub(super) fn announce(&self, serial: Serial, fresh: bool, upload: Option<Serial>, out: &mut Out) {
        if let Some(row) = self.tables.rows.get(serial) {
            out.event(&BlobStored { blob: &content::name(&row.hash), size: row.size, fresh, upload });
        }
    }

    pub(super) fn reply(&self, serial: Serial, fresh: bool, out: &mut Out) -> Verdict {
        let row = self.tables.rows.get(serial);
        let (hash, size) = row.map(|row| (row.hash, row.size)).unwrap_or_default();
        out.reply(&Stored { blob: content::name(&hash), size, fresh, until: self.tables.timers.get(serial) })
    }

    /// Deletes an expired upload or blob.
    pub(super) fn lapse(&mut self, serial: Serial, out: &mut Out) {
        if self.tables.uploads.has(serial) {
            return self.drop_upload(serial, Dropped::Expired, out);
        }
        if let Some(row) = self.tables.rows.get(serial) {
            out.event(&BlobExpired { blob: &content::name(&row.hash) });
        }
        self.forget(serial);
    }

    pub(super) fn drop_upload(&mut self, upload: Serial, why: Dropped, out: &mut Out) {
        out.event(&UploadDropped { upload, why });
        self.end_upload(upload);
        self.forget_parts(upload);
    }

    /// Removes an upload, but not its parts.
    pub(super) fn end_upload(&mut self, upload: Serial) {
        let Some(Upload { principal, blob, .. }) = self.tables.uploads.get(upload).cloned() else { return };
        if let Some(hash) = blob {
            self.tables.expected_hashes.del((hash, upload));
        }
        match self.tables.uploading.get(&*principal).copied().unwrap_or(0) {
            0 | 1 => drop(self.tables.uploading.del(&*principal)),
            more => self.tables.uploading.put(principal, more - 1),
        }
        self.tables.joined.del(upload);
        self.tables.timers.del(upload);
        self.tables.uploads.del(upload);
    }

    /// Removes a blob with its parts.
    fn forget(&mut self, serial: Serial) {
        if let Some(hash) = self.tables.rows.get(serial).map(|row| row.hash) {
            self.tables.hashes.del(&hash);
        }
        self.tables.timers.del(serial);
        self.tables.rows.del(serial);
        self.forget_parts(serial);
    }

    pub(super) fn forget_parts(&mut self, serial: Serial) {
        let parts: Vec<(u64, Stretch)> = self.parts_of(serial, 0).map(|(at, part)| (at, *part)).collect();
        for (offset, part) in parts {
            self.tables.parts.del(&(serial, offset));
            self.tables.places.del((part.index, part.ordinal));
            self.tables.redacted.del((part.index, part.ordinal));
            self.tables.bytes.set(self.tables.bytes.get() - part.len as u64);
        }
    }
}

fn no_blob(hash: &Digest) -> Refusal {
    not_found(format!(
        "no blob {}, or it was deleted; store it first, or in the same transaction",
        content::name(hash)
    ))
}
