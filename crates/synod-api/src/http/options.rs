//! Options of the HTTP server, with safe defaults.

use super::connection::cors::Origins;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::Notify;

/// Options of the HTTP server.
#[derive(Clone, Debug)]
pub struct Options {
    /// The address to listen on. Port 0 selects a free port.
    pub addr: SocketAddr,
    /// Additional names of the server, accepted in `Host` besides `localhost` and IP addresses.
    pub hosts: Vec<String>,
    /// Origins whose web pages may call the server, such as `https://app.example`. Empty: none.
    pub origins: Vec<String>,
    /// The TLS certificate. `None`: unencrypted HTTP.
    pub tls: Option<Tls>,
    /// Whether unencrypted HTTP is allowed on an address that other machines can reach. Tokens then cross the network in plain text.
    pub insecure_http: bool,
    /// The Redis port, if there is one, and its space.
    pub redis: Option<(SocketAddr, String)>,
    /// Serve no connection on the thread of a loop. Default: whether `$SYNOD_IO_THREADS` is `1`.
    pub io_threads: bool,
    /// Limits of the server.
    pub limits: Limits,
}

impl Options {
    /// Refuses invalid origins, and unencrypted HTTP on an address that other machines can reach, unless it is allowed.
    pub fn check(&self) -> std::io::Result<Origins> {
        let invalid = |why| std::io::Error::new(std::io::ErrorKind::InvalidInput, why);
        let origins = Origins::new(&self.origins).map_err(invalid)?;
        let mut all =
            [("HTTP", self.addr)].into_iter().chain(self.redis.as_ref().map(|(addr, _)| ("Redis", *addr)));
        let Some((what, addr)) =
            all.find(|(_, addr)| !addr.ip().is_loopback() && self.tls.is_none() && !self.insecure_http)
        else {
            return Ok(origins);
        };
        Err(invalid(format!(
            "refusing to serve unencrypted {what} on {addr}, which other machines can reach; set --tls-cert and --tls-key, listen on 127.0.0.1, or allow it with --insecure-http"
        )))
    }
}

impl Default for Options {
    fn default() -> Self {
        Options {
            addr: SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 7171),
            hosts: Vec::new(),
            origins: Vec::new(),
            tls: None,
            insecure_http: false,
            redis: None,
            io_threads: std::env::var_os("SYNOD_IO_THREADS").is_some_and(|value| value == "1"),
            limits: Limits::default(),
        }
    }
}

/// The files of the TLS certificate.
#[derive(Clone, Debug)]
pub struct Tls {
    /// A PEM file with the certificate, followed by the intermediate certificates.
    pub certificate: PathBuf,
    /// A PEM file with the private key.
    pub key: PathBuf,
    /// Notify this to read the files at once instead of after [`Limits::tls_look_ms`].
    pub look: Arc<Notify>,
}

impl Tls {
    /// Uses these two files.
    pub fn new(certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Tls {
        Tls { certificate: certificate.into(), key: key.into(), look: Arc::default() }
    }
}

/// Limits of the HTTP server. All of them are enforced before authentication.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Maximum number of connections; further ones get an error and are closed. Each connection carries one request at a time.
    pub connections_max: usize,
    /// Maximum size of the request line and headers together.
    pub head_max_bytes: usize,
    /// Maximum size of a request body: enough for the largest payload in base64, or a thousand small ones.
    pub body_max_bytes: usize,
    /// Maximum size of all large bodies in flight, and again of all large answers; small ones (up to [`Limits::body_small_bytes`]) do not count.
    pub bodies_max_bytes: usize,
    /// Time limit for a request's headers, from the first byte, and for a TLS handshake, from the start of the connection.
    pub head_timeout_ms: u64,
    /// Time limit for a request's body.
    pub body_timeout_ms: u64,
    /// How long a connection may be idle between requests.
    pub idle_timeout_ms: u64,
    /// How long a client may leave sent bytes unread.
    pub write_timeout_ms: u64,
    /// How long running requests may continue after the server was told to stop.
    pub stop_ms: u64,
    /// How long a subscriber may leave messages unread before its stream ends with a cursor. Less than [`Limits::write_timeout_ms`], so that it can still receive the cursor.
    pub slow_ms: u64,
    /// Interval of heartbeats on an event stream without events.
    pub heartbeat_ms: u64,
    /// How often the certificate files are checked for changes.
    pub tls_look_ms: u64,
}

impl Limits {
    /// The maximum size of a body that does not count towards [`Limits::bodies_max_bytes`].
    pub fn body_small_bytes(&self) -> usize {
        (self.bodies_max_bytes >> 12).clamp(4 << 10, 64 << 10)
    }

    /// The limits reduced to what fits into the node's memory. `part` returns the n-th part of the free memory, or a minimum.
    pub(crate) fn within(self, part: impl Fn(u64, usize) -> usize) -> Limits {
        let body_max_bytes = self.body_max_bytes.min(part(32, 1 << 20));
        Limits {
            connections_max: self.connections_max.min(part(128 << 10, 64)),
            body_max_bytes,
            bodies_max_bytes: self.bodies_max_bytes.min(part(16, 2 * body_max_bytes)),
            ..self
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            connections_max: 8_192,
            head_max_bytes: 32 << 10,
            body_max_bytes: 16 << 20,
            bodies_max_bytes: 256 << 20,
            head_timeout_ms: 10_000,
            body_timeout_ms: 60_000,
            idle_timeout_ms: 120_000,
            write_timeout_ms: 30_000,
            stop_ms: 5_000,
            slow_ms: 10_000,
            heartbeat_ms: 15_000,
            tls_look_ms: 2_000,
        }
    }
}
