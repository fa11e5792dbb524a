> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.push {"queue":"c","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"hold":"a"}]}
> wren queue.claim {"queue":"c"}
> wren queue.suspend {"task":$t2,"fence":$f,"waits":[{"hold":"b"}]}
> heron queue.suspend {"task":$t1,"fence":$f1,"waits":[{"hold":"b"}]}
> wren queue.suspend {"task":$t2,"fence":$f2,"waits":[{"hold":"a"}]}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.pushed {"queue":"c","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"hold","name":"a"}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  agent.met {"agent":"wren","id":6}
  queue.claimed {"task":3,"fence":7,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":7,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":3,"kind":"hold","name":"b"}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.stepped {"task":2,"kind":"hold","name":"b"}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
invalid: this wait can never end: task 2 waits for the key `b`, which task 3 keeps until task 2 goes on; release a key before you gather a child that needs it, and take several keys in one order
