//! The HTTP client of `object_store`. It remembers how the last request has ended, which that library's errors tell only in words.

use super::variable;
use crate::cli::common::exit::Failure;
use http_body_util::BodyExt;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::{Client, connect};
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpRequestBody, HttpResponse,
    HttpService,
};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use std::error::Error;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// How long one request may take: 8 MiB at half a megabit a second.
const TIMEOUT: Duration = Duration::from_secs(150);

/// A request that has failed.
#[derive(Debug)]
pub enum Trouble {
    /// It has got no answer, for this reason.
    Silence(String),
    /// The server has refused it.
    Status { status: u16, code: String, message: String, region: Option<String> },
}

/// See the [module](self).
#[derive(Clone, Debug)]
pub struct Line {
    http: Client<HttpsConnector<connect::HttpConnector>, HttpRequestBody>,
    trouble: Arc<Mutex<Option<Trouble>>>,
}

impl Line {
    /// One that trusts `AWS_CA_BUNDLE`, or else the system's certificates.
    pub fn new() -> Result<Line, Failure> {
        let mut roots = rustls::RootCertStore::empty();
        roots.add_parsable_certificates(match variable(&["AWS_CA_BUNDLE"]) {
            Some(path) => {
                CertificateDer::pem_file_iter(&path).and_then(Iterator::collect).map_err(|error| {
                    Failure::usage(format!(
                        "cannot read the certificates in {path}: {error}; check AWS_CA_BUNDLE"
                    ))
                })?
            }
            None => rustls_native_certs::load_native_certs().certs,
        });
        let tls =
            rustls::ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let tls = tls.with_safe_default_protocol_versions().map_err(io::Error::other)?;
        let tls = tls.with_root_certificates(roots).with_no_client_auth();
        let connector =
            HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http1().build();
        let http = Client::builder(hyper_util::rt::TokioExecutor::new()).build(connector);
        Ok(Line { http, trouble: Arc::default() })
    }

    /// Exchanges what has gone wrong with the last request.
    pub fn swap(&self, trouble: Option<Trouble>) -> Option<Trouble> {
        std::mem::replace(&mut self.trouble.lock().unwrap_or_else(PoisonError::into_inner), trouble)
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, Box<dyn Error + Send + Sync>> {
        let (head, body) = self.http.request(request).await?.into_parts();
        let body = body.collect().await?.to_bytes();
        self.swap((!head.status.is_success()).then(|| {
            let text = String::from_utf8_lossy(&body);
            let element = |name| Some(text.split_once(&format!("<{name}>"))?.1.split('<').next()?.to_owned());
            let [code, message] = ["Code", "Message"].map(|name| element(name).unwrap_or_default());
            let region =
                head.headers.get("x-amz-bucket-region").and_then(|it| Some(it.to_str().ok()?.to_owned()));
            Trouble::Status { status: head.status.as_u16(), code, message, region }
        }));
        Ok(HttpResponse::from_parts(head, body.into()))
    }
}

#[async_trait::async_trait]
impl HttpService for Line {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let host = request.uri().authority().map(ToString::to_string).unwrap_or_default();
        let answer =
            tokio::time::timeout(TIMEOUT, self.send(request)).await.unwrap_or_else(|late| Err(late.into()));
        answer.map_err(|error| {
            let causes = std::iter::successors(Some(&*error as &dyn Error), |it| (*it).source());
            let cause = causes.last().map(ToString::to_string).unwrap_or_default();
            self.swap(Some(Trouble::Silence(format!("{host}: {cause}"))));
            HttpError::new_boxed(HttpErrorKind::Unknown, error)
        })
    }
}

impl HttpConnector for Line {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}
