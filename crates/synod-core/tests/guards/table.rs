//! Which guard stops which command, written by hand and independent of the declarations in the catalogue.
//!
//! The test of the Redis port includes this file too.

/// `p`: a pause stops it. `b`: a used up budget does. `m`: the protection of its machine does.
const COMMANDS: &[(&str, &str)] = &[
    ("pb", "queue.claim pipeline.take topic.fetch topic.claim auction.attend"),
    ("pbm", "auction.bid"),
    ("m", "mail.send mail.reply mail.request"),
    ("pm", "auction.ask auction.review auction.award auction.iterate auction.cancel"),
    ("pm", "ballot.open ballot.cast ballot.close ballot.cancel ballot.again ballot.forget"),
    ("p", "blob.begin blob.part blob.seal blob.put blob.delete blob.pin blob.unpin"),
    ("pm", "doc.create doc.rule doc.write doc.remove doc.merge doc.delete"),
    ("pm", "election.campaign election.proclaim election.depose lock.acquire lock.break"),
    (
        "pm",
        "journal.append journal.snapshot journal.truncate journal.delete journal.project journal.unproject",
    ),
    ("pm", "kv.put kv.delete kv.increment ledger.issue ledger.transfer mail.cancel mail.retry"),
    ("pm", "pipeline.define pipeline.start pipeline.pause pipeline.resume pipeline.retry pipeline.skip"),
    ("pm", "pipeline.cancel pipeline.delete"),
    ("pm", "queue.push queue.push_all queue.cancel queue.retry queue.pause queue.resume queue.purge"),
    ("pm", "queue.limit queue.signal queue.expose queue.unexpose queue.notify"),
    ("pm", "schedule.set schedule.pause schedule.resume schedule.delete schedule.fire"),
    ("pm", "text.write text.replace text.apply text.undo text.mark text.unmark text.delete"),
    ("pm", "topic.publish topic.publish_all topic.create topic.configure topic.delete topic.join"),
    ("pm", "topic.reset topic.delete_group topic.retry"),
    ("", "agent.join agent.leave agent.heartbeat agent.endpoint agent.report blob.abort kv.check"),
    ("", "auction.decline auction.not_understood auction.extend auction.done auction.fail"),
    ("", "election.renew election.resign election.transfer election.check"),
    ("", "lock.renew lock.bind lock.release lock.release_all lock.check"),
    ("", "mail.receive mail.ack mail.ack_all mail.nack mail.extend"),
    ("", "pipeline.extend pipeline.finish pipeline.fail pipeline.release"),
    ("", "queue.extend queue.extend_all queue.finish queue.finish_all queue.fail queue.release"),
    ("", "queue.release_all queue.progress queue.park queue.continue queue.throttle queue.answer"),
    ("", "queue.step queue.suspend queue.emit queue.restart queue.annotate queue.attend"),
    ("", "topic.ack topic.ack_all topic.nack topic.extend topic.leave"),
    ("", "fleet.pause fleet.resume fleet.budget fleet.protect fleet.unprotect fleet.alert fleet.spend"),
    ("", "fleet.reserve fleet.settle"),
    (
        "",
        "space.txn space.set space.grant space.revoke space.accept_clock space.enroll space.redact space.upgrade",
    ),
];

/// The same for the commands of Redis, with arguments for the key `in/k`; `=` begins a value.
pub const REDIS: &[(&str, &[&str])] = &[
    ("pbm", &["lpop in/k", "rpop in/k", "blpop in/k 0.001", "brpop in/k 0.001"]),
    ("pbm", &["lmove in/k l left left", "blmove l in/k left left 0.001"]),
    ("pb", &["xreadgroup group g c streams in/k >", "xclaim in/k g c 0 1-0", "xautoclaim in/k g c 0 0"]),
    ("pm", &["set in/k =v", "mset k =v in/k =v", "incr in/k", "incrby in/k 1", "decr in/k", "decrby in/k 1"]),
    ("pm", &["del k in/k", "getdel in/k", "getex in/k", "expire in/k 0", "pexpire in/k 0", "persist in/k"]),
    ("pm", &["hset in/k f =v", "hsetnx in/k f =v", "hincrby in/k f 1", "hdel in/k f"]),
    ("pm", &["lpush in/k =v", "rpush in/k =v", "publish in/k =v", "script.acquire =v 100 in/k"]),
    ("pm", &["xadd in/k * f =v", "xtrim in/k maxlen 0", "xgroup|create create in/k g 0"]),
    ("pm", &["xgroup|createconsumer createconsumer in/k g c", "xgroup|delconsumer delconsumer in/k g c"]),
    ("pm", &["xgroup|destroy destroy in/k g", "xgroup|setid setid in/k g 0"]),
    ("pbm", &["rpoplpush in/k l", "brpoplpush l in/k 0.001"]),
    ("pm", &["setex in/k 9 =v", "psetex in/k 9 =v", "setnx in/k =v", "getset in/k =v", "unlink k in/k"]),
    ("pm", &["expireat in/k 0", "pexpireat in/k 0", "incrbyfloat in/k 1", "hincrbyfloat in/k f 1"]),
    ("pm", &["hmset in/k f =v", "ltrim in/k 0 1", "script.reset =v 100 in/k l"]),
    ("pm", &["sadd in/k =v", "srem in/k =v", "zadd in/k 1 =v", "zrem in/k =v", "zremrangebyscore in/k 0 1"]),
    ("pbm", &["script.take in/k 0 1"]),
    ("m", &["lrem in/k 0 =v", "xdel in/k 1-0", "script.unlock =v 100 l in/k"]),
    ("", &["xack in/k g 1-0", "script.release =v 0 in/k", "script.extend =v 100 in/k"]),
    ("", &["script.add =v 100 in/k", "script.replace =v 100 in/k", "script.renew =v 100 in/k"]),
];

/// The guards of a command.
pub fn guards_of(name: &str) -> &'static str {
    let row = COMMANDS.iter().find(|(_, names)| names.split(' ').any(|known| known == name));
    row.unwrap_or_else(|| panic!("{name} has no row: add it with the guards that stop it")).0
}
