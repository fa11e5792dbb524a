# The roof waits for the walls, then for their inspection, then for the repair that the inspection has found necessary.
> heron queue.push {"queue":"q","body":"walls"}
> heron queue.push {"queue":"q","body":"roof","after":[$t1]}
> wren queue.claim {"queue":"q"}
> wren queue.push {"queue":"inspect"}
> wren queue.continue {"task":2,"fence":5,"continuation":6}
> wren queue.finish {"task":2,"fence":5}
> ask queue.why {"task":2}
> ask queue.why {"task":3}
> save_load
> owl queue.claim {"queue":"inspect"}
> owl queue.push {"queue":"repair"}
> owl queue.continue {"task":6,"fence":8,"continuation":9}
> owl queue.finish {"task":6,"fence":8}
> heron queue.push {"queue":"q","body":"door","after":[2]}
> ask queue.why {"task":10}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":3,"state":"waiting"}
{"task":3,"state":"waiting","existing":false}
  agent.met {"agent":"wren","id":4}
  queue.claimed {"task":2,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":31000,"priority":100,"body":"walls"}]}
  queue.pushed {"queue":"inspect","task":6,"state":"ready"}
{"task":6,"state":"ready","existing":false}
  queue.continued {"task":2,"continuation":6}
{"state":"leased"}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
{"state":"done","because":["finished by `wren` at 00:00:01 UTC","its work goes on in task 6; tasks that come after it wait for that one"],"next":0}
{"state":"waiting","because":["it waits for task 6, which is ready"],"next":0}
  agent.met {"agent":"owl","id":7}
  queue.claimed {"task":6,"fence":8,"agent":"owl","attempt":1}
{"tasks":[{"task":6,"fence":8,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"repair","task":9,"state":"ready"}
{"task":9,"state":"ready","existing":false}
  queue.continued {"task":6,"continuation":9}
{"state":"leased"}
  queue.finished {"task":6}
{"state":"done","tasks":[]}
  queue.pushed {"queue":"q","task":10,"state":"waiting"}
{"task":10,"state":"waiting","existing":false}
{"state":"waiting","because":["it waits for task 9, which is ready"],"next":0}

# A task that replaces another takes over those that wait for it.
> heron queue.push {"queue":"q","body":"new walls"}
> heron queue.cancel {"tasks":[9],"replaced_by":11}
> wren queue.claim {"queue":"q"}
> wren queue.finish {"task":11,"fence":12}
> heron queue.push {"queue":"q","after":[2]}
> ask queue.why {"task":2}
---
  queue.pushed {"queue":"q","task":11,"state":"ready"}
{"task":11,"state":"ready","existing":false}
  queue.cancelled {"task":9}
{"tasks":[9],"ended":[],"left":[],"compensating":[]}
  queue.claimed {"task":11,"fence":12,"agent":"wren","attempt":1}
{"tasks":[{"task":11,"fence":12,"attempt":1,"until":31000,"priority":100,"body":"new walls"}]}
  queue.finished {"task":11}
  queue.ready {"task":3}
  queue.ready {"task":10}
{"state":"done","tasks":[]}
  queue.pushed {"queue":"q","task":13,"state":"ready"}
{"task":13,"state":"ready","existing":false}
{"state":"done","because":["finished by `wren` at 00:00:01 UTC","its work was completed in task 6"],"next":0}
