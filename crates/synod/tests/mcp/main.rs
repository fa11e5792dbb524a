//! The MCP server from outside: official clients, raw messages, and killed processes.

#[path = "../node/bed.rs"]
#[allow(dead_code)]
mod bed;
#[path = "../common/mod.rs"]
mod common;
#[path = "../cli/house.rs"]
#[allow(dead_code)]
mod house;

mod calls;
mod clarity;
mod clients;
mod conformance;
mod deaths;
mod decide;
mod den;
mod denied;
mod errors;
mod files;
mod flow;
mod http;
mod kit;
mod land;
mod landing;
mod lines;
mod list;
mod many;
mod newcomer;
mod page;
mod silent;
mod text;
mod texts;
mod together;
mod tokens;
mod voice;
mod wire;
