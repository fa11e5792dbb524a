//! The command line from outside: the real binary, a real node, nothing else.

#[path = "../common/mod.rs"]
mod common;
mod house;

mod aggregate;
mod any_language;
mod backup;
mod bids;
mod chaos;
mod damage;
mod decisions;
mod docs;
mod editor;
mod everyday;
mod first_hour;
mod fleet;
mod follow;
mod forgotten;
mod history;
mod hooks;
mod keep;
mod land;
mod leads;
mod locks;
mod memory;
mod mistakes;
mod moving;
mod pauses;
mod people;
mod pipelines;
mod race;
mod reach;
mod redact;
mod rights;
mod sandbox;
mod schedules;
mod sdk;
mod setup;
mod stays;
mod streams;
mod terminal;
mod text;
mod tokens;
mod turn_tokens;
mod votes;
mod work;
