//! Commands of journals and their replies.

use super::{Expected, Fold};
use crate::entry::Payload;
use crate::machines::journal::project::over;
use crate::{record, verbs};

record! {
    /// An event as its writer sends it.
    pub struct Event<'a> {
        /// The event's type, usually a past participle such as `OrderPlaced`.
        r#type: &'a str [1..=200],
        /// The event's data: any JSON, or bytes.
        data: Payload<'a>,
        /// An id of your own, so that appending the event again changes nothing. Default: none; the event is known as `JOURNAL@REVISION`.
        id: Option<&'a str> [1..=200],
        /// An id shared by all events that belong to one process.
        correlation: Option<&'a str> [1..=200],
        /// What caused the event: the id of another event, or the name of a command.
        causation: Option<&'a str> [1..=200],
        /// Anything about the event that is not part of its data.
        metadata: Option<Payload<'a>>,
    }
    /// The reply to an append.
    pub struct Appended {
        /// The revision of the first appended event.
        first: u64,
        /// The revision of the last appended event: the `expected_revision` of your next append.
        revision: u64,
        /// The journal already has these events under the same ids; nothing was appended.
        repeated: bool,
    }
    /// The reply to storing a snapshot.
    pub struct Snapshotted {
        /// Whether the snapshot is kept; false if there are three newer ones of its type.
        kept: bool,
        /// The revision of the newest snapshot of its type.
        newest: u64,
    }
    /// The reply to a truncation.
    pub struct Truncated {
        /// The number of removed events.
        removed: u64,
        /// The first revision that can still be read.
        oldest: u64,
        /// The revision of the newest snapshot that is still usable.
        snapshot: Option<u64>,
    }
    /// The reply to a deletion.
    pub struct Deleted {
        /// Whether the journal existed.
        deleted: bool,
        /// The number of removed events.
        removed: u64,
        /// The revision of the next event if the journal is created again; omitted if it never existed.
        next: Option<u64>,
    }
    /// The reply to the definition of a projection.
    pub struct Defined {
        /// Whether the definition is new or different; its values are then computed from the beginning.
        changed: bool,
    }
    /// The reply to the removal of a projection.
    pub struct Undefined {
        /// Whether the projection existed.
        deleted: bool,
    }
}

verbs! {
    /// Commands of journals.
    pub enum Command<'a> of crate::machines::journal::Journals {
        /// Append events to a journal, optionally only at an expected revision.
        1 append Append(Append<'a>) {
            /// The journal, for example `order-4711`. The text before the first `-` is its category.
            journal: &'a str [1..=200],
            /// The events, in order.
            events: Vec<Event<'a>> [1..=1000],
            /// The state that the journal must be in. Default `any`.
            expected: Option<Expected>,
            /// The revision that the journal's newest event must have. Cannot be combined with `expected`.
            expected_revision: Option<u64>,
        } -> Appended: Normal Write does [Writes] on [journal] args ["journal", "events"] refuses [Invalid, Conflict, Gone, Exhausted]
            model "Record what happened. Send the revision that you read as `expected_revision`; on `conflict`, load the journal and decide again."
            example r#"{"journal":"order-4711","events":[{"type":"OrderPlaced","data":{"total":12}}],"expected":"none"}"#,
        /// Store the state that results from a journal's events up to a revision.
        2 snapshot Snapshot(Snapshot<'a>) {
            journal: &'a str [1..=200],
            /// The revision of the last event that the state includes.
            revision: u64,
            /// The state: any JSON, or bytes.
            state: Payload<'a>,
            /// The format of the state: a name and version chosen by your program. The newest three snapshots of each type are kept.
            r#type: Option<&'a str> [1..=200],
        } -> Snapshotted: Normal Write does [Writes] on [journal] args ["journal", "revision", "state"] refuses [Invalid, NotFound, Conflict, Gone, Exhausted]
            model "Store the state that you computed, so that the next `load` reads fewer events."
            example r#"{"journal":"order-4711","revision":41,"state":{"total":12},"type":"order.v1"}"#,
        /// Remove a journal's events before a revision; the others keep their revisions.
        3 truncate Truncate(Truncate<'a>) {
            journal: &'a str [1..=200],
            /// The first revision to keep.
            before: u64,
        } -> Truncated: Reserved Write does [Destroys] like delete on [journal] args ["journal", "before"] refuses [NotFound, Conflict, Gone]
            model "Remove old events after you have stored a snapshot that includes them."
            example r#"{"journal":"order-4711","before":42}"#,
        /// Delete a journal with all its events.
        // The name and the next revision stay known while the journal is among the newest `journals_deleted_max` deleted ones.
        4 delete Delete(Delete<'a>) {
            journal: &'a str [1..=200],
            /// The revision that the journal's newest event must have.
            expected_revision: Option<u64>,
            /// Refuse later appends under this name, as long as the deletion is remembered (setting `journals_deleted_max`).
            forever: bool,
        } -> Deleted: Reserved Write does [Destroys] on [journal] args ["journal"] refuses [Conflict]
            model "Delete a journal. Deleting a missing journal succeeds; a writer that expects an old revision gets `conflict`."
            example r#"{"journal":"order-4711","expected_revision":41}"#,
        /// Define a projection: a count, sum or last value that the node computes from events.
        // A new definition replaces the old one. Replacing one with another scope needs rights on the old scope, too: `project` checks them.
        5 project Project(Project<'a>) {
            /// The projection's name.
            name: &'a str [1..=200],
            /// What to compute.
            fold: Fold,
            /// Only this journal.
            journal: Option<&'a str> [1..=200],
            /// Only journals of this category.
            category: Option<&'a str> [1..=200],
            /// Only journals whose name matches this; `*` matches any text. Default: all journals.
            pattern: Option<&'a str> [1..=200],
            /// The value's place in the data: a JSON pointer such as `/total`. Needed for `sum`.
            field: Option<&'a str> [1..=500],
            /// Group by this: a JSON pointer into the data, or `journal`, `type` or `agent`. Default: no groups.
            by: Option<&'a str> [1..=500],
            /// Only events of these types. Default: all.
            types: Vec<&'a str> [0..=64],
        } -> Defined: Normal Write does [Writes] on [|_, it| over(it.journal, it.category, it.pattern)] args ["name", "fold"] refuses [Invalid, Exhausted]
            model "Let the node count events, sum a number or keep last values; read the result with `projection`."
            example r#"{"name":"sales","fold":"sum","category":"order","field":"/total","by":"/customer","types":["OrderPlaced"]}"#,
        /// Remove a projection; the events stay.
        6 unproject Unproject(Unproject<'a>) {
            /// The projection's name.
            name: &'a str [1..=200],
        } -> Undefined: Reserved Write does [Destroys] on [over(name)] args ["name"] refuses []
            model "Remove a projection. Removing a missing projection succeeds." example r#"{"name":"sales"}"#,
    }
}
