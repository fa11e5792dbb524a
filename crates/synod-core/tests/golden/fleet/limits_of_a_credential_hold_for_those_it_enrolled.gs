> owner space.grant {"principal":"bot","role":"agent"}
> bot/bot space.enroll {"agent":"kid","token":"00000000000000000000000000000000000000000000000000000000000000aa"}
> owner queue.push_all {"queue":"q","tasks":[{},{},{}]}
> kid/kid queue.claim {"queue":"q"}
> owner fleet.pause {"credential":"bot"}
> kid/kid queue.claim {"queue":"q"}
> owner fleet.resume {"credential":"bot"}
> owner fleet.budget {"of":"credential","name":"bot","calls":1}
> kid/kid queue.claim {"queue":"q"}
> kid/kid queue.finish {"task":$t1,"fence":$f2,"usage":{"calls":1}}
> kid/kid queue.claim {"queue":"q"}
> owner space.set {"name":"tasks_each_max","value":1}
> bot/bot queue.push {"queue":"q"}
> kid/kid queue.push {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"bot","role":"agent"}
{}
  agent.met {"agent":"bot","id":2}
  agent.met {"agent":"kid","id":3}
  space.enrolled {"agent":"kid","by":"bot"}
{"principal":"kid","id":3,"prefixes":[]}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
  queue.pushed {"queue":"q","task":5,"state":"ready"}
  queue.pushed {"queue":"q","task":6,"state":"ready"}
{"tasks":[{"task":4,"state":"ready","existing":false},{"task":5,"state":"ready","existing":false},{"task":6,"state":"ready","existing":false}]}
  queue.claimed {"task":4,"fence":7,"agent":"kid","attempt":1}
{"tasks":[{"task":4,"fence":7,"attempt":1,"until":31000,"priority":100}]}
  fleet.paused {"of":"credential","name":"bot","by":"owner"}
{"paused":true}
  queue.released {"task":4}
held: the credential `bot` was paused by `owner` at 00:00:01 UTC; wait until it is resumed [retry_after_ms 10000]
  fleet.resumed {"of":"credential","name":"bot"}
{"paused":false}
{"budget":"1 calls"}
  queue.claimed {"task":4,"fence":8,"agent":"kid","attempt":1}
{"tasks":[{"task":4,"fence":8,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  fleet.spent {"agent":"kid","tokens":0,"cost":0,"seconds":0,"calls":1}
  fleet.used_up {"of":"credential","name":"bot","what":"the budget of the credential `bot` is used up: 1 of 1 calls"}
  queue.finished {"task":4}
{"state":"done","tasks":[],"stop":"the budget of the credential `bot` is used up: 1 of 1 calls; finish what you hold"}
  queue.pushed {"queue":"fleet","task":9,"state":"parked"}
  queue.parked {"task":9,"question":"the budget of the credential `bot` is used up: 1 of 1 calls; shall it go on?"}
held: the budget of the credential `bot` is used up: 1 of 1 calls; nothing is handed out until a person allows more [retry_after_ms 10000]
  space.set {"name":"tasks_each_max","value":1}
{}
  queue.pushed {"queue":"q","task":10,"state":"ready"}
{"task":10,"state":"ready","existing":false}
  queue.pushed {"queue":"fleet","task":11,"state":"parked"}
  queue.parked {"task":11,"question":"`bot` has 1 unfinished tasks; shall it go on?"}
exhausted: `bot` has 1 unfinished tasks, the maximum; finish or cancel some; a person has been asked (task 11)
