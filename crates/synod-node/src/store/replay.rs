//! The one way from an entry to state, so that a start, the running node and a look at the past agree.

use std::panic::AssertUnwindSafe;
use std::panic::catch_unwind;
use synod_core::fold::Applied;
use synod_core::fold::Fold;
use synod_log::Delivered;

/// Folds one entry, or returns why this log cannot be folded further. After an error the fold must not be used.
pub fn step(fold: &mut Fold, delivered: &Delivered) -> Result<Applied, String> {
    match catch_unwind(AssertUnwindSafe(|| fold.apply(&delivered.entry))) {
        Ok(applied) => applied.map_err(|stop| stop.to_string()),
        Err(_) => {
            let (index, position) = (fold.index(), delivered.position);
            Err(format!(
                "folding index {index} (log position {position}) panicked; keep the data directory and report this bug, or skip the request with `synod repair void {index}`"
            ))
        }
    }
}
