//! `join`: sets the agent's name and lists the other agents.

use super::{Cx, Group, IDEMPOTENT, Tool};
use crate::args::Args;
use crate::error::ToolError;
use crate::handle::agent_name;
use crate::reply::Reply;
use synod_client::verbs::agent::List;

/// Limit for the list of other agents.
const OTHERS_MAX: usize = 20;

pub(super) const TOOLS: [Tool; 1] = [Tool {
    name: "join",
    about: "Join under a name and list the other agents. Optional: any tool joins you under a generated name.",
    hints: IDEMPOTENT,
    verbs: &["agent.join"],
    takes: "name capabilities",
    returns: "agent* handle* space queue others:list",
    run: Some(|cx, args| Box::pin(join(cx, args))),
    ..Tool::of(Group::Core)
}];

async fn join(cx: Cx, args: Args) -> Result<Reply, ToolError> {
    let (name, capabilities) = (args.text("name"), args.texts("capabilities"));
    let agent = cx.member.rename(&cx.client, name.as_deref(), &capabilities).await?;
    let handle = agent.handle().to_owned();
    let name = agent_name(&handle).to_owned();
    let limit = Some(OTHERS_MAX as u64 + 1);
    let here = cx.query(List { state: Some("here".into()), limit, ..Default::default() }).await?;
    let names = here.agents.iter().map(|row| &*row.agent);
    let others: Vec<&str> = names.filter(|other| *other != name).take(OTHERS_MAX).collect();
    let (space, queue) = (agent.name(), &cx.member.wish.queue);
    let alone = match &others[..] {
        [] => "no other agents are here".to_owned(),
        others => format!("other agents: {}", others.join(", ")),
    };
    Ok(Reply::new(format!(
        "you are `{name}` in the space `{space}`; {alone}; call next_work {{}} to claim a task from `{queue}`"
    ))
    .with("agent", name)
    .with("handle", handle)
    .with("space", space)
    .with("queue", queue.as_str())
    .with("others", others))
}
