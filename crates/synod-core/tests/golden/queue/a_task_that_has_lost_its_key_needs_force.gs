> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"hold":"stock"}]}
> heron queue.step {"task":$t1,"fence":$f,"name":"read"}
> heron queue.step {"task":$t1,"fence":$f,"name":"write","failed":true,"last":true}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[6]}
> owl queue.retry {"tasks":[$t1]}
> owl queue.retry {"tasks":[$t1],"from":"write"}
> owl queue.retry {"tasks":[$t1],"force":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"hold","name":"stock"}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"read"}
{"until":31000,"existing":false,"order":4,"reopened":[],"cancelling":false}
  queue.stepped {"task":2,"kind":"step","name":"write"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
conflict: task 2 stays dead: it has lost the key `stock`, so what it has read may be outdated; if it is not, `synod queue retry 2 --force` goes on; otherwise undo the effects of all steps since its hold, also in other branches, and repeat them with `synod queue retry 2 --from 'stock'`
conflict: task 2 has lost the key `stock`, so the results that stay may be outdated; undo the effects of all steps since its hold, also in other branches, and repeat them with `synod queue retry 2 --from 'stock'`, or add `--force`
  agent.met {"agent":"owl","id":5}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
