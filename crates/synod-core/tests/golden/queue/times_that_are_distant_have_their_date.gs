# A time of day alone would be read as one of today.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":2,"fence":3,"waits":[{"sleep":"month","for_ms":2592000000},{"signal":"stop","for_ms":43199000}]}
> ask queue.why {"task":2}
> heron queue.cancel {"tasks":[2]}
> time +43200000
> pulse
> ask queue.why {"task":2}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"sleep","name":"month"}
  queue.stepped {"task":2,"kind":"signal","name":"stop"}
  queue.suspended {"task":2,"until":43200000}
{"state":"waiting","over":[],"cancelling":false}
{"state":"waiting","because":["it needs no worker while it waits for the sleep `month` until 1970-01-31 00:00:01 UTC, or the signal `stop` until 12:00:00 UTC","it becomes ready at 12:00:00 UTC","it has 2 steps, the last is `stop`; list them with `synod queue steps 2`"],"next":43200000}
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[],"compensating":[]}
{"state":"cancelled","because":["cancelled at 1970-01-01 00:00:01 UTC","retry it with `synod queue retry 2`","it has 2 steps, the last is `stop`; list them with `synod queue steps 2`","it was cancelled on its own, or its run no longer needed it, so a retry by a filter skips it"],"next":0}
