//! Timestamps in the formats of other programs.

use serde_json::Value;
use synod_node::stamp;

/// Milliseconds since 1970 of a time: RFC 3339 in any zone, also with a space or without a zone (then UTC), a date, or a number since 1970 in seconds or a smaller unit.
pub fn when(value: &Value) -> Option<u64> {
    match value {
        Value::Number(number) => since(number.as_f64()?),
        Value::String(text) => match text.trim().parse::<f64>() {
            Ok(number) => since(number),
            Err(_) => written(text.trim()),
        },
        _ => None,
    }
}

/// The unit follows from the size: seconds stay below 10^11 for three thousand years.
fn since(number: f64) -> Option<u64> {
    let ms = match number {
        0.0..1e11 => number * 1e3,
        1e11..1e14 => number,
        1e14..1e17 => number / 1e3,
        1e17.. => number / 1e6,
        _ => return None,
    };
    Some(ms as u64)
}

/// Other programs also write a space before the zone, and `UTC`.
fn written(text: &str) -> Option<u64> {
    stamp::read_any(
        &text.replace(" +", "+").replace(" -", "-").replace(" Z", "Z").replace(" UTC", "").replace("UTC", ""),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn every_common_form_is_the_same_time() {
        let ms = 1_769_856_720_000;
        for said in [
            json!("2026-01-31T10:52:00Z"),
            json!("2026-01-31T10:52:00.000000000+00:00"),
            json!("2026-01-31T02:52:00-08:00"),
            json!("2026-01-31 10:52:00"),
            json!("2026-01-31 11:52:00 +0100"),
            json!("2026-01-31T10:52"),
            json!("2026-01-31 10:52:00 UTC"),
            json!(1_769_856_720),
            json!(1_769_856_720_000_u64),
            json!("1769856720"),
            json!(1_769_856_720_000_000_u64),
        ] {
            assert_eq!(when(&said), Some(ms), "{said}");
        }
        assert_eq!(when(&json!("2026-01-31")), Some(1_769_817_600_000));
        for none in
            [json!("tomorrow"), json!(""), json!(null), json!("0001-01-01T00:00:00Z"), json!("2026-13-01")]
        {
            assert_eq!(when(&none), None, "{none}");
        }
    }
}
