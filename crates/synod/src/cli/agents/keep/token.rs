//! The token that the keeper lends to the turns of an agent: a second one of the agent's [credential](crate::cli::agents::credential).
//!
//! A turn can print or store its token, so the token ends with the agent's last turn, and after a killed keeper with its time limit.

use super::plan::Plan;
use crate::cli::agents::credential::{Credential, Issuer};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::secret::random_token;
use crate::cli::show::time;
use std::time::Duration;

/// How long a turn may need its token after its timeout, in milliseconds.
const MARGIN_MS: u64 = 60_000;
/// A token is never valid for more than twice this many milliseconds; longer turns get it renewed.
const RENEWAL_MAX_MS: u64 = 7 * 86_400_000;
/// The time limit for ending a token.
const BRIEF: Duration = Duration::from_secs(2);

/// The keeper's token for the turns of one agent.
#[derive(Default)]
pub struct OwnToken {
    /// The agent's credential, once that exists.
    credential: Option<Credential>,
    /// The token that is in use, and when it ends in milliseconds since 1970.
    current: Option<(String, u64)>,
    /// A person has ended it: the keeper must not undo that by making another one.
    pub is_revoked: bool,
}

impl OwnToken {
    /// A token that lasts for a whole turn; `None` if it was revoked.
    pub async fn issue(&mut self, issuer: &Issuer, plan: &Plan) -> Result<Option<String>, Failure> {
        let needed_ms = plan.timeout.map_or(u64::MAX, |timeout| timeout.as_millis() as u64);
        let needed_ms = needed_ms.saturating_add(MARGIN_MS).min(RENEWAL_MAX_MS);
        let token = match &self.current {
            _ if self.is_revoked => return Ok(None),
            Some((token, until)) if time::now() + needed_ms < *until => return Ok(Some(token.clone())),
            Some((token, _)) => token.clone(),
            None => random_token()?,
        };
        let credential = match &self.credential {
            Some(credential) if issuer.is_own(&credential.principal).await? == Some(true) => {
                credential.clone()
            }
            Some(_) => {
                self.is_revoked = true;
                return Ok(None);
            }
            None => issuer.credential(&plan.name).await?,
        };
        let until = time::now() + 2 * needed_ms;
        issuer.lend(&credential, &token, 2 * needed_ms).await?;
        (self.credential, self.current) = (Some(credential), Some((token.clone(), until)));
        Ok(Some(token))
    }

    /// While turns run: renews their token if necessary, and notices its end.
    pub async fn check(&mut self, issuer: &Issuer, plan: &Plan) -> Result<(), Failure> {
        if self.current.is_some()
            && let Some(token) = self.issue(issuer, plan).await?
        {
            self.is_revoked = !issuer.is_valid(&token).await?;
        }
        Ok(())
    }

    /// Ends the token. If the node is away, the next call tries again.
    pub async fn end(&mut self, issuer: &Issuer) {
        let (Some(credential), Some(_)) = (&self.credential, &self.current) else { return };
        let end = async {
            if issuer.is_own(&credential.principal).await? == Some(true) {
                issuer.lend(credential, &random_token()?, 1).await?;
            }
            Ok::<_, Failure>(())
        };
        if tokio::time::timeout(BRIEF, end)
            .await
            .is_ok_and(|ended| ended.err().is_none_or(|why| why.exit != Exit::Fault))
        {
            self.current = None;
        }
    }
}
