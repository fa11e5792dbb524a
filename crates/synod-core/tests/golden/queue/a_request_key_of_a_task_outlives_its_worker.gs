> owner space.grant {"principal":"other","role":"agent","prefixes":["o"]}
> owner queue.push_all {"queue":"q","tasks":[{"backoff_ms":0},{}]}
> heron queue.claim {"queue":"q","lease_ms":1000}
> heron key=k@$t1 kv.increment {"key":"n"}
> wren key=l@$t1 kv.increment {"key":"n"}
> time +2000
> wren queue.claim {"queue":"q","max":2}
> wren key=k@$t1 kv.increment {"key":"n"}
> heron key=l@$t1 kv.increment {"key":"n"}
> other/other key=k@$t1 kv.increment {"key":"n"}
> wren key=k@$t2 kv.increment {"key":"n"}
> wren key=end@$t1 queue.finish {"task":$t1,"fence":$f2}
> wren key=end@$t1 queue.finish {"task":$t1,"fence":$f2}
> wren key=after@$t1 kv.increment {"key":"n"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"other","role":"agent"}
{}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false}]}
  agent.met {"agent":"heron","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":2000,"priority":100}]}
  kv.incremented {"key":"n","revision":6,"value":1}
{"value":1,"revision":6}
stale: this request key belongs to task 2, which is not leased to you; stop working on it
  queue.expired {"task":2,"agent":"heron","state":"ready","why":"lease"}
  agent.met {"agent":"wren","id":7}
  queue.claimed {"task":2,"fence":8,"agent":"wren","attempt":2}
  queue.claimed {"task":3,"fence":9,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":8,"attempt":2,"until":33000,"priority":100,"interrupted":1},{"task":3,"fence":9,"attempt":1,"until":33000,"priority":100}]}
{"value":1,"revision":6}
stale: this request key belongs to task 2, which is not leased to you; stop working on it
denied: `other` has no access to task 2, so it cannot use its request keys; leave out `Synod-Task`
  kv.incremented {"key":"n","revision":10,"value":2}
{"value":2,"revision":10}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
{"state":"done","tasks":[]}
  kv.incremented {"key":"n","revision":11,"value":3}
{"value":3,"revision":11}
