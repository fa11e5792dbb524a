//! What is compared: systems, kinds of work, and the ratios that Synod should reach.

/// A server and the protocol in which it is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum System {
    /// Synod at its Redis port, with the same commands as Redis.
    SynodRedis,
    /// Synod at its Redis port, with its own commands.
    SynodVerbs,
    SynodHttp,
    Redis,
    Postgres,
    Nats,
    Etcd,
}

impl System {
    pub const ALL: [System; 7] = {
        use System::*;
        [SynodRedis, SynodVerbs, SynodHttp, Redis, Postgres, Nats, Etcd]
    };

    pub fn name(self) -> &'static str {
        match self {
            System::SynodRedis => "synod-redis",
            System::SynodVerbs => "synod-verbs",
            System::SynodHttp => "synod-http",
            System::Redis => "redis",
            System::Postgres => "postgres",
            System::Nats => "nats",
            System::Etcd => "etcd",
        }
    }

    pub fn is_synod(self) -> bool {
        matches!(self, System::SynodRedis | System::SynodVerbs | System::SynodHttp)
    }

    /// Whether the system is measured with this work.
    pub fn does(self, work: Work) -> bool {
        match self {
            System::Postgres | System::Nats => matches!(work, Work::Queue | Work::Publish),
            System::Etcd => work != Work::Queue,
            _ => true,
        }
    }
}

/// What each client repeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// Push, claim and finish, on one queue for all clients.
    Queue,
    /// Append to one topic for all clients.
    Publish,
    /// Lock and unlock a name of the client's own.
    Lock,
    /// Read a key of the client's own.
    Get,
}

impl Work {
    pub const ALL: [Work; 4] = [Work::Queue, Work::Publish, Work::Lock, Work::Get];

    pub fn name(self) -> &'static str {
        match self {
            Work::Queue => "queue",
            Work::Publish => "publish",
            Work::Lock => "lock",
            Work::Get => "get",
        }
    }

    /// Operations in one cycle. An operation is one request with its reply.
    pub fn operations(self) -> u64 {
        match self {
            Work::Queue => 3,
            Work::Lock => 2,
            Work::Publish | Work::Get => 1,
        }
    }

    /// The default numbers of clients.
    pub fn clients(self) -> &'static [usize] {
        match self {
            Work::Queue => &[1, 16, 64, 256],
            Work::Publish => &[1, 64, 256],
            Work::Lock | Work::Get => &[64],
        }
    }
}

/// The lowest ratio to Redis that Synod should reach, if there is a target.
pub fn target(work: Work, clients: usize, synod: System) -> Option<f64> {
    let (redis_port, http) = match (work, clients) {
        (Work::Queue, 1 | 64 | 256) => (1.0, 0.9),
        (Work::Queue, 16) => (1.1, 1.1),
        (Work::Publish, 1) => (1.1, 1.0),
        (Work::Publish, 64 | 256) => (1.0, 0.8),
        (Work::Get, 64) => (0.8, 0.8),
        _ => return None,
    };
    Some(if synod == System::SynodHttp { http } else { redis_port })
}
