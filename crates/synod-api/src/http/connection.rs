//! What happens before a request has a route: accepting, TLS, time limits, and the checks of host and origin.

pub(crate) mod accept;
pub(crate) mod cors;
pub(crate) mod guard;
pub(crate) mod pace;
pub(crate) mod plain;
pub(crate) mod tls;
