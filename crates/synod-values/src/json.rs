//! JSON for clients that use a `serde_json::Value`: payloads keep their original text, so that no number is rounded and no member reordered.

mod object;
mod paired;
mod pretty;
mod shape;
mod value;

pub use object::{Object, Text};
pub use paired::paired;
pub use pretty::pretty;
pub use shape::{Allowance, Shape, items, raw};
pub use value::{exact, exact_text, is_payload, outline, portable, read, text_of, typed, verbatim, write};
