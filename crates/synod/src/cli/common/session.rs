//! A session that stays alive in the background, without writing to the log.

use std::ops::Deref;
use std::time::Duration;
use synod_client::{Agent, Error, Join, Space};
use synod_node::task::spawn;
use tokio::task::JoinHandle;

/// How long one request keeps the session alive.
const STAY: Duration = Duration::from_secs(600);
/// The pause between two such requests, and the time limit for leaving.
const BRIEF: Duration = Duration::from_secs(1);

/// A joined agent.
pub struct Session {
    agent: Agent,
    heartbeat: JoinHandle<()>,
}

impl Session {
    /// Joins.
    pub async fn open(space: &Space, join: Join) -> Result<Session, Error> {
        let agent = space.join(join).await?;
        let own = agent.clone();
        // A pause also ends the wait, so a plain heartbeat decides whether the session is over.
        let heartbeat = spawn(async move {
            while own.stay(STAY).await.is_ok() || !matches!(own.heartbeat().await, Err(Error::Refused(_))) {
                tokio::time::sleep(BRIEF).await;
            }
        });
        Ok(Session { agent, heartbeat })
    }

    /// Whether the node has ended the session.
    pub fn has_ended(&self) -> bool {
        self.heartbeat.is_finished()
    }

    /// Leaves. If the node is away, the session expires later.
    pub async fn close(self) {
        self.heartbeat.abort();
        let _ = tokio::time::timeout(BRIEF, self.agent.leave()).await;
    }
}

impl Deref for Session {
    type Target = Agent;

    fn deref(&self) -> &Agent {
        &self.agent
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.heartbeat.abort();
    }
}
