# The grandchild dies, and its parent is done without it. The deadline of the run still ends it.
> heron queue.push {"queue":"q","deadline_ms":1000}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"q","step":"document","parent":$t1,"fence":$f}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"pay","step":"pay","parent":$t2,"fence":$f2}
> heron queue.claim {"queue":"pay"}
> heron queue.fail {"task":$t3,"fence":$f3,"fatal":true}
> heron queue.finish {"task":$t2,"fence":$f2}
> owner queue.retry {"tasks":[$t3]}
> time +1000
> pulse
> save_load
> owner queue.retry {"tasks":[$t1]}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"document"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.claimed {"task":4,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":5,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"pay","task":6,"state":"ready"}
  queue.stepped {"task":4,"kind":"child","name":"pay"}
{"task":6,"state":"ready","existing":false,"order":1}
  queue.claimed {"task":6,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":6,"fence":7,"attempt":1,"until":31000,"priority":100}]}
  queue.failed {"task":6,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.finished {"task":4}
{"state":"done","tasks":[]}
  agent.met {"agent":"owner","id":8}
  queue.retried {"task":6}
{"tasks":[6],"kept":[],"skipped":[],"left":[]}
  queue.cancelled {"task":6}
  queue.cancelled {"task":2}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
