# `bank` has followed the failure of `card`, and nothing has followed that of `mail`. Old workers see neither.
> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"card","failed":true}
> heron queue.step {"task":$t1,"fence":$f,"name":"bank"}
> heron queue.step {"task":$t1,"fence":$f,"name":"mail","inside":"tool#1","failed":true}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[6]}
> save_load
> ask queue.steps {"task":$t1,"all":true}
> ask queue.steps {"task":$t1}
> heron queue.claim {"queue":"q"}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[2]}
> ask queue.why {"task":$t1}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"step","name":"card"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"bank"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"mail"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
  queue.failed {"task":2,"state":"ready","reason":"failed without a reason"}
{"state":"ready","at":0}
{"steps":[{"name":"card","occurrence":1,"kind":"step","state":"failed","began":1000,"ended":1000,"options":[],"number":1,"order":2,"tries":1,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"},{"name":"bank","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":3,"order":4,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"},{"name":"mail","occurrence":1,"kind":"step","state":"failed","began":1000,"ended":1000,"options":[],"number":5,"order":6,"inside":"tool#1","tries":1,"reopened":true,"bookkeeping":false,"keyed":false,"exempt":"input"}],"warnings":[],"waiting":false,"transcript":[]}
{"steps":[{"name":"bank","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"reopened":false,"bookkeeping":false,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":2}
{"tasks":[{"task":2,"fence":4,"attempt":2,"until":31000,"priority":100,"steps":3}]}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
{"state":"dead","because":["dead since 00:00:01 UTC, after 2 of 20 attempts","the failure of `card` is final, because `bank`, `mail` followed it (rule 3); in the code, use `retries`, or `task.each` for a batch; if nothing was undone, `synod queue retry 2 --force` repeats it with its key; otherwise `synod queue retry 2 --from STEP` repeats all steps from the earliest that was undone, with new idempotency keys","it has 3 steps, the last is `mail`; list them with `synod queue steps 2`","attempt 2 by `heron` ended at 00:00:01 UTC: failed without a reason"],"next":0,"remedy":"the failure of `card` is final, because `bank`, `mail` followed it (rule 3); in the code, use `retries`, or `task.each` for a batch; if nothing was undone, `synod queue retry 2 --force` repeats it with its key; otherwise `synod queue retry 2 --from STEP` repeats all steps from the earliest that was undone, with new idempotency keys"}
