//! Decides when one agent runs, and reports why it sleeps.
//!
//! A coding agent needs seconds from its start to its first call. In that time its task still waits, but must not wake the next agent.
//! So each turn is *expected* to take one task, and the mail, awards and ballots that it was started for; only what is left starts another turn.

use super::home::Home;
use super::pace::Pace;
use super::plan::{PRICE, Plan};
use super::running::{self, Turn};
use super::share::{Slots, share};
use super::token::OwnToken;
use super::turn::{Outcome, Run, Shared};
use super::{Context, News};
use crate::cli::agents::credential::Issuer;
use crate::cli::agents::pending;
use crate::cli::agents::pending::{Item, Pending};
use crate::cli::common::exit::Failure;
use crate::cli::common::group::FileLock;
use crate::cli::common::json::typed;
use crate::cli::common::process;
use crate::cli::common::session::Session;
use crate::cli::show::{self, time};
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, Instant};
use synod_client::verbs::space::Me;
use synod_client::verbs::{agent, lock};
use synod_client::{Join, Space};
use synod_core::machines::amount;
use synod_node::task::spawn;
use tokio::sync::watch;

/// How long the agent counts as present after the keeper has died.
const SESSION_MS: u64 = 30_000;
/// How the instance of a keeper's session begins.
const KEEPER: &str = "keep:";
/// How long the turns of a killed keeper may take to end.
const TAKEOVER: Duration = Duration::from_secs(5);
/// If a turn has claimed no task after this long, another agent is woken for it.
const CLAIM: Duration = Duration::from_secs(60);
/// A long-running agent that has run this long is started again without a pause.
const STABLE: Duration = Duration::from_secs(60);
/// Why an agent sleeps after a person has ended the keeper's token for it.
const REVOKED: &str = "its token was revoked or replaced; restart `synod keep` to make a new one";
/// The events that show that an agent has dealt with something.
const ACHIEVEMENTS: [&str; 8] = [
    "mail.read",
    "queue.finished",
    "queue.parked",
    "ballot.cast",
    "auction.propose",
    "auction.refuse",
    "auction.inform-done",
    "auction.inform-result",
];

/// Something that a running turn is expected to take.
#[derive(Clone, PartialEq, Eq)]
pub enum Expected {
    /// One task of a queue, among those for these capabilities.
    Task { queue: String, capabilities: Vec<String> },
    /// Everything of one kind that waits for an agent.
    All { agent: String, kind: String },
}

/// An agent that this process looks after.
#[derive(Default)]
pub struct Kept {
    pub plan: Plan,
    /// It was removed from the fleet file, and only finishes its turns.
    pub retired: bool,
    lock: Option<FileLock>,
    session: Option<Session>,
    token: OwnToken,
    turns: Vec<Turn>,
    pace: Pace,
    /// The highest number of a message, award or ballot that it was started for.
    newest: u64,
    /// The names of the lock that it last waited for and did not get.
    wanted: Option<Vec<String>>,
    /// Whether the token is limited to prefixes, and so does not see all events.
    confined: bool,
    /// For such a token: what waited before the last turn, if that ended well.
    before: Option<Vec<Item>>,
    /// Tasks that one of several turns has claimed, until it is known which.
    claims: Vec<u64>,
    /// What is left of the budgets for cost.
    left: Option<u64>,
    /// What the next turn has to know.
    advice: String,
    /// The last report or complaint.
    reported: String,
}

impl Kept {
    pub fn new(plan: Plan) -> Kept {
        Kept { plan, ..Kept::default() }
    }

    pub fn is_running(&self) -> bool {
        !self.turns.is_empty()
    }

    pub fn last_start(&self) -> Option<Instant> {
        self.pace.last_start()
    }

    /// What its turns are expected to take.
    pub fn expected(&self) -> impl Iterator<Item = Expected> {
        self.turns.iter().flat_map(|turn| {
            let holds =
                |what: &&Expected| matches!(what, Expected::All { .. }) || turn.since.elapsed() < CLAIM;
            turn.expected.iter().filter(holds).cloned()
        })
    }

    /// A service such as the lander would keep its share for good, and spend nothing.
    fn takes_a_share(&self) -> bool {
        !self.plan.restart || self.plan.client.is_some()
    }

    pub fn slots(&self) -> Slots {
        if !self.takes_a_share() {
            return Slots { agents: 1, ..Slots::default() };
        }
        let promised = self.turns.iter().map(|turn| turn.shared.promised.load(SeqCst)).sum();
        Slots { agents: 1, free: self.plan.slots.saturating_sub(self.turns.len()) as u64, promised }
    }

    /// Ends its turns.
    pub fn interrupt(&self) {
        self.turns.iter().for_each(Turn::interrupt);
    }

    /// Takes a new plan; none if the agent was removed. A turn may finish, but a long-running agent would never do so.
    pub fn replan(&mut self, plan: Option<Plan>) {
        self.retired = plan.is_none();
        if self.plan.restart && plan.as_ref() != Some(&self.plan) {
            self.interrupt();
        }
        if let Some(plan) = plan.filter(|plan| *plan != self.plan) {
            self.session.take_if(|_| plan.capabilities != self.plan.capabilities);
            self.plan = plan;
            self.pace.reset();
        }
    }

    /// Takes over from a keeper that was killed, and joins.
    pub async fn begin(&mut self, context: &Context) -> Result<(), Failure> {
        let since = Instant::now();
        while self.lock(context).is_err() && since.elapsed() < TAKEOVER {
            tokio::time::sleep(super::CALM).await;
        }
        self.lock(context)?;
        self.join(context).await
    }

    /// Makes this process the only keeper of the agent on this machine.
    fn lock(&mut self, Context { place, .. }: &Context) -> Result<FileLock, Failure> {
        let name = &self.plan.name;
        if self.lock.is_none() {
            let hash = blake3::hash(format!("{}\0{name}", place.space).as_bytes()).to_hex();
            self.lock = FileLock::take(&place.options.data_dir().join("keep").join(&hash[..32]))?;
        }
        let taken = || {
            Failure::refused(format!(
                "another `synod keep` looks after `{name}`; stop it, or use another name"
            ))
        };
        self.lock.clone().ok_or_else(taken)
    }

    async fn join(&mut self, Context { space, place, .. }: &Context) -> Result<(), Failure> {
        if self.session.as_ref().is_none_or(Session::has_ended) {
            // Containers may have the same name, and turns have a data directory of their own.
            let locks = place.options.data_dir().join("keep").canonicalize()?;
            let hash = blake3::hash(locks.as_os_str().as_encoded_bytes()).to_hex();
            let instance = format!("{KEEPER}{}:{}", process::host(), &hash[..8]);
            self.check_alone(space, &instance).await?;
            let join = Join {
                name: Some(self.plan.name.clone()),
                instance: Some(instance.clone()),
                capabilities: self.plan.capabilities.clone(),
                ttl_ms: Some(SESSION_MS),
                ..Join::default()
            };
            let session = Session::open(space, join).await?;
            // Two may have joined at once.
            if let Err(failure) = self.check_alone(space, &instance).await {
                session.close().await;
                return Err(failure);
            }
            self.confined = !space.send(&Me {}).await?.prefixes.is_empty();
            (self.session, self.reported) = (Some(session), String::new());
        }
        Ok(())
    }

    /// Refuses if the oldest session of a keeper is that of another one, and then ends the turns of this one.
    async fn check_alone(&self, space: &Space, instance: &str) -> Result<(), Failure> {
        let sessions = match space.send(&agent::Show { agent: self.plan.name.clone() }).await {
            Err(error) if error.is("not_found") => return Ok(()),
            shown => shown?.sessions,
        };
        let first = sessions.iter().filter(|it| it.instance.starts_with(KEEPER)).min_by_key(|it| it.session);
        let Some(other) = first.filter(|it| it.instance != instance) else { return Ok(()) };
        self.interrupt();
        Err(Failure::refused(format!(
            "another `synod keep` looks after `{}` on {}; stop it, wait 35s if it was killed, or use another name",
            self.plan.name,
            show::harmless(other.instance.split(':').nth(1).unwrap_or_default())
        )))
    }

    pub async fn leave(mut self, issuer: Option<Arc<Issuer>>) {
        if let Some(issuer) = issuer {
            self.token.end(&issuer).await;
        }
        if let Some(session) = self.session {
            session.close().await;
        }
    }

    /// Starts the turns that are due, and adds what they will take to `expected`.
    pub async fn look(
        &mut self,
        context: &Context,
        expected: &mut Vec<Expected>,
        others: Slots,
    ) -> Result<(), Failure> {
        let lock = self.lock(context)?;
        self.join(context).await?;
        self.tend_token(context).await?;
        self.assign_claims(context).await;
        let Pending { mut items, stop, recalled, mut cost_left } = self.pending(context).await?;
        self.left = cost_left.least;
        if let Some(why) = self.plan.lacks_cost().filter(|_| self.left.is_some()) {
            self.warn_of_cost(context, &why);
        }
        items.extend(self.free_lock(context).await);
        items.retain(|item| self.plan.wake_for.contains(&item.kind));
        if self.before.take().is_some_and(|before| before != items) {
            self.pace.reset();
        }
        if recalled {
            self.interrupt();
        }
        let mut obstacle = stop;
        while obstacle.is_none() && !self.retired && self.turns.len() < self.plan.slots {
            let left = if self.plan.restart { Vec::new() } else { self.left(&items, expected) };
            if left.is_empty() && !self.plan.restart {
                break;
            }
            let newest = items
                .iter()
                .filter(|item| !item.is_tasks())
                .fold(self.newest, |max, item| max.max(item.newest));
            obstacle = self.pace.obstacle(&self.plan, Instant::now(), newest > self.newest);
            // The turn that has just made this work ready may have used up a budget.
            if obstacle.is_none() && context.bookings.settle().await {
                Pending { stop: obstacle, cost_left, .. } = self.pending(context).await?;
            }
            self.left =
                share(cost_left, self.slots(), self.slots() + others).filter(|_| self.takes_a_share());
            if obstacle.is_none() && self.left == Some(0) {
                obstacle = Some("running turns have the rest of the budget".into());
            }
            if obstacle.is_none() {
                let home = self.home(context).await?;
                if self.token.is_revoked {
                    break;
                }
                self.newest = newest;
                expected.extend_from_slice(&left);
                self.start(context, items.clone(), left, lock.clone(), home)?;
            }
        }
        self.report(context, self.token.is_revoked.then(|| REVOKED.to_owned()).or(obstacle)).await
    }

    async fn pending(&self, context: &Context) -> Result<Pending, Failure> {
        Ok(Pending::of(&context.space, &self.plan.name, &self.plan.queues).await?)
    }

    /// Finds out which of several turns has claimed which task.
    pub async fn assign_claims(&mut self, context: &Context) {
        for task in std::mem::take(&mut self.claims) {
            if let Some(turn) = running::holder(&context.space, &mut self.turns, task).await {
                turn.claimed(task);
            }
        }
    }

    /// Ends the token after the last turn, and ends turns that must not go on with theirs.
    async fn tend_token(&mut self, context: &Context) -> Result<(), Failure> {
        let Some(issuer) = &context.issuer else { return Ok(()) };
        if !self.is_running() {
            self.token.end(issuer).await;
            return Ok(());
        }
        self.token.check(issuer, &self.plan).await?;
        if self.token.is_revoked {
            self.interrupt();
        }
        Ok(())
    }

    /// The data directory of a turn that starts now; `None` for that of the keeper.
    async fn home(&mut self, context: &Context) -> Result<Option<Home>, Failure> {
        let Context { place, issuer, is_admin, .. } = context;
        let token = match issuer.as_ref().filter(|_| !self.plan.admin) {
            Some(issuer) => self.token.issue(issuer, &self.plan).await?,
            None => place.options.token.clone().filter(|_| !is_admin),
        };
        token.map(|token| Home::new(place, &token)).transpose()
    }

    /// The lock that the agent waited for when its turn ended, if it is free now.
    async fn free_lock(&self, context: &Context) -> Option<Item> {
        let names = self.wanted.as_ref().filter(|_| !self.is_running())?;
        for name in names {
            let touching = lock::List { touching: Some(name.clone()), ..Default::default() };
            if context.space.send(&touching).await.ok()?.locks.iter().any(|lock| lock.agent != self.plan.name)
            {
                return None;
            }
        }
        Some(Item::lock(names))
    }

    /// What another turn would take.
    fn left(&self, items: &[Item], expected: &[Expected]) -> Vec<Expected> {
        let (tasks, others): (Vec<&Item>, Vec<&Item>) = items.iter().partition(|item| item.is_tasks());
        let task = tasks.iter().find_map(|Item { name, .. }| {
            let task = Expected::Task { queue: name.clone(), capabilities: self.plan.capabilities.clone() };
            let ready: usize = tasks.iter().filter(|item| item.name == *name).map(|item| item.count).sum();
            (expected.iter().filter(|other| **other == task).count() < ready).then_some(task)
        });
        let others = others
            .iter()
            .map(|item| Expected::All { agent: self.plan.name.clone(), kind: item.kind.clone() });
        others.filter(|all| !expected.contains(all)).chain(task).collect()
    }

    fn start(
        &mut self,
        context: &Context,
        items: Vec<Item>,
        expected: Vec<Expected>,
        lock: FileLock,
        home: Option<Home>,
    ) -> Result<(), Failure> {
        let slot =
            (0..self.plan.slots).find(|slot| self.turns.iter().all(|turn| turn.slot != *slot)).unwrap_or(0);
        let mut place =
            home.as_ref().map_or_else(|| context.place.clone(), |home| home.place(&context.place));
        if self.plan.admin {
            // `synod mcp` uses the owner's token only if it is given.
            place.options.token = Some(context.space.synod().target().token.clone());
        }
        let agents = [place.space()?, context.space.clone()].map(|space| space.agent(&self.plan.name));
        let ((stop, stopped), since, shared) = (watch::channel(false), Instant::now(), Shared::new()?);
        shared.promised.store(self.left.unwrap_or(0), SeqCst);
        self.print(context, "started", &self.cause(&items));
        self.pace.started(since);
        self.wanted.take_if(|_| items.iter().any(|item| item.kind == "lock"));
        self.turns.push(Turn {
            slot,
            since,
            items: items.clone(),
            expected,
            achieved: false,
            has_called: false,
            stop,
            shared: shared.clone(),
            tasks: Vec::new(),
            lost: None,
        });
        let (plan, advice, news) =
            (self.plan.clone(), std::mem::take(&mut self.advice), context.news.clone());
        let (name, mut env) = (plan.name.clone(), place.env(&plan.name));
        env.extend(self.left.map(|left| ("SYNOD_COST_LEFT", left.to_string())));
        let run = Run { plan, slot, items, env, lock, shared, left: self.left, agents, advice };
        let (bookings, follower) = (context.bookings.clone(), context.follower.clone());
        spawn(async move {
            let outcome = run.run(stopped, &bookings, &follower).await;
            drop(home);
            let _ = news.send(News::Ended(name, slot, outcome));
        });
        Ok(())
    }

    /// Says that a budget for cost does not count the turns of this agent, once for each reason.
    fn warn_of_cost(&self, context: &Context, why: &str) {
        if context.warned.borrow_mut().insert(why.to_owned()) {
            show::note(show::harmless(&format!(
                "the budget for cost cannot be enforced for `{}`: {why}",
                self.plan.name
            )));
        }
    }

    fn cause(&self, items: &[Item]) -> String {
        if self.plan.restart { "it always runs".to_owned() } else { pending::summary(items) }
    }

    /// Takes note of news, if they concern this agent.
    pub fn hear(&mut self, context: &Context, news: &News) {
        match news {
            News::Event(event) => self.observe(event),
            News::Ended(name, slot, outcome) if *name == self.plan.name => {
                self.judge(context, *slot, outcome)
            }
            News::Ended(..) | News::CaughtUp(_) => {}
        }
    }

    fn observe(&mut self, event: &Value) {
        let is_named =
            |agent: Option<&str>| agent.and_then(|handle| handle.split('@').next()) == Some(&self.plan.name);
        let name = event["type"].as_str().unwrap_or_default().trim_start_matches("synod.");
        let (task, is_own) = (event["data"]["task"].as_u64().unwrap_or(0), is_named(event["agent"].as_str()));
        // A long-running agent has many tasks, and learns of their loss by itself.
        if !self.plan.restart {
            self.turns.iter_mut().for_each(|turn| turn.observe(name, task, is_own));
        }
        if !is_named(event["data"]["agent"].as_str().or(event["agent"].as_str())) {
            return;
        }
        let has_joined = name == "agent.joined"
            && !event["data"]["instance"].as_str().is_some_and(|it| it.starts_with(KEEPER));
        self.turns.iter_mut().for_each(|turn| turn.has_called |= has_joined || name == "queue.claimed");
        let names = || typed(event["data"]["names"].clone()).ok();
        match name {
            "lock.blocked" => self.wanted = names(),
            "lock.acquired" if self.wanted == names() => self.wanted = None,
            "queue.claimed" => {
                let is_task = |what: &mut Expected| matches!(what, Expected::Task { .. });
                self.turns.iter_mut().find_map(|turn| turn.expected.pop_if(is_task));
                match &mut self.turns[..] {
                    [] => {}
                    [turn] => turn.claimed(task),
                    _ => self.claims.push(task),
                }
            }
            name if ACHIEVEMENTS.contains(&name) => {
                self.turns.iter_mut().for_each(|turn| turn.achieved = true);
                self.pace.reset();
            }
            _ => {}
        }
    }

    fn judge(&mut self, context: &Context, slot: usize, outcome: &Outcome) {
        let Some(at) = self.turns.iter().position(|turn| turn.slot == slot) else { return };
        let turn = self.turns.remove(at);
        let (took, mut failure) = (turn.since.elapsed(), outcome.failure.clone());
        if let Some(client) =
            self.plan.client.filter(|_| failure.is_none() && !turn.has_called && !self.confined)
        {
            failure =
                Some(format!("it never joined; if {} lacks Synod's tools, {}", client.name, client.remedy()));
        }
        let mut told = vec![format!("after {}", time::span(took.as_millis() as u64))];
        let (tokens, cost) = outcome.used;
        told.extend(
            [("tokens", tokens), ("cost", cost)]
                .into_iter()
                .filter(|(_, used)| *used > 0)
                .map(|(of, used)| amount(of, used)),
        );
        told.extend(
            turn.lost.map(|task| format!("it has lost task {task}")).into_iter().chain(failure.clone()),
        );
        if let Some((task, branch)) = turn.lost.zip(outcome.set_aside.as_ref()) {
            told.push(format!("its work is on the branch {branch}"));
            self.advice = format!(
                "Task {task} was taken back from you. Only if you get it again, go on with your work on the branch {branch}.\n"
            );
        }
        self.print(context, "ended", &told.join(", "));
        if tokens > 0
            && cost == 0
            && self.left.is_some()
            && self.plan.price.is_none()
            && self.plan.lacks_cost().is_none()
        {
            self.warn_of_cost(context, &format!("a turn has reported tokens but no cost; {PRICE}"));
        }
        if self.plan.restart && took >= STABLE {
            self.pace.reset();
        } else if !turn.achieved && !turn.was_stopped() {
            self.before = Some(turn.items).filter(|_| self.confined && failure.is_none());
            self.pace.wasted(Instant::now(), failure);
        }
    }

    /// Tells the node, for `synod top`, if the agent's state has changed.
    async fn report(&mut self, context: &Context, obstacle: Option<String>) -> Result<(), Failure> {
        let cause = self.turns.last().map(|turn| self.cause(&turn.items));
        let is_blocked = cause.is_none() && obstacle.is_some();
        let why = cause.or(obstacle).unwrap_or_else(|| "nothing waits".to_owned());
        if let Some(session) = self.session.as_ref().filter(|_| why != self.reported) {
            let mut report = json!({"why": show::within(&why, 500), "asleep": !self.is_running()});
            if is_blocked {
                report["blocked"] = true.into();
            }
            session.call("agent", "report", &report).await?;
            if !self.is_running() {
                self.print(context, "asleep", &why);
            }
            self.reported = why;
        }
        Ok(())
    }

    /// Prints an error, unless it is the same as before.
    pub fn complain(&mut self, context: &Context, error: &str) {
        if self.reported != error {
            self.print(context, "waiting", error);
            self.reported = error.to_owned();
        }
    }

    /// Prints one line about the agent.
    pub fn print(&self, context: &Context, event: &str, detail: &str) {
        context.place.log(("agent", &self.plan.name), event, detail);
    }
}
