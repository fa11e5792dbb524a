//! `GET /copy`: reads the data directory for `synod backup`, also from other machines.
//!
//! Without parameters it lists all files at one time; with `space`, only those of one space. With `path`, `file`, `from` and `max` it returns a piece of a file, or 410 if the file was replaced since it was listed.
//!
//! `hold` delays new redactions by that many milliseconds, so that the copy can finish without data redacted in between.
//! `since` takes the cursor of an earlier list, and leaves out the spaces that have not changed. `complete` says that a backup has all of the list that was taken at that time.
//! `restored` returns when and from what each space was restored, and `last` when the last complete backup was taken; any valid token may read those.
//!
//! A copy contains every space and the owner's token, so it requires the token of an admin of all spaces.

use crate::http::Server;
use crate::http::wire::body::Body;
use crate::http::wire::from_wire::RequestOptions;
use crate::http::wire::problem::{No, Problem, invalid};
use crate::http::wire::to_wire;
use hyper::Response;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::http::request::Parts;
use std::time::Duration;
use synod_node::node::copy;
use synod_node::support::task::blocking;

impl Server {
    /// Answers with the list of files, or with the requested piece.
    pub(crate) async fn copy(&self, parts: &Parts) -> Result<Response<Body>, No> {
        let token = self.authenticate(&parts.headers)?;
        let options = RequestOptions::read(&parts.headers, parts.uri.query())?;
        if options.word("restored").is_some() {
            let restores = serde_json::to_string(&copy::restores(&self.node)).map_err(|_| unreadable())?;
            return Ok(to_wire::json(Body::full(restores)));
        }
        if options.word("last").is_some() {
            let last = serde_json::json!({"taken": copy::backed_up(self.node.data())});
            return Ok(to_wire::json(Body::full(last.to_string())));
        }
        if !copy::allows(&self.node, &token) {
            return Err(Problem::of(
                "denied",
                format!(
                    "a backup contains every space, so only {} may make one; ask such a person",
                    self.operator()
                ),
            ));
        }
        if let Some(taken) = options.word("complete").and_then(|ms| ms.parse().ok()) {
            let node = self.node.clone();
            blocking(move || copy::note_backup(node.data(), taken)).await;
            return Ok(to_wire::json(Body::full("{}")));
        }
        self.copy_of(&options, true).await
    }

    pub(crate) async fn list_own(
        &self,
        only: Option<String>,
        with_parts: bool,
        since: Option<String>,
    ) -> Result<copy::List, No> {
        let node = self.node.clone();
        Ok(blocking(move || copy::list(&node, only.as_deref(), with_parts, since.as_deref()))
            .await
            .ok_or_else(unreadable)??)
    }

    /// Who may act on the whole node, for refusals.
    pub(crate) fn operator(&self) -> &'static str {
        if self.node.is_placed() { "the owner" } else { "an admin of all spaces" }
    }

    /// Answers a caller that may make a copy. Members fetch the parts of artefacts later, and only their own.
    pub(crate) async fn copy_of(
        &self,
        options: &RequestOptions<'_>,
        with_parts: bool,
    ) -> Result<Response<Body>, No> {
        let hold_ms = options.word("hold").and_then(|ms| ms.parse::<u64>().ok());
        if let Some(ms) = hold_ms {
            copy::hold_redactions(Duration::from_millis(ms));
            if ms == 0 {
                return Ok(to_wire::json(Body::full("{}")));
            }
        }

        let Some(path) = options.word("path") else {
            let only = options.word("space");
            let list = match with_parts && self.node.is_placed() {
                true => self.list_placed(self.list_own(None, true, None).await?, only, hold_ms).await?,
                false => {
                    let mut spaces = if self.node.is_member() { self.node.spaces() } else { Vec::new() };
                    spaces.retain(|space| with_parts && only.as_ref().is_none_or(|only| only == space));
                    let unconfirmed = self.unconfirmed(spaces).await;
                    copy::List {
                        unconfirmed,
                        ..self.list_own(only, with_parts, options.word("since")).await?
                    }
                }
            };
            let text = serde_json::to_string(&list).map_err(|_| unreadable())?;
            return Ok(to_wire::json(Body::full(text)));
        };
        let number = |name: &str| options.word(name).and_then(|word| word.parse::<u64>().ok());
        let (Some(file), Some(from), Some(max)) = (options.word("file"), number("from"), number("max"))
        else {
            return Err(invalid("a piece of a file needs `path`, `file`, `from` and `max`"));
        };
        match self.read_listed(path, file, from, max).await {
            Ok(Some(bytes)) => {
                let mut response = Response::new(Body::full(bytes));
                let kind = HeaderValue::from_static("application/octet-stream");
                response.headers_mut().insert(CONTENT_TYPE, kind);
                Ok(response)
            }
            Ok(None) => Err(Problem::of("gone", "the file was replaced since it was listed; list again")),
            Err(error) if error.kind() == std::io::ErrorKind::InvalidInput => Err(invalid(error.to_string())),
            Err(error) if error.kind() == std::io::ErrorKind::HostUnreachable => {
                Err(Problem::of("unavailable", error.to_string()))
            }
            Err(_) => Err(unreadable()),
        }
    }
}

fn unreadable() -> No {
    Problem::of("unavailable", "could not read a file of the data directory; check the node's disk")
}
