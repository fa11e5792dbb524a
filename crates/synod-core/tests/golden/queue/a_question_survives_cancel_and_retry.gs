> owner space.grant {"principal":"night","role":"agent"}
> owner queue.push {"queue":"q"}
> night/night queue.claim {"queue":"q"}
> night/night queue.park {"task":$t,"fence":$f,"question":"delete it?","options":["yes","no"]}
> night/night queue.cancel {"tasks":[$t]}
> night/night queue.retry {"tasks":[$t]}
> night/night queue.claim {"queue":"q"}
> ask queue.show {"task":$t}
> owner queue.cancel {"tasks":[$t]}
> owner queue.retry {"tasks":[$t]}
> night/night queue.cancel {"tasks":[$t]}
> night/night queue.retry {"tasks":[$t]}
> night/night queue.claim {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"night","role":"agent"}
{}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"night","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"night","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100}]}
  queue.parked {"task":2,"question":"delete it?"}
{"state":"parked"}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  queue.retried {"task":2}
  queue.parked {"task":2,"question":"delete it?"}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
{"tasks":[]}
{"task":2,"queue":"q","state":"parked","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"delete it?","options":["yes","no"],"history":[],"asked_by":"night","question_id":1,"labels":[]}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":5,"agent":"night","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100}]}
