//! Stored rows of texts.

use super::*;
use crate::codec::{Malformed, Reader, Wire, put_varint};
use crate::edit::Step;
pub(super) use crate::edit::shown;
use crate::ids::Millis;
use crate::record;
use crate::record::{Kind, Typed};

/// A text in state. Copies share what did not change, and an edit takes microseconds also in a long text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Content(pub Rope);

impl Typed for Content {
    const KIND: Kind = Kind::Text;
}

impl<'a> Wire<'a> for Content {
    fn put(&self, out: &mut Vec<u8>) {
        put_varint(out, self.0.len_bytes() as u64);
        self.0.chunks().for_each(|chunk| out.extend_from_slice(chunk.as_bytes()));
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        from.text().map(|text| Content(Rope::from_str(text)))
    }
}

record! {
    /// A text.
    pub(crate) struct Text {
        /// Its name.
        name: Box<str>,
        /// The newest version.
        version: Revision,
        /// The newest content.
        content: Content,
        /// Who wrote which part of it, in order.
        parts: Vec<Part>,
        /// The agents that parts refer to.
        authors: Vec<std::sync::Arc<str>>,
        /// Number of kept versions.
        versions: u64,
        /// Bytes of kept versions.
        history: u64,
    }
    /// A part of a text that one version added.
    #[derive(Copy)]
    pub(crate) struct Part {
        /// Its length.
        length: u64,
        /// The version; zero if it is no longer kept.
        version: Revision,
        /// The place of its agent in the list of authors.
        author: u64,
    }
    /// A version, as a change of the one before it.
    pub(crate) struct Version {
        /// The edit that leads to it.
        edit: Edit,
        /// The edit that leads back.
        undo: Edit,
        /// Who wrote what it deleted.
        deleted: Vec<Part>,
        /// The agent that wrote it.
        agent: Box<str>,
        /// When it was written.
        at: Millis,
        /// The version that it undoes.
        undoes: Option<Revision>,
        /// The version that undid it.
        undone: Option<Revision>,
    }
    /// A mark.
    pub(crate) struct Mark {
        /// Where it begins.
        from: u64,
        /// Where it ends.
        to: u64,
        /// The agent that set it.
        agent: Box<str>,
    }
}

/// Size that a version counts in addition to its own bytes.
const VERSION_BYTES: u64 = 64;

impl Version {
    /// How many characters it inserted.
    pub fn inserted(&self) -> u64 {
        let lengths = self.edit.steps().iter().map(|step| match step {
            Step::Insert(new) => new.chars().count() as u64,
            _ => 0,
        });
        lengths.sum()
    }

    /// Its size, as counted for the limits.
    pub fn bytes(&self) -> u64 {
        let inserted = |edit: &Edit| {
            let bytes = edit.steps().iter().map(|step| match step {
                Step::Insert(new) => new.len() as u64,
                _ => 0,
            });
            bytes.sum::<u64>() + 8 * edit.steps().len() as u64
        };
        VERSION_BYTES + inserted(&self.edit) + inserted(&self.undo) + 8 * self.deleted.len() as u64
    }
}

impl Text {
    /// The place of an agent in the list of authors.
    pub fn author(&mut self, agent: &str) -> u64 {
        let known = self.authors.iter().position(|author| **author == *agent);
        known.unwrap_or_else(|| {
            self.authors.push(agent.into());
            self.authors.len() - 1
        }) as u64
    }

    /// Moves the parts as an edit requires. `inserted` are those of what it inserts; returns those of what it deletes. Versions before `oldest` are no longer named.
    pub fn attribute(&mut self, edit: &Edit, inserted: Vec<Part>, oldest: Revision) -> Vec<Part> {
        let (mut inserted, mut before) =
            (Remaining::of(inserted), Remaining::of(std::mem::take(&mut self.parts)));
        let mut deleted = Vec::new();
        for step in edit.steps() {
            match step {
                Step::Insert(new) => inserted.pass(new.chars().count() as u64, oldest, &mut self.parts),
                Step::Retain(n) => before.pass(*n, oldest, &mut self.parts),
                Step::Delete(n) => before.pass(*n, oldest, &mut deleted),
            }
        }
        before.pass(u64::MAX, oldest, &mut self.parts);
        deleted
    }

    /// In how many pieces the text still has what a version inserted, and how many characters of it.
    pub fn left_of(&self, version: Revision) -> (usize, u64) {
        let own = |part: &&Part| part.version == version;
        let pieces = self.parts.chunk_by(|one, two| own(&one) == own(&two)).filter(|piece| own(&&piece[0]));
        (pieces.count(), self.parts.iter().filter(own).map(|part| part.length).sum())
    }

    /// The edit that deletes everything that a version inserted and that is still there.
    pub fn without(&self, version: Revision) -> Edit {
        let steps = self.parts.iter().map(|part| match part.version == version {
            true => Step::Delete(part.length),
            false => Step::Retain(part.length),
        });
        steps.collect()
    }
}

/// Parts that are passed from the first one on.
struct Remaining {
    rest: std::vec::IntoIter<Part>,
    now: Option<Part>,
}

impl Remaining {
    fn of(parts: Vec<Part>) -> Remaining {
        let mut rest = parts.into_iter();
        Remaining { now: rest.next(), rest }
    }

    /// Passes this many characters on, and joins neighbours that are alike.
    fn pass(&mut self, mut length: u64, oldest: Revision, to: &mut Vec<Part>) {
        while length > 0
            && let Some(now) = &mut self.now
        {
            let taken = length.min(now.length);
            let version = if now.version < oldest { Revision(0) } else { now.version };
            match to.last_mut() {
                Some(last) if (last.version, last.author) == (version, now.author) => last.length += taken,
                _ => to.push(Part { length: taken, version, author: now.author }),
            }
            (length, now.length) = (length - taken, now.length - taken);
            if now.length == 0 {
                self.now = self.rest.next();
            }
        }
    }
}
