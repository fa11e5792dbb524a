//! Every way in which ledgers say no.

use super::{OWNER, Row, Stage};
use synod_core::refusal::Code;

#[rustfmt::skip]
pub const ROWS: &[Row] = &[
    ("owner/x", "ledger.issue", r#"{"ledger":"credits","to":"hreon","amount":1}"#, Code::NotFound, "`hreon` cannot have an account"),
    ("owner/x", "ledger.issue", r#"{"ledger":"credits","to":"heron","amount":9007199254740991}"#, Code::Exhausted, "issue at most 9007199254740891"),
    ("owner/x", "ledger.issue", r#"{"ledger":"a\tb","to":"heron","amount":1}"#, Code::Invalid, "contains a control character"),
    ("hand/build-x", "ledger.issue", r#"{"ledger":"build-credits","to":"hand","amount":1}"#, Code::Denied, "does not allow ledger.issue"),
    ("owner/heron", "ledger.transfer", r#"{"ledger":"debts","to":"owner","amount":1}"#, Code::NotFound, "no ledger `debts`"),
    ("owner/heron", "ledger.transfer", r#"{"ledger":"credits","to":"heron","amount":1}"#, Code::Invalid, "`heron` is your own account"),
    ("owner/heron", "ledger.transfer", r#"{"ledger":"credits","to":"owner","amount":101}"#, Code::Conflict, "`heron` has 100 in `credits`, not 101"),
];

#[rustfmt::skip]
pub const QUERIES: &[Row] = &[
    ("owner/", "ledger.balance", r#"{"ledger":"debts","account":"heron"}"#, Code::NotFound, "no ledger `debts`"),
    ("owner/", "ledger.history", r#"{"ledger":"debts","account":"heron"}"#, Code::NotFound, "no ledger `debts`"),
    ("owner/", "ledger.show", r#"{"ledger":"debts"}"#, Code::NotFound, "no ledger `debts`"),
];

/// A ledger in which heron has 100.
pub fn set(stage: &mut Stage) {
    stage.say(OWNER, "ledger.issue", r#"{"ledger":"credits","to":"heron","amount":100}"#);
}
