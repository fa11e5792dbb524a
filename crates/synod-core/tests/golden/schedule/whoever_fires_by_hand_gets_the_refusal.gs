> owner space.grant {"principal":"build","role":"agent"}
> owner space.grant {"principal":"ada","role":"agent","answers":true,"prefixes":["shop-"]}
> build/heron schedule.set {"schedule":"shop-rent","every_ms":60000,"commands":[{"queue.push":{"queue":"secret"}}]}
> owner fleet.pause {"agent":"heron"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"build","role":"agent"}
{}
  space.granted {"principal":"ada","role":"agent"}
{}
  agent.met {"agent":"heron","id":2}
  schedule.set {"schedule":"shop-rent","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  fleet.paused {"of":"agent","name":"heron","by":"owner"}
{"paused":true}

# A person with prefixes does not learn what lies outside of them.
> owner schedule.fire {"schedule":"shop-rent"}
> ada/ada schedule.fire {"schedule":"shop-rent"}
---
held: the commands of the schedule were refused: command 1 (queue.push): the agent `heron` was paused by `owner` at 00:00:01 UTC; wait until it is resumed [retry_after_ms 10000]
denied: the schedule `shop-rent` runs commands that `ada` has no rights for; ask its owner `heron` or an admin

# The caller's own credential is still valid. A refused request leaves no trace.
> owner space.revoke {"principal":"build"}
> owner schedule.fire {"schedule":"shop-rent"}
> ask schedule.list
---
  space.revoked {"principal":"build"}
{}
denied: the commands of the schedule were refused: unknown principal `build`; ask an admin to run `synod space grant`
{"schedules":[{"schedule":"shop-rent","state":"running","every_ms":60000,"zone":"UTC","agent":"heron","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","fired":0,"refused":0}]}
