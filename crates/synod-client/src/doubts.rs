//! Reads from the result of a step whether its answer may be lost, and from a name whether it is a compensation.
//!
//! The other SDKs have the same rules, and `sdk/judge/doubts.json` has the cases for all of them.

use serde_json::Value;
use synod_values::steps::LOST_ANSWER;

/// The name of the record which says that a compensation has followed a failure, and has failed too.
pub const UNDOING: &str = "(undoing)";

const STATUSES: [&str; 5] = ["status", "status_code", "statusCode", "http_status", "code"];
const REFUSED: &str = "declin refus reject denied insufficient funds expired invalid found sold stock fraud \
                       forbidden unauthori limit honor balance 429";
const LOST: &str = "connection timeout timed json gateway balancer idempoten";
/// Parts of the names of the fields that explain a failure.
const REASONS: &str = "error status reason message cause code result detail";
const FAILED: [&str; 5] = ["error", "failed", "failure", "timeout", "unknown"];
const OF_MONEY: &str = "refund void revers";
const OF_ALL: &str = "undo rollback compensat";
const PAYING: &str = "pay charg debit bill";
const LOOKING: [&str; 6] = ["look", "lookup", "find", "check", "verify", "reconcile"];
/// The other words in the name of a lookup. A further one, as in `check debit mandate`, names another subject.
const OUTCOMES: [&str; 6] = ["status", "state", "result", "outcome", "the", "for"];

fn has_any(text: &str, parts: &str) -> bool {
    parts.split(' ').any(|part| text.contains(part))
}

/// The warning for a task that ends well although these steps may have had their effects.
pub fn lost_answers(names: &[&str]) -> Option<String> {
    let (name, others) = names.split_first()?;
    let more = if others.is_empty() { String::new() } else { format!(", and so may {} more", others.len()) };
    Some(format!("`{name:.60}` {LOST_ANSWER}{more}; check whether it had its effect"))
}

/// Whether a text says that a service has answered with a no.
pub fn is_refusal(text: &str) -> bool {
    let text = text.to_lowercase();
    let has_status = |status| [": ", "("].iter().any(|before| text.contains(&format!("{before}{status}")));
    has_any(&text, REFUSED) && !has_any(&text, LOST) && !(502..=504).any(has_status)
}

/// Whether a refusal is about the caller or its rate, and so says nothing about an earlier try.
pub(crate) fn is_about_caller(text: &str) -> bool {
    has_any(&text.to_lowercase(), "429 limit forbidden unauthori")
}

fn number(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.trim().parse().ok())
}

fn is_lost(status: u64) -> bool {
    matches!(status, 408 | 500 | 502..=504)
}

/// Whether a result is a number that is no status. Then the other results of its step are no statuses either.
pub fn is_amount(result: &Value) -> bool {
    number(result).is_some_and(|it| !matches!(it, 200..=204 | 400..=404 | 409 | 422 | 429) && !is_lost(it))
}

#[derive(PartialEq)]
enum Failed {
    InDoubt,
    Refused,
}

/// What the fields of an object report.
fn failure_in(result: &Value) -> Option<Failed> {
    let mut statuses = STATUSES.iter().filter_map(|name| number(&result[name]));
    if let Some(status) = statuses.find(|status| (400..600).contains(status)) {
        return Some(if is_lost(status) { Failed::InDoubt } else { Failed::Refused });
    }
    let has_error = !result["error"].is_null() && result["error"] != false && result["error"] != "";
    let has_failed = ["ok", "success", "paid"].iter().any(|name| result[name] == false);
    let reasons = result.as_object()?.iter().filter(|(name, _)| has_any(&name.to_lowercase(), REASONS));
    let is_refused = is_refusal(&reasons.map(|(_, said)| said.to_string()).collect::<String>());
    (has_error || has_failed || shows_doubt(&result["status"]) || result["status"] == "declined")
        .then_some(if is_refused { Failed::Refused } else { Failed::InDoubt })
}

/// Whether a result reports a refusal, such as `{"status": 402}`.
pub fn shows_refusal(result: &Value) -> bool {
    number(result) == Some(402) || failure_in(result) == Some(Failed::Refused)
}

/// Whether a restart with this body begins a new round, unlike one that only counts its tries.
pub fn is_new_round(before: &Value, body: &Value) -> bool {
    body != before && !has_any(&body.to_string().to_lowercase(), "attempt retry retries \"tries \"try")
}

/// Whether a result reports a failure that is no refusal, such as `false` or `{"status": 504}`.
pub fn shows_doubt(result: &Value) -> bool {
    match result {
        Value::Bool(is_done) => !is_done,
        Value::Array(pair) => {
            pair.len() == 2
                && !pair[1].is_number()
                && (shows_doubt(&pair[0]) || pair[1].is_string() && shows_doubt(&pair[1]))
        }
        Value::Object(_) => failure_in(result) == Some(Failed::InDoubt),
        _ => {
            number(result).is_some_and(is_lost)
                || result
                    .as_str()
                    .is_some_and(|text| FAILED.iter().any(|it| text.trim().eq_ignore_ascii_case(it)))
        }
    }
}

/// The words of a name, such as `cancelHotel` or `pay-17`.
pub fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for (before, letter) in std::iter::once(' ').chain(name.chars()).zip(name.chars()) {
        spaced.extend((before.is_ascii_lowercase() && letter.is_ascii_uppercase()).then_some(' '));
        spaced.push(letter.to_ascii_lowercase());
    }
    spaced
        .split(|it: char| !it.is_ascii_alphabetic())
        .filter(|it| !it.is_empty())
        .map(str::to_owned)
        .collect()
}

fn numbers(name: &str) -> Vec<&str> {
    name.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty()).collect()
}

fn says(words: &[String], starts: &str) -> bool {
    words.iter().any(|word| starts.split(' ').any(|start| word.starts_with(start)))
}

/// Whether the name of a step says that it undoes something.
pub fn is_undo(name: &str) -> bool {
    [OF_MONEY, OF_ALL, "cancel release revert"].iter().any(|starts| says(&words(name), starts))
}

/// Whether the name of a step says that it informs people, and pays nothing.
pub fn only_tells(name: &str) -> bool {
    let words = words(name);
    says(&words, "progress report notif alert mail email log status summary message announce")
        && !says(&words, PAYING)
}

/// Whether a step with this name undoes the one that has missed its answer, or looks its outcome up.
///
/// One with other numbers in its name is for another item.
pub fn settles(name: &str, missed: &str) -> bool {
    let (mine, theirs) = (numbers(name), numbers(missed));
    if !mine.is_empty() && !theirs.is_empty() && !mine.iter().any(|it| theirs.contains(it)) {
        return false;
    }
    let (own, others) = (words(name), words(missed));
    let shares = own.iter().any(|word| word.len() > 2 && others.contains(word))
        || says(&own, PAYING) && says(&others, PAYING);
    let looks_up = |words: &[String]| words.iter().any(|word| LOOKING.contains(&&**word));
    let is_general = says(&own, OF_MONEY) || own.len() == 1 && says(&own, OF_ALL);
    let is_about_it = |word: &String| {
        let is_plain = word.len() < 3 || LOOKING.contains(&&**word) || OUTCOMES.contains(&&**word);
        is_plain || others.contains(word) || says(std::slice::from_ref(word), PAYING)
    };
    is_undo(name) && !is_undo(missed) && (is_general || shares)
        || looks_up(&own) && !looks_up(&others) && shares && own.iter().all(is_about_it)
}
