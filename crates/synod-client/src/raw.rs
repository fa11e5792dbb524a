//! Binary answers outside of any space, and requests of other programs that are passed on to the node.

use crate::error::{Error, Fault};
use crate::patience::Patience;
use crate::percent::append_query;
use crate::space::Synod;
use crate::wire::{Boxed, Outgoing, broke_off};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::{Request, Response, Uri};

impl Synod {
    /// Reads the bytes at a path of the node outside of any space, such as a part of a file from `/copy`, with these query parameters.
    pub async fn bytes(&self, path: &str, query: &[(&str, &str)]) -> Result<Vec<u8>, Error> {
        self.boxed(path, query).await
    }

    /// Passes the HTTP request of another program on to the node: once, with its own headers and token. For proxies.
    ///
    /// After a failure the node is looked up again for the next request, because it may have moved.
    pub async fn pass_on(&self, mut request: Request<Bytes>) -> Result<Response<Incoming>, Fault> {
        let wire = &self.inner.wire;
        let base = &wire.target().base;
        let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
        let uri = format!("{base}{path}");
        *request.uri_mut() = uri
            .parse::<Uri>()
            .map_err(|error| Fault::Setup(format!("`{uri}` is not a valid address: {error}")))?;
        wire.client.request(request.map(Full::new)).await.map_err(|error| {
            wire.look_again();
            Fault::Unavailable(format!("{base} ({error})"))
        })
    }

    fn boxed<'a>(&'a self, path: &'a str, query: &'a [(&str, &str)]) -> Boxed<'a, Result<Vec<u8>, Error>> {
        Box::pin(self.read(path, query))
    }

    async fn read(&self, path: &str, query: &[(&str, &str)]) -> Result<Vec<u8>, Error> {
        let wire = &self.inner.wire;
        let mut outgoing = Outgoing { path: path.to_owned(), ..Outgoing::default() };
        append_query(&mut outgoing.path, query.iter().copied());
        let mut patience = Patience::new(wire.options().patience);
        loop {
            let all = async {
                Ok::<_, Error>(match wire.open(&outgoing, "*/*", None).await? {
                    Ok(body) => body.collect().await.map_err(broke_off),
                    Err(fault) => Err(fault),
                })
            };
            let limit = wire.options().timeout;
            let late = |_| Ok(Err(Fault::Unavailable(format!("no answer within {} ms", limit.as_millis()))));
            match tokio::time::timeout(limit, all).await.unwrap_or_else(late)? {
                Ok(body) => return Ok(body.to_bytes().into()),
                Err(fault) => wire.pause(&mut patience, fault).await?,
            }
        }
    }
}
