> heron schedule.set {"schedule":"pay","every_ms":60000,"commands":[{"kv.increment":{"key":"paid"}}]}
> heron schedule.set {"schedule":"single","once_at":30000,"commands":[{"kv.increment":{"key":"single"}}]}
> heron schedule.set {"schedule":"unwanted","once_at":40000,"commands":[{"kv.increment":{"key":"unwanted"}}]}
> heron schedule.set {"schedule":"later","once_at":9000000000000,"commands":[{"kv.increment":{"key":"later"}}]}
> owner space.set {"name":"schedule_keep_ms","value":60000}
> time +150000
> restart
> node space.repair {"what":"restored a backup","lost":true}
> ask schedule.why {"schedule":"pay"}
---
  agent.met {"agent":"heron","id":1}
  schedule.set {"schedule":"pay","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.set {"schedule":"single","agent":"heron","next":30000}
{"state":"running","next":30000,"next_local":"Thu 1970-01-01 00:00:30 +00:00","replaced":false}
  schedule.set {"schedule":"unwanted","agent":"heron","next":40000}
{"state":"running","next":40000,"next_local":"Thu 1970-01-01 00:00:40 +00:00","replaced":false}
  schedule.set {"schedule":"later","agent":"heron","next":9000000000000}
{"state":"running","next":9000000000000,"next_local":"Wed 2255-03-14 16:00:00 +00:00","replaced":false}
  agent.met {"agent":"owner","id":6}
  space.set {"name":"schedule_keep_ms","value":60000}
{}
  space.epoch_opened {"epoch":2,"kept":0,"voided":0}
  space.repaired {"what":"restored a backup"}
{}
  schedule.over {"schedule":"single","fired":0}
  schedule.over {"schedule":"unwanted","fired":0}
  queue.pushed {"queue":"fleet","task":100000010,"state":"parked"}
  queue.parked {"task":100000010,"question":"schedule `single` was due at Thu 1970-01-01 00:00:30 +00:00, and may have fired in the data that was lost; shall it fire once now?"}
  queue.pushed {"queue":"fleet","task":100000011,"state":"parked"}
  queue.parked {"task":100000011,"question":"schedule `unwanted` was due at Thu 1970-01-01 00:00:40 +00:00, and may have fired in the data that was lost; shall it fire once now?"}
  queue.pushed {"queue":"fleet","task":100000012,"state":"parked"}
  queue.parked {"task":100000012,"question":"schedule `pay` was due from Thu 1970-01-01 00:01:01 +00:00 to Thu 1970-01-01 00:02:01 +00:00, and may have fired in the data that was lost; shall it fire once now?"}
{"state":"running","because":["`pay` runs every 1 min; next run at Thu 1970-01-01 00:03:01 +00:00, in 30 s","it carries out `kv.increment` as `heron`, which set it at Thu 1970-01-01 00:00:01 +00:00, with the rights of `owner`","it was due from Thu 1970-01-01 00:01:01 +00:00 to Thu 1970-01-01 00:02:01 +00:00, and may have fired in the data that was lost; a person has been asked, see `synod inbox`","runs: 0, refused: 0, skipped: 0","missed runs are made up by a single run"],"next":181000}

# Later ticks go on, and an open question keeps a schedule that is over.
> time +70000
> pulse
> save_load
> ask queue.list {"queue":"fleet"}
---
  schedule.fired {"schedule":"pay","tick":181000,"at":221000,"missed":0}
  kv.incremented {"key":"paid","revision":100000013,"value":1}
{"tasks":[{"task":100000010,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":151000,"at":151000,"stuck":false,"after":[],"question":"schedule `single` was due at Thu 1970-01-01 00:00:30 +00:00, and may have fired in the data that was lost; shall it fire once now?","options":["fire now","skip"],"history":[],"matter":"firing","subject":"100000007","labels":[]},{"task":100000011,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":151000,"at":151000,"stuck":false,"after":[],"question":"schedule `unwanted` was due at Thu 1970-01-01 00:00:40 +00:00, and may have fired in the data that was lost; shall it fire once now?","options":["fire now","skip"],"history":[],"matter":"firing","subject":"100000008","labels":[]},{"task":100000012,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":151000,"at":151000,"stuck":false,"after":[],"question":"schedule `pay` was due from Thu 1970-01-01 00:01:01 +00:00 to Thu 1970-01-01 00:02:01 +00:00, and may have fired in the data that was lost; shall it fire once now?","options":["fire now","skip"],"history":[],"matter":"firing","subject":"100000009","labels":[]}]}

# Deleting a schedule withdraws its question. An agent cannot answer or cancel one.
> heron schedule.delete {"schedule":"unwanted"}
> owner space.grant {"principal":"build","role":"agent"}
> build/wren queue.answer {"task":100000012,"answer":"yes","choice":1}
> build/wren queue.cancel {"tasks":[100000012]}
---
  schedule.deleted {"schedule":"unwanted","agent":"heron"}
{"fired":0}
  queue.cancelled {"task":100000011}
  space.granted {"principal":"build","role":"agent"}
{}
denied: `build` may not answer questions for people; a person can answer with `synod answer 100000012 TEXT`, or an admin can allow it with `synod space grant build agent --answers`
denied: task 100000012 is a question for people, and only a person or an admin may cancel it

> owner queue.answer {"task":100000012,"answer":"fire now","choice":1}
> pulse
> owner queue.answer {"task":100000010,"answer":"skip","choice":2}
> ask schedule.why {"schedule":"pay"}
---
  queue.answered {"task":100000012}
  queue.finished {"task":100000012}
{"state":"done"}
  schedule.fired {"schedule":"pay","tick":121000,"at":221000,"missed":1}
  kv.incremented {"key":"paid","revision":100000014,"value":2}
  queue.answered {"task":100000010}
  queue.finished {"task":100000010}
{"state":"done"}
  schedule.missed {"schedule":"single","ticks":1,"first":30000}
{"state":"running","because":["`pay` runs every 1 min; next run at Thu 1970-01-01 00:04:01 +00:00, in 20 s","it carries out `kv.increment` as `heron`, which set it at Thu 1970-01-01 00:00:01 +00:00, with the rights of `owner`","runs: 2, refused: 0, skipped: 0","the run of Thu 1970-01-01 00:02:01 +00:00 was carried out at 00:03:41 UTC under index 16","missed runs are made up by a single run"],"next":241000}

# The time of a space does not follow the clock after the restore of a very old backup.
> restart
> node space.repair {"what":"restored a backup","lost":true,"clock":4999999865}
> ask schedule.show {"schedule":"pay","count":1}
---
  space.epoch_opened {"epoch":3,"kept":0,"voided":0}
  space.repaired {"what":"restored a backup"}
{}
  queue.pushed {"queue":"fleet","task":200000016,"state":"parked"}
  queue.parked {"task":200000016,"question":"schedule `pay` was due from Thu 1970-01-01 00:04:01 +00:00 to Fri 1970-02-27 20:53:01 +00:00, and may have fired in the data that was lost; shall it fire once now?"}
{"schedule":"pay","state":"running","every_ms":60000,"anchor":1000,"zone":"UTC","missed":"once","late_ms":60000,"agent":"heron","principal":"owner","since":1000,"commands":["{\"kv.increment\":{\"key\":\"paid\"}}"],"next":[{"at":5000041000,"local":"Fri 1970-02-27 20:54:01 +00:00"}],"fired":2,"refused":0,"left_out":0,"last":{"tick":121000,"at":221000,"index":16}}

# A yes that the backup has not followed yet may have been followed by the lost node.
> owner fleet.pause {}
> owner queue.answer {"task":200000016,"answer":"fire now","choice":1}
> restart
> node space.repair {"what":"restored a backup","lost":true}
> owner fleet.resume {}
> pulse
---
  fleet.paused {"of":"space","name":"","by":"owner"}
{"paused":true}
  queue.answered {"task":200000016}
  queue.finished {"task":200000016}
{"state":"done"}
  space.epoch_opened {"epoch":4,"kept":0,"voided":0}
  space.repaired {"what":"restored a backup"}
{}
  queue.pushed {"queue":"fleet","task":300000018,"state":"parked"}
  queue.parked {"task":300000018,"question":"schedule `pay` was due from Thu 1970-01-01 00:04:01 +00:00 to Fri 1970-02-27 20:53:01 +00:00, and may have fired in the data that was lost; shall it fire once now?"}
  fleet.resumed {"of":"space","name":""}
{"paused":false}
