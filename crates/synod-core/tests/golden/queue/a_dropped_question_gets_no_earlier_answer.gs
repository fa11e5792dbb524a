> owner queue.push {"queue":"q"}
> wren queue.claim {"queue":"q"}
> wren queue.park {"task":$t,"fence":$f,"question":"delete it?"}
> owner queue.answer {"task":$t,"answer":"yes"}
> wren queue.claim {"queue":"q"}
> wren queue.park {"task":$t,"fence":$f,"question":"delete it?"}
> owner queue.cancel {"tasks":[$t]}
> owner queue.retry {"tasks":[$t]}
> wren queue.claim {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":3}
  queue.claimed {"task":2,"fence":4,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100}]}
  queue.parked {"task":2,"question":"delete it?"}
{"state":"parked"}
  queue.answered {"task":2}
{"state":"ready"}
  queue.claimed {"task":2,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"answer":"yes","answered_by":"owner","answered_as":"owner","asked":"delete it?"}]}
  queue.parked {"task":2,"question":"delete it?"}
{"state":"parked"}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":6,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":31000,"priority":100}]}
