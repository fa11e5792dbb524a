//! From a URL to a connection: the name is resolved once, every address is checked, and only a checked address is contacted.
//!
//! There is no second lookup between the check and the connection, so a name that changes in between has no effect.
//! If one address of a name is not allowed, none is contacted.
//! The refused address is reported only to the operator of the node.
//!
//! A proxy is asked for the checked address too. It gets the name only if private addresses are allowed, because it looks the name up again.
//!
//! An error belongs either to the endpoint or to this node, for example if the node has no trusted certificates or no free file descriptors. In the second case the endpoint was not contacted.

use rustix::io::Errno;
use rustls::pki_types::ServerName;
use std::collections::HashMap;
use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use synod_a2a::proxy::Proxy;
use synod_core::endpoint::Endpoint;
use synod_node::support::address;
use synod_node::support::line::{Line, line};
use synod_node::support::mutex::locked;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

/// Resolves host names.
pub trait Resolve: Send + Sync {
    /// The addresses of a name, in the order in which to try them.
    fn resolve(&self, host: &str) -> Pin<Box<dyn Future<Output = io::Result<Vec<IpAddr>>> + Send>>;
}

/// The resolver of the system.
#[derive(Clone, Copy, Debug, Default)]
pub struct System;

impl Resolve for System {
    fn resolve(&self, host: &str) -> Pin<Box<dyn Future<Output = io::Result<Vec<IpAddr>>> + Send>> {
        let host = host.to_owned();
        Box::pin(async move {
            let found = tokio::net::lookup_host((host.as_str(), 0)).await?;
            Ok(found.map(|address| address.ip()).collect())
        })
    }
}

/// Maximum number of addresses to try per name.
const TRIED_MAX: usize = 4;

/// Minimum interval between log lines about the same refused host, and the maximum number of hosts to remember.
const SAID: Duration = Duration::from_secs(600);
const SAID_MAX: usize = 256;

/// Why a delivery failed.
#[derive(Debug, PartialEq, Eq)]
pub enum Trouble {
    /// An error of the endpoint: it counts as an attempt.
    Endpoint(String),
    /// An error of this node: the endpoint was not contacted, and the message waits.
    Node(String),
}

impl From<String> for Trouble {
    fn from(why: String) -> Trouble {
        Trouble::Endpoint(why)
    }
}

/// Receives messages for operators.
pub type Say = Arc<dyn Fn(&str) + Send + Sync>;

/// Opens connections to endpoints.
pub struct Connector {
    resolver: Arc<dyn Resolve>,
    private: bool,
    connect: Duration,
    tls: Mutex<Option<TlsConnector>>,
    say: Say,
    /// Refused hosts that were logged, and when.
    said: Mutex<HashMap<String, Instant>>,
}

impl Connector {
    pub fn new(resolver: Arc<dyn Resolve>, private: bool, connect_ms: u64, say: Say) -> Connector {
        let connect = Duration::from_millis(connect_ms);
        Connector { resolver, private, connect, tls: Mutex::default(), say, said: Mutex::default() }
    }

    /// The addresses of an endpoint. Fails if any of them is not allowed.
    pub async fn look_up(&self, endpoint: &Endpoint<'_>) -> Result<Vec<IpAddr>, Trouble> {
        timeout(self.connect, self.checked(endpoint)).await.map_err(|_| self.too_slow())?
    }

    /// Connects to one of these addresses.
    pub async fn connect(&self, endpoint: &Endpoint<'_>, addresses: &[IpAddr]) -> Result<Line, Trouble> {
        let connecting = async {
            // Check first what does not depend on the endpoint.
            let tls = if endpoint.secure { Some(self.tls()?) } else { None };
            let stream = match proxy(endpoint) {
                None => reach(addresses, endpoint.port).await?,
                Some(proxy) => {
                    self.through(&proxy, endpoint, addresses).await.map_err(|error| error.to_string())?
                }
            };
            // Otherwise the kernel delays a body that follows its headers.
            let _ = stream.set_nodelay(true);
            let Some(tls) = tls else {
                return Ok(line(stream));
            };
            let name = ServerName::try_from(endpoint.host.to_owned())
                .map_err(|_| format!("`{}` cannot stand in a certificate", endpoint.host))?;
            let secured = tls.connect(name, stream).await;
            let secured = secured.map_err(|error| format!("no TLS: {}", plain(&error)))?;
            Ok(line(secured))
        };
        timeout(self.connect, connecting).await.map_err(|_| self.too_slow())?
    }

    async fn through(
        &self,
        proxy: &Proxy,
        endpoint: &Endpoint<'_>,
        addresses: &[IpAddr],
    ) -> io::Result<TcpStream> {
        match addresses.first().filter(|_| !self.private || endpoint.host.contains(':')) {
            _ if !endpoint.secure => proxy.connect().await,
            Some(address) => proxy.tunnel(&SocketAddr::new(*address, endpoint.port).to_string()).await,
            None => proxy.tunnel(&format!("{}:{}", endpoint.host, endpoint.port)).await,
        }
    }

    fn too_slow(&self) -> Trouble {
        Trouble::Endpoint(format!("no connection within {} ms", self.connect.as_millis()))
    }

    async fn checked(&self, endpoint: &Endpoint<'_>) -> Result<Vec<IpAddr>, Trouble> {
        let found = match endpoint.host.parse() {
            Ok(address) => vec![address],
            Err(_) => {
                let found = self.resolver.resolve(endpoint.host).await;
                // In some networks only the proxy knows outside names.
                if found.is_err() && self.private && endpoint.secure && proxy(endpoint).is_some() {
                    return Ok(Vec::new());
                }
                found.map_err(|error| match is_local(&error) {
                    true => Trouble::Node(format!("names cannot be looked up: {error}")),
                    false => {
                        Trouble::Endpoint(format!("`{}` is not found: {}", endpoint.host, plain(&error)))
                    }
                })?
            }
        };
        if found.is_empty() {
            return Err(format!("`{}` has no address", endpoint.host).into());
        }
        for address in &found {
            if let Err(why) = address::check(*address, endpoint.secure, self.private) {
                self.tell(endpoint.host, &why);
                // The owner of an endpoint must not see names and addresses of this node's network.
                return Err(format!("not contacted: {}", address::outside(*address)).into());
            }
        }
        Ok(found)
    }

    /// Logs why a host is not contacted, at most once per interval.
    fn tell(&self, host: &str, why: &str) {
        let mut said = locked(&self.said);
        said.retain(|_, at| at.elapsed() < SAID);
        if said.len() < SAID_MAX && said.insert(host.to_owned(), Instant::now()).is_none() {
            (self.say)(&format!("endpoint `{host}` refused: {why}"));
        }
    }

    /// The TLS configuration with the system's trusted certificates. Loaded again until there are any, so that they can be installed without a restart.
    fn tls(&self) -> Result<TlsConnector, Trouble> {
        let mut known = locked(&self.tls);
        if known.is_none() {
            *known = Some(connector().map_err(Trouble::Node)?);
        }
        known.clone().ok_or_else(|| Trouble::Node("no TLS".to_owned()))
    }
}

pub fn proxy(endpoint: &Endpoint<'_>) -> Option<Proxy> {
    let scheme = if endpoint.secure { "https" } else { "http" };
    Proxy::for_address(&format!("{scheme}://{}/", endpoint.authority).parse().ok()?)
}

/// Connects to the first address that accepts.
async fn reach(addresses: &[IpAddr], port: u16) -> Result<TcpStream, Trouble> {
    let mut last = Trouble::Endpoint("no address".to_owned());
    for address in addresses.iter().take(TRIED_MAX) {
        match TcpStream::connect(SocketAddr::new(*address, port)).await {
            Ok(stream) => return Ok(stream),
            Err(error) if is_local(&error) => last = Trouble::Node(format!("cannot connect: {error}")),
            Err(error) => last = Trouble::Endpoint(plain(&error)),
        }
    }
    Err(last)
}

/// Whether an error means that this process or machine has run out of a resource.
fn is_local(error: &io::Error) -> bool {
    let Some(code) = error.raw_os_error() else { return false };
    let here = [Errno::MFILE, Errno::NFILE, Errno::NOBUFS, Errno::NOMEM, Errno::ADDRNOTAVAIL];
    here.iter().any(|errno| errno.raw_os_error() == code)
}

/// A TLS configuration that trusts the system's certificate authorities.
fn connector() -> Result<TlsConnector, String> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if roots.is_empty() {
        return Err(
            "this system has no certificates of authorities; install them, or set SSL_CERT_FILE".to_owned()
        );
    }
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = rustls::ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = config.map_err(|error| format!("no TLS: {error}"))?;
    Ok(TlsConnector::from(Arc::new(config.with_root_certificates(roots).with_no_client_auth())))
}

/// A short text for an error of the system.
fn plain(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => "connection refused".to_owned(),
        io::ErrorKind::ConnectionReset => "connection reset".to_owned(),
        _ => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    use synod_core::endpoint;

    /// A resolver that returns the next answer each time, and the last one permanently.
    struct Script(Vec<Vec<IpAddr>>, AtomicUsize);

    impl Resolve for Script {
        fn resolve(&self, _: &str) -> Pin<Box<dyn Future<Output = io::Result<Vec<IpAddr>>> + Send>> {
            let at = self.1.fetch_add(1, SeqCst).min(self.0.len() - 1);
            let answer = self.0[at].clone();
            Box::pin(async move { Ok(answer) })
        }
    }

    fn connector(answers: &[&[&str]], private: bool) -> (Connector, Arc<Script>) {
        let answers =
            answers.iter().map(|all| all.iter().map(|one| one.parse().unwrap()).collect()).collect();
        let script = Arc::new(Script(answers, AtomicUsize::new(0)));
        (Connector::new(script.clone(), private, 2_000, Arc::new(|_| {})), script)
    }

    /// Looks the host up and checks its addresses, without contacting any of them.
    async fn look_up(addresses: &[&str], private: bool) -> Result<Vec<IpAddr>, String> {
        let (connector, _) = connector(&[addresses], private);
        let endpoint = endpoint::parse("https://both.example/").unwrap();
        connector.look_up(&endpoint).await.map_err(|trouble| match trouble {
            Trouble::Endpoint(why) => why,
            Trouble::Node(why) => panic!("{why}"),
        })
    }

    #[tokio::test]
    async fn a_refused_address_is_reported_only_to_the_operator() {
        let said = Arc::new(Mutex::new(Vec::new()));
        let (says, table) = (said.clone(), vec![vec!["10.9.8.7".parse().unwrap()]]);
        let say: Say = Arc::new(move |line| says.lock().unwrap().push(line.to_owned()));
        let connector = Connector::new(Arc::new(Script(table, AtomicUsize::new(0))), false, 2_000, say);
        let endpoint = endpoint::parse("https://payroll.inside.example/").unwrap();
        for _ in 0..3 {
            let trouble = connector.look_up(&endpoint).await.unwrap_err();
            assert_eq!(trouble, Trouble::Endpoint("not contacted: it is not public".to_owned()));
        }
        let said = said.lock().unwrap();
        assert_eq!(said.len(), 1, "once: {said:?}");
        assert!(
            said[0].contains("payroll.inside.example") && said[0].contains("10.9.8.7 is private"),
            "{said:?}"
        );
    }

    #[test]
    fn missing_resources_are_an_error_of_this_node() {
        assert!(is_local(&io::Error::from_raw_os_error(Errno::MFILE.raw_os_error())));
        for theirs in [Errno::CONNREFUSED, Errno::HOSTUNREACH, Errno::TIMEDOUT, Errno::CONNRESET] {
            assert!(!is_local(&io::Error::from_raw_os_error(theirs.raw_os_error())), "{theirs}");
        }
    }

    #[tokio::test]
    async fn one_forbidden_address_blocks_all() {
        for addresses in
            [&["1.1.1.1", "127.0.0.1"][..], &["127.0.0.1", "1.1.1.1"], &["1.1.1.1", "::ffff:10.0.0.1"]]
        {
            let found = look_up(addresses, false).await;
            assert!(found.unwrap_err().starts_with("not contacted"), "{addresses:?}");
        }
        let found = look_up(&["169.254.169.254", "127.0.0.1"], true).await;
        assert!(found.unwrap_err().starts_with("not contacted"), "metadata is always refused");
        assert_eq!(look_up(&["1.1.1.1"], false).await.unwrap().len(), 1);
    }

    #[tokio::test]
    async fn only_the_checked_address_is_contacted() {
        let here = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://moves.example:{}/", here.local_addr().unwrap().port());
        // No server listens on the address that a second lookup would return.
        let (connector, script) = connector(&[&["127.0.0.1"], &["127.0.0.2"]], true);
        let endpoint = endpoint::parse(&url).unwrap();
        let found = connector.look_up(&endpoint).await.unwrap();
        connector.connect(&endpoint, &found).await.map(drop).unwrap();
        assert_eq!(script.1.load(SeqCst), 1, "looked up once");
    }

    #[tokio::test]
    async fn a_name_without_addresses_is_an_error() {
        assert_eq!(look_up(&[], false).await.unwrap_err(), "`both.example` has no address");
    }
}
