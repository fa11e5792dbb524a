//! Chooses the name under which a member joins, without races.

use super::{Member, Naming};
use crate::error::ToolError;
use synod_client::verbs::agent::{Show, ShowReply};
use synod_client::{Agent, Join, Space};

/// Names to try; no machine runs more agents of one client.
const NAMES_MAX: u64 = 1_000;
/// The longest name, in bytes; the node has the same limit.
const NAME_MAX: usize = 200;
/// Names that are not agents: the first two stand for people, the last for the node.
/// A model under such a name would get mail for someone else.
const RESERVED: [&str; 3] = ["owner", "people", "synod"];
/// Advice for a name that cannot be used.
pub(super) const ANOTHER: &str = "call join with another `name`";
/// Advice when the credential allows no generated name.
const ALLOWED: &str = "call join with a `name` that this credential may use, or ask a person for the right";

impl Member {
    pub(super) async fn enter(&self, name: &str, capabilities: &[String]) -> Result<Agent, ToolError> {
        self.enter_as(name, Naming::Chosen, capabilities).await
    }

    async fn enter_as(
        &self,
        name: &str,
        naming: Naming,
        capabilities: &[String],
    ) -> Result<Agent, ToolError> {
        check(name)?;
        let space = &self.space_of(name, naming).await?;
        // Capabilities are set by joining, so they need a new session.
        if self.wish.resumes
            && capabilities.is_empty()
            && let Some(agent) = self.session_of(space, name).await
        {
            match agent.heartbeat().await {
                Ok(_) => return Ok(agent),
                Err(error) if error.is("gone") => {}
                // The session may belong to another credential.
                Err(error) => return Err(ToolError::from(error).then_if("denied", ANOTHER)),
            }
        }
        let capabilities = if capabilities.is_empty() { &self.wish.capabilities } else { capabilities };
        let join = Join {
            name: Some(name.to_owned()),
            instance: Some(self.wish.instance.clone()),
            capabilities: capabilities.to_vec(),
            ttl_ms: Some(self.wish.ttl.as_millis() as u64),
            ..Join::default()
        };
        let joined = space.join(join).await;
        joined.map_err(|error| {
            let error = ToolError::from(error).then_if("denied", ANOTHER);
            // An invalid name is corrected with `join`; after a fault the same call is repeated.
            if error.code == "invalid" { error.from_tool("join") } else { error }
        })
    }

    /// The live session of this instance, if any.
    async fn session_of(&self, space: &Space, name: &str) -> Option<Agent> {
        let shown = space.send(&Show { agent: name.into() }).await.ok()?;
        let own = shown.sessions.iter().find(|row| row.instance == self.wish.instance)?;
        Some(space.agent(&format!("{name}@{}", own.session)))
    }

    /// Joins as `CLIENT-N` with the lowest free number. See the [module](super).
    pub(super) async fn under_a_new_name(&self, client: &str) -> Result<Agent, ToolError> {
        let space = self.space().await?;
        let stem = stem_of(client);
        let mut denied = false;
        for n in 1..=NAMES_MAX {
            let name = format!("{stem}-{n}");
            let shown = self.shown(space, &name).await?;
            let is_known = shown.is_some();
            // After one refusal, other existing names are most likely refused, too, and each refusal is written to the log.
            if self.is_taken(shown, None) || denied && is_known {
                continue;
            }
            let agent = match self.enter_as(&name, Naming::Generated, &[]).await {
                Ok(agent) => agent,
                // An existing name may belong to another credential. A new name is refused only for lack of rights.
                Err(error) if error.code == "denied" && is_known => {
                    denied = true;
                    continue;
                }
                Err(error) => return Err(error.then_if("denied", ALLOWED)),
            };
            let own = agent.handle().rsplit_once('@').and_then(|(_, session)| session.parse().ok());
            if !self.is_taken(self.shown(space, &name).await?, own) {
                return Ok(agent);
            }
            let _ = agent.leave().await;
        }
        Err(ToolError::new(
            "exhausted",
            format!("all names from {stem}-1 to {stem}-{NAMES_MAX} are taken; call join with another `name`"),
        ))
    }

    /// The agent with this name, if it exists.
    async fn shown(&self, space: &Space, name: &str) -> Result<Option<ShowReply>, ToolError> {
        match space.send(&Show { agent: name.into() }).await {
            Ok(shown) => Ok(Some(shown)),
            Err(error) if error.is("not_found") => Ok(None),
            Err(error) => Err(ToolError::from(error).then_if("denied", ALLOWED)),
        }
    }

    /// Whether another process has a live session under this name; with `than`, only sessions older than that count.
    fn is_taken(&self, shown: Option<ShowReply>, than: Option<u64>) -> bool {
        let sessions = shown.unwrap_or_default().sessions;
        sessions
            .iter()
            .any(|row| than.is_none_or(|than| row.session < than) && row.instance != self.wish.instance)
    }
}

/// Rejects a name that no agent may have, before anything is sent.
pub(super) fn check(name: &str) -> Result<(), ToolError> {
    let shown = crate::quote::short(&name.escape_debug().to_string(), 40);
    let why = match name {
        "" => "the name is empty".to_owned(),
        _ if name.len() > NAME_MAX => {
            format!("the name has {} bytes, and the limit is {NAME_MAX}", name.len())
        }
        _ if name.chars().any(char::is_control) => format!("`{shown}` has a control character"),
        _ if name.contains('@') => format!("`{shown}` contains an @, which is only for handles"),
        _ if name.trim() != name => format!("`{shown}` begins or ends with a space"),
        _ if RESERVED.iter().any(|taken| name.eq_ignore_ascii_case(taken)) => {
            format!("`{shown}` is reserved for people or the node")
        }
        _ => return Ok(()),
    };
    Err(ToolError::invalid(why).then(ANOTHER))
}

/// The same for a handle `name@session`.
pub(super) fn check_handle(handle: &str) -> Result<(), ToolError> {
    let (name, session) = handle.rsplit_once('@').unwrap_or((handle, ""));
    check(name)?;
    match session.parse::<u64>() {
        Ok(_) => Ok(()),
        Err(_) => Err(ToolError::invalid(format!(
            "`{}` is not a handle; call join {{}} and send the `handle` that it returns",
            crate::quote::short(&handle.escape_debug().to_string(), 40)
        ))),
    }
}

/// A valid name made from the client's name.
fn stem_of(client: &str) -> String {
    let tame: String = client
        .to_lowercase()
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '-' })
        .take(40)
        .collect();
    let words: Vec<&str> =
        tame.trim_end_matches("-mcp-client").split('-').filter(|word| !word.is_empty()).collect();
    if words.is_empty() { "agent".into() } else { words.join("-") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_and_reserved_names_are_rejected() {
        let long = "n".repeat(NAME_MAX + 1);
        for (name, says) in [
            ("", "is empty"),
            (&long, "has 201 bytes, and the limit is 200"),
            ("a\nb", "`a\\nb` has a control character"),
            ("heron@7", "contains an @"),
            ("heron ", "begins or ends with a space"),
            ("owner", "is reserved"),
            ("People", "is reserved"),
            ("synod", "or the node"),
        ] {
            let error = check(name).unwrap_err().to_string();
            assert!(
                error.starts_with("invalid: ") && error.contains(says) && error.ends_with(ANOTHER),
                "{error}"
            );
        }
        for name in ["heron", "Zoë", "owner-2", &long[1..]] {
            assert_eq!(check(name), Ok(()), "{name}");
        }
        assert!(check_handle("heron@7").is_ok());
        for handle in ["owner@7", "heron@x", "a@b@7", "a\nb@7"] {
            assert_eq!(check_handle(handle).unwrap_err().code, "invalid", "{handle}");
        }
    }

    #[test]
    fn names_are_made_from_client_names() {
        for (client, name) in
            [("Claude Code", "claude-code"), ("codex-mcp-client", "codex"), ("…", "agent"), ("", "agent")]
        {
            assert_eq!(stem_of(client), name);
        }
    }
}
