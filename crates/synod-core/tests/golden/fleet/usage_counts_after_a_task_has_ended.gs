> owner fleet.budget {"of":"space","cost":100000}
> owner fleet.budget {"of":"queue","name":"q","tokens":500}
> owner queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.finish {"task":$t1,"fence":$f1}
> heron fleet.spend {"usage":{"cost":60000,"tokens":100},"task":$t1}
> ask space.pending {"agent":"heron","queues":["q"]}
---
  agent.met {"agent":"owner","id":1}
{"budget":"$1.00"}
{"budget":"500 tokens"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
  fleet.spent {"agent":"heron","tokens":100,"cost":60000,"seconds":0,"calls":0}
{}
{"pending":[],"recalled":false,"left":{"tokens":400,"cost":40000},"shared_cost":40000,"kept":0}

# Another agent cannot charge the task or its queue. A pause does not keep usage from counting.
> owner fleet.pause {}
> wren fleet.spend {"usage":{"cost":50000,"tokens":1000},"task":$t1}
> ask fleet.spent {}
---
  fleet.paused {"of":"space","name":"","by":"owner"}
{"paused":true}
  agent.met {"agent":"wren","id":5}
  fleet.spent {"agent":"wren","tokens":1000,"cost":50000,"seconds":0,"calls":0}
  fleet.used_up {"of":"space","name":"","what":"the budget of the space is used up: $1.10 of $1.00"}
{}
  queue.pushed {"queue":"fleet","task":6,"state":"parked"}
  queue.parked {"task":6,"question":"the budget of the space is used up: $1.10 of $1.00; shall it go on?"}
{"accounts":[{"of":"space","total":{"tokens":1100,"cost":110000},"today":{"tokens":1100,"cost":110000},"used_up":true,"budget":"$1.00"},{"of":"queue","name":"q","total":{"tokens":100,"cost":60000},"today":{"tokens":100,"cost":60000},"used_up":false,"budget":"500 tokens"},{"of":"agent","name":"heron","total":{"tokens":100,"cost":60000},"today":{"tokens":100,"cost":60000},"used_up":false},{"of":"agent","name":"wren","total":{"tokens":1000,"cost":50000},"today":{"tokens":1000,"cost":50000},"used_up":false},{"of":"credential","name":"owner","total":{"tokens":1100,"cost":110000},"today":{"tokens":1100,"cost":110000},"used_up":false},{"of":"task","name":"2","total":{"tokens":100,"cost":60000},"today":{"tokens":100,"cost":60000},"used_up":false}]}
