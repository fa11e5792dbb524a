> heron lock.acquire {"names":["n"]}
> wren lock.acquire {"names":["n"],"wait_ms":9000}
> heron lock.acquire {"names":["n"],"wait_ms":9000}
> wren lock.acquire {"names":["n"],"wait_ms":9000}
> robin lock.acquire {"names":["m"]}
> wren lock.acquire {"names":["m"],"wait_ms":9000}
> heron lock.release {"lock":$l1,"fence":$f1}
---
  agent.met {"agent":"heron","id":1}
  lock.acquired {"lock":2,"fence":3,"agent":"heron","names":["n"]}
{"lock":2,"fence":3,"names":["n"],"shared":false,"until":31000}
  agent.met {"agent":"wren","id":4}
  lock.blocked {"agent":"wren","names":["n"],"behind":"heron"}
parked as #4
  lock.blocked {"agent":"heron","names":["n"],"behind":"wren"}
parked as #5
  lock.blocked {"agent":"wren","names":["n"],"behind":"heron"}
parked as #6
  agent.met {"agent":"robin","id":5}
  lock.acquired {"lock":6,"fence":7,"agent":"robin","names":["m"]}
{"lock":6,"fence":7,"names":["m"],"shared":false,"until":31000}
  lock.blocked {"agent":"wren","names":["m"],"behind":"robin"}
parked as #8
  lock.released {"lock":2,"agent":"heron","names":["n"]}
{"names":["n"]}
  lock.acquired {"lock":8,"fence":9,"agent":"wren","names":["n"]}
answer to #4: {"lock":8,"fence":9,"names":["n"],"shared":false,"until":31000}
