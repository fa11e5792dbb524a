# The child needs the key of its parent: by its push, or by a hold. A timeout ends such a wait.
> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"hold":"stock"}]}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"pushed","exclusive":"stock"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t2]},{"cancel":true}]}
> owl queue.cancel {"tasks":[$t2]}
> heron queue.push {"queue":"c","parent":$t1,"fence":$f,"step":"holding"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"children":[$t3]}]}
> wren queue.claim {"queue":"c"}
> wren queue.suspend {"task":$t3,"fence":$f,"waits":[{"hold":"stock"}]}
> wren queue.suspend {"task":$t3,"fence":$f,"waits":[{"hold":"stock","for_ms":1000}]}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"hold","name":"stock"}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.pushed {"queue":"c","task":5,"state":"waiting"}
  queue.stepped {"task":2,"kind":"child","name":"pushed"}
{"task":5,"state":"waiting","existing":false,"order":3}
invalid: this wait can never end: task 5 waits for the key `stock`, which task 2 keeps until task 5 goes on; release a key before you gather a child that needs it, and take several keys in one order
  agent.met {"agent":"owl","id":7}
  queue.cancelled {"task":5}
{"tasks":[5],"ended":[],"left":[],"compensating":[]}
  queue.pushed {"queue":"c","task":8,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"holding"}
{"task":8,"state":"ready","existing":false,"order":4}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
  agent.met {"agent":"wren","id":9}
  queue.claimed {"task":8,"fence":10,"agent":"wren","attempt":1}
{"tasks":[{"task":8,"fence":10,"attempt":1,"until":31000,"priority":100}]}
invalid: this wait can never end: task 8 waits for the key `stock`, which task 2 keeps until task 8 goes on; release a key before you gather a child that needs it, and take several keys in one order
  queue.stepped {"task":8,"kind":"hold","name":"stock"}
  queue.suspended {"task":8,"until":2000}
{"state":"waiting","over":[],"cancelling":false}
