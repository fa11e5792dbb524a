//! Receives the messages of a stream in order: as NATS republishes them, and by number where some are missing.

use crate::group::Replica;
use crate::order::Rejected;
use crate::pace::Window;
use futures_util::{StreamExt, stream};
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_raft::Group;

/// No more is received while the loop of the space has this many bytes to take.
const QUEUED_MAX: usize = 32 << 20;
/// The most messages that are fetched at the same time.
const PARALLEL: usize = 32;
/// The pause after a failure.
pub const PAUSE: Duration = Duration::from_millis(100);

impl Replica {
    /// Runs until the node stops.
    pub async fn follow(self: Arc<Self>) {
        let Ok(mut republished) = self.stream().subscribe().await else { return };
        let (mut known, mut window) = (self.known.subscribe(), Window::new(1, PARALLEL));
        loop {
            let last = self.state().order.last;
            let is_missing = async { drop(known.wait_for(|known| *known > last).await) };
            let received = tokio::select! {
                biased;
                Some(message) = republished.next() => {
                    let number = message.headers.as_ref().and_then(|all| all.get("Nats-Sequence"));
                    let Some(number) = number.and_then(|number| number.as_str().parse().ok()) else { continue };
                    self.hear_of(number);
                    if self.is_sated() { Ok(()) } else { self.accept(number, &message.payload).await }
                }
                () = is_missing => self.fetch(&mut window).await,
            };
            if let Err(error) = received {
                window = Window::new(1, PARALLEL);
                self.state().trouble = Some(error.to_string());
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    /// Notes that the stream has this message.
    pub fn hear_of(&self, number: u64) {
        self.known.send_if_modified(|known| std::mem::replace(known, number.max(*known)) < number);
    }

    fn is_sated(&self) -> bool {
        self.state().order.queued_bytes > QUEUED_MAX
    }

    /// Passes a message on to the loop of the space.
    pub async fn accept(&self, number: u64, message: &[u8]) -> io::Result<()> {
        let new_term = self.state().order.new_term(number, message);
        // Neither under the lock nor on a thread of the runtime, because the disk may hang.
        if let Some(note) = new_term {
            let noted = synod_node::task::blocking(note).await.ok_or(io::ErrorKind::Other)?;
            noted.map_err(|error| io::Error::other(format!("the journal cannot be written: {error}")))?;
        }
        let accepted = {
            let state = &mut *self.state();
            state.is_behind &= number != state.order.last + 1;
            state.order.accept(number, message)
        };
        match accepted {
            Ok(()) => self.nudge(),
            Err(Rejected::Diverged) => return Err(self.lost()),
            Err(Rejected::Foreign) => {
                return Err(self.fatal(&format!(
                    "has a message, number {number}, from another program or a newer Synod; upgrade, and let only nodes publish there"
                )));
            }
        }
        Ok(())
    }

    /// Fetches the next known messages.
    async fn fetch(&self, window: &mut Window) -> io::Result<()> {
        let (from, to, stream) = (self.state().order.last + 1, *self.known.borrow(), self.stream());
        let (stream, begun, to) = (&stream, Instant::now(), to.min(from + window.size as u64 - 1));
        let each = stream::iter(from..=to).map(|number| async move { (number, stream.fetch(number).await) });
        let mut fetched = each.buffered(PARALLEL);
        while let Some((number, message)) = fetched.next().await {
            let Some(message) = message? else {
                // A new leader of the stream may not have found the message yet.
                let is_purged = stream.span().await?.is_some_and(|span| span.first_seq > number);
                let mut state = self.state();
                state.is_behind = is_purged && state.order.last < number;
                return Err(io::Error::other("this node lacks entries that NATS no longer has"));
            };
            if self.is_sated() {
                return Err(io::Error::other("this node cannot store the entries that it has received"));
            }
            self.accept(number, &message).await?;
        }
        window.note(begun.elapsed());
        Ok(())
    }

    /// Ends the node, because the stream lacks what this node has.
    pub fn lost(&self) -> io::Error {
        self.fatal(
            "has lost entries that it had acknowledged, or was replaced; this node still has them: keep its data with `synod cluster leave --removed --keep-tokens --no-start`, and begin another cluster with --log URL/NAME",
        )
    }

    fn fatal(&self, what: &str) -> io::Error {
        let why = format!("space `{}`: the NATS stream {} {what}", self.space, self.stream().name());
        (self.on_fatal)(&why);
        io::Error::other(why)
    }
}
