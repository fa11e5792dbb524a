//! Timestamps in the formats of other programs.

use crate::cli::show::time;
use serde_json::Value;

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

fn written(text: &str) -> Option<u64> {
    let (day, rest) = text.split_at_checked(10)?;
    let rest = rest.trim_start_matches(['T', 't', ' ']);
    let at = rest.find(['Z', 'z', '+', '-', ' ']).unwrap_or(rest.len());
    let (clock, zone) = rest.split_at(at);
    let (clock, fraction) = clock.split_once(['.', ',']).unwrap_or((clock, "0"));
    let clock = match clock.matches(':').count() {
        0 if clock.is_empty() => "00:00:00".to_owned(),
        1 => format!("{clock}:00"),
        _ => clock.to_owned(),
    };
    let digits: String = zone.chars().filter(char::is_ascii_digit).collect();
    let zone = match (zone.trim().chars().next(), digits.len()) {
        (None | Some('Z' | 'z' | 'U'), _) => "Z".to_owned(),
        (Some(sign), 2) => format!("{sign}{digits}:00"),
        (Some(sign), 4) => format!("{sign}{}:{}", &digits[..2], &digits[2..]),
        _ => return None,
    };
    let fraction = &fraction[..fraction.len().min(9)];
    time::read(&format!("{day}T{clock}.{fraction}{zone}"))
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
