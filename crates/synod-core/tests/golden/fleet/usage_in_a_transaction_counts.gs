> owner fleet.budget {"of":"queue","name":"q","calls":1}
> owner queue.push_all {"queue":"q","tasks":[{},{}]}
> heron queue.claim {"queue":"q"}
> heron space.txn {"commands":[{"queue.finish":{"task":$t1,"fence":$f1,"usage":{"calls":1}}},{"queue.claim":{"queue":"q"}}]}
> heron queue.claim {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
{"budget":"1 calls"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false}]}
  agent.met {"agent":"heron","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  fleet.spent {"agent":"heron","tokens":0,"cost":0,"seconds":0,"calls":1}
  fleet.used_up {"of":"queue","name":"q","what":"the budget of the queue `q` is used up: 1 of 1 calls"}
  queue.finished {"task":2}
{"replies":[{"state":"done","tasks":[],"stop":"the budget of the queue `q` is used up: 1 of 1 calls; finish what you hold"},{"tasks":[]}]}
  queue.pushed {"queue":"fleet","task":6,"state":"parked"}
  queue.parked {"task":6,"question":"the budget of the queue `q` is used up: 1 of 1 calls; shall it go on?"}
held: the budget of the queue `q` is used up: 1 of 1 calls; nothing is handed out until a person allows more [retry_after_ms 10000]
