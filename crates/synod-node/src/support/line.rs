//! One type for connections with and without TLS, so hyper is compiled once.

use hyper_util::rt::TokioIo;
use std::pin::Pin;
use tokio::io::{AsyncRead, AsyncWrite};

/// Bytes in both directions.
pub trait Stream: AsyncRead + AsyncWrite + Send {}
impl<S: AsyncRead + AsyncWrite + Send> Stream for S {}

/// A connection for hyper.
pub type Line = TokioIo<Pin<Box<dyn Stream>>>;

/// Boxes a socket or a TLS stream.
pub fn line(stream: impl Stream + 'static) -> Line {
    TokioIo::new(Box::pin(stream))
}
