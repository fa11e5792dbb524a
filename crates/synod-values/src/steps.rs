//! The path and the idempotency key of a step. Every SDK computes the same.

/// The path of a step, such as `agent#1/tool#2`, which the steps inside of it send as `inside`.
pub fn path(inside: Option<&str>, name: &str, occurrence: u64) -> String {
    let name = name.replace('%', "%25").replace('/', "%2F");
    inside.map_or_else(|| format!("{name}#{occurrence}"), |outer| format!("{outer}/{name}#{occurrence}"))
}

/// The key of a step for outside services. `space` is the identity of the space.
pub fn key(
    space: &str,
    task: u64,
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
