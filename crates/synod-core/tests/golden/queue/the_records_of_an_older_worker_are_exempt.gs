# Its inputs may be timestamps. After its warning about a departure, no replay can follow all its records.
> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":$t1,"fence":$f,"name":"old","input":1}
> ask queue.steps {"task":$t1,"all":true}
> heron queue.annotate {"task":$t1,"fence":$f,"warning":"the function has returned; code between calls must be deterministic"}
> heron queue.step {"task":$t1,"fence":$f,"name":"new","input":2,"checked":true}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"step","name":"old"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
{"steps":[{"name":"old","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":1,"order":2,"input":1,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"}],"warnings":[],"waiting":false,"transcript":[]}
{"state":"leased","missing":[]}
  queue.stepped {"task":2,"kind":"step","name":"new"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
{"steps":[{"name":"old","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":1,"order":2,"input":1,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"forced"},{"name":"new","occurrence":1,"kind":"step","state":"done","began":1000,"ended":1000,"options":[],"number":3,"order":4,"input":2,"reopened":false,"bookkeeping":false,"keyed":false}],"warnings":["the function has returned; code between calls must be deterministic"],"waiting":false,"transcript":[]}
