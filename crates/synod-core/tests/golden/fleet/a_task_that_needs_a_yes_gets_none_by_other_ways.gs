> owner space.grant {"principal":"bot","role":"agent"}
> owner fleet.protect {"command":"queue.push","prefix":"deploy"}
# Cancelled and retried: only a person can let it go on.
> bot/bot queue.push {"queue":"deploy","delay_ms":60000}
> bot/bot queue.cancel {"tasks":[$t1]}
> bot/bot queue.retry {"tasks":[$t1]}
> owner queue.retry {"tasks":[$t1]}
# Declined and retried.
> bot/bot queue.push {"queue":"deploy"}
> owner queue.answer {"task":$t2,"answer":"no","choice":2}
> bot/bot queue.retry {"tasks":[$t2]}
# In a batch, and with a delay, which a yes keeps.
> bot/bot queue.push_all {"queue":"deploy","tasks":[{"delay_ms":60000}]}
> owner queue.answer {"task":$t3,"answer":"yes","choice":1}
# A question of the task's own worker takes any answer.
> time +70000
> bot/bot queue.claim {"queue":"deploy"}
> bot/bot queue.park {"task":$t1,"fence":$f1,"question":"where?","options":["eu","us","asia"]}
> owner queue.answer {"task":$t1,"answer":"us","choice":2}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"bot","role":"agent"}
{}
{}
  agent.met {"agent":"bot","id":2}
  queue.parked {"task":3,"question":"`bot` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":3,"state":"parked"}
{"task":3,"state":"parked","existing":false}
  queue.cancelled {"task":3}
{"tasks":[3],"ended":[],"left":[],"compensating":[]}
denied: task 3 needs a person's yes; push it again to ask for it, or ask a person to retry it
  queue.retried {"task":3}
{"tasks":[3],"kept":[],"skipped":[],"left":[]}
  queue.parked {"task":4,"question":"`bot` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":4,"state":"parked"}
{"task":4,"state":"parked","existing":false}
  queue.answered {"task":4}
  queue.cancelled {"task":4}
{"state":"cancelled"}
denied: task 4 needs a person's yes; push it again to ask for it, or ask a person to retry it
  queue.parked {"task":5,"question":"`bot` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":5,"state":"parked"}
{"tasks":[{"task":5,"state":"parked","existing":false}]}
  queue.answered {"task":5}
{"state":"waiting"}
  queue.ready {"task":5}
  queue.claimed {"task":3,"fence":6,"agent":"bot","attempt":1}
{"tasks":[{"task":3,"fence":6,"attempt":1,"until":101000,"priority":100}]}
  queue.parked {"task":3,"question":"where?"}
{"state":"parked"}
  queue.answered {"task":3}
{"state":"ready"}
