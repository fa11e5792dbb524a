> owner fleet.budget {"of":"queue","name":"q","cost":100000}
> owner queue.push_all {"queue":"q","tasks":[{},{},{},{}]}
> heron queue.claim {"queue":"q"}
> wren queue.claim {"queue":"q"}
> heron queue.finish {"task":$t1,"fence":$f1,"usage":{"cost":60000,"tokens":900}}
> heron queue.claim {"queue":"q"}
> heron queue.progress {"task":$t3,"fence":$f3,"note":"half"}
> wren queue.finish {"task":$t2,"fence":$f2,"usage":{"cost":60000},"then_claim":1}
> wren queue.claim {"queue":"q"}
> heron queue.progress {"task":$t3,"fence":$f3,"note":"more"}
> ask fleet.spent {}
> ask queue.list {"queue":"fleet"}
> save_load
> owner queue.answer {"task":11,"answer":"go on with the same amount again","choice":1}
> wren queue.claim {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
{"budget":"$1.00"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
  queue.pushed {"queue":"q","task":5,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false},{"task":4,"state":"ready","existing":false},{"task":5,"state":"ready","existing":false}]}
  agent.met {"agent":"heron","id":6}
  queue.claimed {"task":2,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":7,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  agent.met {"agent":"wren","id":8}
  queue.claimed {"task":3,"fence":9,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":9,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  fleet.spent {"agent":"heron","tokens":900,"cost":60000,"seconds":0,"calls":0}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
  queue.claimed {"task":4,"fence":10,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":10,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  queue.progressed {"task":4}
{"until":31000}
  fleet.spent {"agent":"wren","tokens":0,"cost":60000,"seconds":0,"calls":0}
  fleet.used_up {"of":"queue","name":"q","what":"the budget of the queue `q` is used up: $1.20 of $1.00"}
  queue.finished {"task":3}
{"state":"done","tasks":[],"stop":"the budget of the queue `q` is used up: $1.20 of $1.00; finish what you hold"}
  queue.pushed {"queue":"fleet","task":11,"state":"parked"}
  queue.parked {"task":11,"question":"the budget of the queue `q` is used up: $1.20 of $1.00; shall it go on?"}
held: the budget of the queue `q` is used up: $1.20 of $1.00; nothing is handed out until a person allows more [retry_after_ms 10000]
  queue.progressed {"task":4}
{"until":31000,"stop":"the budget of the queue `q` is used up: $1.20 of $1.00; finish what you hold"}
{"accounts":[{"of":"space","total":{"tokens":900,"cost":120000},"today":{"tokens":900,"cost":120000},"used_up":false},{"of":"queue","name":"q","total":{"tokens":900,"cost":120000},"today":{"tokens":900,"cost":120000},"used_up":true,"budget":"$1.00"},{"of":"agent","name":"heron","total":{"tokens":900,"cost":60000},"today":{"tokens":900,"cost":60000},"used_up":false},{"of":"agent","name":"wren","total":{"cost":60000},"today":{"cost":60000},"used_up":false},{"of":"credential","name":"owner","total":{"tokens":900,"cost":120000},"today":{"tokens":900,"cost":120000},"used_up":false},{"of":"task","name":"2","total":{"tokens":900,"cost":60000},"today":{"tokens":900,"cost":60000},"used_up":false},{"of":"task","name":"3","total":{"cost":60000},"today":{"cost":60000},"used_up":false}]}
{"tasks":[{"task":11,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"the budget of the queue `q` is used up: $1.20 of $1.00; shall it go on?","options":["go on with the same amount again","no more"],"history":[],"asked_by":"wren","matter":"budget","subject":"queue q","labels":[]}]}
  queue.answered {"task":11}
  queue.finished {"task":11}
{"state":"done"}
  fleet.refilled {"of":"queue","name":"q"}
  queue.claimed {"task":5,"fence":12,"agent":"wren","attempt":1}
{"tasks":[{"task":5,"fence":12,"attempt":1,"until":31000,"priority":100,"limited":1}]}
