//! The objects below `s3://BUCKET/PREFIX`, at Amazon or a compatible server. The `AWS_*` variables say where and as whom.

mod line;

use crate::cli::common::exit::Failure;
use crate::cli::common::runtime::runtime;
use crate::cli::show;
use futures_util::TryStreamExt;
use line::{Line, Trouble};
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, PutMode, PutPayload, RetryConfig, UpdateVersion};
use std::io::{self, ErrorKind};
use std::time::{Duration, Instant};
use synod_node::node::copy::{Objects, Write};
use tokio::runtime::Runtime;

/// How long a request is repeated.
const PATIENCE: Duration = Duration::from_secs(60);
/// Each of these groups of variables is a source of keys. All but the first renew them. The role of a machine is used only by name.
const SOURCES: [&[&str]; 5] = [
    &["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"],
    &["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN"],
    &["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"],
    &["AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"],
    &["AWS_METADATA_ENDPOINT"],
];

/// A prefix in a bucket.
struct S3 {
    url: String,
    prefix: Path,
    region: String,
    store: AmazonS3,
    line: Line,
    runtime: Runtime,
}

fn variable(names: &[&str]) -> Option<String> {
    names.iter().find_map(|name| std::env::var(name).ok().filter(|value| !value.is_empty()))
}

/// The objects that a word of the command line names; `None` for a folder.
pub fn named(word: &str) -> Result<Option<Box<dyn Objects>>, Failure> {
    let Some(rest) = word.strip_prefix("s3://") else { return Ok(None) };
    let (name, prefix) = rest.split_once('/').unwrap_or((rest, ""));
    let is_plain = name.starts_with(|it: char| it.is_ascii_alphanumeric())
        && name.bytes().all(|it| it.is_ascii_alphanumeric() || b".-_".contains(&it));
    let prefix = Path::parse(prefix.trim_matches('/')).ok().filter(|_| is_plain);
    let prefix = prefix.ok_or_else(|| {
        Failure::usage(format!("`{word}` is no address of a bucket; write s3://BUCKET/PREFIX"))
    })?;
    if !SOURCES.iter().any(|names| names.iter().all(|name| variable(&[name]).is_some())) {
        return Err(Failure::usage(format!(
            "no credentials for {word}; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the variables of a role"
        )));
    }
    let region = variable(&["AWS_REGION", "AWS_DEFAULT_REGION"]).unwrap_or_else(|| "us-east-1".to_owned());
    let line = Line::new()?;
    let store = builder(name, &region)?.with_http_connector(line.clone()).build();
    let store = store.map_err(|error| Failure::usage(format!("{error}; check the AWS_* variables")))?;
    Ok(Some(Box::new(S3 { url: word.to_owned(), prefix, region, store, line, runtime: runtime()? })))
}

fn builder(name: &str, region: &str) -> Result<AmazonS3Builder, Failure> {
    // An empty variable counts as missing.
    let settings = std::env::vars_os().filter_map(|(key, _)| {
        let key = key.into_string().ok().filter(|key| key.starts_with("AWS_"))?;
        Some((key.to_ascii_lowercase().parse().ok()?, variable(&[&key])?))
    });
    let own = variable(&["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"]);
    // The certificate of Amazon does not cover a name with dots.
    let is_virtual = variable(&["AWS_VIRTUAL_HOSTED_STYLE_REQUEST"])
        .map_or(own.is_none() && !name.contains('.'), |it| it.eq_ignore_ascii_case("true"));
    let server = own.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com"));
    let host = if is_virtual { format!("://{name}.") } else { "://".to_owned() };
    let endpoint = server.trim_end_matches('/').replacen("://", &host, 1);
    if !endpoint.parse::<hyper::Uri>().is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https"))) {
        return Err(Failure::usage(format!(
            "`{server}` is no address of a server; set AWS_ENDPOINT_URL to one like https://HOST:PORT"
        )));
    }
    Ok(settings
        .fold(AmazonS3Builder::new(), |builder, (key, value)| builder.with_config(key, value))
        .with_bucket_name(name)
        .with_region(region)
        .with_config(object_store::aws::AmazonS3ConfigKey::S3Endpoint, endpoint)
        .with_virtual_hosted_style_request(is_virtual)
        // Object Lock demands one, and the server then refuses an upload that was damaged on its way.
        .with_checksum_algorithm(Checksum::SHA256)
        .with_disable_bulk_delete(true)
        .with_retry(RetryConfig { max_retries: 0, ..RetryConfig::default() }))
}

impl S3 {
    fn path(&self, name: &str) -> Path {
        self.prefix.parts().chain(name.split('/').map(Into::into)).collect()
    }

    /// Makes a request until it has an answer that another try would not change. `Err` is one of the `expected` statuses.
    fn send<T>(
        &self,
        expected: &[u16],
        request: impl AsyncFn() -> object_store::Result<T>,
    ) -> io::Result<Result<T, u16>> {
        let (mut failing, mut pause) = (None, Duration::from_millis(100));
        loop {
            let error = match self.runtime.block_on(request()) {
                Ok(answer) => return Ok(Ok(answer)),
                Err(error) => error,
            };
            let why = match self.line.swap(None) {
                Some(Trouble::Silence(why)) => why,
                Some(Trouble::Status { status, code, .. }) if may_pass(status, &code) => {
                    format!("status {status}")
                }
                Some(Trouble::Status { status, code, .. })
                    if expected.contains(&status) && code != "NoSuchBucket" =>
                {
                    return Ok(Err(status));
                }
                Some(Trouble::Status { status, code, message, region }) => {
                    let advice = self.advice(status, &code, region);
                    let [code, message] = [code, message].map(|text| show::brief_text(&text, 200));
                    return Err(io::Error::other(format!(
                        "{} answers {status} {code} ({message}); {advice}",
                        self.url
                    )));
                }
                None => {
                    let error = show::brief_text(&error.to_string(), 300);
                    return Err(io::Error::other(format!(
                        "cannot use {}: {error}; check the AWS_* variables",
                        self.url
                    )));
                }
            };
            let why = format!("cannot reach {}: {why}", self.url);
            if failing.get_or_insert_with(Instant::now).elapsed() > PATIENCE {
                return Err(io::Error::new(ErrorKind::TimedOut, why));
            }
            if pause == Duration::from_millis(400) {
                show::note(format!("{why}; retrying"));
            }
            std::thread::sleep(pause);
            pause = (pause * 2).min(Duration::from_secs(5));
        }
    }

    fn advice(&self, status: u16, code: &str, region: Option<String>) -> String {
        match (status, code, region.filter(|region| *region != self.region)) {
            (.., Some(region)) => format!("set AWS_REGION={region}"),
            (404, ..) => "create the bucket first".to_owned(),
            (_, "ExpiredToken", _) => {
                "use permanent keys, or the variables of a role, whose keys are renewed".to_owned()
            }
            _ => "check the AWS_* variables, and that the key may list, get, put and delete objects there"
                .to_owned(),
        }
    }
}

fn may_pass(status: u16, code: &str) -> bool {
    matches!(status, 408 | 429 | 500 | 502..=504)
        || matches!(code, "RequestTimeout" | "ConditionalRequestConflict" | "OperationAborted")
}

impl Objects for S3 {
    fn url(&self) -> &str {
        &self.url
    }

    fn list(&mut self) -> io::Result<Vec<(String, String)>> {
        let all =
            self.send(&[], async || self.store.list(Some(&self.prefix)).try_collect::<Vec<_>>().await)?;
        let named = all.into_iter().flatten().filter_map(|object| {
            let name: Path = object.location.prefix_match(&self.prefix)?.collect();
            Some((name.to_string(), object.e_tag.unwrap_or_default()))
        });
        Ok(named.collect())
    }

    fn get(&mut self, name: &str) -> io::Result<Option<(Vec<u8>, String)>> {
        let get = async || {
            let object = self.store.get(&self.path(name)).await?;
            let version = object.meta.e_tag.clone().unwrap_or_default();
            Ok((object.bytes().await?.to_vec(), version))
        };
        Ok(self.send(&[404], get)?.ok())
    }

    fn put(&mut self, name: &str, bytes: Vec<u8>, write: Write<'_>) -> io::Result<Option<String>> {
        let bytes = PutPayload::from(bytes);
        let put = |mode: PutMode| {
            let expected = if mode == PutMode::Overwrite { &[][..] } else { &[304, 404, 412, 501] };
            self.send(expected, async || {
                self.store.put_opts(&self.path(name), bytes.clone(), mode.clone().into()).await
            })
        };
        let update =
            |tag: &str| put(PutMode::Update(UpdateVersion { e_tag: Some(tag.to_owned()), version: None }));
        let answer = match write {
            Write::Always => put(PutMode::Overwrite)?,
            Write::IfNew => put(PutMode::Create)?,
            // Ceph sends an ETag in quotes, but matches it only without them.
            Write::IfStill(tag) => match update(tag)? {
                Err(412) if tag.contains('"') => update(tag.trim_matches('"'))?,
                answer => answer,
            },
        };
        // Backblaze knows no conditions. The caller has just read the object.
        let answer = if matches!(answer, Err(501)) { put(PutMode::Overwrite)? } else { answer };
        Ok(answer.ok().map(|put| put.e_tag.unwrap_or_default()))
    }

    fn delete(&mut self, name: &str) -> io::Result<()> {
        self.send(&[404], async || self.store.delete(&self.path(name)).await).map(drop)
    }
}
