//! A simulated network between engines: messages are delayed, reordered and lost, and links are cut in one or both directions.

use super::chance::Chance;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use synod_raft::{Engine, Group as _, Member, Network, Sent};
use tokio::sync::oneshot;

/// A message on its way.
struct Letter {
    from: usize,
    to: usize,
    bytes: Vec<u8>,
    /// Where the reply goes.
    reply: oneshot::Sender<Vec<u8>>,
    /// Whether it is the reply.
    is_reply: bool,
}

#[derive(Default)]
struct State {
    letters: Vec<Letter>,
    /// Cut links: from, to.
    cut: Vec<(usize, usize)>,
}

/// The network. Clones are the same one.
#[derive(Clone, Default)]
pub struct Net(Arc<Mutex<State>>);

/// The network as one member sees it.
pub struct Port {
    pub net: Net,
    pub from: usize,
}

impl Network for Port {
    fn send(&self, to: u64, _: &Member, bytes: Vec<u8>, within: Duration) -> Sent {
        let (reply, answer) = oneshot::channel();
        self.net.state().letters.push(Letter {
            from: self.from,
            to: to as usize,
            bytes,
            reply,
            is_reply: false,
        });
        Box::pin(async move {
            let answer = tokio::time::timeout(within, answer).await?;
            answer.map_err(|_| io::ErrorKind::ConnectionReset.into())
        })
    }
}

impl Net {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    /// Cuts all links of a member.
    pub fn cut_off(&self, nth: usize) {
        self.state().cut = (0..3).flat_map(|other| [(nth, other), (other, nth)]).collect();
    }

    /// Cuts one direction between two members.
    pub fn cut(&self, from: usize, to: usize) {
        self.state().cut.push((from, to));
    }

    pub fn heal(&self) {
        self.state().cut.clear();
    }

    /// Delivers a random message, or loses it.
    pub fn happen(&self, chance: &mut Chance, engines: &[Option<Arc<Engine>>]) {
        let count = self.state().letters.len();
        if count > 0 {
            let letter = self.state().letters.swap_remove(chance.below(count));
            if !chance.one_in(30) {
                self.deliver(letter, engines);
            }
        }
    }

    /// Delivers all messages in the order in which they were sent.
    pub fn deliver_all(&self, engines: &[Option<Arc<Engine>>]) {
        let letters = std::mem::take(&mut self.state().letters);
        letters.into_iter().for_each(|letter| self.deliver(letter, engines));
    }

    fn deliver(&self, letter: Letter, engines: &[Option<Arc<Engine>>]) {
        let Letter { from, to, bytes, reply, is_reply } = letter;
        if self.state().cut.contains(&(from, to)) {
            return;
        }
        if is_reply {
            return drop(reply.send(bytes));
        }
        let Some(engine) = engines[to].clone() else { return };
        let net = self.clone();
        tokio::spawn(async move {
            if let Ok(bytes) = engine.handle(&bytes).await {
                net.state().letters.push(Letter { from: to, to: from, bytes, reply, is_reply: true });
            }
        });
    }
}
