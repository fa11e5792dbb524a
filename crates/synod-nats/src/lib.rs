//! NATS JetStream decides the order of each space, in the place of Raft.
//!
//! ```text
//!   bucket NAME            members         addresses and certificates of the nodes
//!                          leader.SPACE    who leads; it expires unless it is renewed
//!   stream NAME_SPACE      the newest entries; each is published on the condition that it follows the one before
//!
//!   leader's loop ── propose ──▶ stream ── republished, or fetched by number ──▶ every node's log
//! ```
//!
//! The conditions alone keep the order safe. Timeouts only decide who tries to lead.
//! docs/adr/0046-nats.md has the reasons.

mod api;
mod check;
mod follow;
mod group;
mod lead;
mod members;
mod order;
mod pace;
mod settings;

use api::Api;
use members::Members;
use settings::Settings;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_node::cluster::{Orderer, Start};
use synod_node::task::Threads;
use synod_raft::{Group, Member};

/// How long a starting node waits for NATS. An election there takes up to 10 s.
const PATIENCE: Duration = Duration::from_secs(30);

/// The connection of a node to NATS.
pub struct Nats {
    runtime: Threads,
    settings: serde_json::Value,
    members: Arc<Members>,
}

impl Nats {
    /// Connects, and checks the servers and the streams. `say` gets progress and warnings.
    ///
    /// Settings under which NATS itself would delete entries are an error, and so are risks that the owner has not accepted.
    pub fn connect(settings: serde_json::Value, say: &dyn Fn(&str)) -> io::Result<Nats> {
        let parsed = Settings::parse(&settings)?;
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(2).thread_name("nats").enable_all().build()?;
        let members = runtime.block_on(async {
            let client = patiently(say, async || parsed.connect().await).await?;
            let server = client.server_info();
            check::server(&server)?;
            if parsed.is_open(&server) && !parsed.is_insecure {
                return Err(refused(
                    "NATS admits clients without credentials, and each could read all data and become a member; give Synod a user of its own, or if only trusted programs reach NATS, give --log again with --insecure-nats",
                ));
            }
            let api = patiently(say, async || Api::open(client.clone(), &parsed.name).await).await?;
            let checked = async || {
                let streams = api.streams().await?;
                let mut found = check::streams(&streams)?;
                check::monitors(&parsed.monitors, &streams, &mut found).await?;
                if parsed.accepts_loss { Ok(found) } else { found.refuse_risks().map(|()| found) }
            };
            let found = patiently(say, checked).await?;
            say(&format!("NATS {}: cluster `{}`, copies: {}", server.version, parsed.name, api.replicas));
            found.warnings.iter().chain(&found.risks).for_each(|warning| say(&format!("warning: {warning}")));
            let members = Arc::new(Members::new(api));
            patiently(say, async || members.read().await.map(drop)).await?;
            io::Result::Ok(members)
        })?;
        runtime.spawn(members.clone().watch());
        Ok(Nats { settings, members, runtime: runtime.into() })
    }
}

/// Tries again until [`PATIENCE`] is over, unless the error is the operator's.
async fn patiently<T>(say: &dyn Fn(&str), attempt: impl AsyncFn() -> io::Result<T>) -> io::Result<T> {
    let (begun, mut is_said) = (Instant::now(), false);
    loop {
        match attempt().await {
            Err(error) if error.kind() != io::ErrorKind::InvalidInput && begun.elapsed() < PATIENCE => {
                if !std::mem::replace(&mut is_said, true) {
                    say(&format!("waiting up to {} s: {error}", PATIENCE.as_secs()));
                }
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
            ended => return ended,
        }
    }
}

impl Orderer for Nats {
    fn settings(&self) -> serde_json::Value {
        self.settings.clone()
    }

    fn has(&self, id: u64) -> bool {
        self.members.all().contains_key(&id)
    }

    fn spaces(&self) -> io::Result<Vec<String>> {
        self.runtime.block_on(self.members.api.spaces())
    }

    fn register(&self, id: u64, member: Member, only_first: bool) -> io::Result<Option<Vec<Member>>> {
        let register = async || self.members.register(id, &member, only_first).await;
        self.runtime.block_on(patiently(&|_| {}, register))
    }

    fn delete(&self, space: &str) -> io::Result<()> {
        self.runtime.block_on(self.members.api.stream(space).delete())
    }

    fn start(&self, start: Start<'_>) -> io::Result<Arc<dyn Group>> {
        let _within = self.runtime.enter();
        group::Replica::start(start, self.members.clone()).map(|group| group as _)
    }
}

/// An error that only the operator can correct.
fn refused(why: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, why.into())
}
