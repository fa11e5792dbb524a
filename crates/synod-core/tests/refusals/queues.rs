//! Refusals of queues and tasks.

use super::{Row, Stage, Who};
use synod_core::refusal::Code;

#[rustfmt::skip]
pub const ROWS: &[Row] = &[
    ("owner/x", "queue.push", r#"{"queue":"a\nb"}"#, Code::Invalid, "the queue name contains a control character"),
    ("owner/x", "queue.push", r#"{"queue":"q","after":[999]}"#, Code::NotFound, "there is no task 999 to depend on"),
    ("full/x", "queue.push", r#"{"queue":"q"}"#, Code::Exhausted, "unfinished tasks is reached"),
    ("full/x", "queue.push", r#"{"queue":"one too many"}"#, Code::Exhausted, "queues is reached"),
    ("full/x", "queue.push_all", r#"{"queue":"q","tasks":[{}]}"#, Code::Exhausted, "task 1:"),
    ("owner/x", "queue.push_all", r#"{"queue":"q","tasks":[{},{"after":[999]}]}"#, Code::NotFound, "task 2: there is no task 999"),
    ("owner/x", "queue.push_all", r#"{"queue":"q","tasks":[{"unique":"a\nb"}]}"#, Code::Invalid, "task 1: the unique name contains"),
    ("owner/x", "queue.claim", r#"{"queue":"q","session":true}"#, Code::Invalid, "needs a joined agent"),
    ("owner/x", "queue.claim", r#"{"queue":"a\nb","wait_ms":1}"#, Code::Invalid, "the queue name contains"),
    ("full/heron", "queue.claim", r#"{"queue":"q"}"#, Code::Exhausted, "finish or release some before you claim more"),
    ("owner/tired", "queue.claim", r#"{"queue":"hard"}"#, Code::Held, "failed 5 times in a row and cannot claim for a while; claim again in 1 s"),
    ("owner/tired", "pipeline.take", r#"{"pipeline":"hard"}"#, Code::Held, "failed 5 times in a row"),
    ("owner/tired", "topic.fetch", r#"{"group":"hard"}"#, Code::Held, "failed 5 times in a row"),
    ("owner/x", "space.txn", r#"{"commands":[{"queue.attend":{"process":1,"wait_ms":1}}]}"#, Code::Unsupported, "command 1 (queue.attend): `attend` cannot wait"),
    ("owner/heron", "queue.extend", r#"{"task":$task,"fence":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.extend", r#"{"task":999,"fence":1}"#, Code::NotFound, "there is no task 999"),
    ("owner/x", "queue.finish", r#"{"task":$task,"fence":$fence}"#, Code::Stale, "it is leased to `heron` and you are `x`"),
    ("owner/heron", "queue.finish", r#"{"task":$task,"fence":$task}"#, Code::Stale, "is the number of the task, not its fence"),
    ("owner/heron", "queue.finish", r#"{"task":$fence,"fence":$fence}"#, Code::NotFound, "is the fence of task"),
    ("full/heron", "queue.finish", r#"{"task":$task,"fence":$fence,"result":"$long"}"#, Code::Invalid, "the limit is 1024"),
    ("owner/heron", "queue.fail", r#"{"task":$task,"fence":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.fail", r#"{"task":999,"fence":1}"#, Code::NotFound, "there is no task 999"),
    ("owner/heron", "queue.release", r#"{"task":$task,"fence":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.release", r#"{"task":999,"fence":1}"#, Code::NotFound, "there is no task 999"),
    ("owner/heron", "queue.progress", r#"{"task":$task,"fence":1,"note":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.progress", r#"{"task":999,"fence":1,"note":1}"#, Code::NotFound, "there is no task 999"),
    ("full/heron", "queue.progress", r#"{"task":$task,"fence":$fence,"note":"$long"}"#, Code::Invalid, "the limit is 1024"),
    ("owner/heron", "queue.park", r#"{"task":$task,"fence":1,"question":"?"}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.continue", r#"{"task":$task,"fence":1,"continuation":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.continue", r#"{"task":$task,"fence":$fence,"continuation":999}"#, Code::NotFound, "there is no task 999; push it first"),
    ("owner/heron", "queue.continue", r#"{"task":$task,"fence":$fence,"continuation":$task}"#, Code::Invalid, "cannot continue itself"),
    ("owner/heron", "queue.throttle", r#"{"task":$task,"fence":1,"for_ms":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.throttle", r#"{"task":999,"fence":1,"for_ms":1}"#, Code::NotFound, "there is no task 999"),
    ("owner/heron", "queue.step", r#"{"task":$task,"fence":1,"name":"s"}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.step", r#"{"task":999,"fence":1,"name":"s"}"#, Code::NotFound, "there is no task 999"),
    ("full/heron", "queue.step", r#"{"task":$task,"fence":$fence,"name":"s"}"#, Code::Exhausted, "has reached the limit of 1 steps"),
    ("owner/heron", "queue.suspend", r#"{"task":$task,"fence":1,"waits":[{"signal":"s"}]}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.suspend", r#"{"task":999,"fence":1,"waits":[{"signal":"s"}]}"#, Code::NotFound, "there is no task 999"),
    ("full/heron", "queue.suspend", r#"{"task":$task,"fence":$fence,"waits":[{"signal":"s"}]}"#, Code::Exhausted, "has reached the limit of 1 steps"),
    ("owner/heron", "queue.emit", r#"{"task":$task,"fence":1,"chunks":[{"data":1}]}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.emit", r#"{"task":999,"fence":1,"chunks":[{"data":1}]}"#, Code::NotFound, "there is no task 999"),
    ("full/heron", "queue.emit", r#"{"task":$task,"fence":$fence,"chunks":[{"data":1}]}"#, Code::Exhausted, "has reached the limit of 1 steps"),
    ("full/heron", "queue.step", r#"{"task":$task,"fence":$fence,"name":"s","result":"$long"}"#, Code::Invalid, "the limit is 1024"),
    ("full/heron", "queue.emit", r#"{"task":$task,"fence":$fence,"chunks":[{"data":"$long"}]}"#, Code::Invalid, "the limit is 1024"),
    ("owner/heron", "queue.step", r#"{"task":$task,"fence":$fence,"name":"plan","digest":"other"}"#, Code::Conflict, "was recorded with another input"),
    ("owner/heron", "queue.suspend", r#"{"task":$task,"fence":$fence,"waits":[{"sleep":"s"}]}"#, Code::Invalid, "this is no wait"),
    ("owner/heron", "queue.suspend", r#"{"task":$task,"fence":$fence,"waits":[{"children":[$dead]}]}"#, Code::Invalid, "is no child of task $task"),
    ("full/heron", "queue.park", r#"{"task":$task,"fence":$fence,"question":"?","step":true}"#, Code::Exhausted, "has reached the limit of 1 steps"),
    ("owner/heron", "queue.restart", r#"{"task":$task,"fence":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.restart", r#"{"task":999,"fence":1}"#, Code::NotFound, "there is no task 999"),
    ("owner/heron", "queue.annotate", r#"{"task":$task,"fence":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/heron", "queue.annotate", r#"{"task":$task,"fence":$fence,"transcript":[{}]}"#, Code::Invalid, "an entry of the transcript is empty"),
    ("owner/heron", "queue.annotate", r#"{"task":999,"fence":1}"#, Code::NotFound, "there is no task 999"),
    ("full/heron", "queue.restart", r#"{"task":$task,"fence":$fence,"body":"$long"}"#, Code::Invalid, "the limit is 1024"),
    ("owner/x", "queue.push", r#"{"queue":"q","unique":"kept","signal_name":"s"}"#, Code::Conflict, "is cancelled, and receives no signal"),
    ("owner/x", "queue.signal", r#"{"task":999,"name":"s"}"#, Code::NotFound, "there is no task 999"),
    ("owner/x", "queue.signal", r#"{"task":$dead,"name":"s"}"#, Code::Conflict, "is dead, and receives no signal"),
    ("full/x", "queue.signal", r#"{"task":$task,"name":"s"}"#, Code::Exhausted, "has reached the limit of 1 steps"),
    ("full/x", "queue.signal", r#"{"task":$task,"name":"s","body":"$long"}"#, Code::Invalid, "the limit is 1024"),
    ("owner/heron", "queue.push", r#"{"queue":"q","step":"s"}"#, Code::Invalid, "this spawns no child"),
    ("owner/heron", "queue.push", r#"{"queue":"q","step":"s","parent":$task,"fence":1}"#, Code::Stale, "fence 1 is not the current fence of task $task"),
    ("owner/x", "queue.retry", r#"{"tasks":[$dead,$task],"from":"plan"}"#, Code::Invalid, "retry the tasks one by one"),
    ("owner/x", "queue.retry", r#"{"tasks":[$task],"from":"plan"}"#, Code::Conflict, "cancel it before you repeat its steps"),
    ("owner/x", "queue.retry", r#"{"tasks":[$dead],"from":"plan"}"#, Code::NotFound, "has no step `plan`"),
    ("owner/x", "queue.limit", r#"{"name":"q"}"#, Code::Invalid, "nothing to set; give `claims`, or `hold_ms`"),
    ("full/x", "queue.limit", r#"{"name":"one-too-many","claims":1}"#, Code::Exhausted, "queues is reached"),
    ("hand/build-x", "queue.push", r#"{"queue":"build-q","rate_key":"model"}"#, Code::Denied, "no access to the rate key `model`"),
    ("eye/x", "queue.continue", r#"{"task":1,"fence":1,"continuation":1}"#, Code::Denied, "does not allow queue.continue"),
    ("owner/heron", "queue.cancel", r#"{"tasks":[$task],"replaced_by":$task}"#, Code::Invalid, "cannot continue itself"),
    ("owner/heron", "queue.park", r#"{"task":999,"fence":1,"question":"?"}"#, Code::NotFound, "there is no task 999"),
    ("owner/x", "queue.answer", r#"{"task":$task,"answer":1}"#, Code::Conflict, "has no open question: it is leased"),
    ("owner/x", "queue.answer", r#"{"task":999,"answer":1}"#, Code::NotFound, "there is no task 999"),
    ("owner/x", "queue.cancel", r#"{"tasks":[$task,999]}"#, Code::NotFound, "there is no task 999"),
    ("owner/x", "queue.retry", r#"{"tasks":[999]}"#, Code::NotFound, "there is no task 999"),
    ("owner/x", "queue.retry", r#"{"tasks":[$dead]}"#, Code::Conflict, "now uses the unique key of task $dead"),
    ("owner/x", "queue.pause", r#"{"queue":"nothing"}"#, Code::NotFound, "there is no queue `nothing`"),
    ("owner/x", "queue.resume", r#"{"queue":"nothing"}"#, Code::NotFound, "there is no queue `nothing`"),
    ("owner/x", "queue.purge", r#"{"queue":"nothing"}"#, Code::NotFound, "there is no queue `nothing`"),
    ("owner/owner", "queue.answer", r#"{"task":$guarded,"answer":"perhaps"}"#, Code::Invalid, "can be answered only with `go on` or `no more`"),
    ("owner/x", "queue.push", r#"{"queue":"deep","parent":$deep}"#, Code::Exhausted, "has led to 1 generations of tasks, the maximum"),
    ("owner/x", "queue.push", r#"{"queue":"deep","parent":999}"#, Code::NotFound, "there is no task 999 that this one could come from"),
    ("hand/build-x", "queue.pause", r#"{"queue":"build-still"}"#, Code::Denied, "the queue `build-still` was paused by `owner` at 00:00:01 UTC (lunch); only `owner` or an admin can resume it"),
    ("hand/build-x", "queue.resume", r#"{"queue":"build-still"}"#, Code::Denied, "only `owner` or an admin can resume it"),
    ("hand/build-x", "queue.purge", r#"{"queue":"build-still"}"#, Code::Denied, "1 of these tasks were pushed by others, and only an admin may purge them"),
    ("eye/x", "queue.extend_all", r#"{"leases":[{"task":1,"fence":1}]}"#, Code::Denied, "does not allow queue.extend_all"),
    ("eye/x", "queue.finish_all", r#"{"tasks":[{"task":1,"fence":1}]}"#, Code::Denied, "does not allow queue.finish_all"),
    ("eye/x", "queue.release_all", r#"{"leases":[{"task":1,"fence":1}]}"#, Code::Denied, "does not allow queue.release_all"),
    ("hand/build-x", "queue.finish", r#"{"task":$task,"fence":$fence}"#, Code::Denied, "`hand` has no access to this"),
    ("owner/x", "queue.expose", r#"{"queue":"q","description":"d","tags":["$long"]}"#, Code::Invalid, "a tag or example has over 1000 bytes"),
    ("full/x", "queue.expose", r#"{"queue":"one too many","description":"d"}"#, Code::Exhausted, "queues is reached"),
    ("eye/x", "queue.unexpose", r#"{"queue":"q"}"#, Code::Denied, "does not allow queue.unexpose"),
    ("owner/x", "queue.notify", r#"{"endpoint":"ftp://x.example/"}"#, Code::Invalid, "http"),
    ("owner/x", "queue.notify", r#"{"endpoint":"https://x.example/","secret":"open"}"#, Code::Invalid, "the secret is not sealed"),
    ("owner/x", "queue.notify", r#"{"endpoint":"https://x.example/","task":$task}"#, Code::NotFound, "you have no task $task"),
    ("guest/guest", "queue.notify", r#"{"endpoint":"https://x.example/","task":$call}"#, Code::Exhausted, "has 8 webhooks, the maximum"),
    ("full/x", "queue.notify", r#"{"endpoint":"https://x.example/"}"#, Code::Exhausted, "too many webhooks wait"),
    ("mute/mute", "queue.notify", r#"{"endpoint":"https://x.example/"}"#, Code::Unsupported, "webhooks are turned off"),
    ("guest/guest", "queue.push", r#"{"queue":"q"}"#, Code::NotFound, "no agent `q` is exposed"),
    ("guest/guest", "queue.push", r#"{"queue":"agent","priority":255}"#, Code::Denied, "a caller may push only with `queue`, `body` and `context`"),
    ("guest/heron", "queue.push", r#"{"queue":"agent"}"#, Code::Denied, "is a caller, and cannot act as `heron`"),
    ("guest/guest", "queue.cancel", r#"{"tasks":[$call,$task]}"#, Code::NotFound, "you have no task $task"),
    ("guest/guest", "queue.answer", r#"{"task":$call,"answer":1}"#, Code::Conflict, "has no question for you"),
];

#[rustfmt::skip]
pub const QUERIES: &[Row] = &[
    ("guest/", "queue.show", r#"{"task":$task}"#, Code::NotFound, "you have no task $task"),
    ("guest/", "queue.list", r#"{"holder":"heron"}"#, Code::Denied, "a caller does not see who holds a task"),
    ("guest/", "queue.list", r#"{"text":"plan"}"#, Code::Denied, "a caller cannot search its tasks"),
    ("guest/", "queue.calls", r#"{"queue":"agent","after":"end"}"#, Code::Invalid, "`end` is no cursor"),
    ("hand/", "queue.show", r#"{"task":$task}"#, Code::Denied, "`hand` has no access to this"),
    ("hand/", "queue.why", r#"{"task":$task}"#, Code::Denied, "`hand` has no access to this"),
    ("hand/", "queue.stats", r#"{"queue":"q"}"#, Code::Denied, "`hand` has no access to `q`"),
    ("owner/", "queue.show", r#"{"task":999}"#, Code::NotFound, "there is no task 999"),
    ("owner/", "queue.why", r#"{"task":999}"#, Code::NotFound, "there is no task 999"),
    ("owner/", "queue.steps", r#"{"task":999}"#, Code::NotFound, "there is no task 999"),
    ("owner/", "queue.output", r#"{"task":999}"#, Code::NotFound, "there is no task 999"),
    ("owner/", "queue.tree", r#"{"task":999}"#, Code::NotFound, "there is no task 999"),
    ("owner/", "queue.output", r#"{"task":$task,"from":"end"}"#, Code::Invalid, "`end` is no cursor"),
    ("owner/", "queue.tree", r#"{"task":$task,"after":$dead}"#, Code::NotFound, "is not in the tree of task $task"),
    ("owner/", "queue.await", r#"{"task":999}"#, Code::NotFound, "there is no task 999"),
    ("owner/", "queue.stats", r#"{"queue":"nothing"}"#, Code::NotFound, "there is no queue `nothing`"),
    ("owner/", "queue.list", r#"{"queue":"nothing"}"#, Code::NotFound, "there is no queue `nothing`"),
];

/// A call with all its webhooks, a step, a paused queue, and a task that may not lead to more.
pub fn set(stage: &mut Stage) {
    let guest = Who { principal: "guest", ..Who::agent("guest") };
    stage.say("owner", "queue.expose", r#"{"queue":"agent","description":"d"}"#);
    let call = stage.world.call(guest, "queue.push", r#"{"queue":"agent"}"#).unwrap()["task"].to_string();
    for id in 0..8 {
        let hook = format!(r#"{{"endpoint":"https://x.example/","task":{call},"id":"{id}"}}"#);
        stage.world.call(guest, "queue.notify", hook).unwrap();
    }
    stage.words.push(("call", call));
    stage.say(
        "heron",
        "queue.step",
        &stage.fill(r#"{"task":$task,"fence":$fence,"name":"plan","digest":"d"}"#),
    );
    stage.say("owner", "queue.push", r#"{"queue":"build-still"}"#);
    stage.say("owner", "queue.pause", r#"{"queue":"build-still","how":{"reason":"lunch"}}"#);
    stage.say("owner", "space.set", r#"{"name":"generations_max","value":1}"#);
    let first = stage.say("x", "queue.push", r#"{"queue":"deep"}"#)["task"].clone();
    let deep =
        stage.say("x", "queue.push", &format!(r#"{{"queue":"deep","parent":{first}}}"#))["task"].clone();
    let again = format!(r#"{{"queue":"deep","parent":{deep}}}"#);
    let refused = stage.world.call(Who::agent("x"), "queue.push", &again).unwrap_err().text;
    let guarded = refused.split("(task ").nth(1).and_then(|rest| rest.split(')').next()).unwrap();
    stage.words.extend([("guarded", guarded.to_owned()), ("deep", deep.to_string())]);
}
