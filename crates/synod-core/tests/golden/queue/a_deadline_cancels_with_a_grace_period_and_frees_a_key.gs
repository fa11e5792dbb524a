# A restart keeps the key and the signal. The unique key outlasts the task by a second.
> heron queue.push {"queue":"q","exclusive":"k","deadline_ms":1000,"unique":"u","unique_for_ms":1000,"signal_name":"go"}
> heron queue.push {"queue":"q","exclusive":"k"}
> heron queue.claim {"queue":"q"}
> heron queue.annotate {"task":$t1,"fence":$f,"cancel_grace_ms":500}
> heron queue.restart {"task":$t1,"fence":$f,"body":2}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"question":"Go on?"},{"cancel":true}]}
> ask queue.why {"task":$t2}
> time +1000
> pulse
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":$t1,"fence":$f,"waits":[{"cancel":true}]}
> save_load
> time +500
> pulse
> ask queue.why {"task":$t1}
> heron queue.push {"queue":"q","unique":"u"}
> time +1000
> heron queue.push {"queue":"q","unique":"u"}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
  queue.signalled {"task":2,"name":"go"}
{"task":2,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":4,"state":"waiting"}
{"task":4,"state":"waiting","existing":false}
  queue.claimed {"task":2,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":31000,"priority":100,"exclusive":"k"}]}
{"state":"leased","missing":[]}
  queue.released {"task":2}
{"state":"ready"}
  queue.claimed {"task":2,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":7,"attempt":1,"until":31000,"priority":100,"body":2,"restarts":1,"exclusive":"k"}]}
  queue.stepped {"task":2,"kind":"answer","name":"Go on?"}
  queue.parked {"task":2,"question":"Go on?"}
{"state":"parked","over":[],"cancelling":false}
{"state":"waiting","because":["it waits for the key `k`, which task 2 holds"],"next":0}
  queue.progressed {"task":2}
  queue.ready {"task":2}
  queue.claimed {"task":2,"fence":8,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":8,"attempt":1,"until":32000,"priority":100,"body":2,"steps":1,"restarts":1,"cancelling":2500,"exclusive":"k"}]}
  queue.stepped {"task":2,"kind":"cancel","name":"(cancel)"}
{"state":"leased","over":[0],"after":2,"cancelling":false}
  queue.cancelled {"task":2}
  queue.ready {"task":4}
{"state":"cancelled","because":["cancelled at 00:00:02 UTC","retry it with `synod queue retry 2`","it has 2 steps, the last is `(cancel)`; list them with `synod queue steps 2`","it has ended before it had handled its cancel; a retry continues with that","signals that it has not received: 1 (`go`)","warning: its grace period ended before it had handled its cancel; check its steps, and raise `cancel_grace`","attempt 1 by `heron` ended at 00:00:02 UTC: cancelled: its deadline has passed"],"next":0}
{"task":2,"state":"cancelled","existing":true}
  queue.pushed {"queue":"q","task":9,"state":"ready"}
{"task":9,"state":"ready","existing":false}
