//! One run of an agent's command.

use super::booking::{Booking, Bookings};
use super::client::{Invocation, Known, Setting};
use super::events::Follower;
use super::meter::Meter;
use super::output::Output;
use super::plan::Plan;
use crate::cli::agents::pending;
use crate::cli::agents::pending::Item;
use crate::cli::agents::worktree::Git;
use crate::cli::common::exit::Failure;
use crate::cli::common::group::{FileLock, Group};
use crate::cli::common::process::stop_requested;
use crate::cli::common::secret::random_token;
use crate::cli::show::time;
use serde_json::Value;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use synod_client::Agent;
use synod_node::task::spawn;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;
use tokio::sync::watch;

/// How long a command may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(10);
/// How long after the end of a command its output may take to arrive.
const OUTPUT: Duration = Duration::from_millis(500);

/// What a running turn and its keeper tell each other. Zero stands for none.
#[derive(Default)]
pub struct Shared {
    /// A UUID for the turn.
    pub session: String,
    /// The process of its command.
    pub pid: AtomicU32,
    /// The task that it has claimed last.
    pub task: AtomicU64,
    /// A task that a person has taken back from it.
    pub taken_back: AtomicU64,
    /// What it may still spend of its share of the budgets for cost.
    pub promised: AtomicU64,
    /// The worktree that the keeper has made for it.
    pub worktree: OnceLock<Git>,
}

impl Shared {
    pub fn new() -> Result<Arc<Shared>, Failure> {
        let hex = random_token()?;
        let session =
            format!("{}-{}-4{}-8{}-{}", &hex[..8], &hex[8..12], &hex[12..15], &hex[15..18], &hex[18..30]);
        Ok(Arc::new(Shared { session, ..Shared::default() }))
    }
}

/// A turn that is about to start.
pub struct Run {
    pub plan: Plan,
    pub slot: usize,
    /// What waits.
    pub items: Vec<Item>,
    pub env: Vec<(&'static str, String)>,
    pub lock: FileLock,
    pub shared: Arc<Shared>,
    /// What is left of the budgets for cost.
    pub left: Option<u64>,
    /// The agent with the token of the turn, and with that of the keeper.
    pub agents: [Agent; 2],
    /// What the agent has to know about earlier turns.
    pub advice: String,
}

/// How a turn has ended.
#[derive(Default)]
pub struct Outcome {
    /// Why it failed.
    pub failure: Option<String>,
    /// Its tokens and their cost.
    pub used: (u64, u64),
    /// The branch to which its work was moved, because its task was taken back.
    pub set_aside: Option<String>,
}

/// Where a turn runs.
struct Site {
    folder: PathBuf,
    /// The worktree, inside a repository.
    git: Option<Git>,
    /// The test command, if branches are landed from there.
    test: Option<String>,
}

impl Run {
    /// Runs the command to its end.
    pub async fn run(
        mut self,
        mut stop: watch::Receiver<bool>,
        bookings: &Bookings,
        follower: &Follower,
    ) -> Outcome {
        let site = tokio::select! {
            site = self.site() => site.map_err(|failure| failure.text),
            () = stop_requested(&mut stop) => Err("interrupted".to_owned()),
        };
        let site = match site {
            Ok(site) => site,
            Err(why) => return Outcome { failure: Some(why), ..Outcome::default() },
        };
        let mut booking = Booking::new(self.agents.clone(), self.plan.price, self.shared.clone());
        let meter = booking.meter.clone();
        let work = async {
            let failure = self.command(&site, &meter, stop).await.err();
            follower.catch_up().await;
            failure
        };
        let mut failure = booking.during(bookings, work).await;
        if let Err(error) = booking.book(true).await {
            failure = Some(format!("budgets lack its last usage: {error}"));
        }
        let set_aside = match (self.shared.taken_back.load(SeqCst), site.git.filter(|_| self.plan.worktree)) {
            (task @ 1.., Some(git)) => git.set_aside(task).await.unwrap_or_else(|why| {
                failure = Some(format!("the work on task {task} stays in its worktree: {}", why.text));
                None
            }),
            _ => None,
        };
        Outcome { failure, used: booking.booked, set_aside }
    }

    fn label(&self) -> String {
        if self.slot == 0 { self.plan.name.clone() } else { format!("{}.{}", self.plan.name, self.slot + 1) }
    }

    async fn site(&mut self) -> Result<Site, Failure> {
        let mut site = Site { folder: self.plan.folder.clone(), git: None, test: None };
        if !self.plan.worktree && self.plan.client.is_none() {
            return Ok(site);
        }
        let mut git = Git::of(&site.folder)?;
        (git.lock, site.test) = (Some(self.lock.clone()), git.setting(synod_client::land::TEST).await);
        if self.plan.worktree {
            let (own, state) = git.for_agent(&self.label()).await?;
            let _ = self.shared.worktree.set(own.clone());
            site.folder = own
                .dir
                .join(site.folder.strip_prefix(&git.dir).unwrap_or("".as_ref()))
                .components()
                .collect();
            (git, self.advice) = (own, std::mem::take(&mut self.advice) + &state);
            if let Some(test) = &site.test {
                self.advice += &format!(
                    "If a task changes files, lock them first, run the tests (`{test}`), commit, and call done with land:true; that lands your branch and unlocks.\n"
                );
            }
        }
        if let Some(client) = self.plan.client {
            if !client.is_set_up(&git.dir) {
                return Err(Failure::usage(format!(
                    "{} has no settings for Synod in {}; {}",
                    client.name,
                    git.dir.display(),
                    client.remedy()
                )));
            }
            if client.needs_root && site.folder != git.dir {
                self.advice += &format!("Work in the folder {}.\n", site.folder.display());
                site.folder = git.dir.clone();
            }
        }
        Ok(Site { git: Some(git), ..site })
    }

    fn invocation(&self, client: &Known, site: &Site, git: &Git, prompt: &str) -> Invocation {
        let mut roots: Vec<_> = [git.dir.clone()].into_iter().chain(git.main_checkout()).collect();
        roots.dedup();
        let git_dirs = [git.common.clone()].into_iter().chain(git.own_dir()).collect();
        let (test, session) = (site.test.as_deref().unwrap_or_default(), &self.shared.session);
        client.invocation(&Setting { roots, git_dirs, test, left: self.left, session, prompt })
    }

    /// An error says why it failed.
    async fn command(
        &self,
        site: &Site,
        meter: &Arc<Mutex<Meter>>,
        mut stop: watch::Receiver<bool>,
    ) -> Result<(), String> {
        let (plan, prompt, program) =
            (&self.plan, prompt(&self.plan, &self.items, &self.advice), &self.plan.command[0]);
        let known = plan
            .client
            .zip(site.git.as_ref())
            .map(|(client, git)| self.invocation(client, site, git, &prompt));
        let Invocation { args, env, has_prompt } = known.unwrap_or_default();
        let mut command =
            Command::new(if program.contains('/') { plan.folder.join(program) } else { program.into() });
        command.args(args).args(&plan.command[1..]).current_dir(&site.folder);
        if let Some(git) = site.git.as_ref().filter(|_| plan.worktree) {
            let own = git.own_code(site.test.as_deref().unwrap_or_default()).await;
            command.envs(own.unwrap_or_else(|_| git.search_paths()));
        }
        command.envs(self.env.clone()).envs(env).env("PWD", &site.folder).env("SYNOD_PROMPT", &prompt);
        command.env(pending::VARIABLE, Value::from_iter(self.items.iter().map(Item::json)).to_string());
        command.stdin(if has_prompt { Stdio::null() } else { Stdio::piped() });
        let mut group = Group::spawn(command.stdout(Stdio::piped()).stderr(Stdio::piped()), &self.lock)
            .map_err(|error| format!("cannot run `{program}`: {error}"))?;
        self.shared.pid.store(group.program.id().unwrap_or(0), SeqCst);
        if let Some(mut stdin) = group.program.stdin.take() {
            spawn(async move { drop(stdin.write_all(prompt.as_bytes()).await) });
        } else if let Ok(mut meter) = meter.lock() {
            meter.follow_copilot(&self.shared.session);
        }
        let output = |is_condensed| Output { label: self.label(), meter: meter.clone(), is_condensed };
        let printed = spawn(output(plan.client.is_some()).read(group.program.stdout.take()));
        spawn(output(false).read(group.program.stderr.take()));
        let timeout = plan.timeout.unwrap_or(Duration::MAX);
        let (has_ended, result) = tokio::select! {
            status = group.program.wait() => (true, status.map_err(|error| error.to_string()).and_then(|status| {
                if status.success() { Ok(()) } else { Err(status.to_string()) }
            })),
            () = tokio::time::sleep(timeout) => (false, Err(format!("timeout of {}", time::span(timeout.as_millis() as u64)))),
            () = stop_requested(&mut stop) => (false, Err("interrupted".to_owned())),
        };
        match (has_ended, plan.client) {
            // Its launcher may have died alone, and its shell commands have groups of their own.
            (_, Some(_)) => group.end_with_descendants(GRACE, self.agents[1].synod().target().pid).await,
            (false, None) => group.end(GRACE).await,
            (true, None) => drop(group),
        }
        // A daemon may keep the pipe open.
        let _ = tokio::time::timeout(OUTPUT, printed).await;
        result
    }
}

fn prompt(plan: &Plan, items: &[Item], advice: &str) -> String {
    // Some clients do not pass $SYNOD_AGENT on to their MCP servers.
    let mut text = format!(
        "{}\n\nYou are the agent `{}`: first call join with this name.\n",
        plan.prompt.trim(),
        plan.name
    );
    if !items.is_empty() {
        text.push_str(&pending::prompt(items));
    }
    text.push_str(advice);
    if !plan.restart {
        text.push_str("Take at most one task, and wait for the locks and replies that it needs. After that, end your turn; you are started again when more comes.\n");
    }
    text.trim_start().to_owned()
}
