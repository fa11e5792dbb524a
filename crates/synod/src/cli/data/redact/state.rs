//! Finds the payloads of a thing in a state, because the log may no longer tell which request has made it.

use super::which::Which;
use serde_json::{Value, json};
use std::cell::RefCell;
use synod_core::codec::Reader;
use synod_core::fold::Fold;
use synod_core::ids::{Index, Serial};
use synod_core::json::{Bodies, Render};
use synod_core::machines::Query;
use synod_core::tables::Body;

/// Notes the places of the bodies in an answer, and shows none.
struct Noting<'f>(&'f Fold, u8, RefCell<Vec<(Index, u32)>>);

impl Bodies for Noting<'_> {
    fn body(&self, key: Serial) -> Option<&Body> {
        let body = self.0.machines.body(self.1, key)?.view();
        self.2.borrow_mut().push((body.index, body.ordinal));
        None
    }

    fn of(&self, machine: u8) -> Box<dyn Bodies + '_> {
        Box::new((self.0, machine))
    }
}

/// The answer to a query, and the places of its payloads.
fn ask(fold: &Fold, machine: &str, verb: &str, fields: &Value) -> Option<(Value, Vec<(Index, u32)>)> {
    let spec = synod_core::catalogue::find(machine, verb)?;
    let query = synod_node::node::encode_query(spec, &fields.to_string()).ok()?;
    let (mut record, mut json, bodies) =
        (Vec::new(), String::new(), Noting(fold, spec.machine_tag, RefCell::default()));
    fold.ask(&fold.about()?.owner, Query::get(&mut Reader::new(&query)).ok()?, &mut record).ok()?;
    let render = Render::new(&bodies);
    render.object(spec.reply, &record, &mut json).ok()?;
    let holes = render.into_holes().into_iter().map(|hole| (hole.index, hole.ordinal));
    Some((serde_json::from_str(&json).ok()?, holes.chain(bodies.2.take()).collect()))
}

/// The places of a message, an event or the values of a key.
pub fn places(fold: &Fold, which: &Which) -> Vec<(Index, u32)> {
    let found = match which {
        Which::Mail(message) => ask(fold, "mail", "show", &json!({"message": message})),
        Which::Topic(topic, offset) => {
            ask(fold, "topic", "read", &json!({"topic": topic, "from": offset.to_string(), "max": 1}))
                .filter(|(page, _)| page["messages"][0]["offset"] == *offset)
        }
        Which::Journal(journal, at) => {
            ask(fold, "journal", "read", &json!({"journal": journal, "from": at, "limit": 1}))
                .filter(|(page, _)| page["events"][0]["revision"] == *at)
        }
        Which::Key(key) => {
            let page =
                |before: Option<u64>| ask(fold, "kv", "history", &json!({"key": key, "before": before}));
            let pages = std::iter::successors(page(None), |(last, _)| page(Some(last["next"].as_u64()?)));
            return pages.flat_map(|(_, places)| places).collect();
        }
        _ => None,
    };
    found.unwrap_or_default().1
}
