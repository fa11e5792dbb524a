> heron schedule.set {"schedule":"each","every_ms":60000,"missed":"all","commands":[{"queue.push":{"queue":"each"}}]}
> heron schedule.set {"schedule":"one","every_ms":60000,"commands":[{"queue.push":{"queue":"one"}}]}
> heron schedule.set {"schedule":"none","every_ms":60000,"missed":"skip","commands":[{"queue.push":{"queue":"none"}}]}
> wren schedule.set {"schedule":"gated","every_ms":60000,"commands":[{"kv.check":{"key":"open"}}]}
> owner fleet.pause {"agent":"heron"}
> time +60000
> pulse
---
  agent.met {"agent":"heron","id":1}
  schedule.set {"schedule":"each","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.set {"schedule":"one","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.set {"schedule":"none","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  agent.met {"agent":"wren","id":5}
  schedule.set {"schedule":"gated","agent":"wren","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  agent.met {"agent":"owner","id":7}
  fleet.paused {"of":"agent","name":"heron","by":"owner"}
{"paused":true}
  schedule.fired {"schedule":"each","tick":61000,"at":61000,"missed":0}
  schedule.fired {"schedule":"one","tick":61000,"at":61000,"missed":0}
  schedule.fired {"schedule":"none","tick":61000,"at":61000,"missed":0}
  schedule.fired {"schedule":"gated","tick":61000,"at":61000,"missed":0}
  schedule.refused {"schedule":"each","tick":61000,"code":"held"}
  queue.pushed {"queue":"fleet","task":9,"state":"parked"}
  queue.parked {"task":9,"question":"schedule `each` was stopped by a pause or a budget at Thu 1970-01-01 00:01:01 +00:00; shall it make up for that and all later refusals now?"}
  schedule.refused {"schedule":"one","tick":61000,"code":"held"}
  queue.pushed {"queue":"fleet","task":11,"state":"parked"}
  queue.parked {"task":11,"question":"schedule `one` was stopped by a pause or a budget at Thu 1970-01-01 00:01:01 +00:00; shall it make up for that and all later refusals now?"}
  schedule.refused {"schedule":"none","tick":61000,"code":"held"}
  schedule.refused {"schedule":"gated","tick":61000,"code":"conflict"}

# One question covers all ticks until its answer.
> time +60000
> pulse
> save_load
> ask schedule.why {"schedule":"each"}
---
  schedule.fired {"schedule":"each","tick":121000,"at":121000,"missed":0}
  schedule.fired {"schedule":"one","tick":121000,"at":121000,"missed":0}
  schedule.fired {"schedule":"none","tick":121000,"at":121000,"missed":0}
  schedule.fired {"schedule":"gated","tick":121000,"at":121000,"missed":0}
  schedule.refused {"schedule":"each","tick":121000,"code":"held"}
  schedule.refused {"schedule":"one","tick":121000,"code":"held"}
  schedule.refused {"schedule":"none","tick":121000,"code":"held"}
  schedule.refused {"schedule":"gated","tick":121000,"code":"conflict"}
{"state":"running","because":["`each` runs every 1 min; next run at Thu 1970-01-01 00:03:01 +00:00, in 1 min 0 s","it carries out `queue.push` as `heron`, which set it at Thu 1970-01-01 00:00:01 +00:00, with the rights of `owner`","it was stopped by a pause or a budget at Thu 1970-01-01 00:01:01 +00:00; a person has been asked, see `synod inbox`","runs: 2, refused: 2, skipped: 0","the run of Thu 1970-01-01 00:02:01 +00:00 was refused as held at 00:02:01 UTC under index 9; remove the cause, and answer the question","missed runs are made up one by one, at most the newest 1000"],"next":181000}

# A yes during the pause is refused again, and leads to a new question.
> owner queue.answer {"task":9,"answer":"fire now","choice":1}
> pulse
---
  queue.answered {"task":9}
  queue.finished {"task":9}
{"state":"done"}
  schedule.fired {"schedule":"each","tick":61000,"at":121000,"missed":0}
  schedule.fired {"schedule":"each","tick":121000,"at":121000,"missed":0}
  schedule.refused {"schedule":"each","tick":61000,"code":"held"}
  queue.pushed {"queue":"fleet","task":13,"state":"parked"}
  queue.parked {"task":13,"question":"schedule `each` was stopped by a pause or a budget at Thu 1970-01-01 00:01:01 +00:00; shall it make up for that and all later refusals now?"}
  schedule.refused {"schedule":"each","tick":121000,"code":"held"}

> owner fleet.resume {"agent":"heron"}
> owner queue.answer {"task":13,"answer":"fire now","choice":1}
> pulse
---
  fleet.resumed {"of":"agent","name":"heron"}
{"paused":false}
  queue.answered {"task":13}
  queue.finished {"task":13}
{"state":"done"}
  schedule.fired {"schedule":"each","tick":61000,"at":121000,"missed":0}
  schedule.fired {"schedule":"each","tick":121000,"at":121000,"missed":0}
  queue.pushed {"queue":"each","task":14,"state":"ready"}
  queue.pushed {"queue":"each","task":15,"state":"ready"}

# New commands may be meant for another occasion.
> heron schedule.set {"schedule":"one","once_at":9000000,"commands":[{"queue.push":{"queue":"other"}}]}
> owner queue.answer {"task":11,"answer":"fire now","choice":1}
---
  schedule.set {"schedule":"one","agent":"heron","next":9000000}
{"state":"running","next":9000000,"next_local":"Thu 1970-01-01 02:30:00 +00:00","replaced":true}
  queue.pushed {"queue":"fleet","task":17,"state":"parked"}
  queue.parked {"task":17,"question":"schedule `one` was stopped by a pause or a budget at Thu 1970-01-01 00:01:01 +00:00; it was set again; shall it make up for that and all later refusals now, with its present commands?"}
  queue.cancelled {"task":11}
conflict: task 11 has no open question: it is cancelled; see `synod why 11`

# A task that fires a schedule passes on its run. The schedule's own label replaces that of the task, but for another account the request is refused, with all of its transaction.
> owl queue.push {"queue":"q","labels":["school=1"],"account":"s1"}
> robin queue.claim {"queue":"q"}
> owl schedule.set {"schedule":"label","once_at":9000000,"commands":[{"queue.push":{"queue":"pay","labels":["school=2"]}}]}
> owl schedule.set {"schedule":"account","once_at":9000000,"commands":[{"queue.push":{"queue":"pay","account":"s2"}}]}
> robin schedule.fire {"schedule":"label"}
> robin space.txn {"commands":[{"kv.put":{"key":"paid","value":1}},{"schedule.fire":{"schedule":"account"}}]}
---
  agent.met {"agent":"owl","id":18}
  queue.pushed {"queue":"q","task":19,"state":"ready"}
{"task":19,"state":"ready","existing":false}
  agent.met {"agent":"robin","id":20}
  queue.claimed {"task":19,"fence":21,"agent":"robin","attempt":1}
{"tasks":[{"task":19,"fence":21,"attempt":1,"until":151000,"priority":100}]}
  schedule.set {"schedule":"label","agent":"owl","next":9000000}
{"state":"running","next":9000000,"next_local":"Thu 1970-01-01 02:30:00 +00:00","replaced":false}
  schedule.set {"schedule":"account","agent":"owl","next":9000000}
{"state":"running","next":9000000,"next_local":"Thu 1970-01-01 02:30:00 +00:00","replaced":false}
  schedule.called {"schedule":"label","agent":"robin"}
{"next":9000000}
  queue.pushed {"queue":"pay","task":24,"state":"ready"}
denied: the commands of the schedule were refused: command 1 (queue.push): the task that leads to this one belongs to the account `s1`; leave out `account`, or push unrelated work under another agent name than the worker's

# Ticks that are refused at different times are made up for separately, also with `once`.
> heron schedule.delete {"schedule":"each"} ;; heron schedule.delete {"schedule":"none"} ;; wren schedule.delete {"schedule":"gated"}
> heron schedule.set {"schedule":"rent","every_ms":1000,"commands":[{"kv.increment":{"key":"rents"}}]}
> owner fleet.pause {"agent":"heron"}
> owner schedule.fire {"schedule":"rent"}
> time +1000
> pulse
> owner fleet.resume {"agent":"heron"}
> time +1000
> pulse
> owner fleet.pause {"agent":"heron"}
> time +1000
> pulse
> time +1000
> pulse
> owner fleet.resume {"agent":"heron"}
---
  schedule.deleted {"schedule":"each","agent":"heron"}
{"fired":6}
  schedule.deleted {"schedule":"none","agent":"heron"}
{"fired":2}
  schedule.deleted {"schedule":"gated","agent":"wren"}
{"fired":2}
  schedule.set {"schedule":"rent","agent":"heron","next":122000}
{"state":"running","next":122000,"next_local":"Thu 1970-01-01 00:02:02 +00:00","replaced":false}
  fleet.paused {"of":"agent","name":"heron","by":"owner"}
{"paused":true}
held: the commands of the schedule were refused: command 1 (kv.increment): the agent `heron` was paused by `owner` at 00:02:01 UTC; wait until it is resumed [retry_after_ms 10000]
  schedule.fired {"schedule":"rent","tick":122000,"at":122000,"missed":0}
  schedule.refused {"schedule":"rent","tick":122000,"code":"held"}
  queue.pushed {"queue":"fleet","task":27,"state":"parked"}
  queue.parked {"task":27,"question":"schedule `rent` was stopped by a pause or a budget at Thu 1970-01-01 00:02:02 +00:00; shall it make up for that and all later refusals now?"}
  fleet.resumed {"of":"agent","name":"heron"}
{"paused":false}
  schedule.fired {"schedule":"rent","tick":123000,"at":123000,"missed":0}
  kv.incremented {"key":"rents","revision":28,"value":1}
  fleet.paused {"of":"agent","name":"heron","by":"owner"}
{"paused":true}
  schedule.fired {"schedule":"rent","tick":124000,"at":124000,"missed":0}
  schedule.refused {"schedule":"rent","tick":124000,"code":"held"}
  schedule.fired {"schedule":"rent","tick":125000,"at":125000,"missed":0}
  schedule.refused {"schedule":"rent","tick":125000,"code":"held"}
  fleet.resumed {"of":"agent","name":"heron"}
{"paused":false}

> owner queue.answer {"task":27,"answer":"fire now","choice":1}
> pulse
---
  queue.answered {"task":27}
  queue.finished {"task":27}
{"state":"done"}
  schedule.fired {"schedule":"rent","tick":122000,"at":125000,"missed":0}
  schedule.fired {"schedule":"rent","tick":125000,"at":125000,"missed":1}
  kv.incremented {"key":"rents","revision":29,"value":2}
  kv.incremented {"key":"rents","revision":30,"value":3}

# A question learns of a firing by hand, and of the first of several sets.
> owner fleet.pause {"agent":"heron"}
> time +1000
> pulse
> owner fleet.resume {"agent":"heron"}
> owner schedule.fire {"schedule":"rent"}
> heron schedule.set {"schedule":"rent","every_ms":1000,"commands":[{"kv.increment":{"key":"other"}}]}
> heron schedule.set {"schedule":"rent","every_ms":1000,"commands":[{"kv.increment":{"key":"other"}}]}
---
  fleet.paused {"of":"agent","name":"heron","by":"owner"}
{"paused":true}
  schedule.fired {"schedule":"rent","tick":126000,"at":126000,"missed":0}
  schedule.refused {"schedule":"rent","tick":126000,"code":"held"}
  queue.pushed {"queue":"fleet","task":32,"state":"parked"}
  queue.parked {"task":32,"question":"schedule `rent` was stopped by a pause or a budget at Thu 1970-01-01 00:02:06 +00:00; shall it make up for that and all later refusals now?"}
  fleet.resumed {"of":"agent","name":"heron"}
{"paused":false}
  schedule.called {"schedule":"rent","agent":"owner"}
{"next":127000}
  queue.pushed {"queue":"fleet","task":34,"state":"parked"}
  queue.parked {"task":34,"question":"schedule `rent` was stopped by a pause or a budget at Thu 1970-01-01 00:02:06 +00:00; it has since been fired by hand; shall it make up for that and all later refusals now?"}
  queue.cancelled {"task":32}
  kv.incremented {"key":"rents","revision":35,"value":4}
  schedule.set {"schedule":"rent","agent":"heron","next":127000}
{"state":"running","next":127000,"next_local":"Thu 1970-01-01 00:02:07 +00:00","replaced":true}
  queue.pushed {"queue":"fleet","task":37,"state":"parked"}
  queue.parked {"task":37,"question":"schedule `rent` was stopped by a pause or a budget at Thu 1970-01-01 00:02:06 +00:00; it has since been fired by hand; it was set again; shall it make up for that and all later refusals now, with its present commands?"}
  queue.cancelled {"task":34}
  schedule.set {"schedule":"rent","agent":"heron","next":127000}
{"state":"running","next":127000,"next_local":"Thu 1970-01-01 00:02:07 +00:00","replaced":true}
