//! Completes a search in a list whose payloads had to be read from the log first.

use crate::machine::Sought;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

type Members<'j> = BTreeMap<&'j str, &'j RawValue>;

/// Removes the undecided rows that lack the text from an answer that begins with its list. Returns whether there were any.
pub fn sift(json: &mut String, sought: &Sought) -> bool {
    let Some(start) = json.find('[') else { return false };
    let mut list = serde_json::Deserializer::from_str(&json[start..]).into_iter::<Vec<&RawValue>>();
    let Some(Ok(rows)) = list.next() else { return false };
    let stays = |(nth, row): &(usize, &str)| !sought.rows.contains(nth) || has_text(row, sought);
    let kept: Vec<&str> = rows.iter().map(|row| row.get()).enumerate().filter(stays).map(|it| it.1).collect();
    let has_removed = kept.len() < rows.len();
    *json = format!("{}[{}]{}", &json[..start], kept.join(","), &json[start + list.byte_offset()..]);
    has_removed
}

fn has_text(row: &str, sought: &Sought) -> bool {
    let members: Members<'_> = serde_json::from_str(row).unwrap_or_default();
    sought.fields.iter().any(|name| {
        let raw = || STANDARD.decode(members.get(&*format!("{name}_base64"))?.get().trim_matches('"')).ok();
        members.get(name).is_some_and(|own| sought.is_in(own.get().as_bytes()))
            || raw().is_some_and(|own| sought.is_in(&own))
    })
}
