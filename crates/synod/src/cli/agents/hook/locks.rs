//! Finds the locks that cover a set of names.

use crate::cli::common::json::typed;
use crate::cli::common::pages::Pages;
use serde_json::json;
use synod_client::{Error, Space};
use synod_core::machines::lock;

/// Longest name in a query, in bytes, as `lock.list` allows.
const NAME_MAX: usize = 512;

/// The calling agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Me {
    /// The agent's name; `None` if unknown.
    pub agent: Option<String>,
    /// Its session, if known.
    pub session: Option<u64>,
}

impl Me {
    /// From `name` or `name@session`.
    pub fn from_handle(handle: &str) -> Me {
        let (name, session) =
            handle.split_once('@').map_or((handle, None), |(name, session)| (name, session.parse().ok()));
        Me { agent: Some(name.to_owned()), session }
    }

    /// Whether the agent holds a lock, and not in another session.
    fn owns(&self, lock: &Lock) -> bool {
        let other = matches!((self.session, lock.session), (Some(own), Some(other)) if own != other);
        self.agent.as_deref() == Some(&*lock.agent) && !other
    }
}

/// A lock, as the node returns it.
pub type Lock = synod_client::verbs::lock::ShowHeld;

/// The locks on one name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Standing<'l> {
    /// The name.
    pub name: &'l str,
    /// Locks of other agents that overlap it.
    pub others: Vec<&'l Lock>,
    /// Whether the caller holds an exclusive lock on it.
    pub mine: bool,
    /// Whether the caller holds only a shared lock on it.
    pub only_shared: bool,
}

/// The locks on each name.
pub fn standing<'l>(names: &'l [String], locks: &'l [Lock], me: &Me) -> Vec<Standing<'l>> {
    let of = |name: &'l String| {
        let touches = |lock: &&Lock| lock.names.iter().any(|own| lock::overlap(own, name));
        let (own, others): (Vec<&Lock>, Vec<&Lock>) =
            locks.iter().filter(touches).partition(|lock| me.owns(lock));
        let covers = |lock: &&&Lock| lock.names.iter().any(|own| lock::covers(own, name));
        let mine = own.iter().filter(covers).any(|lock| !lock.shared);
        let only_shared = !mine && own.iter().filter(covers).any(|lock| lock.shared);
        Standing { name, others, mine, only_shared }
    };
    names.iter().map(of).collect()
}

/// The locks that overlap any of these names, and possibly others.
pub async fn touching(space: &Space, names: &[String]) -> Result<Vec<Lock>, Error> {
    let locks =
        Pages::new(space, "lock", "list", "locks", json!({ "touching": around(names) })).all().await?;
    typed(locks)
}

/// One pattern for all these names: the name itself, or everything in their common directory.
///
/// `None` matches everything. A name that no lock can have, because of its length or characters, is covered by its directory.
fn around(names: &[String]) -> Option<String> {
    let plain = |name: &str| name.len() <= NAME_MAX && !name.chars().any(char::is_control);
    if let [name] = names
        && plain(name)
    {
        return Some(name.clone());
    }
    let mut shared: Vec<&str> = names.first()?.split('/').collect();
    shared.pop();
    for name in names {
        let same = shared.iter().zip(name.split('/')).take_while(|(a, b)| *a == b).count();
        shared.truncate(same);
    }
    while shared.iter().any(|part| part.contains(['*', '?'])) || !plain(&format!("{}/**", shared.join("/"))) {
        shared.pop()?;
    }
    if shared.is_empty() { None } else { Some(format!("{}/**", shared.join("/"))) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn one_pattern_covers_all_names() {
        let long = format!("src/{}/a.rs", "x".repeat(600));
        for (asked, around_them) in [
            (&["src/a.rs"][..], Some("src/a.rs")),
            (&["src/a.rs", "src/b/c.rs"], Some("src/**")),
            (&["src/a.rs", "docs/b.md"], None),
            (&["a.rs", "b.rs"], None),
            (&["src/auth/a.rs", "src/author.rs"], Some("src/**")),
            (&["src/a\nb.rs"], Some("src/**")),
            (&["src/*/a.rs", "src/*/b.rs"], Some("src/**")),
            (&[&long], Some("src/**")),
            (&[], None),
        ] {
            assert_eq!(around(&names(asked)).as_deref(), around_them, "{asked:?}");
        }
    }

    fn lock(agent: &str, session: Option<u64>, covered: &[&str], shared: bool) -> Lock {
        Lock { agent: agent.into(), session, names: names(covered), shared, ..Lock::default() }
    }

    #[test]
    fn own_locks_are_distinguished() {
        let locks = [
            lock("heron", Some(7), &["src/**"], false),
            lock("heron", Some(8), &["docs/*.md"], false),
            lock("heron", None, &["a.rs"], false),
            lock("wren", None, &["lib/**"], true),
        ];
        let asked = names(&["src/x.rs", "docs/y.md", "a.rs", "lib/z.rs", "free.rs"]);
        let stand = |me: &str| -> Vec<(usize, bool)> {
            let me = Me::from_handle(me);
            standing(&asked, &locks, &me).iter().map(|one| (one.others.len(), one.mine)).collect()
        };
        assert_eq!(stand("heron@7"), [(0, true), (1, false), (0, true), (1, false), (0, false)]);
        assert_eq!(stand("heron"), [(0, true), (0, true), (0, true), (1, false), (0, false)]);
        assert_eq!(stand("wren@9"), [(1, false), (1, false), (1, false), (0, false), (0, false)]);
        let nobody: Vec<usize> =
            standing(&asked, &locks, &Me::default()).iter().map(|one| one.others.len()).collect();
        assert_eq!(nobody, [1, 1, 1, 1, 0]);
        assert!(standing(&asked, &locks, &Me::from_handle("wren"))[3].only_shared);
    }
}
