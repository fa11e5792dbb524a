# Heron is the peer. Wren rests after its second crash, not after the leases of the first.
> owner space.set {"name":"failures_max","value":2}
> heron queue.push_all {"queue":"q","tasks":[{},{},{},{},{}]}
> heron queue.claim {"queue":"q"}
> wren queue.claim {"queue":"q","max":2,"lease_ms":1000}
> wren queue.claim {"queue":"q","lease_ms":1000}
> time +1000
> pulse
> wren queue.claim {"queue":"q","lease_ms":1000}
> time +1000
> pulse
> wren queue.claim {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.set {"name":"failures_max","value":2}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
  queue.pushed {"queue":"q","task":5,"state":"ready"}
  queue.pushed {"queue":"q","task":6,"state":"ready"}
  queue.pushed {"queue":"q","task":7,"state":"ready"}
{"tasks":[{"task":3,"state":"ready","existing":false},{"task":4,"state":"ready","existing":false},{"task":5,"state":"ready","existing":false},{"task":6,"state":"ready","existing":false},{"task":7,"state":"ready","existing":false}]}
  queue.claimed {"task":3,"fence":8,"agent":"heron","attempt":1}
{"tasks":[{"task":3,"fence":8,"attempt":1,"until":31000,"priority":100}]}
  agent.met {"agent":"wren","id":9}
  queue.claimed {"task":4,"fence":10,"agent":"wren","attempt":1}
  queue.claimed {"task":5,"fence":11,"agent":"wren","attempt":1}
{"tasks":[{"task":4,"fence":10,"attempt":1,"until":2000,"priority":100},{"task":5,"fence":11,"attempt":1,"until":2000,"priority":100}]}
  queue.claimed {"task":6,"fence":12,"agent":"wren","attempt":1}
{"tasks":[{"task":6,"fence":12,"attempt":1,"until":2000,"priority":100}]}
  queue.expired {"task":4,"agent":"wren","state":"waiting","why":"lease"}
  queue.expired {"task":5,"agent":"wren","state":"waiting","why":"lease"}
  queue.expired {"task":6,"agent":"wren","state":"waiting","why":"lease"}
  queue.claimed {"task":7,"fence":13,"agent":"wren","attempt":1}
{"tasks":[{"task":7,"fence":13,"attempt":1,"until":3000,"priority":100}]}
  queue.ready {"task":4}
  queue.ready {"task":5}
  queue.ready {"task":6}
  queue.rested {"agent":"wren","until":4000}
  queue.expired {"task":7,"agent":"wren","state":"waiting","why":"lease"}
held: `wren` failed 2 times in a row and cannot claim for a while; claim again in 1 s [retry_after_ms 1000]
