//! Explains refusals of numbers that a restored space has never issued.
//!
//! Fences, tasks, tickets and revisions come from earlier answers. If a refused command contains one above the highest number of the space, it comes from history that was lost in a restore.

use crate::handle::Handle;
use synod_core::catalogue::{self, Spec};
use synod_core::json::Object;
use synod_core::lineage::Lineage;
use synod_core::machine::Out;
use synod_core::machines::space;
use synod_core::record::{Field, Kind};
use synod_core::refusal::{Code, Refusal};

/// Whether such a number can cause this refusal.
pub(super) fn may_explain(refusal: &Refusal) -> bool {
    matches!(refusal.code, Code::Stale | Code::NotFound | Code::Gone | Code::Conflict)
}

/// Adds this reason to a refusal if it applies.
pub(super) async fn explain(
    handle: &Handle,
    principal: &str,
    spec: &Spec,
    fields: &str,
    refusal: &mut Refusal,
) {
    let Ok(said) = serde_json::from_str::<Object<'_>>(fields) else { return };
    let given = spec.fields.iter().filter(|field| is_given_out(spec, field));
    let Some(named) = given.filter_map(|field| said.get(field.name)?.get().parse::<u64>().ok()).max() else {
        return;
    };
    let Some(newest) = newest(handle, principal).await else { return };
    // A restore leaves out the numbers that its lost requests may have had.
    let may_be_skipped =
        named < newest - newest % Out::SKIPPED && newest % Out::SKIPPED < named % Out::SKIPPED;
    if newest < named || may_be_skipped && handle.lineage() != Lineage::default() {
        let (what, advice) = refusal.text.rsplit_once("; ").unwrap_or((&refusal.text, "check the number"));
        refusal.text = format!(
            "{what} (the highest number in this space is {newest}; it may have been restored from an older backup); {advice}"
        )
        .into();
    }
}

/// Whether a field takes a number that replies of its machine contain.
fn is_given_out(spec: &Spec, field: &Field) -> bool {
    let name = field.name.trim_start_matches("if_").trim_start_matches("expected_");
    let measures = name.ends_with("_ms") || name.ends_with("_bytes") || name.ends_with("_max");
    let mut replies = catalogue::commands().filter(|other| other.machine == spec.machine);
    let is_number = |field: &Field| matches!(field.kind, Kind::Number);
    let answered = |fields: &[Field]| {
        fields.iter().any(|field| match field.kind {
            Kind::List(Kind::Record(inner)) => {
                inner.iter().any(|field| field.name == name && is_number(field))
            }
            _ => field.name == name && is_number(field),
        })
    };
    is_number(field) && !measures && replies.any(|other| answered(other.reply))
}

/// The highest number that the space has issued.
async fn newest(handle: &Handle, principal: &str) -> Option<u64> {
    #[derive(serde::Deserialize)]
    struct Shown {
        serial: u64,
        index: u64,
    }
    let show = space::Query::Show(space::Show { id: None });
    let Shown { serial, index } = handle.look(principal, |query| show.put(query)).await.ok()?;
    Some(serial.max(index))
}
