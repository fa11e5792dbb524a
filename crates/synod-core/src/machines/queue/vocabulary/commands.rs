//! Commands of queues.

use super::*;
use crate::codec::Late;
use crate::entry::Payload;
use crate::erasable::Erasable;
use crate::ids::{Fence, Serial};
use crate::machines::Usage;
use crate::verbs;

verbs! {
    /// Commands of queues.
    pub enum Command<'a> of crate::machines::queue::Queues {
        /// Add a task to a queue.
        // The first push creates the queue.
        1 push Push(Push<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
            /// The task's content: any JSON.
            body: Option<Payload<'a>>,
            /// Priority: 255 is claimed first, 0 last; equal priorities in the order of their pushes. Default 100.
            priority: Option<u8> [0..=255],
            /// Delay in milliseconds before the task can be claimed.
            delay_ms: Option<u64> [0..=31_536_000_000],
            /// Unique key: while a task with this key has not ended, pushing it again returns that task.
            unique: Option<&'a str> [1..=200],
            /// Numbers of tasks that must be done first.
            after: Vec<Serial> [0..=1000],
            /// Maximum number of attempts. Default: the setting `attempts_max`.
            attempts_max: Option<u16> [1..=10_000],
            /// Delay before the first retry, in milliseconds; doubles with each attempt. Default: the setting `backoff_ms`.
            backoff_ms: Option<u64> [0..=86_400_000],
            /// Maximum duration of one attempt in milliseconds, however often its lease is extended.
            timeout_ms: Option<u64> [1..=31_536_000_000],
            /// Concurrency key: at most `concurrency_max` tasks with the same key run at a time.
            concurrency: Option<&'a str> [1..=200],
            /// Maximum number of tasks with this concurrency key that run at a time. Default 1. The newest push sets it for the key.
            concurrency_max: Option<u32> [1..=100_000],
            /// Only agents that joined with this capability can claim the task.
            capability: Option<&'a str> [1..=200],
            /// The parent task. Default: the task that you hold, if you hold exactly one.
            parent: Option<Serial>,
            /// The key whose rate limit applies to the task, such as a model. A key applies across all queues.
            rate_key: Option<&'a str> [1..=200],
            /// Spawn the task as a child of `parent`, and record it as the step with this name. A repeat returns the same child. An unfinished child is cancelled when its parent ends.
            step: Option<&'a str> [1..=200],
            /// The child's position among the children with this name, from 1. Default 1.
            occurrence: Option<u32> [1..=1_000_000_000],
            /// With `step`: the fence that came with the claim of the parent.
            fence: Option<Fence>,
            /// Make the task a call of an exposed queue, in this conversation. The task can then ask you questions. Your calls in a conversation run one at a time.
            context: Option<&'a str> [1..=200],
            /// Exclusive key: tasks with the same key run one at a time, in push order. A task holds the key until it ends. A key applies across all queues.
            exclusive: Option<&'a str> [1..=200],
            /// Keep the unique key for this many milliseconds after the task has ended.
            unique_for_ms: Option<u64> [1..=315_360_000_000],
            /// Cancel the task if it has not ended this many milliseconds after its push, or after its retry. Time spent waiting counts.
            deadline_ms: Option<u64> [1..=315_360_000_000],
            /// Also send the signal with this name: to the new task, or to the existing task with the unique key.
            signal_name: Option<&'a str> [1..=200],
            /// The content of the signal: any JSON.
            signal_body: Option<Payload<'a>>,
            /// With `step`: the path of the enclosing step, such as `agent#1/tool#2`.
            inside: Option<&'a str> [1..=4000],
            /// With `step`: the highest `order` that the program had seen when it made this call. Default: all so far.
            seen: Option<u32> [0..=4_294_967_295],
            /// With `step`: a checksum of the call's input, which `steps` returns.
            input: Option<u32> [0..=4_294_967_295],
            /// The budget of the task and all that it leads to: a number of dollars, or counters such as `{"tokens":50000}`. Enclosing budgets apply too.
            budget: Option<Usage>,
            /// The customer that pays for the task and all that it leads to. If the parent has an account, the task inherits it and cannot override it.
            account: Option<&'a str> [1..=200],
            /// Cancel the run if it needs more than its budget or its account has, instead of asking a person.
            unattended: bool,
            /// Labels for finding the task, such as `order=17`. Its descendants inherit them, unless they give `order` another value. Labels cannot be erased.
            labels: Vec<&'a str> [0..=8],
            /// A shielded step of its parent sends this, so a cancel by the parent's label leaves the task.
            shielded: bool,
            /// With `step`: you stop a replay that gives a record another input. The records from before the first with this field are `exempt` from that.
            checked: bool,
        } -> Pushed: Normal Write does [Writes] on [queue] args ["queue", "body"] refuses [Invalid, NotFound, Exhausted, Stale, Conflict]
            model "Use it to hand work to another agent; set `unique` so that a repeated push adds no second task."
            example r#"{"queue":"q","body":{"n":1}}"#,
        /// Add several tasks to a queue, all or none.
        2 push_all PushAll(PushAll<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
            /// The tasks, in order.
            tasks: Vec<NewTask<'a>> [1..=1000],
        } -> PushedAll: Normal Write does [Writes] like push on [queue] args ["queue", "tasks"] refuses [Invalid, NotFound, Exhausted]
            model "Use it instead of many single pushes."
            example r#"{"queue":"q","tasks":[{"body":1},{"body":2}]}"#,
        /// Claim tasks from a queue, and wait for one if there are none.
        3 claim Claim(Claim<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
            /// Maximum number of tasks. Default 1.
            max: Option<u32> [1..=1000],
            /// Duration of the lease in milliseconds. Default: the setting `lease_ms`.
            lease_ms: Option<u64> [100..=86_400_000],
            /// How long to wait when no task is ready, in milliseconds. Default: do not wait.
            wait_ms: Option<u64> [0..=3_600_000],
            /// Bind the leases to your session: they last as long as it does, and each of its calls renews them. Requires a joined agent.
            session: bool,
            /// The number that your process sends with `attend`. The leases end soon after the process dies. A cancelled task keeps its exclusive keys until you call `release_all`, for at most 30 s.
            process: Option<u64> [1..=9_007_199_254_740_991],
        } -> Claimed: Normal Write does [HandsOut] on [queue] args ["queue"] refuses [Invalid, Exhausted, Held, Unsupported]
            model "Use it to get your next task; finish, fail or extend it with its fence before the lease ends."
            example r#"{"queue":"q","max":1,"lease_ms":30000,"wait_ms":1000}"#,
        /// Extend the lease of a task that you hold.
        4 extend Extend(Extend) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// New duration of the lease from now, in milliseconds. Default: the duration it was claimed with.
            lease_ms: Option<u64> [100..=86_400_000],
        } -> Extended: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence"] refuses [NotFound, Stale]
            model "Call it before the lease ends when the work takes longer."
            example r#"{"task":871,"fence":880}"#,
        /// Extend the leases of several tasks that you hold.
        5 extend_all ExtendAll(ExtendAll) {
            /// The tasks with their fences.
            leases: Vec<Lease> [1..=1000],
            /// New duration of the leases from now, in milliseconds. Default: the duration each was claimed with.
            lease_ms: Option<u64> [100..=86_400_000],
        } -> Kept: Reserved Write does [EndsWork] like extend on [queue_of(task of leases)] args [] refuses []
            model "Stop working on the tasks that it returns as `stale`."
            example r#"{"leases":[{"task":871,"fence":880}]}"#,
        /// Finish a task that you hold.
        6 finish Finish(Finish<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// The result: any JSON.
            result: Option<Payload<'a>>,
            /// Also claim up to this many next tasks from the same queue.
            then_claim: Option<u32> [1..=1000],
            /// Duration of the new leases in milliseconds. Default: the duration of the finished task's lease.
            lease_ms: Option<u64> [100..=86_400_000],
            /// What the task has used since the last report, such as `{"tokens":1200,"cost":3500}`.
            usage: Option<Usage>,
            /// Restart the task instead if it has an unread signal. Only signal names that it has waited for count.
            restart_unread: bool,
        } -> Finished: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence"] refuses [NotFound, Stale, Invalid]
            model "Use it when the work is done; `stale` means that you lost the lease and must stop."
            example r#"{"task":871,"fence":880,"result":{}}"#,
        /// Finish several tasks that you hold.
        7 finish_all FinishAll(FinishAll<'a>) {
            tasks: Vec<DoneTask<'a>> [1..=1000],
        } -> Kept: Reserved Write does [EndsWork] like finish on [queue_of(task of tasks)] args [] refuses []
            model "Use it to return many results in one step."
            example r#"{"tasks":[{"task":871,"fence":880,"result":1}]}"#,
        /// Report that an attempt failed.
        8 fail Fail(Fail<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// Why it failed, in one sentence.
            reason: Option<Erasable<'a>> [0..=1000],
            /// Do not try again: the task is dead at once.
            fatal: bool,
            /// Delay before the next attempt, in milliseconds. Default: the task's backoff.
            retry_ms: Option<u64> [0..=31_536_000_000],
            /// What the attempt has used since the last report.
            usage: Option<Usage>,
            /// The `order` of each recorded failure that caused this failure.
            causes: Vec<u32> [0..=1000],
            /// Retired: it has no effect.
            strict: bool,
            /// A service that the task needs is down. Attempts do not count for up to `outage_max_ms`, unless the task allows only one attempt.
            outage: bool,
            /// The `order` of each recorded result that would make every attempt fail, and of each of the `causes` that the program has not acted on. These steps run again.
            discard: Vec<u32> [0..=100],
            /// Reject the task: it is dead at once. If the task is a call, its caller sees the `reason`.
            reject: bool,
        } -> Failed: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence"] refuses [NotFound, Stale]
            model "Use it when you cannot do the task; it is tried again later unless `fatal` is set or its attempts are used up."
            example r#"{"task":871,"fence":880,"reason":"the file is locked"}"#,
        /// Release a task that you hold; the attempt does not count.
        9 release Release(Release) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
        } -> Moved: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence"] refuses [NotFound, Stale]
            model "Use it when you will not work on the task; another worker can claim it at once."
            example r#"{"task":871,"fence":880}"#,
        /// Release several tasks that you hold; the attempts do not count.
        10 release_all ReleaseAll(ReleaseAll) {
            /// The tasks with their fences.
            leases: Vec<Lease> [1..=1000],
        } -> Kept: Reserved Write does [EndsWork] like release on [queue_of(task of leases)] args [] refuses []
            model "Use it to return many tasks unfinished."
            example r#"{"leases":[{"task":871,"fence":880}]}"#,
        /// Save a progress note for a task that you hold, and extend its lease.
        11 progress Progress(Progress<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// The note, which replaces the last one: any JSON.
            note: Payload<'a>,
            /// What the task has used since the last report.
            usage: Late<Usage>,
        } -> Extended: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence", "note"] refuses [NotFound, Stale, Invalid]
            model "Use it during long work: if you fail, the next holder gets the note."
            example r#"{"task":871,"fence":880,"note":{"done":3}}"#,
        /// Park a task that you hold until a person answers a question.
        12 park Park(Park<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            question: Erasable<'a> [1..=4000],
            /// Suggested answers; other answers are accepted too.
            options: Vec<Erasable<'a>> [0..=32],
            /// Record the answer as a step.
            step: bool,
            /// Any short text to keep with that step.
            digest: Option<&'a str> [1..=64],
            /// Who is asked. Default: a person.
            to: Option<Whom>,
            /// What a person needs to answer, such as a draft: any JSON.
            details: Option<Payload<'a>>,
            /// The JSON Schema of the answer. An answer that does not fit is refused.
            schema: Option<Payload<'a>>,
        } -> Moved: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence", "question"] refuses [NotFound, Stale, Exhausted]
            model "Use it when a person must decide; the worker that claims the task after the answer gets the answer with it."
            example r#"{"task":871,"fence":880,"question":"delete the old index?","options":["yes","no"]}"#,
        /// Answer the question about a parked task. Requires an admin, a principal granted `answers`, or the caller that is asked; the agent that asked cannot answer.
        13 answer Answer(Answer<'a>) {
            /// The task's number.
            task: Serial,
            /// The answer: any JSON.
            answer: Payload<'a>,
            /// The number of the chosen suggestion, from 1. The node fills it in if the answer equals a suggestion.
            choice: Late<u32>,
            /// The `question_id` of the task. The answer is refused if that question is no longer open.
            question_id: Late<u32>,
            /// The id of the answer in the history of a call.
            message_id: Late<&'a str>,
        } -> Moved: Reserved Write does [Governs, Runs] needs [Choice] on [queue_of(task)] args ["task", "answer"] refuses [NotFound, Conflict, Invalid]
            model "For people only: an agent must not answer a question that was put to a person." example r#"{"task":871,"answer":"yes"}"#,
        /// Cancel tasks, including leased tasks.
        14 cancel Cancel(Cancel<'a>) {
            tasks: Vec<Serial> [1..=1000],
            /// Why, in one sentence.
            reason: Option<Erasable<'a>> [0..=1000],
            /// A replacement task: dependents of the cancelled tasks wait for it instead.
            replaced_by: Option<Serial>,
            /// Give the tasks no grace period to compensate.
            force: bool,
            /// The label or queue by which the tasks were selected. Only a retry by the same filter takes them up again.
            selected_by: Option<&'a str> [0..=1000],
        } -> Cancelled: Reserved Write does [Destroys] on [queue_of(each tasks)] args ["tasks"] refuses [NotFound, Invalid]
            model "Use it when work is no longer needed; the holder of a cancelled task gets `stale`." example r#"{"tasks":[871]}"#,
        /// Retry dead or cancelled tasks.
        15 retry Retry(Retry<'a>) {
            tasks: Vec<Serial> [1..=1000],
            /// The name or path of a step, such as `agent#1/tool#2`. It and all later steps are forgotten, with the progress note. They run again with new idempotency keys, so their effects happen again. Works on a single task, even if it is done.
            from: Option<&'a str> [1..=4000],
            /// Retired: give `from` a path.
            occurrence: Option<u32> [1..=1_000_000_000],
            /// Retired: give `from` a path.
            inside: Option<&'a str> [1..=4000],
            /// Overrule the stop that `why` shows: repeat the final failures that have ended the task, with their idempotency keys, and accept its records.
            force: bool,
            /// Retired: retry the children by their numbers.
            children: Option<Children>,
            /// With `force`: the names or paths of the failed steps to repeat, even if the task is done.
            again: Vec<&'a str> [0..=100],
            /// Retired: `force` keeps all results.
            keep: bool,
            /// The label or queue by which the tasks were selected. Tasks that another cancel has stopped are skipped; with an empty text, those that any cancel has stopped.
            selected_by: Option<&'a str> [0..=1000],
        } -> Retried: Normal Write does [Writes] like push on [queue_of(each tasks)] args ["tasks"] refuses [NotFound, Conflict, Invalid]
            model "Use it when the cause of the failure is fixed: the tasks get new attempts." example r#"{"tasks":[871]}"#,
        /// Pause a queue: no task can be claimed until `resume`.
        16 pause Pause(Pause<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
            /// The reason for the pause, and whether to take back leased tasks.
            how: Late<HowPaused<'a>>,
        } -> Paused: Reserved Write does [Writes] on [queue] args ["queue"] refuses [NotFound, Denied]
            model "Use it to stop new claims; tasks that are leased can still be finished." example r#"{"queue":"q"}"#,
        /// Resume a paused queue.
        17 resume Resume(Resume<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
        } -> Paused: Reserved Write does [Writes] on [queue] args ["queue"] refuses [NotFound, Denied]
            model "Use it to let workers claim from the queue again." example r#"{"queue":"q"}"#,
        /// Cancel the ready and waiting tasks of a queue, or delete its ended tasks.
        18 purge Purge(Purge<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
            /// Delete tasks that are done, dead or cancelled instead.
            ended: bool,
        } -> Purged: Reserved Write does [Destroys] like cancel on [queue] args ["queue"] refuses [NotFound, Denied]
            model "Repeat it until it returns 0: one purge handles at most 1000 tasks. Leased and parked tasks go on." example r#"{"queue":"q"}"#,
        /// Name a successor for a task that you hold. Once you finish the task, its dependents wait for the successor.
        // If you pushed the continuation for this task, it is cancelled when your attempt fails, expires or is taken back.
        19 continue Continue(Continue) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// The task in which the work goes on.
            continuation: Serial,
        } -> Moved: Reserved Write does [EndsWork] on [queue_of(task)] by continue_in args ["task", "fence", "continuation"] refuses [NotFound, Stale, Invalid]
            model "Use it when your result counts only after another task, such as a review or a merge."
            example r#"{"task":871,"fence":880,"continuation":890}"#,
        /// Limit the rate of claims or of paid calls, for a queue or a rate key, across all workers.
        20 limit Limit(Limit<'a>) {
            /// The name of the queue, or the rate key.
            name: &'a str [1..=200],
            /// Maximum number of claims in any span of `per_ms`; 0 removes the limit. Default: as before.
            claims: Option<u32> [0..=100_000],
            /// The time window of the limit, in milliseconds. Default: a minute.
            per_ms: Option<u64> [1..=86_400_000],
            /// The name is a rate key, not a queue. For paid calls, models and providers are rate keys too.
            key: bool,
            /// Block all claims for this long; 0 lifts the block.
            hold_ms: Option<u64> [0..=86_400_000],
            /// Maximum number of calls that get a hold in any span of `per_ms`; 0 removes the limit. Default: as before.
            requests: Option<u64> [0..=1_000_000],
            /// Maximum number of tokens of paid calls in any span of `per_ms`; 0 removes the limit. Default: as before.
            tokens: Option<u64> [0..=1_000_000_000_000],
        } -> Limited: Normal Write does [Writes] on [name] args ["name", "claims"] refuses [Invalid, Exhausted]
            model "Use it to keep all workers together below the rate limit of a provider."
            example r#"{"name":"q","claims":60,"per_ms":60000}"#,
        /// Release a task that hit a provider's rate limit. This pauses the task's rate key, or its queue if it has none. The attempt does not count.
        21 throttle Throttle(Throttle<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// How long no such task can be claimed, in milliseconds.
            for_ms: u64 [1..=86_400_000],
            /// Why, in one sentence.
            reason: Option<Erasable<'a>> [0..=1000],
            /// The `order` of each recorded failure that caused this failure.
            causes: Vec<u32> [0..=1000],
        } -> Limited: Reserved Write does [EndsWork] like release on [queue_of(task)] args ["task", "fence", "for_ms"] refuses [NotFound, Stale]
            model "Use it after status 429, with the time of `Retry-After`."
            example r#"{"task":871,"fence":880,"for_ms":1000}"#,
        /// Record the result or failure of a step of a task that you hold, and extend its lease.
        22 step Step(Step<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// The step's name.
            name: &'a str [1..=200],
            /// Its result: any JSON.
            result: Option<Payload<'a>>,
            /// The step's position among the steps with this name, from 1. Default 1.
            occurrence: Option<u32> [1..=1_000_000_000],
            /// The step's usage. Ignored if the step is recorded already.
            usage: Option<Usage>,
            /// A digest of its input, by which a later attempt can notice a change.
            digest: Option<&'a str> [1..=64],
            /// How long it took, in milliseconds.
            took_ms: Option<u64> [0..=31_536_000_000],
            /// The path of the enclosing step, such as `agent#1/tool#2`.
            inside: Option<&'a str> [1..=4000],
            /// The highest `order` that the program had seen when it made this call. Default: all so far.
            seen: Option<u32> [0..=4_294_967_295],
            /// A checksum of the call's input, which `steps` returns.
            input: Option<u32> [0..=4_294_967_295],
            /// How the result is encoded, unless it is the value itself.
            form: Option<StepForm>,
            /// The step has failed, and `result` describes the error. A later record replaces the failure.
            failed: bool,
            /// The `order` of each recorded failure that caused this failure.
            causes: Vec<u32> [0..=1000],
            /// With `failed`: reopen the step at once, and sleep for this many milliseconds. The sleep is a nested step named `(retry)`.
            retry_ms: Option<u64> [0..=31_536_000_000],
            /// With `failed`: the failure is fatal, or its retries are used up, so only `retry` reopens it.
            last: bool,
            /// Retired: it has no effect.
            strict: bool,
            /// Also release the exclusive key that the task holds with this fence.
            release: Option<Fence>,
            /// Usage that the step's calls have already settled. It is shown with the step, and not counted again.
            settled: Option<Usage>,
            /// With `retry_ms`: the `order` of each nested result or failure that would make every try fail. These steps run again.
            discard: Vec<u32> [0..=100],
            /// With `failed`: it may have had its effect, for example because only its answer was lost.
            in_doubt: bool,
            /// Without `failed`: it has used its idempotency key.
            keyed: bool,
            /// You stop a replay that gives a record another input. The records from before the first with this field are `exempt` from that.
            checked: bool,
        } -> Stepped: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence", "name"] refuses [NotFound, Stale, Invalid, Conflict, Exhausted]
            model "Use it after work that a later attempt should not repeat."
            example r#"{"task":871,"fence":880,"name":"plan","result":["a","b"]}"#,
        /// Suspend a task that you hold while it sleeps, or waits for a signal or for its children. The attempt does not count.
        23 suspend Suspend(Suspend<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// The task is ready again when the first of them ends.
            waits: Vec<Wait<'a>> [1..=10_000],
            /// End the waits in the order in which they became due. A wait that takes a signal or a key never ends together with another wait.
            ordered: bool,
            /// Keep the lease even if no wait has ended; use this while other steps still run.
            stay: bool,
        } -> Suspended: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence", "waits"] refuses [NotFound, Stale, Invalid, Exhausted]
            model "Use it instead of holding a task while you wait; read the outcome with `steps`."
            example r#"{"task":871,"fence":880,"waits":[{"sleep":"cool down","for_ms":60000}]}"#,
        /// Send a signal to a task. It is kept until the task waits for it.
        24 signal Signal(Signal<'a>) {
            /// The task's number.
            task: Serial,
            /// The signal's name.
            name: &'a str [1..=200],
            /// Its content: any JSON.
            body: Option<Payload<'a>>,
        } -> Moved: Normal Write does [Writes] on [queue_of(task)] args ["task", "name", "body"] refuses [NotFound, Conflict, Invalid, Exhausted]
            model "Use it to pass something to a task that has begun."
            example r#"{"task":871,"name":"hint","body":"try the index"}"#,
        /// Append output to a task that you hold, and extend its lease.
        25 emit Emit(Emit<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// The pieces, in order.
            chunks: Vec<NewChunk<'a>> [1..=1000],
        } -> Extended: Normal Write does [EndsWork] on [queue_of(task)] args ["task", "fence", "chunks"] refuses [NotFound, Stale, Invalid, Exhausted]
            model "Use it for tokens or progress that others follow with `output`."
            example r#"{"task":871,"fence":880,"chunks":[{"data":"Hello"}]}"#,
        /// Expose a queue as an agent that others can call over A2A.
        26 expose Expose(Expose<'a>) -> Card: Normal Write does [Writes] on [queue] args ["queue", "description"] refuses [Invalid, Exhausted]
            model "Use it to offer the workers of a queue to agents outside of this space."
            example r#"{"queue":"q","description":"Reviews a patch"}"#,
        /// Remove the card of a queue, and refuse new calls. Existing calls continue.
        27 unexpose Unexpose(Unexpose<'a>) {
            /// The queue's name.
            queue: &'a str [1..=200],
        } -> Unexposed: Normal Write does [Destroys] on [queue] args ["queue"] refuses []
            model "Use it when a queue should take no more calls." example r#"{"queue":"q"}"#,
        /// Set a webhook that receives updates about a call that you made.
        28 notify Notify(Notify<'a>) -> Notified: Normal Write does [Writes] needs [Endpoint, Credentials]
            on [|queues, it| it.task.map_or("", |task| queues.queue_of(task))] by set_hook args ["endpoint", "task"]
            refuses [NotFound, Invalid, Exhausted, Unsupported]
            model "Use it instead of waiting for a call that takes long."
            example r#"{"endpoint":"https://agent.example/hook","task":871}"#,
        /// Restart a task that you hold, and discard its steps, children and output. It keeps its number, unread signals, exclusive key and budget.
        29 restart Restart(Restart<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// Its new content: any JSON. Default: as before.
            body: Option<Payload<'a>>,
        } -> Moved: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence"] refuses [NotFound, Stale, Invalid]
            model "Use it in an endless loop, with the state as the body, so that its steps do not pile up."
            example r#"{"task":871,"fence":880,"body":{"round":2}}"#,
        /// Add a warning or transcript entries to a task that you hold, or set its grace period for cancellation.
        30 annotate Annotate(Annotate<'a>) {
            /// The task's number.
            task: Serial,
            /// The fence that came with the claim.
            fence: Fence,
            /// A warning for `why`, which shows the newest five.
            warning: Option<Erasable<'a>> [1..=1000],
            /// How long the task may keep running to compensate after it is cancelled, in milliseconds.
            cancel_grace_ms: Option<u64> [1..=31_536_000_000],
            /// Calls of models and tools, and their messages, to append to its transcript.
            transcript: Vec<NewEntry<'a>> [0..=1000],
            /// Its workers renew their leases. A grace period then ends only at a renewal, so that it outlasts a dead worker. After a cancel it keeps its exclusive keys until you call `release_all`, for at most 30 s.
            renews: bool,
            /// No step is running, and you release the task next. A cancel then reaches its next holder before any step.
            rests: bool,
        } -> Annotated: Reserved Write does [EndsWork] on [queue_of(task)] args ["task", "fence"] refuses [NotFound, Stale, Invalid]
            model "Use it when a run departs from its recorded steps."
            example r#"{"task":871,"fence":880,"warning":"the step `plan` was skipped"}"#,
        /// Keep a connection open to show that your process is alive. If it closes, leases claimed with the same process number end after `gone_ms`.
        31 attend Attend(Attend) {
            /// A random number that stands for your process.
            process: u64 [1..=9_007_199_254_740_991],
            /// How long to wait, in milliseconds. Default: not at all.
            wait_ms: Option<u64> [0..=3_600_000],
        } -> Attended: Reserved Write does [EndsWork] on [] args ["process"] refuses [Unsupported]
            model "Use it in a worker that reaches the node without a proxy."
            example r#"{"process":7}"#,
    }
}
