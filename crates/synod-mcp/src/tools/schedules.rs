//! `schedule`, `schedules`: commands that run at set times. Enabled by `--tools decide`.

use super::{Group, IDEMPOTENT, Outcome, READ_ONLY, Tool, why};
use crate::quote::word;
use crate::reply::{Reply, Rows};
use serde_json::json;
use synod_client::verbs::Verb;
use synod_client::verbs::schedule::{ListReply, SetReply, ShowLast};
use synod_client::verbs::space::WhyReply;

pub(super) const TOOLS: [Tool; 2] = [
    Tool {
        name: "schedule",
        about: "Run commands at set times, exactly once each time: cron (0 2 * * MON-FRI), every_s, or local (2026-12-24 18:00), in a zone such as Europe/Berlin. commands: [{\"queue.push\":{\"queue\":\"nightly\",\"body\":{}}}] or others such as topic.publish, the same each time; push a task for work that differs each time. The same name replaces the schedule; stop:true deletes it.",
        hints: IDEMPOTENT,
        verbs: &["schedule.set", "schedule.delete if stop"],
        takes: "name*=schedule cron every_s=every_ms local zone commands missed stop:flag",
        returns: "name*=<schedule next=next_local stopped=<stop:flag",
        render: |outcome, _| {
            let then = match outcome.args.has("stop") {
                true => "was deleted".to_owned(),
                false => match outcome.read::<SetReply>().next_local {
                    Some(next) => format!("runs next at {next}"),
                    None => "is set, but has no next run".to_owned(),
                },
            };
            outcome.reply(format!("`{}` {then}", outcome.sent("schedule")))
        },
        on_refusal: |_, error| {
            error.then_if("invalid", "call schedule with one of cron, every_s (1 or more) and local, and with commands such as topic.publish")
        },
        ..Tool::of(Group::Decide)
    },
    Tool {
        name: "schedules",
        about: "List schedules with the next run and the result of the last one. With `name`: explain that schedule.",
        hints: READ_ONLY,
        verbs: &["space.why if name", "schedule.list"],
        takes: "name",
        returns: "schedules:list because:list",
        prepare: |args, sent| {
            if let Some(name) = args.text("name") {
                *sent = why::asked(&format!("schedule:{name}")).json();
            }
            Ok(())
        },
        render: |outcome, room| match outcome.args.has("name") {
            true => {
                let lines: Vec<String> =
                    outcome.read::<WhyReply>().found.iter().flat_map(why::sentences).collect();
                why::rendered(&format!("{}:", outcome.given("name")), &lines, room)
            }
            false => schedules(outcome, room),
        },
        ..Tool::of(Group::Decide)
    },
];

fn schedules(outcome: &Outcome<'_>, room: usize) -> Reply {
    let page = Rows::that_fit(outcome.read::<ListReply>().schedules, room, |row, _| {
        let next = row.next_local.as_ref().map_or("no further run".into(), |next| format!("next run {next}"));
        let last = match &row.last {
            None => String::new(),
            Some(ShowLast { refused: Some(code), .. }) => format!(", last run refused: {code}"),
            _ => ", last run succeeded".to_owned(),
        };
        let rendered = json!({
            "name": row.schedule, "next": row.next_local, "by": row.agent, "fired": row.fired,
        });
        (rendered, format!("{}: {next}{last}", word(&row.schedule)))
    });
    let text =
        if page.lines.is_empty() { "there are no schedules".to_owned() } else { page.lines.join("\n") };
    Reply::new(text).with("schedules", page.values)
}
