//! One request on a connection of its own, directly or through a proxy.

use crate::proxy::{Proxy, host};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::header::{HOST, PROXY_AUTHORIZATION};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// The longest response, in bytes.
pub(super) const RESPONSE_MAX: usize = 16 << 20;

type Exchanged = Result<Response<Bytes>, Box<dyn std::error::Error + Send + Sync>>;

/// Trusts the certificates of the system.
pub(super) fn tls() -> Result<TlsConnector, rustls::Error> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let tls = rustls::ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    Ok(Arc::new(
        tls.with_safe_default_protocol_versions()?.with_root_certificates(roots).with_no_client_auth(),
    )
    .into())
}

pub(super) async fn exchange(mut request: Request<Full<Bytes>>, tls: &TlsConnector) -> Exchanged {
    let url = request.uri().clone();
    let is_secure = url.scheme_str() == Some("https");
    let port = url.port_u16().unwrap_or(if is_secure { 443 } else { 80 });
    let authority = url.authority().and_then(|it| it.as_str().rsplit('@').next()).unwrap_or_default();
    request.headers_mut().entry(HOST).or_insert(authority.try_into()?);
    let stream = match Proxy::for_address(&url) {
        None => TcpStream::connect((host(&url), port)).await?,
        Some(proxy) if is_secure => {
            proxy.tunnel(&format!("{}:{port}", url.host().unwrap_or_default())).await?
        }
        Some(proxy) => {
            request.headers_mut().extend(proxy.authorization().map(|it| (PROXY_AUTHORIZATION, it.clone())));
            return send(proxy.connect().await?, request).await;
        }
    };
    *request.uri_mut() =
        url.query().map_or(url.path().into(), |query| format!("{}?{query}", url.path())).parse()?;
    match is_secure {
        true => send(tls.connect(host(&url).to_owned().try_into()?, stream).await?, request).await,
        false => send(stream, request).await,
    }
}

async fn send(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    request: Request<Full<Bytes>>,
) -> Exchanged {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    // It ends when the sender and the response are dropped.
    tokio::spawn(connection);
    let (head, body) = sender.send_request(request).await?.into_parts();
    Ok(Response::from_parts(head, Limited::new(body, RESPONSE_MAX).collect().await?.to_bytes()))
}
