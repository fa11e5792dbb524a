//! Times for people: "3 s ago", "in 29 s", and RFC 3339 for distant dates.

pub use synod_core::span::{about as span, bytes, exact};
pub use synod_node::stamp::{now_ms as now, read, stamp as rfc3339};

/// Whether a number is a timestamp: names of durations end with their unit, and serial numbers stay below the year 2001 in milliseconds.
pub fn is_time(name: &str, number: u64) -> bool {
    // Settings and values of users may be as large, without being a time.
    !["min", "max", "default", "value"].contains(&name)
        && !name.ends_with("_ms")
        && !name.ends_with("bytes")
        && (1_000_000_000_000..100_000_000_000_000).contains(&number)
}

/// A timestamp relative to now.
pub fn seen(ms: u64) -> String {
    seen_from(ms, now())
}

fn seen_from(ms: u64, now: u64) -> String {
    let day = 86_400_000;
    if ms.abs_diff(now) > 30 * day {
        return rfc3339(ms);
    }
    match ms > now {
        true => format!("in {}", span(ms - now)),
        false => format!("{} ago", span(now - ms)),
    }
}

/// A duration in its largest unit only, for a column.
pub fn short(ms: u64) -> String {
    match ms {
        0..1_000 => "0 s".to_owned(),
        1_000..100_000 => format!("{} s", ms / 1_000),
        100_000..7_200_000 => format!("{} min", ms / 60_000),
        7_200_000..172_800_000 => format!("{} h", ms / 3_600_000),
        _ => format!("{} d", ms / 86_400_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_written_for_people() {
        assert_eq!(rfc3339(0), "1970-01-01T00:00:00.000Z");
        assert_eq!(read("2000-02-29T01:30:00+01:30"), Some(951_782_400_000));
        assert_eq!(
            (read("2000-02-28T23:00:00.5-01:00"), read("yesterday"), read("")),
            (Some(951_782_400_500), None, None)
        );
        assert_eq!(rfc3339(951_782_400_000), "2000-02-29T00:00:00.000Z");
        assert_eq!(rfc3339(1_769_856_720_123), "2026-01-31T10:52:00.123Z");
        let now = 1_769_856_720_123;
        assert_eq!(seen_from(now + 29_500, now), "in 29 s");
        assert_eq!(seen_from(now - 3_200, now), "3.2 s ago");
        assert_eq!(seen_from(now - 3_600_000 * 5, now), "5 h 0 min ago");
        assert!(is_time("until", now) && !is_time("lease_ms", now) && !is_time("task", 871));
        assert_eq!(bytes(1_610_612_736), "1.5 GiB");
        assert_eq!([0, 1_500, 604_800_000].map(exact), ["0 ms", "1 s 500 ms", "7 d"]);
    }
}
