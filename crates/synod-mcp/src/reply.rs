//! The result of a tool: structured data and a short text, together at most 4 KiB.
//!
//! Some clients give their model only the text, and others only the data. So the data repeats the text in the field `_text`, which does not count towards the limit.
//! A reply that is too long is rendered again with less room for others' text until it fits.
//! `more` is the address of the rest; the tool `why` and a resource read return it.

use rmcp::model::{CallToolResult, ContentBlock};
use serde_json::{Map, Value};

/// The longest result of a tool, in bytes of JSON.
pub const REPLY_MAX: usize = 4096;
/// Room for the frame of a result and for added lines, such as a notice about mail.
const FRAME: usize = 600;

/// A tool's answer.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reply {
    /// The structured result; matches the tool's output schema.
    pub data: Map<String, Value>,
    /// The text for people and models.
    pub text: String,
}

impl Reply {
    /// A reply with this text.
    pub fn new(text: impl Into<String>) -> Reply {
        Reply { data: Map::new(), text: text.into() }
    }

    /// Adds a field.
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Reply {
        self.data.insert(name.into(), value.into());
        self
    }

    /// Adds a field if there is a value.
    pub fn maybe(self, name: &str, value: Option<impl Into<Value>>) -> Reply {
        match value {
            Some(value) => self.with(name, value),
            None => self,
        }
    }

    /// Adds a line to the text if there is one.
    pub fn note(&mut self, line: Option<impl AsRef<str>>) {
        if let Some(line) = line {
            self.text = format!("{}\n{}", self.text, line.as_ref());
        }
    }

    /// Whether it still fits with this text.
    pub fn has_room(&self, text: &str) -> bool {
        self.size() + Value::from(text).to_string().len() <= REPLY_MAX
    }

    /// Its length as JSON.
    fn size(&self) -> usize {
        let text = serde_json::to_string(&self.text).map_or(0, |text| text.len());
        text + serde_json::to_string(&self.data).map_or(0, |data| data.len()) + FRAME
    }

    /// Renders a reply that fits: `make` gets the room for others' text in bytes, and is called again with less room if the reply is too long.
    pub fn fit(make: impl Fn(usize) -> Reply) -> Reply {
        let mut room = REPLY_MAX;
        loop {
            let reply = make(room);
            if reply.size() <= REPLY_MAX || room < 8 {
                return reply;
            }
            room = room * 2 / 3;
        }
    }

    /// As a result of the protocol.
    pub fn result(self) -> CallToolResult {
        let mut result = CallToolResult::success(vec![ContentBlock::text(&self.text)]);
        let text = ("_text".to_owned(), self.text.into());
        result.structured_content = Some(std::iter::once(text).chain(self.data).collect());
        result
    }
}

/// The rows of a list that fit into a reply.
#[derive(Debug, Default)]
pub struct Rows {
    /// Rows for the structured result.
    pub values: Vec<Value>,
    /// Lines for the text, in the same order.
    pub lines: Vec<String>,
}

impl Rows {
    /// Takes rows until `room` bytes are used: the first row always, cut if it is too long; the others only whole.
    ///
    /// `render` makes a row for the result and lines for the text; it gets the number of bytes that others' text may have.
    pub fn that_fit<R>(
        list: impl IntoIterator<Item = R>,
        room: usize,
        render: impl Fn(R, usize) -> (Value, String),
    ) -> Rows {
        let (mut rows, mut left) = (Rows::default(), room);
        for row in list {
            let is_first = rows.values.is_empty();
            // Text is in the reply twice: in the result and in the lines.
            let (value, line) = render(row, if is_first { room / 2 } else { usize::MAX });
            let size = value.to_string().len() + line.len();
            if size > left && !is_first {
                break;
            }
            left = left.saturating_sub(size);
            rows.values.push(value);
            rows.lines.push(line);
        }
        rows
    }

    /// The lines below a heading.
    pub fn below(&self, head: String) -> String {
        [&[head], &self.lines[..]].concat().join("\n")
    }

    /// The last row that fitted; `None` if all rows did.
    pub fn cut_after<'r, R>(&self, found: &'r [R]) -> Option<&'r R> {
        (self.values.len() < found.len()).then(|| &found[self.values.len() - 1])
    }

    /// The cursor of the next page: the field `place` of the last row that fitted, or `node`, the node's own cursor, if all rows fitted.
    pub fn next<'v>(&self, found: &'v [Value], place: &str, node: &'v Value) -> &'v Value {
        self.cut_after(found).map_or(node, |row| &row[place])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::quote::short;

    #[test]
    fn a_reply_fits_however_long_the_text_is() {
        for text in ["x".repeat(100_000), "\"\n\u{1}".repeat(10_000), "é".repeat(3_000)] {
            let reply = Reply::fit(|room| Reply::new(short(&text, room)).with("text", short(&text, room)));
            let mut wire = serde_json::to_value(reply.clone().result()).unwrap();
            assert_eq!(wire["structuredContent"]["_text"].take(), reply.text);
            let wire = wire.to_string();
            assert!(wire.len() <= REPLY_MAX, "{}", wire.len());
            assert!(reply.text.len() > 200, "no more is cut off than has to be: {}", reply.text.len());
        }
    }
}
