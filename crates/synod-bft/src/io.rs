//! What all parts of the engine use during one call: the host, the logs, the peers and the time.

use std::time::Duration;

use crate::peers::Peers;
use crate::store::Store;
use crate::timing::Timing;
use crate::{Config, Host, Key};

pub(crate) struct Io<'a> {
    pub host: &'a mut dyn Host,
    pub config: &'a Config,
    pub store: &'a mut Store,
    pub peers: &'a mut Peers,
    pub timing: Timing,
    pub now: Duration,
}

impl Io<'_> {
    /// Sends a message to all other members.
    pub fn broadcast(&mut self, members: &[Key], message: &[u8]) {
        let me = self.config.signer.key();
        members.iter().filter(|key| **key != me).for_each(|key| self.host.send(key, message.to_vec()));
    }
}
