> owner queue.push {"queue":"q","budget":{"tokens":100}}
> heron queue.claim {"queue":"q"}
> heron fleet.reserve {"usage":{"tokens":9},"task":$t1,"fence":$f1,"model":"m","unpriced":"set a price"}
> heron fleet.settle {"usage":{"tokens":5},"hold":5,"unpriced":true}
> ask fleet.spent {"of":"model"}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100,"limited":1}]}
{"hold":5,"limited":true,"asked":false,"used_up":false,"ended":false}
  fleet.spent {"agent":"heron","tokens":5,"cost":0,"seconds":0,"calls":0}
{"limited":true}
{"accounts":[{"of":"model","name":"m","total":{"tokens":5},"today":{"tokens":5},"used_up":false,"unpriced":1}]}

> owner fleet.budget {"of":"space","cost":500000}
> heron fleet.reserve {"usage":{"tokens":9},"task":$t1,"fence":$f1,"model":"m","unpriced":"set a price","patient":true,"wait_ms":9000}
> owner queue.answer {"task":6,"answer":"so","choice":1}
---
{"budget":"$5.00"}
  queue.progressed {"task":2}
parked as #8
  queue.pushed {"queue":"fleet","task":6,"state":"parked"}
  queue.parked {"task":6,"question":"the cost of `m` is unknown, so no budget can count it; set a price; shall all runs that call it go on?"}
  queue.answered {"task":6}
  queue.finished {"task":6}
{"state":"done"}
answer to #8: {"hold":7,"limited":true,"asked":false,"used_up":false,"ended":false}

> heron fleet.reserve {"usage":{"tokens":9},"task":$t1,"fence":$f1,"model":"n","unpriced":"set a price","patient":true,"wait_ms":9000}
> owner queue.answer {"task":8,"answer":"so","choice":2}
---
  queue.progressed {"task":2}
parked as #10
  queue.pushed {"queue":"fleet","task":8,"state":"parked"}
  queue.parked {"task":8,"question":"the cost of `n` is unknown, so no budget can count it; set a price; shall all runs that call it go on?"}
  queue.answered {"task":8}
  queue.finished {"task":8}
{"state":"done"}
  queue.cancelled {"task":2}
answer to #10: {"because":"`owner` has said no: the cost of `n` is unknown, so no budget can count it; set a price","limited":true,"asked":true,"used_up":false,"ended":true}
  fleet.spent {"agent":"heron","tokens":9,"cost":0,"seconds":0,"calls":0}
