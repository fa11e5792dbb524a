> owner queue.push {"queue":"q","backoff_ms":0}
> owner queue.push {"queue":"others"}
> wren queue.claim {"queue":"q","lease_ms":1000}
> wren queue.push {"queue":"land"}
> wren queue.continue {"task":2,"fence":5,"continuation":6}
> wren queue.continue {"task":2,"fence":5,"continuation":3}
> time +2000
> wren queue.continue {"task":2,"fence":5,"continuation":3}
> ask queue.stats {"queue":"others"}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.pushed {"queue":"others","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":2000,"priority":100}]}
  queue.pushed {"queue":"land","task":6,"state":"ready"}
{"task":6,"state":"ready","existing":false}
  queue.continued {"task":2,"continuation":6}
{"state":"leased"}
  queue.continued {"task":2,"continuation":3}
{"state":"leased"}
  queue.expired {"task":2,"agent":"wren","state":"ready","why":"lease"}
  queue.cancelled {"task":6}
stale: cannot continue task 2: it is not leased to you (ready since 00:00:03 UTC); claim it again
{"ready":1,"leased":0,"waiting":0,"parked":0,"done":0,"dead":0,"cancelled":0,"pushed":1,"claimers":0,"paused":false,"oldest":1000}

# A question to a person keeps it. A cancellation also reaches the task that the continuation has led to.
> wren queue.claim {"queue":"q"}
> wren queue.push {"queue":"land"}
> wren queue.continue {"task":2,"fence":7,"continuation":8}
> wren queue.park {"task":2,"fence":7,"question":"more?"}
> owl queue.claim {"queue":"land"}
> owl queue.push {"queue":"for/wren"}
> owl queue.continue {"task":8,"fence":10,"continuation":11}
> owl queue.finish {"task":8,"fence":10}
> owner queue.cancel {"tasks":[2]}
---
  queue.claimed {"task":2,"fence":7,"agent":"wren","attempt":2}
{"tasks":[{"task":2,"fence":7,"attempt":2,"until":33000,"priority":100,"interrupted":1}]}
  queue.pushed {"queue":"land","task":8,"state":"ready"}
{"task":8,"state":"ready","existing":false}
  queue.continued {"task":2,"continuation":8}
{"state":"leased"}
  queue.parked {"task":2,"question":"more?"}
{"state":"parked"}
  agent.met {"agent":"owl","id":9}
  queue.claimed {"task":8,"fence":10,"agent":"owl","attempt":1}
{"tasks":[{"task":8,"fence":10,"attempt":1,"until":33000,"priority":100}]}
  queue.pushed {"queue":"for/wren","task":11,"state":"ready"}
{"task":11,"state":"ready","existing":false}
  queue.continued {"task":8,"continuation":11}
{"state":"leased"}
  queue.finished {"task":8}
{"state":"done","tasks":[]}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  queue.cancelled {"task":11}
