//! Queries of queues and their replies.

use super::{CallsShown, Cancellation, CardsShown, Outputs, Phase, State, StepsShown, TreeShown};
use crate::ids::{Fence, Millis, Serial};
use crate::machines::{Matter, Usage};
use crate::record::BodyOf;
use crate::{record, verbs};

record! {
    /// An attempt that did not finish.
    pub struct Attempt {
        /// Number of the attempt, from 1.
        attempt: u32,
        /// The agent that made it.
        agent: Box<str>,
        /// When it ended.
        at: Millis,
        /// Why it ended.
        reason: Box<str>,
    }
    /// The end of a task.
    pub struct Awaited {
        /// State of the task.
        state: State,
        /// The result, if it is done.
        result: Option<BodyOf>,
        /// Why the last attempt failed, unless it is done.
        reason: Option<Box<str>>,
        /// Whether it has not ended yet: wait, or ask again.
        waiting: bool,
    }
    /// A task.
    pub struct Task {
        /// Its number.
        task: Serial,
        /// Its queue.
        queue: Box<str>,
        /// Its state.
        state: State,
        /// Its priority.
        priority: u8,
        /// Number of attempts so far, without released ones.
        attempts: u32,
        /// Maximum number of attempts.
        attempts_max: u32,
        /// When it was pushed.
        pushed: Millis,
        /// Waiting: when its delay ends. Leased: when the lease ends. Parked or ended: since when. Otherwise 0.
        at: Millis,
        /// The agent that holds it.
        holder: Option<Box<str>>,
        /// The fence of the lease.
        fence: Option<Fence>,
        /// When the lease began.
        held_since: Option<Millis>,
        /// Whether the holder renews its lease but has reported no progress for `stuck_ms`.
        stuck: bool,
        /// Its unique key.
        unique: Option<Box<str>>,
        /// Its concurrency key.
        concurrency: Option<Box<str>>,
        /// The capability needed to claim it.
        capability: Option<Box<str>>,
        /// Tasks that must be done first.
        after: Vec<Serial>,
        /// The question that a person has to answer.
        question: Option<Box<str>>,
        /// Suggested answers.
        options: Vec<Box<str>>,
        /// Attempts that did not finish, oldest first; at most the newest 20.
        history: Vec<Attempt>,
        /// Its content.
        body: Option<BodyOf>,
        /// The last progress note.
        progress: Option<BodyOf>,
        /// The answer to the question.
        answer: Option<BodyOf>,
        /// The result.
        result: Option<BodyOf>,
        /// Name of the agent that answered.
        answered_by: Option<Box<str>>,
        /// Principal whose token the answer was sent with.
        answered_as: Option<Box<str>>,
        /// The agent that asked the question.
        asked_by: Option<Box<str>>,
        /// The agent that finished it.
        done_by: Option<Box<str>>,
        /// How often it was claimed and released.
        released: Option<u32>,
        /// What the answer decides, if the node asked the question.
        matter: Option<Matter>,
        /// What the node's question is about, such as `agent heron` for a budget.
        subject: Option<Box<str>>,
        /// The task that led to it.
        parent: Option<Serial>,
        /// The W3C traceparent that it was pushed with.
        trace: Option<Box<str>>,
        /// The task that continues or replaces it.
        continuation: Option<Serial>,
        /// The session that its lease is bound to.
        session: Option<Serial>,
        /// The key whose rate limit applies to it.
        rate_key: Option<Box<str>>,
        /// Number of its steps.
        steps: Option<u32>,
        /// Number of its unfinished children.
        children: Option<u32>,
        /// What it waits for, if it is suspended.
        awaits: Option<Box<str>>,
        /// Its usage, including its children at any depth.
        usage: Option<Usage>,
        /// The principal that made it, if it is a call.
        caller: Option<Box<str>>,
        /// The principal that its question is for; left out if it is for a person.
        asked_of: Option<Box<str>>,
        /// The id of its open question: send it with the answer.
        question_id: Option<u32>,
        /// What a person needs to answer, such as a draft: any JSON.
        details: Option<BodyOf>,
        /// The JSON Schema of the answer. An answer that does not fit is refused.
        schema: Option<BodyOf>,
        /// Its exclusive key.
        exclusive: Option<Box<str>>,
        /// The customer that pays for it.
        account: Option<Box<str>>,
        /// Its labels, including inherited labels.
        labels: Vec<Box<str>>,
        /// The question that `answer` belongs to.
        asked: Option<Box<str>>,
        /// How far it has come with its cancel, if it has a grace period.
        cancel: Option<Cancellation>,
    }
    /// A page of tasks, by number.
    pub struct Listed {
        tasks: Vec<Task>,
        next: Option<Serial>,
    }
    /// Number of tasks in each state; the states always add up to `pushed`.
    pub struct Counts {
        /// Tasks that can be claimed.
        ready: u64,
        /// Tasks that a worker holds.
        leased: u64,
        /// Tasks that wait for a delay, for other tasks or for a slot of their concurrency key.
        waiting: u64,
        /// Tasks that wait for a person's answer.
        parked: u64,
        /// Finished tasks, deleted ones included.
        done: u64,
        /// Dead tasks, deleted ones included.
        dead: u64,
        /// Cancelled tasks, deleted ones included.
        cancelled: u64,
        /// All tasks ever pushed.
        pushed: u64,
        /// Waiting claims.
        claimers: u64,
        /// Whether the queue is paused.
        paused: bool,
        /// When the oldest task that can be claimed was pushed.
        oldest: Option<Millis>,
    }
    /// A queue and its task counts.
    pub struct QueueShown {
        /// Its name.
        queue: Box<str>,
        /// Number of tasks in each state.
        counts: Counts,
    }
    /// A page of queues, by name.
    pub struct QueuesShown {
        queues: Vec<QueueShown>,
        next: Option<Box<str>>,
    }
    /// A rate limit.
    pub struct LimitShown {
        /// The name of the queue, or the rate key.
        name: Box<str>,
        /// Whether it is a rate key.
        key: bool,
        /// Maximum number of claims in any span of `per_ms`; 0 if it is only held back.
        claims: u32,
        /// The time window of the limit, in milliseconds.
        per_ms: u64,
        /// When the next claim is allowed; left out if claims are allowed now.
        until: Option<Millis>,
        /// Why a worker throttled the queue or key.
        reason: Option<Box<str>>,
        /// Maximum number of paid calls in any span of `per_ms`.
        requests: Option<u64>,
        /// Maximum number of tokens of paid calls in any span of `per_ms`.
        tokens: Option<u64>,
    }
    /// A page of rate limits, oldest first.
    pub struct LimitsShown {
        limits: Vec<LimitShown>,
        next: Option<Serial>,
    }
    /// The state of a task and its reasons.
    pub struct Because {
        /// Its state.
        state: State,
        /// Sentences that explain the state and what happens next.
        because: Vec<Box<str>>,
        /// When the state changes without a command; 0 when it does not.
        next: Millis,
        /// If a plain retry would not get the task further: the sentences that say why, and what to do.
        remedy: Option<Box<str>>,
    }
}

verbs! {
    /// Queries of queues.
    pub enum Query<'a> of crate::machines::queue::Queues {
        /// Show a task with its attempts, content and result.
        64 show Show(Show) {
            /// The task's number.
            task: Serial,
        } -> Task: Query Read on [queue_of(task)] args ["task"] refuses [NotFound]
            model "Use it to see one task with its failed attempts and who holds it." example r#"{"task":871}"#,
        /// List tasks by queue, state and holder.
        65 list List(List<'a>) {
            /// Only tasks of this queue.
            queue: Option<&'a str>,
            /// Only tasks in this state.
            state: Option<State>,
            /// Only tasks that this agent holds.
            holder: Option<&'a str>,
            after: Option<Serial>,
            limit: Option<u64> [1..=1000],
            /// Begin with the newest task; `after` then continues with lower numbers.
            newest: bool,
            /// Only the first task of each run: tasks without a parent.
            runs: bool,
            /// Only tasks with this text in their queue, trace, unique key, labels, body, result or the name of a step. Case does not matter.
            text: Option<&'a str> [1..=200],
            /// Only tasks with this label. `account=NAME` selects the tasks of an account.
            label: Option<&'a str> [1..=208],
            /// Only tasks that were pushed at this time or later, in milliseconds since 1970.
            since: Option<Millis>,
            /// Only tasks that were pushed before this time, in milliseconds since 1970.
            until: Option<Millis>,
            /// Only tasks that were pushed with this exclusive key: the turns of a conversation.
            exclusive: Option<&'a str> [1..=1000],
            /// Only tasks that have cost at least this much with their children, in thousandths of a cent.
            cost_min: Option<u64>,
            /// Only tasks that are dead, or that have a failed attempt and have not ended.
            failed: bool,
            /// Leave out bodies, results, notes, answers, and the details of questions. With `text`, tasks that were searched on the disk keep them.
            brief: bool,
            /// Only tasks that a shielded step has led to, and that are not done. With `label`, the task of that step has the label too.
            compensations: bool,
        } -> Listed: Query Read on [own queue] args ["queue"] refuses [NotFound]
            model "Use it to see which work is open and who holds it." example r#"{"queue":"q","state":"ready"}"#,
        /// Count the tasks of a queue by state.
        66 stats Stats(Stats<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
        } -> Counts: Query Read on [queue] args ["queue"] refuses [NotFound]
            model "Use it to see how long a queue is." example r#"{"queue":"q"}"#,
        /// List queues with their task counts.
        67 queues Queues(Queues<'a>) {
            prefix: Option<&'a str>,
            after: Option<&'a str>,
            limit: Option<u64> [1..=1000],
        } -> QueuesShown: Query Read on [own prefix] args [] refuses []
            model "Use it to find out which queues exist." example r#"{"prefix":"q"}"#,
        /// Explain the state of a task.
        68 why Why(Why) {
            /// The task's number.
            task: Serial,
        } -> Because: Query Read on [queue_of(task)] args ["task"] refuses [NotFound]
            model "Use it when a task does not progress: the answer names what it waits for." example r#"{"task":871}"#,
        /// Show the result of a task, or wait for it.
        69 await Await(Await) {
            /// The task's number.
            task: Serial,
            /// How long to wait for the end. Default: do not wait.
            wait_ms: Option<u64> [0..=3_600_000],
        } -> Awaited: Query Read on [queue_of(task)] by awaited args ["task"] refuses [NotFound]
            model "Get the result of a task; send `wait_ms` to wait for it." example r#"{"task":871,"wait_ms":50000}"#,
        /// List the rate limits of queues and keys.
        70 limits Limits(ListLimits<'a>) {
            prefix: Option<&'a str>,
            after: Option<Serial>,
            limit: Option<u64> [1..=1000],
        } -> LimitsShown: Query Read on [own prefix] args [] refuses []
            model "Use it to see which limits hold tasks back, and until when." example "{}",
        /// List the steps of a task with their results, or its transcript.
        71 steps Steps(ListSteps<'a>) {
            /// The task's number.
            task: Serial,
            /// Only steps with this name.
            name: Option<&'a str> [1..=4000],
            /// With `name`: only this occurrence, from 1. Default: all.
            occurrence: Option<u32> [1..=1_000_000_000],
            /// Leave out the results, or the messages of a transcript.
            brief: bool,
            after: Option<u64> [0..=4_294_967_295],
            limit: Option<u64> [1..=1000],
            /// Also list failed and nested steps, with all that a replay needs.
            all: bool,
            /// Only steps directly inside of the step with this path.
            inside: Option<&'a str> [1..=4000],
            /// Only steps whose `order` is higher.
            since: Option<u32> [0..=4_294_967_295],
            /// A number that `suspend` returned. Instead of listing steps, report whether a wait may have become due since then.
            news: Option<u32> [0..=4_294_967_295],
            /// With `news`: how long to wait for a change. Default: do not wait.
            wait_ms: Option<u64> [0..=3_600_000],
            /// List its calls of models and tools, and their messages, instead of its steps.
            transcript: bool,
        } -> StepsShown: Query Read on [queue_of(task)] args ["task"] refuses [NotFound]
            model "Use it to see what earlier attempts have done." example r#"{"task":871}"#,
        /// Read the output of a task, with changes of its state and its progress note.
        72 output Output(ReadOutput<'a>) {
            /// The task's number.
            task: Serial,
            /// The cursor to continue after. Default: the beginning.
            from: Option<&'a str> [1..=100],
            /// Maximum number of chunks. Default 100.
            limit: Option<u64> [1..=1000],
            /// How long to wait if there is nothing new. Default: do not wait.
            wait_ms: Option<u64> [0..=3_600_000],
        } -> Outputs: Query Read on [queue_of(task)] args ["task"] refuses [NotFound, Invalid]
            model "Use it to follow a task; send `next` as `from` until `ended` is set." example r#"{"task":871}"#,
        /// Show a run: a task and every task that it led to, with states, times and costs.
        73 tree Tree(Tree) {
            /// The task's number.
            task: Serial,
            after: Option<Serial>,
            limit: Option<u64> [1..=1000],
            /// Also show the bodies of up to 1 KiB.
            bodies: bool,
        } -> TreeShown: Query Read on [queue_of(task)] args ["task"] refuses [NotFound]
            model "Use it to see the subtasks of a task, and what they cost." example r#"{"task":871}"#,
        /// List the cards of exposed queues.
        74 cards Cards(ListCards<'a>) {
            /// Only the card of this queue.
            queue: Option<&'a str>,
            after: Option<&'a str>,
            limit: Option<u64> [1..=1000],
        } -> CardsShown: Query Read on [own queue] args ["queue"] refuses []
            model "Use it to find out which agents you can call." example "{}",
        /// List your own calls of a queue.
        75 calls Calls(ListCalls<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
            /// Only this task.
            task: Option<Serial>,
            /// Only calls of this conversation.
            context: Option<&'a str> [1..=200],
            /// Only calls in this phase.
            phase: Option<Phase>,
            /// Only calls that entered their phase at this time or later.
            since: Option<Millis>,
            /// Leave out contents and results.
            brief: bool,
            /// The `next` of the previous page.
            after: Option<&'a str> [1..=100],
            limit: Option<u64> [1..=1000],
        } -> CallsShown: Query Read on [queue] args ["queue"] refuses [Invalid]
            model "Use it to see how far your calls are, and which of them ask you something." example r#"{"queue":"q"}"#,
    }
}
