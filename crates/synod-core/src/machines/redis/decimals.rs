//! `INCRBYFLOAT` and scores without floats: sums are decimal, with up to 17 digits after the point and 18 in all.
//!
//! The fold cannot read a value that `SET` has stored as a payload.
//! So the port adds its text as the last word of the command, which counts if the value still has its fingerprint.

use super::Item;
use super::args::{Args, Outcome, fail};
use crate::codec::{Malformed, Reader, Wire};
use crate::record::Stored;
use xxhash_rust::xxh3::xxh3_64 as fingerprint;

/// The most digits after the point.
const SCALE: u32 = 17;

/// `number / 10^digits`, to the nearest.
fn rounded(number: i128, digits: u32) -> i128 {
    10i128.checked_pow(digits).map_or(0, |unit| number / unit + number % unit / (unit / 2).max(1))
}

/// A number such as `-1.5e3`, times `10^SCALE`.
fn parse(text: &str) -> Option<i128> {
    let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    fraction.bytes().all(|byte| byte.is_ascii_digit()).then_some(())?;
    let digits: i128 = format!("{whole}{fraction}").parse().ok()?;
    let shift = i64::from(exponent.parse::<i16>().ok()?) + i64::from(SCALE) - fraction.len() as i64;
    let places = u32::try_from(shift.unsigned_abs()).ok()?;
    if shift < 0 { Some(rounded(digits, places)) } else { digits.checked_mul(10i128.checked_pow(places)?) }
}

/// Whether a value is a number to which `INCRBYFLOAT` can add.
pub fn is_decimal(value: &[u8]) -> bool {
    value.len() <= 64 && str::from_utf8(value).ok().and_then(parse).is_some()
}

/// The increment at a position.
pub(super) fn increment(args: &Args<'_>, at: usize) -> Outcome<i128> {
    parse(args.text(at)).ok_or("ERR value is not a valid float".into())
}

/// A value plus the increment at a position. `what` names the value in the error.
pub(super) fn sum(args: &Args<'_>, at: usize, value: Option<Item>, what: &str) -> Outcome<Item> {
    let told = args.text(at + 1);
    let before = match value {
        None => Some(0),
        Some(Item { held: Stored::Number(digits), print }) => {
            Some(i128::from(digits) * 10i128.pow(SCALE.saturating_sub(print as u32)))
        }
        Some(Item { print, .. }) => parse(told).filter(|_| fingerprint(told.as_bytes()) == print),
    };
    let Some(before) = before else { return fail(what) };
    let exact = before.saturating_add(increment(args, at)?);
    let fitting = (0..=SCALE).find_map(|cut| Some((i64::try_from(rounded(exact, cut)).ok()?, SCALE - cut)));
    let Some((mut digits, mut scale)) = fitting else { return fail("increment or decrement would overflow") };
    while scale > 0 && digits % 10 == 0 {
        (digits, scale) = (digits / 10, scale - 1);
    }
    Ok(Item { held: Stored::Number(digits), print: scale.into() })
}

/// The text of a number with digits after its point.
pub(super) fn text(item: &Item) -> Option<String> {
    let (Stored::Number(number), scale @ 1..) = (item.held, item.print as usize) else { return None };
    let digits = format!("{:01$}", number.unsigned_abs(), scale + 1);
    let (whole, fraction) = digits.split_at(digits.len() - scale);
    Some(format!("{}{whole}.{fraction}", if number < 0 { "-" } else { "" }))
}

/// The score of a member of a sorted set, times `10^SCALE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Score(pub i128);

impl Score {
    /// It leaves room for the step from a limit that is excluded.
    const INFINITE: i128 = i128::MAX - 1;
    pub const ALL: (Score, Score) = (Score(-Score::INFINITE), Score(Score::INFINITE));

    pub fn parse(text: &str) -> Option<Score> {
        match text.to_ascii_lowercase().as_str() {
            "inf" | "+inf" => Some(Score::ALL.1),
            "-inf" => Some(Score::ALL.0),
            _ => parse(text).filter(|it| it.unsigned_abs() < Score::INFINITE as u128).map(Score),
        }
    }

    pub fn text(self) -> String {
        let (sign, size, unit) = (if self.0 < 0 { "-" } else { "" }, self.0.abs(), 10i128.pow(SCALE));
        let digits = format!("{sign}{}.{:02$}", size / unit, size % unit, SCALE as usize);
        match size {
            Score::INFINITE => format!("{sign}inf"),
            _ => digits.trim_end_matches('0').trim_end_matches('.').to_owned(),
        }
    }
}

impl<'a> Wire<'a> for Score {
    fn put(&self, out: &mut Vec<u8>) {
        self.0.to_le_bytes().put(out);
    }

    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        Wire::get(from).map(i128::from_le_bytes).map(Score)
    }
}
