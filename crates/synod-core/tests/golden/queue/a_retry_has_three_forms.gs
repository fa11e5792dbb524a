> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"think"}
> heron queue.step {"task":$t1,"fence":$f,"name":"a/b","inside":"agent#1"}
> heron queue.step {"task":$t1,"fence":$f,"name":"think","occurrence":2}
> owl queue.retry {"tasks":[$t1],"from":"think"}
> heron queue.finish {"task":$t1,"fence":$f}
> owl queue.retry {"tasks":[$t1]}
> owl queue.retry {"tasks":[$t1],"keep":true}
> owl queue.retry {"tasks":[$t1],"children":"keep"}
> owl queue.retry {"tasks":[$t1],"from":"think","occurrence":2}
> owl queue.retry {"tasks":[$t1],"from":"think","again":["think"]}
> owl queue.retry {"tasks":[$t1],"from":"think#3"}
> owl queue.retry {"tasks":[$t1],"from":"think#2"}
> owl queue.cancel {"tasks":[$t1]}
> owl queue.retry {"tasks":[$t1],"from":"agent#1/a%2Fb#1"}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"step","name":"think"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"a/b"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"think"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
conflict: task 2 is leased; cancel it before you repeat its steps
  queue.finished {"task":2}
{"state":"done","tasks":[]}
  agent.met {"agent":"owl","id":4}
{"tasks":[],"kept":[2],"skipped":[],"left":[]}
invalid: a retry takes no `keep`; send `force`, which keeps all results
invalid: a retry takes no `children`; retry those children by their numbers, with `from` or `force`
invalid: a retry takes no `occurrence` or `inside`; give `from` a path, such as `agent#1/tool#2`
invalid: `from` and `again` exclude each other; send one of them
not_found: task 2 has no step `think#3`; list its steps with `synod queue steps 2`, and name a nested or repeated one by its path, such as `agent#1/tool#2`
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"think","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":1,"order":2,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"}],"warnings":[],"waiting":false,"transcript":[]}
