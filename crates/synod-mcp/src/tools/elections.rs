//! `lead`, `resign`: one leader at a time, with proof. Enabled by `--tools decide`.

use super::{Group, IDEMPOTENT, Tool};
use serde_json::json;
use synod_client::verbs::election::CampaignReply;

pub(super) const TOOLS: [Tool; 2] = [
    Tool {
        name: "lead",
        about: "Lead an election such as nightly-job; it has one leader at a time. You lead until resign or the end of your session. wait_s waits for your turn. Send the returned `lead` as if_term with writes that only the leader may make.",
        hints: IDEMPOTENT,
        verbs: &["election.campaign"],
        takes: "election* wait_s why=value",
        returns: "lead*=election@term",
        render: |outcome, _| {
            let CampaignReply { term, again, .. } = outcome.read();
            let already = if again { " already" } else { "" };
            let election = outcome.sent("election");
            let lead = json!({"lead": format!("{election}@{term}")});
            outcome.reply(format!("you lead `{election}`{already}; call resign {lead} when you are done"))
        },
        ..Tool::of(Group::Decide)
    },
    Tool {
        name: "resign",
        about: "Stop leading; the next candidate leads at once.",
        verbs: &["election.resign"],
        takes: "lead*=election@term",
        returns: "resigned*=<election in_line=candidates",
        render: |outcome, _| outcome.reply(format!("you no longer lead `{}`", outcome.sent("election"))),
        on_refusal: |_, error| {
            error.then_if("stale", "stop the leader's work; call lead to become the leader again")
        },
        ..Tool::of(Group::Decide)
    },
];
