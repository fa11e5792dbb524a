//! Queries of topics and groups, except `read` and `why`.

use super::names::{cursor, start};
use super::*;
use crate::machines::{Pager, named};

/// Maximum number of groups of a topic, and of members and topics of a group, in one reply.
const SHOWN_MAX: usize = 1_000;

impl Topics {
    pub(super) fn list(&self, view: &View<'_>, list: &List<'_>) -> Result<Listed, Refusal> {
        let limit = list.limit.unwrap_or(100) as usize;
        let mut page = Listed { topics: Vec::new(), next: None };
        for (name, &topic) in named(view, Some(Self::NAME), &self.tables.names, list.prefix, list.after) {
            let cost = 1 + self.tables.wild.len() as u64;
            if page.topics.len() == limit || !page.topics.is_empty() && !view.scan.looks(cost) {
                page.next = page.topics.last().map(|brief| brief.topic.clone());
                break;
            }
            let range = self.tables.messages.range(topic);
            page.topics.push(Brief {
                topic: name.clone(),
                first: self.first(topic, view.moment.time),
                next: range.end,
                bytes: self.tables.messages.bytes(topic),
                groups: self.groups_on(topic).len() as u64,
                newest: self.newest(topic),
            });
        }
        Ok(page)
    }

    /// Time of the newest message that a topic keeps.
    fn newest(&self, topic: Serial) -> Option<Millis> {
        self.tables.messages.last(topic).map(|item| item.time)
    }

    pub(super) fn show(&self, view: &View<'_>, show: &Show<'_>) -> Result<Shown, Refusal> {
        let topic = self.topic(show.topic)?;
        let row = self.tables.topics.get(topic).expect("a named topic has a row");
        let first = self.first(topic, view.moment.time);
        let progress = |group: Serial| {
            let cursor = self.cursor(group, topic, view.moment.time);
            let pending = self.tables.places.under((group, topic)).count() as u64;
            let next = self.tables.messages.range(topic).end;
            let group = self.group_row(group)?.name.clone();
            Some(Progress { group, cursor, lag: next - cursor + pending, pending })
        };
        let shown = Shown {
            topic: row.name.clone(),
            id: topic,
            first,
            next: self.tables.messages.range(topic).end,
            bytes: self.tables.messages.bytes(topic),
            max_age_ms: row.max_age_ms,
            max_bytes: row.max_bytes,
            max_count: row.max_count,
            since: row.since,
            by: row.by.clone(),
            oldest: self.tables.messages.get(topic, first).map(|item| item.time),
            newest: self.newest(topic),
            types: self.types_of(topic).map(Into::into).collect(),
            groups: self.groups_on(topic).into_iter().take(SHOWN_MAX).filter_map(progress).collect(),
        };
        Ok(shown)
    }

    pub(super) fn groups(&self, view: &View<'_>, list: &Groups<'_>) -> Result<GroupsShown, Refusal> {
        let limit = list.limit.unwrap_or(100) as usize;
        let topic = list.topic.map(|name| self.topic(name)).transpose()?;
        let mut page = GroupsShown { groups: Vec::new(), next: None };
        for (name, &group) in named(view, None, &self.tables.group_names, None, list.after) {
            let is_visible = view.rights.reaches(Self::NAME, self.read_by(name));
            if !is_visible || topic.is_some_and(|topic| !self.reads(group, topic)) {
                continue;
            }
            let cost = if self.tables.wild.has(group) { self.tables.names.len() as u64 } else { 1 };
            if page.groups.len() == limit || !page.groups.is_empty() && !view.scan.looks(cost) {
                page.next = page.groups.last().map(|brief| brief.group.clone());
                break;
            }
            let Tally { held, dead, members, .. } = self.counts(group);
            page.groups.push(GroupBrief {
                group: name.clone(),
                topic: self.group_row(group).map_or("".into(), |row| row.reads.clone()),
                members,
                lag: self.lag(group, view.moment.time, usize::MAX),
                pending: held,
                dead,
            });
        }
        Ok(page)
    }

    pub(super) fn show_group(&self, view: &View<'_>, show: &Group<'_>) -> Result<GroupShown, Refusal> {
        let now = view.moment.time;
        let group = self.group(show.group)?;
        let row = self.group_row(group).expect("a named group has a row");
        let Tally { held, dead, acked, .. } = self.counts(group);
        let member = |((_, agent, reader), member): (&(Serial, Serial, Serial), &Member)| MemberShown {
            agent: self.agent_name(*agent).into(),
            session: Some(*reader).filter(|reader| reader.0 > 0),
            since: member.since,
            heard: member.heard,
            holds: member.holds,
        };
        let mut topics: Vec<Serial> = self.topics_of(group, usize::MAX).collect();
        topics.sort_unstable();
        let share = |topic: Serial| {
            let cursor = self.cursor(group, topic, now);
            let next = self.tables.messages.range(topic).end;
            let pending = self.tables.places.under((group, topic)).count() as u64;
            ShareShown { topic: self.topic_name(topic).into(), cursor, next, lag: next - cursor + pending }
        };
        let shown = GroupShown {
            group: row.name.clone(),
            topic: row.reads.clone(),
            since: row.since,
            attempts_max: row.attempts_max,
            lag: self.lag(group, now, usize::MAX),
            pending: held,
            dead,
            acked,
            missed: self.missed(group),
            waiting: self.line(group).count() as u64,
            members: self.tables.members.under(group).take(SHOWN_MAX).map(member).collect(),
            topics: topics.into_iter().take(SHOWN_MAX).map(share).collect(),
        };
        Ok(shown)
    }

    pub(super) fn pending(&self, _: &View<'_>, pending: &Pending<'_>) -> Result<HeldListed, Refusal> {
        let group = self.group(pending.group)?;
        let rows = self.rows_of(group, self.place_after(group, pending.after)?);
        let page = Pager::new(pending.limit).weigh(rows, |(row, held)| {
            let by = |agent| held.state == State::Leased && agent == self.agent_name(held.agent);
            let bytes = self.weight(held) + self.reasons(row);
            pending.agent.is_none_or(by).then(|| (bytes, self.held_shown(row, held)))
        });
        Ok(HeldListed {
            next: page.rest.map(|(_, held)| cursor(held.offset, held.topic)),
            messages: page.rows,
        })
    }

    /// Bytes of an unfinished message.
    pub(super) fn weight(&self, held: &HeldRow) -> u64 {
        self.tables.messages.get(held.topic, held.offset).map_or(0, |item| item.len as u64)
    }

    /// Bytes of the reasons of unsuccessful attempts.
    fn reasons(&self, row: Serial) -> u64 {
        self.attempts(row).map(|(_, tried)| tried.reason.len() as u64).sum()
    }

    fn held_shown(&self, row: Serial, held: &HeldRow) -> HeldShown {
        let leased = held.state == State::Leased;
        let until = leased || held.state == State::Delayed;
        HeldShown {
            topic: self.shown_topic(held.group, held.topic),
            offset: held.offset,
            state: held.state,
            agent: leased.then(|| self.agent_name(held.agent).into()),
            session: Some(held.reader).filter(|reader| leased && reader.0 > 0),
            fence: leased.then_some(held.fence),
            since: held.since,
            until: until.then_some(held.until),
            attempts: held.attempts,
            history: self.history(row),
            message: self.tables.messages.get(held.topic, held.offset).map(Into::into),
        }
    }

    /// The name of the topic, if the group reads several.
    fn shown_topic(&self, group: Serial, topic: Serial) -> Option<Box<str>> {
        self.group_row(group).filter(|row| row.wild).map(|_| self.topic_name(topic).into())
    }

    fn history(&self, row: Serial) -> Vec<Attempt> {
        let attempt = |(_, tried): (Fence, &PastAttempt)| Attempt {
            attempt: tried.attempt,
            agent: tried.agent.clone(),
            session: Some(tried.reader).filter(|reader| reader.0 > 0),
            ended: tried.at,
            reason: tried.reason.clone(),
        };
        self.attempts(row).map(attempt).collect()
    }

    pub(super) fn dead(&self, _: &View<'_>, list: &Dead<'_>) -> Result<HeldListed, Refusal> {
        let group = self.group(list.group)?;
        let (topic, offset) = self.place_after(group, list.after)?.unwrap_or_default();
        let all = (group, topic, offset)..=(group, Serial(u64::MAX), u64::MAX);
        let page =
            Pager::new(list.limit).weigh(self.tables.dead_places.range(all), |((_, topic, offset), row)| {
                let dead = self.tables.dead.get(*row)?;
                let shown = HeldShown {
                    topic: self.shown_topic(group, *topic),
                    offset: *offset,
                    state: State::Dead,
                    agent: None,
                    session: None,
                    fence: None,
                    since: dead.at,
                    until: None,
                    attempts: dead.attempts,
                    history: self.history(*row),
                    message: Some(crate::record::Reference::new(dead.spot.index, dead.spot.ordinal)),
                };
                Some((dead.len as u64 + self.reasons(*row), shown))
            });
        let next = page.rest.map(|((_, topic, offset), _)| cursor(*offset, *topic));
        Ok(HeldListed { messages: page.rows, next })
    }

    /// The start of a page: a cursor, or an offset if the group reads a single topic.
    fn place_after(&self, group: Serial, after: Option<&str>) -> Result<Option<(Serial, u64)>, Refusal> {
        let Some(after) = after else { return Ok(None) };
        Ok(match start(after)? {
            names::Start::At(offset, topic) => Some((topic, offset)),
            names::Start::Offset(offset) => Some((self.named_topic(group, None)?, offset)),
            names::Start::First => None,
            names::Start::End => Some((Serial(u64::MAX), u64::MAX)),
        })
    }
}
