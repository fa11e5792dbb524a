//! Reads a request of an entry in two steps: the envelope first, the command when its turn comes.

use crate::codec::{Malformed, Reader, Wire};
use crate::entry::Envelope;
use crate::machines::space as verbs;
use crate::registry::Command;

/// A request whose envelope has been read. Small, so that all requests of an entry stay in the L1 cache.
pub(super) struct Opened<'a> {
    pub envelope: Envelope<'a>,
    /// Positioned at the command.
    pub from: Reader<'a>,
    /// Its request key and the hash of its command.
    pub key: Option<(crate::window::Key, u64)>,
}

/// A decoded request.
pub(super) struct Decoded<'o, 'a> {
    pub opened: &'o Opened<'a>,
    pub command: Command<'a>,
    pub parts: Vec<Command<'a>>,
}

/// Reads a request's envelope.
pub(super) fn open<'a>(mut from: Reader<'a>) -> Result<Opened<'a>, Malformed> {
    Ok(Opened { envelope: Envelope::get(&mut from)?, from, key: None })
}

/// Whether a request opens an epoch.
pub(crate) fn opens_epoch(from: Reader<'_>) -> bool {
    open(from).is_ok_and(|opened| opened.opens_epoch())
}

impl Decoded<'_, '_> {
    /// Whether the request fires a schedule by hand.
    #[inline]
    pub fn fires(&self) -> bool {
        let mut all = std::iter::once(&self.command).chain(&self.parts);
        all.any(|command| matches!(command, Command::Schedule(crate::machines::schedule::Command::Fire(_))))
    }
}

impl<'a> Opened<'a> {
    pub fn opens_epoch(&self) -> bool {
        self.envelope.principal.is_empty() && self.from.rest().starts_with(&[0, verbs::EPOCH])
    }

    /// Whether the request reports that others were lost.
    pub fn reports_loss(&self) -> bool {
        self.envelope.principal.is_empty()
            && self.from.rest().starts_with(&[0, verbs::REPAIR])
            && self
                .decode()
                .is_ok_and(|it| matches!(it.command, Command::Space(verbs::Command::Repair(it)) if it.lost))
    }

    /// How long the node was stopped, in milliseconds, if the request reports that.
    pub fn stood_still(&self) -> Option<u64> {
        let own = self.envelope.principal.is_empty() && self.from.rest().starts_with(&[0, verbs::GO_ON]);
        match own.then(|| self.decode().ok()).flatten()?.command {
            Command::Space(verbs::Command::GoOn(go_on)) => Some(go_on.away_ms),
            _ => None,
        }
    }

    #[inline]
    pub fn decode(&self) -> Result<Decoded<'_, 'a>, Malformed> {
        let mut from = self.from;
        let command = Command::get(&mut from)?;
        let parts = match &command {
            Command::Space(verbs::Command::Txn(txn)) => txn.commands.parts()?,
            _ => Vec::new(),
        };
        Ok(Decoded { opened: self, command, parts })
    }
}
