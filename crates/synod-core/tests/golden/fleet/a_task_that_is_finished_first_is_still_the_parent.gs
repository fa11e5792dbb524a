> owner space.set {"name":"generations_max","value":1}
> owner fleet.budget {"of":"task","cost":100}
> owner queue.push_all {"queue":"q","tasks":[{},{}]}
> wren queue.claim {"queue":"q","max":2}
> wren space.txn {"commands":[{"queue.finish":{"task":$t1,"fence":$f1}},{"queue.push":{"queue":"a"}},{"queue.finish":{"task":$t2,"fence":$f2,"usage":{"cost":100}}},{"queue.push":{"queue":"b"}}]}
> wren queue.claim {"queue":"b"}
> wren queue.claim {"queue":"a"}
> wren space.txn {"commands":[{"queue.finish":{"task":$t3,"fence":$f}},{"queue.push":{"queue":"a"}}]}
> wren space.txn {"commands":[{"queue.fail":{"task":$t3,"fence":$f,"fatal":true}},{"queue.push":{"queue":"a"}}]}
> wren schedule.set {"schedule":"s","cron":"@yearly","commands":[{"queue.push":{"queue":"a"}}]}
> wren schedule.fire {"schedule":"s"}
---
  agent.met {"agent":"owner","id":1}
  space.set {"name":"generations_max","value":1}
{}
{"budget":"$0.001","note":"a cost of 100 is $0.001; for $100 write --cost '$100', or 10000000 in a program"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false}]}
  agent.met {"agent":"wren","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"wren","attempt":1}
  queue.claimed {"task":3,"fence":6,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"limited":1},{"task":3,"fence":6,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  queue.finished {"task":2}
  queue.pushed {"queue":"a","task":7,"state":"ready"}
  fleet.spent {"agent":"wren","tokens":0,"cost":100,"seconds":0,"calls":0}
  fleet.used_up {"of":"task","name":"3","what":"the budget of task 3 and everything that it led to is used up: $0.001 of $0.001"}
  queue.finished {"task":3}
  queue.pushed {"queue":"b","task":8,"state":"waiting"}
{"replies":[{"state":"done","tasks":[]},{"task":7,"state":"ready","existing":false},{"state":"done","tasks":[],"stop":"the budget of task 3 and everything that it led to is used up: $0.001 of $0.001; finish what you hold"},{"task":8,"state":"waiting","existing":false}]}
  queue.pushed {"queue":"fleet","task":9,"state":"parked"}
  queue.parked {"task":9,"question":"the budget of task 3 and everything that it led to is used up: $0.001 of $0.001; shall it go on?"}
{"tasks":[]}
  queue.claimed {"task":7,"fence":10,"agent":"wren","attempt":1}
{"tasks":[{"task":7,"fence":10,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  queue.pushed {"queue":"fleet","task":11,"state":"parked"}
  queue.parked {"task":11,"question":"task 2 of `q` has led to 1 generations of tasks; shall it lead to more?"}
exhausted: command 2 (queue.push): task 2 of `q` has led to 1 generations of tasks, the maximum; push this one again when a person has agreed; a person has been asked (task 11)
exhausted: command 2 (queue.push): task 2 of `q` has led to 1 generations of tasks, the maximum; push this one again when a person has agreed; a person has been asked (task 11)
  schedule.set {"schedule":"s","agent":"wren","next":31536000000}
{"state":"running","next":31536000000,"next_local":"Fri 1971-01-01 00:00:00 +00:00","replaced":false}
exhausted: the commands of the schedule were refused: command 1 (queue.push): task 2 of `q` has led to 1 generations of tasks, the maximum; push this one again when a person has agreed; a person has been asked (task 11)
