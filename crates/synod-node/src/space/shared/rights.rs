//! The rights of a space, as any thread may read them.

use std::collections::BTreeMap;
use std::collections::HashMap;
use std::sync::Arc;
use synod_core::catalogue;
use synod_core::catalogue::Spec;
use synod_core::fold::Fold;
use synod_core::rights::Principal;
use synod_core::rights::Role;

/// The rights as of the last durable change.
#[derive(Debug, Default)]
pub(crate) struct Rights {
    /// Principals by the hash of their tokens, and when a token expires.
    by_token: BTreeMap<[u8; 32], (Arc<str>, u64)>,
    pub by_name: HashMap<Box<str>, Principal>,
    /// The secret for salts of requests with a key; `None` if it was erased.
    pub secret: Option<[u8; 32]>,
    /// The maximum size of a payload according to the settings; zero before genesis.
    pub body_max: u64,
    /// Whether webhooks are enabled.
    pub pushes: bool,
    /// Whether a principal has the role `caller`.
    pub has_outsiders: bool,
    /// How many request keys the space remembers.
    pub window_keys: u64,
}

impl Rights {
    pub fn of(fold: &Fold) -> Rights {
        let mut rights =
            Rights { secret: fold.secret().and_then(|secret| secret.try_into().ok()), ..Rights::default() };
        rights.body_max = fold.settings().body_max_bytes;
        rights.pushes = fold.settings().push_max > 0;
        rights.window_keys = fold.settings().window_keys;
        for (name, principal) in fold.principals() {
            let until = principal.until.map_or(u64::MAX, |until| until.0);
            if let Some(former) = &principal.former {
                rights.by_token.insert(former.token, (name.into(), former.until.0.min(until)));
            }
            if let Some(token) = principal.token {
                rights.by_token.insert(token, (name.into(), until));
            }
            rights.has_outsiders |= principal.is_outsider();
            rights.by_name.insert(name.into(), principal.clone());
        }
        rights
    }

    /// The rights in a proxy: one token, for one principal. Its real rights are checked by the other nodes.
    pub fn of_proxy(principal: &str, token: [u8; 32], secret: [u8; 32]) -> Rights {
        Rights {
            by_token: [(token, (principal.into(), u64::MAX))].into(),
            by_name: [(principal.into(), Principal::new(Role::Agent))].into(),
            secret: Some(secret),
            body_max: u64::MAX,
            ..Rights::default()
        }
    }

    /// The principal of a token that is valid at this time, in milliseconds since 1970.
    pub fn holder(&self, token: &[u8; 32], now: u64) -> Option<&Arc<str>> {
        self.by_token.get(token).filter(|(_, until)| *until > now).map(|(name, _)| name)
    }

    /// When a token ends, in milliseconds since 1970; zero if it is unknown.
    pub fn until(&self, token: &[u8; 32]) -> u64 {
        self.by_token.get(token).map_or(0, |(_, until)| *until)
    }

    /// The rights of the principal of a token that is valid at this time.
    pub fn of_token(&self, token: &[u8; 32], now: u64) -> Option<&Principal> {
        self.by_name.get(&**self.holder(token, now)?)
    }

    /// Whether `principal` may read events of `machine` about a thing called `name`.
    pub fn may_hear(&self, principal: &str, machine: &str, name: impl FnOnce() -> String) -> bool {
        let Some(rights) = self.by_name.get(principal).filter(|rights| !rights.is_outsider()) else {
            return false;
        };
        let Some(spec) = catalogue::queries().find(|spec| spec.machine == machine) else { return false };
        let spec = Spec { right: catalogue::Right::Read, ..*spec };
        let name = if rights.prefixes.is_empty() { String::new() } else { name() };
        // A principal limited to prefixes may only read events whose names match one.
        (rights.prefixes.is_empty() || !name.is_empty()) && rights.allow(principal, &spec, &name).is_ok()
    }
}
