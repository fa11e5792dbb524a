//! Schedules: carry out commands at given times.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use serde_json::json;
//! use synod_client::When;
//! let push = json!({"queue.push": {"queue": "nightly", "body": {"n": 1}}});
//! let when = When::cron("0 2 * * *", "Europe/Berlin");
//! // Safe to repeat at every start: no run is lost or doubled.
//! heron.schedule().set("nightly", &when, &[push]).await?;
//! # Ok(())
//! # }
//! ```

use crate::error::Error;
use crate::verbs::handles::Schedules;
use crate::verbs::{self, schedule};
use serde_json::{Value, json};

/// The times at which a schedule runs, and what happens to missed runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct When {
    fields: Value,
}

impl When {
    /// Runs by a cron expression in a time zone, such as `0 2 * * *` in `Europe/Berlin`.
    pub fn cron(expression: &str, zone: &str) -> When {
        When { fields: json!({"cron": expression, "zone": zone}) }
    }

    /// Runs every `every_ms` milliseconds.
    pub fn every(every_ms: u64) -> When {
        When { fields: json!({"every_ms": every_ms}) }
    }

    /// Runs once, at a time in milliseconds since 1970.
    pub fn at(at: u64) -> When {
        When { fields: json!({"once_at": at}) }
    }

    /// Skips missed runs. A run that is more than `late_ms` late counts as missed.
    #[must_use]
    pub fn skip_missed(self, late_ms: u64) -> When {
        self.with("missed", "skip".into()).with("late_ms", late_ms.into())
    }

    /// Carries out missed runs one by one.
    #[must_use]
    pub fn fire_missed(self) -> When {
        self.with("missed", "all".into())
    }

    /// Runs only between `start` and `end`, in milliseconds since 1970.
    #[must_use]
    pub fn between(self, start: u64, end: u64) -> When {
        self.with("start", start.into()).with("end", end.into())
    }

    fn with(mut self, name: &str, value: Value) -> When {
        self.fields[name] = value;
        self
    }
}

/// The state of a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// The state: `running`, `paused` or `over`.
    pub state: String,
    /// The next runs, in milliseconds since 1970.
    pub next: Vec<u64>,
    /// How many runs there were.
    pub fired: u64,
    /// How many runs were refused.
    pub refused: u64,
    /// The whole reply of `schedule.show`.
    pub shown: Value,
}

impl Schedules<'_> {
    /// Creates or replaces a schedule and returns its next run; `None` when it is paused or over. Each command is `{"machine.verb": {…}}`.
    pub async fn set(&self, schedule: &str, when: &When, commands: &[Value]) -> Result<Option<u64>, Error> {
        let mut body = when.fields.clone();
        body["schedule"] = schedule.into();
        body["commands"] = commands.into();
        Ok(verbs::read::<schedule::SetReply>(self.space.call("schedule", "set", &body).await?)?.next)
    }

    /// Returns a schedule with its next `count` runs, at most 100.
    pub async fn show(&self, schedule: &str, count: u64) -> Result<Schedule, Error> {
        let shown = self.space.ask(&schedule::Show { schedule: schedule.into(), count: Some(count) }).await?;
        let schedule::ShowReply { state, next, fired, refused, .. } = verbs::read(shown.clone())?;
        Ok(Schedule { state, next: next.iter().map(|tick| tick.at).collect(), fired, refused, shown })
    }
}
