//! Reports what a turn uses to the node while it runs, so that budgets count it whatever becomes of the turn or of this process.

use super::meter::{Meter, Price};
use super::turn::Shared;
use serde_json::json;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use synod_client::{Agent, Error};
use tokio::sync::{broadcast, mpsc};

/// How often the meter is read.
const TICK: Duration = Duration::from_secs(1);
/// How long usage is held back for the task that the turn is about to claim.
const CLAIM: Duration = Duration::from_secs(30);

/// Asks the running turns to report now. Each drops its copy of the sender when it has.
#[derive(Clone)]
pub struct Bookings(broadcast::Sender<mpsc::Sender<()>>);

impl Default for Bookings {
    fn default() -> Bookings {
        Bookings(broadcast::Sender::new(64))
    }
}

impl Bookings {
    /// Waits until all running turns have reported what they have used so far, but not for a node that is slow. False if none runs.
    pub async fn settle(&self) -> bool {
        let (asked, mut reported) = mpsc::channel(1);
        let any = self.0.send(asked).is_ok();
        let _ = tokio::time::timeout(TICK * 5, reported.recv()).await;
        any
    }
}

/// The usage of one turn.
pub struct Booking {
    pub meter: Arc<Mutex<Meter>>,
    /// The agent with the token of the turn, and with that of the keeper in case the former has ended.
    agents: [Agent; 2],
    price: Option<Price>,
    shared: Arc<Shared>,
    /// Tokens and cost that were reported.
    pub booked: (u64, u64),
    /// A report without an answer, and its request key.
    open: Option<(serde_json::Value, String)>,
}

impl Booking {
    pub fn new(agents: [Agent; 2], price: Option<Price>, shared: Arc<Shared>) -> Booking {
        Booking {
            meter: Arc::new(Mutex::new(Meter::new())),
            agents,
            price,
            shared,
            booked: (0, 0),
            open: None,
        }
    }

    /// Reports while `work` runs.
    pub async fn during<T>(&mut self, bookings: &Bookings, work: impl Future<Output = T>) -> T {
        tokio::select! {
            done = work => done,
            never = self.run(bookings) => never,
        }
    }

    async fn run(&mut self, bookings: &Bookings) -> ! {
        let (begun, mut asked) = (Instant::now(), bookings.0.subscribe());
        loop {
            let _asker = tokio::time::timeout(TICK, asked.recv()).await;
            if self.shared.task.load(SeqCst) > 0 || begun.elapsed() > CLAIM {
                let _ = self.book(false).await;
            }
        }
    }

    /// Reports what is new. It may be dropped, and called again after an error: nothing counts twice.
    pub async fn book(&mut self, is_over: bool) -> Result<(), Error> {
        self.send().await?;
        let read = |mut meter: MutexGuard<'_, Meter>| {
            meter.read_record();
            (meter.used(), meter.cost_comes_last && !is_over)
        };
        let Ok((used, cost_will_come)) = self.meter.lock().map(read) else { return Ok(()) };
        let price = self.price.filter(|_| used.cost == 0 && !cost_will_come);
        let cost = price.map_or(used.cost, |price| price.of(used));
        let now = (used.tokens().max(self.booked.0), cost.max(self.booked.1));
        if now != self.booked {
            let usage = json!({"tokens": now.0 - self.booked.0, "cost": now.1 - self.booked.1});
            let task = Some(self.shared.task.load(SeqCst)).filter(|task| *task > 0);
            let key = format!("usage:{}:{}:{}", self.shared.session, now.0, now.1);
            (self.open, self.booked) = (Some((json!({"usage": usage, "task": task}), key)), now);
        }
        self.send().await
    }

    async fn send(&mut self) -> Result<(), Error> {
        let Some((report, key)) = &self.open else { return Ok(()) };
        match self.agents[0].with_key(key).call("fleet", "spend", report).await {
            Err(Error::Refused(_)) => self.agents[1].with_key(key).call("fleet", "spend", report).await?,
            sent => sent?,
        };
        let rest =
            self.shared.promised.load(SeqCst).saturating_sub(report["usage"]["cost"].as_u64().unwrap_or(0));
        self.shared.promised.store(rest, SeqCst);
        self.open = None;
        Ok(())
    }
}
