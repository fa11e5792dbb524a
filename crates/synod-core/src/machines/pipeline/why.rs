//! `pipeline.why`: the reasons for the state of an item or a job, and what happens next.

use super::*;
use crate::ids::NUMBER_MAX;
use crate::owner::quoted;
use crate::reasons;

/// How many jobs of an item are described one by one.
const DESCRIBED_MAX: usize = 10;

/// Sentences that explain a state, and the next deadline.
#[derive(Default)]
struct Reasons {
    because: Vec<Box<str>>,
    next: Millis,
}

impl Reasons {
    fn add(&mut self, sentence: String) {
        self.because.push(sentence.into());
    }

    /// Notes a deadline; the earliest counts.
    fn deadline(&mut self, at: Millis) {
        if at.0 > 0 && at.0 < NUMBER_MAX && (self.next.0 == 0 || at < self.next) {
            self.next = at;
        }
    }
}

impl Pipelines {
    pub(super) fn why(&self, view: &View<'_>, &Why { id }: &Why) -> Result<Because, Refusal> {
        let mut reasons = Reasons::default();
        let state = match (self.tables.items.get(id), self.tables.jobs.get(id)) {
            (Some(row), _) => {
                self.why_item(view, id, row, &mut reasons);
                row.state.word()
            }
            (None, Some(row)) => {
                self.why_job(view, id, row, "it", &mut reasons);
                row.state.word()
            }
            (None, None) => return Err(self.no_job(Serial(0), id)),
        };
        Ok(Because { state: state.into(), because: reasons.because, next: reasons.next })
    }

    fn why_item(&self, view: &View<'_>, item: Serial, row: &ItemRow, reasons: &mut Reasons) {
        let pipeline = self.pipeline_name(row.pipeline);
        reasons.add(match row.state {
            ItemState::Running => format!(
                "started in `{pipeline}`, version {}, at {}; {} of its {} jobs are waiting, ready or leased",
                row.version,
                view.clock(row.started),
                row.open,
                row.size
            ),
            ItemState::Stalled => format!(
                "stalled since {}: only dead letters are left ({}); retry them with `synod pipeline retry {item}`, or skip them with `synod pipeline skip JOB`",
                view.clock(row.at),
                row.dead
            ),
            ItemState::Done => format!("done since {}, after {} jobs", view.clock(row.at), row.size),
            ItemState::Failed => format!(
                "failed at {} because of a dead letter; retry it with `synod pipeline retry {item}`",
                view.clock(row.at)
            ),
            ItemState::Cancelled => format!(
                "cancelled at {}; retry it with `synod pipeline retry {item}`",
                view.clock(row.at)
            ),
        });
        let described = |job: &JobRow| match job.state {
            JobState::Dead => !job.passed,
            state => state.open() || state == JobState::Gathering,
        };
        let jobs = self.jobs_of(item).filter_map(|job| Some((job, self.tables.jobs.get(job)?)));
        let mut jobs = jobs.filter(|(_, row)| described(row));
        for (job, row) in jobs.by_ref().take(DESCRIBED_MAX) {
            let subject = format!("job {job} of `{}`", self.stage_name(row.stage));
            self.why_job(view, job, row, &subject, reasons);
        }
        let more = jobs.count();
        if more > 0 {
            reasons.add(format!("{more} more jobs are not over; list all with `synod pipeline show {item}`"));
        }
    }

    fn why_job(&self, view: &View<'_>, job: Serial, row: &JobRow, subject: &str, reasons: &mut Reasons) {
        match row.state {
            JobState::Gathering => self.why_gathering(row, subject, reasons),
            JobState::Waiting => {
                reasons.add(format!("{subject} is tried again at {}", view.clock(row.at)));
                reasons.deadline(row.at);
            }
            JobState::Ready => {
                self.why_ready(row, subject, reasons);
                let failing = self.tables.breakers.sentences(row.stage, view.moment.time, view.settings);
                failing.into_iter().for_each(|sentence| reasons.add(sentence));
            }
            JobState::Leased => self.why_leased(view, job, row, subject, reasons),
            JobState::Done => reasons.add(format!("{subject} was finished at {}", view.clock(row.at))),
            JobState::Dead if row.passed => reasons.add(format!(
                "{subject} died at {} and was skipped; item {} continued without it",
                view.clock(row.at),
                row.item
            )),
            JobState::Dead => {
                let max = self.tables.stages.get(row.stage).and_then(|stage| stage.attempts_max);
                let max = max.map_or(view.settings.attempts_max, u64::from);
                reasons.add(format!(
                    "{subject} died at {} after {} of {max} attempts; retry it with `synod pipeline retry {}`, or skip it with `synod pipeline skip {job}`",
                    view.clock(row.at),
                    row.attempts,
                    row.item
                ));
            }
            JobState::Skipped => {
                reasons.add(format!("{subject} was skipped because all its inputs were skipped"))
            }
            JobState::Cancelled => reasons.add(format!(
                "{subject} was cancelled with item {} at {}",
                row.item,
                view.clock(row.at)
            )),
        }
        if let Some(last) = self.history(job).last() {
            reasons.add(format!(
                "attempt {} by `{}` ended at {}: {}",
                last.attempt,
                last.agent,
                view.clock(last.at),
                quoted(&reasons::shown(&last.reason))
            ));
        }
    }

    fn why_gathering(&self, row: &JobRow, subject: &str, reasons: &mut Reasons) {
        let from: Vec<String> = self
            .node(row.item, row.node)
            .into_iter()
            .flat_map(|node| &node.from)
            .filter_map(|at| Some(format!("`{}`", self.stage_name(self.node(row.item, *at)?.stage))))
            .collect();
        let all = row.inputs + row.missing + row.awaited;
        reasons.add(format!(
            "{subject} waits for {} of its {all} inputs from {}; {} have arrived and {} were skipped",
            row.awaited,
            from.join(", "),
            row.inputs,
            row.missing
        ));
    }

    fn why_ready(&self, row: &JobRow, subject: &str, reasons: &mut Reasons) {
        let Some(stage) = self.tables.stages.get(row.stage) else { return };
        let (name, pipeline) = (&stage.name, self.pipeline_name(stage.pipeline));
        if self.tables.pipelines.get(stage.pipeline).is_some_and(|row| row.paused) {
            reasons.add(format!(
                "{subject} is ready, but `{pipeline}` is paused; resume it with `synod pipeline resume {pipeline}`"
            ));
        } else if stage.paused {
            reasons.add(format!("{subject} is ready, but stage `{name}` is paused; resume it with `synod pipeline resume {pipeline} {name}`"));
        } else if let Some(max) = stage.concurrency_max
            && self.leased_count(row.stage) >= max as u64
        {
            reasons.add(format!(
                "{subject} waits for a free slot: `{name}` allows {max} leased jobs at a time, and all are in use"
            ));
        } else if let Some(capability) = &stage.capability_name {
            reasons.add(format!(
                "{subject} waits for an agent with the capability `{capability}`; list them with `synod agent list --capability {capability}`"
            ));
        } else {
            reasons.add(format!("{subject} is ready; take it with `synod pipeline take {pipeline} {name}`"));
        }
    }

    fn why_leased(&self, view: &View<'_>, job: Serial, row: &JobRow, subject: &str, reasons: &mut Reasons) {
        let Some(lease) = self.tables.leases.get(job) else { return };
        let holder = self.tables.holders.get(job).map_or("", |name| name);
        let end = match lease.session {
            Some(session) => format!("as long as session {session} lasts"),
            None => format!("until {} unless extended", view.clock(lease.until)),
        };
        reasons.add(format!(
            "{subject} has been leased to `{holder}` since {} under fence {}, {end}",
            view.clock(row.taken),
            lease.fence
        ));
        reasons.deadline(lease.until);
        if let Some(at) = lease.timeout_at {
            reasons
                .add(format!("this attempt times out at {}, even if the lease is extended", view.clock(at)));
            reasons.deadline(at);
        }
    }
}
