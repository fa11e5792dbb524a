> owner space.grant {"principal":"guest","role":"caller"}
> owner queue.expose {"queue":"q","description":"Books a table"}
> guest/guest queue.push {"queue":"q"}
> wren queue.claim {"queue":"q"}
> wren queue.fail {"task":$t,"fence":$f,"fatal":true,"reason":"Traceback"}
> ask guest/ queue.await {"task":$t}
> time +500
> owner queue.retry {"tasks":[$t]}
> ask guest/ queue.calls {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"guest","role":"caller"}
{}
  queue.exposed {"queue":"q"}
{"queue":"q","name":"q","description":"Books a table","tags":[],"examples":[],"access":"private","input_modes":[],"output_modes":[]}
  agent.met {"agent":"guest","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":4}
  queue.claimed {"task":3,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":5,"attempt":1,"until":31000,"priority":100,"caller":"guest","conversation":"fd757632332d8e7827b29404cf8aab33"}]}
  queue.failed {"task":3,"state":"dead","reason":"Traceback"}
{"state":"dead","at":0}
{"state":"dead","waiting":false}
  queue.retried {"task":3}
{"tasks":[3],"kept":[],"skipped":[],"left":[]}
{"calls":[{"task":3,"round":1,"context":"3","phase":"submitted","changed":1500,"options":[],"endings":[{"round":0,"phase":"failed","changed":1000}],"hooks":[],"exchanges":[]}],"total":1}
