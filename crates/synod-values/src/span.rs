//! Formats times, durations and byte counts for people.

use crate::ids::Millis;

/// A time of day in UTC.
pub fn clock(at: Millis) -> String {
    let seconds = at.0 / 1000;
    format!("{:02}:{:02}:{:02} UTC", seconds / 3600 % 24, seconds / 60 % 60, seconds % 60)
}

/// A duration, rounded to its two largest units.
pub fn about(ms: u64) -> String {
    let (s, m, h, d) = (ms / 1_000, ms / 60_000, ms / 3_600_000, ms / 86_400_000);
    match ms {
        0..1_000 => format!("{ms} ms"),
        1_000..10_000 => format!("{}.{} s", s, ms % 1_000 / 100),
        10_000..60_000 => format!("{s} s"),
        60_000..3_600_000 => format!("{m} min {} s", s % 60),
        3_600_000..86_400_000 => format!("{h} h {} min", m % 60),
        _ => format!("{d} d {} h", h % 24),
    }
}

/// A configured duration, with all its units.
pub fn exact(ms: u64) -> String {
    let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1_000, "s"), (1, "ms")];
    let mut left = ms;
    let parts: Vec<String> = units
        .iter()
        .filter_map(|(unit, name)| {
            let n = left / unit;
            left %= unit;
            (n > 0).then(|| format!("{n} {name}"))
        })
        .collect();
    if parts.is_empty() { "0 ms".to_owned() } else { parts.join(" ") }
}

/// A number of bytes.
pub fn bytes(n: u64) -> String {
    match n {
        0..1_024 => format!("{n} B"),
        1_024..1_048_576 => format!("{} KiB", n >> 10),
        1_048_576..1_073_741_824 => format!("{} MiB", n >> 20),
        _ => format!("{}.{} GiB", n >> 30, (n >> 20) % 1_024 * 10 / 1_024),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_two_largest_units_say_about_how_long() {
        let said = [0, 999, 1_250, 12_900, 61_000, 11_512_854, 90_000_000].map(about);
        assert_eq!(said, ["0 ms", "999 ms", "1.2 s", "12 s", "1 min 1 s", "3 h 11 min", "1 d 1 h"]);
    }

    #[test]
    fn what_was_set_is_said_whole() {
        assert_eq!([0, 90_061_001].map(exact), ["0 ms", "1 d 1 h 1 min 1 s 1 ms"]);
    }
}
