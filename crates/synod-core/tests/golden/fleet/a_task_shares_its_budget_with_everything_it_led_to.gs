> owner fleet.budget {"of":"task","cost":100}
> owner queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.push_all {"queue":"q","tasks":[{},{"delay_ms":500}]}
> owner queue.push {"queue":"q"}
> heron queue.finish {"task":$t1,"fence":$f1,"usage":{"cost":150}}
> wren queue.claim {"queue":"q","max":9}
> time +1000
> wren queue.claim {"queue":"q","max":9}
> ask queue.why {"task":$t2}
> owner queue.answer {"task":8,"answer":"go on with the same amount again","choice":1}
> wren queue.claim {"queue":"q","max":9}
---
  agent.met {"agent":"owner","id":1}
{"budget":"$0.001","note":"a cost of 100 is $0.001; for $100 write --cost '$100', or 10000000 in a program"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  queue.pushed {"queue":"q","task":5,"state":"ready"}
  queue.pushed {"queue":"q","task":6,"state":"waiting"}
{"tasks":[{"task":5,"state":"ready","existing":false},{"task":6,"state":"waiting","existing":false}]}
  queue.pushed {"queue":"q","task":7,"state":"ready"}
{"task":7,"state":"ready","existing":false}
  fleet.spent {"agent":"heron","tokens":0,"cost":150,"seconds":0,"calls":0}
  fleet.used_up {"of":"task","name":"2","what":"the budget of task 2 and everything that it led to is used up: $0.0015 of $0.001"}
  queue.finished {"task":2}
{"state":"done","tasks":[],"stop":"the budget of task 2 and everything that it led to is used up: $0.0015 of $0.001; finish what you hold"}
  queue.pushed {"queue":"fleet","task":8,"state":"parked"}
  queue.parked {"task":8,"question":"the budget of task 2 and everything that it led to is used up: $0.0015 of $0.001; shall it go on?"}
  agent.met {"agent":"wren","id":9}
  queue.claimed {"task":7,"fence":10,"agent":"wren","attempt":1}
{"tasks":[{"task":7,"fence":10,"attempt":1,"until":31000,"priority":100,"limited":1}]}
{"tasks":[]}
{"state":"waiting","because":["the budget of task 2 and everything that it led to is used up: $0.0015 of $0.001; a person can allow more in `synod inbox` (`synod answer 8 yes`), or with a higher limit for the same period (see `synod fleet budget --help`)"],"next":0}
  queue.answered {"task":8}
  queue.finished {"task":8}
{"state":"done"}
  fleet.refilled {"of":"task","name":"2"}
  queue.ready {"task":5}
  queue.ready {"task":6}
  queue.claimed {"task":5,"fence":11,"agent":"wren","attempt":1}
  queue.claimed {"task":6,"fence":12,"agent":"wren","attempt":1}
{"tasks":[{"task":5,"fence":11,"attempt":1,"until":32000,"priority":100,"limited":1},{"task":6,"fence":12,"attempt":1,"until":32000,"priority":100,"limited":1}]}
