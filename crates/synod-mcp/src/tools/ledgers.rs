//! `pay`, `balance`: amounts in ledgers. Enabled by `--tools pay`.

use super::{Group, READ_ONLY, Tool};
use synod_client::verbs::ledger::{BalanceReply, TransferReply};
use synod_core::refusal::Reason;

const NAMES: &str = "check the names, or call ask to get them from a person";

pub(super) const TOOLS: [Tool; 2] = [
    Tool {
        name: "pay",
        about: "Transfer a whole amount from your own account in a ledger, such as credits, to another agent. It cannot be undone. Send a `key` of your choice, so that a repeated call pays once.",
        verbs: &["ledger.transfer"],
        takes: "ledger* to* amount* memo !key",
        returns: "from* balance*",
        render: |outcome, _| {
            let (amount, to) = (outcome.number("amount"), outcome.sent("to"));
            let TransferReply { balance, .. } = outcome.read();
            let paid = format!("paid {amount} to `{to}`; you have {balance} left");
            outcome.reply(format!("{paid}; a payment sends no mail: call say if `{to}` waits for it"))
        },
        on_refusal: |_, error| {
            let next = match error.reason == Some(Reason::KeyReused) {
                true => "call pay with a new key if this is another payment",
                false => "call pay with a smaller amount, or tell a person that you need more",
            };
            error.then_if("conflict", next).then_if("not_found", format!("nothing was paid: {NAMES}"))
        },
        ..Tool::of(Group::Pay)
    },
    Tool {
        name: "balance",
        about: "Show what you can spend in a ledger. account: another account; it has the name of its agent.",
        hints: READ_ONLY,
        verbs: &["ledger.balance"],
        takes: "ledger* account",
        returns: "balance*",
        render: |outcome, _| {
            let (account, ledger) = (outcome.sent("account"), outcome.sent("ledger"));
            let BalanceReply { balance, .. } = outcome.read();
            outcome.reply(format!("`{account}` has {balance} in `{ledger}`"))
        },
        on_refusal: |_, error| error.then_if("not_found", NAMES),
        ..Tool::of(Group::Pay)
    },
];
