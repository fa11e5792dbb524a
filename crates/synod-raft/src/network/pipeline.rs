//! The leader's messages to one follower: several are under way, and a commit travels with the next entry.
//!
//! ```text
//!   openraft ─▶ entries ──────────────────────────────────▶ sent at once, if the window has room ─▶ replies, in order
//!           └─▶ only a commit ─▶ held ─┬─ entries follow ─▶ dropped: they carry it
//!                                      └─ none follow ────▶ sent
//! ```
//!
//! A large message travels alone, because it takes another connection and could be overtaken.

use super::{Appended, Connection, IN_ORDER_BYTES};
use crate::types::{Payload, Types};
use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream, FuturesOrdered, Stream, StreamExt as _};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, StreamAppendError};
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The most messages under way.
const WINDOW: usize = 16;
/// How long a commit waits for the next entry. Followers learn of the last write that much later.
const HOLD: Duration = Duration::from_millis(2);
/// More than the bytes of a message without its entries, and of an entry without its payload.
const OVERHEAD: usize = 256;

type Append = AppendEntriesRequest<Types>;

struct Pipeline<'c, S> {
    to: &'c Connection,
    /// `None` after its end.
    input: Option<S>,
    /// The next message, and until when it waits for one that replaces it.
    next: Option<(Append, Option<Instant>)>,
    /// Each ends with its result, and whether the stream goes on.
    underway: FuturesOrdered<BoxFuture<'c, (Appended, bool)>>,
    /// The newest message must have no other behind it.
    is_alone: bool,
}

/// Sends the messages, and yields their results until one is no success.
pub fn replies<S>(to: &Connection, input: S) -> BoxStream<'_, Appended>
where
    S: Stream<Item = Append> + Send + Unpin + 'static,
{
    let all =
        Pipeline { to, input: Some(input), next: None, underway: FuturesOrdered::new(), is_alone: false };
    Box::pin(stream::unfold(Some(all), |all| async {
        let mut all = all?;
        let (result, goes_on) = all.reply().await?;
        Some((result, goes_on.then_some(all)))
    }))
}

impl<S: Stream<Item = Append> + Unpin> Pipeline<'_, S> {
    async fn reply(&mut self) -> Option<(Appended, bool)> {
        loop {
            if matches!(self.next, Some((_, None))) {
                self.send_if_there_is_room();
            }
            let held = self.next.as_ref().and_then(|(_, until)| *until);
            // Entries that are not read yet form one message later.
            let reads = held.is_some() || self.next.is_none() && self.has_room();
            let input = self.input.as_mut().filter(|_| reads);
            let has_input = input.is_some();
            tokio::select! {
                biased;
                Some(reply) = self.underway.next(), if !self.underway.is_empty() => return Some(reply),
                message = async { input?.next().await }, if has_input => self.take(message, held),
                () = async { sleep_until(held.unwrap_or_else(Instant::now)).await }, if held.is_some() => self.release(),
                else => return None,
            }
        }
    }

    fn take(&mut self, message: Option<Append>, held: Option<Instant>) {
        let Some(message) = message else {
            // A heartbeat or a probe is the only message of its stream, and does not wait.
            self.input = None;
            return self.release();
        };
        let until = message.entries.is_empty().then(|| held.unwrap_or_else(|| Instant::now() + HOLD));
        self.next = Some((message, until));
    }

    fn release(&mut self) {
        self.next.iter_mut().for_each(|(_, until)| *until = None);
    }

    fn has_room(&self) -> bool {
        self.underway.is_empty() || !self.is_alone && self.underway.len() < WINDOW
    }

    fn send_if_there_is_room(&mut self) {
        let to = self.to;
        let contact = to.all.seen.contacts.of(to.id);
        let size = |payload: &Payload| match payload {
            Payload::Normal(proposal) => proposal.0.len() + OVERHEAD,
            Payload::Blank => OVERHEAD,
            Payload::Membership(_) => IN_ORDER_BYTES,
        };
        let entries = self.next.iter().flat_map(|(message, _)| &message.entries);
        let is_large = entries.map(|entry| size(&entry.payload)).sum::<usize>() + OVERHEAD > IN_ORDER_BYTES;
        let is_alone = is_large || !contact.answers;
        let fits = self.underway.is_empty() || !is_alone && self.has_room();
        let Some((message, _)) = self.next.take_if(|_| fits) else { return };
        self.is_alone = is_alone;
        let before = message.prev_log_id;
        let last = message.entries.last().map(|entry| entry.log_id).or(before);
        self.underway.push_back(Box::pin(async move {
            match to.append(message).await {
                Ok(AppendEntriesResponse::Success) => (Ok(Ok(last)), true),
                Ok(AppendEntriesResponse::PartialSuccess(upto)) => (Ok(Ok(upto)), upto == last),
                Ok(AppendEntriesResponse::HigherVote(vote)) => {
                    (Ok(Err(StreamAppendError::HigherVote(vote))), false)
                }
                Ok(AppendEntriesResponse::Conflict) => match before {
                    Some(before) => (Ok(Err(StreamAppendError::Conflict(before))), false),
                    None => (Err(super::unreachable("the member refused the first entry").into()), false),
                },
                Err(error) => (Err(error), false),
            }
        }));
    }
}
