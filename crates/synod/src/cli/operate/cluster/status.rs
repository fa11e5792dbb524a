//! `synod cluster status`: the leader of each space, and how many machines may fail.

use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::items;
use crate::cli::common::place::Place;
use crate::cli::operate::reports::{self, Cluster, Member};
use crate::cli::operate::{copies, moves};
use crate::cli::show::{counted, paint::Paint, table::Table};
use serde_json::Value;

/// A member that is silent, or lacks a committed entry, for this many milliseconds cannot replace another one.
const CURRENT_MS: u64 = 2_000;
/// With more spaces than this, only those with a problem get a table.
const TABLES_MAX: usize = 8;

/// A space as its leader describes it.
struct Group<'g> {
    about: &'g reports::Group,
    /// The number of the node that was asked.
    own: Option<u64>,
    has_nats: bool,
}

impl Group<'_> {
    fn members(&self) -> &[Member] {
        &self.about.members
    }

    fn is_leader(&self, member: &Member) -> bool {
        self.about.leader == Some(member.id)
    }

    /// Only the leader knows how far the others are. If it does not answer, the asked node says what it knows.
    fn is_told(&self) -> bool {
        self.about.leader.is_some() && self.members().iter().any(|member| member.entries.is_some())
    }

    fn is_current(&self, member: &Member) -> bool {
        let is_recent = |ms: Option<u64>| ms.is_some_and(|ms| ms < CURRENT_MS);
        let follows = is_recent(member.heard_ms) && is_recent(member.lag_ms) && member.entries > Some(0);
        member.votes && (follows || self.is_leader(member))
    }

    fn is_well(&self) -> bool {
        let is_well =
            |member: &Member| member.keeper || self.is_current(member) || !member.votes && self.about.moves();
        self.is_told() && self.waits().is_none() && self.members().iter().all(is_well)
    }

    /// For how many seconds nothing was committed, if that is long.
    fn waits(&self) -> Option<u64> {
        self.about.undecided_ms.filter(|ms| *ms >= CURRENT_MS).map(|ms| ms / 1_000)
    }

    fn spare(&self) -> usize {
        let voters = self.members().iter().filter(|member| member.votes).count();
        let current = self.members().iter().filter(|member| self.is_current(member)).count();
        // The servers of NATS form the majority, so one node is enough.
        current.saturating_sub(if self.has_nats { 1 } else { voters / 2 + 1 })
    }

    fn verdict(&self) -> String {
        match self.waits() {
            _ if self.about.leader.is_none() => {
                format!("no leader; {}", self.about.why.as_deref().unwrap_or("no majority"))
            }
            _ if !self.is_told() => "its leader does not answer; try again in a second".to_owned(),
            Some(seconds) => format!("no write was committed for {seconds}s; an entry is still on its way"),
            None => can_lose(self.spare()),
        }
    }

    fn table(&self) -> String {
        let mut table = Table::new(["member", "address", "role", "entries", "last heard"]);
        for member in self.members() {
            let role = match (self.is_leader(member), member.votes) {
                (true, _) => "leader",
                (false, true) if self.is_told() && !self.is_current(member) => "behind",
                (false, true) => "follower",
                (false, false) if member.keeper => "keeper",
                (false, false) => "catching up",
            };
            let heard = member.heard_ms.map_or(String::new(), |ms| format!("{ms} ms ago"));
            let text = |number: Option<u64>| number.map_or(String::new(), |number| number.to_string());
            let address = member.address.clone();
            // Without a leader, a member knows only its own entries.
            let is_own = !self.is_told() && self.own == Some(member.id);
            let entries = text(if is_own { self.about.entries } else { member.entries });
            table.row([member.id.to_string(), address, role.to_owned(), entries, heard]);
        }
        table.text(Paint::stdout())
    }
}

fn can_lose(spare: usize) -> String {
    format!("you can lose {spare} {}", if spare == 1 { "machine" } else { "machines" })
}

fn groups(cluster: &Cluster) -> Vec<(&String, Group<'_>)> {
    let (own, has_nats) = (cluster.id, cluster.order.as_deref() == Some("nats"));
    cluster
        .spaces
        .iter()
        .map(|(name, about)| (name, Group { about, own: about.told_by.or(own), has_nats }))
        .collect()
}

/// One line about the weakest space, and whether all spaces are well. `None` if the node runs alone.
pub fn summary(cluster: &Value) -> Option<(String, bool)> {
    let cluster = reports::read(cluster).ok()?;
    let groups = groups(&cluster);
    let (name, worst) =
        groups.iter().min_by_key(|(_, it)| (it.is_told(), it.waits().is_none(), it.spare(), it.is_well()))?;
    Some(match groups.iter().all(|(_, group)| group.is_well()) {
        true => (worst.verdict(), true),
        false => (format!("space {name}: {}", worst.verdict()), false),
    })
}

/// Many spaces that are well, as one table of their leaders.
fn leaders(well: &[(&String, Group<'_>)]) -> Option<[String; 2]> {
    let (_, weakest) = well.iter().min_by_key(|(_, group)| group.spare())?;
    let mut table = Table::new(["member", "address", "leads"]);
    for member in weakest.members() {
        let leads = well.iter().filter(|(_, group)| group.is_leader(member)).count();
        let address = member.address.clone();
        table.row([member.id.to_string(), address, leads.to_string()]);
    }
    Some([format!("{} spaces: {}", well.len(), can_lose(weakest.spare())), table.text(Paint::stdout())])
}

/// The same for placed spaces. Each that cannot serve is named, and the `chosen` one gets its table.
fn placed(
    cluster: &Cluster,
    placement: &reports::Placement,
    groups: &[(&String, Group<'_>)],
    chosen: Option<&String>,
) -> Vec<String> {
    let serves = |group: &Group<'_>| group.is_told() && group.waits().is_none();
    let serving: Vec<usize> = groups.iter().filter(|(_, it)| serves(it)).map(|(_, it)| it.spare()).collect();
    let verdict = match groups.len() - serving.len() {
        0 => serving.iter().min().map_or("ready".to_owned(), |spare| can_lose(*spare)),
        down => format!("{down} unavailable"),
    };
    let machines = placement.directory.members.iter().filter(|it| !it.keeper).count();
    let (spaces, copies) = (counted(groups.len(), "space"), placement.copies.min(machines));
    let mut lines = vec![
        format!("{spaces}, each on {copies} of {}: {verdict}", counted(machines, "machine")),
        members(cluster),
    ];
    lines.extend(moves::lines(cluster));
    let unknown = chosen.filter(|it| !cluster.spaces.contains_key(*it));
    lines.extend(unknown.map(|it| format!("no space named `{}`", crate::cli::show::harmless(it))));
    lines.extend(
        placement.directory.why.iter().map(|why| {
            format!("spaces cannot be created or deleted, because the cluster has no leader: {why}")
        }),
    );
    for (name, group) in groups.iter().filter(|(name, it)| !serves(it) || chosen == Some(name)) {
        let is_holder = |id: u64| match group.members() {
            [] => group.about.wanted.contains(&id),
            all => all.iter().any(|it| it.id == id),
        };
        let silent = cluster.artefacts.iter().flatten().filter(|it| !it.answers && is_holder(it.id));
        let silent = silent.map(|it| &*it.address).collect::<Vec<_>>().join(", ");
        let silent = if silent.is_empty() { silent } else { format!(" (no answer from {silent})") };
        lines.push(format!("space {name}: {}{silent}", group.verdict()));
        lines.extend((chosen == Some(name)).then(|| group.table()));
    }
    lines
}

/// Prints the members. The exit code tells whether every space has a leader that answers.
pub async fn run(place: &Place) -> Result<Exit, Failure> {
    let about = copies::cluster(&place.synod()?).await?;
    if about.is_null() {
        return place.say(about, "this node runs alone; begin a cluster with: synod cluster init");
    }
    let cluster = reports::read(&about)?;
    let groups = groups(&cluster);
    let (has_leaders, are_many) =
        (groups.iter().all(|(_, group)| group.is_told()), groups.len() > TABLES_MAX);
    let exit = if has_leaders { Exit::Done } else { Exit::Fault };
    if let Some(placement) = &cluster.placement {
        let mut lines = placed(&cluster, placement, &groups, (!place.guessed).then_some(&place.space));
        lines.extend(copies::table(items(&about["artefacts"]), Paint::stdout()).filter(|_| {
            cluster.artefacts.iter().flatten().any(|it| it.parts + it.missing + it.in_log + it.lost > 0)
        }));
        return place.say(&about, lines.join("\n")).map(|_| exit);
    }
    let (well, shown): (Vec<_>, Vec<_>) =
        groups.into_iter().partition(|(_, group)| are_many && group.is_well());
    let mut lines = Vec::new();
    for (nth, (name, group)) in shown.iter().enumerate() {
        lines.push(format!("space {name}: {}", group.verdict()));
        lines.extend((nth < TABLES_MAX).then(|| group.table()));
    }
    lines.extend(leaders(&well).into_iter().flatten());
    lines.extend(copies::table(items(&about["artefacts"]), Paint::stdout()));
    place.say(about.clone(), lines.join("\n"))?;
    Ok(exit)
}

/// What each member holds and leads.
fn members(cluster: &Cluster) -> String {
    let mut table = Table::new(["member", "address", "zone", "holds", "of", "leads", "memory", ""]);
    for it in cluster.artefacts.iter().flatten() {
        let count = |is: &dyn Fn(&reports::Group) -> bool| {
            cluster.spaces.values().filter(|group| is(group)).count().to_string()
        };
        let told = |text: String| if it.answers { text } else { "?".to_owned() };
        table.row([
            it.id.to_string(),
            it.address.clone(),
            it.zone.clone().unwrap_or_default(),
            told(it.spaces.to_string()),
            count(&|group| group.wanted.contains(&it.id)),
            count(&|group| group.leader == Some(it.id)),
            told(format!("{} %", it.state_bytes * 100 / it.state_max_bytes.max(1))),
            copies::state(it),
        ]);
    }
    table.text(Paint::stdout())
}
