> owner space.set {"name":"generations_max","value":2}
> heron queue.push {"queue":"q"}
> wren queue.claim {"queue":"q"}
> wren queue.push {"queue":"q"}
> wren queue.finish {"task":$t1,"fence":$f,"then_claim":1}
> wren queue.push {"queue":"q"}
> wren queue.finish {"task":$t2,"fence":$f,"then_claim":1}
> wren queue.push {"queue":"q"}
> wren queue.push {"queue":"q"}
> wren queue.answer {"task":$t,"answer":"go on","choice":1}
> ask queue.list {"queue":"fleet"}
> owner queue.answer {"task":10,"answer":"go on","choice":1}
> wren queue.push {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.set {"name":"generations_max","value":2}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":4}
  queue.claimed {"task":3,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":5,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"q","task":6,"state":"ready"}
{"task":6,"state":"ready","existing":false}
  queue.finished {"task":3}
  queue.claimed {"task":6,"fence":7,"agent":"wren","attempt":1}
{"state":"done","tasks":[{"task":6,"fence":7,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"q","task":8,"state":"ready"}
{"task":8,"state":"ready","existing":false}
  queue.finished {"task":6}
  queue.claimed {"task":8,"fence":9,"agent":"wren","attempt":1}
{"state":"done","tasks":[{"task":8,"fence":9,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"fleet","task":10,"state":"parked"}
  queue.parked {"task":10,"question":"task 3 of `q` has led to 2 generations of tasks; shall it lead to more?"}
exhausted: task 3 of `q` has led to 2 generations of tasks, the maximum; push this one again when a person has agreed; a person has been asked (task 10)
exhausted: task 3 of `q` has led to 2 generations of tasks, the maximum; push this one again when a person has agreed; a person has been asked (task 10)
conflict: task 8 has no open question: it is leased; see `synod why 8`
{"tasks":[{"task":10,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"task 3 of `q` has led to 2 generations of tasks; shall it lead to more?","options":["go on","no more"],"history":[],"asked_by":"wren","matter":"family","subject":"3","labels":[]}]}
  queue.answered {"task":10}
  queue.finished {"task":10}
{"state":"done"}
  queue.pushed {"queue":"q","task":11,"state":"ready"}
{"task":11,"state":"ready","existing":false}
