//! Timestamps as RFC 3339 in UTC, with milliseconds.

use jiff::Timestamp;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use std::time::{SystemTime, UNIX_EPOCH};

/// The system clock, in milliseconds since 1970.
pub fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as u64)
}

/// Milliseconds since 1970 as `2026-01-31T10:52:00.000Z`.
pub fn stamp(ms: u64) -> String {
    let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    format!("{:.3}", at.unwrap_or(Timestamp::MAX))
}

/// Parses a time with its offset, such as `2026-01-31T10:52:00Z`, to milliseconds since 1970. A time without one could be meant as local.
pub fn read(text: &str) -> Option<u64> {
    text.parse::<Timestamp>().ok()?.as_millisecond().try_into().ok()
}

/// Parses a time as ISO 8601 and its relatives write it: with any offset, or without one (then UTC), also a date alone.
///
/// The name of a zone needs its offset, or the time would be taken for UTC.
pub fn read_any(text: &str) -> Option<u64> {
    let pieces =
        Pieces::parse(text).ok().filter(|it| it.offset().is_some() || it.time_zone_annotation().is_none())?;
    let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
    let at = pieces.to_numeric_offset().unwrap_or(Offset::UTC).to_timestamp(local).ok()?;
    at.as_millisecond().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_formatted_and_parsed() {
        for (ms, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (951_827_696_007, "2000-02-29T12:34:56.007Z"),
            (1_767_225_599_999, "2025-12-31T23:59:59.999Z"),
        ] {
            assert_eq!(stamp(ms), text);
            assert_eq!(read(text), Some(ms));
        }
        assert_eq!(read("2025-12-31T23:59:59.5Z"), Some(1_767_225_599_500));
        assert_eq!(read("2025-12-31T23:59:59Z"), Some(1_767_225_599_000));
        assert_eq!(read("2026-01-01T00:59:59+01:00"), Some(1_767_225_599_000));
        for bad in [
            "",
            "2025-12-31",
            "2025-12-31T23:59:59",
            "2025-13-01T00:00:00Z",
            "2025-02-29T00:00:00Z",
            "2024-04-31T00:00:00Z",
            "x-1-1T0:0:0Z",
        ] {
            assert_eq!(read(bad), None, "{bad}");
        }
    }

    #[test]
    fn other_programs_may_leave_out_the_offset_or_the_time() {
        for text in ["2026-01-31T10:52:00.000000000Z", "2026-01-31T02:52:00-08:00", "2026-01-31 10:52:00"] {
            assert_eq!(read_any(text), Some(1_769_856_720_000), "{text}");
        }
        assert_eq!(read_any("2026-01-31"), Some(1_769_817_600_000));
        assert_eq!(["tomorrow", "", "0001-01-01T00:00:00Z", "2026-13-01"].map(read_any), [None; 4]);
        assert_eq!(read_any("2026-01-31T19:52[Asia/Tokyo]"), None);
    }
}
