//! Parts: checked on entry, and mapped to the JSON that workers read and return.
//!
//! | a worker's value | parts |
//! |---|---|
//! | a text | one text part |
//! | `{"parts": […]}` with valid parts and nothing else, or a whole message | these parts |
//! | any other JSON | one data part |

use crate::error::RpcError;
use crate::fields::{Fields, ITEMS_MAX, wrong};
use crate::wire::{self, Json, Part, WRAPPED};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use synod_values::json::Shape;

/// The deepest nesting of data. Clients that use Protocol Buffers cannot read much more.
const DEPTH_MAX: usize = 24;
/// Marks a text that repeats another part, for clients that read only text.
const COPY: &str = "synod/copy";
/// The longest file whose content is in such a text, in bytes.
const COPIED_MAX: usize = 64 << 10;
/// The members that a part, its file in 0.3, and a message can have.
const OF_PART: [&str; 9] =
    ["text", "raw", "url", "data", "filename", "mediaType", "metadata", "kind", "file"];
const OF_FILE: [&str; 4] = ["bytes", "uri", "name", "mimeType"];
const OF_MESSAGE: [&str; 10] = [
    "parts",
    "messageId",
    "role",
    "contextId",
    "taskId",
    "kind",
    "metadata",
    "requestMetadata",
    "extensions",
    "referenceTaskIds",
];

fn shallow(json: &RawValue) -> Result<Json, RpcError> {
    let deep = || RpcError::params(format!("data is nested deeper than {DEPTH_MAX} levels; send it as text"));
    (Shape::of(json.get()).depth <= DEPTH_MAX).then(|| json.to_owned()).ok_or_else(deep)
}

/// The member `metadata`.
pub(crate) fn metadata(of: &Fields<'_>) -> Result<Option<Json>, RpcError> {
    match of.raw("metadata") {
        Some(raw) if !raw.get().starts_with('{') => Err(wrong("metadata", "an object")),
        raw => raw.map(shallow).transpose(),
    }
}

/// Whether a media type is among these, which may have `*`.
pub(crate) fn is_among(media_type: &str, modes: &[String]) -> bool {
    let essence = |it: &str| it.split(';').next().unwrap_or_default().trim().to_lowercase();
    let own = essence(media_type);
    // Examples of 0.3 write `text` for `text/*`.
    let covers = |mode: &str| mode == "*" || own == mode || own.split('/').next() == Some(mode);
    modes.iter().any(|mode| covers(essence(mode).trim_end_matches("/*")))
}

impl Part {
    pub fn text(text: impl Into<String>) -> Part {
        Part { text: Some(text.into()), ..Part::default() }
    }

    pub fn data(data: Json) -> Part {
        Part { data: Some(data), ..Part::default() }
    }

    /// A part of either version, with only the members of 1.0.
    pub fn read(sent: &RawValue) -> Result<Part, RpcError> {
        let part = Part::read_any(sent)?;
        part.data.as_deref().map(shallow).transpose()?;
        Ok(part)
    }

    /// The same with data of any depth.
    pub fn read_any(sent: &RawValue) -> Result<Part, RpcError> {
        let one = || RpcError::params("a part must have exactly one of a text, bytes, a URL and data");
        let sent = Fields::of(sent).ok_or_else(one)?;
        let file = sent.object("file")?;
        let either = |one, old| Ok::<_, RpcError>(sent.text(one)?.or(file.text(old)?));
        let mut part = Part {
            text: sent.get("text", "a text")?,
            raw: either("raw", "bytes")?,
            url: either("url", "uri")?,
            data: sent.raw("data").map(ToOwned::to_owned),
            filename: either("filename", "name")?,
            media_type: either("mediaType", "mimeType")?,
            metadata: metadata(&sent)?,
            ..Part::default()
        };
        // Next to other content, an empty file and null are members that a client has not set.
        match [&part.text, &part.raw, &part.url].into_iter().flatten().count() + part.data.iter().count() {
            1 => {}
            0 if sent.raw("raw").or(file.raw("bytes")).is_some() => part.raw = Some(String::new()),
            0 if sent.any("data").is_some() => part.data = Some(Json::default()),
            _ => return Err(one()),
        }
        if part.raw.is_some() && part.bytes().is_none() {
            return Err(RpcError::params("the bytes of a part must be base64"));
        }
        Ok(part.unwrapped().unwrap_or(part))
    }

    pub fn is_marked(&self, flag: &str) -> bool {
        self.metadata
            .as_deref()
            .and_then(Fields::of)
            .is_some_and(|it| matches!(it.flag(flag), Ok(Some(true))))
    }

    fn unwrapped(&self) -> Option<Part> {
        let data = Fields::of(self.data.as_deref().filter(|_| self.is_marked(WRAPPED))?)?;
        let value = data.any("value").filter(|_| data.has_only(&["value"]))?;
        let marked = Fields::of(self.metadata.as_deref()?)?;
        let rest: BTreeMap<_, _> = marked.iter().filter(|(name, _)| *name != WRAPPED).collect();
        Some(Part { metadata: (!rest.is_empty()).then(|| wire::json(&rest)), ..Part::data(value.to_owned()) })
    }

    fn bytes(&self) -> Option<Vec<u8>> {
        let raw = self.raw.as_ref()?.trim_end_matches('=');
        STANDARD_NO_PAD.decode(raw).or_else(|_| URL_SAFE_NO_PAD.decode(raw)).ok()
    }

    pub fn is_file(&self) -> bool {
        self.raw.is_some() || self.url.is_some()
    }

    pub fn is_copy(&self) -> bool {
        self.is_marked(COPY)
    }

    /// Its text, if it has nothing else.
    pub fn plain(&mut self) -> Option<&mut String> {
        self.text
            .as_mut()
            .filter(|_| self.metadata.is_none() && self.filename.is_none() && self.media_type.is_none())
    }

    /// Its media type, or else the usual one for its content.
    pub fn mode(&self) -> &str {
        match self {
            Part { media_type: Some(own), .. } => own,
            Part { text: Some(_), .. } => "text/plain",
            Part { data: Some(_), .. } => "application/json",
            _ => "application/octet-stream",
        }
    }

    /// Its content for a model that reads only text.
    pub fn in_words(&self) -> String {
        let name = self.filename.as_ref().map_or("File".into(), |name| format!("File {name}"));
        match (self, self.mode()) {
            (Part { text: Some(text), .. }, _) => text.clone(),
            (Part { data: Some(data), .. }, _) => data.get().into(),
            (Part { url: Some(url), .. }, mode) => format!("{name} ({mode}): {url}"),
            (_, mode) => {
                let bytes = self.bytes().unwrap_or_default();
                let is_shown =
                    bytes.len() <= COPIED_MAX && (mode.starts_with("text/") || mode.ends_with("json"));
                let content =
                    str::from_utf8(&bytes).ok().filter(|_| is_shown).map(|text| format!(":\n{text}"));
                format!("{name} ({mode}, {} bytes){}", bytes.len(), content.unwrap_or_default())
            }
        }
    }

    /// The same as a part, which is marked as a repetition.
    pub fn copy(&self) -> Part {
        Part { metadata: Some(wire::member(COPY, true)), ..Part::text(self.in_words()) }
    }
}

/// The member `parts`.
pub(crate) fn read(of: &Fields<'_>) -> Result<Vec<Part>, RpcError> {
    let list: Vec<&RawValue> = of.items("parts").take(ITEMS_MAX + 1).collect();
    if !(1..=ITEMS_MAX).contains(&list.len()) {
        return Err(RpcError::params(format!("`parts` must be a list of 1 to {ITEMS_MAX} parts")));
    }
    list.into_iter().map(Part::read).collect()
}

/// The parts that a value stands for, if nothing of it is lost in them.
fn meant(value: &RawValue) -> Option<Vec<Part>> {
    let is_message =
        |it: &Fields<'_>| it.raw("messageId").and(it.raw("role")).is_some() && it.has_only(&OF_MESSAGE);
    let value = Fields::of(value).filter(|it| it.has_only(&["parts"]) || is_message(it))?;
    let is_part = |part: Fields<'_>| {
        part.has_only(&OF_PART)
            && part.object("file").is_ok_and(|file| file.has_only(&OF_FILE))
            && matches!(part.get("kind", ""), Ok(None | Some("text" | "data" | "file")))
    };
    read(&value).ok().filter(|_| value.items("parts").all(|part| Fields::of(part).is_some_and(is_part)))
}

/// The parts for a value of a worker.
pub(crate) fn of(value: &RawValue) -> Vec<Part> {
    let as_text = |_| Part { media_type: Some("application/json".into()), ..Part::text(value.get()) };
    match serde_json::from_str::<Option<String>>(value.get()) {
        Ok(text) => text.into_iter().map(Part::text).collect(),
        Err(_) => meant(value).unwrap_or_else(|| vec![shallow(value).map_or_else(as_text, Part::data)]),
    }
}

/// The same for a message, which needs a part.
pub(crate) fn at_least_one(value: &RawValue) -> Vec<Part> {
    Some(of(value)).filter(|parts| !parts.is_empty()).unwrap_or_else(|| vec![Part::text("")])
}

/// The value for a worker: the text of text parts, the data of a single data part, or else the parts.
pub(crate) fn value_of(parts: &[Part], between: &str) -> Json {
    match (parts, parts.iter().map(|part| part.text.as_deref()).collect::<Option<Vec<_>>>()) {
        ([], _) => Json::default(),
        (_, Some(texts)) => wire::json(&texts.join(between)),
        ([Part { data: Some(data), .. }], _) => data.clone(),
        _ => wire::member("parts", parts),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_survives_the_way_through_parts() {
        for value in [
            "null",
            r#""""#,
            r#"{"b": [1.10, 1e999], "a": 123456789012345678901234567890}"#,
            r#"{"parts":[{"url":"u"},{"filename":"empty","raw":""}]}"#,
            r#"{"parts":["bolt"]}"#,
            r#"{"order":7,"parts":[{"url":"u"}]}"#,
            r#"{"parts":[{"sku":1,"url":"u"}]}"#,
            r#"{"parts":[{"kind":"bolt","text":"M8"}]}"#,
        ] {
            assert_eq!(value_of(&of(serde_json::from_str(value).unwrap()), "").get(), value);
        }
    }
}
