> owner queue.expose {"queue":"q","description":"Reviews a patch","tags":["code"]}
> owner queue.expose {"queue":"q","description":"Reviews a patch"}
> owner queue.expose {"queue":"r","description":"Translates","name":"Translator","examples":["Guten Tag"],"access":"public"}
> ask queue.cards {"limit":1}
> ask queue.cards {"after":"q"}
---
  agent.met {"agent":"owner","id":1}
  queue.exposed {"queue":"q"}
{"queue":"q","name":"q","description":"Reviews a patch","tags":["code"],"examples":[],"access":"private","input_modes":[],"output_modes":[]}
{"queue":"q","name":"q","description":"Reviews a patch","tags":["code"],"examples":[],"access":"private","input_modes":[],"output_modes":[]}
  queue.exposed {"queue":"r"}
{"queue":"r","name":"Translator","description":"Translates","tags":[],"examples":["Guten Tag"],"access":"public","input_modes":[],"output_modes":[]}
{"cards":[{"queue":"q","name":"q","description":"Reviews a patch","tags":["code"],"examples":[],"access":"private","input_modes":[],"output_modes":[]}],"next":"q"}
{"cards":[{"queue":"r","name":"Translator","description":"Translates","tags":[],"examples":["Guten Tag"],"access":"public","input_modes":[],"output_modes":[]}]}

> owner queue.push {"queue":"q","body":"hello","context":"talk"}
> owner queue.notify {"endpoint":"https://caller.example/hook","task":$t}
> owner queue.unexpose {"queue":"q"}
> owner queue.unexpose {"queue":"q"}
> owner queue.push {"queue":"q","body":"again","context":"talk"}
> ask queue.calls {"queue":"q"}
---
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
{"hooks":[{"id":"default","endpoint":"https://caller.example/hook"}]}
  mail.endpoint_set {"to":"task-2@4","secret":true}
  queue.unexposed {"queue":"q"}
{"existed":true}
{"existed":false}
not_found: no agent `q` is exposed; list them with `synod a2a list`
{"calls":[{"task":2,"round":0,"context":"talk","phase":"submitted","changed":1000,"options":[],"endings":[],"hooks":[{"id":"default","endpoint":"https://caller.example/hook"}],"body":"hello","exchanges":[]}],"total":1}
