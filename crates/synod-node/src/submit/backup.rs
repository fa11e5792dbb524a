//! Delays redactions while a backup finishes, so that its files contain either all of a payload or nothing.

use std::sync::LazyLock;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The maximum total delay of a redaction.
const HOLD_MAX: Duration = Duration::from_secs(5);

/// Until when redactions wait.
static UNTIL: LazyLock<watch::Sender<Instant>> = LazyLock::new(|| watch::Sender::new(Instant::now()));

/// Makes new redactions wait for this long, but for five seconds at most.
pub fn hold_redactions(time: Duration) {
    UNTIL.send_replace(Instant::now() + time.min(HOLD_MAX));
}

/// Returns when no backup is about to finish.
pub(super) async fn finished() {
    let (latest, mut held) = (Instant::now() + HOLD_MAX, UNTIL.subscribe());
    loop {
        let until = (*held.borrow_and_update()).min(latest);
        if until <= Instant::now() {
            return;
        }
        let _ = tokio::time::timeout_at(until, held.changed()).await;
    }
}
