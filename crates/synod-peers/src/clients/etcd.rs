//! The client of etcd, which uses its JSON gateway. The gateway costs etcd more processor time than gRPC would.
//!
//! A publish puts a key. A lock is a key that is created only if it is absent, under the client's lease.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;

use super::http::Http;
use super::{BODY, Endpoint, contains, number};
use crate::Result;
use crate::plan::Work;

/// One connection.
pub struct Etcd {
    http: Http,
    /// The requests of one cycle: path, body, and a part of the expected reply.
    requests: Vec<(&'static str, String, String)>,
}

impl Etcd {
    pub async fn connect(server: &Endpoint, work: Work, name: String) -> Result<Etcd> {
        let mut http = Http::connect(server.address, "").await?;
        let (key, value) = (STANDARD.encode(name), STANDARD.encode(&*BODY));
        let (put, only_key) =
            (json!({"key": key, "value": value}).to_string(), json!({"key": key}).to_string());
        let requests = match work {
            Work::Lock => {
                let lease = number(http.post("/v3/lease/grant", r#"{"TTL":86400}"#).await?, "\"ID\":\"")?;
                let lock = json!({
                    "compare": [{"key": key, "target": "CREATE", "create_revision": 0}],
                    "success": [{"request_put": {"key": key, "value": key, "lease": lease}}],
                });
                vec![
                    ("/v3/kv/txn", lock.to_string(), "\"succeeded\":true".into()),
                    ("/v3/kv/deleterange", only_key, "\"deleted\":\"1\"".into()),
                ]
            }
            Work::Get => {
                http.post("/v3/kv/put", &put).await?;
                vec![("/v3/kv/range", only_key, value)]
            }
            _ => vec![("/v3/kv/put", put, "\"revision\":".into())],
        };
        Ok(Etcd { http, requests })
    }

    pub async fn cycle(&mut self) -> Result {
        for (path, body, expected) in &self.requests {
            contains(self.http.post(path, body).await?, expected)?;
        }
        Ok(())
    }
}
