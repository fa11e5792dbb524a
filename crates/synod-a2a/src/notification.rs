//! Push notifications. The fold stores a notice for each change of a call; the webhook sender posts it in this form.

use crate::task::Task;
use crate::version::Version;
use crate::wire;
use serde::{Deserialize, Serialize};

/// The `secret` of a webhook, which the node stores sealed.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct Secret {
    pub token: Option<String>,
    pub authorization: Option<String>,
    pub version: Option<String>,
}

/// The content of a request to a webhook.
#[derive(Debug)]
pub struct Notification {
    /// An update of the status in 1.0, the task in 0.3. Neither has the result.
    pub body: String,
    /// The content type and the credentials.
    pub headers: Vec<(&'static str, String)>,
}

impl Notification {
    /// The notification for a notice of the fold, and the opened secret of its webhook.
    pub fn new(notice: &str, secret: &[u8]) -> Option<Notification> {
        let Secret { token, authorization, version } = serde_json::from_slice(secret).unwrap_or_default();
        let version = version.and_then(|name| Version::named(&name).ok()).unwrap_or(Version::One);
        let task: Task = serde_json::from_str(notice).ok()?;
        let (body, kind) = match version {
            Version::One => (wire::json(&task.status_update(task.status())), "application/a2a+json"),
            Version::Old => (wire::json(&version.task(task.bare())), "application/json"),
        };
        let headers = [
            ("content-type", Some(kind.to_owned())),
            ("x-a2a-notification-token", token),
            ("authorization", authorization),
        ];
        let headers = headers.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
        Some(Notification { body: body.to_string(), headers })
    }
}
