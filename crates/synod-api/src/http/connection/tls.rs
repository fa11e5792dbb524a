//! TLS for the HTTP server: the certificate and key are read from two files and reloaded when they change.
//!
//! ```text
//!   accept ─▶ first byte ──▶ handshake ──▶ hyper, as without TLS
//!             │ a letter      │ with the current certificate
//!             ▼               ▼ too slow: closed, like slow request headers
//!          400, closed
//!
//!   every two seconds, and at SIGHUP:  files unchanged? ─▶ nothing
//!                                      valid pair?      ─▶ used for new connections; old ones continue
//!                                      otherwise        ─▶ keep the old pair, report the reason in `status`, try again
//! ```
//!
//! Invariants: there is always a current certificate with a matching key; an invalid renewal never replaces it.
//! A handshake runs in the task of its connection, so that it does not block the accept loop.
//!
//! Not supported: client certificates (clients authenticate with tokens), obtaining certificates from an authority, HTTP/2.

use super::pace::Paced;
use crate::http::Server;
use crate::http::options::Tls;
use crate::http::wire::problem::{invalid, last_word};
use rustls::ServerConfig;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{PrivateKeyDer, ServerName};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};
use synod_client::certificate;
use synod_core::text;
use synod_node::support::stamp::now_ms;
use synod_node::support::task::blocking;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// The subject of this module's warnings.
const ABOUT: &str = "tls";
/// Minimum interval between log lines about clients that use plain HTTP.
const LINE_EVERY: Duration = Duration::from_secs(10);

/// A certificate with its chain and private key.
#[derive(Debug)]
struct Pair {
    key: Arc<CertifiedKey>,
    /// The content of both files.
    files: (Vec<u8>, Vec<u8>),
    /// The validity period, in milliseconds since 1970.
    begins: u64,
    ends: u64,
}

impl Pair {
    /// Reads both files. Fails if they do not contain a certificate with a matching key. The error text contains no paths, because any client may see it.
    fn read(from: &Tls) -> Result<Pair, String> {
        let bytes = |path: &Path, option: &str| {
            std::fs::read(path).map_err(|error| format!("cannot read the file of {option} ({error})"))
        };
        let files = (bytes(&from.certificate, "--tls-cert")?, bytes(&from.key, "--tls-key")?);
        let chain = certificate::of_pem(&files.0).map_err(|why| format!("the file of --tls-cert: {why}"))?;
        let (begins, ends) = certificate::span(&chain[0])
            .ok_or("the file of --tls-cert: cannot decode the first certificate")?;
        let secret =
            text::decode(&files.1).map_err(|why| format!("the file of --tls-key {why}; save it as UTF-8"))?;
        let secret = PrivateKeyDer::from_pem_slice(secret.as_bytes()).map_err(
            |_| "the file of --tls-key contains no private key; a PEM key begins with -----BEGIN PRIVATE KEY-----",
        )?;
        let key =
            CertifiedKey::from_der(chain, secret, &ring::default_provider()).map_err(
                |error| match error {
                    rustls::Error::InconsistentKeys(_) => "the key does not match the certificate".to_owned(),
                    other => format!("unsupported key ({other})"),
                },
            )?;
        Ok(Pair { key: Arc::new(key), files, begins, ends })
    }

    fn fingerprint(&self) -> String {
        self.key.cert.first().map(certificate::fingerprint).unwrap_or_default()
    }
}

/// The TLS configuration of the server.
#[derive(Debug)]
pub(crate) struct TlsServer {
    from: Tls,
    config: Arc<ServerConfig>,
    current: Arc<Current>,
    plain: Plain,
}

/// The current certificate.
#[derive(Debug)]
struct Current(RwLock<Arc<Pair>>);

impl Current {
    fn now(&self) -> Arc<Pair> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl ResolvesServerCert for Current {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.now().key.clone())
    }
}

/// Clients that used plain HTTP on this port: their number, and when one was last logged.
#[derive(Debug)]
struct Plain {
    since: Instant,
    count: AtomicU64,
    /// Milliseconds after `since`, plus one; zero if none was logged.
    said: AtomicU64,
}

impl TlsServer {
    /// Reads the files for the first time. Fails if they are invalid, and the server then does not start.
    pub fn new(from: Tls) -> io::Result<TlsServer> {
        let pair = Pair::read(&from).map_err(|why| {
            let (certificate, key) = (from.certificate.display(), from.key.display());
            let text = format!("{why}; check the PEM files: --tls-cert {certificate} --tls-key {key}");
            io::Error::new(io::ErrorKind::InvalidInput, text)
        })?;
        let current = Arc::new(Current(RwLock::new(Arc::new(pair))));
        let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .with_no_client_auth()
            .with_cert_resolver(current.clone());
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        let plain = Plain { since: Instant::now(), count: AtomicU64::new(0), said: AtomicU64::new(0) };
        Ok(TlsServer { from, config: Arc::new(config), current, plain })
    }

    /// The fingerprint of the current certificate.
    pub fn fingerprint(&self) -> String {
        self.current.now().fingerprint()
    }

    /// When the current certificate expires, in milliseconds since 1970.
    pub fn ends(&self) -> u64 {
        self.current.now().ends
    }

    /// Whether the certificate is valid for this name. Such names are accepted in `Host`.
    pub fn is_for(&self, host: &str) -> bool {
        let name = ServerName::try_from(host);
        name.is_ok_and(|name| {
            self.current.now().key.cert.first().is_some_and(|shown| certificate::is_for(shown, &name))
        })
    }

    /// Logs the result of checking the files.
    fn tell(&self, trouble: Option<&str>) {
        let (certificate, key) = (self.from.certificate.display(), self.from.key.display());
        match trouble {
            Some(why) => {
                eprintln!("synod: {why} ({certificate}, {key}); still using the old certificate");
            }
            None => eprintln!("synod: using the certificate in {certificate}"),
        }
    }

    /// Performs the handshake. `None`: the connection was closed.
    pub async fn handshake(
        &self,
        socket: TcpStream,
        peer: SocketAddr,
        paced: impl FnOnce(TcpStream) -> Paced,
    ) -> Option<TlsStream<Paced>> {
        let mut first = [0];
        // A TLS handshake begins with byte 22; a letter is the beginning of a plain HTTP request.
        if socket.peek(&mut first).await.ok()? == 1 && first[0].is_ascii_alphabetic() {
            self.refuse(socket, peer).await;
            return None;
        }
        TlsAcceptor::from(self.config.clone()).accept(paced(socket)).await.ok()
    }

    /// Answers a client that uses plain HTTP, and logs it.
    async fn refuse(&self, socket: TcpStream, peer: SocketAddr) {
        let met = self.plain.count.fetch_add(1, Relaxed) + 1;
        let now = self.plain.since.elapsed().as_millis() as u64 + 1;
        let said = self.plain.said.load(Relaxed);
        let due = said == 0 || now - said > LINE_EVERY.as_millis() as u64;
        if due && self.plain.said.compare_exchange(said, now, Relaxed, Relaxed).is_ok() {
            eprintln!(
                "synod: plain HTTP request from {} on the TLS port ({met} in total); if it contained a token, the token was sent unencrypted: replace it",
                peer.ip()
            );
        }
        let problem = invalid(
            "this port requires TLS; use https:// instead of http://, and replace your token if you sent it over the network",
        );
        last_word(socket, problem).await;
    }
}

impl Server {
    /// Checks the certificate files periodically while the server runs.
    pub(crate) async fn renew(self: Arc<Self>, base: String) {
        let Some(tls) = &self.tls else { return };
        let mut pause = tokio::time::interval(Duration::from_millis(self.limits.tls_look_ms));
        pause.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let mut trouble = None;
        loop {
            let told = tokio::select! {
                _ = pause.tick() => false,
                () = tls.from.look.notified() => true,
            };
            let from = tls.from.clone();
            let Some(read) = blocking(move || Pair::read(&from)).await else { continue };
            let old = tls.current.now();
            let why = match read {
                Ok(pair) if pair.files == old.files => None,
                // Clients would refuse an expired certificate, so the current one is never worse.
                Ok(pair) if pair.ends < now_ms() => Some("the new certificate has expired".to_owned()),
                // The files are checked again until it becomes valid.
                Ok(pair) if pair.begins > now_ms() => Some("the new certificate is not valid yet".to_owned()),
                Ok(pair) => self.take(tls, pair, &base).err(),
                Err(why) => Some(why),
            };
            if told || trouble != why {
                tls.tell(why.as_deref());
            }
            let over =
                "the certificate has expired; renew the files, they are reloaded automatically".to_owned();
            let notice = match &why {
                Some(why) => Some(format!(
                    "{why}; still using the old certificate: correct the files, they are reloaded automatically"
                )),
                None => (tls.ends() < now_ms()).then_some(over),
            };
            self.node.notice(ABOUT, notice);
            trouble = why;
        }
    }

    /// Uses this certificate for new connections. Its fingerprint is announced to clients on this machine first.
    fn take(&self, tls: &TlsServer, pair: Pair, base: &str) -> Result<(), String> {
        let told = self.node.announce(base, Some(&pair.fingerprint()));
        told.map_err(|error| {
            format!("cannot announce the new certificate to clients on this machine ({})", error.kind())
        })?;
        *tls.current.0.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(pair);
        eprintln!("synod: using the new certificate");
        Ok(())
    }
}
