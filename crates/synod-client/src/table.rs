//! Hash tables: the verbs of `kv` over many spaces. The node finds the space of a key.

use crate::Kv;
use crate::call::Call;
use crate::error::{Error, Fault};
use crate::space::{Space, Synod};
use crate::verbs::Verb;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// A table whose keys are hashed over a fixed number of spaces, its shards. Made by [`Space::dht`].
///
/// Each key is linearizable. There are no transactions, sessions or guards.
#[derive(Clone, Debug)]
pub struct Table {
    space: Space,
}

/// A table and its shards.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct TableInfo {
    /// Its name.
    pub table: String,
    /// The number of its shards.
    pub shards: u64,
    /// The shards that do not exist, after an interrupted creation or drop.
    pub missing: Vec<u64>,
}

/// Where a key of a table is stored.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct KeyPlace {
    /// The number of its shard, from 0.
    pub shard: u64,
    /// The space of that shard.
    pub space: String,
    /// The members of the cluster that hold the space; empty on a single node.
    pub members: Vec<ShardMember>,
    /// The member that leads the space, if any does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader: Option<u64>,
}

/// A member of a cluster that holds a shard.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct ShardMember {
    /// Its number.
    pub id: u64,
    /// Its address for other members.
    pub address: String,
}

impl Synod {
    /// Returns the hash tables that this client may use.
    pub async fn tables(&self) -> Result<Vec<TableInfo>, Error> {
        #[derive(Deserialize)]
        struct Reply {
            tables: Vec<TableInfo>,
        }
        Ok(parse::<Reply>(&self.get("/dht").await?)?.tables)
    }
}

impl Space {
    /// Returns a hash table of the node. Its calls have the agent and the request key of this value; the space does not matter.
    pub fn dht(&self, table: &str) -> Table {
        Table { space: Space { table: Some(table.into()), ..self.clone() } }
    }
}

impl Table {
    /// The commands and queries of `kv`, for the keys of this table.
    pub fn kv(&self) -> Kv<'_> {
        self.space.kv()
    }

    /// Sends a verb of [`kv`](crate::verbs::kv) with all its fields, or a [`Grant`](crate::verbs::space::Grant) or [`Revoke`](crate::verbs::space::Revoke) for the whole table.
    pub async fn send<V: Verb>(&self, verb: &V) -> Result<V::Reply, Error> {
        match (V::MACHINE, V::VERB) {
            ("kv", _) | ("space", "grant" | "revoke") => self.space.send(verb).await,
            (machine, verb) => {
                Err(Fault::Setup(format!("a table has no `{machine}.{verb}`; send it to a space")).into())
            }
        }
    }

    /// Builds a call with more options, as [`Space::request`] does.
    pub fn request(&self, verb: &str) -> Call<'_> {
        self.space.request("kv", verb)
    }

    /// Creates the table unless it exists, with 2 to 1,024 shards; 64 by default. Needs the owner's token.
    pub async fn create(&self, shards: Option<u64>) -> Result<TableInfo, Error> {
        self.space.refuse_key("dht.create")?;
        self.call("create", json!({"shards": shards})).await
    }

    /// Shows the table.
    pub async fn show(&self) -> Result<TableInfo, Error> {
        self.call("show", json!({})).await
    }

    /// Tells where a key is stored, or would be.
    pub async fn locate(&self, key: &str) -> Result<KeyPlace, Error> {
        self.call("where", json!({"key": key})).await
    }

    /// Deletes the table with all keys and grants, and returns whether it existed. Needs the owner's token.
    pub async fn drop_table(&self) -> Result<bool, Error> {
        self.space.refuse_key("dht.drop_table")?;
        Ok(self.call::<Value>("drop", json!({})).await?["dropped"] == true)
    }

    async fn call<T: DeserializeOwned>(&self, verb: &str, fields: Value) -> Result<T, Error> {
        parse(&self.request(verb).body(fields.to_string()).send().await?)
    }
}

pub(crate) fn parse<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    serde_json::from_str(text)
        .map_err(|error| Fault::Answer(format!("cannot read the reply: {error}")).into())
}
