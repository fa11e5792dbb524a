//! The audit log: every request that was refused because of its credential, for security reviews.
//!
//! ```text
//!   401, 403 ──▶ a line in DATA/audit.jsonl ──▶ GET /audit, for admins of all spaces ──▶ synod audit
//! ```
//!
//! Refused commands are also in the log of their space; queries and unknown tokens are only here.
//! The file is renamed to `audit-1.jsonl` at 8 MiB, and replaces the previous one of that name.
//! Any caller can fail to log in, so only some of these failures are written per minute, and the others are counted.

use crate::http::wire::problem::Problem;
use hyper::StatusCode;
use hyper::http::request::Parts;
use serde_json::json;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use synod_node::node::Node;
use synod_node::support::mutex::locked;
use synod_node::support::stamp::now_ms;

/// Size at which a new file begins.
const FILE_MAX: u64 = 8 << 20;
/// Failed logins that are written per minute.
const LOGINS_MAX: u64 = 1_000;

/// The audit log of a node.
pub struct Audit {
    path: PathBuf,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    file: Option<File>,
    bytes: u64,
    /// The current minute, its failed logins, and how many of them were not written.
    minute: u64,
    logins: u64,
    left_out: u64,
}

impl Audit {
    /// The audit log in this data directory. The file is created with the first line.
    pub fn new(data: &Path) -> Audit {
        Audit { path: data.join("audit.jsonl"), state: Mutex::default() }
    }

    fn previous(&self) -> PathBuf {
        self.path.with_file_name("audit-1.jsonl")
    }

    /// Notes a refused request, if it was refused because of its credential.
    pub fn note(&self, node: &Node, peer: SocketAddr, parts: &Parts, token: Option<[u8; 32]>, no: &Problem) {
        if !matches!(no.status(), StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) {
            return;
        }
        let space = parts.uri.path().strip_prefix("/v1/").and_then(|rest| rest.split('/').next());
        let holder = |token: &[u8; 32]| node.handle(space?).ok()?.principal(token);
        let principal = token.as_ref().and_then(holder);
        let header =
            |name: &str| parts.headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()));
        let now = now_ms();
        let mut state = locked(&self.state);
        if state.minute != now / 60_000 {
            if state.left_out > 0 {
                let more = json!({"time": now, "code": "unauthenticated", "detail": format!("{} more failed logins in the minute before", state.left_out)});
                self.write(&mut state, &more.to_string());
            }
            (state.minute, state.logins, state.left_out) = (now / 60_000, 0, 0);
        }
        if principal.is_none() {
            state.logins += 1;
            if state.logins > LOGINS_MAX {
                state.left_out += 1;
                return;
            }
        }
        let line = json!({
            "time": now,
            "from": peer.ip().to_string(),
            "method": parts.method.as_str(),
            "path": parts.uri.path(),
            "query": parts.uri.query(),
            "principal": principal.as_deref(),
            "agent": header("synod-agent"),
            "code": no.code(),
            "detail": no.detail(),
        });
        self.write(&mut state, &line.to_string());
    }

    // A full disk must not stop the node, and the refusal itself does not depend on this line.
    fn write(&self, state: &mut State, line: &str) {
        if state.bytes > FILE_MAX {
            let _ = std::fs::rename(&self.path, self.previous());
            *state = State { minute: state.minute, logins: state.logins, ..State::default() };
        }
        if state.file.is_none() {
            let opened = OpenOptions::new().create(true).append(true).mode(0o600).open(&self.path);
            state.bytes =
                opened.as_ref().ok().and_then(|file| file.metadata().ok()).map_or(0, |about| about.len());
            state.file = opened.ok();
        }
        if let Some(file) = &mut state.file
            && file.write_all(format!("{line}\n").as_bytes()).is_ok()
        {
            state.bytes += line.len() as u64 + 1;
        }
    }

    /// Returns work that reads all lines, oldest first. It blocks.
    pub fn reader(&self) -> impl FnOnce() -> String + use<> {
        let paths = [self.previous(), self.path.clone()];
        move || {
            paths
                .map(|path| String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned())
                .concat()
        }
    }
}
