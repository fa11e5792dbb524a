> owner space.grant {"principal":"night","role":"agent"}
> night/night schedule.set {"schedule":"s","cron":"@yearly","commands":[{"kv.put":{"key":"k","value":1}}]}
> night/night schedule.pause {"schedule":"s"}
> owner schedule.pause {"schedule":"s"}
> night/night schedule.pause {"schedule":"s"}
> save_load
> night/night schedule.resume {"schedule":"s"}
> night/night schedule.fire {"schedule":"s"}
> night/night schedule.delete {"schedule":"s"}
> owner schedule.resume {"schedule":"s"}
> night/night schedule.pause {"schedule":"s"}
> night/night schedule.resume {"schedule":"s"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"night","role":"agent"}
{}
  agent.met {"agent":"night","id":2}
  schedule.set {"schedule":"s","agent":"night","next":31536000000}
{"state":"running","next":31536000000,"next_local":"Fri 1971-01-01 00:00:00 +00:00","replaced":false}
  schedule.paused {"schedule":"s","agent":"night"}
{"again":false}
{"again":true}
{"again":true}
denied: the schedule `s` was paused by `owner` at 00:00:01 UTC; only `owner` or an admin can resume it
denied: the schedule `s` was paused by `owner` at 00:00:01 UTC; only `owner` or an admin can resume it
denied: the schedule `s` was paused by `owner` at 00:00:01 UTC; only `owner` or an admin can resume it
  schedule.resumed {"schedule":"s","agent":"owner","next":31536000000}
{"next":31536000000,"next_local":"Fri 1971-01-01 00:00:00 +00:00","again":false}
  schedule.paused {"schedule":"s","agent":"night"}
{"again":false}
  schedule.resumed {"schedule":"s","agent":"night","next":31536000000}
{"next":31536000000,"next_local":"Fri 1971-01-01 00:00:00 +00:00","again":false}
