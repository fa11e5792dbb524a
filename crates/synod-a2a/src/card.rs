//! The card of an exposed queue, and its address.

use crate::version::Version;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use synod_client::verbs::queue::ExposeReply;

/// The path of a card below the address of its agent.
pub const PATH: &str = ".well-known/agent-card.json";

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// The address of an agent. It ends with a slash, because clients resolve the path of the card against it.
pub fn address(base: &str, space: &str, queue: &str) -> String {
    format!("{base}/a2a/{space}/{}/", utf8_percent_encode(queue, ESCAPED))
}

/// The card for a client of this version. That for 0.3 has the members of both, because a client of 1.0 need not name its version here.
pub fn card(exposed: &ExposeReply, url: &str, version: Version, pushes: bool) -> Value {
    let ExposeReply { queue, name, description, tags, examples, input_modes, output_modes, .. } = exposed;
    let interface = |version: Version| json!({"url": url, "protocolBinding": "JSONRPC", "protocolVersion": version.name()});
    let tags = if tags.is_empty() { std::slice::from_ref(queue) } else { tags };
    let modes =
        |own: &[String]| if own.is_empty() { json!(["text/plain", "application/json"]) } else { json!(own) };
    let mut card = json!({
        "name": name,
        "description": description,
        "version": env!("CARGO_PKG_VERSION"),
        "supportedInterfaces": [interface(Version::One), interface(Version::Old)],
        "capabilities": {"streaming": true, "pushNotifications": pushes},
        "securitySchemes": {"bearer": {"httpAuthSecurityScheme": {"scheme": "Bearer"}}},
        "securityRequirements": [{"schemes": {"bearer": {}}}],
        "defaultInputModes": modes(input_modes),
        "defaultOutputModes": modes(output_modes),
        "skills": [{"id": queue, "name": name, "description": description, "tags": tags, "examples": examples}],
    });
    if version == Version::Old {
        (card["url"], card["protocolVersion"]) = (url.into(), "0.3.0".into());
        (card["preferredTransport"], card["security"]) = ("JSONRPC".into(), json!([{"bearer": []}]));
        card["securitySchemes"]["bearer"] = json!({"type": "http", "scheme": "Bearer"});
    }
    card
}
