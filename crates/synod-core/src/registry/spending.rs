//! What commands spend, and which queue, pipeline and task that counts for.

use super::{Command, Machines};
use crate::ids::Serial;
use crate::machine::Machine;
use crate::machines::{fleet, pipeline, queue, topic};
use crate::usage::{LostLease, Of, Place, Places, Spent, Usage};

impl Machines {
    /// Usage in a command of an agent. Reports about work that the agent did not hold are left out.
    pub(crate) fn spending(&self, command: &Command<'_>, agent: Serial) -> Vec<Spent> {
        let of_task = |task, fence, usage: Option<Usage>| {
            let usage = usage?;
            let (late, lease) = (!self.queue.is_held(task, fence, agent), (task, Serial(fence.0), agent));
            (!late || self.queue.has_lost(lease)).then(|| Spent {
                places: self.workplaces(task),
                task: Some(task),
                usage,
                late: late.then_some(lease),
            })
        };
        let of_job = |job, fence, usage: Option<Usage>| {
            let usage = usage?;
            let (late, lease) = (!self.pipeline.is_held(job, fence, agent), (job, Serial(fence.0), agent));
            (!late || self.pipeline.has_lost(lease)).then(|| Spent {
                places: vec![(Place::Pipeline, self.pipeline.pipeline_of_job(job).into())],
                task: None,
                usage,
                late: late.then_some(lease),
            })
        };
        let one = match command {
            Command::Queue(queue::Command::Progress(it)) => of_task(it.task, it.fence, it.usage.0),
            Command::Queue(queue::Command::Finish(it)) => of_task(it.task, it.fence, it.usage),
            Command::Queue(queue::Command::Fail(it)) => of_task(it.task, it.fence, it.usage),
            Command::Queue(queue::Command::Step(it)) => {
                of_task(it.task, it.fence, it.usage).filter(|_| self.queue.is_new_step(it))
            }
            Command::Queue(queue::Command::FinishAll(it)) => {
                let mut seen = std::collections::BTreeSet::new();
                let each = it.tasks.iter().filter(|done| seen.insert(done.task.0));
                return each.filter_map(|done| of_task(done.task, done.fence, done.usage)).collect();
            }
            Command::Pipeline(pipeline::Command::Finish(it)) => of_job(it.job, it.fence, it.usage),
            Command::Pipeline(pipeline::Command::Fail(it)) => of_job(it.job, it.fence, it.usage),
            Command::Fleet(fleet::Command::Spend(it)) => {
                let task = it.task.filter(|task| self.queue.has_worked_on(*task, agent));
                Some(Spent {
                    places: task.map(|task| self.workplaces(task)).unwrap_or_default(),
                    task,
                    usage: it.usage,
                    late: None,
                })
            }
            _ => None,
        };
        one.into_iter().collect()
    }

    /// A lost lease was reported about. Numbers of tasks and jobs differ.
    pub(crate) fn forget_lost(&mut self, lost: LostLease) {
        self.with_queue(|queues| queues.forget_lost(lost));
        self.concerned |= 1 << pipeline::Pipelines::TAG;
        self.pipeline.forget_lost(lost);
    }

    /// The places that a command takes work from, or reports about.
    pub(crate) fn places(&self, command: &Command<'_>) -> Vec<(Of, Box<str>)> {
        match command {
            Command::Queue(queue::Command::Claim(it)) => vec![(Of::Queue, it.queue.into())],
            Command::Queue(queue::Command::Extend(it)) => self.places_of_task(it.task),
            Command::Queue(queue::Command::Progress(it)) => self.places_of_task(it.task),
            Command::Queue(queue::Command::Finish(it)) => self.places_of_task(it.task),
            Command::Queue(queue::Command::Fail(it)) => self.places_of_task(it.task),
            Command::Queue(queue::Command::Step(it)) => self.places_of_task(it.task),
            Command::Queue(queue::Command::Emit(it)) => self.places_of_task(it.task),
            Command::Pipeline(command) => vec![(Of::Pipeline, command.name(&self.pipeline).into())],
            _ => Vec::new(),
        }
    }

    pub(crate) fn places_of_task(&self, task: Serial) -> Vec<(Of, Box<str>)> {
        self.with_payers(self.workplaces(task), Some(task))
    }

    /// The queue of a task, its family and its caller from outside.
    fn workplaces(&self, task: Serial) -> Places {
        let mut places = vec![
            (Place::Queue, self.queue.queue_of(task).into()),
            (Place::Task, self.queue.root_of(task).to_string().into()),
        ];
        if let Some(caller) = self.queue.outsider_of(task) {
            places.extend([(Place::Agent, caller.into()), (Place::Credential, caller.into())]);
        }
        places
    }

    /// Adds the payers of a task, which never change after its push.
    pub(crate) fn with_payers(&self, places: Places, task: Option<Serial>) -> Vec<(Of, Box<str>)> {
        let mut places: Vec<_> = places.into_iter().map(|(place, name)| (place.into(), name)).collect();
        let payers = task.map_or(&[][..], |task| self.queue.payers(task));
        for payer in payers.iter().map(|key| (fleet::kind(key), key.1.clone())) {
            if !places.contains(&payer) {
                places.push(payer);
            }
        }
        places
    }

    /// Changes queues outside of their commands.
    pub(crate) fn with_queue<T>(&mut self, act: impl FnOnce(&mut queue::Queues) -> T) -> T {
        self.concerned |= 1 << queue::Queues::TAG;
        act(&mut self.queue)
    }

    /// After an upgrade: lets all texts and documents keep the blobs that they name.
    pub(crate) fn note_named_blobs(&mut self) {
        use crate::machines::{doc::Docs, text::Texts};
        self.concerned |= 1 << Texts::TAG | 1 << Docs::TAG;
        self.text.note_all_blobs();
        self.doc.note_all_blobs();
    }

    /// Changes the limits of the fleet outside of their commands.
    pub(crate) fn with_fleet<T>(&mut self, act: impl FnOnce(&mut fleet::Fleet) -> T) -> T {
        self.concerned |= 1 << fleet::Fleet::TAG;
        act(&mut self.fleet)
    }

    /// Changes topics outside of their commands.
    pub(crate) fn with_topic<T>(&mut self, act: impl FnOnce(&mut topic::Topics) -> T) -> T {
        self.concerned |= 1 << topic::Topics::TAG;
        act(&mut self.topic)
    }
}
