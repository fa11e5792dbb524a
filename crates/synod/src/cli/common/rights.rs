//! The rights of programs that a command starts: whether limits bind them, and when their token ends.

use super::exit::Failure;
use super::place::Place;
use crate::cli::common::json::items;
use crate::cli::show;
use serde_json::{Value, json};
use std::time::Duration;
use synod_client::{Error, Space};

/// How often a running command checks its token.
const LOOK: Duration = Duration::from_millis(500);
/// The way to a token that cannot change limits.
const ADVICE: &str = "give agents their own with `synod agent token NAME`";

/// The reply of `fleet.show`, if the space has budgets or protections.
pub async fn limits(space: &Space) -> Result<Option<Value>, Error> {
    let is_limited = |shown: &Value| ["budgets", "protected"].iter().any(|of| !items(&shown[of]).is_empty());
    match space.call("fleet", "show", &json!({})).await {
        // The space is new, or the node is older than limits.
        Err(error) if error.is("not_found") => Ok(None),
        shown => Ok(Some(shown?).filter(is_limited)),
    }
}

/// Warns if programs would get the token of an admin in a space with limits. `who` names them.
pub async fn warn_of_admin(place: &Place, who: &str) {
    let Ok(space) = place.space() else { return };
    let is_admin = async || space.call("space", "me", &json!({})).await.is_ok_and(|me| me["role"] == "admin");
    if matches!(limits(&space).await, Ok(Some(_))) && is_admin().await {
        show::note(format!(
            "{who} will use an admin's token, which can remove the budgets and protections of this space; {ADVICE}"
        ));
    }
}

/// After a limit was set: warns if all tokens of the space can remove it.
pub async fn warn_without_agents(space: &Space) {
    let Ok(Some(_)) = limits(space).await else { return };
    let Ok(rights) = space.call("space", "rights", &json!({})).await else { return };
    if items(&rights["principals"]).iter().all(|row| row["role"] != "agent" || row["answers"] == true) {
        show::note(format!(
            "agents with an admin's token can remove this limit; {ADVICE}, or run them with `synod keep`"
        ));
    }
}

/// Resolves with the node's refusal when the token has ended.
pub async fn token_ended(space: &Space) -> Failure {
    loop {
        tokio::time::sleep(LOOK).await;
        if let Err(error) = space.call("space", "me", &json!({})).await
            && error.is("unauthenticated")
        {
            return error.into();
        }
    }
}
