//! The paths, names and idempotency keys of steps. Every SDK computes the same.

/// Words of the node's warning that it has reopened a failure which calls had followed. No replay can follow all records then.
pub const REOPENED: &str = "is tried again, although";
/// Words of the refusal to retry a task that another one has replaced.
pub const REPLACED: &str = "a retry above it has put a new task in its place";
/// Words of `why` about a child whose parent may have made up for it.
pub const PASSED: &str = "has gone on after its failure";
/// Words of `why` about a child or follow-up of a saga that has ended.
pub const GIVEN_UP: &str = "has ended without it, and may have compensated";
/// The same for a saga that has acted on the failure of this child, or has begun again.
pub const LEFT_BEHIND: &str = "has gone on without it, and may have compensated";
/// Words of `why` about a task that was not cancelled by a filter.
pub const DROPPED: &str = "was cancelled on its own, or its run no longer needed it";
/// Words of `why` about one that was. They follow the filter.
pub const STOPPED: &str = "has stopped it; of the retries by a filter, only one by the same takes that back";
/// Words of `why` about an ended task that needs a person's yes.
pub const UNAPPROVED: &str = "was not approved";
/// Words of `why` about a dead task that may undo the work of its saga.
pub const REFUND: &str = "may be a refund";
/// Words of `why` about a cancelled task that has not ended yet.
pub const CANCELLING: &str = "it was cancelled, and";
/// Words of `why` about a task that compensates when it is retried.
pub const OWES_COMPENSATION: &str = "a retry continues with that";
/// Words of `why` about a saga whose records do not tell whether it has compensated.
pub const OWN_ERROR: &str = "has died of an error of its own";
/// Words of `why` about a child whose parent is deleted, so that no record tells.
pub const DELETED: &str = "is deleted, and may have gone on after its failure";
/// Words of `why` about failed steps that may have had their effect.
pub const IN_DOUBT: &str = "may have lost only the answer";
/// Words of the reason for which a worker has stopped a loop.
pub const SHIFTED: &str = "would get each other's records";
/// Words of the reason for which a worker has stopped a run whose repeated step has changed what a later effect should be.
pub const OUTDATED: &str = "has had its effect before the repeat of";
/// The warning from which workers learn that they may go on after that.
pub const KEPT: &str = "an operator has kept results that a repeated step has outdated";
/// Words of a worker's warning about a step that may have had its effect.
pub const LOST_ANSWER: &str = "may have lost only its answer";

/// From this `restarts` on, a reopened failure stands for a result that an operator has forgotten.
pub const FORGOTTEN: u64 = 1 << 31;

/// The path of a step, such as `agent#1/tool#2`, which the steps inside of it send as `inside`.
pub fn path(inside: Option<&str>, name: &str, occurrence: u64) -> String {
    let name = name.replace('%', "%25").replace('/', "%2F");
    inside.map_or_else(|| format!("{name}#{occurrence}"), |outer| format!("{outer}/{name}#{occurrence}"))
}

/// The key of a step for outside services. `space` is the identity of the space, and `task` the `key_base` of the claim, or else the number.
pub fn key(
    space: &str,
    task: impl std::fmt::Display,
    restarts: u64,
    inside: Option<&str>,
    name: &str,
    occurrence: u64,
) -> String {
    let step = match inside {
        Some(_) => format!("/{}", path(inside, name, occurrence)),
        None => format!("{occurrence} {name}"),
    };
    blake3::hash(format!("{space} {task} {restarts} {step}").as_bytes()).to_hex()[..32].to_owned()
}

/// The CRC-32 of the input of a call.
pub fn checksum(text: &str) -> u32 {
    let bit = |sum: u32, _| (sum >> 1) ^ (0xedb8_8320 * (sum & 1));
    !text.bytes().fold(!0, |sum, byte| (0..8).fold(sum ^ u32::from(byte), bit))
}

/// What the items of a batch have in common: their names without the words that contain digits.
pub fn series(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.map(|word| if word.contains(char::is_numeric) { "0" } else { word }).collect::<Vec<_>>().join(" ")
}

/// What the steps of one item have in common: the words of their names that contain digits.
pub fn item(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| word.contains(char::is_numeric)).collect::<Vec<_>>().join(" ")
}

/// Why a run does not go on: it would take a recorded effect for another one. `how` says what differs now.
pub fn outdated(task: u64, name: &str, repeated: &str, how: &str) -> String {
    format!(
        "`{name:.60}` {OUTDATED} `{repeated:.60}`, and {how}; `synod queue steps {task}` shows what has succeeded, so correct the difference by hand or in a new task; `synod queue retry {task} --keep` goes on with all old results; in the code, raise the errors of a batch before any step that depends on its other items"
    )
}

/// Why a loop does not go on: after the repeat of a step, the calls with this name are not those that were recorded.
pub fn shifted(name: &str, repeated: &str, occurrence: u64) -> String {
    format!(
        "after the repeat of `{repeated:.60}#{occurrence}`, the calls of `{name:.60}` {SHIFTED}; `synod queue steps` shows what has succeeded by now, so do only the rest in a new task; in the code, put each item into a step with a name of its own"
    )
}

/// The name of the step that releases an exclusive key. An SDK may append the key.
pub fn release(fence: u64) -> String {
    format!("(release {fence})")
}

/// The `inside` of the hold that takes a key again after the release of this fence.
pub fn renewal(inside: Option<&str>, fence: u64) -> String {
    path(inside, &format!("(again {fence})"), 1)
}

/// The path of the step whose code has made a call. It differs from `inside` only for a hold that takes its key again.
pub fn scope(inside: Option<&str>) -> Option<&str> {
    let (outer, last) = inside?.rsplit_once('/').map_or((None, inside?), |(outer, last)| (Some(outer), last));
    if last.starts_with("(again ") || last.starts_with("(timeout ") { outer } else { inside }
}

/// Tells an operator how to repeat all that a task has done since a hold.
pub fn repeat_advice(task: u64, inside: Option<&str>, key: &str, occurrence: u64) -> String {
    let escaped = |word: &str| word.replace('\'', r"'\''");
    let inside = inside.map(|path| format!(" --inside '{}'", escaped(path))).unwrap_or_default();
    let key = escaped(key);
    format!(
        "undo the effects of all steps since its hold, also in other branches, and repeat them with `synod queue retry {task} --from '{key}' --occurrence {occurrence}{inside}`"
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_advice_can_be_typed() {
        let advice = super::repeat_advice(7, Some("it's#1"), "o'neil", 2);
        assert!(advice.contains(r"--from 'o'\''neil' --occurrence 2 --inside 'it'\''s#1'`"), "{advice}");
    }
}
