//! Commands whose numbers are at the limits of their types.

use super::*;

/// Numbers at the limits of their types.
pub fn edge() -> impl Strategy<Value = u64> {
    prop_oneof![
        Just(0),
        Just(1),
        Just(u16::MAX as u64),
        Just(u32::MAX as u64),
        Just(u32::MAX as u64 + 1),
        Just((1 << 53) - 1),
        Just(1 << 53),
        Just(u64::MAX - 1),
        Just(u64::MAX),
        any::<u64>(),
    ]
}

pub fn extremes(life: &Life, n: &dyn Fn(usize) -> u64) -> Vec<Vec<u8>> {
    let (task, fence) = life.leases.last().map_or((1, 1), |(task, fence, _)| (*task, *fence));
    let (task, fence) = (Serial(task), Fence(fence));
    let mut all: Vec<Vec<u8>> = Vec::new();
    let mut queue = |command: queue::Command<'_>| {
        let mut bytes = Vec::new();
        command.put(&mut bytes);
        all.push(bytes);
    };
    let usage = Usage { cost: Some(n(1)), tokens: Some(n(2)), ..Usage::default() };
    queue(queue::Command::Push(queue::Push {
        budget: None,
        account: None,
        unattended: false,
        labels: Vec::new(),
        queue: "a",
        body: None,
        priority: Some(n(0) as u8),
        delay_ms: Some(n(1)),
        unique: None,
        after: vec![Serial(n(2))],
        attempts_max: Some(n(3) as u16),
        backoff_ms: Some(n(0)),
        timeout_ms: Some(n(1)),
        concurrency: Some("c"),
        concurrency_max: Some(n(2) as u32),
        capability: None,
        parent: None,
        rate_key: Some("r"),
        step: None,
        occurrence: None,
        fence: None,
        context: None,
        exclusive: None,
        unique_for_ms: None,
        deadline_ms: None,
        signal_name: None,
        signal_body: None,
        inside: None,
        seen: None,
        input: None,
        checked: false,
        shielded: false,
    }));
    queue(queue::Command::Push(queue::Push {
        budget: None,
        account: None,
        unattended: false,
        labels: Vec::new(),
        queue: "a",
        body: None,
        priority: None,
        delay_ms: None,
        unique: None,
        after: vec![],
        attempts_max: Some(n(3) as u16),
        backoff_ms: Some(n(0)),
        timeout_ms: Some(n(1)),
        concurrency: None,
        concurrency_max: None,
        capability: None,
        parent: Some(task),
        rate_key: None,
        step: Some("c"),
        occurrence: Some(n(0) as u32),
        fence: Some(fence),
        context: None,
        exclusive: None,
        unique_for_ms: None,
        deadline_ms: None,
        signal_name: None,
        signal_body: None,
        inside: None,
        seen: None,
        input: None,
        checked: false,
        shielded: false,
    }));
    let (occurrence, for_ms) = (Some(n(1) as u32), Some(n(2)));
    queue(queue::Command::Step(queue::Step {
        in_doubt: false,
        keyed: true,
        task,
        fence,
        name: "s",
        result: None,
        occurrence,
        usage: None,
        digest: None,
        took_ms: for_ms,
        inside: None,
        seen: None,
        input: None,
        form: None,
        failed: false,
        causes: Vec::new(),
        retry_ms: None,
        last: false,
        strict: false,
        checked: false,
        release: None,
        settled: None,
        discard: Vec::new(),
    }));
    let wait = queue::Wait {
        details: None,
        schema: None,
        sleep: Some("z"),
        signal: None,
        occurrence,
        for_ms,
        children: Vec::new(),
        all: false,
        question: None,
        options: Vec::new(),
        to: None,
        hold: None,
        cancel: false,
        inside: None,
        seen: None,
        input: None,
    };
    queue(queue::Command::Suspend(queue::Suspend {
        task,
        fence,
        waits: vec![wait],
        ordered: false,
        stay: false,
    }));
    let (claims, per_ms, hold_ms) = (Some(n(0) as u32), Some(n(1)), Some(n(2)));
    queue(queue::Command::Limit(queue::Limit {
        requests: None,
        tokens: None,
        name: "r",
        claims,
        per_ms,
        key: true,
        hold_ms,
    }));
    queue(queue::Command::Throttle(queue::Throttle {
        task,
        fence,
        for_ms: n(3),
        reason: None,
        causes: Vec::new(),
    }));
    queue(queue::Command::Claim(queue::Claim {
        process: None,
        queue: "a",
        max: Some(n(0) as u32),
        lease_ms: Some(n(1)),
        wait_ms: Some(n(2)),
        session: false,
    }));
    queue(queue::Command::Extend(queue::Extend { task, fence, lease_ms: Some(n(3)) }));
    queue(queue::Command::Fail(queue::Fail {
        outage: false,
        reject: false,
        discard: Vec::new(),
        task,
        fence,
        reason: None,
        fatal: false,
        retry_ms: Some(n(0)),
        usage: Some(usage),
        causes: Vec::new(),
        strict: false,
    }));
    queue(queue::Command::Finish(queue::Finish {
        task,
        fence,
        result: None,
        then_claim: Some(n(1) as u32),
        lease_ms: Some(n(2)),
        usage: Some(usage),
        restart_unread: false,
    }));
    queue(queue::Command::Cancel(queue::Cancel {
        replaced_by: None,
        tasks: vec![Serial(n(0)), Serial(n(1)), task],
        reason: None,
        force: false,
        selected_by: None,
    }));
    queue(queue::Command::Retry(queue::Retry {
        selected_by: None,
        tasks: vec![task],
        from: None,
        occurrence: None,
        inside: None,
        force: false,
        children: None,
        again: Vec::new(),
        keep: false,
    }));
    let mut kv = |command: kv::Command<'_>| {
        let mut bytes = Vec::new();
        command.put(&mut bytes);
        all.push(bytes);
    };
    kv(kv::Command::Put(kv::Put {
        key: "n",
        value: synod_core::entry::Value::Number(n(2) as i64),
        if_revision: None,
        if_absent: false,
        ttl_ms: Some(n(3)),
        session: false,
    }));
    kv(kv::Command::Increment(kv::Increment { key: "n", by: Some(n(0) as i64) }));
    kv(kv::Command::Check(kv::Check {
        key: "n",
        revision: Some(synod_core::ids::Revision(n(1))),
        absent: false,
    }));
    let mut lock = |command: lock::Command<'_>| {
        let mut bytes = Vec::new();
        command.put(&mut bytes);
        all.push(bytes);
    };
    lock(lock::Command::Acquire(lock::Acquire {
        names: vec!["a/**", ""][..1 + (n(0) == 0) as usize].to_vec(),
        shared: false,
        wait_ms: Some(n(1)),
        ttl_ms: Some(n(2)),
        session: false,
        note: None,
        separate: false,
        inside: Vec::new(),
        task: None,
    }));
    let (number, key) = life.locks.last().map_or((1, 1), |(lock, fence, _)| (*lock, *fence));
    lock(lock::Command::Renew(lock::Renew { lock: Serial(number), fence: Fence(key), ttl_ms: Some(n(3)) }));
    lock(lock::Command::Release(lock::Release { lock: Serial(n(0)), fence: Fence(n(1)) }));
    let (message, fence) = life.deliveries.last().map_or((1, 1), |(message, fence, _)| (*message, *fence));
    let (message, fence) = (Serial(message), Fence(fence));
    let mut mail = |command: mail::Command<'_>| {
        let mut bytes = Vec::new();
        command.put(&mut bytes);
        all.push(bytes);
    };
    mail(mail::Command::Receive(mail::Receive {
        max: Some(n(0) as u32),
        wait_ms: Some(n(1)),
        lease_ms: Some(n(2)),
        session: false,
    }));
    mail(mail::Command::Extend(mail::Extend { message, fence, lease_ms: Some(n(3)) }));
    mail(mail::Command::Nack(mail::Nack {
        message,
        fence,
        reason: None,
        fatal: false,
        uncounted: false,
        retry_ms: Some(n(0)),
    }));
    mail(mail::Command::Retry(mail::Retry { messages: vec![Serial(n(1)), message] }));
    let mut joined = Vec::new();
    agent::Command::Join(agent::Join {
        name: None,
        instance: None,
        capabilities: vec![],
        description: None,
        endpoint: None,
        key: None,
        parent: None,
        ttl_ms: Some(n(1)),
        secret: None,
    })
    .put(&mut joined);
    all.push(joined);
    all
}
