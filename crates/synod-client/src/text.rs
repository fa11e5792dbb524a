//! Texts that many agents edit, and copies of them that accept edits at once.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! heron.text().write("notes.md", "Buy milk.\n", None).await?;
//! let mut copy = heron.text().copy("notes.md").await?;
//! copy.replace(4..8, "oat milk")?;
//! assert_eq!(copy.text(), "Buy oat milk.\n");
//! // Sends this edit, and merges those of others.
//! heron.text().sync(&mut copy).await?;
//! # Ok(())
//! # }
//! ```

use crate::error::{Error, Fault, Refusal};
use crate::events::Events;
use crate::random;
use crate::verbs::handles::Texts;
use crate::verbs::text::{Apply, ApplyStep, Changes, ChangesReply, Read, WriteReply};
use crate::verbs::{self, Verb as _};
use serde_json::Value;
use std::ops::Range;
use std::sync::Arc;
use synod_values::edit::{Draft, Misfit, diff};
pub use synod_values::edit::{Edit, Step};

/// A copy of a text. Edits are made at once, and [`Texts::sync`] exchanges them with the node.
///
/// Positions count Unicode code points.
#[derive(Debug)]
pub struct TextCopy {
    name: String,
    draft: Draft,
    /// The request key of the edit that is sent. After a lost answer the node recognises it.
    key: Option<String>,
    /// The version of that edit, once the node has answered.
    own: Option<u64>,
    /// What others changed and no call has returned yet.
    changes: Vec<Edit>,
    /// Opened by [`Texts::changed`].
    events: Option<Events>,
}

impl TextCopy {
    /// The name of the text.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The text with all own edits.
    pub fn text(&self) -> String {
        self.draft.text().to_string()
    }

    /// The newest version that was merged.
    pub fn version(&self) -> u64 {
        self.draft.version()
    }

    /// Whether there are own edits that the node has not confirmed.
    pub fn is_ahead(&self) -> bool {
        self.draft.is_ahead()
    }

    /// Replaces a part of the text. An empty range inserts, an empty text deletes.
    pub fn replace(&mut self, range: Range<u64>, new: &str) -> Result<(), Error> {
        let steps = [
            Step::Retain(range.start),
            Step::Insert(new.into()),
            Step::Delete(range.end.saturating_sub(range.start)),
        ];
        self.edit(&steps.into_iter().collect())
    }

    /// Replaces the whole text. Only the words that differ are changed.
    pub fn write(&mut self, new: &str) {
        let edit = diff(&self.text(), new);
        // It fits, because it was made from this text.
        let _ = self.edit(&edit);
    }

    /// Makes an edit.
    pub fn edit(&mut self, edit: &Edit) -> Result<(), Error> {
        self.draft.edit(edit).map_err(unfit)
    }
}

fn unfit(misfit: Misfit) -> Error {
    Fault::Setup(misfit.to_string()).into()
}

impl Texts<'_> {
    /// Returns a copy of a text.
    pub async fn copy(&self, text: &str) -> Result<TextCopy, Error> {
        let (mut content, mut version, mut from_line) = (String::new(), None, None);
        loop {
            let page = Read { text: text.into(), version, from_line, ..Default::default() };
            let page = self.space.send(&page).await?;
            content += &page.content;
            (version, from_line) = (Some(page.version), page.next_line);
            if from_line.is_none() {
                let draft = Draft::new(&content, page.version);
                return Ok(TextCopy {
                    name: text.into(),
                    draft,
                    key: None,
                    own: None,
                    changes: Vec::new(),
                    events: None,
                });
            }
        }
    }

    /// Sends the edits of a copy, and merges the edits of others into it. Returns what those changed, in order.
    ///
    /// Safe to repeat at any time; after an error or an interruption the next call continues, and returns everything since the last one that succeeded.
    /// If the node refuses an edit, for example because a text may not be that long, the edit stays in the copy, and the next call sends it again.
    /// A copy that is so old that the node no longer keeps its version is refused as `gone`: make a new one.
    pub async fn sync(&self, copy: &mut TextCopy) -> Result<Vec<Edit>, Error> {
        self.space.refuse_key("text.sync")?;
        loop {
            let refused = self.push(copy).await?;
            // Also after a refusal, so that the copy does not become too old.
            let is_latest = self.pull(copy).await?;
            match refused {
                Some(refusal) if is_latest => return Err(refusal),
                None if is_latest && !copy.is_ahead() => return Ok(std::mem::take(&mut copy.changes)),
                _ => {}
            }
        }
    }

    /// Waits until others have changed the text, merges that like [`sync`](Texts::sync), and returns it.
    ///
    /// Cancelling this call loses nothing, so it can stand in a `select!` next to own edits.
    pub async fn changed(&self, copy: &mut TextCopy) -> Result<Vec<Edit>, Error> {
        loop {
            if copy.events.is_none() {
                let only = [("event", "text.edited,text.deleted"), ("match", &copy.name)];
                copy.events = Some(self.space.events(None, &only));
            }
            if let Some(events) = &mut copy.events {
                // Before the sync, so that no later change is missed.
                events.begin().await?;
            }
            let changes = self.sync(copy).await?;
            if !changes.is_empty() {
                return Ok(changes);
            }
            if let Some(events) = &mut copy.events {
                while events.next().await?.json()["data"]["text"] != copy.name {}
            }
        }
    }

    /// Sends the next edit, unless it was answered. Returns why it was refused.
    async fn push(&self, copy: &mut TextCopy) -> Result<Option<Error>, Error> {
        if copy.own.is_some() {
            return Ok(None);
        }
        let base = copy.version();
        let Some(edit) = copy.draft.to_send() else { return Ok(None) };
        let key = copy.key.get_or_insert_with(|| format!("text-{}", random::session())).clone();
        let steps = edit.steps().iter().map(sent).collect();
        let edit = Apply { text: copy.name.clone(), base, steps, unit: None }.json().to_string();
        match self.space.request("text", "apply").body(edit).key(Some(&key)).send().await {
            Ok(reply) => {
                let reply: WriteReply = verbs::read(synod_values::json::read(&reply).unwrap_or_default())?;
                copy.own = Some(reply.version);
                Ok(None)
            }
            Err(Error::Refused(refusal)) if is_final(&refusal) => {
                copy.draft.refused();
                copy.key = None;
                Ok(Some(Error::Refused(refusal)))
            }
            Err(error) => Err(error),
        }
    }

    /// Receives a page of versions, up to that of the edit that was sent. Returns whether there are no more.
    async fn pull(&self, copy: &mut TextCopy) -> Result<bool, Error> {
        let asked =
            Changes { text: copy.name.clone(), since: Some(copy.version()), limit: Some(1_000), unit: None };
        let page: ChangesReply = self.space.send(&asked).await?;
        for change in page.changes {
            let is_own = copy.own == Some(change.version);
            let edit: Edit = change.steps.into_iter().map(received).collect();
            let change = copy.draft.receive(change.version, &edit, is_own).map_err(unfit)?;
            if is_own {
                (copy.own, copy.key) = (None, None);
            } else {
                copy.changes.push(change);
            }
        }
        if page.next.is_none() && copy.own > Some(page.version) {
            // The node was restored from a backup that does not have it: send the edit again.
            copy.own = None;
        }
        Ok(page.next.is_none())
    }
}

/// Whether the command was decided. Without an index the refusal came before the request key was looked up, so an earlier try may have succeeded.
fn is_final(refusal: &Refusal) -> bool {
    let document: Value = serde_json::from_str(&refusal.document).unwrap_or_default();
    refusal.code == "invalid" || !document["index"].is_null()
}

fn sent(step: &Step) -> ApplyStep {
    match step {
        Step::Retain(n) => ApplyStep { retain: Some(*n), ..Default::default() },
        Step::Insert(new) => ApplyStep { insert: Some(new.to_string()), ..Default::default() },
        Step::Delete(n) => ApplyStep { delete: Some(*n), ..Default::default() },
    }
}

fn received(step: verbs::text::ChangesChangeStep) -> Step {
    match (step.insert, step.delete) {
        (Some(new), _) => Step::Insert(Arc::from(new)),
        (_, Some(n)) => Step::Delete(n),
        _ => Step::Retain(step.retain.unwrap_or_default()),
    }
}
