//! Forms a cluster from the same command on each machine: a list of addresses and a shared secret.
//!
//! ```text
//!   greet all others ─┬─ one is a member ──▶ join with its invitation
//!                     ├─ all of them wait ──▶ the one with data begins the cluster, or else the first in the list
//!                     └─ otherwise: again
//! ```
//!
//! A cluster begins only when every machine says that it has none, so a machine with a new disk never begins a second one.
//! Both sides of a greeting prove the secret for the two certificates of this connection; the secret itself is never sent.

use crate::cluster::Cluster;
use crate::cluster::identity::Identity;
use crate::cluster::joining::invitation::Invitation;
use crate::cluster::members::Change;
use crate::cluster::net::peers::{GREETING, Peers, fingerprint};
use crate::common::fault::refused;
use crate::support::line::Stream;
use crate::support::task::blocking;
use futures_util::future::join_all;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io;
use std::net::{SocketAddr, ToSocketAddrs, UdpSocket};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::time::timeout;

/// The pause between two rounds of greetings.
pub(crate) const AGAIN: Duration = Duration::from_millis(300);
/// How long a greeting may take; it may include the removal of a member.
const PATIENCE: Duration = Duration::from_secs(30);
/// A member whose address a new machine has taken is removed after this silence.
const REPLACED: Duration = Duration::from_secs(2);
/// The fewest bytes of a secret. A recorded greeting would allow guessing a short one.
const SECRET_MIN: usize = 16;

/// The machines of a cluster, and what they share.
#[derive(Clone)]
pub struct Bootstrap {
    /// The addresses that the members announce.
    pub peers: Vec<String>,
    key: [u8; 32],
}

#[derive(Serialize, Deserialize)]
struct Greeting {
    proof: [u8; 32],
    address: String,
}

#[derive(Serialize, Deserialize)]
enum Answer {
    Waits {
        has_data: bool,
    },
    Invites(Invitation),
    /// A member that cannot invite now.
    Later(String),
}

type Connection = BufReader<Pin<Box<dyn Stream>>>;

async fn write(to: &mut Connection, value: &impl Serialize) -> io::Result<()> {
    to.write_all(format!("{}\n", serde_json::to_string(value)?).as_bytes()).await?;
    to.flush().await
}

async fn read<T: DeserializeOwned>(from: &mut Connection) -> io::Result<T> {
    let mut line = String::new();
    from.take(4_096).read_line(&mut line).await?;
    Ok(serde_json::from_str(&line)?)
}

/// Whether this machine has the IP address behind `HOST:PORT`.
fn is_local(address: &str) -> bool {
    let mut found = address.to_socket_addrs().into_iter().flatten();
    found.any(|addr| UdpSocket::bind(SocketAddr::new(addr.ip(), 0)).is_ok())
}

impl Bootstrap {
    /// Reads the secret from its file.
    pub fn new(mut peers: Vec<String>, secret: &Path) -> io::Result<Bootstrap> {
        let shown = secret.display();
        let text = std::fs::read(secret).map_err(|error| refused(format!("cannot read {shown}: {error}")))?;
        if text.trim_ascii().len() < SECRET_MIN {
            return Err(refused(format!(
                "the secret in {shown} has fewer than {SECRET_MIN} characters; create one with: openssl rand -hex 32"
            )));
        }
        peers.sort_unstable();
        peers.dedup();
        Ok(Bootstrap { peers, key: blake3::derive_key("synod cluster secret", text.trim_ascii()) })
    }

    /// A keyed hash; comparing two takes constant time.
    fn proof(&self, from: &[u8; 32], to: &[u8; 32], role: &str) -> blake3::Hash {
        blake3::keyed_hash(&self.key, &[from, to, role.as_bytes()].concat())
    }

    /// `None` while a name does not resolve.
    pub(crate) fn own_address(&self) -> io::Result<Option<&str>> {
        let own: Vec<&str> = self.peers.iter().map(|peer| &**peer).filter(|peer| is_local(peer)).collect();
        match own[..] {
            [own] => Ok(Some(own)),
            [] if self.peers.iter().any(|peer| peer.to_socket_addrs().is_err()) => Ok(None),
            _ => Err(refused(format!(
                "{} of the addresses in --peers belong to this machine; name its own with --address",
                own.len()
            ))),
        }
    }

    /// Greets and is greeted, until there is an invitation or this machine has to begin the cluster.
    pub(crate) async fn meet(
        &self,
        identity: &Identity,
        has_data: bool,
        say: &dyn Fn(&str),
    ) -> io::Result<Option<Invitation>> {
        let (peers, own) = (Peers::new(identity)?, identity.member().certificate);
        let (listener, acceptor) =
            (TcpListener::bind(identity.addresses().listener()?).await?, peers.acceptor()?);
        let bootstrap = self.clone();
        crate::support::task::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                let (bootstrap, accepted) = (bootstrap.clone(), acceptor.accept(socket));
                let answer = async move {
                    let stream = accepted.await?;
                    let (shown, protocol) =
                        (fingerprint(stream.get_ref().1), stream.get_ref().1.alpn_protocol());
                    let shown =
                        shown.filter(|_| protocol == Some(GREETING)).ok_or(io::ErrorKind::InvalidData)?;
                    bootstrap
                        .answer(Box::pin(stream), (shown, own), async |_| Answer::Waits { has_data })
                        .await
                };
                crate::support::task::spawn(async move { drop(timeout(PATIENCE, answer).await) });
            }
        });
        let (others, mut said): (Vec<_>, _) =
            (self.peers.iter().filter(|it| **it != identity.address).collect(), Vec::new());
        loop {
            let greet = async |address| timeout(PATIENCE, self.greet(&peers, identity, address)).await?;
            let answers = join_all(others.iter().map(|address| greet(address))).await;
            let (mut reasons, mut with_data) =
                (Vec::new(), Vec::from_iter(has_data.then_some(&identity.address)));
            for (address, answer) in others.iter().zip(answers) {
                match answer {
                    Ok(Answer::Invites(invitation)) => return Ok(Some(invitation)),
                    Ok(Answer::Waits { has_data }) => with_data.extend(has_data.then_some(*address)),
                    Ok(Answer::Later(why)) => reasons.push(format!("{address}: {why}")),
                    Err(error) => reasons.push(format!("{address}: {error}")),
                }
            }
            if let [one, other, ..] = with_data[..] {
                reasons.push(format!(
                    "both {one} and {other} have spaces of their own; empty the directory of one"
                ));
            }
            if reasons.is_empty()
                && with_data.first().copied().or(self.peers.first()) == Some(&identity.address)
            {
                return Ok(None);
            }
            reasons
                .iter()
                .filter(|why| !said.contains(*why))
                .for_each(|why| say(&format!("waiting for {why}")));
            said = reasons;
            tokio::time::sleep(AGAIN).await;
        }
    }

    async fn greet(&self, peers: &Peers, identity: &Identity, address: &str) -> io::Result<Answer> {
        let stream = peers.connect(address, None, GREETING).await?;
        let (own, other) =
            (identity.member().certificate, fingerprint(stream.get_ref().1).unwrap_or_default());
        let mut connection: Connection = BufReader::new(Box::pin(stream));
        let proof = self.proof(&own, &other, "greeting").into();
        write(&mut connection, &Greeting { proof, address: identity.address.clone() }).await?;
        match read::<Option<([u8; 32], Answer)>>(&mut connection).await? {
            Some((proof, answer)) if self.proof(&other, &own, "answer") == proof => Ok(answer),
            _ => Err(io::Error::other(
                "it has another secret, or none; give all machines the same --secret-file",
            )),
        }
    }

    /// Answers a machine that knows the secret; `answer` gets its address.
    async fn answer(
        &self,
        stream: Pin<Box<dyn Stream>>,
        (other, own): ([u8; 32], [u8; 32]),
        answer: impl AsyncFnOnce(String) -> Answer,
    ) -> io::Result<()> {
        let mut connection = BufReader::new(stream);
        let Greeting { proof, address } = read(&mut connection).await?;
        let reply = match self.proof(&other, &own, "greeting") == proof {
            true => Some((*self.proof(&own, &other, "answer").as_bytes(), answer(address).await)),
            false => None,
        };
        write(&mut connection, &reply).await
    }
}

impl Cluster {
    /// Answers the greeting of a machine with this certificate.
    pub async fn welcome(self: &Arc<Self>, stream: Pin<Box<dyn Stream>>, shown: [u8; 32]) -> io::Result<()> {
        let Some(bootstrap) = &self.bootstrap else {
            let mut connection = BufReader::new(stream);
            read::<Greeting>(&mut connection).await?;
            return write(&mut connection, &()).await;
        };
        let invite = async |address: String| match self.invite(&address, shown).await {
            Ok(invitation) => Answer::Invites(invitation),
            Err(error) => Answer::Later(error.to_string()),
        };
        bootstrap.answer(stream, (shown, self.identity.member().certificate), invite).await
    }

    /// A silent member at the address of a new machine has lost its disk, and is removed first.
    async fn invite(self: &Arc<Self>, address: &str, shown: [u8; 32]) -> io::Result<Invitation> {
        let is_replaced =
            |(_, it): &(u64, synod_raft::Member)| it.address == address && it.certificate != shown;
        if let Some((id, _)) = self.directory().into_iter().find(is_replaced) {
            let contact = self.contacts.of(id);
            if contact.answers || contact.silence < REPLACED {
                return Err(io::Error::other(format!("member {id} still has the address {address}")));
            }
            self.change(&Change::Remove { id }).await?;
        }
        let (data, identity) = (self.data.clone(), self.identity.clone());
        blocking(move || Invitation::create(&data, &identity)).await.ok_or(io::ErrorKind::Other)?
    }
}
