> heron agent.join {"name":"heron"}
> heron@$s lock.acquire {"names":["n"],"separate":true}
> heron@$s lock.acquire {"names":["n"],"separate":true}
> heron@$s lock.acquire {"names":["n"]}
> wren lock.acquire {"names":["n"],"wait_ms":9000}
> heron@$s lock.acquire {"names":["n"],"separate":true,"wait_ms":9000}
> heron@$s lock.acquire {"names":["n"],"separate":true,"inside":[$l1]}
> heron@$s lock.acquire {"names":["n"],"separate":true,"inside":[$l1],"wait_ms":9000}
> robin lock.acquire {"names":["n"],"inside":[$l1]}
> save_load
> heron@$s lock.release {"lock":$l2,"fence":$f2}
> heron@$s lock.release {"lock":$l3,"fence":$f3}
> heron@$s lock.release {"lock":$l1,"fence":$f1}
> wren lock.release {"lock":$l4,"fence":$f4}
---
  agent.met {"agent":"heron","id":1}
  agent.joined {"agent":"heron","session":2,"instance":""}
{"agent":"heron","id":1,"session":2,"handle":"heron@2","ttl_ms":30000}
  lock.acquired {"lock":3,"fence":4,"agent":"heron","names":["n"]}
{"lock":3,"fence":4,"names":["n"],"shared":false,"until":31000}
held: `n` is locked by `heron` (your own agent, in another block or task) (since 00:00:01 UTC, until 00:00:31 UTC unless renewed); send `wait_ms` to wait for it, ask `heron`, or do other work first [holder heron] [retry_after_ms 30000]
held: `n` is locked by `heron` (your own agent, in another block or task) (since 00:00:01 UTC, until 00:00:31 UTC unless renewed); send `wait_ms` to wait for it, ask `heron`, or do other work first [holder heron] [retry_after_ms 30000]
  agent.met {"agent":"wren","id":5}
  lock.blocked {"agent":"wren","names":["n"],"behind":"heron"}
parked as #7
  lock.blocked {"agent":"heron","names":["n"],"behind":"wren"}
parked as #8
  lock.acquired {"lock":6,"fence":7,"agent":"heron","names":["n"]}
{"lock":6,"fence":7,"names":["n"],"shared":false,"until":31000}
  lock.blocked {"agent":"heron","names":["n"],"behind":"heron"}
parked as #10
held: `n` is already requested by `heron`; send `wait_ms` to wait for it, or do other work first [holder heron]
  lock.released {"lock":6,"agent":"heron","names":["n"]}
{"names":["n"]}
  lock.acquired {"lock":8,"fence":9,"agent":"heron","names":["n"]}
answer to #10: {"lock":8,"fence":9,"names":["n"],"shared":false,"until":31000}
  lock.released {"lock":8,"agent":"heron","names":["n"]}
{"names":["n"]}
  lock.released {"lock":3,"agent":"heron","names":["n"]}
{"names":["n"]}
  lock.acquired {"lock":10,"fence":11,"agent":"wren","names":["n"]}
answer to #7: {"lock":10,"fence":11,"names":["n"],"shared":false,"until":31000}
  lock.released {"lock":10,"agent":"wren","names":["n"]}
{"names":["n"]}
  lock.acquired {"lock":12,"fence":13,"agent":"heron","names":["n"]}
answer to #8: {"lock":12,"fence":13,"names":["n"],"shared":false,"until":31000}
