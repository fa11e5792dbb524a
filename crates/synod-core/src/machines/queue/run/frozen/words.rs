//! The words of stored warnings and reasons, and of the names of steps, that these rules read.

use super::super::turn::names_conversation;
use super::Course;

pub(super) const REOPENED: &str = "is tried again, although";
pub(super) const REPLACED: &str = "a retry above it has put a new task in its place";
pub(super) const IN_DOUBT: &str = "may have lost only the answer";
pub(super) const OUTDATED: &str = "has had its effect before the repeat of";
pub(super) const KEPT: &str = "an operator has kept results that a repeated step has outdated";
pub(super) const LOST_ANSWER: &str = "may have lost only its answer";
pub(super) const CUT_OFF: &str = "a restart has cancelled unfinished children";
pub(super) const UNFOLLOWED: &str =
    "no step has followed its cancel; if the cancel has stopped a compensation, make those steps `shielded`";
/// In the warnings about a reopened failure, and in those of the workers about a replay that has left its records.
pub(in super::super) const FORCED: [&str; 3] = [REOPENED, "must be deterministic", "without the recorded"];

/// From this `restarts` on, a reopened failure stands for a result that an operator has forgotten.
pub(in super::super) const FORGOTTEN: u64 = 1 << 31;

/// What the items of a batch have in common: their names without the words that contain digits.
pub(super) fn series(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.map(|word| if word.contains(char::is_numeric) { "0" } else { word }).collect::<Vec<_>>().join(" ")
}

/// What the steps of one item have in common: the words of their names that contain digits.
pub(super) fn item(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| word.contains(char::is_numeric)).collect::<Vec<_>>().join(" ")
}

/// Whether no replay can follow all records of a run.
pub(in super::super) fn was_forced(course: &Course) -> bool {
    let says_so = |warning: &str| FORCED.iter().any(|it| warning.contains(it));
    course.is_forced || course.warnings.iter().any(|it| says_so(it))
}

/// The position of the warning that makes room for a new one. Those from which workers learn stay.
pub(in super::super) fn evicted(Course { warnings, is_forced, .. }: &Course) -> usize {
    let kept = warnings.iter().position(|it| **it == *KEPT);
    let reopened = warnings.iter().rposition(|it| (*is_forced || kept.is_some()) && it.contains(REOPENED));
    (0..warnings.len() - 1).find(|at| ![kept, reopened].contains(&Some(*at))).unwrap_or(0)
}

/// Whether a stored warning says that a turn has lost its key. It is not shown: its advice would repeat the whole turn.
pub(in super::super) fn is_hidden(warning: &str) -> bool {
    let key = warning.strip_prefix("it lost the key `").and_then(|rest| rest.split_once("` when it ended"));
    key.and_then(|(key, _)| key.rsplit_once("/turn/")).is_some_and(|(_, own)| names_conversation(own))
}
