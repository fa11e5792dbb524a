> heron lock.acquire {"names":["a"],"separate":true}
> heron lock.acquire {"names":["b"],"separate":true}
> heron lock.acquire {"names":["b"],"separate":true,"wait_ms":9000}
> heron lock.acquire {"names":["a"],"separate":true,"wait_ms":9000}
> heron lock.acquire {"names":["b"],"separate":true,"inside":[$l1],"wait_ms":9000}
> heron lock.acquire {"names":["a"],"separate":true,"inside":[$l2],"wait_ms":9000}
---
  agent.met {"agent":"heron","id":1}
  lock.acquired {"lock":2,"fence":3,"agent":"heron","names":["a"]}
{"lock":2,"fence":3,"names":["a"],"shared":false,"until":31000}
  lock.acquired {"lock":4,"fence":5,"agent":"heron","names":["b"]}
{"lock":4,"fence":5,"names":["b"],"shared":false,"until":31000}
  lock.blocked {"agent":"heron","names":["b"],"behind":"heron"}
parked as #5
  lock.blocked {"agent":"heron","names":["a"],"behind":"heron"}
parked as #6
  lock.blocked {"agent":"heron","names":["b"],"behind":"heron"}
parked as #7
held: deadlock: `heron` waits for `heron`, which holds `a`; `heron` waits for `heron`, which holds `b`; release your locks, or lock all names in one `acquire` [holder heron]
