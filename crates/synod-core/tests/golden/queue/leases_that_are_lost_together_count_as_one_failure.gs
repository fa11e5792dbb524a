> owner space.set {"name":"failures_max","value":2}
> heron queue.push_all {"queue":"q","tasks":[{"backoff_ms":0},{"backoff_ms":0}]}
> wren queue.claim {"queue":"q","lease_ms":1000}
> wren queue.claim {"queue":"q","lease_ms":1000}
> time +1000
> pulse
> wren queue.claim {"queue":"q","lease_ms":1000}
> time +1000
> pulse
---
  agent.met {"agent":"owner","id":1}
  space.set {"name":"failures_max","value":2}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
{"tasks":[{"task":3,"state":"ready","existing":false},{"task":4,"state":"ready","existing":false}]}
  agent.met {"agent":"wren","id":5}
  queue.claimed {"task":3,"fence":6,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":6,"attempt":1,"until":2000,"priority":100}]}
  queue.claimed {"task":4,"fence":7,"agent":"wren","attempt":1}
{"tasks":[{"task":4,"fence":7,"attempt":1,"until":2000,"priority":100}]}
  queue.expired {"task":3,"agent":"wren","state":"ready","why":"lease"}
  queue.expired {"task":4,"agent":"wren","state":"ready","why":"lease"}
  queue.claimed {"task":3,"fence":8,"agent":"wren","attempt":2}
{"tasks":[{"task":3,"fence":8,"attempt":2,"until":3000,"priority":100}]}
  queue.rested {"agent":"wren","until":33000}
  queue.expired {"task":3,"agent":"wren","state":"ready","why":"lease"}
