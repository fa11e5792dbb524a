# The first record wins and its usage counts once. A later attempt reads it, and a retry from it forgets it.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":2,"fence":3,"name":"plan","result":["a"],"usage":{"tokens":5},"digest":"x","took_ms":200}
> heron queue.step {"task":2,"fence":3,"name":"plan","result":["b"],"usage":{"tokens":5}}
> heron queue.step {"task":2,"fence":3,"name":"plan","digest":"y"}
> heron queue.step {"task":2,"fence":3,"name":"plan","occurrence":2}
> heron queue.park {"task":2,"fence":3,"question":"publish?","options":["yes","no"],"step":true}
> owner queue.answer {"task":2,"answer":"yes"}
> save_load
> heron queue.claim {"queue":"q"}
> ask queue.steps {"task":2}
> ask queue.steps {"task":2,"name":"plan","occurrence":1,"brief":true}
> ask queue.why {"task":2}
> heron queue.finish {"task":2,"fence":5,"result":1}
> owner queue.retry {"tasks":[2],"from":"plan#2"}
> heron queue.claim {"queue":"q"}
> ask queue.steps {"task":2}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  fleet.spent {"agent":"heron","tokens":5,"cost":0,"seconds":0,"calls":0}
  queue.stepped {"task":2,"kind":"step","name":"plan"}
{"until":31000,"existing":false,"order":3,"reopened":[],"cancelling":false}
{"until":31000,"existing":true,"order":3,"reopened":[],"cancelling":false}
conflict: the step `plan` of task 2 was recorded with another input; give the new step another name
  queue.stepped {"task":2,"kind":"step","name":"plan"}
{"until":31000,"existing":false,"order":5,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"answer","name":"publish?"}
  queue.parked {"task":2,"question":"publish?"}
{"state":"parked"}
  agent.met {"agent":"owner","id":4}
  queue.answered {"task":2}
{"state":"ready"}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"answer":"yes","answered_by":"owner","answered_as":"owner","asked":"publish?","steps":3}]}
{"steps":[{"name":"plan","occurrence":1,"kind":"step","state":"done","began":800,"ended":1000,"usage":{"tokens":5},"digest":"x","options":[],"bytes":5,"from":"heron","at":1000,"result":["a"],"reopened":false,"bookkeeping":false,"keyed":false},{"name":"plan","occurrence":2,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"reopened":false,"bookkeeping":false,"keyed":false},{"name":"publish?","occurrence":1,"kind":"answer","state":"done","began":1000,"ended":1000,"options":["yes","no"],"bytes":5,"from":"owner","at":1000,"result":"yes","reopened":false,"bookkeeping":false,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
{"steps":[{"name":"plan","occurrence":1,"kind":"step","state":"done","began":800,"ended":1000,"usage":{"tokens":5},"digest":"x","options":[],"bytes":5,"reopened":false,"bookkeeping":false,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
{"state":"leased","because":["leased to `heron` since 00:00:01 UTC under fence 5","unless extended, the lease ends at 00:00:31 UTC and the task is tried again","it has 3 steps, the last is `publish?`; list them with `synod queue steps 2`","with its children it has used 5 tokens"],"next":31000}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":31000,"priority":100,"steps":1,"restarts":1}]}
{"steps":[{"name":"plan","occurrence":1,"kind":"step","state":"done","began":800,"ended":1000,"usage":{"tokens":5},"digest":"x","options":[],"bytes":5,"from":"heron","at":1000,"result":["a"],"reopened":false,"bookkeeping":false,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
