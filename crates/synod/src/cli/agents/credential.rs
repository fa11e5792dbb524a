//! The token with which a model acts, for `synod mcp` and `synod keep`.
//!
//! A token that a person has given is passed on. The owner's token from the data directory is not: it enrolls a principal for the agent, and the model gets a token of that.
//!
//! The principal has the name of the agent. If a person has made one of that name, its token stays, and a parent of the agent is made instead.
//! It never expires, because schedules and commands that wait for a yes run later with its rights.
//! Its token follows from a key in the data directory, so all processes of one agent have the same.

use crate::cli::common::exit::Failure;
use crate::cli::common::place::{Place, is_in};
use crate::cli::common::secret::random_token;
use rustix::fs::{FlockOperation, flock};
use serde_json::json;
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use synod_client::Space;
use synod_client::verbs::agent;
use synod_client::verbs::space::{Me, MeReply, Rights, RightsPrincipal};
use synod_node::task::blocking;

/// The `owner` of the principals that are made here.
const OWNER: &str = "synod keep";
/// The file in the data directory from which tokens are derived.
const KEY: &str = "agents.key";

/// The owner's token, which makes those of agents.
pub struct Issuer {
    place: Place,
    space: Space,
    /// The principal of the owner.
    pub principal: String,
}

/// The principal and the token of an agent.
#[derive(Clone)]
pub struct Credential {
    pub principal: String,
    pub token: String,
}

/// The principal and the role of a token.
pub async fn me(space: &Space) -> Result<MeReply, Failure> {
    match space.send(&Me {}).await {
        // The first command creates the space.
        Err(error) if error.is("not_found") => {
            space.call("agent", "heartbeat", &json!({})).await?;
            Ok(space.send(&Me {}).await?)
        }
        me => Ok(me?),
    }
}

impl Issuer {
    /// `None` if the token of this place is passed on: it was given, is not an admin's, or belongs to a council, which has no tokens.
    pub async fn of(place: &Place) -> Result<Option<Issuer>, Failure> {
        if place.options.token.is_some() || is_in(&place.options.data_dir()) {
            return Ok(None);
        }
        let place = Place { agent: None, ..place.clone() };
        let space = place.space()?;
        let me = me(&space).await?;
        Ok((me.role == "admin").then_some(Issuer { place, space, principal: me.principal }))
    }

    /// The space, used with another token.
    pub fn client(&self, token: &str) -> Result<Space, Failure> {
        let mut place = self.place.clone();
        place.options.token = Some(token.to_owned());
        place.space()
    }

    /// The credential of an agent; it is enrolled unless it is valid.
    pub async fn credential(&self, name: &str) -> Result<Credential, Failure> {
        let (key, _lock) = self.key().await?;
        let principal = self.choose(name).await?;
        let token = blake3::hash(format!("{key}\0{}\0{principal}", self.place.space).as_bytes()).to_string();
        if self.is_own(&principal).await? != Some(true) || !self.is_valid(&token).await? {
            self.enroll(&principal, &random_token()?, 1).await?;
            self.enroll(&principal, &token, 1).await?;
        }
        if principal != name {
            self.adopt(&principal, name).await?;
        }
        Ok(Credential { principal, token })
    }

    /// Makes a second token valid for a time, and ends the one that was lent before.
    pub async fn lend(&self, of: &Credential, token: &str, ttl_ms: u64) -> Result<(), Failure> {
        let _lock = self.key().await?;
        self.enroll(&of.principal, token, ttl_ms.max(60_000)).await?;
        self.enroll(&of.principal, &of.token, ttl_ms).await
    }

    /// Whether this principal and its newest token were made here; `None` if there is no such principal.
    pub async fn is_own(&self, principal: &str) -> Result<Option<bool>, Failure> {
        let row = self.rights(principal).await?;
        // `synod agent token` keeps the owner, but leaves no former token.
        let is_made = |owner: Option<&str>, former: Option<_>| owner == Some(OWNER) && former.is_some();
        Ok(row.map(|row| is_made(row.owner.as_deref(), row.former_until) && row.role == "agent"))
    }

    /// Whether a name belongs to a credential that a person has made.
    pub async fn is_taken(&self, name: &str) -> Result<bool, Failure> {
        // A principal that another process is still enrolling looks like one of a person.
        let _lock = self.key().await?;
        let principal = match self.space.send(&agent::Show { agent: name.into() }).await {
            Err(error) if error.is("not_found") => name.to_owned(),
            shown => shown?.principal,
        };
        let is_foreign = principal != self.principal && self.is_own(&principal).await? == Some(false);
        Ok(is_foreign || self.is_own(name).await? == Some(false))
    }

    async fn rights(&self, principal: &str) -> Result<Option<RightsPrincipal>, Failure> {
        let rows = self.space.send(&Rights {}).await?.principals;
        Ok(rows.into_iter().find(|row| row.principal == principal))
    }

    /// Whether the node knows a token.
    pub async fn is_valid(&self, token: &str) -> Result<bool, Failure> {
        match self.client(token)?.send(&Me {}).await {
            Err(error) if error.is("unauthenticated") => Ok(false),
            me => Ok(me.map(|_| true)?),
        }
    }

    /// The key, and a lock that keeps other processes from enrolling.
    async fn key(&self) -> Result<(String, File), Failure> {
        let (path, new) = (self.place.options.data_dir().join(KEY), random_token()?);
        let failed = format!("cannot use {}", path.display());
        let read = move || -> io::Result<_> {
            let mut file = File::options().read(true).append(true).create(true).mode(0o600).open(path)?;
            flock(&file, FlockOperation::LockExclusive)?;
            let mut key = String::new();
            file.read_to_string(&mut key)?;
            if key.len() < new.len() {
                file.write_all(new.as_bytes())?;
                key += &new;
            }
            Ok((key, file))
        };
        let read = blocking(read).await.unwrap_or_else(|| Err(io::Error::other("its thread panicked")));
        read.map_err(|error| {
            Failure::usage(format!(
                "{failed}: {error}; set $SYNOD_TOKEN to one from `synod agent token NAME`"
            ))
        })
    }

    /// The principal for an agent.
    async fn choose(&self, name: &str) -> Result<String, Failure> {
        let is_free = match self.is_own(name).await? {
            Some(is_own) => is_own,
            None => match self.space.send(&agent::Show { agent: name.into() }).await {
                Err(error) if error.is("not_found") => true,
                // Without a parent, its principal could no longer act as it.
                shown => shown.map(|it| {
                    it.parent.is_some() || it.principal == self.principal || it.principal == name
                })?,
            },
        };
        let parent = format!("{name}-keeper");
        if is_free {
            return Ok(name.to_owned());
        }
        let is_narrow =
            |row: RightsPrincipal| !row.prefixes.is_empty() || !["agent", "admin"].contains(&&*row.role);
        if self.rights(name).await?.is_some_and(is_narrow) {
            return Err(Failure::refused(format!(
                "`{name}` has fewer rights than a new token would have; set $SYNOD_TOKEN to its token"
            )));
        }
        if name == self.principal || self.is_own(&parent).await? == Some(false) {
            return Err(Failure::refused(format!(
                "cannot make a token for `{name}` without replacing another one; rename the agent, or set $SYNOD_TOKEN"
            )));
        }
        Ok(parent)
    }

    /// Puts an agent below a parent. Its former parent can still act as it.
    async fn adopt(&self, parent: &str, name: &str) -> Result<(), Failure> {
        let above = match self.space.send(&agent::Show { agent: name.into() }).await {
            Err(error) if error.is("not_found") => None,
            shown => shown?.parent,
        };
        if above.as_deref() != Some(parent) {
            self.set_parent(parent, above).await?;
            self.set_parent(name, Some(parent.to_owned())).await?;
        }
        Ok(())
    }

    /// Only a join changes the parent of an agent.
    async fn set_parent(&self, name: &str, parent: Option<String>) -> Result<(), Failure> {
        let (name, instance) = (Some(name.into()), Some(OWNER.into()));
        let joined = self.space.send(&agent::Join { name, instance, parent, ..Default::default() }).await?;
        self.space.agent(&joined.handle).leave().await?;
        Ok(())
    }

    async fn enroll(&self, principal: &str, token: &str, overlap_ms: u64) -> Result<(), Failure> {
        let (hash, terms) =
            (blake3::hash(token.as_bytes()), json!({"owner": OWNER, "overlap_ms": overlap_ms}));
        let body = json!({"agent": principal, "token": hash.to_string(), "terms": terms});
        self.space.call("space", "enroll", &body).await?;
        Ok(())
    }
}
