//! Checks `Host`, `Origin` and credentials.
//!
//! A web page in a browser can reach every address that the browser's machine can reach.
//! The same-origin policy does not stop it if its own name is made to resolve to 127.0.0.1 (DNS rebinding). So `Host` must be a known name of this server, and `Origin`, which browsers send and programs do not, must be the same host.
//! Pages of other origins are refused, unless the options name them (`cors`).

use crate::http::wire::problem::{No, Problem, invalid};
use hyper::HeaderMap;
use hyper::header::{AUTHORIZATION, HOST, ORIGIN};
use std::net::{IpAddr, SocketAddr};
use synod_node::node::Fault;

/// Maximum length of a token in bytes.
const TOKEN_MAX: usize = 512;

/// The accepted values of `Host`.
#[derive(Clone, Debug)]
pub struct Names {
    loopback_only: bool,
    configured: Vec<String>,
}

impl Names {
    /// The names of a server that listens on `addr` and has the additional names `hosts`.
    pub fn new(addr: SocketAddr, hosts: &[String]) -> Self {
        let configured = hosts.iter().map(|host| bare(host).to_ascii_lowercase()).collect();
        Names { loopback_only: addr.ip().is_loopback(), configured }
    }

    /// Checks `Host` and `Origin`. `certified` returns whether the server's certificate is valid for a name; a rebinding page cannot have such a name.
    ///
    /// `is_allowed`: whether pages of this origin may call the server from another host.
    pub fn check(
        &self,
        headers: &HeaderMap,
        is_allowed: bool,
        certified: impl Fn(&str) -> bool,
    ) -> Result<(), No> {
        let mut hosts = headers.get_all(HOST).iter();
        let host = match (hosts.next().map(|host| host.to_str()), hosts.next()) {
            (Some(Ok(host)), None) => host,
            _ => {
                return Err(
                    invalid("missing or repeated `Host` header; send the host of the URL once").close()
                );
            }
        };
        if !self.accepts(host) && !certified(bare(host)) {
            return Err(Problem::new(
                421,
                "denied",
                "unknown name in `Host`; use the server's address, or start the node with that name allowed",
            )
            .close());
        }
        match headers.get(ORIGIN) {
            None => Ok(()),
            Some(origin) if is_allowed || same(origin.as_bytes(), host) => Ok(()),
            Some(_) => Err(Problem::of(
                "denied",
                "requests from pages of this origin are not allowed; start the node with --allow-origin and the origin of the page",
            )
            .close()),
        }
    }

    /// Whether this is a known `Host`. Addresses cannot be rebound, but names can. So all addresses are accepted if the server is reachable from other machines.
    pub fn accepts(&self, host: &str) -> bool {
        let host = bare(host);
        if host.eq_ignore_ascii_case("localhost") {
            return true;
        }
        match host.parse::<IpAddr>() {
            Ok(ip) => ip.is_loopback() || !self.loopback_only || self.listed(host),
            Err(_) => self.listed(host),
        }
    }

    fn listed(&self, host: &str) -> bool {
        self.configured.iter().any(|known| known.eq_ignore_ascii_case(host))
    }
}

/// The host without its port and without the brackets of an IPv6 address.
fn bare(host: &str) -> &str {
    if let Some(rest) = host.strip_prefix('[') {
        return rest.split(']').next().unwrap_or(rest);
    }
    match host.rsplit_once(':') {
        Some((name, port)) if !name.contains(':') && port.bytes().all(|b| b.is_ascii_digit()) => name,
        _ => host,
    }
}

/// Whether the origin of a page is the requested host.
fn same(origin: &[u8], host: &str) -> bool {
    let rest = origin.strip_prefix(b"http://").or_else(|| origin.strip_prefix(b"https://"));
    rest.is_some_and(|authority| authority.eq_ignore_ascii_case(host.as_bytes()))
}

/// The BLAKE3 hash of the bearer token.
///
/// Comparing hashes takes the same time regardless of how much of a guess is right.
pub fn token(headers: &HeaderMap) -> Result<[u8; 32], No> {
    bearer(headers).map(|token| *blake3::hash(token.as_bytes()).as_bytes())
}

/// The bearer token itself, for the MCP server.
pub fn bearer(headers: &HeaderMap) -> Result<&str, No> {
    let header = headers.get(AUTHORIZATION).ok_or_else(missing)?.to_str().map_err(|_| unauthenticated())?;
    let (scheme, token) = header.split_at_checked(7).ok_or_else(missing)?;
    if !scheme.eq_ignore_ascii_case("Bearer ") {
        return Err(missing());
    }
    let token = token.trim_ascii();
    if token.is_empty() || token.len() > TOKEN_MAX {
        return Err(unauthenticated());
    }
    Ok(token)
}

/// The error for a token that has ended or is unknown.
#[cold]
pub fn unauthenticated() -> No {
    Fault::Unauthenticated.into()
}

/// The error for a request without a token. It does not name the owner's token, because agents follow such advice.
#[cold]
fn missing() -> No {
    Problem::of(
        "unauthenticated",
        "missing token; send `Authorization: Bearer TOKEN` with a token from the person who runs the node",
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::HeaderValue;

    #[test]
    fn hosts_and_origins() {
        let loopback = Names::new("127.0.0.1:1".parse().unwrap(), &["synod.lan".into()]);
        let open = Names::new("0.0.0.0:1".parse().unwrap(), &[]);
        for (host, origin, at_home, abroad) in [
            ("127.0.0.1:7171", None, true, true),
            ("localhost", None, true, true),
            ("LOCALHOST:1", Some("http://localhost:1"), true, true),
            ("[::1]:7171", None, true, true),
            ("127.0.0.2", None, true, true),
            ("synod.lan:7171", None, true, false),
            ("evil.example:7171", None, false, false),
            ("10.0.0.5:7171", None, false, true),
            ("127.0.0.1.evil.example", None, false, false),
            ("localhost:7171", Some("http://evil.example"), false, false),
            ("localhost:7171", Some("null"), false, false),
            ("localhost:7171", Some("http://localhost:9999"), false, false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(HOST, HeaderValue::from_static(host));
            if let Some(origin) = origin {
                headers.insert(ORIGIN, HeaderValue::from_static(origin));
            }
            assert_eq!(
                loopback.check(&headers, false, |_| false).is_ok(),
                at_home,
                "{host} {origin:?} at home"
            );
            assert_eq!(open.check(&headers, false, |_| false).is_ok(), abroad, "{host} {origin:?} abroad");
        }
        assert!(loopback.check(&HeaderMap::new(), true, |_| true).is_err(), "no host at all");
    }

    #[test]
    fn tokens() {
        let token = |text: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(AUTHORIZATION, HeaderValue::from_static(text));
            super::token(&headers).ok()
        };
        assert_eq!(token("Bearer abc"), Some(*blake3::hash(b"abc").as_bytes()));
        assert_eq!(token("bearer abc "), token("Bearer abc"));
        for bad in ["", "Bearer", "Bearer ", "Basic abc", "abc"] {
            assert_eq!(token(bad), None, "{bad:?}");
        }
    }
}
