//! Push configurations: the webhooks of a call. Their credentials are stored sealed, and never shown again.

use super::Exchange;
use crate::error::RpcError;
use crate::fields::{Fields, required};
use crate::notification::Secret;
use crate::task::{self, Id, Task};
use crate::version::Version;
use serde_json::{Value, json};
use synod_client::verbs::queue;

/// The longest token, and the longest credentials, in bytes.
const CREDENTIALS_MAX: usize = 2_000;

/// A push configuration.
pub(super) struct Hook {
    id: Option<String>,
    url: String,
    secret: Secret,
}

fn header(text: Option<&str>) -> Result<Option<String>, RpcError> {
    let fits =
        |text: &&str| text.len() <= CREDENTIALS_MAX && text.bytes().all(|byte| (b' '..=b'~').contains(&byte));
    match text.iter().all(fits) {
        true => Ok(text.map(str::to_owned)),
        false => Err(RpcError::params(format!(
            "credentials must be ASCII text of at most {CREDENTIALS_MAX} bytes"
        ))),
    }
}

impl Hook {
    pub(super) fn read(config: &Fields<'_>, version: Version) -> Result<Hook, RpcError> {
        let given = config.object("authentication")?;
        let scheme = given.text("scheme")?.or(given.texts("schemes")?.into_iter().next());
        let authorization = match given.text("credentials")? {
            Some(credentials) => Some(format!("{} {credentials}", required(scheme, "scheme")?)),
            None => None,
        };
        let secret = Secret {
            token: header(config.text("token")?.as_deref())?,
            authorization: header(authorization.as_deref())?,
            version: Some(version.name().into()),
        };
        Ok(Hook { id: config.id("id")?, url: required(config.text("url")?, "url")?, secret })
    }
}

impl Exchange {
    /// Sets a webhook, and returns its id; without a task, only checks it.
    pub(super) async fn notify(&self, hook: &Hook, task: Option<u64>) -> Result<String, RpcError> {
        let secret = task.and_then(|_| serde_json::to_string(&hook.secret).ok());
        let (endpoint, id) = (hook.url.clone(), hook.id.clone());
        match self.space.send(&queue::Notify { endpoint, task, add: id.is_none(), id, secret }).await {
            Err(error) if error.is("unsupported") => Err(RpcError::no_push()),
            outcome => Ok(outcome?.hooks.pop().unwrap_or_default().id),
        }
    }

    fn hook_shown(&self, task: &Task, task::Hook { id, endpoint }: &task::Hook) -> Value {
        let task = task.id().to_string();
        self.version.pick(
            json!({"taskId": task, "id": id, "url": endpoint}),
            json!({"taskId": task, "pushNotificationConfig": {"id": id, "url": endpoint}}),
        )
    }

    /// The task and the id of the configuration that a request names.
    async fn hook_named(&self, params: &Fields<'_>) -> Result<(Task, Option<String>), RpcError> {
        let (task, id) = self.version.pick(("taskId", "id"), ("id", "pushNotificationConfigId"));
        Ok((self.brief(Id::read(params, task)?).await?, params.id(id)?))
    }

    pub(super) async fn set_hook(&self, params: &Fields<'_>) -> Result<Value, RpcError> {
        let inner = params.object("pushNotificationConfig")?;
        let config = self.version.pick(params, &inner);
        let (hook, task) =
            (Hook::read(config, self.version)?, self.brief(Id::read(params, "taskId")?).await?);
        if task.is_past {
            return Err(RpcError::unsupported("the task has ended; get it instead"));
        }
        let id = self.notify(&hook, Some(task.id().task)).await?;
        Ok(self.hook_shown(&task, &task::Hook { id, endpoint: hook.url }))
    }

    pub(super) async fn get_hook(&self, params: &Fields<'_>) -> Result<Value, RpcError> {
        let (task, id) = self.hook_named(params).await?;
        let hook = task.hooks.iter().find(|hook| id.as_ref().is_none_or(|id| hook.id == *id));
        Ok(self.hook_shown(&task, hook.ok_or_else(RpcError::no_hook)?))
    }

    pub(super) async fn list_hooks(&self, params: &Fields<'_>) -> Result<Value, RpcError> {
        let (task, _) = self.hook_named(params).await?;
        let all: Vec<Value> = task.hooks.iter().map(|hook| self.hook_shown(&task, hook)).collect();
        Ok(self.version.pick(json!({"configs": all, "nextPageToken": ""}), all.into()))
    }

    pub(super) async fn delete_hook(&self, params: &Fields<'_>) -> Result<Value, RpcError> {
        let (task, id) = self.hook_named(params).await?;
        let id = Some(required(id, "the id of the configuration")?);
        if !task.is_past {
            self.space.send(&queue::Notify { task: Some(task.id().task), id, ..Default::default() }).await?;
        }
        Ok(self.version.pick(json!({}), Value::Null))
    }
}
