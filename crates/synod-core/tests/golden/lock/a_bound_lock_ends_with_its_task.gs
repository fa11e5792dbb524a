> owner queue.push {"queue":"land"}
> wren lock.acquire {"names":["a"],"ttl_ms":1000}
> wren lock.bind {"lock":4,"fence":5,"task":2}
> time +5000
> save_load
> heron lock.acquire {"names":["a"]}
> heron lock.acquire {"names":["a"],"wait_ms":60000}
> ask lock.list {}
> owner queue.cancel {"tasks":[2]}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"land","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":3}
  lock.acquired {"lock":4,"fence":5,"agent":"wren","names":["a"]}
{"lock":4,"fence":5,"names":["a"],"shared":false,"until":2000}
{"until":86401000}
held: `a` is locked by `wren` (since 00:00:01 UTC, until task 2 has ended); send `wait_ms` to wait for it, ask `wren`, or do other work first [holder wren] [retry_after_ms 86395000]
  agent.met {"agent":"heron","id":6}
  lock.blocked {"agent":"heron","names":["a"],"behind":"wren"}
parked as #7
{"locks":[{"lock":4,"fence":5,"agent":"wren","names":["a"],"shared":false,"since":1000,"until":86401000,"task":2}]}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  lock.released {"lock":4,"agent":"wren","names":["a"]}
  lock.acquired {"lock":7,"fence":8,"agent":"heron","names":["a"]}
answer to #7: {"lock":7,"fence":8,"names":["a"],"shared":false,"until":36000}

# The task has ended already.
> wren lock.acquire {"names":["b"]}
> wren lock.bind {"lock":$l,"fence":$f,"task":2}
---
  lock.acquired {"lock":9,"fence":10,"agent":"wren","names":["b"]}
{"lock":9,"fence":10,"names":["b"],"shared":false,"until":36000}
{"until":86406000}
  lock.released {"lock":9,"agent":"wren","names":["b"]}
