//! The cost of one task, from a program or from the load.

use super::super::work::child::{Child, Ended};
use super::super::work::source::{AWARD, input};
use super::super::work::values;
use super::{Bidder, Plan};
use crate::cli::show::time;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;
use synod_client::verbs::agent::Show;
use synod_client::verbs::auction::{Bid, BidAttribute};
use synod_client::{Agent, AuctionCall, Error, Fault};

/// The exit status of a program that does not understand the task (`EX_DATAERR`).
const NOT_UNDERSTOOD: i32 = 65;
/// The time between SIGTERM and SIGKILL after `reply_by`.
const GRACE: Duration = Duration::from_millis(500);

/// The answer to one call for bids.
pub struct Answered {
    /// The auction and its round.
    pub ask: (u64, u64),
    /// The outcome in a word.
    pub word: &'static str,
    /// The details, or the node's refusal.
    pub said: Result<String, Error>,
}

/// What the program decided.
#[derive(Debug, PartialEq)]
enum Verdict {
    Bid(Value),
    Decline(String),
    NotUnderstood(String),
    Late,
}

/// Bids, or declines.
pub async fn answer(bidder: Arc<Bidder>, session: Agent, ask: AuctionCall) -> Answered {
    let of_it = (ask.auction, ask.round);
    let verdict = match bidder.plan.base {
        Some(base) => loaded(&bidder, base).await.map(Verdict::Bid),
        None => ask_program(&bidder.plan, &ask).await,
    };
    let auctions = session.auction();
    let (word, said) = match verdict {
        Err(error) => ("bid", Err(error)),
        Ok(Verdict::Bid(printed)) => match offer(&printed) {
            Ok(offer) => {
                let cost = offer.exact_cost.clone().unwrap_or_else(|| offer.cost.to_string());
                let said = session.send(&Bid { auction: ask.auction, ..offer }).await;
                ("bid", said.map(|reply| format!("{cost} (bid {})", reply.bid)))
            }
            Err(why) => ("declined", auctions.decline(ask.auction, &why).await.map(|()| why)),
        },
        Ok(Verdict::Decline(why)) => ("declined", auctions.decline(ask.auction, &why).await.map(|()| why)),
        Ok(Verdict::NotUnderstood(why)) => {
            ("not understood", auctions.not_understood(ask.auction, &why).await.map(|()| why))
        }
        Ok(Verdict::Late) => ("late", Ok("the program did not finish by `reply_by`".to_owned())),
    };
    Answered { ask: of_it, word, said }
}

/// The cost at the load of the agent's last heartbeat.
async fn loaded(bidder: &Bidder, base: u64) -> Result<Value, Error> {
    let shown = bidder.agent.send(&Show { agent: bidder.plan.name.clone() }).await?;
    Ok(under(base, shown.load.unwrap_or(0)))
}

/// `base × (1 + load / 100)`.
fn under(base: u64, load: u64) -> Value {
    match base.saturating_mul(100 + load) {
        hundredths if hundredths % 100 == 0 => json!(hundredths / 100),
        hundredths => json!(hundredths as f64 / 100.0),
    }
}

/// A cost rounded up, and exactly if it has decimals.
fn cost(number: &Value) -> Option<(u64, Option<String>)> {
    if let Some(whole) = number.as_u64() {
        return Some((whole, None));
    }
    let exact: f64 = format!("{:.6}", number.as_f64().filter(|it| *it >= 1.0)?).parse().ok()?;
    Some((exact.ceil() as u64, Some(exact.to_string()).filter(|text| text.contains('.'))))
}

/// Runs the program until bidding closes. One that cannot be started is a setup error, because it would decline every task.
async fn ask_program(plan: &Plan, ask: &AuctionCall) -> Result<Verdict, Error> {
    let env = [AWARD.env(&ask.ask), plan.env.clone()].concat();
    let child = Child::spawn(&plan.cmd, &env, input(&ask.ask, "task", false));
    let mut child = child.map_err(|error| {
        let (cmd, auction) = (&plan.cmd[0], ask.auction);
        Fault::Setup(format!("cannot run `{cmd}`: {error}; auction {auction} was not answered"))
    })?;
    let left = Duration::from_millis(ask.reply_by.saturating_sub(time::now()));
    match tokio::time::timeout(left, child.ended()).await {
        Ok(ended) => Ok(verdict(ended)),
        Err(_) => {
            child.kill(GRACE).await;
            Ok(Verdict::Late)
        }
    }
}

fn verdict(ended: Ended) -> Verdict {
    match ended {
        Ended::Well(printed) => match values::json(&printed).map(|json| serde_json::from_str(&json)) {
            Some(Ok(Value::Null)) => Verdict::Decline(String::new()),
            Some(Ok(printed)) => Verdict::Bid(printed),
            _ => Verdict::Bid(String::from_utf8_lossy(&printed).into()),
        },
        Ended::Badly(Some(NOT_UNDERSTOOD), why) => Verdict::NotUnderstood(why),
        Ended::Badly(_, why) => Verdict::Decline(why),
    }
}

/// The output as a bid, or why it is not a bid.
fn offer(printed: &Value) -> Result<Bid, String> {
    let wrong = || {
        let shown: String = printed.to_string().chars().take(100).collect();
        format!(
            "what the program printed is no bid: {shown}; it prints a cost of 0 or from 1, or an object with one"
        )
    };
    if let Some((cost, exact_cost)) = cost(printed) {
        return Ok(Bid { cost, exact_cost, ..Bid::default() });
    }
    let fields = printed.as_object().ok_or_else(wrong)?;
    let known = ["cost", "time_ms", "attributes", "note", "valid_ms", "session"];
    if fields.keys().any(|name| !known.contains(&name.as_str())) {
        return Err(wrong());
    }
    let number = |name: &str| match &fields.get(name) {
        None => Ok(None),
        Some(value) => value.as_u64().map(Some).ok_or_else(wrong),
    };
    let mut attributes = Vec::new();
    if let Some(named) = fields.get("attributes") {
        for (name, value) in named.as_object().ok_or_else(wrong)? {
            attributes.push(BidAttribute { name: name.clone(), value: value.as_i64().ok_or_else(wrong)? });
        }
    }
    let (cost, exact_cost) = cost(&printed["cost"]).ok_or_else(wrong)?;
    Ok(Bid {
        auction: 0,
        cost,
        exact_cost,
        time_ms: number("time_ms")?,
        attributes,
        note: fields.get("note").and_then(Value::as_str).map(str::to_owned),
        valid_ms: number("valid_ms")?,
        session: fields.get("session").and_then(Value::as_bool).unwrap_or(false),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cost_or_an_object_is_a_bid_and_nothing_else() {
        assert_eq!(offer(&json!(7)).map(|offer| offer.cost), Ok(7));
        let full =
            offer(&json!({"cost": 7, "time_ms": 9, "attributes": {"quality": -3}, "note": "n"})).unwrap();
        assert_eq!((full.cost, full.time_ms, full.note.as_deref()), (7, Some(9), Some("n")));
        assert_eq!(full.attributes, [BidAttribute { name: "quality".into(), value: -3 }]);
        assert_eq!(offer(&json!(10.1)).map(|it| (it.cost, it.exact_cost)), Ok((11, Some("10.1".into()))));
        for wrong in
            [json!("dear"), json!(-1), json!({"time_ms": 1}), json!({"cost": 1, "speed": 2}), json!([1])]
        {
            assert!(offer(&wrong).unwrap_err().contains("is no bid"), "{wrong}");
        }
    }

    #[test]
    fn load_raises_the_cost() {
        for (base, load, cost) in [(100, 0, 100), (100, 50, 150), (100, 100, 200), (0, 90, 0)] {
            assert_eq!(under(base, load), cost, "{base} under {load}");
        }
        assert_eq!(under(3, 1), 3.03);
    }

    #[test]
    fn the_exit_status_and_output_decide() {
        assert_eq!(verdict(Ended::Well(Vec::new())), Verdict::Decline(String::new()));
        assert_eq!(verdict(Ended::Well(b"1\n".to_vec())), Verdict::Bid(json!(1)));
        assert_eq!(verdict(Ended::Badly(Some(65), "x".into())), Verdict::NotUnderstood("x".into()));
        assert_eq!(verdict(Ended::Badly(Some(1), "x".into())), Verdict::Decline("x".into()));
    }
}
