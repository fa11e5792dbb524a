//! Connections between members, and from clients to members.
//!
//! ```text
//!   TLS 1.3, both sides with their Ed25519 keys:   u32 length · u64 number of the call · bytes   …
//! ```
//!
//! The first frame of a client has the name of its principal.
//! Many calls share a connection, and answers come in any order. Number 0 needs no answer; without bytes, it is a heartbeat.

mod link;
mod tls;

pub use link::Link;
pub(crate) use tls::{acceptor, key_of};

use bytes::Bytes;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufWriter};
use tokio::sync::mpsc;
use tokio::time::timeout;

/// The longest frame, in bytes.
pub(crate) const FRAME_MAX: u32 = 24 << 20;
const HEARTBEAT: Duration = Duration::from_secs(3);
/// A connection is closed if one frame takes longer.
const SILENCE: Duration = Duration::from_secs(20);
/// How long connecting may take.
pub(crate) const HANDSHAKE: Duration = Duration::from_secs(5);

/// The number of a call, and its bytes or those of its answer.
pub(crate) type Frame = (u64, Bytes);

/// The next frame of at most `max` bytes, which may be a heartbeat.
pub(crate) async fn read(from: &mut (impl AsyncRead + Unpin), max: u32) -> io::Result<Frame> {
    let frame = async {
        let (length, number) = (from.read_u32_le().await?, from.read_u64_le().await?);
        if length > max {
            return Err(io::Error::other("a frame is too long"));
        }
        // Memory grows with the bytes that arrive, not with the length that the sender claims.
        let mut bytes = Vec::with_capacity(length.min(1 << 16) as usize);
        match from.take(length.into()).read_to_end(&mut bytes).await? == length as usize {
            true => Ok((number, bytes.into())),
            false => Err(io::ErrorKind::UnexpectedEof.into()),
        }
    };
    timeout(SILENCE, frame).await?
}

/// Writes frames and heartbeats until the channel closes.
pub(crate) async fn write(to: impl AsyncWrite + Unpin, frames: &mut mpsc::Receiver<Frame>) -> io::Result<()> {
    let mut to = BufWriter::new(to);
    while let Some((number, bytes)) =
        timeout(HEARTBEAT, frames.recv()).await.unwrap_or(Some((0, Bytes::new())))
    {
        let frame = async {
            to.write_u32_le(bytes.len() as u32).await?;
            to.write_u64_le(number).await?;
            to.write_all(&bytes).await?;
            if frames.is_empty() { to.flush().await } else { Ok(()) }
        };
        timeout(SILENCE, frame).await??;
    }
    to.shutdown().await
}
