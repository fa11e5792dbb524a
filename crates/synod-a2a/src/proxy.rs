//! Proxies for outgoing requests, from `HTTP_PROXY`, `HTTPS_PROXY`, `ALL_PROXY` and `NO_PROXY`, in either case.

use hyper::Uri;
use hyper::header::HeaderValue;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use std::io;
use std::net::IpAddr;
use std::sync::LazyLock;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The longest answer to `CONNECT`, in bytes.
const HEAD_MAX: usize = 16 << 10;

/// A proxy of HTTP.
#[derive(Debug)]
pub struct Proxy(Intercept);

/// The host of an address, without the brackets of IPv6.
pub(crate) fn host(url: &Uri) -> &str {
    url.host().unwrap_or_default().trim_matches(['[', ']'])
}

fn is_local(url: &Uri) -> bool {
    host(url) == "localhost" || host(url).parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

impl Proxy {
    /// The proxy for an address. One on another machine cannot reach the loopback of this one.
    pub fn for_address(url: &Uri) -> Option<Proxy> {
        static MATCHER: LazyLock<Matcher> = LazyLock::new(Matcher::from_env);
        // The matcher applies `*` only to names.
        let is_off =
            ["NO_PROXY", "no_proxy"].iter().any(|name| std::env::var(name).is_ok_and(|it| it.trim() == "*"));
        MATCHER
            .intercept(url)
            .filter(|_| !is_off)
            .filter(|proxy| is_local(proxy.uri()) || !is_local(url))
            .map(Proxy)
    }

    /// The header `Proxy-Authorization`.
    pub fn authorization(&self) -> Option<&HeaderValue> {
        self.0.basic_auth()
    }

    /// A connection for requests without TLS, which name their whole address.
    pub async fn connect(&self) -> io::Result<TcpStream> {
        let url = self.0.uri();
        if url.scheme_str() != Some("http") {
            return Err(io::Error::other(
                "the address of the proxy must begin with http://; change it, or set NO_PROXY",
            ));
        }
        let stream = TcpStream::connect((host(url), url.port_u16().unwrap_or(80))).await;
        stream.map_err(|error| io::Error::other(format!("cannot reach the proxy: {error}")))
    }

    /// A tunnel to `host:port`.
    pub async fn tunnel(&self, to: &str) -> io::Result<TcpStream> {
        let (mut stream, mut head) = (self.connect().await?, Vec::new());
        let credentials = self.authorization().and_then(|value| value.to_str().ok());
        let credentials = credentials.map(|it| format!("Proxy-Authorization: {it}\r\n")).unwrap_or_default();
        stream
            .write_all(format!("CONNECT {to} HTTP/1.1\r\nHost: {to}\r\n{credentials}\r\n").as_bytes())
            .await?;
        while !head.ends_with(b"\r\n\r\n") && head.len() < HEAD_MAX {
            head.push(stream.read_u8().await?);
        }
        match head.get("HTTP/1.1 ".len()..).and_then(|rest| rest.get(..3)).unwrap_or_default() {
            [b'2', ..] => Ok(stream),
            status => Err(io::Error::other(format!("the proxy has answered {}", status.escape_ascii()))),
        }
    }
}
