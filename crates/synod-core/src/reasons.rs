//! Wording of the reasons that the state machines store.
//!
//! A lease that expires leaves its reason in the state and in an event. These texts are part of the digests of all logs, so they can never change; they are reworded when they are shown.

use std::borrow::Cow;

/// A lease expired.
pub(crate) const LEASE: &str = "the lease ended without a word";
/// The lease of an award expired.
pub(crate) const ITS_LEASE: &str = "its lease ended without a word";
/// A holder reported no progress for too long.
pub(crate) const STUCK: &str = "the holder kept it and said nothing about it for long";
/// An attempt ran out of time.
pub(crate) const TIMEOUT: &str = "the attempt took longer than its timeout";
/// The process of a holder died.
pub(crate) const GONE: &str = "the holder's process has ended";
/// A lease ended with its session.
pub(crate) const SESSION: &str = "the holder's session ended";
/// A message expired unread.
pub(crate) const UNREAD: &str = "nobody read it before it expired";
/// An auction got no bids.
pub(crate) const NO_BIDS: &str = "nobody bid";
/// No bid of an auction was chosen by its deadline.
pub(crate) const NOT_AWARDED: &str = "bidding had closed, and nobody awarded it in time";

/// All bids of an auction have expired or failed.
pub(crate) const NO_VALID_BID: &str = "no bid is left that binds";
/// An award was cancelled with its auction.
pub(crate) const CANCELLED: &str = "it was called off";
/// The result of a push was never reported.
pub(crate) const PUSH_UNKNOWN: &str =
    "unknown: the node ended, or was stuck, while it was under way; it may have arrived";

/// Stored texts, and what is shown for them.
const WORDING: &[(&str, &str)] = &[
    (LEASE, "the lease expired"),
    (ITS_LEASE, "its lease expired"),
    (STUCK, "the holder reported no progress"),
    (UNREAD, "it expired unread"),
    (NO_BIDS, "there were no bids"),
    (NO_VALID_BID, "no valid bid is left"),
    (NOT_AWARDED, "no winner was chosen in time"),
    (CANCELLED, "it was cancelled"),
    (PUSH_UNKNOWN, "unknown: the node stopped during the attempt; the message may have arrived"),
];

/// The text to show for a stored reason. Reasons from agents are shown unchanged.
pub fn shown(stored: &str) -> Cow<'_, str> {
    if let Some((_, text)) = WORDING.iter().find(|(old, _)| *old == stored) {
        return Cow::Borrowed(text);
    }
    if let Some(reason) = stored.strip_prefix("called off: ") {
        return format!("cancelled: {reason}").into();
    }
    if let Some(first) = stored.strip_suffix(", and no round either") {
        return format!("{}, and no rounds are left", shown(first)).into();
    }
    // The reason of the last winner, inside the reason of its auction.
    let inner = stored
        .split_once(" failed last (")
        .and_then(|(before, rest)| Some((before, rest.strip_suffix("), and no bid is left")?)));
    match inner {
        Some((before, reason)) => {
            format!("{before} failed last ({}), and no bid is left", shown(reason)).into()
        }
        None => stored.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::shown;

    #[test]
    fn stored_reasons_are_reworded_and_others_are_not() {
        assert_eq!(shown("the lease ended without a word"), "the lease expired");
        assert_eq!(shown("called off: too late"), "cancelled: too late");
        assert_eq!(shown("nobody bid, and no round either"), "there were no bids, and no rounds are left");
        assert_eq!(
            shown("1 of 2 did it; `heron` failed last (its lease ended without a word), and no bid is left"),
            "1 of 2 did it; `heron` failed last (its lease expired), and no bid is left"
        );
        assert_eq!(shown("the printer is on fire (again)"), "the printer is on fire (again)");
    }
}
