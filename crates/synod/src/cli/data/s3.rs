//! The objects below `s3://BUCKET/PREFIX`, at Amazon or any compatible server. The `AWS_*` variables say where and as whom.

use crate::cli::common::exit::Failure;
use crate::cli::common::runtime::runtime;
use crate::cli::show;
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::{Method, Request, Response, StatusCode};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::{Client, connect::HttpConnector};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use rusty_s3::actions::ListObjectsV2;
use rusty_s3::{Bucket, Credentials, S3Action, UrlStyle};
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_node::node::copy::{Objects, Write};
use tokio::runtime::Runtime;

/// How long a request is repeated, and how long one may take: 8 MiB at half a megabit a second.
const PATIENCE: Duration = Duration::from_secs(60);
const TIMEOUT: Duration = Duration::from_secs(150);
/// How long a signature is valid.
const SIGNED: Duration = Duration::from_secs(900);

/// A prefix in a bucket.
pub struct S3 {
    url: String,
    prefix: String,
    bucket: Bucket,
    credentials: Credentials,
    http: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    runtime: Runtime,
}

fn variable(names: &[&str]) -> Option<String> {
    names.iter().find_map(|name| std::env::var(name).ok().filter(|value| !value.is_empty()))
}

/// The objects that a word of the command line names; `None` for a folder.
pub fn named(word: &str) -> Result<Option<Box<dyn Objects>>, Failure> {
    let Some(rest) = word.strip_prefix("s3://") else { return Ok(None) };
    let (name, prefix) =
        rest.split_once('/').map_or((rest, ""), |(name, prefix)| (name, prefix.trim_matches('/')));
    let is_odd = |part: &str| matches!(part, "" | "." | "..");
    if is_odd(name)
        || !name.bytes().all(|it| it.is_ascii_alphanumeric() || b".-_".contains(&it))
        || !prefix.is_empty() && prefix.split('/').any(is_odd)
    {
        return Err(Failure::usage(format!("`{word}` is no address of a bucket; write s3://BUCKET/PREFIX")));
    }
    let credentials = match ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]
        .map(|name| variable(&[name]))
    {
        [Some(key), Some(secret), Some(token)] => Credentials::new_with_token(key, secret, token),
        [Some(key), Some(secret), None] => Credentials::new(key, secret),
        _ => {
            return Err(Failure::usage(format!(
                "no credentials for {word}; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, which `aws configure export-credentials --format env` prints for a profile"
            )));
        }
    };
    let prefix = if prefix.is_empty() { String::new() } else { format!("{prefix}/") };
    let http = Client::builder(hyper_util::rt::TokioExecutor::new()).build(connector()?);
    Ok(Some(Box::new(S3 {
        url: word.to_owned(),
        prefix,
        bucket: bucket(name)?,
        credentials,
        http,
        runtime: runtime()?,
    })))
}

fn bucket(name: &str) -> Result<Bucket, Failure> {
    let region = variable(&["AWS_REGION", "AWS_DEFAULT_REGION"]).unwrap_or_else(|| "us-east-1".to_owned());
    let own = variable(&["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"]);
    // The certificate of Amazon does not cover a name with dots.
    let style = if own.is_some() || name.contains('.') { UrlStyle::Path } else { UrlStyle::VirtualHost };
    let endpoint = own.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com"));
    let parsed = format!("{}/", endpoint.trim_end_matches('/')).parse().ok();
    parsed.and_then(|url| Bucket::new(url, style, name.to_owned(), region).ok()).ok_or_else(|| {
        Failure::usage(format!(
            "`{endpoint}` is no address of a server; set AWS_ENDPOINT_URL to one like https://HOST:PORT"
        ))
    })
}

fn connector() -> Result<HttpsConnector<HttpConnector>, Failure> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add_parsable_certificates(match variable(&["AWS_CA_BUNDLE"]) {
        Some(path) => CertificateDer::pem_file_iter(&path).and_then(Iterator::collect).map_err(|error| {
            Failure::usage(format!("cannot read the certificates in {path}: {error}; check AWS_CA_BUNDLE"))
        })?,
        None => rustls_native_certs::load_native_certs().certs,
    });
    let tls = rustls::ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let tls = tls.with_safe_default_protocol_versions().map_err(io::Error::other)?;
    let tls = tls.with_root_certificates(roots).with_no_client_auth();
    Ok(HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http1().build())
}

/// The text of an element of an error.
fn element<'a>(answer: &'a Response<Bytes>, name: &str) -> &'a str {
    let inside =
        || std::str::from_utf8(answer.body()).ok()?.split_once(&format!("<{name}>"))?.1.split('<').next();
    answer.status().is_success().then_some("").or_else(inside).unwrap_or_default()
}

fn header(answer: &Response<Bytes>, name: &str) -> Option<String> {
    Some(answer.headers().get(name)?.to_str().ok()?.to_owned())
}

fn may_pass(answer: &Response<Bytes>) -> bool {
    matches!(answer.status().as_u16(), 408 | 429 | 500 | 502..=504)
        || matches!(
            element(answer, "Code"),
            "RequestTimeout" | "ConditionalRequestConflict" | "OperationAborted"
        )
}

impl S3 {
    async fn once(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Bytes>, Box<dyn std::error::Error>> {
        let (head, body) = self.http.request(request).await?.into_parts();
        Ok(Response::from_parts(head, body.collect().await?.to_bytes()))
    }

    /// Sends a request until it has an answer that another try would not change.
    fn send<'a>(
        &self,
        method: Method,
        mut action: impl S3Action<'a>,
        body: &Bytes,
    ) -> io::Result<Response<Bytes>> {
        let (mut failing, mut pause) = (None, Duration::from_millis(100));
        loop {
            let request = Request::builder().method(method.clone()).uri(action.sign(SIGNED).as_str());
            let request = action
                .headers_mut()
                .iter()
                .fold(request, |request, (name, value)| request.header(name, value));
            let request = request.body(Full::new(body.clone())).map_err(io::Error::other)?;
            let why = match self
                .runtime
                .block_on(async { tokio::time::timeout(TIMEOUT, self.once(request)).await? })
            {
                Ok(answer) if may_pass(&answer) => format!("status {}", answer.status()),
                Ok(answer) => return Ok(answer),
                Err(error) => std::iter::successors(Some(&*error), |it| it.source())
                    .last()
                    .unwrap_or(&*error)
                    .to_string(),
            };
            let why = format!("cannot reach {} at {}: {why}", self.url, self.bucket.base_url());
            if failing.get_or_insert_with(Instant::now).elapsed() > PATIENCE {
                return Err(io::Error::new(ErrorKind::TimedOut, why));
            }
            if pause == Duration::from_millis(400) {
                eprintln!("{why}; retrying");
            }
            std::thread::sleep(pause);
            pause = (pause * 2).min(Duration::from_secs(5));
        }
    }

    fn accepted(&self, answer: Response<Bytes>) -> io::Result<Response<Bytes>> {
        let region = header(&answer, "x-amz-bucket-region").filter(|region| region != self.bucket.region());
        let advice = match (answer.status().as_u16(), region) {
            (200..300, _) => return Ok(answer),
            (_, Some(region)) => format!("set AWS_REGION={region}"),
            (404, _) => "create the bucket first".to_owned(),
            _ => "check the AWS_* variables, and that the key may list, get, put and delete objects there"
                .to_owned(),
        };
        let [code, message] = ["Code", "Message"].map(|name| show::brief_text(element(&answer, name), 200));
        Err(io::Error::other(format!(
            "{} answers {} {code} ({message}); {advice}",
            self.url,
            answer.status().as_u16()
        )))
    }
}

impl Objects for S3 {
    fn url(&self) -> &str {
        &self.url
    }

    fn list(&mut self) -> io::Result<Vec<(String, u64)>> {
        let (mut all, mut next) = (Vec::new(), None::<String>);
        loop {
            let mut list = self.bucket.list_objects_v2(Some(&self.credentials));
            list.with_prefix(&*self.prefix);
            // Servers differ in how they encode a space.
            list.query_mut().remove("encoding-type");
            next.into_iter().for_each(|token| list.with_continuation_token(token));
            let answer = self.accepted(self.send(Method::GET, list, &Bytes::new())?)?;
            let page =
                ListObjectsV2::parse_response(&String::from_utf8_lossy(answer.body())).map_err(|error| {
                    io::Error::other(format!(
                        "cannot read the list of {}: {error}; check AWS_ENDPOINT_URL",
                        self.url
                    ))
                })?;
            all.extend(
                page.contents
                    .iter()
                    .filter_map(|it| Some((it.key.strip_prefix(&self.prefix)?.to_owned(), it.size))),
            );
            next = page.next_continuation_token.filter(|token| !token.is_empty());
            if next.is_none() {
                return Ok(all);
            }
        }
    }

    fn get(&mut self, name: &str) -> io::Result<Option<(Vec<u8>, String)>> {
        let key = self.prefix.clone() + name;
        let answer =
            self.send(Method::GET, self.bucket.get_object(Some(&self.credentials), &key), &Bytes::new())?;
        if answer.status() == StatusCode::NOT_FOUND && element(&answer, "Code") != "NoSuchBucket" {
            return Ok(None);
        }
        self.accepted(answer)
            .map(|answer| Some((answer.body().to_vec(), header(&answer, "etag").unwrap_or_default())))
    }

    fn put(&mut self, name: &str, bytes: Vec<u8>, write: Write<'_>) -> io::Result<Option<String>> {
        let (key, bytes) = (self.prefix.clone() + name, Bytes::from(bytes));
        let mut put = self.bucket.put_object(Some(&self.credentials), &key);
        match write {
            Write::Always => {}
            Write::IfNew => put.headers_mut().insert("if-none-match", "*"),
            Write::IfStill(version) => put.headers_mut().insert("if-match", version),
        }
        let answer = self.send(Method::PUT, put, &bytes)?;
        match (answer.status(), write) {
            (StatusCode::PRECONDITION_FAILED, _) | (StatusCode::NOT_FOUND, Write::IfStill(_)) => Ok(None),
            // Some servers know no conditions.
            (StatusCode::NOT_IMPLEMENTED, Write::IfNew | Write::IfStill(_)) => {
                self.put(name, bytes.into(), Write::Always)
            }
            _ => self.accepted(answer).map(|answer| Some(header(&answer, "etag").unwrap_or_default())),
        }
    }

    fn delete(&mut self, name: &str) -> io::Result<()> {
        let key = self.prefix.clone() + name;
        let answer = self.send(
            Method::DELETE,
            self.bucket.delete_object(Some(&self.credentials), &key),
            &Bytes::new(),
        )?;
        if answer.status() == StatusCode::NOT_FOUND { Ok(()) } else { self.accepted(answer).map(drop) }
    }
}
