> owner queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q","lease_ms":1000}
> heron lock.acquire {"names":["n"],"separate":true,"task":$t,"ttl_ms":60000}
> heron lock.acquire {"names":["m"],"task":$t,"ttl_ms":60000}
> robin lock.acquire {"names":["n"],"task":$t}
> robin lock.acquire {"names":["n"],"wait_ms":60000}
> time +2000
> wren queue.claim {"queue":"q"}
> save_load
> wren lock.acquire {"names":["n"],"separate":true,"task":$t}
> wren lock.acquire {"names":["n"],"separate":true,"task":$t}
> heron if_lock=n@$f2 kv.put {"key":"n","value":1}
> heron lock.renew {"lock":$l2,"fence":$f3}
> wren if_lock=m@$f3 kv.put {"key":"m","value":1}
> wren lock.release {"lock":$l2,"fence":$f3}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":2000,"priority":100}]}
  lock.acquired {"lock":5,"fence":6,"agent":"heron","names":["n"]}
{"lock":5,"fence":6,"names":["n"],"shared":false,"until":61000}
  lock.acquired {"lock":7,"fence":8,"agent":"heron","names":["m"]}
{"lock":7,"fence":8,"names":["m"],"shared":false,"until":61000}
held: `n` is locked by `heron` (since 00:00:01 UTC, until 00:01:01 UTC unless renewed); send `wait_ms` to wait for it, ask `heron`, or do other work first [holder heron] [retry_after_ms 60000]
  agent.met {"agent":"robin","id":9}
  lock.blocked {"agent":"robin","names":["n"],"behind":"heron"}
parked as #8
  queue.expired {"task":2,"agent":"heron","state":"ready","why":"lease"}
  agent.met {"agent":"wren","id":10}
  queue.claimed {"task":2,"fence":11,"agent":"wren","attempt":2}
{"tasks":[{"task":2,"fence":11,"attempt":2,"until":33000,"priority":100,"interrupted":1}]}
  lock.released {"lock":5,"agent":"wren","names":["n"]}
  lock.acquired {"lock":12,"fence":13,"agent":"wren","names":["n"]}
{"lock":12,"fence":13,"names":["n"],"shared":false,"until":33000}
held: `n` is already requested by `robin`; send `wait_ms` to wait for it, or do other work first [holder robin]
stale: you do not hold `n` under fence 6: `wren` has held it since 00:00:03 UTC as lock 12; stop writing and acquire it again [holder wren]
stale: lock 7 is held by `wren`, not by you (`heron`); send the command as its holder, or let an admin end the lock with `synod lock break 7` [holder wren]
  kv.put {"key":"m","revision":14}
{"revision":14}
  lock.released {"lock":7,"agent":"wren","names":["m"]}
{"names":["m"]}
