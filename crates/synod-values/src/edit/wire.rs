//! Edits as they are stored and shown.

use super::{Edit, Step};
use crate::codec::{Malformed, Reader, Wire};
use crate::record::{Kind, Typed};

crate::record! {
    /// A step through the text: one of `retain`, `insert` and `delete`.
    pub struct StepShown {
        /// This many characters stay as they are.
        retain: Option<u64>,
        /// This text is inserted.
        insert: Option<std::sync::Arc<str>>,
        /// This many characters are deleted.
        delete: Option<u64>,
    }
}

/// Steps as the API shows them.
pub fn shown(steps: &[Step]) -> Vec<StepShown> {
    let nothing = StepShown { retain: None, insert: None, delete: None };
    let shown = |step: &Step| match step {
        Step::Retain(n) => StepShown { retain: Some(*n), ..nothing.clone() },
        Step::Insert(new) => StepShown { insert: Some(new.clone()), ..nothing.clone() },
        Step::Delete(n) => StepShown { delete: Some(*n), ..nothing.clone() },
    };
    steps.iter().map(shown).collect()
}

impl Typed for Edit {
    const KIND: Kind = <Vec<StepShown>>::KIND;
}

impl<'a> Wire<'a> for Edit {
    fn put(&self, out: &mut Vec<u8>) {
        shown(self.steps()).put(out);
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        Ok(Vec::<StepShown>::get(from)?
            .into_iter()
            .map(|StepShown { retain, insert, delete }| match (insert, delete) {
                (Some(new), _) => Step::Insert(new),
                (_, Some(n)) => Step::Delete(n),
                _ => Step::Retain(retain.unwrap_or_default()),
            })
            .collect())
    }
}
