//! The Rust SDK of Synod, a coordination node for multi-agent systems.
//!
//! ```text
//!   Synod ──space──▶ Space ──agent / join──▶ Agent        a node, a space on it, an agent in the space
//!                      │
//!                      ├─ queue() · kv() · lock() · mail() · topic() · …   each command as a method, with its usual arguments
//!                      ├─ send(&queue::Finish { … })       each command with all its fields: see [`verbs`]
//!                      ├─ call(machine, verb, json)        the same as JSON
//!                      ├─ dht(table)                       a hash table: the verbs of `kv` over many spaces
//!                      ├─ txn()                            several commands, all or nothing
//!                      ├─ aggregate(name)                  your own types over a journal: load, decide, append
//!                      └─ events()                         a stream of events that resumes after a lost connection
//! ```
//!
//! ```no_run
//! # async fn example() -> Result<(), synod_client::Error> {
//! use synod_client::{Claim, Synod};
//! let heron = Synod::find()?.space("default").agent("heron");
//! heron.queue().push("greetings", &serde_json::json!({"to": "wren"})).await?;
//! for task in heron.queue().claim("greetings", Claim::default()).await? {
//!     let lease = heron.queue().keep(task);
//!     lease.finish(&serde_json::json!("done")).await?;
//! }
//! # Ok(())
//! # }
//! ```
//!
//! # Structs may grow
//!
//! A later release may add fields to any struct of commands, replies or options.
//! Build them with `..Default::default()`, and match them with `..`.
//!
//! # Retries
//!
//! Every call is safe to retry, and the client retries it.
//! Each command carries a number that is used only once, so the node recognises a retry and returns the first result.
//! The client retries after lost connections, restarts of the node and overload, with growing pauses and random jitter.
//! A call that still has no answer after [`Options::patience`] fails with a [`Fault`].
//!
//! A [`Refusal`] is a no by rule and is never retried.
//! Its [`Refusal::code`] tells a program what to do.
//!
//! # Payloads
//!
//! The text of a payload is kept, although a `Value` turns `1.10` into `1.1` and refuses `56e9273`.
//! Where a value differs from the text that was sent, the reply has both, the text under `body_json` for a `body`.
//! [`Task::body_text`] and similar methods return the text; [`text_of`] does so for any reply.
//! To send a text byte for byte, wrap it: [`exact`]`("1.10")`.
//!
//! The SDK has no cache and no schemas for payloads, and it leaves all decisions to the node.

mod aggregate;
mod auction;
mod ballot;
mod blob;
mod call;
pub mod certificate;
mod doc;
mod election;
mod error;
mod events;
mod find;
pub mod git;
mod guard;
mod journal;
mod kv;
pub mod land;
mod lock;
mod mail;
mod options;
mod patience;
#[doc(hidden)]
pub mod percent;
mod pipeline;
mod queue;
mod random;
mod raw;
pub mod repository;
mod run;
mod schedule;
pub mod seat;
mod space;
mod step_keys;
mod subscription;
mod table;
mod text;
mod topic;
mod trust;
mod txn;
pub mod verbs;
mod wire;

pub use aggregate::{Aggregate, Aggregates, Decided, HeldState, Undecided};
pub use auction::{Asked, Attended, Award, Call as AuctionCall, Offer, Terms, Work};
pub use ballot::{Ask, Cast, Certified, Decision, Key, certify, check_certificate, key_file};
pub use blob::{About, Stored};
pub use call::{Call, names_task};
pub use doc::{DocCopy, DocFile, Rule, State, Synced, Turn as DocTurn};
pub use election::{Campaign, Lead, Leader, Term};
pub use error::{Error, Fault, Refusal};
pub use events::{Event, Events};
pub use find::{Options, Target, data_dir};
pub use guard::Guard;
pub use journal::{Appended, Expect, Follow, Loaded, NewEvent, Page, Places, Recorded, Which, append_fields};
pub use kv::Put;
pub use lock::{Acquire, Held, Lock};
pub use mail::{Letter, Message, Nacked, Requested, Sent};
pub use options::{Claim, Receive, Take};
pub use pipeline::{Job, Kept};
pub use queue::{Extended, Failed, Lease, Push, Pushed, Task};
#[doc(hidden)]
pub use run::doubts;
pub use run::{
    EachOptions, Failure, Ran, Reservation, Run, RunOptions, RunningStep, Saga, StepOptions, dollars,
};
pub use schedule::{Schedule, When};
pub use space::{Agent, First, Join, Space, Synod};
#[doc(hidden)]
pub use step_keys::{KEY_REUSED, repeated_command};
pub use subscription::Subscription;
pub use synod_values::json::{exact, text_of};
pub use synod_values::steps;
pub use synod_values::trace::Trace;
pub use table::{KeyPlace, ShardMember, Table, TableInfo};
pub use text::{Edit, Step, TextCopy};
pub use topic::{Delivered, Found, Labels, Messages};
pub use txn::Txn;
pub use verbs::handles::*;

/// The result of every call.
pub type Result<T> = std::result::Result<T, Error>;
