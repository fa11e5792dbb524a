//! One connection: its commands in order, and transactions.
//!
//! Commands about keys that arrive together form one request, so a pipeline waits for one flush. Anything else is carried out after those before it.

use super::channels::Subscriber;
use super::keys::{Call, Replied, no_auth};
use super::parse::{Parser, Words};
use super::{Io, local, support, verbs};
use crate::http::Server;
use crate::http::connection::pace::{Pace, Phase};
use crate::http::connection::plain::read;
use bytes::BytesMut;
use std::borrow::Cow;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use synod_core::catalogue::Spec;
use synod_core::ids::Index;
use synod_core::machines::redis::{self, Reply};
use synod_node::node::Handle;
use tokio::io::AsyncWriteExt;

/// The size of a command before `AUTH`, in bytes.
const ANONYMOUS_MAX: usize = 4 << 10;
/// The most commands of a pipeline in one request, and their bytes.
const BATCH_MAX: (usize, usize) = (256, 256 << 10);
/// Replies are sent when there are so many bytes, or no more commands.
const OUTPUT_BYTES: usize = 64 << 10;

/// What a client may send behind a command that blocks, in bytes.
const BEHIND_MAX: usize = 4 << 20;

/// An error as Redis sends it: a code in capitals, then the text.
pub type Error = String;

/// The connection has ended, or must end.
pub struct Closed;

/// A command that has passed the checks which Redis makes before it queues one.
pub enum Command {
    Keys(Call),
    Verb(&'static Spec, Words),
    Local(&'static local::Local, Words),
    /// `EVALSHA` of a script that is not loaded. Redis notices that only when it runs the command.
    Unloaded(Error),
}

/// The commands since `MULTI`.
#[derive(Default)]
pub struct Multi {
    pub commands: Vec<Command>,
    bytes: usize,
    /// One was refused, so none is carried out.
    pub has_failed: bool,
}

/// Who has authenticated.
pub struct User {
    pub token: [u8; 32],
    /// The agent, if it is not the token's principal.
    pub agent: Option<String>,
}

pub struct Session<'s> {
    pub server: &'s Server,
    pub shared: &'s super::Shared,
    pub handle: Handle,
    pub io: Io,
    pub peer: SocketAddr,
    pub pace: &'s Arc<Pace>,
    pub input: BytesMut,
    pub out: Reply,
    pub id: u64,
    pub name: Option<String>,
    pub user: Option<User>,
    pub multi: Option<Multi>,
    pub watched: Vec<(String, Index)>,
    pub subscriber: Option<Subscriber<'s>>,
    /// Whether its last command that could block has found nothing.
    pub is_idle: bool,
    /// Commands that wait for the rest of their pipeline, and their bytes.
    batch: (Vec<Call>, usize),
}

/// Resolves when a blocked client has closed its connection, or has sent so much that we could not notice that any more.
pub async fn hung_up(io: &mut Io, input: &mut BytesMut) {
    let most = input.len() + BEHIND_MAX;
    while input.len() <= most && read(io, input).await.is_some() {}
}

/// The same as [`lower`], without an allocation for a usual name.
fn lower_in<'b>(word: &[u8], buffer: &'b mut [u8; 32]) -> Cow<'b, str> {
    let Some(name) = buffer.get_mut(..word.len()) else { return lower(word).into() };
    name.iter_mut().zip(word).for_each(|(to, byte)| *to = byte.to_ascii_lowercase());
    str::from_utf8(name).map_or_else(|_| lower(word).into(), Cow::Borrowed)
}

/// The start of a word in lower case, as the name of a command or field.
pub fn lower(word: &[u8]) -> String {
    let bytes = word[..word.len().min(128)].to_ascii_lowercase();
    String::from_utf8(bytes).unwrap_or_else(|wrong| String::from_utf8_lossy(wrong.as_bytes()).into_owned())
}

impl<'s> Session<'s> {
    pub fn new(
        (server, shared): (&'s Server, &'s super::Shared),
        handle: Handle,
        io: Io,
        peer: SocketAddr,
        pace: &'s Arc<Pace>,
    ) -> Self {
        let id = shared.connections.fetch_add(1, Relaxed) + 1;
        let (input, out, name, user, multi, watched, subscriber, batch) = Default::default();
        Session {
            server,
            shared,
            handle,
            io,
            peer,
            pace,
            input,
            out,
            id,
            name,
            user,
            multi,
            watched,
            subscriber,
            is_idle: false,
            batch,
        }
    }

    /// Serves the connection until it ends.
    pub async fn run(mut self) {
        let Err(Closed) = self.serve().await;
        self.subscriber = None;
        if !self.out.bytes.is_empty() && self.flush().await.is_ok() {
            let _ = self.io.shutdown().await;
        }
    }

    async fn serve(&mut self) -> Result<std::convert::Infallible, Closed> {
        let (server, mut parser) = (self.server, Parser::default());
        // Memory for a large command or transaction, as for large bodies over HTTP.
        let (mut room, mut reserved) = (Vec::new(), server.limits.body_small_bytes());
        let mut is_receiving = false;
        loop {
            let size_max = if self.user.is_some() { server.limits.body_max_bytes } else { ANONYMOUS_MAX };
            let next = parser.next(&mut self.input, size_max);
            let needed = self.multi.as_ref().map_or(0, |multi| multi.bytes)
                + if parser.is_within() { parser.size } else { 0 };
            let next = next.and_then(|next| {
                if needed > reserved {
                    room.push(
                        server
                            .room_for(
                                &crate::http::shares::party(&self.handle),
                                (needed.max(2 * reserved) - reserved) as u64,
                            )
                            .map_err(|no| no.detail().to_owned())?,
                    );
                    reserved = needed.max(2 * reserved);
                }
                Ok(next)
            });
            match next {
                Ok(Some(words)) => {
                    is_receiving = false;
                    self.enter(Phase::Busy);
                    self.take(words).await?;
                    if self.out.bytes.len() > OUTPUT_BYTES {
                        self.flush().await?;
                    }
                }
                Ok(None) => {
                    self.run_batch().await?;
                    self.flush().await?;
                    let is_within = parser.is_within() || !self.input.is_empty();
                    if !is_within && needed == 0 && !room.is_empty() {
                        (room, reserved, self.input) =
                            (Vec::new(), server.limits.body_small_bytes(), BytesMut::new());
                    }
                    // The time for a command counts from its first byte.
                    if !is_receiving {
                        self.enter(if is_within { Phase::Body } else { Phase::Open });
                    }
                    is_receiving = is_within;
                    self.wait().await?;
                }
                Err(why) => {
                    self.run_batch().await?;
                    self.out.error(&format!("ERR Protocol error: {why}"));
                    return Err(Closed);
                }
            }
        }
    }

    /// Sets the phase. Until a client has authenticated, its first time limit goes on.
    fn enter(&self, phase: Phase) {
        if self.user.is_some() {
            self.pace.enter(phase);
        }
    }

    /// Waits for bytes from the client, or for messages to it. A subscriber is disconnected when its token ends.
    async fn wait(&mut self) -> Result<(), Closed> {
        let bytes = read(&mut self.io, &mut self.input);
        let Some(subscriber) = &self.subscriber else { return bytes.await.ok_or(Closed) };
        tokio::select! {
            read = bytes => read.ok_or(Closed),
            () = subscriber.has_mail() => {
                subscriber.take_mail(&mut self.out);
                Ok(())
            }
            () = self.handle.ended() => {
                self.out.error(&no_auth());
                Err(Closed)
            }
        }
    }

    pub async fn flush(&mut self) -> Result<(), Closed> {
        if !self.out.bytes.is_empty() {
            let bytes = &mut self.out.bytes;
            let sent = async { self.io.write_all(bytes).await.and(self.io.flush().await) }.await;
            bytes.clear();
            bytes.shrink_to(OUTPUT_BYTES / 8);
            sent.map_err(|_| Closed)?;
        }
        Ok(())
    }

    fn note_refused(&self, name: &str, instead: &str) {
        // redis-py tries this on each connection, and Redis 7.0 refuses it too.
        if self.user.is_some() && name != "client|maint_notifications" {
            self.shared.refused.note(name, instead);
        }
    }

    /// Counts an error if it is that for an unknown script.
    pub fn note_script(&self, error: &str) {
        if error == super::scripts::UNKNOWN {
            self.note_refused("script", error.trim_start_matches("ERR "));
        }
    }

    /// Finds out what kind of command this is, and checks it.
    fn classify(&self, mut words: Words) -> Result<Command, Error> {
        let mut buffer = [0; 32];
        let mut name = lower_in(&words[0], &mut buffer);
        if let ("xgroup" | "xinfo" | "client" | "script" | "pubsub", Some(sub)) = (&*name, words.get(1)) {
            name = format!("{name}|{}", lower(sub)).into();
        }
        let is_verb = name.as_bytes().contains(&b'.');
        let verb = is_verb.then(|| verbs::find(&name)).flatten();
        let op = (!is_verb).then(|| redis::find(&name)).flatten();
        let local = (!is_verb && op.is_none()).then(|| local::find(&name)).flatten();
        let arity = op.map(|op| op.arity).or(local.map(|local| local.arity)).or(verb.map(|_| -1));
        let Some(arity) = arity else {
            self.note_refused(&name, support::instead(&name));
            return Err(support::unknown(&name, &words));
        };
        if words.len() < arity.unsigned_abs().into() || arity > 0 && words.len() > arity as usize {
            return Err(format!("ERR wrong number of arguments for '{name}' command"));
        } else if self.user.is_none() && !matches!(&*name, "auth" | "hello" | "quit") {
            return Err("NOAUTH Authentication required.".into());
        } else if self.subscriber.is_some()
            && !self.out.resp3
            && !name.ends_with("subscribe")
            && name != "ping"
            && name != "quit"
        {
            return Err(format!(
                "ERR Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
            ));
        }
        let op = match op {
            None if name.starts_with("eval") => {
                match self.shared.scripts.translate(name == "eval", &mut words) {
                    Err(error) if error.starts_with("NOSCRIPT") => return Ok(Command::Unloaded(error)),
                    op => Some(op.inspect_err(|error| self.note_script(error))?),
                }
            }
            op => op,
        };
        match (op, local) {
            (Some(op), _) => Call::new(op, words, self.handle.body_max()).map(Command::Keys),
            (_, Some(local)) => Ok(Command::Local(local, words)),
            _ => Ok(Command::Verb(verb.ok_or("ERR unknown command")?, words)),
        }
    }

    async fn take(&mut self, words: Words) -> Result<(), Closed> {
        let bytes = words.iter().map(|word| word.len() + 32).sum::<usize>();
        let command = self.classify(words);
        if self.multi.is_none()
            && let Ok(Command::Keys(call)) = &command
            && !call.op.blocks(&call.words)
            && call.op.name != "watch"
        {
            let is_behind =
                call.reads_first() && self.batch.0.iter().any(|it| it.op.stores && !it.reads_first());
            if is_behind || self.batch.0.len() >= BATCH_MAX.0 || self.batch.1 + bytes > BATCH_MAX.1 {
                self.run_batch().await?;
            }
            if let Ok(Command::Keys(call)) = command {
                self.batch.0.push(call);
                self.batch.1 += bytes;
            }
            return Ok(());
        }
        self.run_batch().await?;
        let size_max = self.server.limits.body_max_bytes;
        match (command, &mut self.multi) {
            (Ok(Command::Local(local, words)), multi) if multi.is_none() || local.ends_queueing() => {
                match local.name {
                    "exec" => return Box::pin(self.exec()).await,
                    _ => return self.local(local, &words),
                }
            }
            (Ok(Command::Keys(call)), Some(_)) if call.op.name == "watch" => {
                _ = self.out.error("ERR WATCH inside MULTI is not allowed")
            }
            (Ok(command), Some(multi)) if multi.bytes + bytes <= size_max => {
                multi.commands.push(command);
                multi.bytes += bytes;
                self.out.status("QUEUED");
            }
            (Ok(Command::Keys(call)), None) => return self.run_alone(call).await,
            (Ok(Command::Verb(spec, words)), None) => return self.verb(spec, &words).await,
            (Ok(Command::Unloaded(error)), None) => _ = self.out.error(&error),
            (refused, multi) => {
                multi.iter_mut().for_each(|multi| multi.has_failed = true);
                self.out.error(
                    &refused
                        .err()
                        .unwrap_or_else(|| format!("ERR a transaction takes at most {size_max} bytes")),
                );
            }
        }
        Ok(())
    }

    async fn run_batch(&mut self) -> Result<(), Closed> {
        if self.batch.0.is_empty() {
            return Ok(());
        }
        let mut calls = std::mem::take(&mut self.batch).0;
        match self.send(&calls, None).await? {
            // Nothing was carried out. The commands of a pipeline are independent, and each may be allowed alone.
            Err(_) if calls.len() > 1 => {
                for call in calls.chunks(1) {
                    let replied = Box::pin(self.send(call, None)).await?;
                    self.relay_all(call, replied);
                }
            }
            replied => self.relay_all(&calls, replied),
        }
        calls.clear();
        self.batch.0 = calls;
        Ok(())
    }

    fn relay_all(&mut self, calls: &[Call], replied: Replied) {
        match replied {
            Ok((replies, _)) => calls.iter().zip(replies).for_each(|(call, reply)| self.relay(call, &reply)),
            Err(error) => calls.iter().for_each(|_| _ = self.out.error(&error)),
        }
    }

    async fn exec(&mut self) -> Result<(), Closed> {
        let Some(Multi { commands, has_failed, .. }) = self.multi.take() else {
            self.out.error("ERR EXEC without MULTI");
            return Ok(());
        };
        let watched = std::mem::take(&mut self.watched);
        if has_failed {
            self.out.error("EXECABORT Transaction discarded because of previous errors.");
            return Ok(());
        } else if commands.iter().any(|command| matches!(command, Command::Verb(..))) {
            return self.transaction(&commands, !watched.is_empty()).await;
        }
        let mut calls: Vec<Call> = commands
            .iter()
            .filter_map(|command| if let Command::Keys(call) = command { Some(call.clone()) } else { None })
            .collect();
        // So that there is a reply unless a watched key has changed.
        calls.push(Call::nothing());
        match self.send(&calls, Some(&watched)).await? {
            Err(error) => _ = self.out.error(&error),
            Ok((replies, _)) if replies.is_empty() => _ = self.out.null_array(),
            Ok((replies, _)) => {
                self.out.array(commands.len());
                let mut replies = replies.into_iter();
                for command in &commands {
                    match command {
                        Command::Keys(call) => self.relay(call, &replies.next().unwrap_or_default()),
                        Command::Local(local, words) => self.local(local, words)?,
                        Command::Unloaded(error) => _ = self.out.error(error),
                        Command::Verb(..) => {}
                    }
                }
            }
        }
        Ok(())
    }
}
