//! Texts and their edits.

use super::rows::{Content, Part};
use super::*;
use crate::edit::{Change, Passages, Step, changes, edit, replace, replace_mixed};
use crate::machines::{check_name, check_new};
use crate::refusal::exhausted;

/// How much of a changed line a refusal quotes, in characters.
const QUOTED: usize = 200;
/// Limit for the steps of an edit times the versions that it is transformed over; the whole space waits for that.
const EFFORT_MAX: usize = 10_000_000;

impl Texts {
    pub(super) fn write(&mut self, cx: &Context<'_>, write: &Write<'_>, out: &mut Out) -> Verdict {
        let Some(&id) = self.tables.names.get(write.text) else {
            if let Some(base) = write.base {
                return Err(not_found(format!(
                    "no text `{}`, so it has no version {base}; leave out `base` to create it",
                    write.text
                ))
                .because(Reason::NoText));
            }
            return self.create(cx, write, out);
        };
        let newest = self.tables.texts.get(id).map_or(Revision(0), |text| text.version);
        let base = write.base.unwrap_or(newest);
        let old = self.at(id, base)?.to_string();
        let changes = changes(&old, write.content);
        let edit = edit(&changes);
        if edit.is_empty() {
            return out.reply(&Edited { version: newest, merged: self.merged(cx, id, base), changed: false });
        }
        if write.base.is_none() {
            return Err(conflict(format!(
                "`{}` already exists, at version {newest}; read it, and send the version that your text is made from as `base`",
                write.text
            ))
            .current(newest.0, None));
        }
        self.commit_model(cx, id, base, edit, Passages::new(changes.iter().map(Change::part)), out)
    }

    fn create(&mut self, cx: &Context<'_>, write: &Write<'_>, out: &mut Out) -> Verdict {
        check_name("text", write.text)?;
        if self.tables.texts.len() as u64 >= cx.settings.texts_max {
            return Err(exhausted(format!(
                "the space has {} texts, the maximum; delete some, or raise the limit with `synod space set texts_max`",
                cx.settings.texts_max
            )));
        }
        check_new(cx.settings.rules(), "text", write.text)?;
        let version = Serial(out.serial().0 + self.tables.skipped.get());
        let row = Text {
            name: write.text.into(),
            version: Revision(0),
            content: Content(Rope::new()),
            parts: Vec::new(),
            authors: Vec::new(),
            versions: 0,
            history: 0,
        };
        self.tables.names.put(write.text.into(), version);
        self.tables.texts.put(version, row);
        let content = (!write.content.is_empty()).then(|| Step::Insert(write.content.into()));
        let edit = content.into_iter().collect();
        self.add_version(cx, version, Revision(version.0), edit, None, out)?;
        out.reply(&Edited { version: Revision(version.0), merged: 0, changed: true })
    }

    pub(super) fn replace(&mut self, cx: &Context<'_>, asked: &Replace<'_>, out: &mut Out) -> Verdict {
        let (id, text) = self.open(asked.text)?;
        let base = asked.base.unwrap_or(text.version);
        let before = self.at(id, base)?;
        let (mut content, mut edit, mut parts) = (before.clone(), Edit::default(), Vec::new());
        for (nth, one) in asked.edits.iter().enumerate() {
            let text = content.to_string();
            let is_mixed = || text.contains('\r') && cx.settings.rules().matches_any_line_end();
            let made = replace(&text, one.old_text, one.new_text, one.near)
                .or_else(|why| match why {
                    Unclear::Missing if is_mixed() => {
                        replace_mixed(&text, one.old_text, one.new_text, one.near)
                    }
                    why => Err(why),
                })
                .map_err(|why| unclear(why, asked.text, base).within(&format!("edit {}", nth + 1)))?;
            // Where the quoted part was before the replacements so far.
            let back = edit.invert(&before).map_err(|misfit| invalid(misfit.to_string()))?;
            parts.push((
                back.moved(made.part.0, false),
                back.moved(made.part.1, true),
                one.old_text,
                one.new_text,
            ));
            made.edit.apply(&mut content).map_err(|misfit| invalid(misfit.to_string()))?;
            edit = edit.compose(&made.edit);
        }
        if edit.is_empty() {
            let (version, merged) = (text.version, self.merged(cx, id, base));
            return out.reply(&Edited { version, merged, changed: false });
        }
        self.commit_model(cx, id, base, edit, Passages::new(parts), out)
    }

    pub(super) fn apply(&mut self, cx: &Context<'_>, asked: &Apply<'_>, out: &mut Out) -> Verdict {
        let (id, _) = self.open(asked.text)?;
        let steps: Vec<Step> = asked.steps.iter().map(step).collect::<Result<_, _>>()?;
        let edit = match asked.unit {
            Some(Unit::Utf16) => Edit::from_utf16(steps, &self.at(id, asked.base)?),
            _ => {
                let (edit, length): (Edit, _) =
                    (steps.into_iter().collect(), self.length_at(id, asked.base)?);
                edit.fits(length).map(|()| edit)
            }
        };
        let edit = edit.map_err(|misfit| {
            invalid(format!("{misfit} in version {} of `{}`; count again", asked.base, asked.text))
        })?;
        self.check_effort(id, asked.base, &edit)?;
        let edit = self.rebased(id, asked.base, edit);
        self.commit(cx, id, asked.base, edit, None, out)
    }

    pub(super) fn undo(&mut self, cx: &Context<'_>, undo: &Undo<'_>, out: &mut Out) -> Verdict {
        let (id, _) = self.open(undo.text)?;
        let version = match undo.version {
            Some(version) => version,
            None => {
                // Not the first version: that would empty the text.
                let mut later = self.since(id, Revision(id.0)).rev();
                let own = later.find(|(version, row)| {
                    *row.agent == *cx.caller.name && row.undoes.is_none() && !self.undone(id, *version).1
                });
                let none = || {
                    not_found(format!(
                        "you have no edit of `{}` that can be undone; name a version, see `synod text changes`",
                        undo.text
                    ))
                };
                own.ok_or_else(none)?.0
            }
        };
        self.version(id, version)?;
        let (last, is_undone) = self.undone(id, version);
        if is_undone {
            return Err(conflict(format!(
                "version {version} of `{}` was already undone by version {last}; to redo it, undo version {last}",
                undo.text
            )));
        }
        self.check_whole(id, last, version)?;
        // What comes back stands before later text at the same place, which replaced or followed its neighbour.
        let undo = self.version(id, last)?.undo.clone();
        self.check_effort(id, last, &undo)?;
        let mut edit = self.since(id, last).fold(undo, |undo, (_, row)| undo.after(&row.edit, true));
        if let Some(text) = self.tables.texts.get(id) {
            // Also what was deleted for a while, and came back.
            edit = edit.compose(&text.without(version).after(&edit, false));
        }
        let done = self.commit(cx, id, last, edit, Some(last), out)?;
        let newest = self.tables.texts.get(id).map(|text| text.version);
        if let Some(row) = self.tables.versions.edit(&(id, Serial(last.0))) {
            row.undone = newest;
        }
        Ok(done)
    }

    /// The last one of a version, the one that undid it, the one that undid that, and so on; and whether the version is undone by now.
    fn undone(&self, id: Serial, version: Revision) -> (Revision, bool) {
        let (mut last, mut is_undone) = (version, false);
        while let Some(next) = self.tables.versions.get(&(id, Serial(last.0))).and_then(|row| row.undone) {
            (last, is_undone) = (next, !is_undone);
        }
        (last, is_undone)
    }

    pub(super) fn delete(&mut self, cx: &Context<'_>, delete: &Delete<'_>, out: &mut Out) -> Verdict {
        let Some(&id) = self.tables.names.get(delete.text) else {
            return out.reply(&Deleted { deleted: false });
        };
        self.tables.versions.del_under(id);
        let marks: Vec<_> = self.marks_of(id).map(|(name, _)| (id, name.clone())).collect();
        for key in marks {
            self.tables.marks.del(&key);
        }
        if let Some(text) = self.tables.texts.get(id) {
            let bytes = text.content.0.len_bytes() as u64 + text.history;
            self.tables.bytes.set(self.tables.bytes.get() - bytes);
        }
        self.tables.texts.del(id);
        self.tables.named.del(id, 0);
        self.tables.names.del(delete.text);
        out.event(&TextDeleted { text: delete.text, agent: &cx.caller.name });
        out.reply(&Deleted { deleted: true })
    }

    /// Refuses to undo a version if later ones have changed what it inserted: only fragments of them would be left.
    fn check_whole(&self, id: Serial, last: Revision, version: Revision) -> Result<(), Refusal> {
        let (row, Some(text)) = (self.version(id, version)?, self.tables.texts.get(id)) else {
            return Ok(());
        };
        let inserted = row.edit.steps().iter().filter(|step| matches!(step, Step::Insert(_))).count();
        let (pieces, left) = text.left_of(version);
        if row.undoes.is_some() || pieces <= inserted && left == row.inserted() {
            return Ok(());
        }
        let later = self.since(id, last).map(|(version, _)| version.to_string());
        Err(conflict(format!(
            "what version {version} of `{}` inserted was changed since; undo those changes first, or edit the text (later versions: {})",
            text.name,
            later.take(10).collect::<Vec<_>>().join(", ")
        )))
    }

    /// How many versions of other agents came after this one.
    fn merged(&self, cx: &Context<'_>, id: Serial, base: Revision) -> u64 {
        self.since(id, base).filter(|(_, row)| *row.agent != *cx.caller.name).count() as u64
    }

    /// Commits an edit that was not typed, but quoted or found by comparing; `parts` are what it replaces. It is refused if another agent has changed since what it replaces.
    fn commit_model(
        &mut self,
        cx: &Context<'_>,
        id: Serial,
        base: Revision,
        mut edit: Edit,
        mut parts: Passages,
        out: &mut Out,
    ) -> Verdict {
        self.check_effort(id, base, &edit)?;
        let mut changed: Option<(u64, Revision, &str)> = None;
        for (version, row) in self.since(id, base) {
            changed = match changed {
                None => {
                    parts.changed_by(&row.edit).map(|at| (row.edit.moved(at, false), version, &*row.agent))
                }
                Some((at, first, agent)) => Some((row.edit.moved(at, false), first, agent)),
            };
            parts.follow(&row.edit);
            edit = edit.after(&row.edit, false);
        }
        match (changed, self.tables.texts.get(id)) {
            (Some((at, version, agent)), Some(text)) => {
                let content = &text.content.0;
                let line = content.char_to_line(at as usize);
                let quoted: String = content.line(line).chars().take(QUOTED).collect();
                let who =
                    if *agent == *cx.caller.name { "you have".to_owned() } else { format!("`{agent}` has") };
                Err(conflict(format!(
                    "{who} changed this part of `{}` in version {version}; line {} is now {}; read the text again, it is at version {}",
                    text.name,
                    line + 1,
                    serde_json::Value::from(quoted.trim_end_matches('\n')),
                    text.version
                ))
                .current(text.version.0, None))
            }
            _ => self.commit(cx, id, base, edit, None, out),
        }
    }

    fn check_effort(&self, id: Serial, base: Revision, edit: &Edit) -> Result<(), Refusal> {
        let most = EFFORT_MAX / edit.steps().len().max(1);
        let may_exceed = self.tables.texts.get(id).is_some_and(|text| text.versions > most as u64);
        if may_exceed && self.since(id, base).nth(most).is_some() {
            return Err(exhausted(format!(
                "an edit of so many places can be merged with {most} later versions, and version {base} has more; read the text again and edit its newest version"
            )));
        }
        Ok(())
    }

    /// An edit of the version `base` as it follows the newest one.
    fn rebased(&self, id: Serial, base: Revision, edit: Edit) -> Edit {
        self.since(id, base).fold(edit, |edit, (_, row)| edit.after(&row.edit, false))
    }

    /// Makes a version of an edit that was made on the newest one, or transformed over all versions after `base`.
    fn commit(
        &mut self,
        cx: &Context<'_>,
        id: Serial,
        base: Revision,
        edit: Edit,
        undoes: Option<Revision>,
        out: &mut Out,
    ) -> Verdict {
        let merged = self.merged(cx, id, base);
        let version = Revision(out.serial().0 + self.tables.skipped.get());
        self.add_version(cx, id, version, edit, undoes, out)?;
        out.reply(&Edited { version, merged, changed: true })
    }

    /// Adds a version whose edit was made on the newest one.
    fn add_version(
        &mut self,
        cx: &Context<'_>,
        id: Serial,
        version: Revision,
        edit: Edit,
        undoes: Option<Revision>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let Some(text) = self.tables.texts.edit(id) else { return Err(not_found("no such text")) };
        let (agent, settings) = (&cx.caller.name, cx.settings);
        let misfit = |misfit: crate::edit::Misfit| invalid(misfit.to_string());
        let undo = edit.invert(&text.content.0).map_err(misfit)?;
        let before = text.content.0.len_bytes() as u64 + text.history;
        let length = text.content.0.len_bytes() as u64;
        let drops_name = blobs::is_near_name(&edit, &text.content.0);
        edit.apply(&mut text.content.0).map_err(misfit)?;
        let changes_names = drops_name || blobs::is_near_name(&undo, &text.content.0);
        let now = text.content.0.len_bytes() as u64;
        if now > length && now > settings.text_max_bytes {
            return Err(exhausted(format!(
                "`{}` would have {now} bytes, and the limit is {}; shorten it, use several texts, or raise the limit with `synod space set text_max_bytes`",
                text.name, settings.text_max_bytes
            )));
        }
        let inserted = match undoes.and_then(|undoes| self.tables.versions.get(&(id, Serial(undoes.0)))) {
            // What comes back belongs to those who wrote it.
            Some(undone) => undone.deleted.clone(),
            None => vec![Part { length: u64::MAX, version, author: text.author(agent) }],
        };
        let deleted = text.attribute(&edit, inserted, Revision(0));
        let row = Version { edit, undo, deleted, agent: agent.clone(), at: cx.now(), undoes, undone: None };
        (text.version, text.versions, text.history) =
            (version, text.versions + 1, text.history + row.bytes());
        // The oldest versions make room, but the newest one always stays.
        let mut oldest = Revision(0);
        let kept = self.tables.versions.under(id);
        let mut dropped = Vec::new();
        for (key, old) in kept {
            oldest = Revision(key.1.0);
            if text.versions <= settings.text_versions_max && text.history <= settings.text_history_max_bytes
            {
                break;
            }
            (text.versions, text.history) = (text.versions - 1, text.history - old.bytes());
            dropped.push(*key);
            oldest = version;
        }
        // Text that comes back may name versions that are no longer kept.
        if !dropped.is_empty() || undoes.is_some() {
            text.attribute(&Edit::default(), Vec::new(), oldest);
        }
        let after = now + text.history;
        let all = self.tables.bytes.get() + after - before;
        self.tables.bytes.set(all);
        if after > before && all > settings.texts_max_bytes {
            return Err(exhausted(format!(
                "all texts together have {all} bytes with their versions, and the limit is {}; delete some, or raise the limit with `synod space set texts_max_bytes`",
                settings.texts_max_bytes
            )));
        }
        out.event(&TextEdited { text: &text.name, version, agent: &row.agent, undoes });
        self.move_marks(id, &row.edit);
        if changes_names && settings.rules().keeps_named_blobs() {
            self.note_blobs(id);
        }
        for key in dropped {
            self.tables.versions.del(&key);
        }
        self.tables.versions.put((id, Serial(version.0)), row);
        Ok(())
    }
}

fn step(sent: &StepSent<'_>) -> Result<Step, Refusal> {
    match *sent {
        StepSent { retain: Some(n), insert: None, delete: None } => Ok(Step::Retain(n)),
        StepSent { retain: None, insert: Some(new), delete: None } => Ok(Step::Insert(new.into())),
        StepSent { retain: None, insert: None, delete: Some(n) } => Ok(Step::Delete(n)),
        _ => Err(invalid("a step has one of `retain`, `insert` and `delete`; send several steps")),
    }
}
