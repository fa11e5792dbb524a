# One task is cancelled at a time. Until its turn, a descendant records no step and spawns nothing.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"q","step":"child","parent":2,"fence":3}
> heron queue.push {"queue":"other"}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"q","step":"grandchild","parent":4,"fence":6}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"q","step":"last","parent":7,"fence":8}
> owner space.set {"name":"wake_max","value":1}
> owner queue.cancel {"tasks":[2]} ;; heron queue.step {"task":7,"fence":8,"name":"s"} ;; heron queue.claim {"queue":"q"}
> pulse
> pulse
> ask queue.tree {"task":2,"limit":3}
> ask queue.tree {"task":2,"after":7}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"child"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.pushed {"queue":"other","task":5,"state":"ready"}
{"task":5,"state":"ready","existing":false}
  queue.claimed {"task":4,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":6,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"q","task":7,"state":"ready"}
  queue.stepped {"task":4,"kind":"child","name":"grandchild"}
{"task":7,"state":"ready","existing":false,"order":1}
  queue.claimed {"task":7,"fence":8,"agent":"heron","attempt":1}
{"tasks":[{"task":7,"fence":8,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"q","task":9,"state":"ready"}
  queue.stepped {"task":7,"kind":"child","name":"last"}
{"task":9,"state":"ready","existing":false,"order":1}
  agent.met {"agent":"owner","id":10}
  space.set {"name":"wake_max","value":1}
{}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[5],"compensating":[]}
  queue.cancelled {"task":4}
stale: cannot record a step of task 7: task 4 above it has ended, so it is being cancelled; stop
{"tasks":[]}
  queue.cancelled {"task":7}
  queue.cancelled {"task":9}
{"tasks":[{"task":2,"depth":0,"queue":"q","state":"cancelled","attempts":1,"steps":1,"pushed":1000,"ended":1000,"gathers":false},{"task":4,"parent":2,"depth":1,"step":"child","queue":"q","state":"cancelled","attempts":1,"steps":1,"pushed":1000,"ended":1000,"gathers":false},{"task":7,"parent":4,"depth":2,"step":"grandchild","queue":"q","state":"cancelled","attempts":1,"steps":1,"pushed":1000,"ended":1000,"gathers":false}],"next":7}
{"tasks":[{"task":9,"parent":7,"depth":3,"step":"last","queue":"q","state":"cancelled","attempts":0,"steps":0,"pushed":1000,"ended":1000,"gathers":false},{"task":5,"parent":2,"depth":1,"queue":"other","state":"ready","attempts":0,"steps":0,"pushed":1000,"gathers":false}]}
