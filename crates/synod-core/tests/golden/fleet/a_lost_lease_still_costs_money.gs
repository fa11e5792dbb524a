# The lease ends before the agent reports: what it has spent counts once, whatever the answer.
> owner fleet.budget {"of":"agent","name":"heron","cost":100000}
> owner queue.push {"queue":"q"}
> owner queue.push {"queue":"q"}
> heron queue.claim {"queue":"q","lease_ms":1000}
> time +5000
> heron queue.finish {"task":$t1,"fence":$f1,"usage":{"cost":60000}}
> heron queue.finish {"task":$t1,"fence":$f1,"usage":{"cost":60000}}
> heron queue.claim {"queue":"q"}
> owner queue.pause {"queue":"q","reason":"lunch","recall":true}
> heron queue.fail {"task":$t2,"fence":$f2,"usage":{"cost":50000}}
> owner queue.resume {"queue":"q"}
> heron queue.claim {"queue":"q"}
> ask fleet.spent {"of":"agent"}
---
  agent.met {"agent":"owner","id":1}
{"budget":"$1.00"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":2000,"priority":100,"limited":1}]}
  queue.expired {"task":2,"agent":"heron","state":"waiting","why":"lease"}
  fleet.spent {"agent":"heron","tokens":0,"cost":60000,"seconds":0,"calls":0}
stale: cannot finish task 2: it is not leased to you (waiting until 00:00:07 UTC); claim it again; what you have used counts
stale: cannot finish task 2: it is not leased to you (waiting until 00:00:07 UTC); claim it again
  queue.claimed {"task":3,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":3,"fence":6,"attempt":1,"until":36000,"priority":100,"limited":1}]}
at the door: invalid: queue.pause has no field `reason`, only queue, how
  fleet.spent {"agent":"heron","tokens":0,"cost":50000,"seconds":0,"calls":0}
  fleet.used_up {"of":"agent","name":"heron","what":"the budget of the agent `heron` is used up: $1.10 of $1.00"}
  queue.failed {"task":3,"state":"waiting","reason":"failed without a reason"}
{"state":"waiting","at":7000,"stop":"the budget of the agent `heron` is used up: $1.10 of $1.00; finish what you hold"}
  queue.pushed {"queue":"fleet","task":7,"state":"parked"}
  queue.parked {"task":7,"question":"the budget of the agent `heron` is used up: $1.10 of $1.00; shall it go on?"}
  queue.resumed {"queue":"q"}
{"paused":false}
held: the budget of the agent `heron` is used up: $1.10 of $1.00; nothing is handed out until a person allows more [retry_after_ms 10000]
{"accounts":[{"of":"agent","name":"heron","total":{"cost":110000},"today":{"cost":110000},"used_up":true,"budget":"$1.00"}]}
