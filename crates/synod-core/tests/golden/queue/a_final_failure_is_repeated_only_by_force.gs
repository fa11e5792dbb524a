# `refund` has followed the failure of `send`. Only records from before the forced retry are exempt.
> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"send","failed":true,"checked":true}
> heron queue.step {"task":$t1,"fence":$f,"name":"refund"}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[2]}
> owl queue.retry {"tasks":[$t1]}
> heron queue.claim {"queue":"q"}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[2]}
> owl queue.retry {"tasks":[$t1],"force":true}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"send","seen":0}
> ask queue.steps {"task":$t1,"all":true}
> heron queue.finish {"task":$t1,"fence":$f}
# The repeated step is recorded last, so `from` would forget too little or too much.
> owl queue.retry {"tasks":[$t1],"from":"send"}
> owl queue.retry {"tasks":[$t1],"from":"send","force":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"step","name":"send"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"refund"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  agent.met {"agent":"owl","id":4}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"steps":2}]}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":31000,"priority":100,"steps":2}]}
  queue.stepped {"task":2,"kind":"step","name":"send"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
{"steps":[{"name":"refund","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":3,"order":4,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"forced"},{"name":"send","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":5,"order":6,"tries":1,"reopened":false,"bookkeeping":false,"place":0,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
conflict: a forced retry has recorded steps out of their turn; check those that `synod queue steps 2` lists after this one, and add `--force`
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
