//! Receives the messages of other members for the groups of this node.

use crate::http::Server;
use futures_util::future::{BoxFuture, ready};
use std::io;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use synod_node::cluster::net::link;
use synod_node::cluster::net::link::{Origin, Received};
use synod_node::node::Node;
use synod_node::support::line::Stream;
use synod_node::support::task::blocking;

/// How long a removed member keeps its connection. A leader that removes itself still has to commit that, and to hand over.
const FAREWELL: Duration = Duration::from_secs(3);

/// Handles a message to a group. The first one for a new space creates it.
async fn deliver(node: Arc<Node>, space: String, origin: Origin, message: Vec<u8>) -> io::Result<Vec<u8>> {
    let cluster = node.cluster().cloned().ok_or(io::ErrorKind::NotConnected)?;
    let group = match cluster.group_for(&space, origin)? {
        Some(group) => group,
        None => {
            let name = space.clone();
            let made = blocking(move || node.open_space(&name, false).map_err(|error| error.brief())).await;
            made.ok_or(io::ErrorKind::Other)?.map_err(io::Error::other)?;
            cluster.group_for(&space, origin)?.ok_or(io::ErrorKind::NotConnected)?
        }
    };
    group.handle(&message).await
}

impl Server {
    /// Serves the link of a node with this certificate, as long as it is a member.
    pub(crate) async fn link(&self, stream: Pin<Box<dyn Stream>>, shown: [u8; 32]) {
        let Some(cluster) = self.node.cluster() else { return };
        let known = cluster.member_with(&shown);
        let Some(id) = (if known.is_some() { known } else { cluster.vouch(&shown).await }) else {
            return drop(link::refuse(stream).await);
        };
        let removed = OnceLock::new();
        let answer = |Received { space, origin, message }| -> io::Result<BoxFuture<'static, _>> {
            // A member that only the others knew connects again once this node knows it, too.
            let is_same = match known {
                Some(_) if cluster.member_with(&shown) == known => true,
                Some(_) => {
                    !cluster.facts().has_replaced(&shown)
                        && removed.get_or_init(Instant::now).elapsed() < FAREWELL
                }
                None => !cluster.contacts.members().contains_key(&id),
            };
            match (is_same, space.is_empty()) {
                (false, _) => Err(io::ErrorKind::PermissionDenied.into()),
                (true, true) => Ok(Box::pin(ready(cluster.contacts.handle(id, &message)))),
                (true, false) => Ok(Box::pin(deliver(self.node.clone(), space, origin, message))),
            }
        };
        link::serve(stream, &cluster.contacts, id, &answer).await;
    }
}
