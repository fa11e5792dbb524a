> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.annotate {"task":$t1,"fence":$f,"cancel_grace_ms":60000}
> heron queue.step {"task":$t1,"fence":$f,"name":"debit"}
> heron queue.fail {"task":$t1,"fence":$f,"fatal":true}
> owl queue.cancel {"tasks":[$t1]}
> ask queue.why {"task":$t1}
> owl queue.retry {"tasks":[$t1],"from":"debit"}
> owl queue.retry {"tasks":[$t1]}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"cancel":true}]}
> heron queue.step {"task":$t1,"fence":$f,"name":"refund","failed":true,"last":true}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[6]}
> owl queue.retry {"tasks":[$t1],"selected_by":""}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
{"state":"leased","missing":[]}
  queue.stepped {"task":2,"kind":"step","name":"debit"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  agent.met {"agent":"owl","id":4}
{"tasks":[],"ended":[2],"left":[],"compensating":[]}
{"state":"dead","because":["dead since 00:00:01 UTC, after 1 of 20 attempts","retry it with `synod queue retry 2`","it has 1 step, the last is `debit`; list them with `synod queue steps 2`","it has ended before it had handled its cancel; a retry continues with that","attempt 1 by `heron` ended at 00:00:01 UTC: failed without a reason"],"next":0}
conflict: task 2 has not handled its cancel; continue its compensation with `synod queue retry 2`, or add `--force`
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"steps":1}]}
  queue.stepped {"task":2,"kind":"cancel","name":"(cancel)"}
{"state":"leased","over":[0],"after":2,"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"refund"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"debit","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":1,"order":2,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"},{"name":"(cancel)","occurrence":1,"kind":"cancel","state":"done","began":1000,"ended":1000,"options":[],"number":3,"order":4,"reopened":false,"bookkeeping":false,"place":0,"keyed":false,"exempt":"input"},{"name":"refund","occurrence":1,"kind":"step","state":"failed","began":1000,"ended":1000,"options":[],"number":5,"order":6,"reopened":true,"bookkeeping":false,"keyed":false,"exempt":"input"}],"warnings":[],"cancel_grace_ms":60000,"waiting":false,"transcript":[]}
