> owner fleet.budget {"of":"task","cost":100000}
> owner space.grant {"principal":"red","role":"agent"}
> owner queue.push {"queue":"q","budget":5}
> red/fox queue.push {"queue":"q","budget":5}
> heron queue.claim {"queue":"q","max":2}
> heron fleet.settle {"usage":{"cost":200000},"task":$t1}
> heron fleet.settle {"usage":{"cost":200000},"task":$t2}
---
  agent.met {"agent":"owner","id":1}
{"budget":"$1.00"}
  space.granted {"principal":"red","role":"agent"}
{}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"fox","id":3}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
{"task":4,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":5}
  queue.claimed {"task":2,"fence":6,"agent":"heron","attempt":1}
  queue.claimed {"task":4,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":31000,"priority":100,"limited":1},{"task":4,"fence":7,"attempt":1,"until":31000,"priority":100,"limited":1}]}
  fleet.spent {"agent":"heron","tokens":0,"cost":200000,"seconds":0,"calls":0}
{"limited":true}
  fleet.spent {"agent":"heron","tokens":0,"cost":200000,"seconds":0,"calls":0}
  fleet.used_up {"of":"task","name":"4","what":"the budget of task 4 and everything that it led to is used up: $2.00 of $1.00"}
{"limited":true}

# A budget is deleted with its run.
> owner queue.cancel {"tasks":[$t1,$t2]}
> owner queue.purge {"queue":"q","ended":true}
> ask fleet.spent {"of":"task"}
---
  queue.cancelled {"task":2}
  queue.cancelled {"task":4}
{"tasks":[2,4],"ended":[],"left":[],"compensating":[]}
  queue.forgotten {"tasks":2}
{"tasks":2}
{"accounts":[{"of":"task","name":"2","total":{"cost":200000},"today":{"cost":200000},"used_up":false,"budget":"$1.00"},{"of":"task","name":"4","total":{"cost":200000},"today":{"cost":200000},"used_up":false,"budget":"$1.00"}]}
