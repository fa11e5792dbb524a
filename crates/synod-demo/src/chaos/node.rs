//! A node of the rehearsal's own, which can be killed.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::json;
use synod_client::{Options, Synod};
use tokio::process::{Child, Command};
use tokio::time::sleep;

use crate::process::part_command;
use crate::{Result, node};

/// A node in a folder.
#[derive(Debug)]
pub struct OwnNode {
    folder: PathBuf,
    child: Child,
}

impl OwnNode {
    /// Starts a node without any data, and waits until it answers.
    pub async fn start(folder: &Path) -> Result<OwnNode> {
        let data = folder.join("node");
        if data.exists() {
            fs::remove_dir_all(&data)?;
        }
        fs::create_dir_all(&data)?;
        let mut node = OwnNode { folder: folder.to_owned(), child: spawn(folder)? };
        node.wait().await?;
        Ok(node)
    }

    /// Kills the node with SIGKILL, and starts it again after this time.
    pub async fn kill(&mut self, down: Duration) -> Result {
        self.child.kill().await?;
        sleep(down).await;
        self.child = spawn(&self.folder)?;
        self.wait().await
    }

    /// A client of the node.
    pub fn connect(&self, patience: Duration) -> Result<Synod> {
        let data = Some(self.folder.join("node"));
        Ok(Synod::connect(Options { data, patience, ..Options::default() })?)
    }

    async fn wait(&mut self) -> Result {
        let pid = self.child.id().unwrap_or(0);
        let answer = node::answers(self.folder.clone(), pid).await;
        answer.map(drop).ok_or_else(|| {
            let log = self.folder.join("logs/node.log");
            format!("the node of the rehearsal does not answer; see {}", log.display()).into()
        })
    }
}

/// Starts the node as a process of the demos, which ends with this one.
fn spawn(folder: &Path) -> Result<Child> {
    let serve = part_command("node", folder, &json!({"private": true}), &folder.join("logs/node.log"))?;
    Ok(Command::from(serve).kill_on_drop(true).spawn()?)
}
