> owner fleet.protect {"command":"queue.push","prefix":"deploy"}
> owner fleet.protect {"command":"kv.put","prefix":"prod/"}
> heron queue.push {"queue":"deploy","body":"version 7"}
> wren queue.claim {"queue":"deploy"}
> heron queue.answer {"task":$t,"answer":"yes","choice":1}
> owner queue.answer {"task":$t,"answer":"yes","choice":1}
> wren queue.claim {"queue":"deploy"}
> heron queue.push {"queue":"deploy","body":"version 8"}
> owner queue.answer {"task":$t,"answer":"no","choice":2}
> heron kv.put {"key":"prod/db","value":"new"}
> heron kv.put {"key":"prod/db","value":"new"}
> heron kv.put {"key":"test/db","value":"new"}
> ask queue.list {"queue":"fleet"}
> heron space.txn {"commands":[{"kv.put":{"key":"prod/db","value":"new"}}]}
> save_load
> owner queue.answer {"task":9,"answer":"yes","choice":1}
> ask kv.get {"key":"prod/db"}
> owner kv.put {"key":"prod/db","value":"mine"}
> owner fleet.unprotect {"command":"kv.put","prefix":"prod/"}
> heron kv.put {"key":"prod/db","value":"newer"}
---
  agent.met {"agent":"owner","id":1}
{}
{}
  agent.met {"agent":"heron","id":2}
  queue.parked {"task":3,"question":"`heron` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":3,"state":"parked"}
{"task":3,"state":"parked","existing":false}
  agent.met {"agent":"wren","id":4}
{"tasks":[]}
denied: `heron` asked the question of task 3, so `heron` may not answer it; ask another person to answer
  queue.answered {"task":3}
{"state":"ready"}
  queue.claimed {"task":3,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":5,"attempt":1,"until":31000,"priority":100,"body":"version 7","answer":"yes","answered_by":"owner","answered_as":"owner","asked":"`heron` pushed this task to `deploy`; may it be carried out?"}]}
  queue.parked {"task":6,"question":"`heron` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":6,"state":"parked"}
{"task":6,"state":"parked","existing":false}
  queue.answered {"task":6}
  queue.cancelled {"task":6}
{"state":"cancelled"}
  queue.pushed {"queue":"fleet","task":9,"state":"parked"}
  queue.parked {"task":9,"question":"`heron` wants to send kv.put about `prod/db`; may it?"}
denied: kv.put needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 9)
  queue.pushed {"queue":"fleet","task":12,"state":"parked"}
  queue.parked {"task":12,"question":"`heron` wants to send kv.put about `prod/db`; may it?"}
denied: kv.put needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 12)
  kv.put {"key":"test/db","revision":13}
{"revision":13}
{"tasks":[{"task":9,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"`heron` wants to send kv.put about `prod/db`; may it?","options":["yes","no"],"history":[],"asked_by":"heron","matter":"command","subject":"8","labels":[]},{"task":12,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"`heron` wants to send kv.put about `prod/db`; may it?","options":["yes","no"],"history":[],"asked_by":"heron","matter":"command","subject":"11","labels":[]}]}
denied: command 1 (kv.put): kv.put needs a person's yes here, so it cannot be part of a transaction or a schedule; send it alone
  queue.answered {"task":9}
  queue.finished {"task":9}
{"state":"done"}
  kv.put {"key":"prod/db","revision":14}
  fleet.released {"command":"kv.put","agent":"heron","outcome":"done"}
  mail.sent {"to":"heron","message":15,"from":"synod"}
{"key":"prod/db","value":"new","revision":14,"since":1000,"changed":1000,"agent":"heron"}
  kv.put {"key":"prod/db","revision":16}
{"revision":16}
{}
  kv.put {"key":"prod/db","revision":17}
{"revision":17}
