//! The repository, agent, space and node of a hook.
//!
//! The agent is, in this order: `--as`; the agent of the session file of the event's chat; that of the client's session file in this repository; `$SYNOD_AGENT`; the only session file of this worktree.
//! Without an agent, every lock counts as another agent's.
//!
//! A client may have several repositories open. Each file is checked in the space of its own repository.

use super::event::Event;
use super::locks::{self, Lock, Me};
use crate::cli::common::args::Typed;
use crate::cli::common::exit::Failure;
use crate::cli::common::place::Place;
use clap::ArgMatches;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use synod_client::repository::Repository;
use synod_client::seat::{self, Seat};
use synod_client::{Error, Space, Synod};

/// How long to wait for a node that is away; the client waits for this hook.
const PATIENCE: Duration = Duration::from_millis(250);
/// Time limit of one query.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The context of a hook call.
#[derive(Clone, Debug)]
pub struct Context {
    place: Place,
    /// The client's working directory.
    pub here: PathBuf,
    /// The root of the worktree, or the working directory outside of one.
    pub root: PathBuf,
    repository: Option<Repository>,
    /// Whether `--as` was given.
    said_as: bool,
    /// Whether `--space` was given.
    said_space: bool,
    /// The client's id of the chat.
    chat: Option<String>,
    me: Me,
    /// Other agents with a session file in this worktree.
    pub neighbours: Vec<String>,
    /// Whether to refuse if the node cannot be queried.
    pub strict: bool,
    /// Whether an edit requires a lock of the agent.
    pub require_lock: bool,
}

impl Context {
    /// Reads the command line, the environment, the event and the session files.
    pub fn new(matches: &ArgMatches, event: Option<&Event>) -> Result<Context, Failure> {
        let mut place = Place::new(matches)?;
        if matches.word("patience").is_none() {
            place.options.patience = PATIENCE;
        }
        place.options.timeout = TIMEOUT;
        let cwd = std::env::current_dir().unwrap_or_default();
        let here = event.and_then(|event| event.cwd.as_ref()).map_or(cwd.clone(), |told| cwd.join(told));
        let repository = Repository::find(&here);
        let bare = Context {
            place,
            root: here.clone(),
            here,
            repository: None,
            said_as: matches.word("as").is_some(),
            said_space: matches.word("space").is_some(),
            chat: event.and_then(|event| event.session.clone()),
            me: Me::default(),
            neighbours: Vec::new(),
            strict: matches.is("strict"),
            require_lock: matches.is("require-lock"),
        };
        Ok(bare.within(repository))
    }

    /// The context for another repository: its root, its space unless one was named, and the client's agent there.
    fn within(mut self, repository: Option<Repository>) -> Context {
        if let Some(repository) = &repository {
            self.root = repository.root().to_owned();
        }
        let data = self.data();
        let seats = seat::all(&data);
        // Another chat's session file is never this one's, although both may have the same parent.
        let is_known = seats.iter().any(|seat| seat.chat.is_some() && seat.chat == self.chat);
        let may_be_own = |seat: &&Seat| match (&seat.chat, &self.chat) {
            (Some(its), Some(own)) => its == own,
            _ => !is_known,
        };
        let candidates: Vec<Seat> = seats.iter().filter(may_be_own).cloned().collect();
        let seat;
        (seat, self.me) =
            who(self.said_as, &self.place, &candidates, repository.as_ref().map(Repository::root));
        if self.place.guessed {
            let own = || repository.as_ref().map_or_else(|| "default".to_owned(), |own| own.space_in(&data));
            self.place.space = seat.map_or_else(own, |seat| seat.space);
        }
        self.neighbours = seats
            .into_iter()
            .filter(|other| {
                other.root.as_ref() == Some(&self.root) && Some(&other.agent) != self.me.agent.as_ref()
            })
            .map(|other| other.agent)
            .collect();
        self.repository = repository;
        self
    }

    /// The files to edit, by repository: the names that locks have for them, with the context to check them in.
    ///
    /// `--space` and `--require-lock` apply only to the repository of this hook.
    pub fn edits(&self, paths: &[PathBuf]) -> Vec<(Context, Vec<String>)> {
        let mut others: BTreeMap<PathBuf, (Repository, Vec<PathBuf>)> = BTreeMap::new();
        for path in paths.iter().map(|path| self.here.join(path)) {
            let home = Repository::find(&path)
                .filter(|home| self.repository.as_ref().is_none_or(|own| !own.same(home)));
            if let Some(home) = home {
                others.entry(home.root().to_owned()).or_insert((home, Vec::new())).1.push(path);
            }
        }
        let others = others.into_values().map(|(home, paths)| {
            let mut context = Context { require_lock: false, ..self.clone() };
            context.place.guessed |= self.said_space;
            let context = context.within(Some(home));
            let names = context.names(&paths);
            (context, names)
        });
        std::iter::once((self.clone(), self.names(paths))).chain(others).collect()
    }

    /// The calling agent.
    pub fn me(&self) -> &Me {
        &self.me
    }

    /// The data directory.
    pub fn data(&self) -> PathBuf {
        self.place.options.data_dir()
    }

    /// The space's name.
    pub fn space_name(&self) -> &str {
        &self.place.space
    }

    /// The names of these paths in locks. Paths outside of the repository have none, and cannot be locked.
    fn names(&self, paths: &[PathBuf]) -> Vec<String> {
        let mut names: Vec<String> =
            paths.iter().flat_map(|path| self.names_of(&self.here.join(path))).collect();
        names.sort();
        names.dedup();
        names
    }

    /// A link and its target are two names: an edit may change the target or replace the link.
    fn names_of(&self, path: &Path) -> Vec<String> {
        let beneath = |name: String| if path.is_dir() && name != "**" { format!("{name}/**") } else { name };
        match &self.repository {
            Some(repository) => {
                let names = [repository.lock_name(path), repository.link_name(path)];
                names.into_iter().flatten().map(beneath).collect()
            }
            None => {
                let name = path.strip_prefix(&self.root).ok().map(|name| name.to_string_lossy().into_owned());
                name.map(beneath).into_iter().collect()
            }
        }
    }

    /// The space, used as the owner of the token.
    pub fn space(&self) -> Result<Space, Error> {
        Ok(Synod::connect(self.place.options.clone())?.space(&self.place.space))
    }

    /// The locks that may cover these names. A space that does not exist yet has none.
    pub async fn locks(&self, names: &[String]) -> Result<Vec<Lock>, Error> {
        match locks::touching(&self.space()?, names).await {
            Err(error) if error.is("not_found") => Ok(Vec::new()),
            locks => locks,
        }
    }
}

fn who(said: bool, place: &Place, seats: &[Seat], root: Option<&Path>) -> (Option<Seat>, Me) {
    let own = if said { Vec::new() } else { seat::started(seats, &seat::ancestors()) };
    let seat = match (seat::nearest(&own, root), &place.agent) {
        (Some(seat), _) => Some(seat),
        // The named agent's session file here, if there is one, contains its session.
        (None, Some(name)) => {
            seats.iter().find(|seat| seat.agent == *name && seat.root.as_deref() == root).cloned()
        }
        (None, None) if own.is_empty() => seat::choose(seats, &[], root),
        (None, None) => None,
    };
    let me = match (&seat, &place.agent) {
        (Some(seat), _) => Me::from_handle(&seat.handle),
        (None, Some(name)) => Me::from_handle(name),
        (None, None) => Me::default(),
    };
    (seat, me)
}
