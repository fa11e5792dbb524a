> heron queue.push {"queue":"q","backoff_ms":0,"attempts_max":2}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"card","failed":true}
> heron queue.step {"task":$t1,"fence":$f,"name":"bank"}
> heron queue.fail {"task":$t1,"fence":$f}
> heron queue.claim {"queue":"q"}
> heron queue.fail {"task":$t1,"fence":$f}
> ask queue.why {"task":$t1}
> owl queue.retry {"tasks":[$t1],"again":["card"]}
> owl queue.retry {"tasks":[$t1],"again":["bank"],"force":true}
> owl queue.retry {"tasks":[$t1],"again":["card#1"],"force":true}
> ask queue.steps {"task":$t1,"all":true}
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
  queue.failed {"task":2,"state":"ready","reason":"failed without a reason"}
{"state":"ready","at":0}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":2}
{"tasks":[{"task":2,"fence":4,"attempt":2,"until":31000,"priority":100,"steps":2}]}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
{"state":"dead","because":["dead since 00:00:01 UTC, after 2 of 2 attempts","retry it with `synod queue retry 2`","it has 2 steps, the last is `bank`; list them with `synod queue steps 2`","the failures that it has handled are final (rule 3), such as that of `card`; `synod queue retry 2 --force --again STEP` repeats one with its key","attempt 2 by `heron` ended at 00:00:01 UTC: failed without a reason"],"next":0}
invalid: `again` reopens final failures, and needs `force`; to repeat a result, send `from`
conflict: `bank` of task 2 is no failure that a replay would get; to repeat a result or the step around it, send `from`
  agent.met {"agent":"owl","id":5}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"card","occurrence":1,"kind":"step","state":"failed","began":1000,"ended":1000,"options":[],"number":1,"order":2,"tries":1,"reopened":true,"bookkeeping":false,"keyed":false,"exempt":"forced"},{"name":"bank","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":3,"order":4,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"forced"}],"warnings":[],"waiting":false,"transcript":[]}
