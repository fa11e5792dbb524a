> wren queue.push {"queue":"q","attempts_max":2}
> wren queue.claim {"queue":"q"}
> wren queue.fail {"task":$t,"fence":$f,"outage":true,"reason":"503"}
> ask queue.output {"task":$t}
> time +10000
> wren queue.claim {"queue":"q"}
> wren queue.fail {"task":$t,"fence":$f,"outage":true}
> time +3600000
> wren queue.claim {"queue":"q"}
> wren queue.fail {"task":$t,"fence":$f,"outage":true}
> time +1000
> wren queue.claim {"queue":"q"}
---
  agent.met {"agent":"wren","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.failed {"task":2,"state":"waiting","reason":"503"}
{"state":"waiting","at":2000}
{"records":[{"cursor":"0.0.0.26527111937","kind":"state","state":"waiting","stall":{"because":["its last attempt has ended: 503","it waits out an outage; attempts do not count until 01:00:01 UTC","it becomes ready at 00:00:02 UTC"],"questions":[]}}],"next":"0.0.0.26527111937","waiting":false,"ended":false}
  queue.ready {"task":2}
  queue.claimed {"task":2,"fence":4,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":41000,"priority":100}]}
  queue.failed {"task":2,"state":"waiting","reason":"failed without a reason"}
{"state":"waiting","at":16000}
  queue.ready {"task":2}
  queue.claimed {"task":2,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":3641000,"priority":100}]}
  queue.failed {"task":2,"state":"waiting","reason":"failed without a reason"}
{"state":"waiting","at":3612000}
  queue.ready {"task":2}
  queue.claimed {"task":2,"fence":6,"agent":"wren","attempt":2}
{"tasks":[{"task":2,"fence":6,"attempt":2,"until":3642000,"priority":100}]}
