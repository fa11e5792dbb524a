//! Ballots and auctions for `wait`: requests for a vote or a bid, awards, and results.
//!
//! Each change is reported once. It is read from state; events only trigger the next look, so waiting writes nothing to the log.

use crate::error::ToolError;
use crate::handle::agent_name;
use crate::member::Role;
use crate::quote::{short, word};
use crate::tools::items::Item;
use crate::tools::{Cx, Group, auctions, ballots};
use serde_json::{Value, json};
use synod_client::verbs::{auction, ballot};

/// Ballots and auctions in one query.
const PAGE: u64 = 100;
/// Limit for each kind in one reply.
const TOLD_MAX: usize = 5;

/// The kinds to wait for.
#[derive(Clone, Copy, Debug)]
pub(super) struct Wants {
    pub vote: bool,
    pub auction: bool,
}

/// Changes that were not reported before.
#[derive(Debug, Default)]
pub(super) struct News {
    /// Ballots in which the agent can vote.
    questions: Vec<ballot::ShowReply>,
    /// Awards, and auctions to bid in.
    items: Vec<Item>,
    /// Results: the field of the reply, the row and the line.
    ended: Vec<(&'static str, Value, String)>,
    /// Changes to remember as reported, and ballots and auctions to stop watching.
    seen: Vec<String>,
    over: Vec<u64>,
}

impl News {
    pub(super) fn len(&self) -> usize {
        self.questions.len() + self.items.len() + self.ended.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The kind, field and rows of each change; adds the lines. `room` is for each row.
    pub(super) fn rendered(
        &self,
        room: usize,
        lines: &mut Vec<String>,
    ) -> Vec<(&'static str, &'static str, Value)> {
        let (mut of_ballots, mut of_auctions) = (Vec::new(), Vec::new());
        let questions = self.questions.iter().map(|question| ("ballots", ballots::question(question, room)));
        let items = self.items.iter().map(|item| ("auctions", item.rendered(room)));
        let ended = self.ended.iter().map(|(field, row, line)| (*field, (row.clone(), line.clone())));
        for (field, (row, line)) in questions.chain(items).chain(ended) {
            if field == "ballots" { &mut of_ballots } else { &mut of_auctions }.push(row);
            lines.push(line);
        }
        let all = [("vote", "ballots", of_ballots), ("auction", "auctions", of_auctions)];
        let some = all.into_iter().filter(|(.., rows)| !rows.is_empty());
        some.map(|(kind, field, rows)| (kind, field, rows.into())).collect()
    }
}

/// Waits for a change. Fails when the token has ended.
pub(super) async fn next(cx: &Cx, wants: Wants) -> Result<News, ToolError> {
    let Ok(agent) = cx.member.agent(&cx.client).await else { return std::future::pending().await };
    let machines = match (wants.vote, wants.auction) {
        (true, true) => "ballot,auction",
        (true, false) => "ballot",
        (false, true) => "auction",
        (false, false) => return std::future::pending().await,
    };
    // Subscribe before the first look, so that no change is missed.
    let mut events = agent.events(None, &[("machine", machines)]);
    let mut heard = events.begin().await;
    while heard.is_ok() {
        let news = look(cx, wants).await;
        if !news.is_empty() {
            return Ok(news);
        }
        heard = events.next().await.map(drop);
    }
    match heard {
        Err(error) if error.is("unauthenticated") => Err(error.into()),
        // Without the right to read events, changes cannot be waited for.
        _ => std::future::pending().await,
    }
}

/// The current changes; failed queries are skipped.
pub(super) async fn look(cx: &Cx, wants: Wants) -> News {
    let mut news = News::default();
    let Ok(agent) = cx.member.agent(&cx.client).await else { return news };
    let me = agent_name(agent.handle());
    if wants.vote {
        look_at_ballots(cx, me, &mut news).await;
    }
    if wants.auction {
        look_at_auctions(cx, me, &mut news).await;
    }
    // Only at the end: a look may be dropped because mail came first.
    news.over.drain(..).for_each(|number| cx.member.unwatch(number));
    news.seen.drain(..).for_each(|what| cx.member.set_reported(what));
    news
}

async fn look_at_ballots(cx: &Cx, me: &str, news: &mut News) {
    for row in cx.open_ballots(me, false, PAGE).await.unwrap_or_default() {
        cx.member.watch(row.ballot, Role::Votes);
    }
    for ballot::ListBallot { ballot, deadline, .. } in
        cx.open_ballots(me, true, PAGE).await.unwrap_or_default()
    {
        let what = format!("vote {ballot} {deadline}");
        if news.questions.len() == TOLD_MAX || cx.member.was_reported(&what) {
            continue;
        }
        let Ok(shown) = cx.query(ballot::Show { ballot }).await else { continue };
        news.seen.push(what);
        if cx.has(Group::Decide) {
            news.questions.push(shown);
            continue;
        }
        let tell = json!({"to": shown.author, "text": format!("I have no tool to vote in ballot {ballot}")});
        let line = format!("ballot {ballot} needs your vote, but you have no tool for that: call say {tell}");
        news.ended.push(("ballots", json!({"ballot": ballot, "state": "open"}), line));
    }
    for (ballot, _) in cx.member.watched().into_iter().filter(|(_, role)| *role == Role::Votes) {
        let Ok((ended, is_over)) = ballots::awaited(cx, json!({ "ballot": ballot })).await else {
            cx.member.unwatch(ballot);
            continue;
        };
        if is_over {
            news.over.push(ballot);
            let row = json!({"ballot": ballot, "state": ended.state, "choice": ended.choice});
            news.ended.push(("ballots", row, ballots::status(ballot, &ended.state, ended.choice.as_deref())));
        }
    }
}

async fn look_at_auctions(cx: &Cx, me: &str, news: &mut News) {
    let mut is_new = false;
    for state in ["open", "awarded"] {
        let list = auction::List { state: Some(state.into()), limit: Some(PAGE), ..Default::default() };
        for row in cx.query(list).await.unwrap_or_default().auctions {
            let is_mine = row.workers.iter().any(|worker| worker == me);
            let seen = format!("{state} {} {} {is_mine}", row.auction, row.round);
            if (state == "open" || is_mine) && !cx.member.was_reported(&seen) {
                is_new = true;
                news.seen.push(seen);
            }
        }
    }
    // `attend` is written to the log, so it is called only after a change.
    if is_new && cx.has(Group::Decide) {
        let attend = auction::Attend { max: Some(TOLD_MAX as u64), ..Default::default() };
        let attended = cx.send(attend).await.unwrap_or_default();
        news.items.extend(attended.awards.iter().map(auctions::won));
        for call in &attended.asks {
            let what = format!("ask {} {}", call.auction, call.round);
            if !cx.member.was_reported(&what) {
                news.items.push(auctions::asked_for(call));
                news.seen.push(what);
            }
        }
    }
    for (auction, role) in cx.member.watched().into_iter().filter(|(_, role)| *role != Role::Votes) {
        let Ok(shown) = cx.query(auction::Show { auction, ..Default::default() }).await else {
            cx.member.unwatch(auction);
            continue;
        };
        let line = match role {
            Role::Called => called(auction, &shown),
            _ => lost(auction, &shown, me),
        };
        let Some(line) = line else { continue };
        news.over.push(auction);
        news.ended.push(("auctions", json!({"auction": auction, "state": shown.state}), line));
    }
}

/// The result for the agent that opened the auction.
fn called(auction: u64, shown: &auction::ShowReply) -> Option<String> {
    let state = &shown.state;
    let reason = Some(&shown.reason).filter(|reason| !reason.is_empty());
    let why = reason.map(|reason| format!(": {}", short(reason, 300))).unwrap_or_default();
    auctions::is_over(shown).then(|| {
        format!(
            "your auction {auction} is {state}{why}; call auction {{\"auction\":{auction}}} for the result"
        )
    })
}

/// The result for a bidder that did not win.
fn lost(auction: u64, shown: &auction::ShowReply, me: &str) -> Option<String> {
    let awards = &shown.awards;
    let names: Vec<String> = awards.iter().map(|award| word(&award.agent)).collect();
    if awards.iter().any(|award| award.agent == me) || names.is_empty() && !auctions::is_over(shown) {
        return None;
    }
    Some(match names.is_empty() {
        true => format!("auction {auction} is over without a winner"),
        false => format!("{} won auction {auction}, not you", names.join(", ")),
    })
}
