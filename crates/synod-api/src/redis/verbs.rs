//! Synod's own commands and queries at the Redis port, such as `QUEUE.CLAIM queue review lease_ms 60000`.
//!
//! Arguments are one JSON document or pairs of field and value; pairs with the name of a header stand for that header.
//! The reply is the JSON of the HTTP API. An error begins with its code in capitals.

use super::session::{Closed, Command, Session, hung_up, lower};
use crate::http::caller::Admitted;
use crate::http::connection::guard;
use crate::http::routes;
use crate::http::wire::from_wire::RequestOptions;
use crate::http::wire::problem::{No, Problem, invalid};
use bytes::Bytes;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::HashMap;
use std::pin::pin;
use std::sync::LazyLock;
use synod_core::catalogue::{self, Spec};
use synod_core::json;

/// The most options of a request.
const OPTIONS_MAX: usize = 1_024;

/// The command or query of this name, in lower case.
pub fn find(name: &str) -> Option<&'static Spec> {
    static VERBS: LazyLock<HashMap<String, &Spec>> =
        LazyLock::new(|| routes::verbs().map(|(path, spec)| (path.replace('/', "."), spec)).collect());
    VERBS.get(name).copied()
}

/// Names and values of headers.
type Headers<'w> = Vec<(String, &'w [u8])>;

/// The fields of a command as JSON. Its options are added to `headers`.
fn fields<'w>(spec: &Spec, words: &'w [Bytes], headers: &mut Headers<'w>) -> Result<Cow<'w, [u8]>, No> {
    let malformed =
        |why: &str| invalid(format!("{why}; send pairs of field and value, or one JSON document"));
    let document = words.get(1).filter(|first| first.trim_ascii_start().starts_with(b"{"));
    let (pairs, rest) = words[1 + usize::from(document.is_some())..].as_chunks::<2>();
    if !rest.is_empty() {
        return Err(malformed("a field has no value"));
    }
    let mut given = Vec::with_capacity(pairs.len());
    for [name, value] in pairs {
        let name = lower(name);
        if name.starts_with("synod-")
            || name == "idempotency-key"
            || synod_core::trace::HEADERS.contains(&&*name)
        {
            if headers.len() >= OPTIONS_MAX
                || value.iter().any(|byte| byte.is_ascii_control() && *byte != b'\t')
            {
                return Err(malformed("an option is not a valid header, or there are too many"));
            }
            headers.push((name, value));
        } else {
            let value = str::from_utf8(value)
                .map_err(|_| malformed(&format!("`{name}` is not UTF-8, so it needs `{name}_base64`")))?;
            given.push((name, value));
        }
    }
    match document {
        Some(document) if given.is_empty() => Ok(Cow::Borrowed(document)),
        Some(_) => Err(malformed("there are fields after a JSON document")),
        None => Ok(json::words(spec, &given)?.into_bytes().into()),
    }
}

impl Session<'_> {
    pub async fn verb(&mut self, spec: &'static Spec, words: &[Bytes]) -> Result<(), Closed> {
        let mut headers = Headers::new();
        let answered = match fields(spec, words, &mut headers) {
            Ok(fields) => self.call(spec, &fields, &headers).await?,
            Err(no) => Err(no),
        };
        match answered {
            Ok(json) => _ = self.out.bulk(json),
            Err(no) => self.problem(&no, &spec.name()),
        }
        Ok(())
    }

    /// `EXEC` of Synod's own commands: a `space.txn`.
    pub async fn transaction<'c>(
        &mut self,
        commands: &'c [Command],
        is_watching: bool,
    ) -> Result<(), Closed> {
        #[derive(serde::Deserialize)]
        struct Done<'j> {
            #[serde(borrow)]
            replies: Vec<&'j RawValue>,
        }
        let mut headers = Headers::new();
        let one = |command: &'c Command| match command {
            Command::Verb(spec, words) if !is_watching => {
                let fields = fields(spec, words, &mut headers)?;
                let fields: &RawValue =
                    serde_json::from_slice(&fields).map_err(|error| invalid(error.to_string()))?;
                Ok(format!("{{\"{}\":{fields}}}", spec.name()))
            }
            _ => Err(Problem::of(
                "unsupported",
                "a transaction has either commands of Redis and WATCH, or commands of Synod; send two",
            )),
        };
        let txn = catalogue::find("space", "txn").ok_or(Closed)?;
        let answered = match commands.iter().map(one).collect::<Result<Vec<String>, No>>() {
            Ok(all) => {
                self.call(txn, format!("{{\"commands\":[{}]}}", all.join(",")).as_bytes(), &headers).await?
            }
            Err(no) => Err(no),
        };
        match answered {
            Ok(json) => {
                let Done { replies } = serde_json::from_str(&json).map_err(|_| Closed)?;
                replies.iter().fold(self.out.array(replies.len()), |out, reply| out.bulk(reply.get()));
            }
            Err(no) => self.problem(&no, "space.txn"),
        }
        Ok(())
    }

    async fn call(
        &mut self,
        spec: &'static Spec,
        fields: &[u8],
        headers: &Headers<'_>,
    ) -> Result<Result<String, No>, Closed> {
        if spec.waits() {
            self.flush().await?;
        }
        let (principal, server) = (self.principal().map_err(|_| guard::unauthenticated()), self.server);
        let options = RequestOptions::of(headers.iter().map(|(name, value)| (name.as_str(), *value)), None);
        let mut caller = match (options, principal) {
            (Ok(options), Ok(principal)) => Admitted { handle: self.handle.clone(), principal, options },
            (Err(no), _) | (_, Err(no)) => return Ok(Err(no)),
        };
        if caller.options.agent.is_none() {
            caller.options.agent = self.user.as_ref().and_then(|user| user.agent.as_deref()).map(Into::into);
        }
        // Pinned here, because `select!` would copy this large future.
        let answered = pin!(server.verb(&caller, spec, fields));
        let answered = tokio::select! {
            biased;
            // First, so that a client that has left gets no grant.
            () = hung_up(&mut self.io, &mut self.input), if spec.waits() => return Err(Closed),
            answered = answered => answered,
        };
        let answered =
            answered.map_err(|no| if self.handle.outsider().is_some() { no.for_outsider() } else { no });
        Ok(answered.map(|reply| reply.leave(self.pace)))
    }

    /// Replies with a problem, and notes it in the audit list if it is about rights.
    pub fn problem(&mut self, no: &Problem, command: &str) {
        self.audit(no, command);
        self.out.error(&format!("{} {}", no.code().to_ascii_uppercase(), no.detail()));
    }

    pub fn audit(&self, no: &Problem, command: &str) {
        let path = format!("/v1/{}/{}", self.handle.space(), command.replace('.', "/"));
        if let Ok(request) = hyper::Request::builder().method("REDIS").uri(path).body(()) {
            let token = self.user.as_ref().map(|user| user.token);
            self.server.audit.note(&self.server.node, self.peer, &request.into_parts().0, token, no);
        }
    }
}
