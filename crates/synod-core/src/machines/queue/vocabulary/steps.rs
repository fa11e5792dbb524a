//! Records of steps, waits, output and trees of tasks.

use super::{State, Whom};
use crate::entry::Payload;
use crate::erasable::Erasable;
use crate::ids::{Fence, Millis, Serial};
use crate::machines::Usage;
use crate::record::{BodyOf, Reference};
use crate::{choice, record};

choice! {
    /// What a step records.
    pub enum StepKind {
        /// The result of a function.
        Step = "step",
        /// A child task, and its result.
        Child = "child",
        /// A sleep.
        Sleep = "sleep",
        /// The receipt of a signal.
        Signal = "signal",
        /// The answer of a person; its name is the question.
        Answer = "answer",
        /// The wait for an exclusive key.
        Hold = "hold",
        /// The cancel of the task, with a grace period.
        Cancel = "cancel",
    }
}

choice! {
    /// What a retry has done with cancelled children, up to fold version 34.
    pub enum Children {
        /// They go on.
        Keep = "keep",
        /// New children repeat their work.
        Replace = "replace",
    }
}

choice! {
    /// How far a task with a grace period has come with its cancel.
    pub enum Cancellation {
        /// Its program has yet to get the cancel.
        Requested = "requested",
        /// Its program has got the cancel, and has yet to complete its compensation.
        Delivered = "delivered",
        /// Its program has ended after the cancel.
        Handled = "handled",
    }
}

choice! {
    /// Which checks of a replay do not apply to a record.
    pub enum Exemption {
        /// A call may have another input, because the worker of the record did not send `checked`.
        Input = "input",
        /// A forced retry has accepted it: it may stay unused, and a call in its turn may have another input.
        Forced = "forced",
    }
}

choice! {
    /// How an SDK has encoded the result of a step.
    pub enum StepForm {
        /// JSON with the names of its types.
        Typed = "typed",
        /// An object whose `blob` has the result, in its `form`: `json`, `typed` or `bytes`.
        Blob = "blob",
    }
}

choice! {
    /// How far a step has come.
    pub enum StepState {
        /// The child, the sleep or the wait for a signal has not ended.
        Open = "open",
        /// It has ended, perhaps with a result.
        Done = "done",
        /// The signal, the answer or the key did not come in time.
        TimedOut = "timed_out",
        /// The child is dead.
        Dead = "dead",
        /// The child was cancelled.
        Cancelled = "cancelled",
        /// The function has failed; the result describes the error.
        Failed = "failed",
    }
}

choice! {
    /// What a record of a task's output is.
    pub enum OutputKind {
        /// Something that the task has emitted.
        Chunk = "chunk",
        /// Chunks were withdrawn: discard all that you have read. Those that still count follow.
        Reset = "reset",
        /// The progress note has changed.
        Note = "note",
        /// The state of the task has changed.
        State = "state",
    }
}

record! {
    /// Something that a task waits for. Set one of `sleep`, `signal`, `children`, `question`, `hold` and `cancel`.
    pub struct Wait<'a> {
        /// The name of a sleep.
        sleep: Option<&'a str> [1..=200],
        /// The name of a signal.
        signal: Option<&'a str> [1..=200],
        /// The wait's position among the waits of this kind and name, from 1. Default 1.
        occurrence: Option<u32> [1..=1_000_000_000],
        /// How long to sleep, or how long to wait at most, in milliseconds. It counts from the first time that the wait is sent.
        for_ms: Option<u64> [0..=315_360_000_000],
        /// Children of the task: wait until all are done, or one is dead or cancelled.
        children: Vec<Serial> [0..=10_000],
        /// Wait for the end of all these children, also if one fails.
        all: bool,
        /// A question. A task that is suspended with a question is parked.
        question: Option<Erasable<'a>> [1..=4000],
        /// Its suggested answers.
        options: Vec<Erasable<'a>> [0..=32],
        /// Who is asked. Default: a person.
        to: Option<Whom>,
        /// An exclusive key. The task holds it until a step releases it, or until its end.
        hold: Option<&'a str> [1..=200],
        /// Wait for the task to be cancelled; for tasks with a grace period.
        cancel: bool,
        /// The path of the enclosing step, such as `agent#1/tool#2`.
        inside: Option<&'a str> [1..=4000],
        /// The highest `order` that the program had seen when it made this call. Default: all so far.
        seen: Option<u32> [0..=4_294_967_295],
        /// A checksum of the call's input, which `steps` returns.
        input: Option<u32> [0..=4_294_967_295],
        /// What a person needs to answer, such as a draft: any JSON.
        details: Option<Payload<'a>>,
        /// The JSON Schema of the answer. An answer that does not fit is refused.
        schema: Option<Payload<'a>>,
    }
    /// A piece of output.
    pub struct NewChunk<'a> {
        /// Any JSON, such as some tokens as text.
        data: Payload<'a>,
        /// The step that emits it. The chunk is withdrawn unless that step is recorded.
        step: Option<&'a str> [1..=200],
        /// The step's position among the steps with this name, from 1. Default 1.
        occurrence: Option<u32> [1..=1_000_000_000],
        /// How many pieces were joined in it, for `emitted` of a later claim. Default 1.
        pieces: Option<u32> [1..=1_000_000],
        /// The path of the step that encloses the emitting step, such as `agent#1/tool#2`.
        inside: Option<&'a str> [1..=4000],
    }
    /// A call or a message for the transcript of a task.
    pub struct NewEntry<'a> {
        /// Only for a message: a number derived from its content.
        id: Option<u64> [1..=9_007_199_254_740_991],
        /// The call or the message, in OpenTelemetry's format for generative AI. Leave it out for a message that this task or the previous turn may have stored already.
        data: Option<Payload<'a>>,
        /// The path of the step that is or contains the call, such as `agent#1/tool#2`.
        step: Option<&'a str> [1..=4300],
    }
    /// A task is annotated.
    pub struct Annotated {
        /// Its state.
        state: State,
        /// The ids of messages that need their `data`. If there are any, no entry was stored. Left out without `transcript`.
        missing: crate::codec::Late<Vec<u64>>,
    }
    /// The content of an entry of a transcript.
    pub struct EntryData<'a> {
        /// The call or the message.
        data: Payload<'a>,
    }
    /// A call or a message in the transcript of a task.
    pub struct EntryShown {
        /// Its number in the task; steps have numbers from the same counter.
        number: u32,
        /// Only for a message: the number by which calls refer to it.
        id: Option<u64>,
        /// The path of the step that is or contains the call.
        step: Option<Box<str>>,
        content: Reference<EntryData<'static>>,
    }
    /// A step is recorded.
    pub struct Stepped {
        /// When the lease ends unless it is extended again.
        until: Millis,
        /// Whether it was recorded before; the earlier result counts.
        existing: bool,
        /// Why you must not begin another step: release the task. Left out if you may continue.
        stop: Option<Box<str>>,
        /// The number of its outcome.
        order: Option<u32>,
        /// With `retry_ms`: the `order` of each nested outcome that no longer counts.
        reopened: Vec<u32>,
        /// The task was cancelled: begin no step, and suspend it with the wait `cancel`.
        cancelling: bool,
    }
    /// The task waits, or need not.
    pub struct Suspended {
        /// `waiting`, `parked` or `leased`. You keep the lease if you set `stay`, or if a wait has already ended.
        state: State,
        /// The positions of the waits that have ended, from 0.
        over: Vec<u32>,
        /// Send it to `steps` to read the outcomes of the ended waits.
        after: Option<u64>,
        /// With `stay`, if no wait has ended: send this to `steps` to wait for a change.
        news: Option<u32>,
        /// With `news`: the milliseconds until the first deadline.
        left_ms: Option<u64>,
        /// The task was cancelled: begin no step, and suspend it with the wait `cancel`.
        cancelling: bool,
    }
    /// The result of a step.
    pub struct StepResult<'a> {
        /// What the function or the child has returned, the body of the signal, or the answer.
        result: Payload<'a>,
    }
    /// A piece of output.
    pub struct ChunkData<'a> {
        /// What the task has emitted.
        data: Payload<'a>,
    }
    /// A step of a task.
    pub struct StepShown {
        /// Its name.
        name: Box<str>,
        /// The step's position among the steps of this kind and name, from 1.
        occurrence: u32,
        /// What it records.
        kind: StepKind,
        /// How far it has come.
        state: StepState,
        /// When it began.
        began: Millis,
        /// When it ended.
        ended: Option<Millis>,
        /// When the sleep or the wait for the signal ends at the latest.
        until: Option<Millis>,
        /// The number of the child.
        child: Option<Serial>,
        /// Its usage. The usage of an ended child includes its own children.
        usage: Option<Usage>,
        /// The digest that was sent with it.
        digest: Option<Box<str>>,
        /// Why the child has failed.
        reason: Option<Box<str>>,
        /// The suggested answers of the question.
        options: Vec<Box<str>>,
        /// The size of its result in bytes; left out if it has none.
        bytes: Option<u32>,
        outcome: Option<Reference<StepResult<'static>>>,
        /// With `all`: its number in the task; for a child, this is also the number of the spawn's outcome.
        number: Option<u32>,
        /// With `all`: the number of its outcome. A replay gets the lowest first. The end of a child gets its number when it is awaited.
        order: Option<u32>,
        /// With `all`: the checksum of its input.
        input: Option<u32>,
        /// The path of the step around it.
        inside: Option<Box<str>>,
        /// How the result is encoded, unless it is the value itself.
        form: Option<StepForm>,
        /// How often it has failed.
        tries: Option<u32>,
        /// Its failure no longer counts: the next call tries again.
        reopened: bool,
        /// The fence of its exclusive key.
        hold_fence: Option<Fence>,
        /// With `all`: its name without hashes and ids, if that differs.
        title: Option<Box<str>>,
        /// With `all`: an SDK keeps it for its own use.
        bookkeeping: bool,
        /// With `all`: the `restarts` for its idempotency key, if they are not those of the claim.
        restarts: Option<u32>,
        /// With `all`: the `seen` of its first call.
        place: Option<u32>,
        /// With `all`: it has used its idempotency key.
        keyed: bool,
        /// With `all`: the checks that do not apply to it.
        exempt: Option<Exemption>,
    }
    /// A page of steps, in the order in which they were recorded.
    #[derive(Default)]
    pub struct StepsShown {
        steps: Vec<StepShown>,
        next: Option<u64>,
        /// With `all`: the warnings about the task, oldest first.
        warnings: Vec<Box<str>>,
        /// With `all`: its grace period for cancellation.
        cancel_grace_ms: Option<u64>,
        /// With `news`: nothing has changed.
        waiting: bool,
        /// With `transcript`: its entries, oldest first.
        transcript: Vec<EntryShown>,
    }
    /// A record of a task's output.
    pub struct OutputShown {
        /// Send it as `from` to continue after this record.
        cursor: Box<str>,
        /// What it is.
        kind: OutputKind,
        /// The step that has emitted the chunk.
        step: Option<Box<str>>,
        /// The new state.
        state: Option<State>,
        /// The new progress note.
        note: Option<BodyOf>,
        /// The result, if the task is done.
        result: Option<BodyOf>,
        /// The question of a parked task, or why the last attempt of a dead or cancelled task ended.
        reason: Option<Box<str>>,
        chunk: Option<Reference<ChunkData<'static>>>,
        /// With a state: what blocks the run. The state is repeated when this changes.
        stall: Option<Stall>,
        /// The path of the step that encloses the emitting step, such as the tool that runs a sub-agent.
        inside: Option<Box<str>>,
    }
    /// What a run waits for.
    pub struct Stall {
        /// Why its task waits, in sentences.
        because: Vec<Box<str>>,
        /// The open questions of the task and of its children at any depth; at most 100.
        questions: Vec<QuestionShown>,
    }
    /// An open question.
    pub struct QuestionShown {
        /// The task that asks.
        task: Serial,
        /// Send it with the answer.
        question_id: Option<u32>,
        /// Its text.
        question: Box<str>,
        /// Suggested answers.
        options: Vec<Box<str>>,
        /// What a person needs to answer, such as a draft: any JSON.
        details: Option<BodyOf>,
        /// The JSON Schema of the answer. An answer that does not fit is refused.
        schema: Option<BodyOf>,
    }
    /// A page of a task's output.
    pub struct Outputs {
        /// The records, oldest first.
        records: Vec<OutputShown>,
        /// Send it as `from` for the next page.
        next: Box<str>,
        /// There is nothing after `from` yet.
        waiting: bool,
        /// The task has ended, and nothing follows this page.
        ended: bool,
    }
    /// A task in a tree.
    pub struct Branch {
        /// Its number.
        task: Serial,
        /// The task that led to it.
        parent: Option<Serial>,
        /// How many levels it is below the first task of the tree.
        depth: u32,
        /// The step that spawned it; left out for a pushed task, which is not cancelled with its parent.
        step: Option<Box<str>>,
        /// Its queue.
        queue: Box<str>,
        /// Its state.
        state: State,
        /// Number of attempts so far, without released ones.
        attempts: u32,
        /// Number of its steps.
        steps: u32,
        /// When it was pushed.
        pushed: Millis,
        /// When it ended.
        ended: Option<Millis>,
        /// What it has used itself.
        usage: Option<Usage>,
        /// Its usage, including its children at any depth.
        total: Option<Usage>,
        /// What it waits for, if it is suspended.
        awaits: Option<Box<str>>,
        /// The key whose rate limit applies to it.
        rate_key: Option<Box<str>>,
        /// The task's most expensive step, by cost or else by tokens.
        costliest: Option<CostliestStep>,
        /// Its content, if `bodies` was set.
        body: Option<BodyOf>,
        /// It waits for its children, and for nothing else.
        gathers: bool,
        /// Number of its warnings, which `steps` lists.
        warnings: Option<u32>,
    }
    /// The step of a task that has used most.
    pub struct CostliestStep {
        /// Its name.
        name: Box<str>,
        /// The step's position among the steps with this name, from 1.
        occurrence: u32,
        /// What it has used.
        usage: Usage,
        /// Its name without hashes and ids, if that differs.
        title: Option<Box<str>>,
        /// The path of the step around it.
        inside: Option<Box<str>>,
    }
    /// A page of a tree: each task comes before those that it led to.
    pub struct TreeShown {
        tasks: Vec<Branch>,
        next: Option<Serial>,
    }
}
