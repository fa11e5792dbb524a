> heron queue.push {"queue":"q","attempts_max":2,"backoff_ms":0}
> heron queue.push {"queue":"q","attempts_max":2,"backoff_ms":0}
> heron queue.push {"queue":"q","attempts_max":2,"backoff_ms":0}
> wren queue.claim {"queue":"q","max":3,"lease_ms":1000}
> heron queue.push {"queue":"q"}
> time +1000
> wren queue.claim {"queue":"q","max":4,"process":1}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
{"task":4,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":5}
  queue.claimed {"task":2,"fence":6,"agent":"wren","attempt":1}
  queue.claimed {"task":3,"fence":7,"agent":"wren","attempt":1}
  queue.claimed {"task":4,"fence":8,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":2000,"priority":100},{"task":3,"fence":7,"attempt":1,"until":2000,"priority":100},{"task":4,"fence":8,"attempt":1,"until":2000,"priority":100}]}
  queue.pushed {"queue":"q","task":9,"state":"ready"}
{"task":9,"state":"ready","existing":false}
  queue.expired {"task":2,"agent":"wren","state":"ready","why":"lease"}
  queue.expired {"task":3,"agent":"wren","state":"ready","why":"lease"}
  queue.expired {"task":4,"agent":"wren","state":"ready","why":"lease"}
  queue.claimed {"task":2,"fence":10,"agent":"wren","attempt":2}
  queue.claimed {"task":9,"fence":11,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":10,"attempt":2,"until":32000,"priority":100,"interrupted":1},{"task":9,"fence":11,"attempt":1,"until":32000,"priority":100}]}

> wren queue.claim {"queue":"q","process":1,"wait_ms":5000}
> wren queue.claim {"queue":"q","max":4,"process":2}
> wren queue.finish {"task":$t1,"fence":$f4}
---
parked as #9
  queue.claimed {"task":3,"fence":12,"agent":"wren","attempt":2}
{"tasks":[{"task":3,"fence":12,"attempt":2,"until":32000,"priority":100,"interrupted":1}]}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
  queue.claimed {"task":4,"fence":13,"agent":"wren","attempt":2}
answer to #9: {"tasks":[{"task":4,"fence":13,"attempt":2,"until":32000,"priority":100,"interrupted":1}]}
