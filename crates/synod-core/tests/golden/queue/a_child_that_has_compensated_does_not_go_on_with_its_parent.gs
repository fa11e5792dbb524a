> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"book"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t2]}]}
> wren queue.claim {"queue":"c"}
> wren queue.annotate {"task":$t2,"fence":$f,"cancel_grace_ms":60000}
> wren queue.step {"task":$t2,"fence":$f,"name":"hotel"}
> owl queue.cancel {"tasks":[$t1]}
> owl queue.retry {"tasks":[$t1]}
> wren queue.suspend {"task":$t2,"fence":$f,"waits":[{"cancel":true}]}
> wren queue.step {"task":$t2,"fence":$f,"name":"undo hotel"}
> wren queue.finish {"task":$t2,"fence":$f}
> owl queue.retry {"tasks":[$t1]}
> owl queue.retry {"tasks":[$t2],"from":"hotel"}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"c","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"book"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
  agent.met {"agent":"wren","id":5}
  queue.claimed {"task":4,"fence":6,"agent":"wren","attempt":1}
{"tasks":[{"task":4,"fence":6,"attempt":1,"until":31000,"priority":100}]}
{"state":"leased","missing":[]}
  queue.stepped {"task":4,"kind":"step","name":"hotel"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
  agent.met {"agent":"owl","id":7}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  queue.progressed {"task":4}
conflict: task 4, below task 2, is still being cancelled; try again when it has ended [retry_after_ms 100]
  queue.stepped {"task":4,"kind":"cancel","name":"(cancel)"}
{"state":"leased","over":[0],"after":2,"cancelling":false}
  queue.stepped {"task":4,"kind":"step","name":"undo hotel"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
  queue.cancelled {"task":4}
{"state":"cancelled","tasks":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[4]}
  queue.retried {"task":4}
{"tasks":[4],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"book","occurrence":1,"kind":"child","state":"open","began":1000,"child":4,"options":[],"number":1,"reopened":false,"bookkeeping":false,"keyed":false,"exempt":"input"}],"warnings":[],"waiting":false,"transcript":[]}
