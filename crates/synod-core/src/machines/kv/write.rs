//! Commands of the key-value store, and the deletion of expired keys.

use super::*;
use crate::entry::Value;
use crate::ids::NUMBER_MAX;
use crate::name::check_clear;
use crate::refusal::{conflict, exhausted, invalid};

impl Keys {
    pub(super) fn put(&mut self, cx: &Context<'_>, put: &Put<'_>, out: &mut Out) -> Verdict {
        self.check_key(cx, put.key)?;
        let absent = put.if_absent || put.if_revision == Some(Revision(0));
        let revision = put.if_revision.filter(|revision| revision.0 > 0);
        let old = self.expire_if_due(put.key, cx.now(), out);
        self.expect(put.key, old, revision, absent)?;
        let session = if put.session { Some(self.session(cx, old)?) } else { None };
        let id = self.write(cx, put.key, old, &put.value, out)?;
        self.bind(id, put.ttl_ms, session, cx.now());
        let revision = self.revision(id);
        out.event(&KeyPut { key: put.key, revision });
        out.reply(&Written { revision })
    }

    pub(super) fn delete(&mut self, cx: &Context<'_>, delete: &Delete<'_>, out: &mut Out) -> Verdict {
        let old = self.expire_if_due(delete.key, cx.now(), out);
        self.expect(delete.key, old, delete.if_revision, false)?;
        let Some(id) = old else { return out.reply(&Deleted { deleted: false, revision: None }) };
        let revision = self.revision(id);
        out.event(&KeyDeleted { key: delete.key, revision });
        self.remove(id);
        out.reply(&Deleted { deleted: true, revision: Some(revision) })
    }

    pub(super) fn increment(
        &mut self,
        cx: &Context<'_>,
        increment: &Increment<'_>,
        out: &mut Out,
    ) -> Verdict {
        let key = increment.key;
        self.check_key(cx, key)?;
        let old = self.expire_if_due(key, cx.now(), out);
        // A schedule would take a conflict with a revision for an unmet condition.
        let shown = old.filter(|_| !(cx.deferred && cx.settings.rules().tells_conflicts_from_conditions()));
        let refuse = |text: String| match shown {
            Some(id) => Err(self.with_current(id, conflict(text))),
            None => Err(conflict(text)),
        };
        let before = match old.map(|id| self.value(id)) {
            None => 0,
            Some(Stored::Number(n)) => n,
            Some(Stored::Body(_)) => {
                return refuse(format!("`{key}` is not a whole number; `put` a whole number first"));
            }
        };
        let by = increment.by.unwrap_or(1);
        let Some(value) = before.checked_add(by).filter(|n| n.unsigned_abs() <= NUMBER_MAX) else {
            return refuse(format!(
                "`{key}` is {before}; adding {by} leaves the range of ±2^53; `put` a smaller number first"
            ));
        };
        let id = self.write(cx, key, old, &Value::Number(value), out)?;
        let revision = self.revision(id);
        out.event(&KeyIncremented { key, revision, value });
        out.reply(&Counted { value, revision })
    }

    pub(super) fn verify(&mut self, cx: &Context<'_>, check: &Check<'_>, out: &mut Out) -> Verdict {
        let id = self.id(check.key, cx.now());
        let absent = check.absent || check.revision == Some(Revision(0));
        let revision = check.revision.filter(|revision| revision.0 > 0);
        self.expect(check.key, id, revision, absent)?;
        if id.is_none() && !absent {
            return Err(conflict(format!("no key `{}`; send `absent` if the key must not exist", check.key))
                .current(0, None));
        }
        out.reply(&Checked { revision: id.map(|id| self.revision(id)).unwrap_or_default() })
    }

    /// Refuses unless the key is as the caller expects.
    fn expect(
        &self,
        key: &str,
        id: Option<Serial>,
        revision: Option<Revision>,
        absent: bool,
    ) -> Result<(), Refusal> {
        if absent && revision.is_some() {
            return Err(invalid(
                "a key cannot be both absent and at a revision; send only one of these conditions",
            ));
        }
        match id {
            Some(id) if absent || revision.is_some_and(|wanted| wanted != self.revision(id)) => {
                let now = self.revision(id);
                Err(self.with_current(
                    id,
                    conflict(format!("`{key}` is at revision {now}; read the value and decide again")),
                ))
            }
            None if revision.is_some() => {
                Err(conflict(format!("no key `{key}`; decide again whether to create it")).current(0, None))
            }
            _ => Ok(()),
        }
    }

    /// Adds the key's current revision and value to a conflict.
    fn with_current(&self, id: Serial, refusal: Refusal) -> Refusal {
        let revision = self.revision(id).0;
        match self.value(id) {
            Stored::Number(n) => refusal.current(revision, None).counted(n),
            Stored::Body(body) => refusal.current(revision, Some(body.0)),
        }
    }

    /// The caller's session, if one more key may be bound to it.
    fn session(&self, cx: &Context<'_>, id: Option<Serial>) -> Result<Serial, Refusal> {
        let Some(session) = cx.caller.session else {
            return Err(invalid(
                "`session` needs a joined agent; call agent.join and send its `handle` as `as`",
            ));
        };
        let own = id.and_then(|id| self.tables.rows.get(id)?.session) == Some(session);
        if !own && self.bound(session).take(SESSION_KEYS_MAX).count() == SESSION_KEYS_MAX {
            return Err(exhausted(format!(
                "{SESSION_KEYS_MAX} keys are bound to this session, the maximum; delete some, or write other keys with `ttl_ms`"
            )));
        }
        Ok(session)
    }

    /// Adds a version to a key. Creates the key if it does not exist.
    fn write(
        &mut self,
        cx: &Context<'_>,
        key: &str,
        old: Option<Serial>,
        value: &Value<'_>,
        out: &mut Out,
    ) -> Result<Serial, Refusal> {
        let bytes = self.check_quotas(cx.settings, old, value)?;
        let revision = out.serial();
        let held = match value {
            Value::Number(n) => Stored::Number(*n),
            Value::Payload(payload) => {
                self.tables.bodies.put(revision, Body::new(cx.moment.index, payload));
                Stored::Body(revision)
            }
        };
        let id = old.unwrap_or(revision);
        match self.tables.rows.edit(id) {
            Some(row) => row.revision = Revision(revision.0),
            None => {
                self.tables.keys.put(key.into(), id);
                self.tables.names.put(id, key.into());
                let row =
                    Row { revision: Revision(revision.0), since: cx.now(), ttl_ms: None, session: None };
                self.tables.rows.put(id, row);
            }
        }
        let version = Version { value: held, bytes, at: cx.now(), agent: cx.caller.name.clone() };
        self.tables.versions.put(revision, version);
        self.tables.of_key.put((id, revision));
        self.tables.bytes.set(self.tables.bytes.get() + bytes);
        self.trim(id, cx.settings.history_max);
        Ok(id)
    }

    /// The length of a value in bytes; refuses a value that exceeds a limit or quota.
    fn check_quotas(
        &self,
        settings: &Settings,
        old: Option<Serial>,
        value: &Value<'_>,
    ) -> Result<u64, Refusal> {
        if old.is_none() && self.tables.keys.len() as u64 >= settings.keys_max {
            return Err(exhausted(format!(
                "the space has {} keys, the maximum; delete some, or raise the limit with `synod space set keys_max`",
                settings.keys_max
            )));
        }
        let bytes = match value {
            Value::Number(n) if n.unsigned_abs() > NUMBER_MAX => {
                return Err(invalid("the number is outside ±2^53; send it as text"));
            }
            Value::Number(_) => return Ok(0),
            Value::Payload(payload) => payload.len as u64,
        };
        settings.takes("the value", bytes)?;
        if self.tables.bytes.get() + bytes > settings.bodies_max_bytes {
            return Err(exhausted(format!(
                "values and their history use all {} bytes; delete keys, or lower history_max",
                settings.bodies_max_bytes
            )));
        }
        Ok(bytes)
    }

    /// Sets the key's time to live and session. Replaces those of the previous write.
    fn bind(&mut self, id: Serial, ttl_ms: Option<u64>, session: Option<Serial>, now: Millis) {
        let Some(row) = self.tables.rows.get(id) else { return };
        if (row.ttl_ms, row.session) != (ttl_ms, session) {
            if let Some(old) = row.session {
                self.tables.of_session.del((old, id));
            }
            if let Some(session) = session {
                self.tables.of_session.put((session, id));
            }
            if let Some(row) = self.tables.rows.edit(id) {
                (row.ttl_ms, row.session) = (ttl_ms, session);
            }
        }
        self.tables.timers.set_or_del(id, ttl_ms.map(|ttl| now.plus(ttl)));
    }

    /// Deletes older versions beyond `history_max`.
    pub(super) fn trim(&mut self, id: Serial, history_max: u64) {
        let kept = self.versions_of(id).rev().nth(history_max as usize).unwrap_or_default();
        while let Some(revision) = self.oldest(id).filter(|oldest| *oldest < kept) {
            self.drop_version(id, revision);
        }
    }

    fn oldest(&self, id: Serial) -> Option<Serial> {
        self.versions_of(id).next()
    }

    fn drop_version(&mut self, id: Serial, revision: Serial) {
        let bytes = self.tables.versions.get(revision).map_or(0, |version| version.bytes);
        self.tables.bytes.set(self.tables.bytes.get() - bytes);
        self.tables.versions.del(revision);
        self.tables.bodies.del(revision);
        self.tables.of_key.del((id, revision));
    }

    /// The id of `key`, if it exists. Deletes an expired key first.
    fn expire_if_due(&mut self, key: &str, now: Millis, out: &mut Out) -> Option<Serial> {
        let id = self.tables.keys.get(key).copied()?;
        if !self.is_expired(id, now) {
            return Some(id);
        }
        self.expire(id, End::Ttl, out);
        None
    }

    pub(super) fn expire(&mut self, id: Serial, why: End, out: &mut Out) {
        if let Some(key) = self.tables.names.get(id) {
            out.event(&KeyExpired { key, revision: self.revision(id), why });
        }
        self.remove(id);
    }

    /// Removes a key from every table.
    fn remove(&mut self, id: Serial) {
        while let Some(revision) = self.oldest(id) {
            self.drop_version(id, revision);
        }
        if let Some(session) = self.tables.rows.get(id).and_then(|row| row.session) {
            self.tables.of_session.del((session, id));
        }
        self.tables.timers.del(id);
        self.tables.rows.del(id);
        if let Some(key) = self.tables.names.get(id) {
            self.tables.keys.del(key);
        }
        self.tables.names.del(id);
    }

    /// Checks a key before a write. A new key must not be mistaken for another.
    fn check_key(&self, cx: &Context<'_>, key: &str) -> Result<(), Refusal> {
        check_key(key)?;
        match self.tables.keys.get(key) {
            Some(_) => Ok(()),
            None => check_clear(cx.settings.rules(), "key", key),
        }
    }

    pub(super) fn revision(&self, id: Serial) -> Revision {
        self.tables.rows.get(id).map(|row| row.revision).unwrap_or_default()
    }

    fn value(&self, id: Serial) -> Stored {
        let revision = Serial(self.revision(id).0);
        self.tables.versions.get(revision).map_or(Stored::Number(0), |version| version.value)
    }
}

fn check_key(key: &str) -> Result<(), Refusal> {
    if key.is_empty() || key.len() > KEY_MAX {
        return Err(invalid(format!("the key has {} bytes; use 1 to {KEY_MAX}", key.len())));
    }
    if key.chars().any(char::is_control) {
        return Err(invalid("the key contains a control character; remove it"));
    }
    Ok(())
}
