//! Stored rows of steps, waits, signals, output and transcripts.

use super::super::{StepForm, StepKind, StepState};
use crate::ids::{Fence, Index, Millis, Serial};
use crate::machines::{Sums, Usage};
use crate::record;

record! {
    /// A task that has steps, signals or output.
    #[derive(Copy, Default)]
    pub(crate) struct Run {
        /// The newest number of a step, chunk, signal or place.
        newest: u32,
        /// Number of its steps.
        steps: u32,
        /// Number of its steps, chunks, signals and entries together.
        rows: u32,
        /// Number of its unfinished children.
        children: u32,
        /// Bytes of their payloads.
        bytes: u64,
        /// Pieces of output outside of steps.
        emitted: u64,
        /// Chunks outside of steps stay if their number is not above this.
        committed: u32,
        /// No chunk up to this number can be withdrawn by a new attempt.
        checked: u32,
        /// How often chunks were withdrawn.
        resets: u32,
        /// How often it was retried from a step.
        restarts: u32,
        /// The number of the step that the answer to its question ends.
        asking: u32,
    }
    /// The share of a transcript in the rows and bytes of its run. The stored bytes of `Run` have no mask for new fields.
    #[derive(Copy, Default)]
    pub(crate) struct Transcribed {
        entries: u32,
        bytes: u64,
    }
    /// How the run of a task has gone so far. Only tasks that have one get numbered outcomes.
    #[derive(Default)]
    pub(crate) struct Course {
        /// Changes whenever a wait may have become due.
        news: u32,
        /// How many of its attempts came before its last progress.
        forgiven: u16,
        /// Whether an attempt has failed since then.
        has_failed: bool,
        /// The outcomes that ended the last failed attempt.
        escaped: Vec<u32>,
        /// Frozen: whether that attempt was strict.
        is_strict: bool,
        /// Frozen: whether it ended with an error of the program itself, and nothing was recorded since.
        is_stuck: bool,
        /// Frozen: whether an operator has retried the task since.
        is_retried: bool,
        /// How long it may compensate after a cancel.
        grace_ms: Option<u64>,
        /// The reason of a cancel for which it has not compensated yet.
        cancel: Option<Box<str>>,
        /// Oldest first.
        warnings: Vec<Box<str>>,
        /// When an outage began to keep it from making progress.
        outage: Option<Millis>,
        /// Whether a holder has had it since its last wait, so that a step may have begun without a record. Only with `grace_ms`.
        is_underway: bool,
        /// Whether its last attempt has ended with a failure that stays.
        has_given_up: bool,
        /// Whether its newest cancel has been passed on to its children.
        has_passed_cancel: bool,
        /// Whether its workers renew their leases while they live. Only with `grace_ms`.
        is_renewed: bool,
        /// Whether it was under way at its claim or at the loss of its holder, and no step was recorded since.
        owes_repeat: bool,
        /// Whether its cancel has stopped waiting for a step that keeps failing.
        has_waited: bool,
        /// Frozen: whether `force` has reopened a failure that results had followed.
        is_forced: bool,
        /// Whether a retry of its parent has put a new child in its place.
        is_replaced: bool,
        /// Whether a step has ever failed in doubt.
        has_doubted: bool,
        /// Frozen: the series of the names of the failed items that an operator has repeated.
        batches: Vec<Box<str>>,
        /// Frozen: whether the failures that a fallback has replaced were left out when the others were reopened.
        has_spared: bool,
        /// Whether its last pause was forgotten to raise a cancel, and no holder was interrupted since.
        has_repeated_pause: bool,
        /// The newest number before the first record of a worker that checks its replays.
        checked_after: Option<u32>,
        /// The newest number at its last forced retry.
        forced: Option<u32>,
    }
    /// A payload in the log.
    #[derive(Copy)]
    pub(crate) struct Spot {
        /// The request that carried it.
        index: Index,
        /// Its ordinal there.
        ordinal: u32,
        /// Its length in bytes.
        len: u32,
        /// Its number in the task.
        number: u32,
    }
    /// A step.
    pub(crate) struct StepRow {
        name: Box<str>,
        /// Which step of this kind and name it is.
        occurrence: u32,
        kind: StepKind,
        state: StepState,
        /// When it began.
        began: Millis,
        /// Open: its deadline, or 0. Otherwise: when it ended.
        at: Millis,
        result: Option<Spot>,
        /// Fields that only some steps have.
        details: Option<Box<Details>>,
        /// The number of its outcome.
        order: Option<u32>,
        /// The highest outcome that the program had when it made the call; without it, all before this step.
        seen: Option<u32>,
        /// A checksum of its input.
        input: Option<u32>,
        /// The path of the step around it.
        inside: Option<Box<str>>,
    }
    /// Fields that only some steps have.
    #[derive(Default)]
    pub(crate) struct Details {
        child: Option<Serial>,
        /// Whether its failure is reopened: the next call runs the step again, or retries its child.
        again: bool,
        usage: Option<Usage>,
        digest: Option<Box<str>>,
        /// Why its child has failed.
        reason: Option<Box<str>>,
        /// Suggested answers.
        options: Vec<Box<str>>,
        form: Option<StepForm>,
        /// How often it has failed. A hold has one try once it has lost its key.
        tries: Option<u32>,
        /// The outcomes inside of it that have caused its failure.
        causes: Vec<u32>,
        /// Whether its retries are used up.
        is_last: bool,
        /// The fence of its exclusive key.
        fence: Option<Fence>,
        /// The `restarts` in its idempotency key, if it has failed before they rose or `again` has named it.
        restarts: Option<u32>,
        /// Whether it may have had its effect although it has failed.
        is_in_doubt: bool,
        /// Frozen: whether its child was retried after it had given this result.
        is_redone: bool,
        /// If it was repeated: the `seen` of its first call. With it, a replay tells which round of a loop it belongs to.
        place: Option<u32>,
        /// Whether it has succeeded, and has used its idempotency key.
        is_keyed: bool,
        /// Whether a cancel has named its child, and has not come from this task.
        is_withdrawn: bool,
    }
    /// The step that spawned a task.
    #[derive(Copy)]
    pub(crate) struct Owner {
        parent: Serial,
        /// The step's number.
        step: u32,
        /// How many owners are above the task.
        depth: u32,
    }
    /// What a suspended task waits for.
    #[derive(Default)]
    pub(crate) struct Awaits {
        /// The earliest deadline.
        until: Option<Millis>,
        /// Numbers of sleeps and of receipts of signals.
        steps: Vec<u32>,
        /// Waits for children.
        groups: Vec<Group>,
        /// Whether a cancel would end these waits: none of them is shielded.
        takes_cancel: bool,
    }
    /// A wait for children.
    #[derive(Copy)]
    pub(crate) struct Group {
        /// How many of them have not ended.
        left: u32,
        /// Whether a failure does not end the wait.
        all: bool,
    }
    /// A signal that has not been received.
    pub(crate) struct SignalRow {
        name: Box<str>,
        /// When it came.
        at: Millis,
        body: Option<Spot>,
    }
    /// A piece of output.
    pub(crate) struct ChunkRow {
        data: Spot,
        /// The step that has emitted it.
        step: Option<Box<str>>,
        /// The occurrence of that step; outside of steps, the number of pieces in it.
        count: u32,
        /// The path of the step around that step.
        inside: Option<Box<str>>,
    }
    /// A call or a message in a transcript.
    pub(crate) struct EntryRow {
        data: Spot,
        /// The id of a message.
        id: Option<u64>,
        /// The path of the step of a call.
        step: Option<Box<str>>,
    }
    /// What a task has used.
    #[derive(Copy, Default)]
    pub(crate) struct Used {
        /// By itself.
        own: Sums,
        /// With its children, and theirs.
        total: Sums,
    }
}

impl StepRow {
    /// The `seen` of its first call.
    pub fn place(&self) -> Option<u32> {
        self.details.as_ref().and_then(|it| it.place).or(self.seen)
    }

    /// A step that has not ended.
    pub fn open(kind: StepKind, name: &str, occurrence: Option<u32>, began: Millis) -> StepRow {
        let (name, occurrence) = (name.into(), occurrence.unwrap_or(1));
        StepRow {
            name,
            occurrence,
            kind,
            state: StepState::Open,
            began,
            at: Millis(0),
            result: None,
            details: None,
            order: None,
            seen: None,
            input: None,
            inside: None,
        }
    }

    /// The same with these details.
    pub fn with(self, details: Details) -> StepRow {
        StepRow { details: (details != Details::default()).then(|| Box::new(details)), ..self }
    }

    /// The same with what the call says about itself.
    pub fn placed(self, inside: Option<&str>, seen: Option<u32>, input: Option<u32>) -> StepRow {
        StepRow { inside: inside.map(Into::into), seen, input, ..self }
    }

    /// What the steps inside of it send as `inside`.
    pub fn path(&self) -> String {
        synod_values::steps::path(self.inside.as_deref(), &self.name, self.occurrence.into())
    }

    /// The paths of the steps around it, and the empty one of the task.
    pub fn scopes(&self) -> impl Iterator<Item = &str> {
        let around = std::iter::successors(self.inside.as_deref(), |path| Some(path.rsplit_once('/')?.0));
        around.chain([""])
    }

    pub fn is_inside(&self, path: &str) -> bool {
        self.scopes().any(|scope| scope == path)
    }

    /// The path of the code that gets its outcome. Any code may gather a child.
    pub fn audience(&self) -> &str {
        self.inside.as_deref().filter(|_| self.kind != StepKind::Child).unwrap_or_default()
    }

    pub fn child(&self) -> Option<Serial> {
        self.details.as_ref()?.child
    }

    pub fn is_open(&self) -> bool {
        self.state == StepState::Open
    }

    /// Whether its failure is reopened.
    pub fn is_again(&self) -> bool {
        self.details.as_ref().is_some_and(|details| details.again)
    }

    pub fn has_failed(&self) -> bool {
        matches!(self.state, StepState::Dead | StepState::Cancelled | StepState::Failed)
    }

    /// Whether the program may have compensated for its outcome.
    pub fn is_trouble(&self) -> bool {
        let has_failed = self.state == StepState::TimedOut || self.has_failed() && !self.is_again();
        self.kind == StepKind::Cancel || has_failed && !self.name.starts_with('(')
    }

    /// When an open step ends at the latest.
    pub fn deadline(&self) -> Option<Millis> {
        Some(self.at).filter(|at| self.is_open() && at.0 > 0)
    }

    /// Bytes of the texts that it has from the start.
    pub fn text_bytes(&self) -> usize {
        let options = self.details.iter().flat_map(|details| &details.options);
        self.name.len() + options.chain(&self.inside).map(|text| text.len()).sum::<usize>()
    }
}

impl ChunkRow {
    pub fn text_bytes(&self) -> usize {
        self.step.iter().chain(&self.inside).map(|text| text.len()).sum()
    }
}

impl EntryRow {
    pub fn text_bytes(&self) -> usize {
        self.step.as_deref().map_or(0, str::len)
    }
}
