# The child is still there after `task_keep_ms`, and goes with its parent.
> owner space.set {"name":"task_keep_ms","value":1000}
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q","lease_ms":900000}
> heron queue.push {"queue":"c","step":"c","parent":$t1,"fence":$f1}
> heron queue.cancel {"tasks":[$t2]}
> time +120000
> pulse
> save_load
> ask queue.await {"task":$t2}
> heron queue.finish {"task":$t1,"fence":$f1}
> time +120000
> pulse
> ask queue.await {"task":$t2}
---
  agent.met {"agent":"owner","id":1}
  space.set {"name":"task_keep_ms","value":1000}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.claimed {"task":3,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":3,"fence":4,"attempt":1,"until":901000,"priority":100}]}
  queue.pushed {"queue":"c","task":5,"state":"ready"}
  queue.stepped {"task":3,"kind":"child","name":"c"}
{"task":5,"state":"ready","existing":false,"order":1}
  queue.cancelled {"task":5}
{"tasks":[5],"ended":[],"left":[],"compensating":[]}
  queue.forgotten {"tasks":1}
{"state":"cancelled","waiting":false}
  queue.finished {"task":3}
{"state":"done","tasks":[]}
  queue.forgotten {"tasks":1}
  queue.forgotten {"tasks":1}
not_found: there is no task 5; list tasks with `synod queue list` (ended ones are deleted after `task_keep_ms`)
