> owner space.grant {"principal":"loop","role":"agent"}
> owner space.set {"name":"pushes_each_max","value":2}
> owner space.set {"name":"tasks_each_max","value":3}
> loop/loop queue.push_all {"queue":"q","tasks":[{},{}]}
> loop/loop queue.push {"queue":"q"}
> loop/loop queue.push {"queue":"q"}
> time +60000
> loop/loop queue.push {"queue":"q"}
> loop/loop queue.push {"queue":"q"}
> ask queue.list {"queue":"fleet"}
> owner queue.answer {"task":5,"answer":"pause its agents","choice":2}
> loop/loop queue.claim {"queue":"q"}
> owner fleet.resume {"credential":"loop"}
> loop/loop queue.claim {"queue":"q"}
> loop/loop queue.purge {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"loop","role":"agent"}
{}
  space.set {"name":"pushes_each_max","value":2}
{}
  space.set {"name":"tasks_each_max","value":3}
{}
  agent.met {"agent":"loop","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
{"tasks":[{"task":3,"state":"ready","existing":false},{"task":4,"state":"ready","existing":false}]}
  queue.pushed {"queue":"fleet","task":5,"state":"parked"}
  queue.parked {"task":5,"question":"`loop` has pushed 2 tasks within a minute; shall it go on?"}
exhausted: `loop` has pushed 2 tasks within a minute, the maximum; try again in 60 s; a person has been asked (task 5) [retry_after_ms 60000]
exhausted: `loop` has pushed 2 tasks within a minute, the maximum; try again in 60 s; a person has been asked (task 5) [retry_after_ms 60000]
  queue.pushed {"queue":"q","task":6,"state":"ready"}
{"task":6,"state":"ready","existing":false}
exhausted: `loop` has 3 unfinished tasks, the maximum; finish or cancel some; a person has been asked (task 5)
{"tasks":[{"task":5,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"`loop` has pushed 2 tasks within a minute; shall it go on?","options":["go on for a day","pause its agents"],"history":[],"asked_by":"loop","matter":"pushes","subject":"loop","labels":[]}]}
  queue.answered {"task":5}
  queue.finished {"task":5}
{"state":"done"}
  fleet.paused {"of":"credential","name":"loop","by":"owner"}
held: the credential `loop` was paused by `owner` at 00:01:01 UTC (decided after a question); wait until it is resumed [retry_after_ms 10000]
  fleet.resumed {"of":"credential","name":"loop"}
{"paused":false}
  queue.claimed {"task":3,"fence":7,"agent":"loop","attempt":1}
{"tasks":[{"task":3,"fence":7,"attempt":1,"until":91000,"priority":100}]}
  queue.cancelled {"task":4}
  queue.cancelled {"task":6}
{"tasks":2}
