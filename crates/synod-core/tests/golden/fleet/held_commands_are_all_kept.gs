> owner fleet.protect {"command":"kv.put","prefix":"prod/"}
> owner fleet.protect {"command":"lock.acquire","prefix":"prod/"}
> heron kv.put {"key":"prod/a","value":1}
> heron kv.put {"key":"prod/b","value":2}
> ask queue.list {"queue":"fleet"}
> owner queue.answer {"task":4,"answer":"yes","choice":1}
> owner queue.answer {"task":6,"answer":"yes","choice":1}
> ask kv.get {"key":"prod/a"}
> ask kv.get {"key":"prod/b"}
> heron mail.receive {"max":5}
# A cancelled question is asked again.
> heron kv.put {"key":"prod/c","value":3}
> owner queue.cancel {"tasks":[14]}
> heron kv.put {"key":"prod/c","value":3}
# The prefix covers patterns and lists of names.
> heron lock.acquire {"names":["pub/y","prod/x"]}
> heron lock.acquire {"names":["pub/y"]}
---
  agent.met {"agent":"owner","id":1}
{}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"fleet","task":4,"state":"parked"}
  queue.parked {"task":4,"question":"`heron` wants to send kv.put about `prod/a`; may it?"}
denied: kv.put needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 4)
  queue.pushed {"queue":"fleet","task":6,"state":"parked"}
  queue.parked {"task":6,"question":"`heron` wants to send kv.put about `prod/b`; may it?"}
denied: kv.put needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 6)
{"tasks":[{"task":4,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"`heron` wants to send kv.put about `prod/a`; may it?","options":["yes","no"],"history":[],"asked_by":"heron","matter":"command","subject":"3","labels":[]},{"task":6,"queue":"fleet","state":"parked","priority":100,"attempts":0,"attempts_max":1,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"`heron` wants to send kv.put about `prod/b`; may it?","options":["yes","no"],"history":[],"asked_by":"heron","matter":"command","subject":"5","labels":[]}]}
  queue.answered {"task":4}
  queue.finished {"task":4}
{"state":"done"}
  kv.put {"key":"prod/a","revision":7}
  fleet.released {"command":"kv.put","agent":"heron","outcome":"done"}
  mail.sent {"to":"heron","message":8,"from":"synod"}
  queue.answered {"task":6}
  queue.finished {"task":6}
{"state":"done"}
  kv.put {"key":"prod/b","revision":9}
  fleet.released {"command":"kv.put","agent":"heron","outcome":"done"}
  mail.sent {"to":"heron","message":10,"from":"synod"}
{"key":"prod/a","value":1,"revision":7,"since":1000,"changed":1000,"agent":"heron"}
{"key":"prod/b","value":2,"revision":9,"since":1000,"changed":1000,"agent":"heron"}
  mail.delivered {"message":8,"fence":11,"to":"heron","attempt":1}
  mail.delivered {"message":10,"fence":12,"to":"heron","attempt":1}
{"messages":[{"message":8,"fence":11,"from":"synod","subject":"kv.put about `prod/a`, which needed a person's yes: done","body":{"command":"kv.put","name":"prod/a","outcome":"done","reply":{"revision":7}},"sent":1000,"attempt":1,"until":31000},{"message":10,"fence":12,"from":"synod","subject":"kv.put about `prod/b`, which needed a person's yes: done","body":{"command":"kv.put","name":"prod/b","outcome":"done","reply":{"revision":9}},"sent":1000,"attempt":1,"until":31000}]}
  queue.pushed {"queue":"fleet","task":14,"state":"parked"}
  queue.parked {"task":14,"question":"`heron` wants to send kv.put about `prod/c`; may it?"}
denied: kv.put needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 14)
  queue.cancelled {"task":14}
{"tasks":[14],"ended":[],"left":[],"compensating":[]}
  fleet.released {"command":"kv.put","agent":"heron","outcome":"cancelled"}
  mail.sent {"to":"heron","message":15,"from":"synod"}
  queue.pushed {"queue":"fleet","task":17,"state":"parked"}
  queue.parked {"task":17,"question":"`heron` wants to send kv.put about `prod/c`; may it?"}
denied: kv.put needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 17)
  queue.pushed {"queue":"fleet","task":19,"state":"parked"}
  queue.parked {"task":19,"question":"`heron` wants to send lock.acquire about `p`; may it?"}
denied: lock.acquire needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 19)
  lock.acquired {"lock":20,"fence":21,"agent":"heron","names":["pub/y"]}
{"lock":20,"fence":21,"names":["pub/y"],"shared":false,"until":31000}
