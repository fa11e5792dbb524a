//! Requests that an operator has agreed to skip.

use crate::support::files::found;
use std::path::Path;
use synod_core::fold::Fold;
use synod_core::ids::Index;

/// The file in a space's directory that lists the indexes to skip, one per line.
pub(crate) const SKIPS: &str = "skips";

/// Applies the recorded restores and skipped indexes of a space to a fold.
pub fn agreed(mut fold: Fold, space: &Path) -> std::io::Result<Fold> {
    fold.descend(crate::store::copy::lineage(space));
    let path = space.join(SKIPS);
    let Some(text) = found(std::fs::read_to_string(&path))? else { return Ok(fold) };
    for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let index = line.parse().map_err(|_| {
            std::io::Error::other(format!("{}: `{line}` is not an index; write one per line", path.display()))
        })?;
        fold.agree_to_skip([Index(index)]);
    }
    Ok(fold)
}

/// Records that the request at `index` is to be skipped from the next start on.
pub fn agree_to_skip(space: &Path, index: Index) -> std::io::Result<()> {
    use std::io::Write;
    use std::os::unix::fs::OpenOptionsExt;
    let mut file =
        std::fs::OpenOptions::new().create(true).append(true).mode(0o600).open(space.join(SKIPS))?;
    writeln!(file, "{index}")?;
    file.sync_all()
}
