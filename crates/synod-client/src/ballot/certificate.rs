//! Certificates of signed ballots. Writing one needs a node, checking one does not.

use super::{Ballots, setup, terms};
use crate::error::Error;
use crate::verbs::{ballot, space};
use crate::wire::Boxed;
use ring::signature::{ED25519, UnparsedPublicKey};
use serde_json::{Value, json};
use synod_values::vote::certificate::{Verified, check, compose};

/// The content of a certificate that was checked.
pub type Certified = Verified;

/// Writes the certificate of a signed ballot that was decided.
///
/// With `evidence_only` it contains only the contradictions, and the ballot need not be decided.
/// Fails when there is nothing to certify.
pub async fn certify(ballots: &Ballots<'_>, ballot: u64, evidence_only: bool) -> Result<String, Error> {
    boxed(ballots, ballot, evidence_only).await
}

fn boxed<'a>(ballots: &'a Ballots<'_>, ballot: u64, evidence_only: bool) -> Boxed<'a, Result<String, Error>> {
    Box::pin(write(ballots, ballot, evidence_only))
}

async fn write(ballots: &Ballots<'_>, ballot: u64, evidence_only: bool) -> Result<String, Error> {
    let shown = ballots.space.ask(&ballot::Show { ballot }).await?;
    if shown["signed"] != true {
        return Err(setup(format!(
            "the votes of ballot {ballot} are not signed and cannot be certified; open a ballot with `--signed`"
        )));
    }
    let choice = shown["choice"].as_str().filter(|_| !evidence_only);
    if choice.is_none() && !evidence_only {
        return Err(setup(format!(
            "ballot {ballot} is {}, not decided; ask `synod ballot why {ballot}`",
            shown["state"].as_str().unwrap_or("open")
        )));
    }
    let seats = ballots.votes(ballot).await?;
    let whole = terms(&shown, &seats)?;
    let evidence: Vec<Value> = ballots.evidence(ballot).await?.iter().map(pair).collect();
    if choice.is_none() && evidence.is_empty() {
        return Err(setup(format!(
            "ballot {ballot} has no contradictory votes; there is nothing to certify"
        )));
    }
    let space = ballots.space.ask(&space::Show::default()).await?;
    let id = space["id"].as_str().unwrap_or_default();
    let cast = |seat: &&Value| choice.is_some() && seat["signature"].is_string();
    let vote = |seat: &Value| json!({"voter": seat["voter"], "choice": seat["choice"], "signature": seat["signature"]});
    let votes: Vec<Value> = seats.iter().filter(cast).map(vote).collect();
    let outcome = choice.map(|choice| {
        let options = shown["options"].as_array().into_iter().flatten();
        let weight = options
            .filter(|option| option["choice"] == choice)
            .filter_map(|option| option["weight"].as_u64());
        json!({"choice": choice, "weight": weight.sum::<u64>()})
    });
    let mut noted = json!({
        "space": space["name"], "author": shown["author"], "opened": shown["opened"],
        "index": space["index"], "time": space["time"], "chain": space["chain"], "outcomes": space["outcomes"],
    });
    if choice.is_some() {
        noted["decided"] = json!({"index": shown["ended_at"], "time": shown["ended"]});
    }
    let text = compose(id, &whole.json(), outcome.as_ref(), &json!(votes), &json!(evidence), &noted);
    let text = text.ok_or_else(|| {
        setup("the node's reply has numbers that do not fit into a certificate; upgrade it".into())
    })?;
    // Check it as a recipient would.
    check_certificate(&text, Some(id))
        .map_err(|why| setup(format!("the certificate of ballot {ballot} is invalid: {why}")))?;
    Ok(text)
}

fn pair(shown: &Value) -> Value {
    let of = |name: &str| shown[name].clone();
    json!({
        "voter": of("voter"), "round": of("round"), "terms": of("terms"),
        "first": of("first"), "first_signature": of("first_signature"),
        "second": of("second"), "second_signature": of("second_signature"),
    })
}

/// Checks a certificate, without a node. `space` is the expected id of the space. The error names the first defect.
pub fn check_certificate(text: &str, space: Option<&str>) -> Result<Certified, String> {
    check(text, space, &|key, bytes, signature| {
        UnparsedPublicKey::new(&ED25519, key).verify(bytes, signature).is_ok()
    })
}
