# The parent has refunded. That holds for its child and its letter, but not for what a shielded step has pushed.
> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"letters"}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"ship"}
> owl queue.cancel {"tasks":[$t3]}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t3]}]}
> heron queue.push {"queue":"refunds","shielded":true}
> heron queue.step {"task":$t1,"fence":$f,"name":"refund"}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[2]}
> owl queue.cancel {"tasks":[$t2]}
> owl queue.cancel {"tasks":[$t4]}
> owl queue.retry {"tasks":[$t2]}
> owl queue.retry {"tasks":[$t3]}
> owl queue.retry {"tasks":[$t4]}
> owl queue.retry {"tasks":[$t3],"force":true}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"letters","task":4,"state":"ready"}
{"task":4,"state":"ready","existing":false}
  queue.pushed {"queue":"c","task":5,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"ship"}
{"task":5,"state":"ready","existing":false,"order":1}
  agent.met {"agent":"owl","id":6}
  queue.cancelled {"task":5}
{"tasks":[5],"ended":[],"left":[],"compensating":[]}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.pushed {"queue":"refunds","task":7,"state":"ready"}
{"task":7,"state":"ready","existing":false}
  queue.stepped {"task":2,"kind":"step","name":"refund"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.cancelled {"task":4}
{"tasks":[4],"ended":[],"left":[],"compensating":[]}
  queue.cancelled {"task":7}
{"tasks":[7],"ended":[],"left":[],"compensating":[]}
conflict: task 4 stays cancelled: task 2, which has led to it, has gone on without it, and may have compensated; retry that task, or if this work is still needed, use `synod queue retry 4 --force`
conflict: task 5 stays cancelled: task 2, which has led to it, has gone on without it, and may have compensated; retry that task, or if this work is still needed, use `synod queue retry 5 --force`
  queue.retried {"task":7}
{"tasks":[7],"kept":[],"skipped":[],"left":[]}
  queue.retried {"task":5}
{"tasks":[5],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"ship","occurrence":1,"kind":"child","state":"cancelled","began":1000,"ended":1000,"child":5,"options":[],"number":1,"order":2,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"},{"name":"refund","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":3,"order":4,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"}],"warnings":[],"waiting":false,"transcript":[]}
