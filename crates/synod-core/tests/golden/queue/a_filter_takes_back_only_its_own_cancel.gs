> heron queue.push {"queue":"q","backoff_ms":0,"labels":["order=1"]}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"one"}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"two"}
> heron queue.push {"queue":"refunds","shielded":true}
> ask queue.list {"label":"order=1","compensations":true,"brief":true}
> owl queue.cancel {"tasks":[$t1,$t2,$t3],"selected_by":"order=1"}
> owl queue.cancel {"tasks":[$t3]}
> owl queue.retry {"tasks":[$t1],"selected_by":""}
> ask queue.why {"task":$t2}
> ask queue.why {"task":$t3}
> owl queue.retry {"tasks":[$t1,$t2,$t3],"selected_by":"order=1"}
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
  queue.pushed {"queue":"refunds","task":6,"state":"ready"}
{"task":6,"state":"ready","existing":false}
{"tasks":[{"task":6,"queue":"refunds","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"parent":2,"labels":["order=1"]}]}
  agent.met {"agent":"owl","id":7}
  queue.cancelled {"task":2}
  queue.cancelled {"task":4}
  queue.cancelled {"task":5}
{"tasks":[2,4,5],"ended":[],"left":[6],"compensating":[]}
{"tasks":[],"ended":[5],"left":[],"compensating":[]}
{"tasks":[],"kept":[],"skipped":[2],"left":[]}
{"state":"cancelled","because":["cancelled at 00:00:01 UTC","retry it with `synod queue retry 4`","it is a child of task 2, and is cancelled if that ends first","a cancel by `order=1` has stopped it; of the retries by a filter, only one by the same takes that back"],"next":0}
{"state":"cancelled","because":["cancelled at 00:00:01 UTC","retry it with `synod queue retry 5`","it is a child of task 2, and is cancelled if that ends first","it was cancelled on its own, or its run no longer needed it, so a retry by a filter skips it"],"next":0}
  queue.retried {"task":2}
  queue.retried {"task":4}
{"tasks":[2,4],"kept":[],"skipped":[5],"left":[5]}
