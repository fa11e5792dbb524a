# Two claims in any second: the third waits until the first is a second old.
> owner queue.limit {"name":"q","claims":2,"per_ms":1000}
> owner queue.push_all {"queue":"q","tasks":[{},{},{},{}]}
> heron queue.claim {"queue":"q"}
> time +400
> wren queue.claim {"queue":"q","max":5}
> owl queue.claim {"queue":"q","max":5,"wait_ms":5000}
> ask queue.why {"task":4}
> ask space.why {"about":"queue:q"}
> ask queue.limits {}
> save_load
> time +599
> pulse
> time +1
> pulse
> owner queue.limit {"name":"q","claims":0}
> ask queue.limits {}
> heron queue.claim {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  queue.limited {"name":"q","key":false,"claims":2,"per_ms":1000}
{}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
  queue.pushed {"queue":"q","task":5,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false},{"task":4,"state":"ready","existing":false},{"task":5,"state":"ready","existing":false}]}
  agent.met {"agent":"heron","id":6}
  queue.claimed {"task":2,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":7,"attempt":1,"until":31000,"priority":100}]}
  agent.met {"agent":"wren","id":8}
  queue.claimed {"task":3,"fence":9,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":9,"attempt":1,"until":31400,"priority":100}]}
  agent.met {"agent":"owl","id":10}
parked as #7
{"state":"ready","because":["the rate limit of the queue `q` is reached: 2 in 1 s; the next claim is at 00:00:02 UTC"],"next":2000}
{"found":[{"kind":"queue","name":"q","because":["it has 2 ready, 2 leased","the rate limit of the queue `q` is reached: 2 in 1 s; the next claim is at 00:00:02 UTC","1 agent waits for a task from it"],"next":[],"facts":[{"ready":2,"leased":2,"waiting":0,"parked":0,"done":0,"dead":0,"cancelled":0,"pushed":4,"claimers":1,"paused":false,"oldest":1000},{"paused":[],"budgets":[],"protected":[],"held":[],"alerted":[]},{"accounts":[]}]}]}
{"limits":[{"name":"q","key":false,"claims":2,"per_ms":1000,"until":2000}]}
  queue.claimed {"task":4,"fence":11,"agent":"owl","attempt":1}
answer to #7: {"tasks":[{"task":4,"fence":11,"attempt":1,"until":32000,"priority":100}]}
  queue.limited {"name":"q","key":false,"claims":0,"per_ms":60000}
{}
{"limits":[]}
  queue.claimed {"task":5,"fence":12,"agent":"heron","attempt":1}
{"tasks":[{"task":5,"fence":12,"attempt":1,"until":32000,"priority":100}]}
