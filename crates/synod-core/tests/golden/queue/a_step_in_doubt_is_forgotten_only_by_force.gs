> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"pay"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t2]}]}
> wren queue.claim {"queue":"c"}
> wren queue.step {"task":$t2,"fence":$f,"name":"debit","failed":true,"in_doubt":true,"last":true}
> wren queue.fail {"task":$t2,"fence":$f,"causes":[2]}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t2]}]}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[2]}
> ask queue.why {"task":$t1}
> owl queue.retry {"tasks":[$t1],"from":"pay"}
> owl queue.retry {"tasks":[$t1],"from":"pay","force":true}
# A new child will do its work.
> owl queue.retry {"tasks":[$t2]}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"c","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"pay"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
  agent.met {"agent":"wren","id":5}
  queue.claimed {"task":4,"fence":6,"agent":"wren","attempt":1}
{"tasks":[{"task":4,"fence":6,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":4,"kind":"step","name":"debit"}
{"until":31000,"existing":false,"order":2,"reopened":[],"cancelling":false}
  queue.ready {"task":2}
  queue.failed {"task":4,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.claimed {"task":2,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":7,"attempt":1,"until":31000,"priority":100,"steps":1}]}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
{"state":"dead","because":["dead since 00:00:01 UTC, after 1 of 20 attempts","retry it with `synod queue retry 2`","it has 1 step, the last is `pay`; list them with `synod queue steps 2`","in task 4, below it, `debit` may have lost only its answer; check whether it had its effect","attempt 1 by `heron` ended at 00:00:01 UTC: failed without a reason"],"next":0}
conflict: `debit` of task 4 may have had its effect (rule 7), and would get a new idempotency key; undo that effect if there was one, and add `--force`
  agent.met {"agent":"owl","id":8}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
conflict: task 4 stays dead: a retry above it has put a new task in its place; to do its work twice, use `synod queue retry 4 --force`
