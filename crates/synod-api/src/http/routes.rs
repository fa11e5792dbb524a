//! The routes, generated from the catalogue.
//!
//! ```text
//!   /v1/{space}/{machine}/{verb}   POST commands · GET or POST queries
//!   /v1/{space}/txn                POST, short for space/txn
//!   /v1/{space}/first              POST, several commands that wait: returns the first result
//!   /v1/{space}/blob/{blob}        PUT, GET, HEAD, a blob as raw bytes
//!   /v1/{space}/blob/{blob}/copies GET, the nodes that have its parts
//!   /v1/{space}/blob/upload/{n}    PATCH, HEAD, continues an upload
//!   /v1/{space}/events             GET, server-sent events
//!   /v1/{space}/topic/subscribe    GET, the messages of topics as server-sent events
//!   /v1/{space}/journal/subscribe  GET, the events of journals the same way
//!   /v1/{space}/queue/subscribe    GET, the output of a task the same way
//!   /dht/{table}/{verb}            POST commands · GET or POST queries of a hash table; /dht lists the tables
//!   /spaces                        GET, the spaces that the token may read; POST to /spaces/delete deletes one
//!   /copy                          GET, the files of the data directory, for `synod backup`
//!   /cluster                       GET, the members of the cluster; POST, changes them
//!   /console/…                     GET, POST, the web console
//!   /mcp                           GET, POST, DELETE, the MCP server
//!   /a2a/{space}/{queue}/          POST, an agent of A2A; GET, its card; without the queue, all cards
//!   /openapi.json /healthz /readyz /metrics /      GET
//! ```
//!
//! An unknown path is answered with the most similar ones.

use super::streams::subscribe::{FEEDS, Feed};
use super::wire::from_wire::unescaped;
use super::wire::problem::{No, Problem, invalid};
use hyper::Method;
use percent_encoding::percent_decode_str;
use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::LazyLock;
use synod_core::catalogue::{self, Class, Spec};
use synod_node::node::check_name;

/// The methods of read-only paths.
const READ: &str = "GET, HEAD";

/// The target of a request.
#[derive(Debug)]
pub enum Route<'p> {
    /// A command or a query of a space.
    Verb(Cow<'p, str>, &'static Spec),
    /// Several commands of a space, of which the first result is returned.
    First(Cow<'p, str>),
    /// The bytes of a blob.
    Blob(Cow<'p, str>, Cow<'p, str>),
    /// The nodes that have the parts of a blob.
    Copies(Cow<'p, str>, Cow<'p, str>),
    /// An unfinished upload.
    Upload(Cow<'p, str>, u64),
    /// The events of a space.
    Events(Cow<'p, str>),
    /// A subscription to the results of a query.
    Subscribe(Cow<'p, str>, &'static Feed),
    /// A request to a hash table.
    Table(OfTable<'p>),
    /// The catalogue as OpenAPI.
    OpenApi,
    /// Whether the process is alive.
    Health,
    /// Whether the node accepts requests.
    Ready,
    /// Metrics for Prometheus.
    Metrics,
    /// The MCP server.
    Mcp,
    /// A request of A2A to a queue of a space.
    Agent(Cow<'p, str>, Cow<'p, str>),
    /// The card of a queue of a space, or all its cards.
    Cards(Cow<'p, str>, Option<Cow<'p, str>>),
    /// The files of the data directory, for backups.
    Copy,
    /// The audit log.
    Audit,
    /// The members of the cluster.
    Cluster,
    /// The list of spaces.
    Spaces,
    /// Deletes a space.
    DeleteSpace,
    /// A file or a call of the web console.
    Console(&'p str),
    /// The start page.
    Home,
}

/// The name of a hash table and a verb; `None` for the list of tables.
pub type OfTable<'p> = Option<(&'p str, TableVerb)>;

/// A command or query of a hash table.
#[derive(Clone, Copy, Debug)]
pub enum TableVerb {
    /// A verb of `kv` for one key.
    Key(&'static Spec),
    /// `kv.list` in all shards.
    List(&'static Spec),
    /// `space.grant` or `space.revoke` in all shards.
    Rights(&'static Spec),
    Where,
    Show,
    Create,
    Drop,
}

impl TableVerb {
    pub fn is_query(self) -> bool {
        match self {
            Self::Key(spec) | Self::List(spec) | Self::Rights(spec) => spec.is_query(),
            Self::Where | Self::Show => true,
            Self::Create | Self::Drop => false,
        }
    }
}

/// The verbs of a hash table, with their names.
pub static TABLE_VERBS: LazyLock<Vec<(&str, TableVerb)>> = LazyLock::new(|| {
    use TableVerb::*;
    let of_spec = |spec: &'static Spec| match (spec.machine, spec.verb) {
        ("kv", "list") => Some(List(spec)),
        ("kv", _) if spec.fields.iter().any(|field| field.name == "key") => Some(Key(spec)),
        ("space", "grant" | "revoke") => Some(Rights(spec)),
        _ => None,
    };
    let own = [("where", Where), ("show", Show), ("create", Create), ("drop", Drop)];
    specs().filter_map(|spec| Some((spec.verb, of_spec(spec)?))).chain(own).collect()
});

/// Every command and query of the API, by `machine/verb`. Commands that only the node itself issues have no route.
static VERBS: LazyLock<HashMap<String, &'static Spec>> = LazyLock::new(|| {
    let mut verbs: HashMap<String, &'static Spec> =
        specs().map(|spec| (format!("{}/{}", spec.machine, spec.verb), spec)).collect();
    verbs.extend(catalogue::find("space", "txn").map(|spec| ("txn".to_string(), spec)));
    verbs
});

/// The commands and queries with their paths below a space.
pub fn verbs() -> impl Iterator<Item = (&'static str, &'static Spec)> {
    VERBS.iter().map(|(path, spec)| (path.as_str(), *spec))
}

/// Every command and query of the API.
pub fn specs() -> impl Iterator<Item = &'static Spec> {
    static SPECS: LazyLock<Vec<&Spec>> = LazyLock::new(|| {
        let all = catalogue::commands().chain(catalogue::queries());
        all.filter(|spec| spec.is_public()).collect()
    });
    SPECS.iter().copied()
}

/// Finds the route for a method and path.
pub fn find<'p>(method: &Method, path: &'p str) -> Result<Route<'p>, No> {
    let (methods, route) = match path {
        "/" | "/console" => (READ, Route::Home),
        "/openapi.json" => (READ, Route::OpenApi),
        "/healthz" => (READ, Route::Health),
        "/readyz" => (READ, Route::Ready),
        "/metrics" => (READ, Route::Metrics),
        "/copy" => (READ, Route::Copy),
        "/audit" => (READ, Route::Audit),
        "/cluster" => ("GET, HEAD, POST", Route::Cluster),
        "/spaces" => (READ, Route::Spaces),
        "/spaces/delete" => ("POST", Route::DeleteSpace),
        "/dht" | "/dht/" => ("GET, HEAD, POST", Route::Table(None)),
        "/mcp" => ("POST, GET, DELETE", Route::Mcp),
        _ => match path.strip_prefix("/console/") {
            Some(name) => ("GET, HEAD, POST", Route::Console(name)),
            None if path.starts_with("/a2a/") => of_agent(method, path)?,
            None if path.starts_with("/dht/") => of_table(path)?,
            None => of_space(path)?,
        },
    };
    if methods
        .as_bytes()
        .split(|byte| *byte == b',')
        .any(|taken| taken.trim_ascii() == method.as_str().as_bytes())
    {
        return Ok(route);
    }
    let first = methods.split(',').next().unwrap_or(methods);
    let detail = format!("{} does not support {}; use {first}", shown(path), shown(method.as_str()));
    Err(Problem::new(405, "unsupported", detail).allow(methods))
}

/// Finds the route within a space and its allowed methods.
fn of_space(path: &str) -> Result<(&'static str, Route<'_>), No> {
    let within = path.strip_prefix("/v1/").and_then(|rest| rest.split_once('/'));
    let (space, verb) = within.ok_or_else(|| nowhere(path, None))?;
    let verb = verb.strip_suffix('/').unwrap_or(verb);
    if verb == "events" {
        return Ok((READ, Route::Events(named(space)?)));
    }
    if verb == "first" {
        return Ok(("POST", Route::First(named(space)?)));
    }
    if let Some(feed) = FEEDS.iter().find(|feed| feed.path == verb) {
        return Ok((READ, Route::Subscribe(named(space)?, feed)));
    }
    if let Some(blob) = verb.strip_prefix("blob/").filter(|blob| names_blob(blob)) {
        let decoded = |blob| percent_decode_str(blob).decode_utf8_lossy();
        return Ok(match blob.strip_suffix("/copies") {
            Some(blob) => (READ, Route::Copies(named(space)?, decoded(blob))),
            None => ("GET, HEAD, PUT", Route::Blob(named(space)?, decoded(blob))),
        });
    }
    if let Some(upload) = verb.strip_prefix("blob/upload/").and_then(|upload| upload.parse().ok()) {
        return Ok(("PATCH, HEAD", Route::Upload(named(space)?, upload)));
    }
    let spec = *VERBS.get(verb).ok_or_else(|| nowhere(path, Some(verb)))?;
    let methods = if spec.class == Class::Query { "GET, HEAD, POST" } else { "POST" };
    Ok((methods, Route::Verb(named(space)?, spec)))
}

/// Finds the route below `/dht/`.
fn of_table(path: &str) -> Result<(&'static str, Route<'_>), No> {
    let (table, name) = path["/dht/".len()..].trim_end_matches('/').split_once('/').unwrap_or_default();
    let Some((_, verb)) = TABLE_VERBS.iter().find(|(known, _)| *known == name) else {
        let names: Vec<&str> = TABLE_VERBS.iter().map(|(name, _)| *name).collect();
        let detail =
            format!("no route {}; use /dht/TABLE/VERB with one of {}", shown(path), names.join(", "));
        return Err(Problem::of("not_found", detail));
    };
    Ok((if verb.is_query() { "GET, HEAD, POST" } else { "POST" }, Route::Table(Some((table, *verb)))))
}

/// Finds the route below `/a2a/`. A proxy may have decoded the slash in the name of a queue.
fn of_agent<'p>(method: &Method, path: &'p str) -> Result<(&'static str, Route<'p>), No> {
    let rest = &path["/a2a/".len()..];
    let (space, rest) = rest.split_once('/').unwrap_or((rest, ""));
    let of_card =
        [synod_a2a::card::PATH, ".well-known/agent.json"].iter().find_map(|card| rest.strip_suffix(card));
    let queue = of_card.unwrap_or(rest);
    let queue = percent_decode_str(queue.strip_suffix('/').unwrap_or(queue)).decode_utf8_lossy();
    Ok(match (queue.is_empty(), of_card) {
        (true, None) => (READ, Route::Cards(named(space)?, None)),
        (true, Some(_)) => {
            let detail = "a space is no agent; give the address of a queue, with a slash at its end";
            return Err(Problem::of("not_found", detail));
        }
        (false, None) if method == Method::POST => ("POST", Route::Agent(named(space)?, queue)),
        (false, None) => ("POST, GET, HEAD", Route::Cards(named(space)?, Some(queue))),
        (false, Some(_)) => (READ, Route::Cards(named(space)?, Some(queue))),
    })
}

/// Whether a path segment after `blob/` is a blob's name and not a command: commands contain no colon and are short.
fn names_blob(word: &str) -> bool {
    word == "-" || word.contains(':') || word.contains("%3A") || word.contains("%3a") || word.len() >= 64
}

fn named(space: &str) -> Result<Cow<'_, str>, No> {
    let name = unescaped(space)
        .ok_or_else(|| invalid("the space name is not valid UTF-8; percent-encode it as UTF-8"))?;
    if check_name(&name).is_err() {
        return Err(invalid(
            "invalid space name: 1 to 64 of a-z, 0-9, `-`, `_` and `.` are allowed, starting with a letter or digit; use for example `default`",
        ));
    }
    Ok(name)
}

/// The error for an unknown path, with the most similar ones.
#[cold]
fn nowhere(path: &str, verb: Option<&str>) -> No {
    let near = verb.map(near).unwrap_or_default();
    let next = if near.is_empty() {
        "see /openapi.json".to_string()
    } else {
        format!("did you mean {}?", near.join(" or "))
    };
    Problem::of("not_found", format!("no route {}; {next}", shown(path)))
}

/// Up to three names that are similar to `verb`, most similar first.
fn near(verb: &str) -> Vec<&'static str> {
    if verb.len() > 64 {
        return Vec::new();
    }
    let mut near: Vec<(usize, &'static str)> = VERBS
        .keys()
        .filter_map(|known| {
            let far = distance(verb, known);
            let within =
                far <= 2 || (far <= 8 && known.split_once('/').is_some_and(|(_, v)| v == last(verb)));
            within.then_some((far, known.as_str()))
        })
        .collect();
    near.sort_unstable();
    near.truncate(3);
    near.into_iter().map(|(_, known)| known).collect()
}

fn last(verb: &str) -> &str {
    verb.rsplit('/').next().unwrap_or(verb)
}

/// The Levenshtein distance.
fn distance(a: &str, b: &str) -> usize {
    let b: Vec<char> = b.chars().collect();
    let mut row: Vec<usize> = (0..=b.len()).collect();
    for (i, x) in a.chars().enumerate() {
        let mut corner = std::mem::replace(&mut row[0], i + 1);
        for (j, y) in b.iter().enumerate() {
            let swapped = corner + (x != *y) as usize;
            corner = row[j + 1];
            row[j + 1] = swapped.min(row[j] + 1).min(corner + 1);
        }
    }
    row[b.len()]
}

/// A shortened text from the caller, for error messages.
fn shown(text: &str) -> String {
    let short: String = text.chars().filter(|c| !c.is_control()).take(80).collect();
    if short.len() < text.len() { format!("`{short}…`") } else { format!("`{short}`") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spec_has_its_route_and_takes_its_method() {
        for spec in specs() {
            let path = format!("/v1/default/{}/{}", spec.machine, spec.verb);
            for (method, fits) in [
                (Method::POST, true),
                (Method::GET, spec.is_query()),
                (Method::HEAD, spec.is_query()),
                (Method::PUT, false),
            ] {
                match find(&method, &path) {
                    Ok(Route::Verb(space, found)) => {
                        assert!(fits, "{method} {path}");
                        assert_eq!((&*space, found.name()), ("default", spec.name()));
                    }
                    Ok(other) => panic!("{path} leads to {other:?}"),
                    Err(no) => assert!(!fits, "{method} {path}: {}", no.json()),
                }
            }
        }
    }

    #[test]
    fn unknown_paths_are_answered_with_similar_ones() {
        for (path, says) in [
            ("/v1/default/queue/psh", "did you mean queue/push"),
            ("/v1/default/queu/push", "did you mean queue/push"),
            ("/v1/default/kv/finish", "did you mean queue/finish"),
            ("/v1/default/space/pulse", "/openapi.json"),
            ("/v1/default", "/openapi.json"),
            ("/v2", "/openapi.json"),
        ] {
            let no = find(&Method::POST, path).unwrap_err().json();
            assert!(no.contains(says), "{path}: {no}");
            assert!(no.contains("\"status\":404"), "{no}");
        }
    }

    #[test]
    fn space_names_are_checked() {
        assert!(
            matches!(find(&Method::POST, "/v1/my%2Drepo/txn"), Ok(Route::Verb(space, _)) if space == "my-repo")
        );
        for bad in ["/v1/%FF/txn", "/v1//txn", "/v1/a%2Fb/txn", "/v1/a%00/txn", "/v1/../txn", "/v1/A/txn"] {
            assert!(find(&Method::POST, bad).is_err(), "{bad}");
        }
    }
}
