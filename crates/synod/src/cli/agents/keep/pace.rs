//! Limits how often an agent is started, because each turn may cost money.

use super::plan::Plan;
use crate::cli::show::{counted, time};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

const HOUR: Duration = Duration::from_secs(3_600);

/// The recent turns of one agent.
#[derive(Default)]
pub struct Pace {
    /// When the turns of the last hour began.
    starts: VecDeque<Instant>,
    /// Turns in a row that achieved nothing.
    wasted: usize,
    /// When the last of them ended, and why it failed if it did.
    last: Option<(Instant, Option<String>)>,
}

impl Pace {
    /// When the last turn began.
    pub fn last_start(&self) -> Option<Instant> {
        self.starts.back().copied()
    }

    /// A turn begins.
    pub fn started(&mut self, now: Instant) {
        self.starts.push_back(now);
    }

    /// A turn has ended and achieved nothing.
    pub fn wasted(&mut self, now: Instant, failure: Option<String>) {
        (self.wasted, self.last) = (self.wasted + 1, Some((now, failure)));
    }

    /// Ends the pause; the next one is the shortest.
    pub fn reset(&mut self) {
        (self.wasted, self.last) = (0, None);
    }

    /// Why no turn may begin now. News ends the pause of an agent that only left something undone, but not of one that fails.
    pub fn obstacle(&mut self, plan: &Plan, now: Instant, has_news: bool) -> Option<String> {
        self.starts.drain(..self.starts.partition_point(|start| now - *start >= HOUR));
        if self.starts.len() >= plan.turns_per_hour {
            return Some(format!(
                "{} in an hour, the limit of turns-per-hour",
                counted(plan.turns_per_hour, "turn")
            ));
        }
        let (ended, failure) = self.last.as_ref()?;
        let pause = Duration::from_secs(1 << (self.wasted - 1).min(30)).min(plan.pause_max);
        (now - *ended < pause && (failure.is_some() || !has_news)).then(|| {
            let why = failure.as_ref().map(|why| format!(" ({why})")).unwrap_or_default();
            let pause = time::span(pause.as_millis() as u64);
            format!("{} achieved nothing{why}; pause of {pause}", counted(self.wasted, "turn"))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds at which an agent is started whose turns end at once.
    fn starts(turns_per_hour: usize, has_news: bool, failure: Option<&str>) -> Vec<u64> {
        let (mut pace, mut plan, zero) = (Pace::default(), Plan::default(), Instant::now());
        (plan.turns_per_hour, plan.pause_max) = (turns_per_hour, Duration::from_secs(10));
        let starts = (0..10_000).filter(|second| {
            let now = zero + Duration::from_secs(*second);
            let may = pace.obstacle(&plan, now, has_news).is_none();
            if may {
                pace.started(now);
                pace.wasted(now, failure.map(str::to_owned));
            }
            may
        });
        starts.take(7).collect()
    }

    #[test]
    fn pauses_double_up_to_their_limit() {
        assert_eq!(starts(100, false, None), [0, 1, 3, 7, 15, 25, 35]);
        assert_eq!(starts(100, true, Some("exit status: 1")), [0, 1, 3, 7, 15, 25, 35]);
    }

    #[test]
    fn news_ends_a_pause_but_not_the_limit_of_the_hour() {
        assert_eq!(starts(3, true, None), [0, 1, 2, 3_600, 3_601, 3_602, 7_200]);
    }
}
