> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"one","seen":0}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"two","seen":0}
> owl queue.cancel {"tasks":[$t2]}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t2,$t3]}]}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[3]}
> ask queue.why {"task":$t1}
> owl queue.retry {"tasks":[$t1]}
# A cancel that follows the retry wins.
> owl queue.cancel {"tasks":[$t3]}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"two","seen":0}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t2,$t3]}]}
> heron queue.fail {"task":$t1,"fence":$f,"causes":[3]}
> owl queue.retry {"tasks":[$t1,$t2,$t3]}
> ask queue.steps {"task":$t1,"all":true}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"c","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"one"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.pushed {"queue":"c","task":5,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"two"}
{"task":5,"state":"ready","existing":false,"order":2}
  agent.met {"agent":"owl","id":6}
  queue.cancelled {"task":4}
{"tasks":[4],"ended":[],"left":[],"compensating":[]}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.cancelled {"task":5}
{"state":"dead","because":["dead since 00:00:01 UTC, after 1 of 20 attempts","retry it with `synod queue retry 2`","it has 2 steps, the last is `two`; list them with `synod queue steps 2`","its retry does not get its child, task 4, any further; see `synod why 4`","attempt 1 by `heron` ended at 00:00:01 UTC: failed without a reason"],"next":0}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[4]}
{"tasks":[],"ended":[5],"left":[],"compensating":[]}
  queue.claimed {"task":2,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":7,"attempt":1,"until":31000,"priority":100,"steps":2}]}
{"task":5,"state":"cancelled","existing":true,"order":2}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.retried {"task":2}
  queue.retried {"task":4}
  queue.retried {"task":5}
{"tasks":[2,4,5],"kept":[],"skipped":[],"left":[]}
{"steps":[{"name":"one","occurrence":1,"kind":"child","state":"open","began":1000,"child":4,"options":[],"number":1,"reopened":false,"bookkeeping":false,"place":0,"keyed":false,"exempt":"input"},{"name":"two","occurrence":1,"kind":"child","state":"open","began":1000,"child":5,"options":[],"number":2,"reopened":false,"bookkeeping":false,"place":0,"keyed":false,"exempt":"input"}],"warnings":[],"waiting":false,"transcript":[]}
