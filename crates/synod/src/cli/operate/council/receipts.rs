//! `synod council receipt`, and `verify` of one.

use super::setup::present;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::input;
use crate::cli::common::place::Place;
use crate::cli::show::{harmless, note};
use serde_json::{Value, json};
use synod_council::call::Said;
use synod_council::client::Client;
use synod_council::home::Home;
use synod_council::receipt::{self, Receipt};

fn untrusted(why: impl std::fmt::Display) -> Failure {
    Failure::wrong(format!("not verified: {why}; do not trust this file"))
}

/// A receipt that the present members have signed; `None` if this one needs no other, or deserves none.
async fn renewed(client: &Client, receipt: &Receipt) -> Result<Option<Receipt>, Failure> {
    if receipt.check(&client.roll()).is_ok() || !receipt.is_intact(&client.space) {
        return Ok(None);
    }
    let away = |why| {
        Failure::fault(format!(
            "too few of the receipt's signers are members, and the members cannot confirm it now: {why}"
        ))
    };
    if receipt.check(&present(client).await.map_err(|no| away(no.text))?).is_ok() {
        return Ok(None);
    }
    let renewed = receipt.renew(client).await.map_err(away)?;
    renewed.map(Some).ok_or_else(|| untrusted("the log of the members has no such outcome"))
}

pub(super) async fn print(home: &Home, client: &Client, index: u64) -> Result<Exit, Failure> {
    let mut receipt = receipt::find(&home.data, &client.space, index).ok_or_else(|| {
        Failure::refused(format!(
            "no receipt for index {index}; only the proxy that sent a command has its receipt"
        ))
    })?;
    match renewed(client, &receipt).await {
        Ok(Some(new)) => receipt = new.keep(&home.data, index).map(|()| new)?,
        Ok(None) => {}
        Err(failure) => note(failure.text),
    }
    println!("{}", receipt.line(index));
    Ok(Exit::Done)
}

pub(super) async fn verify(place: &Place, client: &Client, file: &str) -> Result<Exit, Failure> {
    let bytes = input::bytes(file)?;
    let text =
        synod_core::text::decode(&bytes).map_err(|why| untrusted(format!("{} {why}", input::name(file))))?;
    let receipt = Receipt::read(&text).ok_or_else(|| untrusted("it is not a receipt"))?;
    let receipt = renewed(client, &receipt).await?.unwrap_or(receipt);
    let proven = receipt.check(&client.roll()).map_err(untrusted)?;
    let (index, outcome, text) = match &proven.said {
        Said::Replied(it) => (
            it.index,
            json!({"reply": synod_core::json::exact(it.reply.get())}),
            format!("reply: {}", it.reply),
        ),
        Said::Refused(it) => (it.index, json!({"refusal": it}), format!("refused: {}", it.detail)),
        _ => (0, Value::Null, String::new()),
    };
    let (request, signers) = (&proven.request, proven.signers.join(", "));
    let (command, fields) = (request.spec.name(), synod_core::json::exact(&request.fields));
    let lines = [
        format!("{} sent {command} {}", request.principal, request.fields),
        text,
        format!("verified: index {index}, signed by {signers}"),
    ];
    let shown = json!({"index": index, "principal": request.principal, "command": command, "fields": fields, "outcome": outcome, "signers": proven.signers, "receipt": synod_core::json::exact(&receipt.line(index))});
    place.say(synod_core::json::write(&shown), lines.map(|line| harmless(&line)).join("\n"))
}
