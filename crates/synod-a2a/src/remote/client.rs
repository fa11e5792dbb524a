//! Reads the card of an outside agent, and sends it requests of JSON-RPC.
//!
//! The agent's credentials go only to the origin that was configured, whatever its card says. Redirects are not followed.
//! This module does not know the token of Synod.

use super::http::{self, RESPONSE_MAX};
use crate::card;
use crate::version::{Method, Version};
use crate::wire::{self, Json, Params};
use http_body_util::{Full, LengthLimitError};
use hyper::header::{
    CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, LOCATION, TRANSFER_ENCODING,
};
use hyper::{Request, Uri};
use serde::Deserialize;
use serde_json::Value;
use std::time::Duration;
use synod_client::{Failure, Trace};
use tokio::sync::OnceCell;
use tokio_rustls::TlsConnector;

const BOM: &[u8] = "\u{feff}".as_bytes();
/// How long one exchange may take. An agent may ignore `returnImmediately`.
const TIMEOUT: Duration = Duration::from_secs(300);

/// Why a request has no result.
#[derive(Debug)]
pub(super) enum Trouble {
    /// The agent cannot answer now.
    Away(String),
    /// It does not answer as an agent of A2A.
    Broken(String),
    /// It has answered with this code and text.
    Rpc(i64, String),
}

impl From<Trouble> for Failure {
    fn from(trouble: Trouble) -> Failure {
        match trouble {
            Trouble::Away(why) => Failure::new(format!("the agent is unavailable: {why}")),
            Trouble::Broken(why) => Failure::new(format!("cannot call the agent: {why}")),
            // Invalid parameters, or a content type that it does not take.
            Trouble::Rpc(code, why) => {
                let reason = format!("the agent has answered with the error {code}: {why}");
                if matches!(code, -32602 | -32005) { Failure::fatal(reason) } else { Failure::new(reason) }
            }
        }
    }
}

#[derive(Default, Deserialize)]
struct Response {
    result: Option<Json>,
    error: Option<Refusal>,
}

#[derive(Deserialize)]
struct Refusal {
    code: i64,
    message: Option<String>,
}

impl Response {
    fn read(json: &Json) -> Response {
        serde_json::from_str(json.get()).unwrap_or_default()
    }
}

/// Where requests go, and in which form.
struct Interface {
    url: Uri,
    version: Version,
    tenant: Option<String>,
}

pub(super) struct Client {
    card: Uri,
    headers: HeaderMap,
    tls: TlsConnector,
    interface: OnceCell<Interface>,
}

/// Scheme, host and port of an address of HTTP.
fn origin(url: &Uri) -> Option<(bool, String, u16)> {
    let is_secure = ["http", "https"].iter().position(|scheme| url.scheme_str() == Some(scheme))? == 1;
    Some((is_secure, url.host()?.to_lowercase(), url.port_u16().unwrap_or(if is_secure { 443 } else { 80 })))
}

fn address(text: &str) -> Option<Uri> {
    text.parse().ok().filter(|url| origin(url).is_some())
}

impl Client {
    pub fn new(given: &str, credentials: &[(&str, &str)]) -> Result<Client, Failure> {
        let is_card = address(given).is_some_and(|url| url.path().ends_with(".json"));
        let card = if is_card {
            given.to_owned()
        } else {
            format!("{}/{}", given.trim_end_matches('/'), card::PATH)
        };
        let card = address(&card).ok_or_else(|| {
            Failure::fatal(format!(
                "`{given}` is no address of an agent; give one such as https://agent.example/"
            ))
        })?;
        let mut headers = HeaderMap::new();
        for (name, value) in credentials {
            let header = HeaderName::try_from(*name).ok().zip(HeaderValue::try_from(*value).ok());
            let invalid =
                || Failure::fatal(format!("the header `{name}` or its value is invalid; use ASCII text"));
            headers.extend([header.ok_or_else(invalid)?]);
        }
        Ok(Client { card, headers, tls: http::tls()?, interface: OnceCell::new() })
    }

    async fn exchange(
        &self,
        url: &Uri,
        version: Version,
        call: Option<(String, &Trace)>,
    ) -> Result<Json, Trouble> {
        let mut request = Request::new(Full::default());
        *request.uri_mut() = url.clone();
        let is_configured = origin(url) == origin(&self.card);
        if is_configured {
            *request.headers_mut() = self.headers.clone();
        }
        request.headers_mut().insert("a2a-version", HeaderValue::from_static(version.name()));
        if let Some((body, trace)) = call {
            // Baggage may have anything about a customer.
            let headers = trace.headers().iter().filter(|(name, _)| *name != "baggage");
            for (name, value) in headers.filter_map(|(name, it)| Some((*name, it.try_into().ok()?))) {
                request.headers_mut().entry(name).or_insert(value);
            }
            *request.body_mut() = body.into();
            *request.method_mut() = hyper::Method::POST;
            request.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        }
        let (head, body) = match tokio::time::timeout(TIMEOUT, http::exchange(request, &self.tls)).await {
            Ok(Ok(response)) => response.into_parts(),
            Ok(Err(error)) if error.is::<LengthLimitError>() => {
                let most = RESPONSE_MAX >> 20;
                return Err(Trouble::Broken(format!(
                    "the response of {url} is larger than {most} MiB; ask for large content as a URL"
                )));
            }
            Ok(Err(error)) => {
                let cause =
                    std::iter::successors(Some(&*error as &dyn std::error::Error), |it| it.source()).last();
                return Err(Trouble::Away(format!(
                    "{url}: {}",
                    cause.map(ToString::to_string).unwrap_or_default()
                )));
            }
            Err(_) => {
                return Err(Trouble::Away(format!("{url} has not answered in {} s", TIMEOUT.as_secs())));
            }
        };
        let (said, body) =
            (format!("{url} has answered {}", head.status), body.strip_prefix(BOM).unwrap_or(&body));
        let json = serde_json::from_slice::<Json>(body);
        let is_framed =
            head.headers.contains_key(CONTENT_LENGTH) || head.headers.contains_key(TRANSFER_ENCODING);
        match (head.status.as_u16(), json) {
            (300..=399, _) => {
                let to = head.headers.get(LOCATION).and_then(|to| to.to_str().ok()).unwrap_or_default();
                Err(Trouble::Broken(format!(
                    "{said}, and redirects are not followed; give the final address: {to}"
                )))
            }
            (401 | 403, _) if is_configured => {
                Err(Trouble::Broken(format!("{said}; give a token that the agent accepts")))
            }
            (401 | 403, _) => Err(Trouble::Broken(format!(
                "{said}, and its origin gets no credentials; call it at that origin"
            ))),
            (408 | 429 | 502..=504, _) => Err(Trouble::Away(said)),
            (_, Ok(json)) if head.status.is_success() || Response::read(&json).error.is_some() => Ok(json),
            (200..300, Err(error)) if (error.is_eof() || BOM.starts_with(body)) && !is_framed => {
                Err(Trouble::Away(format!("{said}, but its response was cut off")))
            }
            (200..300, Err(error)) if body.trim_ascii().starts_with(b"{") => Err(Trouble::Broken(format!(
                "{said} with invalid JSON: {error}; ask its operator to correct it"
            ))),
            (200..300, _) => Err(Trouble::Broken(format!("{said} without JSON; check the address"))),
            _ => Err(Trouble::Broken(format!("{said}; check the address"))),
        }
    }

    /// The interface of the card, in the newest version that both sides have.
    async fn interface(&self) -> Result<&Interface, Trouble> {
        let read = || async {
            let card = self.exchange(&self.card, Version::One, None).await?;
            let card: Value = serde_json::from_str(card.get()).unwrap_or_default();
            let listed = ["supportedInterfaces", "additionalInterfaces"].map(|name| card[name].as_array());
            let offers = listed.into_iter().flatten().flatten().chain([&card]).filter_map(|offer| {
                let binding = ["protocolBinding", "transport", "preferredTransport"]
                    .iter()
                    .find_map(|it| offer[it].as_str());
                let name = offer["protocolVersion"].as_str().unwrap_or_default();
                let version = [("1.", Version::One), ("0.", Version::Old), ("", Version::Old)];
                let (_, version) = version.into_iter().find(|(start, _)| name.starts_with(start))?;
                let tenant = offer["tenant"].as_str().filter(|tenant| !tenant.is_empty()).map(str::to_owned);
                let url =
                    address(offer["url"].as_str()?).filter(|_| binding.unwrap_or("JSONRPC") == "JSONRPC")?;
                Some(Interface { url, version, tenant })
            });
            offers.min_by_key(|offer| offer.version == Version::Old).ok_or_else(|| {
                Trouble::Broken(format!("{} offers no JSON-RPC; ask its operator to turn that on", self.card))
            })
        };
        self.interface.get_or_try_init(read).await
    }

    pub async fn version(&self) -> Result<Version, Trouble> {
        Ok(self.interface().await?.version)
    }

    pub async fn call(&self, method: Method, params: Params, trace: &Trace) -> Result<Json, Trouble> {
        let Interface { url, version, tenant } = self.interface().await?;
        let (name, params) =
            (version.name_of(method), wire::json(&Params { tenant: tenant.clone(), ..params }));
        let request = format!(r#"{{"jsonrpc":"2.0","id":1,"method":"{name}","params":{params}}}"#);
        match Response::read(&self.exchange(url, *version, Some((request, trace))).await?) {
            Response { error: Some(Refusal { code, message }), .. } => {
                Err(Trouble::Rpc(code, message.unwrap_or_default()))
            }
            Response { result, .. } => Ok(result.unwrap_or_default()),
        }
    }
}
