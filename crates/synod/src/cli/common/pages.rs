//! Reads lists from the node page by page.

use super::exit::Failure;
use crate::cli::grammar;
use serde_json::Value;
use synod_client::{Error, Fault, Space};
use synod_core::catalogue::Spec;
use synod_core::json;

/// Items on a page: the most that the node returns.
const PAGE: u64 = 1_000;
/// Pages that are read at most for an overview.
const PAGES: usize = 5;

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
        let mut page = json::read(&call.send().await?)
            .map_err(|_| Error::from(Fault::Answer("the reply is not JSON".into())))?;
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
