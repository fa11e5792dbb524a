> owner space.grant {"principal":"blue","role":"agent","prefixes":["blue-"]}
> blue/blue-1 schedule.set {"schedule":"blue-s","every_ms":1000,"commands":[{"kv.increment":{"key":"blue-n"}}]}
> blue/blue-1 schedule.set {"schedule":"blue-t","every_ms":1000,"commands":[{"kv.increment":{"key":"red"}}]}
> owner space.grant {"principal":"blue","role":"agent","prefixes":["green-"]}
> time +1000
> pulse
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"blue","role":"agent"}
{}
  agent.met {"agent":"blue-1","id":2}
  schedule.set {"schedule":"blue-s","agent":"blue-1","next":2000}
{"state":"running","next":2000,"next_local":"Thu 1970-01-01 00:00:02 +00:00","replaced":false}
denied: command 1 (kv.increment): `blue` has no access to `red`: its rights are limited to blue-
  space.granted {"principal":"blue","role":"agent"}
{}
  schedule.fired {"schedule":"blue-s","tick":2000,"at":2000,"missed":0}
  schedule.refused {"schedule":"blue-s","tick":2000,"code":"denied"}
  queue.pushed {"queue":"fleet","task":5,"state":"parked"}
  queue.parked {"task":5,"question":"schedule `blue-s` was refused as denied at Thu 1970-01-01 00:00:02 +00:00; shall it make up for that and all later refusals now?"}

> owner space.revoke {"principal":"blue"}
> time +1000
> pulse
> ask schedule.why {"schedule":"blue-s"}
---
  space.revoked {"principal":"blue"}
{}
  schedule.fired {"schedule":"blue-s","tick":3000,"at":3000,"missed":0}
  schedule.refused {"schedule":"blue-s","tick":3000,"code":"unauthenticated"}
{"state":"running","because":["`blue-s` runs every 1 s; next run at Thu 1970-01-01 00:00:04 +00:00, in 1.0 s","it carries out `kv.increment` as `blue-1`, which set it at Thu 1970-01-01 00:00:01 +00:00, with the rights of `blue`","it was refused as denied at Thu 1970-01-01 00:00:02 +00:00; a person has been asked, see `synod inbox`","runs: 2, refused: 2, skipped: 0","the run of Thu 1970-01-01 00:00:03 +00:00 was refused as unauthenticated at 00:00:03 UTC under index 9: `blue-1` may not send it, or only with a person's yes; set the schedule again as an agent or a person that may","missed runs are made up by a single run"],"next":4000}

# Whoever sets it anew lends it their rights.
> heron schedule.set {"schedule":"blue-s","every_ms":1000,"commands":[{"kv.increment":{"key":"blue-n"}}]}
> time +1000
> pulse
---
  agent.met {"agent":"heron","id":6}
  schedule.set {"schedule":"blue-s","agent":"heron","next":4000}
{"state":"running","next":4000,"next_local":"Thu 1970-01-01 00:00:04 +00:00","replaced":true}
  queue.pushed {"queue":"fleet","task":8,"state":"parked"}
  queue.parked {"task":8,"question":"schedule `blue-s` was refused as denied at Thu 1970-01-01 00:00:02 +00:00; it was set again; shall it make up for that and all later refusals now, with its present commands?"}
  queue.cancelled {"task":5}
  schedule.fired {"schedule":"blue-s","tick":4000,"at":4000,"missed":0}
  kv.incremented {"key":"blue-n","revision":9,"value":1}
