//! `synod backup` on the member of a council: copies the verified log.

use super::apart;
use super::follow::{LOOK, stop_signal};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show::Progress;
use serde_json::json;
use std::path::Path;
use std::sync::mpsc::RecvTimeoutError;
use synod_council::copy::Copier;

pub(super) fn run(place: &Place, data: &Path, dir: &Path, follows: bool) -> Result<Exit, Failure> {
    if dir.starts_with("s3:") {
        return Err(Failure::usage("a council is backed up only to a folder; name one, and upload that"));
    }
    apart(data, dir)?;
    let (mut copier, mut progress) =
        (Copier::to_backup(data, dir).map_err(Failure::refused)?, Progress::default());
    let tell = |copier: &Copier| {
        let (council, index) = (copier.audit.roll.fingerprint(), copier.audit.fold.index().0);
        let text =
            format!("{} has the verified log of the council {council} up to index {index}", dir.display());
        place.say(json!({"dir": dir, "council": council, "index": index}), text)
    };
    copier
        .catch_up(&mut |fold| progress.tell(|| format!("checked {} entries", fold.seq())))
        .map_err(Failure::wrong)?;
    if follows {
        let (stopped, mut goes_on) = (stop_signal()?, true);
        tell(&copier)?;
        while goes_on {
            goes_on = stopped.recv_timeout(LOOK) == Err(RecvTimeoutError::Timeout);
            copier.catch_up(&mut |_| {}).map_err(Failure::wrong)?;
        }
    }
    tell(&copier)
}
