//! `synod demo liar` and `synod demo council`: four owners' nodes as processes on this machine.
//!
//! Modules: `story` is the run with a liar · `liar` is that node · `recount` finds the truth · `speed` measures honest nodes.

pub mod liar;
mod recount;
pub mod speed;
pub mod story;

use crate::Result;
use crate::process::Supervisor;
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;
use synod_core::entry::{Envelope, Request};
use synod_council::call::Said;
use synod_council::client::Client;
use synod_council::home::{Home, Identity};
use synod_council::motion::Motion;
use synod_council::roll::Roll;
use synod_council::{nonce, request};
use synod_rig::free;

const OWNERS: [&str; 4] = ["ada", "bo", "cy", "dan"];
const LEDGER: &str = "credits";
/// How long a command may take, also on a busy machine.
const PATIENCE: Duration = Duration::from_secs(50);

/// The nodes of the four owners.
struct Council {
    homes: Vec<Home>,
    processes: Supervisor,
}

impl Council {
    /// Creates keys and joins them, as `synod council init` and `join` do. No node runs yet.
    fn found(dir: &Path) -> Result<Council> {
        let data = |name: &str| dir.join("nodes").join(name);
        let create = |(name, address): (&str, std::net::SocketAddr)| {
            Identity::create(&data(name), name, Some(&address.to_string()))
        };
        let identities = OWNERS.into_iter().zip(free::<4>()?).map(create).collect::<Result<Vec<_>, _>>()?;
        let roll = Roll::found(&identities.into_iter().map(|identity| identity.card).collect::<Vec<_>>())?;
        let homes =
            OWNERS.iter().map(|name| Home::join(&data(name), roll.clone())).collect::<Result<_, _>>()?;
        Ok(Council { homes, processes: Supervisor::new(dir, dir, false)? })
    }

    /// Starts a node: `synod serve`, or a liar with this seed.
    fn start(&mut self, nth: usize, lies: Option<u64>) -> Result {
        let config = json!({"data": self.homes[nth].data, "http": "127.0.0.1:0", "seed": lies});
        self.processes.start(OWNERS[nth], if lies.is_some() { "liar" } else { "member" }, config)
    }

    /// A client with the key of an owner.
    fn client(&self, nth: usize) -> Client {
        Client::new(self.homes[nth].identity.clone(), self.homes[nth].roll.clone())
    }

    /// Gives each owner this amount, by motions that three of them sign. Returns the index of the last.
    async fn issue(&self, amount: u64) -> Result<u64> {
        let (roll, client, mut index) = (&self.homes[0].roll, self.client(0), 0);
        for to in OWNERS {
            let fields = json!({"ledger": LEDGER, "to": to, "amount": amount});
            let mut motion = Motion::propose(roll, &self.homes[0].identity.signer, "ledger.issue", &fields)?;
            for home in &self.homes[1..3] {
                motion = motion.sign(roll, &home.identity.signer)?;
            }
            match client.submit(motion.0.request, PATIENCE).await?.said {
                Said::Replied(replied) => index = replied.index,
                other => return Err(format!("the council did not issue: {other:?}").into()),
            }
        }
        Ok(index)
    }
}

/// A transfer from an account, with the signature of this client.
fn transfer(client: &Client, from: &str, to: &str, amount: u64) -> Result<(u64, Request)> {
    let envelope = Envelope { principal: from, agent: from, ..Envelope::default() };
    let fields: Value = json!({"ledger": LEDGER, "to": to, "amount": amount});
    let (nonce, request) = (
        nonce(),
        request::encode(&envelope, "ledger.transfer", &fields.to_string()).map_err(|why| why.text)?,
    );
    Ok((nonce, client.sign(&request, nonce)))
}
