//! The server over stdin and stdout: one client, one member, until stdin closes.
//!
//! ```text
//!   client ──stdin──▶ requests ──▶ tools ──HTTP──▶ node
//!      │                                             ▲
//!      └── closes stdin, dies, or SIGTERM ───────────┘  waits end; the member leaves and its leases end at once
//! ```
//!
//! The end of stdin is detected where bytes are read, not where messages are parsed: finished responses are still sent, and waits end at once.

use crate::error::ToolError;
use crate::exact::mark;
use crate::member::{Enroll, Find, Member, Wish};
use crate::server::{Members, Server};
use crate::tools::Group;
use bytes::Bytes;
use rmcp::model::JsonObject;
use rmcp::service::RequestContext;
use rmcp::transport::io::stdio_pipes;
use rmcp::{RoleServer, ServiceExt};
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, ReadBuf};

/// Bytes that are read at once.
const CHUNK: usize = 8 << 10;

/// The one member of a connection.
#[derive(Debug)]
struct StdioMember {
    member: Arc<Member>,
    groups: Vec<Group>,
}

impl Members for StdioMember {
    fn member(&self, _: &RequestContext<RoleServer>, _: &mut JsonObject) -> Result<Arc<Member>, ToolError> {
        Ok(self.member.clone())
    }

    fn groups(&self, _: &RequestContext<RoleServer>) -> Vec<Group> {
        self.groups.clone()
    }

    fn by_argument(&self) -> bool {
        false
    }

    fn called(&self, _: &RequestContext<RoleServer>, _: &Arc<Member>) {}
}

/// A future without a result.
pub type Until = Pin<Box<dyn Future<Output = ()>>>;

/// Serves stdin and stdout until the client closes stdin or `stop` resolves, then leaves the space.
pub fn serve(find: Find, enroll: Option<Enroll>, wish: Wish, groups: Vec<Group>, stop: Until) -> Until {
    // Boxed, so that the crate of the command line does not compile the protocol again.
    Box::pin(async move {
        let (input, output) = stdio_pipes();
        let member = Member::enrolling(find, enroll, wish);
        let server = Server(Box::new(StdioMember { member: member.clone(), groups }));
        let input =
            Lines { input, member: member.clone(), read: Vec::new(), ready: Bytes::new(), ended: false };
        let served = async {
            // A client that closes stdin before `initialize` is not an error.
            if let Ok(running) = server.serve((input, output)).await {
                let _ = running.waiting().await;
            }
        };
        tokio::select! {
            () = served => {}
            () = stop => {}
        }
        member.end_waits();
        member.leave().await;
    })
}

/// The client's messages, one per line. Ends the member's waits at the end of the input.
struct Lines<R> {
    input: R,
    member: Arc<Member>,
    /// An incomplete line.
    read: Vec<u8>,
    /// Complete lines.
    ready: Bytes,
    ended: bool,
}

impl<R> Lines<R> {
    /// Adds bytes; an empty slice marks the end of the input.
    fn take(&mut self, bytes: &[u8]) {
        self.read.extend_from_slice(bytes);
        let end = match bytes.iter().rposition(|byte| *byte == b'\n') {
            _ if bytes.is_empty() => self.read.len(),
            Some(at) => self.read.len() - bytes.len() + at + 1,
            None => return,
        };
        let lines: Vec<u8> = self.read.drain(..end).collect();
        self.ready =
            lines.split_inclusive(|byte| *byte == b'\n').flat_map(|line| mark(line).into_owned()).collect();
    }
}

impl<R: AsyncRead + Unpin> AsyncRead for Lines<R> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let mut chunk = [0; CHUNK];
        while self.ready.is_empty() && !self.ended {
            let mut part = ReadBuf::new(&mut chunk);
            let read = ready!(Pin::new(&mut self.input).poll_read(cx, &mut part));
            self.ended = read.is_err() || part.filled().is_empty();
            if self.ended {
                self.member.end_waits();
            }
            read?;
            self.take(part.filled());
        }
        let part = self.ready.len().min(buf.remaining());
        buf.put_slice(&self.ready.split_to(part));
        Poll::Ready(Ok(()))
    }
}
