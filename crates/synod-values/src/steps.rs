//! The paths, names and idempotency keys of steps. Every SDK computes the same.

/// Words of a worker's warning about a step that may have had its effect.
pub const LOST_ANSWER: &str = "may have lost only its answer";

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

/// How `queue retry --from` names a step, quoted for a shell.
pub fn address(inside: Option<&str>, name: &str, occurrence: u64) -> String {
    let is_plain = inside.is_none() && occurrence == 1 && !name.contains('#');
    let word = if is_plain { name.to_owned() } else { path(inside, name, occurrence) };
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// What to do after a stop by rule 6 at this record.
pub fn remedies_for_departure(task: u64, inside: Option<&str>, name: &str, occurrence: u64) -> String {
    format!(
        "correct the code and retry the task; or accept its records with `synod queue retry {task} --force`; or repeat this step and all later effects with `--from {:.300}`",
        address(inside, name, occurrence)
    )
}

/// Tells an operator how to repeat all that a task has done since it got an exclusive key.
pub fn repeat_advice(task: u64, inside: Option<&str>, name: &str, occurrence: u64) -> String {
    format!(
        "undo the effects of all steps since its hold, also in other branches, and repeat them with `synod queue retry {task} --from {}`",
        address(inside, name, occurrence)
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_address_can_be_typed() {
        assert_eq!(super::address(Some("it's#1"), "a/b", 2), r"'it'\''s#1/a%2Fb#2'");
        assert_eq!(super::address(None, "a/b", 1), "'a/b'");
        assert_eq!(super::address(None, "pay#2", 1), "'pay#2#1'");
    }
}
