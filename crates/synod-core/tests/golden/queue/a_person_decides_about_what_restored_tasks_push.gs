> owl queue.push {"queue":"orders"}
> node space.repair {"what":"restored a backup","lost":true}
> heron queue.claim {"queue":"orders"}
> heron queue.push {"queue":"mail"}
> heron queue.push {"queue":"mail"}
> wren queue.claim {"queue":"mail"}
> ask queue.why {"task":100000005}
> ask queue.why {"task":100000006}
---
  agent.met {"agent":"owl","id":1}
  queue.pushed {"queue":"orders","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  space.repaired {"what":"restored a backup"}
{}
  agent.met {"agent":"heron","id":100000003}
  queue.claimed {"task":2,"fence":100000004,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":100000004,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"mail","task":100000005,"state":"waiting"}
{"task":100000005,"state":"waiting","existing":false}
  queue.pushed {"queue":"fleet","task":100000006,"state":"parked"}
  queue.parked {"task":100000006,"question":"tasks from before a restore have pushed new ones, which may have run in the lost data and would pay again; see them with `synod why` on this question, and cancel those that were done; shall the others run?"}
  queue.pushed {"queue":"mail","task":100000007,"state":"waiting"}
{"task":100000007,"state":"waiting","existing":false}
  agent.met {"agent":"wren","id":100000008}
{"tasks":[]}
{"state":"waiting","because":["a task from before a restore has led to it, so it may have run in the lost data; cancel it if so, and answer question 100000006 in `synod inbox`"],"next":0}
{"state":"parked","because":["it was parked at 00:00:01 UTC with a question for a person: tasks from before a restore have pushed new ones, which may have run in the lost data and would pay again; see them with `synod why` on this question, and cancel those that were done; shall the others run?","answer with `synod answer 100000006 1` (run them) or `synod answer 100000006 2` (cancel them)","later pushes are held too; if your payments have keys of their own, end that with `synod space set hold_after_restore 0`","held in `mail`: 100000005 100000007"],"next":0}

# A no cancels them, and the question is not one to retry.
> owner queue.answer {"task":100000006,"answer":"cancel them","choice":2}
> owner queue.retry {"tasks":[100000006],"again":["x"],"force":true}
> heron queue.push {"queue":"mail"}
---
  agent.met {"agent":"owner","id":100000009}
  queue.answered {"task":100000006}
  queue.cancelled {"task":100000005}
  queue.cancelled {"task":100000007}
  queue.finished {"task":100000006}
{"state":"done"}
conflict: task 100000006 was a question after a restore; see `synod inbox`, or retry the tasks that it has cancelled
  queue.pushed {"queue":"mail","task":100000010,"state":"waiting"}
{"task":100000010,"state":"waiting","existing":false}
  queue.pushed {"queue":"fleet","task":100000011,"state":"parked"}
  queue.parked {"task":100000011,"question":"tasks from before a restore have pushed new ones, which may have run in the lost data and would pay again; see them with `synod why` on this question, and cancel those that were done; shall the others run?"}
