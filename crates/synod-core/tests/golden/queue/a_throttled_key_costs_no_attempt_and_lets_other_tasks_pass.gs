# After a 429, no queue hands out tasks for that model.
> owner queue.push_all {"queue":"q","tasks":[{"rate_key":"large"},{"rate_key":"large"},{"rate_key":"small"}]}
> owner queue.push {"queue":"other","rate_key":"large"}
> heron queue.claim {"queue":"q"}
> heron queue.throttle {"task":2,"fence":$f,"for_ms":2000,"reason":"status 429"}
> heron queue.claim {"queue":"q","max":5}
> wren queue.claim {"queue":"other","wait_ms":5000}
> ask queue.why {"task":2}
> ask queue.limits {}
> save_load
> time +2000
> pulse
> heron queue.claim {"queue":"q","max":5}
> ask queue.limits {}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false},{"task":4,"state":"ready","existing":false}]}
  queue.pushed {"queue":"other","task":5,"state":"ready"}
{"task":5,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":6}
  queue.claimed {"task":2,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":7,"attempt":1,"until":31000,"priority":100}]}
  queue.throttled {"task":2,"name":"large","key":true,"until":3000}
  queue.released {"task":2}
{"until":3000}
  queue.claimed {"task":4,"fence":8,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":8,"attempt":1,"until":31000,"priority":100}]}
  agent.met {"agent":"wren","id":9}
parked as #8
{"state":"ready","because":["the key `large` is held back until 00:00:03 UTC: status 429"],"next":3000}
{"limits":[{"name":"large","key":true,"claims":0,"per_ms":60000,"until":3000,"reason":"status 429"}]}
  queue.claimed {"task":5,"fence":10,"agent":"wren","attempt":1}
answer to #8: {"tasks":[{"task":5,"fence":10,"attempt":1,"until":33000,"priority":100}]}
  queue.claimed {"task":2,"fence":11,"agent":"heron","attempt":1}
  queue.claimed {"task":3,"fence":12,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":11,"attempt":1,"until":33000,"priority":100},{"task":3,"fence":12,"attempt":1,"until":33000,"priority":100}]}
{"limits":[]}

# A purge also finds the tasks of a key that is held back.
> owner queue.limit {"name":"large","key":true,"hold_ms":60000}
> owner queue.push_all {"queue":"q","tasks":[{"rate_key":"large"},{"rate_key":"large"}]}
> owner queue.purge {"queue":"q"}
---
  queue.limited {"name":"large","key":true,"claims":0,"per_ms":60000,"until":63000}
{"until":63000}
  queue.pushed {"queue":"q","task":13,"state":"ready"}
  queue.pushed {"queue":"q","task":14,"state":"ready"}
{"tasks":[{"task":13,"state":"ready","existing":false},{"task":14,"state":"ready","existing":false}]}
  queue.cancelled {"task":13}
  queue.cancelled {"task":14}
{"tasks":2}
