> owner fleet.budget {"of":"space","cost":5000000,"daily":true}
> owner fleet.budget {"of":"space","tokens":1000000,"daily":true}
> owner fleet.budget {"of":"agent","cost":50}
> owner fleet.budget {"of":"agent","cost":500000}
> owner fleet.budget {"of":"agent","name":"wren","tokens":1000}
> owner queue.push_all {"queue":"q","tasks":[{},{}]}
> wren queue.claim {"queue":"q"}
> wren queue.finish {"task":$t1,"fence":$f,"usage":{"cost":900000}}
> wren queue.claim {"queue":"q"}
> owner queue.answer {"task":6,"answer":1,"choice":1}
> owner fleet.budget {"of":"agent","name":"wren","calls":9}
> wren queue.claim {"queue":"q"}
> owner fleet.budget {"of":"agent","name":"wren","cost":2000000}
> owner fleet.budget {"of":"space","daily":true}
> ask fleet.show {}
---
  agent.met {"agent":"owner","id":1}
{"budget":"$50.00 a day"}
{"budget":"1000000 tokens a day, $50.00 a day"}
{"budget":"$0.0005","note":"a cost of 50 is $0.0005; for $50 write --cost '$50', or 5000000 in a program"}
{"budget":"$5.00"}
{"budget":"1000 tokens, $5.00"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false}]}
  agent.met {"agent":"wren","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  fleet.spent {"agent":"wren","tokens":0,"cost":900000,"seconds":0,"calls":0}
  fleet.used_up {"of":"agent","name":"wren","what":"the budget of the agent `wren` is used up: $9.00 of $5.00"}
  queue.finished {"task":2}
{"state":"done","tasks":[],"stop":"the budget of the agent `wren` is used up: $9.00 of $5.00; finish what you hold"}
  queue.pushed {"queue":"fleet","task":6,"state":"parked"}
  queue.parked {"task":6,"question":"the budget of the agent `wren` is used up: $9.00 of $5.00; shall it go on?"}
held: the budget of the agent `wren` is used up: $9.00 of $5.00; nothing is handed out until a person allows more [retry_after_ms 10000]
  queue.answered {"task":6}
  queue.finished {"task":6}
{"state":"done"}
  fleet.refilled {"of":"agent","name":"wren"}
{"budget":"1000 tokens, $5.00, 9 calls"}
  queue.claimed {"task":3,"fence":7,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":7,"attempt":1,"until":31000,"priority":100,"limited":1}]}
{"budget":"1000 tokens, $20.00, 9 calls"}
{"budget":""}
{"paused":[],"budgets":[{"of":"agent","total":{"cost":500000},"unattended":false},{"of":"agent","name":"wren","total":{"tokens":1000,"cost":2000000,"calls":9},"unattended":false}],"protected":[],"held":[],"alerted":[]}
