# A descendant cannot leave the account.
> owner fleet.budget {"of":"account","cost":100000,"daily":true,"unattended":true}
> owner queue.push {"queue":"q","account":"ann"}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"q","account":"ben"}
> heron queue.push {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
{"budget":"$1.00 a day, unattended"}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100,"limited":1}]}
denied: the task that leads to this one belongs to the account `ann`; leave out `account`, or push unrelated work under another agent name than the worker's
  queue.pushed {"queue":"q","task":5,"state":"ready"}
{"task":5,"state":"ready","existing":false}

# Runs end when they need more: at once if they are ready, and not while they are delayed. Others go on.
> owner queue.push {"queue":"q","account":"ann","delay_ms":90000000}
> heron fleet.settle {"usage":{"cost":100000},"task":$t1}
> heron fleet.reserve {"usage":{"cost":1},"task":$t1,"fence":$f1}
> owner queue.push {"queue":"q","account":"ann"}
> owner queue.push {"queue":"q","account":"ben"}
> ask queue.await {"task":$t1}
---
  queue.pushed {"queue":"q","task":6,"state":"waiting"}
{"task":6,"state":"waiting","existing":false}
  fleet.spent {"agent":"heron","tokens":0,"cost":100000,"seconds":0,"calls":0}
  fleet.used_up {"of":"account","name":"ann","what":"the budget of the account `ann` is used up: $1.00 of $1.00 for today"}
{"limited":true}
  queue.cancelled {"task":5}
  queue.cancelled {"task":2}
{"because":"the budget of the account `ann` is used up: $1.00 of $1.00 for today","limited":true,"asked":true,"used_up":true,"ended":true}
  queue.pushed {"queue":"q","task":8,"state":"waiting"}
{"task":8,"state":"waiting","existing":false}
  queue.cancelled {"task":8}
  queue.pushed {"queue":"q","task":10,"state":"ready"}
{"task":10,"state":"ready","existing":false}
{"state":"cancelled","reason":"cancelled: the budget of the account `ann` is used up: $1.00 of $1.00 for today; to go on, set a higher limit for the same period (see `synod fleet budget --help`), and retry the task","waiting":false}
