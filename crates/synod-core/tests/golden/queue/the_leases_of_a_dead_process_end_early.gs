# Process 1 comes back in time, a restart of the node proves nothing, and then it dies. Process 2 keeps its task.
> wren queue.push_all {"queue":"q","tasks":[{},{}]}
> wren queue.claim {"queue":"q","process":1}
> wren queue.claim {"queue":"q","process":2}
> wren queue.attend {"process":1,"wait_ms":20000}
> withdraw #6 wren
> wren queue.attend {"process":1,"wait_ms":20000}
> time +3000
> pulse
> restart
> time +3000
> wren queue.attend {"process":1,"wait_ms":20000}
> save_load
> withdraw #11 wren
> time +2000
> pulse
> wren queue.attend {"process":2}
---
  agent.met {"agent":"wren","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"tasks":[{"task":2,"state":"ready","existing":false},{"task":3,"state":"ready","existing":false}]}
  queue.claimed {"task":2,"fence":4,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":31000,"priority":100}]}
  queue.claimed {"task":3,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":5,"attempt":1,"until":31000,"priority":100}]}
parked as #6
{"ended":1}
parked as #8
  space.epoch_opened {"epoch":2,"kept":0,"voided":1}
parked as #11
{"ended":1}
  queue.expired {"task":2,"agent":"wren","state":"ready","why":"gone"}
{}
