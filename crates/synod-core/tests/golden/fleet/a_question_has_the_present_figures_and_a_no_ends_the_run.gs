# The third call waits for the holds of the others, and nobody is asked.
> owner queue.push {"queue":"q","budget":1,"account":"ann"}
> heron queue.claim {"queue":"q"}
> heron fleet.reserve {"usage":{"cost":60000},"task":$t1,"fence":$f1,"model":"m"}
> heron fleet.reserve {"usage":{"cost":60000},"if_lost":{"cost":30000},"task":$t1,"fence":$f1}
> heron fleet.reserve {"usage":{"cost":60000},"task":$t1,"fence":$f1,"wait_ms":9000}
> ask queue.why {"task":$t1}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100,"limited":1}]}
{"hold":5,"limited":true,"asked":false,"used_up":false,"ended":false}
{"hold":6,"limited":true,"asked":false,"used_up":false,"ended":false}
  queue.progressed {"task":2}
parked as #7
{"state":"leased","because":["leased to `heron` since 00:00:01 UTC under fence 4","unless extended, the lease ends at 00:00:31 UTC and the task is tried again","a call waits: running calls hold the rest of the budget of task 2 and everything that it led to"],"next":31000}

# The first call exceeds its estimate, and the hold of the second is lost, and then reported late.
> heron fleet.settle {"usage":{"cost":110000},"hold":5}
> heron queue.release {"task":$t1,"fence":$f1}
> ask queue.why {"task":7}
> heron fleet.settle {"usage":{"cost":10000},"hold":6}
> ask fleet.spent {"of":"account"}
---
  fleet.spent {"agent":"heron","tokens":0,"cost":110000,"seconds":0,"calls":0}
  fleet.used_up {"of":"task","name":"2","what":"the budget of task 2 and everything that it led to is used up: $1.10 of $1.00, and running calls hold $0.60 more"}
{"limited":true}
answer to #7: {"because":"the budget of task 2 and everything that it led to is used up: $1.10 of $1.00, and running calls hold $0.60 more","limited":true,"asked":true,"used_up":true,"ended":false}
  queue.pushed {"queue":"fleet","task":7,"state":"parked"}
  queue.parked {"task":7,"question":"the budget of task 2 and everything that it led to is used up: $1.10 of $1.00, and running calls hold $0.60 more; shall it go on?"}
  queue.released {"task":2}
{"state":"waiting"}
  fleet.spent {"agent":"heron","tokens":0,"cost":30000,"seconds":0,"calls":0}
{"state":"parked","because":["it was parked at 00:00:01 UTC with a question for a person: the budget of task 2 and everything that it led to is used up: $1.40 of $1.00, with an estimate of $0.30 for interrupted calls; shall it go on?","answer with `synod answer 7 1` (go on with the same amount again) or `synod answer 7 2` (no more)"],"next":0}
  fleet.spent {"agent":"heron","tokens":0,"cost":0,"seconds":0,"calls":0}
{"limited":true}
{"accounts":[{"of":"account","name":"ann","total":{"cost":120000},"today":{"cost":120000},"used_up":false,"month":{"cost":120000}}]}

> owner queue.answer {"task":7,"answer":"no more","choice":2}
> ask queue.await {"task":$t1}
> owner fleet.budget {"of":"task","name":"2","cost":200000}
> owner queue.retry {"tasks":[$t1]}
> heron queue.claim {"queue":"q"}
---
  queue.answered {"task":7}
  queue.finished {"task":7}
{"state":"done"}
  queue.cancelled {"task":2}
{"state":"cancelled","reason":"cancelled: the budget of task 2 and everything that it led to is used up: $1.20 of $1.00, and `owner` has said no; to go on, set a higher limit for the same period (see `synod fleet budget --help`), and retry the task","waiting":false}
  fleet.refilled {"of":"task","name":"2"}
{"budget":"$2.00"}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":9,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":9,"attempt":1,"until":31000,"priority":100,"limited":1}]}
