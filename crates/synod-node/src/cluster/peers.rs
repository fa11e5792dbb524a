//! Connections to other members: HTTP over TLS, where both sides know the other's certificate by its hash.

use super::Identity;
use crate::line::{Line, line};
use crate::mutex::locked;
use http_body_util::{BodyExt, Full, combinators::BoxBody};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1::{self, SendRequest};
use hyper::{Request, Response, StatusCode};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, ring, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig, SignatureScheme};
use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_raft::{Member, Network, Sent};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// How long a connection may take.
const CONNECT: Duration = Duration::from_secs(2);
/// The most idle connections to one member.
const IDLE_MAX: usize = 64;

/// The protocol of a connection to the Redis port that a member passes on.
const TUNNEL: &[u8] = b"synod-redis";

/// The body of a request to a member.
pub type Sending = BoxBody<Bytes, hyper::Error>;

/// Connections to other members.
pub struct Peers {
    provider: Arc<CryptoProvider>,
    certificate: CertificateDer<'static>,
    key: PrivatePkcs8KeyDer<'static>,
    idle: Mutex<HashMap<String, Vec<SendRequest<Sending>>>>,
}

/// Checks a certificate by its hash; `None` accepts every one whose owner has the key.
#[derive(Debug)]
struct Pinned(Option<[u8; 32]>, Arc<CryptoProvider>);

impl Pinned {
    fn check(&self, shown: &CertificateDer<'_>) -> Result<(), Error> {
        match self.0 {
            Some(known) if known != *blake3::hash(shown).as_bytes() => {
                Err(Error::General("another certificate than that of the member".to_owned()))
            }
            _ => Ok(()),
        }
    }
}

macro_rules! signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            shown: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            verify_tls12_signature(message, shown, signed, &self.1.signature_verification_algorithms)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            shown: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            verify_tls13_signature(message, shown, signed, &self.1.signature_verification_algorithms)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.1.signature_verification_algorithms.supported_schemes()
        }
    };
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.check(shown).map(|()| ServerCertVerified::assertion())
    }

    signatures!();
}

impl ClientCertVerifier for Pinned {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn verify_client_cert(
        &self,
        shown: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.check(shown).map(|()| ClientCertVerified::assertion())
    }

    signatures!();
}

impl Peers {
    /// Uses the certificate of this node.
    pub fn new(identity: &Identity) -> io::Result<Peers> {
        let (certificate, key) = identity.pair()?;
        let provider = Arc::new(ring::default_provider());
        Ok(Peers { provider, certificate: certificate.into(), key: key.into(), idle: Mutex::default() })
    }

    /// Accepts connections of members, and of others without a known certificate.
    pub fn acceptor(&self) -> io::Result<TlsAcceptor> {
        let mut config = ServerConfig::builder_with_provider(self.provider.clone())
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .with_client_cert_verifier(Arc::new(Pinned(None, self.provider.clone())))
            .with_single_cert(vec![self.certificate.clone()], self.key.clone_key().into())
            .map_err(io::Error::other)?;
        config.alpn_protocols = vec![TUNNEL.to_vec()];
        Ok(TlsAcceptor::from(Arc::new(config)))
    }

    async fn open(&self, member: &Member, protocols: Vec<Vec<u8>>) -> io::Result<TlsStream<TcpStream>> {
        let mut config = ClientConfig::builder_with_provider(self.provider.clone())
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Pinned(
                Some(member.certificate),
                self.provider.clone(),
            )))
            .with_client_auth_cert(vec![self.certificate.clone()], self.key.clone_key().into())
            .map_err(io::Error::other)?;
        config.alpn_protocols = protocols;
        let name = ServerName::try_from("synod").map_err(io::Error::other)?;
        let opened = async {
            let socket = TcpStream::connect(&member.address).await?;
            socket.set_nodelay(true)?;
            TlsConnector::from(Arc::new(config)).connect(name, socket).await
        };
        tokio::time::timeout(CONNECT, opened).await?
    }

    /// A connection to a member that carries the Redis protocol instead of HTTP.
    pub async fn tunnel(&self, member: &Member) -> io::Result<TlsStream<TcpStream>> {
        self.open(member, vec![TUNNEL.to_vec()]).await
    }

    async fn connect(&self, member: &Member) -> io::Result<SendRequest<Sending>> {
        let line: Line = line(self.open(member, Vec::new()).await?);
        let (sender, connection) = http1::handshake(line).await.map_err(io::Error::other)?;
        crate::task::spawn(async move { drop(connection.await) });
        Ok(sender)
    }

    fn idle(&self, address: &str) -> Option<SendRequest<Sending>> {
        let mut idle = locked(&self.idle);
        let all = idle.get_mut(address)?;
        std::iter::from_fn(|| all.pop()).find(|sender| !sender.is_closed() && sender.is_ready())
    }

    fn keep(&self, address: &str, sender: SendRequest<Sending>) {
        let mut idle = locked(&self.idle);
        let all = idle.entry(address.to_owned()).or_default();
        if all.len() < IDLE_MAX {
            all.push(sender);
        }
    }

    /// An idle connection to a member, or a new one.
    async fn sender(&self, member: &Member) -> io::Result<SendRequest<Sending>> {
        match self.idle(&member.address) {
            Some(sender) => Ok(sender),
            None => self.connect(member).await,
        }
    }

    /// Sends a request to a member. Keep the lease until the answer was read; the connection is then reused.
    pub async fn send(
        self: &Arc<Self>,
        member: &Member,
        request: Request<Sending>,
    ) -> io::Result<(Response<Incoming>, Lease)> {
        let mut sender = self.sender(member).await?;
        let answer = sender.send_request(request).await.map_err(io::Error::other)?;
        Ok((answer, Lease { sender: Some(sender), address: member.address.clone(), peers: self.clone() }))
    }

    /// Posts bytes to a member and returns the whole reply.
    pub async fn post(&self, member: &Member, path: &str, body: impl Into<Bytes>) -> io::Result<Vec<u8>> {
        let mut sender = self.sender(member).await?;
        let request = Request::post(path).header("host", "synod").body(whole(body.into()));
        let response =
            sender.send_request(request.map_err(io::Error::other)?).await.map_err(io::Error::other)?;
        let status = response.status();
        let body = response.into_body().collect().await.map_err(io::Error::other)?.to_bytes();
        // Ready again: the reply was read to its end.
        if sender.ready().await.is_ok() {
            self.keep(&member.address, sender);
        }
        match status {
            StatusCode::OK => Ok(body.into()),
            _ => Err(io::Error::other(format!("{status}: {}", String::from_utf8_lossy(&body)))),
        }
    }
}

/// A connection whose answer is being read.
pub struct Lease {
    sender: Option<SendRequest<Sending>>,
    address: String,
    peers: Arc<Peers>,
}

impl Drop for Lease {
    /// If the answer was not read to its end, the connection never becomes ready again, and is closed when it is next looked at.
    fn drop(&mut self) {
        if let Some(sender) = self.sender.take() {
            self.peers.keep(&self.address, sender);
        }
    }
}

/// A body in one piece.
pub fn whole(bytes: Bytes) -> Sending {
    Full::new(bytes).map_err(|never| match never {}).boxed()
}

/// The network of one space's group.
pub struct Space {
    pub peers: Arc<Peers>,
    pub name: String,
}

impl Network for Space {
    fn send(&self, _: u64, member: &Member, message: Vec<u8>, within: Duration) -> Sent {
        let (peers, member, path) = (self.peers.clone(), member.clone(), format!("/peer/raft/{}", self.name));
        Box::pin(async move { tokio::time::timeout(within, peers.post(&member, &path, message)).await? })
    }
}
