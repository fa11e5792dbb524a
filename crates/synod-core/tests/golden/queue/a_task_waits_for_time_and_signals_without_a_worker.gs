# An early signal is kept. A sleep keeps its first deadline, and no wait costs an attempt.
> heron queue.push {"queue":"q"}
> heron queue.signal {"task":2,"name":"hint","body":"early"}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":2,"fence":3,"waits":[{"signal":"hint"}]}
> heron queue.suspend {"task":2,"fence":3,"waits":[{"sleep":"nap","for_ms":5000},{"signal":"hint","occurrence":2}]}
> ask queue.why {"task":2}
> time +1000
> heron queue.signal {"task":2,"name":"hint","body":"late"}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":2,"fence":4,"waits":[{"sleep":"nap","for_ms":5000},{"signal":"never","for_ms":4000}]}
> save_load
> time +3999
> pulse
> time +1
> pulse
> heron queue.claim {"queue":"q"}
> ask queue.steps {"task":2}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.signalled {"task":2,"name":"hint"}
{"state":"ready"}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.stepped {"task":2,"kind":"signal","name":"hint"}
{"state":"leased","over":[0],"after":2,"cancelling":false}
  queue.stepped {"task":2,"kind":"sleep","name":"nap"}
  queue.stepped {"task":2,"kind":"signal","name":"hint"}
  queue.suspended {"task":2,"until":6000}
{"state":"waiting","over":[],"cancelling":false}
{"state":"waiting","because":["it needs no worker while it waits for the sleep `nap` until 00:00:06 UTC, or the signal `hint`","it becomes ready at 00:00:06 UTC","it has 3 steps, the last is `hint`; list them with `synod queue steps 2`"],"next":6000}
  queue.signalled {"task":2,"name":"hint"}
  queue.ready {"task":2}
{"state":"ready"}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":4,"attempt":1,"until":32000,"priority":100,"steps":3}]}
  queue.stepped {"task":2,"kind":"signal","name":"never"}
  queue.suspended {"task":2,"until":6000}
{"state":"waiting","over":[],"cancelling":false}
  queue.ready {"task":2}
  queue.claimed {"task":2,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":5,"attempt":1,"until":36000,"priority":100,"steps":4}]}
{"steps":[{"name":"hint","occurrence":1,"kind":"signal","state":"done","began":1000,"ended":1000,"options":[],"bytes":7,"from":"heron","at":1000,"result":"early","reopened":false,"bookkeeping":false,"keyed":false},{"name":"nap","occurrence":1,"kind":"sleep","state":"done","began":1000,"ended":6000,"options":[],"reopened":false,"bookkeeping":false,"keyed":false},{"name":"hint","occurrence":2,"kind":"signal","state":"done","began":1000,"ended":2000,"options":[],"bytes":6,"from":"heron","at":2000,"result":"late","reopened":false,"bookkeeping":false,"keyed":false},{"name":"never","occurrence":1,"kind":"signal","state":"timed_out","began":2000,"ended":6000,"options":[],"reopened":false,"bookkeeping":false,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
