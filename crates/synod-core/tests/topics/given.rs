//! Delivery of messages: at once, to waiting members, and from one member to another.

use super::*;

impl Model {
    /// Ends an attempt whose lease or session has ended.
    pub fn is_lost(&mut self, group: &str, topic: &str, offset: u64) {
        if self.comes_back(group, topic, offset, 0) == "ready" {
            self.open(group, topic, offset).unwrap().lost = true;
        }
    }

    /// Whether a member gets nothing, because a message that was lost must be alone.
    pub fn drains(&self, Waiter { group, agent, session, .. }: &Waiter) -> bool {
        let is_own = |lease: &Lease| (lease.agent, lease.session) == (*agent, *session);
        let mut lost = self.groups[group].open.iter().filter(|open| open.lost);
        lost.any(|open| open.state == "ready" || open.lease.as_ref().is_some_and(is_own))
            && self.hands(group, *agent, *session) > 0
    }

    fn take(&mut self, waiter: &Waiter, max: usize) -> Vec<Given> {
        let group = &*waiter.group;
        let mut taken = Vec::new();
        self.look_around(group);
        if self.drains(waiter) {
            return taken;
        }
        let lost = self.groups[group].open.iter().filter(|open| open.lost && open.state == "ready");
        let lost = lost.filter(|open| open.offset >= self.topics[&open.topic].first(self.now));
        if let Some(Open { topic, offset, .. }) = lost.min_by_key(|open| open.born).cloned() {
            return vec![self.give(waiter, &topic, offset)];
        }
        let turn = self.groups[group].turn;
        let (before, after): (Vec<String>, Vec<String>) =
            self.topics_of(group).into_iter().partition(|name| self.topics[name].id <= turn);
        for topic in after.into_iter().chain(before) {
            if taken.len() == max || !self.groups[group].shares[&topic].open {
                continue;
            }
            // The group gets no new messages: only returned ones are delivered.
            let of = &self.groups[group].open;
            let ready = of.iter().any(|open| open.topic == topic && open.state == "ready");
            if self.groups[group].is_full() && !ready {
                continue;
            }
            let had = taken.len();
            self.take_from(waiter, &topic, max, &mut taken);
            if taken.len() > had {
                self.group(group).turn = self.topics[&topic].id;
            }
        }
        taken
    }

    fn take_from(&mut self, waiter: &Waiter, topic: &str, max: usize, taken: &mut Vec<Given>) {
        let group = &*waiter.group;
        let first = self.topics[topic].first(self.now);
        self.miss(group, topic, first);
        let returned =
            self.groups[group].open.iter().filter(|open| open.topic == topic && open.state == "ready");
        let is_retry = returned.min_by_key(|open| open.offset).is_some_and(|open| open.attempts >= 2);
        let favours_new = is_retry && self.groups[group].was_retry;
        self.group(group).was_retry = is_retry && !favours_new;
        while favours_new && taken.len() < max && !self.groups[group].is_full() {
            let cursor = self.groups[group].shares[topic].cursor;
            if cursor == self.topics[topic].published {
                break;
            }
            self.come_to(group, topic, cursor);
            if self.open(group, topic, cursor).is_some_and(|open| open.state == "ready") {
                taken.push(self.give(waiter, topic, cursor));
            }
        }
        while taken.len() < max {
            let ready =
                self.groups[group].open.iter().filter(|open| open.topic == topic && open.state == "ready");
            let next = ready.map(|open| open.offset).min();
            let offset = match next {
                Some(offset) => offset,
                None => {
                    let cursor = self.groups[group].shares[topic].cursor;
                    if cursor == self.topics[topic].published || self.groups[group].is_full() {
                        break;
                    }
                    self.come_to(group, topic, cursor);
                    continue;
                }
            };
            taken.push(self.give(waiter, topic, offset));
        }
        let more = self.groups[group].shares[topic].cursor < self.topics[topic].published;
        let ready = self.groups[group].open.iter().any(|open| open.topic == topic && open.state == "ready");
        self.group(group).shares.get_mut(topic).unwrap().open = more || ready;
    }

    /// The group reaches the next message of a topic.
    fn come_to(&mut self, group: &str, topic: &str, offset: u64) {
        let key = self.topics[topic].message(offset).key;
        let born = self.number();
        let of_key = |open: &Open| key != 0 && open.topic == topic && open.key == key;
        let state = if self.groups[group].open.iter().any(of_key) { "blocked" } else { "ready" };
        let name = topic.to_string();
        let open = Open {
            topic: name,
            offset,
            key,
            state,
            attempts: 0,
            tried: 0,
            at: 0,
            lease: None,
            lost: false,
            born,
        };
        let group = self.group(group);
        group.open.push(open);
        group.shares.get_mut(topic).unwrap().cursor = offset + 1;
    }

    fn give(&mut self, waiter: &Waiter, topic: &str, offset: u64) -> Given {
        let now = self.now;
        let open = self.open(&waiter.group, topic, offset).unwrap();
        open.state = "leased";
        open.attempts += 1;
        open.lease = Some(Lease {
            agent: waiter.agent,
            session: waiter.session,
            fence: 0,
            until: now + waiter.lease,
            span: waiter.lease,
            ticket: waiter.ticket,
            heard: now,
        });
        Given { topic: topic.to_string(), offset, attempt: open.attempts }
    }

    /// The messages that a fetching member gets; empty while it waits.
    pub fn fetch(&mut self, waiter: Waiter, waits: bool) -> Result<Option<Vec<Given>>, &'static str> {
        let group = waiter.group.clone();
        if !self.groups.contains_key(&group) {
            return Err("not found");
        }
        let before = self.clone();
        self.enter(&group, waiter.agent, waiter.session);
        let free = HANDS_MAX.saturating_sub(self.hands(&group, waiter.agent, waiter.session));
        if free == 0 {
            *self = before;
            return Err("exhausted");
        }
        let max = waiter.max.min(free);
        let taken = self.take(&waiter, max);
        if !taken.is_empty() {
            return Ok(Some(taken));
        }
        if waits {
            self.line.push(Waiter { max, ..waiter });
            return Ok(None);
        }
        let full = self.groups[&group].is_full();
        let more =
            |(topic, share): (&String, &Share)| share.come && share.cursor < self.topics[topic].published;
        if full && self.groups[&group].shares.iter().any(more) {
            *self = before;
            return Err("exhausted");
        }
        Ok(Some(taken))
    }

    #[allow(clippy::too_many_arguments)]
    pub fn claim(
        &mut self,
        group: &str,
        agent: usize,
        session: u64,
        idle: u64,
        max: usize,
        lease: u64,
        ticket: u64,
    ) -> Result<Option<Vec<Given>>, &'static str> {
        if !self.groups.contains_key(group) {
            return Err("not found");
        }
        let free = HANDS_MAX.saturating_sub(self.hands(group, agent, session));
        if free == 0 {
            return Err("exhausted");
        }
        self.enter(group, agent, session);
        let mut silent: Vec<(u64, String, u64)> = Vec::new();
        for open in &self.groups[group].open {
            if let Some(lease) = &open.lease
                && (lease.agent, lease.session) != (agent, session)
                && self.now - lease.heard >= idle.max(5_000)
            {
                silent.push((self.topics[&open.topic].id, open.topic.clone(), open.offset));
            }
        }
        silent.sort();
        let waiter = Waiter { ticket, group: group.to_string(), agent, session, max, lease, until: self.now };
        let mut given = Vec::new();
        for (_, topic, offset) in silent.into_iter().take(max.min(free)) {
            if self.comes_back(group, &topic, offset, 0) == "ready" {
                given.push(self.give(&waiter, &topic, offset));
            }
        }
        Ok(Some(given))
    }

    /// Serves waiting members at the end of every request, in groups where something changed.
    pub fn serve(&mut self) {
        while let Some((_, group)) = self.touched.pop_first() {
            loop {
                self.line.sort_by_key(|waiter| waiter.ticket);
                let able = self.line.iter().position(|waiter| {
                    waiter.group == group
                        && !self.drains(waiter)
                        && self.hands(&group, waiter.agent, waiter.session) < HANDS_MAX
                });
                let Some(at) = able else { break };
                let waiter = self.line[at].clone();
                let free = HANDS_MAX - self.hands(&group, waiter.agent, waiter.session);
                let taken = self.take(&waiter, waiter.max.min(free));
                if taken.is_empty() {
                    break;
                }
                self.line.remove(at);
                let told = Told { group: group.clone(), agent: waiter.agent, given: Some(taken) };
                self.told.insert(waiter.ticket, told);
            }
        }
    }
}
