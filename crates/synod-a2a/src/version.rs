//! The two versions of the protocol: their names, and those of their methods and states.

use crate::error::RpcError;

/// A version of A2A.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// 1.0.
    One,
    /// 0.3.
    Old,
}

/// An operation, in either version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Method {
    Send,
    Stream,
    Get,
    List,
    Cancel,
    Subscribe,
    SetHook,
    GetHook,
    ListHooks,
    DeleteHook,
    ExtendedCard,
}

/// The names in 1.0 and in 0.3. Version 0.3 has no list over JSON-RPC.
const METHODS: [(Method, &str, &str); 11] = [
    (Method::Send, "SendMessage", "message/send"),
    (Method::Stream, "SendStreamingMessage", "message/stream"),
    (Method::Get, "GetTask", "tasks/get"),
    (Method::List, "ListTasks", ""),
    (Method::Cancel, "CancelTask", "tasks/cancel"),
    (Method::Subscribe, "SubscribeToTask", "tasks/resubscribe"),
    (Method::SetHook, "CreateTaskPushNotificationConfig", "tasks/pushNotificationConfig/set"),
    (Method::GetHook, "GetTaskPushNotificationConfig", "tasks/pushNotificationConfig/get"),
    (Method::ListHooks, "ListTaskPushNotificationConfigs", "tasks/pushNotificationConfig/list"),
    (Method::DeleteHook, "DeleteTaskPushNotificationConfig", "tasks/pushNotificationConfig/delete"),
    (Method::ExtendedCard, "GetExtendedAgentCard", "agent/getAuthenticatedExtendedCard"),
];

impl Version {
    /// The version of this value of `A2A-Version`. None means 0.3, and a patch number does not count.
    pub fn named(name: &str) -> Result<Version, RpcError> {
        match name.trim().split('.').collect::<Vec<_>>()[..] {
            [""] | ["0", "3"] | ["0", "3", _] => Ok(Version::Old),
            ["1", "0"] | ["1", "0", _] => Ok(Version::One),
            _ => Err(RpcError::version()),
        }
    }

    pub(crate) fn name(self) -> &'static str {
        self.pick("1.0", "0.3")
    }

    pub(crate) fn pick<T>(self, one: T, old: T) -> T {
        if self == Version::One { one } else { old }
    }

    pub(crate) fn method(self, name: &str) -> Result<Method, RpcError> {
        let of = |version: Version| {
            METHODS.iter().find(|(_, one, old)| !name.is_empty() && name == version.pick(*one, *old))
        };
        let other = self.pick(Version::Old, Version::One);
        of(self).map(|(method, ..)| *method).ok_or_else(|| match of(other) {
            Some(_) => RpcError::method(format!(
                "`{name}` is no method of A2A {}; send the header `A2A-Version: {}`",
                self.name(),
                other.name()
            )),
            None => RpcError::method(format!("unknown method; see the specification of A2A {}", self.name())),
        })
    }

    pub(crate) fn name_of(self, method: Method) -> &'static str {
        METHODS.iter().find(|(own, ..)| *own == method).map_or("", |(_, one, old)| self.pick(one, old))
    }
}

/// A state of either version in the words of 0.3, such as `input-required`.
pub(crate) fn state(state: &str) -> String {
    state.trim_start_matches("TASK_STATE_").to_lowercase().replace('_', "-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_major_and_minor_select_a_version() {
        for (name, version) in
            [("", Version::Old), ("0.3.0", Version::Old), (" 1.0", Version::One), ("1.0.7", Version::One)]
        {
            assert_eq!(Version::named(name).unwrap(), version, "{name}");
        }
        assert!(["1", "1.1", "0.2", "2.0", "one"].iter().all(|name| Version::named(name).is_err()));
    }
}
