# The second call waits for the retry of the first, but not for an answer of its own caller.
> wren queue.expose {"queue":"q","description":"d"}
> heron queue.push {"queue":"q","context":"c"}
> heron queue.push {"queue":"q","context":"c"}
> wren queue.claim {"queue":"q"}
> wren queue.fail {"task":$t1,"fence":$f}
> wren queue.claim {"queue":"q"}
> time +1000
> wren queue.claim {"queue":"q"}
> wren queue.park {"task":$t1,"fence":$f,"question":"Which?","to":"caller"}
> wren queue.claim {"queue":"q"}
---
  agent.met {"agent":"wren","id":1}
  queue.exposed {"queue":"q"}
{"queue":"q","name":"q","description":"d","tags":[],"examples":[],"access":"private","input_modes":[],"output_modes":[]}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":5,"state":"waiting"}
{"task":5,"state":"waiting","existing":false}
  queue.claimed {"task":3,"fence":7,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":7,"attempt":1,"until":31000,"priority":100,"exclusive":"call/44b802f222509efa26bf473b9719cfaf/1","caller":"owner","conversation":"9e93d9a1000149c507bed53a81757345"}]}
  queue.failed {"task":3,"state":"waiting","reason":"failed without a reason"}
{"state":"waiting","at":2000}
{"tasks":[]}
  queue.ready {"task":3}
  queue.claimed {"task":3,"fence":8,"agent":"wren","attempt":2}
{"tasks":[{"task":3,"fence":8,"attempt":2,"until":32000,"priority":100,"exclusive":"call/44b802f222509efa26bf473b9719cfaf/1","caller":"owner","conversation":"9e93d9a1000149c507bed53a81757345"}]}
  queue.ready {"task":5}
  queue.parked {"task":3,"question":"Which?"}
{"state":"parked"}
  queue.claimed {"task":5,"fence":9,"agent":"wren","attempt":1}
{"tasks":[{"task":5,"fence":9,"attempt":1,"until":32000,"priority":100,"exclusive":"call/44b802f222509efa26bf473b9719cfaf/1","caller":"owner","conversation":"9e93d9a1000149c507bed53a81757345"}]}
