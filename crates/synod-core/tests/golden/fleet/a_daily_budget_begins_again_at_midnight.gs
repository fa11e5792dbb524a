> owner fleet.budget {"of":"agent","calls":2,"daily":true}
> owner queue.push_all {"queue":"q","tasks":[{},{}]}
> heron queue.claim {"queue":"q"}
> heron queue.fail {"task":$t1,"fence":$f,"retry_ms":0,"usage":{"calls":2}}
> heron queue.claim {"queue":"q"}
> wren queue.claim {"queue":"q"}
> time +86400000
> heron queue.claim {"queue":"q"}
> ask fleet.spent {"of":"agent"}
---
  agent.met {"agent":"owner","id":1}
{"budget":"2 calls a day"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false}]}
  agent.met {"agent":"heron","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  fleet.spent {"agent":"heron","tokens":0,"cost":0,"seconds":0,"calls":2}
  fleet.used_up {"of":"agent","name":"heron","what":"the budget of the agent `heron` is used up: 2 of 2 calls for today"}
  queue.failed {"task":2,"state":"ready","reason":"failed without a reason"}
{"state":"ready","at":0,"stop":"the budget of the agent `heron` is used up: 2 of 2 calls for today; finish what you hold"}
  queue.pushed {"queue":"fleet","task":6,"state":"parked"}
  queue.parked {"task":6,"question":"the budget of the agent `heron` is used up: 2 of 2 calls for today; shall it go on?"}
held: the budget of the agent `heron` is used up: 2 of 2 calls for today; nothing is handed out until a person allows more [retry_after_ms 10000]
  agent.met {"agent":"wren","id":7}
  queue.claimed {"task":2,"fence":8,"agent":"wren","attempt":2}
{"tasks":[{"task":2,"fence":8,"attempt":2,"until":31000,"priority":100,"limited":1}]}
  queue.expired {"task":2,"agent":"wren","state":"waiting","why":"lease"}
  fleet.refilled {"of":"agent","name":"heron"}
  queue.cancelled {"task":6}
  queue.claimed {"task":3,"fence":9,"agent":"heron","attempt":1}
{"tasks":[{"task":3,"fence":9,"attempt":1,"until":86431000,"priority":100,"limited":1}]}
{"accounts":[{"of":"agent","name":"heron","total":{"calls":2},"today":{},"used_up":false,"budget":"2 calls a day"}]}
