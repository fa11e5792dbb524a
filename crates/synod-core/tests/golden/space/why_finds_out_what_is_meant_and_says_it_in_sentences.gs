# Heron works on something, wren stands in line behind it.
> heron agent.join {"name":"heron","instance":"a"}
> heron queue.push {"queue":"work","body":1}
> heron queue.claim {"queue":"work"}
> heron lock.acquire {"names":["src/**"],"note":"new login"}
> wren lock.acquire {"names":["src/a"],"wait_ms":60000}
> wren mail.send {"to":"heron","body":"may I?"}
> heron kv.put {"key":"work","value":"in words"}
---
  agent.met {"agent":"heron","id":1}
  agent.joined {"agent":"heron","session":2,"instance":"a"}
{"agent":"heron","id":1,"session":2,"handle":"heron@2","ttl_ms":30000}
  queue.pushed {"queue":"work","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.claimed {"task":3,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":3,"fence":4,"attempt":1,"until":31000,"priority":100,"body":1}]}
  lock.acquired {"lock":5,"fence":6,"agent":"heron","names":["src/**"]}
{"lock":5,"fence":6,"names":["src/**"],"shared":false,"until":31000}
  agent.met {"agent":"wren","id":7}
  lock.blocked {"agent":"wren","names":["src/a"],"behind":"heron"}
parked as #7
  mail.sent {"to":"heron","message":8,"from":"wren"}
{"message":8,"waiting":1}
  kv.put {"key":"work","revision":9}
{"revision":9}

# A number is one thing, a name everything that is so called.
> ask space.why {"about":"$t"}
> ask space.why {"about":"task $t@$f"}
> ask space.why {"about":"work"}
---
{"found":[{"kind":"task","name":"3","state":"leased","because":["leased to `heron` since 00:00:01 UTC under fence 4","unless extended, the lease ends at 00:00:31 UTC and the task is tried again","the next deadline is in 30 s"],"next":[],"facts":[{"state":"leased","because":["leased to `heron` since 00:00:01 UTC under fence 4","unless extended, the lease ends at 00:00:31 UTC and the task is tried again"],"next":31000},{"task":3,"queue":"work","state":"leased","priority":100,"attempts":1,"attempts_max":20,"pushed":1000,"at":31000,"holder":"heron","fence":4,"held_since":1000,"stuck":false,"after":[],"options":[],"history":[],"labels":[]}]}]}
{"found":[{"kind":"task","name":"3@6","state":"leased","because":["leased to `heron` since 00:00:01 UTC under fence 4","unless extended, the lease ends at 00:00:31 UTC and the task is tried again","the next deadline is in 30 s"],"next":[],"facts":[{"state":"leased","because":["leased to `heron` since 00:00:01 UTC under fence 4","unless extended, the lease ends at 00:00:31 UTC and the task is tried again"],"next":31000},{"task":3,"queue":"work","state":"leased","priority":100,"attempts":1,"attempts_max":20,"pushed":1000,"at":31000,"holder":"heron","fence":4,"held_since":1000,"stuck":false,"after":[],"options":[],"history":[],"labels":[]}]}]}
{"found":[{"kind":"queue","name":"work","because":["it has 1 leased"],"next":[],"facts":[{"ready":0,"leased":1,"waiting":0,"parked":0,"done":0,"dead":0,"cancelled":0,"pushed":1,"claimers":0,"paused":false},{"paused":[],"budgets":[],"protected":[],"held":[],"alerted":[]},{"accounts":[]}]},{"kind":"key","name":"work","because":["it is at revision 9, written 0 ms ago by `heron`","its value is \"in words\""],"next":["earlier values: synod kv history work"],"facts":[{"key":"work","value":"in words","revision":9,"since":1000,"changed":1000,"agent":"heron"}]}]}

# What an agent has in hand, and what waits for it.
> time +5000
> pulse
> ask space.why {"about":"heron"}
> ask space.why {"about":"agent:wren","now":1000}
---
{"found":[{"kind":"agent","name":"heron","because":["it is active; its last request was 5.0 s ago","session 2 of process `a` expires in 25 s unless it sends another request","it holds task 3 of `work`; the lease expires in 25 s","it holds lock 5 on `src/**`, note: new login; the lock expires in 25 s","1 unread message in its mailbox; it has never read its mail"],"next":[],"facts":[{"agent":"heron","id":1,"state":"here","principal":"owner","capabilities":[],"since":1000,"last":1000,"sessions":[{"session":2,"instance":"a","since":1000,"last":1000,"ttl_ms":30000}]},{"tasks":[{"task":3,"queue":"work","state":"leased","priority":100,"attempts":1,"attempts_max":20,"pushed":1000,"at":31000,"holder":"heron","fence":4,"held_since":1000,"stuck":false,"after":[],"options":[],"history":[],"body":1,"labels":[]}]},{"locks":[{"lock":5,"fence":6,"agent":"heron","names":["src/**"],"shared":false,"since":1000,"until":31000,"note":"new login"}]},{"waits":[]},{"waits":[]},{"boxes":[{"agent":"heron","unread":1,"leased":0,"read":0,"dead":0,"cancelled":0,"sent":1,"readers":0}]},{"jobs":[]}]}]}
{"found":[{"kind":"agent","name":"wren","because":["it has never joined, so it has no session; its last request was 0 ms ago","it holds no task and no lock","it started waiting for `src/a` 0 ms ago, behind `heron`, which holds `src/**` (lock 5)"],"next":[],"facts":[{"agent":"wren","id":7,"state":"away","principal":"owner","capabilities":[],"since":1000,"last":1000,"sessions":[]},{"tasks":[]},{"locks":[]},{"waits":[{"ticket":7,"agent":"wren","names":["src/a"],"shared":false,"since":1000,"until":61000,"behind":[{"agent":"heron","lock":5,"names":["src/**"]}]}]},{"waits":[{"ticket":7,"agent":"wren","machine":"lock","since":1000,"until":61000,"attached":true}]},{"boxes":[{"agent":"wren","unread":0,"leased":0,"read":0,"dead":0,"cancelled":0,"sent":0,"readers":0}]},{"jobs":[]}]}]}

# A file is free until somebody holds it; another word is nothing.
> ask space.why {"about":"docs/a"}
> ask space.why {"about":"src/b"}
> ask space.why {"about":"nothing"}
> ask space.why {"about":"lock:nothing"}
---
{"found":[{"kind":"lock","name":"docs/a","state":"free","because":["`docs/a` is free and no agent waits for it; `synod lock acquire docs/a` locks it"],"next":[],"facts":[{"state":"free","because":["`docs/a` is free and no agent waits for it; `synod lock acquire docs/a` locks it"],"next":0}]}]}
{"found":[{"kind":"lock","name":"src/b","state":"held","because":["`heron` holds `src/**` as lock 5 (since 00:00:01 UTC, until 00:00:31 UTC unless renewed, note: \"new login\")","the next deadline is in 25 s"],"next":[],"facts":[{"state":"held","because":["`heron` holds `src/**` as lock 5 (since 00:00:01 UTC, until 00:00:31 UTC unless renewed, note: \"new login\")"],"next":31000}]}]}
not_found: nothing found for `nothing`: no task, lock, message, agent, queue, key, group, topic, journal, blob, upload, election, schedule, pipeline, doc, text, ledger, auction, ballot, item or job has this name or number; search with: synod status, synod queue list, synod kv list
{"found":[{"kind":"lock","name":"nothing","state":"free","because":["`nothing` is free and no agent waits for it; `synod lock acquire nothing` locks it"],"next":[],"facts":[{"state":"free","because":["`nothing` is free and no agent waits for it; `synod lock acquire nothing` locks it"],"next":0}]}]}
