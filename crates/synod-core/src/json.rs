//! Converts JSON to the bytes of commands and back, by their specs.
//!
//! The APIs do not know what a command means: [`encode()`] checks a JSON object against the fields of the spec and writes the command's bytes, and [`Render`] turns the bytes of a record back into JSON.
//! Every limit in a spec is enforced here, before the request reaches the log; unknown fields are refused with a list of the valid ones.
//!
//! Payloads keep their original text: no number is rounded and no member reordered.
//! [`read`] keeps it as well, for clients that use a `serde_json::Value`.

mod decode;
mod encode;
mod sift;
mod words;

pub(crate) use decode::payload;
pub use decode::{Bodies, Hole, NoBodies, Render, fill, key, number};
pub use encode::{Encoder, check, encode, encode_plain};
pub use sift::sift;
pub use synod_values::json::{
    Allowance, Object, Shape, exact, exact_text, is_payload, items, outline, paired, portable, pretty, read,
    text_of, typed, verbatim, write,
};
pub use words::words;

#[cfg(test)]
mod tests;
