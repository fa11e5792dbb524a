//! Lists and deletes the spaces of a node or a cluster.

use crate::http::Server;
use crate::http::table::is_shard;
use crate::http::wire::problem::{No, Problem, invalid};
use serde_json::{Value, json};
use synod_node::node::{Fault, check_name};

impl Server {
    /// Answers `GET /spaces`: those that the token may read, without the shards of hash tables.
    pub(crate) async fn list_spaces(&self, token: &[u8; 32]) -> String {
        let names = self.visible(token).await.into_iter().map(|(name, _)| name);
        json!({"spaces": Vec::from_iter(names.filter(|name| !is_shard(name)))}).to_string()
    }

    /// Answers `POST /spaces/delete`.
    pub(crate) async fn delete_space(&self, token: &[u8; 32], body: &[u8]) -> Result<String, No> {
        if *token != self.node.owner() {
            return Err(Problem::of(
                "denied",
                "only the owner may delete a space; use the token in the data directory",
            ));
        }
        let asked: Value = serde_json::from_slice(body).unwrap_or_default();
        let space = asked["space"].as_str().ok_or_else(|| invalid(r#"send {"space": NAME}"#))?.to_owned();
        check_name(&space).map_err(|error| invalid(error.to_string()))?;
        let is_known = self.space_names(&space, true).await?.contains(&space);
        if !is_known && matches!(self.node.handle(&space), Err(Fault::NoSpace(_))) {
            return Err(Problem::of("not_found", format!("no space named `{space}`; nothing was deleted")));
        }
        let refused = |why: &dyn std::fmt::Display| {
            Problem::of("conflict", format!("cannot delete space `{space}`: {why}"))
        };
        self.node.check_deletion(&space).map_err(|why| refused(&why))?;
        let deleted = self.remove_space(&space).await;
        deleted.map(|()| json!({"deleted": space}).to_string()).map_err(|why| refused(&why))
    }
}
