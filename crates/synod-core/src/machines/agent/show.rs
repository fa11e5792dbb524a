//! Queries about agents.

use super::{Agents, List, Listed, Presence, SessionShown, Show, Shown, no_agent};
use crate::ids::Serial;
use crate::machine::View;
use crate::machines::{Pager, named};
use crate::refusal::Refusal;

impl Agents {
    /// The number of sessions that report whether their agent sleeps.
    pub(crate) fn kept_count(&self) -> u64 {
        self.tables.reports.len() as u64
    }

    pub(super) fn show(&self, view: &View<'_>, show: &Show<'_>) -> Result<Shown, Refusal> {
        let name = show.agent.split('@').next().unwrap_or(show.agent);
        if !(view.visible)(name) {
            return Err(no_agent(name));
        }
        Ok(self.shown(self.find(name)?, view))
    }

    pub(super) fn list(&self, view: &View<'_>, list: &List<'_>) -> Result<Listed, Refusal> {
        let page = Pager::new(list.limit)
            .show(named(view, None, &self.tables.names, None, list.after), |(name, &id)| {
                (self.fits(id, list) && (view.visible)(name)).then(|| self.shown(id, view))
            });
        Ok(Listed { next: page.next_name(), agents: page.rows })
    }

    fn fits(&self, id: Serial, list: &List<'_>) -> bool {
        let capable = list.capability.is_none_or(|wanted| {
            self.tables.agents.get(id).is_some_and(|row| row.capabilities.iter().any(|own| &**own == wanted))
        });
        capable
            && list.state.is_none_or(|wanted| {
                self.tables.activities.get(id).is_some_and(|activity| activity.state == wanted)
            })
    }

    fn shown(&self, id: Serial, view: &View<'_>) -> Shown {
        let row = self.tables.agents.get(id).expect("a named agent has a row");
        let activity = self.tables.activities.get(id);
        Shown {
            agent: row.name.clone(),
            id,
            state: activity.map_or(Presence::Away, |activity| activity.state),
            principal: row.principal.clone(),
            parent: row
                .parent
                .and_then(|parent| self.name(parent))
                .filter(|name| (view.visible)(name))
                .map(Into::into),
            capabilities: row.capabilities.clone(),
            description: row.description.clone(),
            endpoint: row.endpoint.clone().filter(|url| !url.is_empty()),
            key: row.key.clone(),
            load: activity.and_then(|activity| activity.load),
            slots: activity.and_then(|activity| activity.slots),
            since: row.since,
            last: activity.map(|activity| activity.last).unwrap_or_default(),
            sessions: self.sessions(id).filter_map(|session| self.session_shown(session)).collect(),
            push: (view.pushed)(&row.name),
            kept: self.sessions(id).filter_map(|session| self.tables.reports.get(session)).last().cloned(),
        }
    }

    fn session_shown(&self, session: Serial) -> Option<SessionShown> {
        self.tables.sessions.get(session).map(|row| SessionShown {
            session,
            instance: row.instance.clone(),
            since: row.since,
            last: row.last,
            ttl_ms: row.ttl_ms,
        })
    }
}
