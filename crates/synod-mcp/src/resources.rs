//! Resources: reads by address that need no tool, and the rest of text that did not fit into a reply. [`PLACES`] lists them.
//!
//! A page has at most 4 KiB; `more` is the address of the next one. The tool `why` accepts these addresses, too.

use crate::error::ToolError;
use crate::member::{Boxed, Member, typed};
use crate::quote::{brief, cut, payload, quoted, rest, rows as list, text_of};
use crate::reply::{REPLY_MAX, Reply, Rows};
use rmcp::model::{Resource, ResourceTemplate};
use serde_json::{Map, Value, json};
use synod_client::percent::{decode, encode};
use synod_client::verbs::topic;
use synod_core::catalogue;
use synod_core::json::is_payload;
use synod_core::record::Kind;

/// Room for the content of a page; the rest is for the frame and for escaped quotes.
const PAGE: usize = REPLY_MAX - 1024;

/// One page of a resource.
#[derive(Clone, Debug, PartialEq)]
pub struct Page {
    /// The content.
    pub shows: Value,
    /// The address of the next page.
    pub more: Option<String>,
}

impl Page {
    /// As the text of a resource.
    pub fn text(&self) -> String {
        match &self.more {
            Some(more) => json!({"page": self.shows, "more": more}).to_string(),
            None => json!({ "page": self.shows }).to_string(),
        }
    }

    /// As the result of a tool.
    pub fn reply(&self, about: &str) -> Reply {
        let text = text_of(&self.shows);
        let then = self.more.as_ref().map(|more| format!("\n{}", rest(more)));
        Reply::new(format!("{}{}", quoted("others", &text), then.unwrap_or_default()))
            .with("about", about)
            .with("because", Vec::<Value>::new())
            .maybe("more", self.more.clone())
    }
}

/// A kind of address.
struct Place {
    /// The address after `synod://`; words in braces are fields of the query.
    path: &'static str,
    name: &'static str,
    about: &'static str,
    /// The query that answers it, `machine.verb`.
    query: &'static str,
    shows: Shows,
}

/// The part of a response that is shown.
enum Shows {
    /// A list, and the field that identifies a row.
    Rows(&'static str, &'static str),
    /// A complete payload; `*` is the field named by the last part of the address.
    Whole(&'static str),
    /// A payload of one row: the list, the field that equals the last part of the address, and the payload's field.
    Row(&'static str, &'static str, &'static str),
    /// The inputs of a step.
    Inputs,
}

const fn place(
    path: &'static str,
    name: &'static str,
    about: &'static str,
    query: &'static str,
    shows: Shows,
) -> Place {
    Place { path, name, about, query, shows }
}

/// All addresses.
#[rustfmt::skip]
const PLACES: [Place; 15] = [
    place("inbox", "inbox", "Your unread mail, without marking it as read", "mail.inbox", Shows::Rows("messages", "message")),
    place("board", "board", "All queues with their counts", "queue.queues", Shows::Rows("queues", "queue")),
    place("locks", "locks", "All locks with their holders", "lock.list", Shows::Rows("locks", "lock")),
    place("topics", "topics", "All topics", "topic.list", Shows::Rows("topics", "topic")),
    place("journals", "journals", "All journals", "journal.list", Shows::Rows("journals", "journal")),
    place("queue/{queue}", "queue", "The tasks of a queue; ?state=ready for those in one state", "queue.list", Shows::Rows("tasks", "task")),
    place("task/{task}/{part}", "task", "The complete body, progress, answer or result of a task", "queue.show", Shows::Whole("*")),
    place("mail/{message}/body", "mail", "A complete message", "mail.show", Shows::Whole("body")),
    place("key/{key}", "key", "The complete value of a shared key", "kv.get", Shows::Whole("value")),
    place("topic/{topic}/{from}", "message", "A complete message of a topic", "topic.read", Shows::Row("messages", "offset", "body")),
    place("group/{group}/{from}", "delivery", "A complete message of the topic that a group reads", "topic.read", Shows::Row("messages", "offset", "body")),
    place("journal/{journal}/{from}", "event", "A complete event of a journal", "journal.read", Shows::Row("events", "revision", "data")),
    place("step/{job}/{after}", "step", "The inputs of a pipeline step, starting with this one; the first is 0", "pipeline.inputs", Shows::Inputs),
    place("auction/{auction}/task", "ask", "The complete task of an auction", "auction.show", Shows::Whole("task")),
    place("auction/{auction}/result/{bid}", "result", "The complete result of an auction", "auction.show", Shows::Row("awards", "bid", "result")),
];

impl Place {
    fn uri(&self) -> String {
        format!("synod://{}", self.path)
    }

    fn is_fixed(&self) -> bool {
        !self.path.contains('{')
    }

    /// The value in an address for each word in braces; `None` if the address is of another kind.
    fn read(&self, path: &str) -> Option<Map<String, Value>> {
        let (mut own, mut given) = (self.path.split('/'), path.split('/'));
        let mut found = Map::new();
        loop {
            match (own.next(), given.next()) {
                (None, None) => return Some(found),
                (Some(own), Some(part)) => {
                    match own.strip_prefix('{').and_then(|own| own.strip_suffix('}')) {
                        Some(name) => drop(found.insert(name.into(), decode(part)?.into())),
                        None if own == part => {}
                        None => return None,
                    }
                }
                _ => return None,
            }
        }
    }
}

/// Resources with a fixed address.
pub fn fixed() -> Vec<Resource> {
    let fixed = PLACES.iter().filter(|place| place.is_fixed());
    let shown = |place: &Place| Resource::new(place.uri(), place.name).with_description(place.about);
    fixed.map(|place| shown(place).with_mime_type(JSON)).collect()
}

/// Resources with a name or number in their address.
pub fn templates() -> Vec<ResourceTemplate> {
    let named = PLACES.iter().filter(|place| !place.is_fixed());
    let shown = |place: &Place| ResourceTemplate::new(place.uri(), place.name).with_description(place.about);
    named.map(|place| shown(place).with_mime_type(JSON)).collect()
}

/// The media type of every page.
pub const JSON: &str = "application/json";

/// Reads a page. Boxed, so that it is compiled once and not for each tool that uses it.
pub fn read<'c>(member: &'c Member, uri: &'c str) -> Boxed<'c, Result<Page, ToolError>> {
    Box::pin(page(member, uri))
}

async fn page(member: &Member, uri: &str) -> Result<Page, ToolError> {
    let unknown = || {
        let shown = crate::quote::short(uri, 80);
        ToolError::new(
            "not_found",
            format!("there is no resource `{shown}`; read synod://board, or call why {{\"about\":\"me\"}}"),
        )
    };
    let rest = uri.strip_prefix("synod://").ok_or_else(unknown)?;
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let from = |name: &str| {
        let mut pairs = query.split('&').filter_map(|pair| pair.split_once('='));
        pairs.find(|(key, _)| *key == name).map(|(_, value)| value)
    };
    let found = PLACES.iter().find_map(|place| Some((place, place.read(path)?)));
    let (place, mut words) = found.ok_or_else(unknown)?;
    for name in ["after", "state"] {
        words.extend(from(name).and_then(decode).map(|word| (name.to_owned(), word.into())));
    }
    match place.name {
        // An agent that has not joined has no mail.
        "inbox" => match member.name() {
            Some(me) => drop(words.insert("agent".into(), me.into())),
            None => return Ok(Page { shows: json!({"messages": []}), more: None }),
        },
        "delivery" => {
            let shown = member.ask("topic", "group", json!({"group": words["group"]})).await?;
            words.insert("topic".into(), typed::<topic::GroupReply>(shown)?.topic.into());
        }
        _ => {}
    }
    let (machine, verb) = place.query.split_once('.').unwrap_or_default();
    let most = if matches!(place.shows, Shows::Row(..)) { 1 } else { 50 };
    let answer = member.ask(machine, verb, asked(machine, verb, &words, most).ok_or_else(unknown)?).await?;
    let at = format!("synod://{path}");
    let last = path.rsplit('/').next().unwrap_or_default();
    let page = match place.shows {
        Shows::Rows(name, id) => return Ok(rows(&answer, name, id, &at)),
        Shows::Whole("*") => match last {
            "body" | "progress" | "answer" | "result" => whole(&answer, last, from("from"), &at),
            _ => None,
        },
        Shows::Whole(part) => whole(&answer, part, from("from"), &at),
        Shows::Row(name, id, part) => {
            let row = list(&answer, name).iter().find(|row| text_of(&row[id]) == last);
            row.and_then(|row| whole(row, part, from("from"), &at))
        }
        Shows::Inputs => {
            let number = |name: &str| words[name].as_str()?.parse().ok();
            step(
                &answer,
                number("job").ok_or_else(unknown)?,
                number("after").ok_or_else(unknown)?,
                from("from"),
            )
        }
    };
    page.ok_or_else(unknown)
}

/// The fields of a query for at most `most` rows, from the words of an address; `None` if a number is not valid.
fn asked(machine: &str, verb: &str, words: &Map<String, Value>, most: u64) -> Option<Value> {
    let mut asked = json!({});
    for field in catalogue::find(machine, verb)?.fields {
        match (words.get(field.name).and_then(Value::as_str), field.name) {
            (Some(word), _) if matches!(field.kind, Kind::Number) => {
                asked[field.name] = word.parse::<u64>().ok()?.into();
            }
            (Some(word), _) => asked[field.name] = word.into(),
            (None, "limit" | "max") => asked[field.name] = most.into(),
            (None, _) => {}
        }
    }
    Some(asked)
}

/// As many inputs of a step as fit, starting with the `nth`; or a slice of one that is too long. `None` if there is no such input.
fn step(page: &Value, job: u64, nth: u64, from: Option<&str>) -> Option<Page> {
    let inputs = page["inputs"].as_array()?;
    let place = |nth: u64| format!("synod://step/{job}/{nth}");
    let (mut shown, mut used) = (Vec::new(), 0);
    for input in inputs.iter().filter(|_| from.is_none()) {
        let row = json!({"stage": input["stage"], "input": payload(input, "body").map(|body| body.value)});
        used += row.to_string().len() + 1;
        if used > PAGE / 2 {
            break;
        }
        shown.push(row);
    }
    let next = |behind: u64| {
        let goes_on = behind < inputs.len() as u64 || !page["next"].is_null();
        goes_on.then(|| place(nth + behind))
    };
    if shown.is_empty() {
        let mut page = whole(inputs.first()?, "body", from, &place(nth))?;
        page.more = page.more.or_else(|| next(1));
        return Some(page);
    }
    Some(Page { more: next(shown.len() as u64), shows: json!({ "inputs": shown }) })
}

/// A slice of a payload; `None` if it is absent.
fn whole(shown: &Value, part: &str, from: Option<&str>, uri: &str) -> Option<Page> {
    Some(slice(&payload(shown, part)?.text, from, uri))
}

/// As many rows as fit, with long fields shortened.
pub(crate) fn rows(listed: &Value, name: &str, id: &str, uri: &str) -> Page {
    let found = list(listed, name);
    let rows = Rows::that_fit(found, PAGE, |row, _| (compact(row), String::new()));
    let more = after(uri, rows.next(found, id, &listed["next"]));
    Page { shows: json!({ name: rows.values }), more }
}

/// The address of the page after the row `last`; `None` for no row.
pub(crate) fn after(uri: &str, last: &Value) -> Option<String> {
    (!last.is_null()).then(|| format!("{uri}?after={}", encode(&text_of(last))))
}

/// A row without empty fields and with long ones shortened.
pub(crate) fn compact(row: &Value) -> Value {
    let Value::Object(fields) = row else { return row.clone() };
    // `NAME_json` is the text of the payload `NAME`, which is shown itself.
    let is_text = |name: &str| name.strip_suffix("_json").is_some_and(|name| fields.contains_key(name));
    let kept = fields.iter().filter(|(name, value)| {
        !value.is_null()
            && **value != json!(false)
            && **value != json!([])
            && **value != json!(0)
            && !is_text(name)
    });
    kept.map(|(name, value)| {
        let sent = payload(row, name)
            .filter(|_| is_payload(name, |name| fields.contains_key(name)))
            .map(|sent| sent.value);
        (name.clone(), brief(sent.as_ref().unwrap_or(value)))
    })
    .collect::<serde_json::Map<_, _>>()
    .into()
}

/// A slice of a long text, starting at the byte `from`.
fn slice(whole: &str, from: Option<&str>, uri: &str) -> Page {
    let from = from.and_then(|from| from.parse::<usize>().ok()).unwrap_or(0).min(whole.len());
    let from = (from..=whole.len()).find(|at| whole.is_char_boundary(*at)).unwrap_or(whole.len());
    // Escapes make the JSON longer than the text, so its length is checked.
    let mut room = PAGE / 2;
    let mut part = cut(&whole[from..], room);
    while serde_json::to_string(part).map_or(0, |text| text.len()) > PAGE && room > 8 {
        room = room * 2 / 3;
        part = cut(&whole[from..], room);
    }
    let end = from + part.len();
    Page { shows: part.into(), more: (end < whole.len()).then(|| format!("{uri}?from={end}")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_inputs_of_a_step_are_read_page_by_page() {
        let bodies: Vec<Value> = vec![json!("a"), json!({"b": 2}), json!("c".repeat(5_000)), json!("d")];
        let inputs: Vec<Value> =
            bodies.iter().map(|body| json!({"stage": "read", "ordinal": 0, "body": body})).collect();
        let (mut seen, mut at) = (Vec::new(), Some("synod://step/7/0".to_owned()));
        while let Some(uri) = at {
            let (path, from) =
                uri.split_once("?from=").map_or((&*uri, None), |(path, from)| (path, Some(from)));
            let nth: usize = path.rsplit('/').next().unwrap().parse().unwrap();
            let page = step(&json!({ "inputs": inputs[nth..] }), 7, nth as u64, from).unwrap();
            assert!(page.text().len() < REPLY_MAX, "{}", page.text().len());
            match page.shows.as_str() {
                Some(part) => seen.push(part.to_owned()),
                None => seen.extend(
                    page.shows["inputs"].as_array().unwrap().iter().map(|row| text_of(&row["input"])),
                ),
            }
            at = page.more;
        }
        assert_eq!(seen.concat(), bodies.iter().map(text_of).collect::<String>());
        assert_eq!(step(&json!({ "inputs": [] }), 7, 4, None), None);
    }

    #[test]
    fn a_long_text_is_read_in_slices() {
        let whole: String = (0..4_000).map(|n| if n % 7 == 0 { 'é' } else { '"' }).collect();
        let (mut got, mut at) = (String::new(), Some("synod://task/1/body?from=0".to_owned()));
        while let Some(uri) = at {
            let page = slice(&whole, uri.split_once("from=").map(|(_, from)| from), "synod://task/1/body");
            assert!(page.text().len() < REPLY_MAX, "{}", page.text().len());
            got.push_str(page.shows.as_str().unwrap());
            at = page.more;
        }
        assert_eq!(got, whole);
    }

    #[test]
    fn the_next_page_starts_after_the_last_row_that_fitted() {
        let listed = json!({"tasks": (1..=40).map(|n| json!({"task": n, "body": "x".repeat(150), "stuck": false})).collect::<Vec<_>>()});
        let page = rows(&listed, "tasks", "task", "synod://queue/q");
        let shown = page.shows["tasks"].as_array().unwrap();
        assert!(shown.len() > 5 && shown.len() < 40);
        assert_eq!(page.more.unwrap(), format!("synod://queue/q?after={}", shown.len()));
        assert!(shown[0].get("stuck").is_none());
    }
}
