> owner queue.push_all {"queue":"q","tasks":[{},{}]}
> heron queue.claim {"queue":"q","max":2}
> ask space.lost {"agent":"heron","fences":[$f1,$f2]}
> owner queue.cancel {"tasks":[3]}
> ask space.lost {"agent":"heron","fences":[$f1,$f2]}
> ask space.lost {"agent":"wren","fences":[$f1]}
> owner fleet.pause {"agent":"heron","gently":true,"reason":"lunch"}
> ask space.lost {"agent":"heron","fences":[$f1]}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false}]}
  agent.met {"agent":"heron","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
  queue.claimed {"task":3,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100},{"task":3,"fence":6,"attempt":1,"until":31000,"priority":100}]}
{"lost":[]}
  queue.cancelled {"task":3}
{"tasks":[3],"ended":[],"left":[],"compensating":[]}
{"lost":[6]}
{"lost":[5]}
  fleet.paused {"of":"agent","name":"heron","by":"owner"}
{"paused":true}
{"lost":[],"stop":"the agent `heron` was paused by `owner` at 00:00:01 UTC (lunch)"}
