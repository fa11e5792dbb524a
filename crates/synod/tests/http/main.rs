//! The HTTP API, tested at the level of bytes: what is sent, and what must come back.
//!
//! Modules: `wire` (a raw client), `described` (answers match `/openapi.json`), `api` (a node with its HTTP server), `manners` (framing, limits, access checks), `plain` (the parser of small requests), `spellings` (wire formats that must not change), `waits`, `mail`, `first`, `events`, `subscribe`, `blobs`, `journals`, `tokens`.

mod api;
mod blobs;
mod described;
mod events;
mod first;
mod journals;
mod mail;
mod manners;
mod plain;
mod spellings;
mod subscribe;
mod tokens;
mod waits;
mod wire;
