//! `synod council status`, and the view of a council that motions are checked against.

use super::setup::present;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show::harmless;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use serde_json::{Value, json};
use synod_core::fold::FOLD_VERSION;
use synod_council::call::Call;
use synod_council::client::Client;
use synod_council::health::{Health, Row};
use synod_council::quorum;
use synod_council::roll::{Card, Roll};

/// A council as it is now.
pub(super) struct Seen {
    /// The members that vote.
    pub roll: Roll,
    /// The members that a motion has chosen: the same, unless a change waits.
    pub chosen: Roll,
    pub health: Health,
}

impl Seen {
    pub async fn of(client: &Client) -> Result<Seen, Failure> {
        let (roll, health) = (present(client).await?, Health::of(client).await);
        let chosen = match health.reached(|status| status.chosen) > roll.number {
            true => client.list(&Call::Chosen).await.map_err(|no| Failure::fault(no.text))?,
            false => roll.clone(),
        };
        Ok(Seen { roll, chosen, health })
    }

    /// Whether a change of the members waits.
    pub fn is_changing(&self) -> bool {
        self.chosen.number > self.roll.number
    }
}

/// Asks the nodes of another list of members.
pub(super) async fn health_of(client: &Client, list: &Roll) -> Health {
    Health::of(&Client::new(client.identity.clone(), list.clone())).await
}

pub(super) async fn show(place: &Place, client: &Client) -> Result<Exit, Failure> {
    let mut seen = Seen { roll: client.roll(), chosen: client.roll(), health: Health::of(client).await };
    if seen.health.reached(|it| it.index) > 0 && seen.health.reached(|it| it.chosen) != seen.roll.number {
        seen = Seen::of(client).await.unwrap_or(seen);
    }
    let Seen { roll, chosen, health } = &seen;
    let mut joining = if seen.is_changing() { health_of(client, chosen).await.rows } else { Vec::new() };
    joining.retain(|row| !roll.members.contains(&row.member));
    let mut table = Table::new(["member", "address", "index", "version", "state"]);
    let leaves = |row: &Row| Some("leaving").filter(|_| !chosen.members.contains(&row.member));
    let members: Value = health.rows.iter().map(|row| add(&mut table, row, leaves(row))).collect();
    let joining: Value = joining.iter().map(|row| add(&mut table, row, Some("joining"))).collect();
    let (council, needed) = (roll.fingerprint(), quorum(roll.members.len()));
    let works = health.answering() >= needed;
    let lines: String = verdicts(&seen).iter().map(|line| format!("\n{}", harmless(line))).collect();
    let text = format!("council {council}\n{}{lines}", table.text(Paint::stdout()).trim_end());
    let version = Some(health.version()).filter(|_| health.reached(|it| it.index) > 0);
    place.say(json!({"council": council, "members": members, "joining": joining, "changing": seen.is_changing(), "fold_version": version, "quorum": needed, "works": works}), text)?;
    Ok(if works { Exit::Done } else { Exit::Fault })
}

/// Adds a member to the table, and returns it as JSON.
fn add(table: &mut Table, row: &Row, change: Option<&str>) -> Value {
    let Row { member, status, lie, .. } = row;
    let state = row.fault.as_deref().or(row.warning.as_deref()).unwrap_or("ok");
    let (index, objection) = status.as_ref().map(|it| (it.index, &it.objection)).unzip();
    let release = status.as_ref().map(|it| &*it.release.0);
    let version = release.zip(row.newest()).map(|(release, newest)| format!("{release:.20} ({newest})"));
    let shown = [change, lie.as_deref(), Some(state)].into_iter().flatten().collect::<Vec<_>>().join("; ");
    let [at, version] =
        [index.map(|it| it.to_string()), version].map(|it| it.unwrap_or_else(|| "-".to_owned()));
    table.row([&*member.name, &member.address, &at, &version, &shown].map(harmless));
    json!({"name": member.name, "address": member.address, "card": Card::of(member).to_string(), "index": index, "release": release, "fold_version": row.newest(), "state": state, "evidence": lie, "objection": objection})
}

fn verdicts(seen: &Seen) -> Vec<String> {
    let (health, all) = (&seen.health, seen.health.rows.len());
    let (up, needed, version) = (health.answering(), quorum(all), health.version());
    let mut lines = vec![match up.checked_sub(needed) {
        Some(spare) => format!("{up} of {all} members answer; {spare} more may fail"),
        None if health.is_stranger() => {
            "the members do not know this machine's key, and may well be working; run this on a machine with a present key".to_owned()
        }
        None => format!("{up} of {all} members answer; the council is stopped until {needed} do"),
    }];
    if seen.is_changing() && up >= needed {
        lines.push("a change of the members waits until their nodes have caught up; `synod council propose cancel` takes it back".to_owned());
    }
    if version < FOLD_VERSION && health.reached(|it| it.index) > 0 {
        lines.push(format!("the council uses fold version {version}; once all members have {FOLD_VERSION}, run `synod council propose upgrade`"));
    }
    if version >= synod_council::versions::ADMINISTERED && health.reached(|it| it.ownership.into()) == 0 {
        lines.push("ownership is off, so any owner can delete the work of the others; `synod space set council_ownership 1` prints the motion".to_owned());
    }
    lines.extend(health.rows.iter().filter_map(|row| {
        Some(format!(
            "{} last refused to vote for {}",
            row.member.name,
            row.status.as_ref()?.objection.as_ref()?
        ))
    }));
    lines
}
