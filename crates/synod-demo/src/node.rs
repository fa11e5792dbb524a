//! Connections to the node that the processes of a run share.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde_json::json;
use synod_client::{Agent, Error, Join, Options, Space, Synod};

/// The space of the demo.
pub const SPACE: &str = "default";
/// How long workers wait for a node that does not answer, such as one that restarts.
pub const WORKER_PATIENCE: Duration = Duration::from_secs(60);
/// The same for the demo itself when it asks for the progress.
pub const PROGRESS_PATIENCE: Duration = Duration::from_millis(500);
/// How long a node may take from its start to its first answer.
const START_MAX: Duration = Duration::from_secs(20);

/// Connects to the node in this folder. `patience` is how long a call waits for a node that does not answer.
pub fn connect(folder: &Path, patience: Duration) -> Result<Space, Error> {
    let options = Options { data: Some(folder.join("node")), patience, ..Options::default() };
    Ok(Synod::connect(options)?.space(SPACE))
}

/// Joins under a fixed instance name. This ends the session of a killed process with the same name.
pub async fn join(folder: &Path, name: &str, ttl_ms: u64) -> Result<Agent, Error> {
    let name = Some(name.to_owned());
    let join = Join { instance: name.clone(), name, ttl_ms: Some(ttl_ms), ..Join::default() };
    connect(folder, WORKER_PATIENCE)?.join(join).await
}

/// Milliseconds until the node with this process id answers; `None` if it does not within `START_MAX`.
pub async fn answers(folder: PathBuf, pid: u32) -> Option<u64> {
    let begun = Instant::now();
    while begun.elapsed() < START_MAX {
        if synod_rig::servers::node_address(&folder.join("node"), pid).is_some()
            && let Ok(space) = connect(&folder, Duration::ZERO)
            && space.call("space", "show", &json!({})).await.is_ok()
        {
            return Some(begun.elapsed().as_millis() as u64);
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    None
}
