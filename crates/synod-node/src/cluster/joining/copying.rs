//! Copies spaces from another member.
//!
//! ```text
//!   list ─▶ files ─▶ list again until nothing was redacted
//!        ─▶ the place of each copy in Raft's order (`journal.seed`) ─▶ a new directory
//! ```

use crate::cluster::groups::known::Begun;
use crate::cluster::net::peers::{Peers, refusal, whole};
use crate::store::copy::files::Listed;
use crate::store::copy::restore::unpack;
use crate::store::copy::{Copier, Folder, List, Manifest, Source, SpaceAt};
use crate::support::files::{found, write_durably};
use http_body_util::BodyExt;
use hyper::header::AUTHORIZATION;
use hyper::{Request, StatusCode};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_raft::Member;
use tokio::runtime::Handle;

/// How long redactions wait while a copy ends, in milliseconds.
const HOLD_MS: u64 = 2_000;
/// Bytes of a file read at once.
const PIECE: u64 = 1 << 20;
/// How long one answer may take.
const PATIENCE: Duration = Duration::from_secs(60);
/// A copy that took longer is brought up to date, at most [`ROUNDS`] times.
const RECENT: Duration = Duration::from_secs(3);
const ROUNDS: usize = 5;
/// How often a copy is tried while redactions are in progress.
const TRIES: usize = 100;

/// A member, read over its port for members. Its methods block.
pub(crate) struct Remote {
    pub runtime: Handle,
    pub peers: Arc<Peers>,
    pub member: Member,
    /// The secret of an invitation. Members need none.
    pub secret: Option<String>,
    /// Copy only this space, without the files of the node.
    pub only: Option<String>,
}

impl Remote {
    fn ask(&self, path: &str, body: Option<Vec<u8>>) -> io::Result<(StatusCode, Vec<u8>)> {
        let method = if body.is_some() { "POST" } else { "GET" };
        let mut request = Request::builder().method(method).uri(path).header("host", "synod");
        if let Some(secret) = &self.secret {
            request = request.header(AUTHORIZATION, format!("Bearer {secret}"));
        }
        let request = request.body(whole(body.unwrap_or_default().into())).map_err(io::Error::other)?;
        let asked = async {
            let (answer, _lease) = self.peers.send(&self.member, request).await?;
            let status = answer.status();
            let body = answer.into_body().collect().await.map_err(io::Error::other)?;
            Ok((status, body.to_bytes().to_vec()))
        };
        self.runtime.block_on(async { tokio::time::timeout(PATIENCE, asked).await })?
    }

    /// The answer to a request; an error if the member refuses it.
    pub fn request(&self, path: &str, body: Option<Vec<u8>>) -> io::Result<Vec<u8>> {
        let (status, bytes) = self.ask(path, body)?;
        if status == StatusCode::OK {
            return Ok(bytes);
        }
        Err(refusal(status, &bytes))
    }

    /// The same; `None` from a member of a release that lacks this path.
    pub fn optional(&self, path: &str) -> io::Result<Option<Vec<u8>>> {
        match self.ask(path, None)? {
            (StatusCode::OK, bytes) => Ok(Some(bytes)),
            (status, _) if status.is_client_error() => Ok(None),
            (status, bytes) => Err(refusal(status, &bytes)),
        }
    }

    /// Copies to `dir/copy`. An interrupted copy is continued.
    pub fn copy(&mut self, dir: &Path, mut progress: impl FnMut(u64, u64)) -> io::Result<Copied> {
        // A space may be deleted, or its journal shortened, between the copy and the question for its place.
        for _ in 1..ROUNDS {
            if let Ok(copied) = self.attempt(dir, &mut progress)? {
                return Ok(copied);
            }
        }
        self.attempt(dir, &mut progress)?
    }

    /// The inner error is that the copy has no place.
    fn attempt(&mut self, dir: &Path, mut progress: impl FnMut(u64, u64)) -> io::Result<io::Result<Copied>> {
        let mut folder = Copier::open(Box::new(Folder::open(&dir.join("copy"))?), true)?;
        let (mut list, mut begun) = (self.list(false)?, Instant::now());
        let mut fetch = |source: &mut Self, list: &List| {
            // A space that is deleted during the copy is not kept.
            folder.manifest = None;
            folder
                .fetch(source, list, "cluster", &mut progress, &|error| error)
                .map(|copied| copied.is_some())
        };
        let mut copied = fetch(self, &list)?;
        for tried in 0.. {
            let now = self.list(true)?;
            // The member follows from the journal, so a slow copy fetches what was written since it began.
            let is_recent =
                std::mem::replace(&mut begun, Instant::now()).elapsed() < RECENT || tried >= ROUNDS;
            if copied && is_recent && now.redacting == 0 && list.redacted == now.redacted {
                break;
            }
            if tried > TRIES {
                return Err(io::Error::other("redactions are in progress; try again later"));
            }
            copied = fetch(self, &now)?;
            list = now;
        }
        self.end()?;
        let manifest = folder.manifest.take().ok_or_else(|| io::Error::other("nothing was copied"))?;
        let seed = |at: &SpaceAt| self.request(&format!("/peer/seed/{}/{}", at.space, at.position), None);
        let seeds = manifest.spaces.iter().map(seed).collect::<io::Result<_>>();
        Ok(seeds.map(|seeds| Copied { manifest, seeds }))
    }
}

/// A complete copy.
pub(crate) struct Copied {
    manifest: Manifest,
    /// The place of each space in Raft's order.
    seeds: Vec<Vec<u8>>,
}

impl Copied {
    /// Moves the copy from `dir/copy` to `dir/data`, which has the form of a data directory.
    pub fn unpack(self, dir: &Path) -> io::Result<()> {
        let data = dir.join("data");
        found(std::fs::remove_dir_all(&data))?;
        let wrong = unpack(&dir.join("copy"), &data)?;
        if !wrong.is_empty() {
            return Err(io::Error::other(format!("the copy is damaged: {}", wrong.join("; "))));
        }
        for (at, seed) in self.manifest.spaces.iter().zip(self.seeds) {
            let space = data.join("spaces").join(&at.space);
            let begun = Begun::read(&space)?.ok_or_else(|| io::Error::other("the copy is incomplete"))?;
            Begun { founder: false, ..begun }.write(&space)?;
            write_durably(&space.join(crate::cluster::SEED), &[&seed], 0o600)?;
        }
        Ok(())
    }
}

impl Source for Remote {
    type Error = io::Error;

    fn list(&mut self, last: bool) -> io::Result<List> {
        let only = self.only.as_ref().map(|space| format!("space={space}"));
        let words: Vec<String> = only.into_iter().chain(last.then(|| format!("hold={HOLD_MS}"))).collect();
        let text = self.request(&format!("/peer/copy?{}", words.join("&")), None)?;
        let mut list = List::read(&String::from_utf8_lossy(&text))?;
        // These files map folders of the other machine to spaces, so they are of no use here.
        list.files.retain(|file| !file.path.starts_with("repositories."));
        Ok(list)
    }

    /// Damage in the old history of a member must not keep others from joining.
    fn is_checked(&self) -> bool {
        false
    }

    fn end(&mut self) -> io::Result<()> {
        self.request("/peer/copy?hold=0", None).map(drop)
    }

    fn read(&mut self, file: &Listed, from: u64) -> io::Result<Option<Vec<u8>>> {
        let max = PIECE.min(file.data - from);
        let Listed { path, file: identity, .. } = file;
        let path = percent_encoding::utf8_percent_encode(path, percent_encoding::NON_ALPHANUMERIC);
        match self.ask(&format!("/peer/copy?path={path}&file={identity}&from={from}&max={max}"), None)? {
            (StatusCode::OK, bytes) => Ok(Some(bytes)),
            (StatusCode::GONE, _) => Ok(None),
            (status, _) => Err(io::Error::other(format!("the member answered {status}"))),
        }
    }
}
