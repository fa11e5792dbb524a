//! Rejects queries that continue from a number which the space never returned. Otherwise the caller would get an empty page, and later miss everything below that number.
//!
//! Topics, journals and events check their own cursors; this module covers every query with a numeric `after`.

use crate::common::query::Query;
use std::collections::BTreeMap;
use std::sync::LazyLock;
use synod_core::catalogue::{self, Spec};
use synod_core::fold::Fold;
use synod_core::lineage::ahead;
use synod_core::record::Kind;
use synod_core::refusal::Refusal;

/// The field that continues from an earlier answer.
const AFTER: &str = "after";

/// The queries with that field, by machine and verb. One with a range counts by itself, not in numbers of the space.
static PAGED: LazyLock<BTreeMap<(u8, u8), &'static Spec>> = LazyLock::new(|| {
    let numbered = |spec: &&Spec| {
        spec.fields
            .iter()
            .any(|field| field.name == AFTER && matches!(field.kind, Kind::Number) && field.range.is_none())
    };
    catalogue::queries().filter(numbered).map(|spec| ((spec.machine_tag, spec.tag), spec)).collect()
});

/// Refuses a query whose `after` is greater than every number that the space has assigned.
pub fn check_place(fold: &Fold, query: &[u8]) -> Result<(), Refusal> {
    let [machine, verb, ..] = query else { return Ok(()) };
    let Some(spec) = PAGED.get(&(*machine, *verb)) else { return Ok(()) };
    let newest = fold.serial().max(fold.index().0);
    // Malformed queries are refused when they are answered.
    match Query::read(spec, query).and_then(|query| query.number(AFTER)) {
        Some(after) if after > newest => Err(ahead(
            format!("`after` is {after}, but the highest number in this space is {newest}"),
            newest,
        )),
        _ => Ok(()),
    }
}
