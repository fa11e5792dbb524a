> owner space.grant {"principal":"mine","role":"reader","prefixes":["my-"]}
> owner schedule.set {"schedule":"my-s","cron":"@yearly","commands":[{"kv.put":{"key":"my-k","value":"plain"}},{"kv.put":{"key":"secret","value":"secret"}},{"schedule.set":{"schedule":"my-t","cron":"@yearly","commands":[{"kv.delete":{"key":"secret"}}]}}]}
> ask mine/ schedule.show {"schedule":"my-s","count":0}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"mine","role":"reader"}
{}
  schedule.set {"schedule":"my-s","agent":"owner","next":31536000000}
{"state":"running","next":31536000000,"next_local":"Fri 1971-01-01 00:00:00 +00:00","replaced":false}
{"schedule":"my-s","state":"running","cron":"@yearly","zone":"UTC","missed":"once","late_ms":60000,"agent":"owner","principal":"owner","since":1000,"commands":["{\"kv.put\":{\"key\":\"my-k\",\"value\":\"plain\",\"if_absent\":false,\"session\":false}}","{\"kv.put\":{}}","{\"schedule.set\":{}}"],"next":[],"fired":0,"refused":0,"left_out":0}
