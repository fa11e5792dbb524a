//! Reads replies of the node into their types, and lists page by page.

use super::exit::Failure;
use super::json::typed;
use crate::cli::grammar;
use serde_json::Value;
use std::ops::Deref;
use synod_client::verbs::{self, Field, Verb};
use synod_client::{Error, Fault, Space};
use synod_core::catalogue::Spec;
use synod_core::json;

/// Items on a page: the most that the node returns.
const PAGE: u64 = 1_000;
/// Pages that are read at most for an overview.
const PAGES: usize = 5;

/// A reply or a row with its JSON, for output that shows it whole. Dereferences to its fields.
#[derive(Clone, Debug, Default)]
pub struct Whole<T> {
    /// The typed fields.
    pub fields: T,
    /// The JSON as the node sent it.
    pub json: Value,
}

impl<T: Field> Whole<T> {
    /// Reads the fields, and keeps the JSON.
    pub fn read(json: Value) -> Result<Self, Error> {
        Ok(Whole { fields: typed(json.clone())?, json })
    }

    /// The index at which the node answered; the reply of every query has it.
    pub fn index(&self) -> &Value {
        &self.json["index"]
    }
}

impl<T> Deref for Whole<T> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.fields
    }
}

/// A row for tests, without its JSON.
#[cfg(test)]
impl<T> From<T> for Whole<T> {
    fn from(fields: T) -> Self {
        Whole { fields, json: Value::Null }
    }
}

/// The JSON of these rows, as a list.
pub fn json_of<T>(rows: &[Whole<T>]) -> Value {
    rows.iter().map(|row| row.json.clone()).collect()
}

/// Reads the text of a reply into its type.
pub fn parse<T: Field>(text: &str) -> Result<T, Error> {
    typed(json::read(text).map_err(|_| Fault::Answer("the reply is not JSON".into()))?)
}

/// Sends a query, for the present or for a past index or time.
pub async fn ask<V: Verb>(space: &Space, query: &V, at: Option<&str>) -> Result<Whole<V::Reply>, Error> {
    let call = space.request(V::MACHINE, V::VERB).body(query.json().to_string()).at(at);
    Whole::read(parse(&call.send().await?)?)
}

/// A query that returns a list in pages.
pub trait Listing: Verb {
    /// The member of the reply that holds the list.
    const OF: &'static str;
    /// An item of the list.
    type Row: Field;
}

macro_rules! listings {
    ($($machine:ident::$query:ident => $of:ident: $row:ident,)*) => {$(
        impl Listing for verbs::$machine::$query {
            const OF: &'static str = stringify!($of);
            type Row = verbs::$machine::$row;
        }
        // Compiles only if the reply has this member with these rows.
        const _: fn(<verbs::$machine::$query as Verb>::Reply) -> Vec<verbs::$machine::$row> = |page| page.$of;
    )*};
}

listings! {
    agent::List => agents: ShowReply,
    auction::List => auctions: ListAuction,
    ballot::List => ballots: ListBallot,
    blob::Uploads => uploads: UploadReply,
    doc::List => docs: ListDoc,
    election::List => elections: ListElection,
    fleet::Spent => accounts: SpentAccount,
    journal::Categories => categories: CategoriesCategory,
    lock::List => locks: ShowHeld,
    lock::Waits => waits: ShowWait,
    mail::Boxes => boxes: BoxesBox,
    mail::Inbox => messages: ShowReply,
    pipeline::Pipelines => pipelines: PipelinesPipeline,
    queue::List => tasks: ShowReply,
    queue::Queues => queues: QueuesQueue,
    schedule::List => schedules: ListSchedule,
    space::Waits => waits: WaitsWait,
    text::List => texts: ListText,
    topic::Groups => groups: GroupsGroup,
    topic::List => topics: ListTopic,
}

/// The rows on the first pages of a list, as [`list`] finds them.
pub async fn rows<V: Listing>(
    space: &Space,
    query: V,
    at: Option<&str>,
) -> Result<Vec<Whole<V::Row>>, Failure> {
    let rows = list(space, V::MACHINE, V::VERB, V::OF, query.json(), at).await?;
    rows.into_iter().map(|row| Ok(Whole::read(row)?)).collect()
}

/// The pages of a list, one after the other.
pub struct Pages<'a> {
    space: &'a Space,
    spec: &'static Spec,
    /// The member of the reply that holds the list.
    of: &'a str,
    /// The past index or time to query.
    at: Option<&'a str>,
    /// The next query; `None` after the last page.
    ask: Option<Value>,
    /// The index at which the last page was read.
    pub index: Value,
}

impl<'a> Pages<'a> {
    /// The list that this query returns for these fields.
    pub fn new(space: &'a Space, machine: &str, verb: &str, of: &'a str, mut fields: Value) -> Pages<'a> {
        fields["limit"] = PAGE.into();
        let spec = grammar::spec(machine, verb);
        Pages { space, spec, of, at: None, ask: Some(fields), index: Value::Null }
    }

    /// The same list at a past index or time.
    pub fn at(self, at: Option<&'a str>) -> Pages<'a> {
        Pages { at, ..self }
    }

    /// The next items; `None` after the last page.
    pub async fn next(&mut self) -> Result<Option<Vec<Value>>, Error> {
        let Some(mut ask) = self.ask.take() else { return Ok(None) };
        let call = self.space.request(self.spec.machine, self.spec.verb).body(ask.to_string()).at(self.at);
        let mut page: Value = parse(&call.send().await?)?;
        self.index = page["index"].take();
        if !page["next"].is_null() {
            // `before` pages backwards through a history.
            let backwards = self.spec.fields.iter().any(|field| field.name == "before");
            ask[if backwards { "before" } else { "after" }] = page["next"].take();
            self.ask = Some(ask);
        }
        Ok(Some(page[self.of].as_array_mut().map(std::mem::take).unwrap_or_default()))
    }

    /// All remaining items.
    pub async fn all(mut self) -> Result<Vec<Value>, Error> {
        let mut items = Vec::new();
        while let Some(more) = self.next().await? {
            items.extend(more);
        }
        Ok(items)
    }
}

/// The first pages of a list. It is empty if the credential may not read it.
pub async fn list(
    space: &Space,
    machine: &str,
    verb: &str,
    of: &str,
    fields: Value,
    at: Option<&str>,
) -> Result<Vec<Value>, Failure> {
    let (mut pages, mut items) = (Pages::new(space, machine, verb, of, fields).at(at), Vec::new());
    for _ in 0..PAGES {
        match pages.next().await {
            Ok(Some(more)) => items.extend(more),
            Ok(None) => break,
            Err(error) if error.is("denied") || error.is("unsupported") => break,
            Err(error) => return Err(error.into()),
        }
    }
    Ok(items)
}
