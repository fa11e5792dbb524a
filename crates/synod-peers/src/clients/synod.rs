//! The clients that use Synod's own commands, at its Redis port and over HTTP. Both reply with the same JSON.

use super::http::Http;
use super::redis::Resp;
use super::{BODY, Endpoint, contains, has_body, number};
use crate::Result;
use crate::plan::Work;

const TASK: &str = "\"task\":";
const LOCK: &str = "\"lock\":";
const FENCE: &str = "\"fence\":";
const DONE: &str = "\"state\":\"done\"";
const PUBLISHED: &str = "\"first\":";

/// A client at the Redis port.
pub struct Verbs {
    resp: Resp,
    name: String,
}

impl Verbs {
    pub async fn connect(server: &Endpoint, work: Work, name: String) -> Result<Verbs> {
        let mut resp = Resp::connect(server, &name).await?;
        if work == Work::Get {
            resp.bulk(&["KV.PUT", &put(&name)]).await?;
        }
        Ok(Verbs { resp, name })
    }

    pub async fn cycle(&mut self, work: Work) -> Result {
        let (resp, name, body) = (&mut self.resp, self.name.as_str(), BODY.as_str());
        match work {
            Work::Queue => {
                contains(resp.bulk(&["QUEUE.PUSH", "queue", "q", "body", body]).await?, TASK)?;
                let claimed = resp.bulk(&["QUEUE.CLAIM", "queue", "q"]).await?;
                has_body(claimed)?;
                let (task, fence) = fenced(claimed, TASK)?;
                contains(resp.bulk(&["QUEUE.FINISH", "task", &task, "fence", &fence]).await?, DONE)
            }
            Work::Publish => {
                contains(resp.bulk(&["TOPIC.PUBLISH", "topic", "t", "body", body]).await?, PUBLISHED)
            }
            Work::Lock => {
                let (lock, fence) = fenced(resp.bulk(&["LOCK.ACQUIRE", &acquire(name)]).await?, LOCK)?;
                contains(resp.bulk(&["LOCK.RELEASE", "lock", &lock, "fence", &fence]).await?, name)
            }
            Work::Get => has_body(resp.bulk(&["KV.GET", "key", name]).await?),
        }
    }
}

/// A client of the HTTP API.
pub struct Routes {
    http: Http,
    name: String,
}

impl Routes {
    pub async fn connect(server: &Endpoint, work: Work, name: String) -> Result<Routes> {
        let headers = format!("Authorization: Bearer {}\r\nSynod-Agent: {name}\r\n", server.token);
        let mut http = Http::connect(server.address, &headers).await?;
        if work == Work::Get {
            http.post("/v1/default/kv/put", &put(&name)).await?;
        }
        Ok(Routes { http, name })
    }

    pub async fn cycle(&mut self, work: Work) -> Result {
        let (http, name, body) = (&mut self.http, self.name.as_str(), BODY.as_str());
        match work {
            Work::Queue => {
                let push = format!(r#"{{"queue":"q","body":{body}}}"#);
                contains(http.post("/v1/default/queue/push", &push).await?, TASK)?;
                let claimed = http.post("/v1/default/queue/claim", r#"{"queue":"q"}"#).await?;
                has_body(claimed)?;
                let (task, fence) = fenced(claimed, TASK)?;
                let finish = format!(r#"{{"task":{task},"fence":{fence}}}"#);
                contains(http.post("/v1/default/queue/finish", &finish).await?, DONE)
            }
            Work::Publish => {
                let publish = format!(r#"{{"topic":"t","body":{body}}}"#);
                contains(http.post("/v1/default/topic/publish", &publish).await?, PUBLISHED)
            }
            Work::Lock => {
                let (lock, fence) =
                    fenced(http.post("/v1/default/lock/acquire", &acquire(name)).await?, LOCK)?;
                let release = format!(r#"{{"lock":{lock},"fence":{fence}}}"#);
                contains(http.post("/v1/default/lock/release", &release).await?, name)
            }
            Work::Get => has_body(http.get(&format!("/v1/default/kv/get?key={name}")).await?),
        }
    }
}

fn put(key: &str) -> String {
    format!(r#"{{"key":"{key}","value":{}}}"#, *BODY)
}

fn acquire(name: &str) -> String {
    format!(r#"{{"names":["{name}"],"ttl_ms":30000}}"#)
}

/// The number of a task or lock, and its fence.
fn fenced(reply: &str, field: &str) -> Result<(String, String)> {
    Ok((number(reply, field)?.to_owned(), number(reply, FENCE)?.to_owned()))
}
