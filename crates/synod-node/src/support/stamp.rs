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

/// Parses `2026-01-31T10:52:00Z`, with or without a fraction, to milliseconds since 1970; `None` for anything else. Only UTC is accepted.
pub fn read(text: &str) -> Option<u64> {
    let (date, time) = text.strip_suffix(['Z', 'z'])?.split_once(['T', 't'])?;
    let mut date = date.splitn(3, '-').map(digits);
    let (year, month, day) = (date.next()??, date.next()??, date.next()??);
    let (time, fraction) = time.split_once('.').unwrap_or((time, "0"));
    let mut time = time.splitn(3, ':').map(digits);
    let (hour, minute, second) = (time.next()??, time.next()??, time.next()??);
    if second > 60 || fraction.len() > 9 {
        return None;
    }
    let ms = digits(format!("{fraction:0<3}").get(..3)?)?;
    let [month, day, hour, minute] = [month, day, hour, minute].map(|part| i8::try_from(part).ok());
    let minute =
        jiff::civil::DateTime::new(year.try_into().ok()?, month?, day?, hour?, minute?, 0, 0).ok()?;
    let since = minute.duration_since(jiff::civil::date(1970, 1, 1).into());
    Some(u64::try_from(since.as_millis()).ok()? + second * 1_000 + ms)
}

/// Parses a time as ISO 8601 and its relatives write it: with any offset, or without one (then UTC), also a date alone.
pub fn read_any(text: &str) -> Option<u64> {
    let pieces = Pieces::parse(text).ok()?;
    let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
    let at = pieces.to_numeric_offset().unwrap_or(Offset::UTC).to_timestamp(local).ok()?;
    at.as_millisecond().try_into().ok()
}

fn digits(text: &str) -> Option<u64> {
    (!text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())).then(|| text.parse().ok())?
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
        for bad in [
            "",
            "2025-12-31",
            "2025-12-31T23:59:59",
            "2025-12-31T23:59:59+01:00",
            "2025-13-01T00:00:00Z",
            "2025-02-29T00:00:00Z",
            "2024-04-31T00:00:00Z",
            "x-1-1T0:0:0Z",
        ] {
            assert_eq!(read(bad), None, "{bad}");
        }
    }
}
