//! A program's output as the result of its work.
//!
//! JSON is handed in as it was printed, other text as a JSON string, and empty output as null.
//! Output that is too long for a payload, or not text, is stored as a blob, and its name is handed in: `"blob:blake3:…"`.

use serde_json::Value;
use synod_client::verbs::space::Settings;
use synod_client::{About, Agent, Error};
use synod_core::json::typed;

/// The longest payload that every space accepts, in bytes: the minimum of `body_max_bytes`.
const ALWAYS_MAX: usize = 1_024;
/// The longest payload if the node does not report the setting, in bytes: the default of `body_max_bytes`.
const BODY_MAX: usize = 1 << 20;
/// Bytes of outputs in one request: half of what a node accepts.
const REQUEST_MAX: usize = 8 << 20;

/// One output as JSON text; `None` when it is not text.
pub fn json(printed: &[u8]) -> Option<String> {
    let text = std::str::from_utf8(printed).ok()?;
    Some(match text.trim() {
        "" => "null".to_owned(),
        trimmed => match typed(trimmed) {
            Ok(json) => json.to_owned(),
            Err(_) => Value::from(text.trim_end_matches('\n')).to_string(),
        },
    })
}

/// The lines that are not empty.
fn lines(printed: &[u8]) -> impl Iterator<Item = &[u8]> {
    let lines = printed.split(|byte| *byte == b'\n').map(|line| line.strip_suffix(b"\r").unwrap_or(line));
    lines.filter(|line| !line.trim_ascii().is_empty())
}

/// The whole output as one JSON text.
pub async fn one(agent: &Agent, printed: &[u8]) -> Result<String, Error> {
    body(agent, printed, body_max(agent, printed.len()).await).await
}

/// The output as a list, with one item for each line that is not empty.
pub async fn each_line(agent: &Agent, printed: &[u8]) -> Result<String, Error> {
    let max = body_max(agent, printed.len()).await;
    let (mut outputs, mut room) = (String::from("["), REQUEST_MAX);
    for line in lines(printed) {
        let body = body(agent, line, max.min(room.max(ALWAYS_MAX))).await?;
        room = room.saturating_sub(body.len());
        outputs.push_str(if outputs.len() > 1 { ",{\"body\":" } else { "{\"body\":" });
        outputs.push_str(&body);
        outputs.push('}');
    }
    outputs.push(']');
    Ok(outputs)
}

/// One output as JSON text of at most `max` bytes; a longer one is stored as a blob.
async fn body(agent: &Agent, printed: &[u8], max: usize) -> Result<String, Error> {
    let json = json(printed);
    let media_type = match &json {
        Some(json) if json.len() <= max => return Ok(json.clone()),
        Some(json) if !json.starts_with('"') => "application/json",
        Some(_) => "text/plain",
        None => "application/octet-stream",
    };
    let about = About { media_type: Some(media_type.to_owned()), ..About::default() };
    Ok(Value::from(agent.blob().put_bytes(printed, &about).await?.mention()).to_string())
}

/// The longest payload in bytes. The node is queried only if the output may be too long.
async fn body_max(agent: &Agent, printed: usize) -> usize {
    if printed * 2 < ALWAYS_MAX {
        return ALWAYS_MAX;
    }
    let settings = agent.send(&Settings {}).await.unwrap_or_default().settings;
    settings.iter().find(|row| row.name == "body_max_bytes").map_or(BODY_MAX, |row| row.value as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_printed_becomes_the_result() {
        for (printed, expected) in [
            ("", "null"),
            ("{\"a\": 1.10}\n", "{\"a\": 1.10}"),
            ("hello\nworld\n", r#""hello\nworld""#),
            ("12345678901234567890123\n", "12345678901234567890123"),
            ("56e9273", r#""56e9273""#),
        ] {
            assert_eq!(json(printed.as_bytes()).unwrap(), expected);
        }
        assert_eq!(json(&[0xff, b'a']), None);
    }

    #[test]
    fn each_line_is_an_output() {
        assert_eq!(lines(b"").count(), 0);
        let found: Vec<_> = lines(b"{\"a\":1}\n\nsome words\r\n7").collect();
        assert_eq!(found, [&b"{\"a\":1}"[..], b"some words", b"7"]);
    }
}
