> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.annotate {"task":$t1,"fence":$f,"cancel_grace_ms":60000}
> owl queue.cancel {"tasks":[$t1]}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"cancel":true}]}
> heron queue.finish {"task":$t1,"fence":$f}
> owl queue.retry {"tasks":[$t1]}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"debit"}
> owl queue.cancel {"tasks":[$t1]}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"cancel":true}]}
> heron queue.step {"task":$t1,"fence":$f,"name":"refund"}
> heron queue.finish {"task":$t1,"fence":$f}
> owl queue.retry {"tasks":[$t1]}
# From a step of the compensation, the cancel stays.
> owl queue.retry {"tasks":[$t1],"from":"refund"}
> ask queue.show {"task":$t1}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"refund"}
> heron queue.finish {"task":$t1,"fence":$f}
> owl queue.retry {"tasks":[$t1],"force":true}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
{"state":"leased","missing":[]}
  agent.met {"agent":"owl","id":4}
  queue.progressed {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[2]}
  queue.stepped {"task":2,"kind":"cancel","name":"(cancel)"}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.cancelled {"task":2}
{"state":"cancelled","tasks":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"step","name":"debit"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
  queue.progressed {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[2]}
  queue.stepped {"task":2,"kind":"cancel","name":"(cancel)"}
{"state":"leased","over":[0],"after":4,"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"refund"}
{"until":31000,"existing":false,"order":8,"reopened":[],"cancelling":false}
  queue.cancelled {"task":2}
{"state":"cancelled","tasks":[]}
conflict: task 2 stays cancelled: its cancel is final, because `refund` followed it (rule 3); if nothing was undone, `synod queue retry 2 --force` goes on with all results and keys; otherwise `synod queue retry 2 --from STEP` repeats all steps from the earliest that was undone, with new idempotency keys
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
{"task":2,"queue":"q","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[{"attempt":1,"agent":"heron","at":1000,"reason":"cancelled"},{"attempt":1,"agent":"heron","at":1000,"reason":"cancelled"}],"steps":2,"labels":[],"cancel":"delivered"}
  queue.claimed {"task":2,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":31000,"priority":100,"steps":2,"restarts":1}]}
  queue.stepped {"task":2,"kind":"step","name":"refund"}
{"until":31000,"existing":false,"order":10,"reopened":[],"cancelling":false}
  queue.cancelled {"task":2}
{"state":"cancelled","tasks":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"debit","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":3,"order":4,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"forced"},{"name":"refund","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":9,"order":10,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"forced"}],"warnings":[],"cancel_grace_ms":60000,"waiting":false,"transcript":[]}
