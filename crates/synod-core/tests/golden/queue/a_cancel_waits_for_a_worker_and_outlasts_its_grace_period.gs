# The period begins at the claim. After it, a retry continues the compensation.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.annotate {"task":$t1,"fence":$f,"cancel_grace_ms":500}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"signal":"go"},{"cancel":true}]}
> heron queue.cancel {"tasks":[$t1]}
> time +5000
> pulse
> ask queue.why {"task":$t1}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"cancel":true}]}
> time +500
> pulse
> save_load
> heron queue.retry {"tasks":[$t1]}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"refund"}
> heron queue.finish {"task":$t1,"fence":$f}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
{"state":"leased","missing":[]}
  queue.stepped {"task":2,"kind":"signal","name":"go"}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
  queue.progressed {"task":2}
  queue.ready {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[2]}
{"state":"ready","because":["it can be claimed from `q`; at most 1 ready tasks, itself included, have the same or a higher priority","it has 1 step, the last is `go`; list them with `synod queue steps 2`","it was cancelled, and compensates when a worker takes it; `synod queue cancel 2 --force` ends it now"],"next":0}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":36000,"priority":100,"steps":1,"cancelling":6500}]}
  queue.stepped {"task":2,"kind":"cancel","name":"(cancel)"}
{"state":"leased","over":[0],"after":1,"cancelling":false}
  queue.cancelled {"task":2}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":36500,"priority":100,"steps":2}]}
  queue.stepped {"task":2,"kind":"step","name":"refund"}
{"until":36500,"existing":false,"order":5,"reopened":[],"cancelling":false}
  queue.cancelled {"task":2}
{"state":"cancelled","tasks":[]}
