# The window forgets a key after a while; that of an unfinished task still counts.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron key=k@$t1 kv.increment {"key":"n"}
> heron queue.release {"task":$t1,"fence":$f1}
> time +900000000
> heron key=a kv.increment {"key":"other"}
> time +900000000
> heron key=b queue.claim {"queue":"q"}
> save_load
> heron key=k@$t1 kv.increment {"key":"n"}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  kv.incremented {"key":"n","revision":4,"value":1}
{"value":1,"revision":4}
  queue.released {"task":2}
{"state":"ready"}
  kv.incremented {"key":"other","revision":5,"value":1}
{"value":1,"revision":5}
  queue.claimed {"task":2,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":1800031000,"priority":100}]}
{"value":1,"revision":4}
