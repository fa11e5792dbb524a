//! Passes the events of the space on to the loop.
//!
//! A short turn can end before the events that it has caused arrive.
//! It is judged, and its usage is booked for its task, only when the loop has heard them.

use super::{News, TICK};
use crate::cli::common::json::typed;
use synod_client::verbs::Stamped;
use synod_client::{Error, Space};
use synod_node::task::spawn;
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};
use tokio::sync::oneshot;

const MACHINES: (&str, &str) = ("machine", "agent,mail,queue,lock,auction,ballot,fleet,space");

/// The task that follows the events.
#[derive(Clone)]
pub struct Follower(UnboundedSender<oneshot::Sender<()>>);

impl Follower {
    /// Passes on the events from now on.
    pub async fn start(space: &Space, news: UnboundedSender<News>) -> Result<Follower, Error> {
        let index =
            typed::<Stamped>(space.call("space", "show", &serde_json::json!({})).await?)?.index.to_string();
        let (ask, asked) = mpsc::unbounded_channel();
        spawn(follow(space.clone(), index, news, asked));
        Ok(Follower(ask))
    }

    /// Waits until the loop has heard all events so far, but not for a node that is away.
    pub async fn catch_up(&self) {
        let (tell, heard) = oneshot::channel();
        drop(self.0.send(tell));
        let _ = tokio::time::timeout(TICK * 5, heard).await;
    }
}

async fn follow(
    space: Space,
    index: String,
    news: UnboundedSender<News>,
    mut asked: UnboundedReceiver<oneshot::Sender<()>>,
) {
    let (mut after, mut asker) = (Some(index), None);
    loop {
        let filter = [MACHINES, ("follow", "false")];
        let mut events = space.events(after.as_deref(), &filter[..1 + usize::from(asker.is_some())]);
        let end = loop {
            tokio::select! {
                event = events.next() => match event {
                    Ok(event) => drop(news.send(News::Event(event.json()))),
                    Err(error) => break Err(error),
                },
                Some(tell) = asked.recv(), if asker.is_none() => break Ok(tell),
            }
        };
        after = events.last().filter(|_| !end.as_ref().is_err_and(|it| it.is("gone"))).map(str::to_owned);
        match (end, asker.take()) {
            (Ok(tell), _) => asker = Some(tell),
            (Err(error), Some(tell)) if error.is("complete") => drop(news.send(News::CaughtUp(tell))),
            (Err(_), tell) => {
                drop(tell);
                tokio::time::sleep(TICK).await;
            }
        }
    }
}
