# All items were called before the first outcome. The last try of `1` waits for an operator.
> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"0","inside":"bill#1","seen":0,"failed":true}
> heron queue.step {"task":$t1,"fence":$f,"name":"1","inside":"bill#1","seen":0,"failed":true,"last":true}
> heron queue.step {"task":$t1,"fence":$f,"name":"2","inside":"bill#1","seen":0}
> heron queue.step {"task":$t1,"fence":$f,"name":"bill","seen":0,"failed":true,"causes":[2,4]}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[8]}
> ask queue.why {"task":$t1}
> owl queue.retry {"tasks":[$t1]}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"step","name":"0"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"1"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"2"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"bill"}
{"until":31000,"existing":false,"order":8,"reopened":[],"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
{"state":"dead","because":["dead since 00:00:01 UTC, after 1 of 20 attempts","retry it with `synod queue retry 2`","it has 4 steps, the last is `bill`; list them with `synod queue steps 2`","attempt 1 by `heron` ended at 00:00:01 UTC: failed without a reason"],"next":0}
  agent.met {"agent":"owl","id":4}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"0","occurrence":1,"kind":"step","state":"failed","began":1000,"ended":1000,"options":[],"number":1,"order":2,"inside":"bill#1","tries":1,"reopened":true,"bookkeeping":false,"place":0,"keyed":false,"exempt":"input"},{"name":"1","occurrence":1,"kind":"step","state":"failed","began":1000,"ended":1000,"options":[],"number":3,"order":4,"inside":"bill#1","reopened":true,"bookkeeping":false,"place":0,"keyed":false,"exempt":"input"},{"name":"2","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":5,"order":6,"inside":"bill#1","reopened":false,"bookkeeping":false,"place":0,"keyed":false,"exempt":"input"},{"name":"bill","occurrence":1,"kind":"step","state":"failed","began":1000,"ended":1000,"options":[],"number":7,"order":8,"tries":1,"reopened":true,"bookkeeping":false,"place":0,"keyed":false,"exempt":"input"}],"warnings":[],"waiting":false,"transcript":[]}
