//! The rights of programs that a command starts: whether limits bind them, and when their token ends.

use super::exit::Failure;
use super::place::Place;
use crate::cli::show;
use std::time::Duration;
use synod_client::verbs::{fleet, space};
use synod_client::{Error, Space};

/// How often a running command checks its token.
const LOOK: Duration = Duration::from_millis(500);
/// The way to a token that cannot change limits.
const ADVICE: &str = "give agents their own with `synod agent token NAME`";

/// Whether the space has budgets or protections.
async fn has_limits(space: &Space) -> Result<bool, Error> {
    let shown = space.send(&fleet::Show {}).await?;
    Ok(!shown.budgets.is_empty() || !shown.protected.is_empty())
}

/// Warns if programs would get the token of an admin in a space with limits. `who` names them.
pub async fn warn_of_admin(place: &Place, who: &str) {
    let Ok(space) = place.space() else { return };
    let is_admin = async || space.send(&space::Me {}).await.is_ok_and(|me| me.role == "admin");
    if matches!(has_limits(&space).await, Ok(true)) && is_admin().await {
        show::note(format!(
            "{who} will use an admin's token, which can remove the budgets and protections of this space; {ADVICE}"
        ));
    }
}

/// Warns if a budget of the owner's credential would seem to cover agents, which have tokens of their own.
pub async fn warn_of_uncounted(space: &Space, owner: &str) {
    let Ok(shown) = space.send(&fleet::Show {}).await else { return };
    if shown.budgets.iter().any(|it| it.of == "credential" && it.name.as_deref() == Some(owner)) {
        let name = show::harmless(owner);
        show::note(format!(
            "the budget of the credential `{name}` does not count turns; set one for the space"
        ));
    }
}

/// After a limit was set: warns if all tokens of the space can remove it.
pub async fn warn_without_agents(space: &Space) {
    let Ok(true) = has_limits(space).await else { return };
    let Ok(rights) = space.send(&space::Rights {}).await else { return };
    if rights.principals.iter().all(|row| row.role != "agent" || row.answers) {
        show::note(format!(
            "agents with an admin's token can remove this limit; {ADVICE}, or run them with `synod keep`"
        ));
    }
}

/// Resolves with the node's refusal when the token has ended.
pub async fn token_ended(space: &Space) -> Failure {
    loop {
        tokio::time::sleep(LOOK).await;
        if let Err(error) = space.send(&space::Me {}).await
            && error.is("unauthenticated")
        {
            return error.into();
        }
    }
}
