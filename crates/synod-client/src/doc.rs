//! Documents that merge, and copies of them for offline work.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use serde_json::json;
//! use synod_client::{DocCopy, DocFile, Rule};
//! // Online: each key merges by its rule, so writers do not overwrite each other.
//! heron.doc().create("review-17", Rule::Last, &[("tokens", Rule::Sum), ("done", Rule::Set)]).await?;
//! heron.doc().write("review-17", "tokens", &json!(40)).await?;
//! // Offline: edit a copy, and synchronise it with the node later.
//! let mut copy = DocCopy::new("review-17", "heron@laptop")?;
//! heron.doc().sync(&mut copy).await?;
//! copy.write("tokens", &json!(2))?;
//! heron.doc().sync(&mut copy).await?;
//! assert_eq!(copy.read("tokens"), json!(42));
//! // In a file, a copy outlives its process, and several processes may edit it at once.
//! let file = DocFile::create("review-17.copy", &copy)?;
//! file.edit(|copy| copy.write("tokens", &json!(3)))?;
//! file.sync(heron.doc()).await?;
//! # Ok(())
//! # }
//! ```

mod copy;
mod file;
mod sync;

pub use copy::DocCopy;
pub use file::{DocFile, Turn};
pub use sync::Synced;
pub use synod_values::merge::{Rule, State};

use crate::error::{Error, Refusal};
use crate::verbs::doc;
use crate::verbs::handles::Docs;
use serde_json::Value;

impl Docs<'_> {
    /// Creates a doc and returns its number. An existing doc with the same rules is returned; one with other rules is a `conflict`.
    pub async fn create(&self, doc: &str, rule: Rule, rules: &[(&str, Rule)]) -> Result<u64, Error> {
        let rule_of =
            |(key, rule): &(&str, Rule)| doc::CreateRule { key: (*key).into(), rule: rule.word().into() };
        let rules = rules.iter().map(rule_of).collect();
        let create = doc::Create { doc: doc.into(), rule: Some(rule.word().into()), rules };
        Ok(self.space.send(&create).await?.id)
    }

    /// Sets how a key merges. Once the key is written, another rule is a `conflict`.
    pub async fn rule(&self, doc: &str, key: &str, rule: Rule) -> Result<(), Error> {
        self.space.tell(&doc::Rule { doc: doc.into(), key: key.into(), rule: rule.word().into() }).await
    }

    /// Returns the doc with its first 1000 keys and the digest of the node's state.
    pub async fn show(&self, doc: &str) -> Result<Value, Error> {
        let (doc, limit) = (doc.into(), Some(1000));
        self.space.ask(&doc::Show { doc, limit, digest: true, ..Default::default() }).await
    }

    /// Synchronises a copy with the node, in both directions. Afterwards both have the same edits, and the copy has the node's rules.
    ///
    /// Creates the doc if it does not exist and the copy was never synchronised.
    /// Safe to repeat at any time; after an interruption the next call continues.
    ///
    /// Refused as:
    ///
    /// - `conflict` when the copy was restored from a backup after it had been synchronised, or when it uses another rule for a key than the node;
    /// - `gone` when the doc was deleted;
    /// - `invalid` when the copy's clock is too far ahead ([`DocCopy::stamp_anew`]).
    pub async fn sync(&self, copy: &mut DocCopy) -> Result<Synced, Error> {
        sync::boxed(self.space, copy).await
    }
}

/// Turns a refusal of the merge rules into the SDK's error.
fn refused(by_rule: synod_values::refusal::Refusal) -> Error {
    refusal(by_rule.code.word(), by_rule.text.into_owned())
}

/// The merge rule that this JSON text names.
fn rule_named(word: &Value) -> Option<Rule> {
    Rule::ALL.iter().find(|rule| *word == rule.word()).copied()
}

/// A refusal with this code, for conditions that only the copy can check.
fn refusal(code: &str, detail: String) -> Error {
    Error::Refused(Box::new(Refusal { code: code.to_owned(), detail, ..Refusal::default() }))
}
