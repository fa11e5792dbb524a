> owner space.set {"name":"releases_max","value":2}
> heron queue.push {"queue":"q"}
> wren queue.claim {"queue":"q"}
> wren queue.release {"task":$t,"fence":$f}
> wren queue.claim {"queue":"q"}
> wren queue.release {"task":$t,"fence":$f}
> wren queue.claim {"queue":"q"}
> ask queue.show {"task":$t}
> owner queue.answer {"task":$t,"answer":"yes"}
> wren queue.claim {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.set {"name":"releases_max","value":2}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":4}
  queue.claimed {"task":3,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":5,"attempt":1,"until":31000,"priority":100}]}
  queue.released {"task":3}
{"state":"ready"}
  queue.claimed {"task":3,"fence":6,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":6,"attempt":1,"until":31000,"priority":100}]}
  queue.parked {"task":3,"question":"it was claimed and released 2 times; shall it be tried again?"}
{"state":"parked"}
{"tasks":[]}
{"task":3,"queue":"q","state":"parked","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"it was claimed and released 2 times; shall it be tried again?","options":["yes","no"],"history":[],"asked_by":"wren","matter":"task","question_id":1,"labels":[]}
invalid: the question of task 3 can be answered only with `yes` or `no`; send one of them, or its number as `choice`
{"tasks":[]}
