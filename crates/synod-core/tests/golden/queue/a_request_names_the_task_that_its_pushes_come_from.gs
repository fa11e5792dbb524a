> owl queue.push {"queue":"q","labels":["tenant=1"]}
> owl queue.push {"queue":"q","labels":["tenant=2"]}
> owl queue.push {"queue":"q"}
> heron queue.claim {"queue":"q","max":3}
---
  agent.met {"agent":"owl","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
{"task":4,"state":"ready","existing":false}
  agent.met {"agent":"heron","id":5}
  queue.claimed {"task":2,"fence":6,"agent":"heron","attempt":1}
  queue.claimed {"task":3,"fence":7,"agent":"heron","attempt":1}
  queue.claimed {"task":4,"fence":8,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":6,"attempt":1,"until":31000,"priority":100},{"task":3,"fence":7,"attempt":1,"until":31000,"priority":100},{"task":4,"fence":8,"attempt":1,"until":31000,"priority":100}]}

# The agent holds three tasks, so only the request tells which one pushes.
> heron parent=$t1 space.txn {"commands":[{"kv.increment":{"key":"n"}},{"queue.push":{"queue":"letters"}}]}
> heron schedule.set {"schedule":"s","every_ms":60000,"commands":[{"queue.push":{"queue":"letters"}}]}
> heron parent=$t1 schedule.fire {"schedule":"s"}
> ask queue.list {"label":"tenant=1"}
---
  kv.incremented {"key":"n","revision":9,"value":1}
  queue.pushed {"queue":"letters","task":10,"state":"ready"}
{"replies":[{"value":1,"revision":9},{"task":10,"state":"ready","existing":false}]}
  schedule.set {"schedule":"s","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.called {"schedule":"s","agent":"heron"}
{"next":61000}
  queue.pushed {"queue":"letters","task":12,"state":"ready"}
{"tasks":[{"task":2,"queue":"q","state":"leased","priority":100,"attempts":1,"attempts_max":20,"pushed":1000,"at":31000,"holder":"heron","fence":6,"held_since":1000,"stuck":false,"after":[],"options":[],"history":[],"labels":["tenant=1"]},{"task":10,"queue":"letters","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"parent":2,"labels":["tenant=1"]},{"task":12,"queue":"letters","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"parent":2,"labels":["tenant=1"]}]}

# It is no part of the command: another task gets the stored reply.
> heron key=daily parent=$t1 queue.push {"queue":"reports"}
> heron key=daily parent=$t2 queue.push {"queue":"reports"}
> heron key=daily queue.push {"queue":"reports"}
---
  queue.pushed {"queue":"reports","task":13,"state":"ready"}
{"task":13,"state":"ready","existing":false}
{"task":13,"state":"ready","existing":false}
{"task":13,"state":"ready","existing":false}

# The parent in a command comes first, and then a task that the transaction ends.
> heron parent=$t1 queue.push {"queue":"other","parent":$t2}
> heron parent=$t1 space.txn {"commands":[{"queue.finish":{"task":$t2,"fence":$f2}},{"queue.push":{"queue":"other"}}]}
> ask queue.list {"label":"tenant=2"}
---
  queue.pushed {"queue":"other","task":14,"state":"ready"}
{"task":14,"state":"ready","existing":false}
  queue.finished {"task":3}
  queue.pushed {"queue":"other","task":15,"state":"ready"}
{"replies":[{"state":"done","tasks":[]},{"task":15,"state":"ready","existing":false}]}
{"tasks":[{"task":3,"queue":"q","state":"done","priority":100,"attempts":1,"attempts_max":20,"pushed":1000,"at":1000,"stuck":false,"after":[],"options":[],"history":[],"done_by":"heron","labels":["tenant=2"]},{"task":14,"queue":"other","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"parent":3,"labels":["tenant=2"]},{"task":15,"queue":"other","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"parent":3,"labels":["tenant=2"]}]}

# A task without labels and budgets has nothing to pass on.
> heron parent=$t3 queue.push {"queue":"free"}
> ask queue.show {"task":$t}
---
  queue.pushed {"queue":"free","task":16,"state":"ready"}
{"task":16,"state":"ready","existing":false}
{"task":16,"queue":"free","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"labels":[]}

# The program of a cancelled task may still push. That does not join the only task that its agent now holds.
> owl queue.cancel {"tasks":[$t3]}
> heron parent=$t3 queue.push {"queue":"late"}
> ask queue.show {"task":$t}
> heron parent=$t2 queue.push {"queue":"late"}
> ask queue.show {"task":$t}
---
  queue.cancelled {"task":4}
{"tasks":[4],"ended":[],"left":[],"compensating":[]}
  queue.pushed {"queue":"late","task":17,"state":"ready"}
{"task":17,"state":"ready","existing":false}
{"task":17,"queue":"late","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"labels":[]}
  queue.pushed {"queue":"late","task":18,"state":"ready"}
{"task":18,"state":"ready","existing":false}
{"task":18,"queue":"late","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"parent":3,"labels":["tenant=2"]}

# A task outside of the rights is ignored.
> owner space.grant {"principal":"build","role":"agent","prefixes":["free"]}
> build/free-1 parent=$t1 queue.push {"queue":"free"}
> build/free-1 schedule.set {"schedule":"free-s","every_ms":60000,"commands":[{"queue.push":{"queue":"free"}}]}
> build/free-1 parent=$t1 schedule.fire {"schedule":"free-s"}
> ask queue.list {"queue":"free"}
---
  agent.met {"agent":"owner","id":19}
  space.granted {"principal":"build","role":"agent"}
{}
  agent.met {"agent":"free-1","id":20}
  queue.pushed {"queue":"free","task":21,"state":"ready"}
{"task":21,"state":"ready","existing":false}
  schedule.set {"schedule":"free-s","agent":"free-1","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.called {"schedule":"free-s","agent":"free-1"}
{"next":61000}
  queue.pushed {"queue":"free","task":23,"state":"ready"}
{"tasks":[{"task":16,"queue":"free","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"labels":[]},{"task":21,"queue":"free","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"labels":[]},{"task":23,"queue":"free","state":"ready","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":0,"stuck":false,"after":[],"options":[],"history":[],"labels":[]}]}

# An agent without the rights of an admin cannot leave the run of the task that it holds.
> owner space.grant {"principal":"shop","role":"agent"}
> shop/wren queue.claim {"queue":"other"}
> shop/wren parent=$t1 queue.push {"queue":"free"}
> shop/wren parent=999 queue.push {"queue":"free"}
> shop/wren parent=$t3 schedule.fire {"schedule":"s"}
---
  space.granted {"principal":"shop","role":"agent"}
{}
  agent.met {"agent":"wren","id":24}
  queue.claimed {"task":14,"fence":25,"agent":"wren","attempt":1}
{"tasks":[{"task":14,"fence":25,"attempt":1,"until":31000,"priority":100}]}
stale: task 2 is not leased to you; stop working on it
stale: task 999 is not leased to you; stop working on it
stale: task 4 is not leased to you; stop working on it

# After a cancel by label, the program of such a task pushes nothing more. Others may still name it as the parent.
> owl queue.cancel {"tasks":[$t1]}
> heron parent=$t1 queue.push {"queue":"late"}
> heron parent=$t1 queue.push {"queue":"late","parent":$t1}
> heron parent=$t1 schedule.fire {"schedule":"s"}
> owl queue.push {"queue":"late","parent":$t1}
---
  queue.cancelled {"task":2}
{"tasks":[2],"ended":[],"left":[10,12,13],"compensating":[]}
stale: task 2 was cancelled; stop working on it, or give its worker a grace period to compensate
stale: task 2 was cancelled; stop working on it, or give its worker a grace period to compensate
stale: task 2 was cancelled; stop working on it, or give its worker a grace period to compensate
stale: task 2 was cancelled; stop working on it, or give its worker a grace period to compensate

# Only a person can name a cancelled task with labels in the field `parent`.
> owl queue.push {"queue":"late","labels":["tenant=3"]}
> owl queue.cancel {"tasks":[$t]}
> buyer queue.push {"queue":"late","parent":$t}
> owner queue.push {"queue":"late","parent":$t}
---
  queue.pushed {"queue":"late","task":26,"state":"ready"}
{"task":26,"state":"ready","existing":false}
  queue.cancelled {"task":26}
{"tasks":[26],"ended":[],"left":[],"compensating":[]}
stale: task 26 was cancelled; stop working on it, or give its worker a grace period to compensate
  queue.pushed {"queue":"late","task":27,"state":"ready"}
{"task":27,"state":"ready","existing":false}

# A task with a grace period may finish before it learns of its cancel, but its chain ends.
> owl queue.push {"queue":"chain","labels":["tenant=4"]}
> stork queue.claim {"queue":"chain"}
> stork queue.annotate {"task":$t,"fence":$f,"cancel_grace_ms":500}
> owl queue.cancel {"tasks":[$t]}
> stork space.txn {"commands":[{"queue.finish":{"task":$t,"fence":$f}},{"queue.push":{"queue":"chain"}}]}
> ask queue.why {"task":$t}
---
  queue.pushed {"queue":"chain","task":28,"state":"ready"}
{"task":28,"state":"ready","existing":false}
  agent.met {"agent":"stork","id":29}
  queue.claimed {"task":28,"fence":30,"agent":"stork","attempt":1}
{"tasks":[{"task":28,"fence":30,"attempt":1,"until":31000,"priority":100}]}
{"state":"leased","missing":[]}
  queue.progressed {"task":28}
{"tasks":[28],"ended":[],"left":[],"compensating":[28]}
  queue.finished {"task":28}
  queue.pushed {"queue":"chain","task":31,"state":"ready"}
  queue.cancelled {"task":31}
{"replies":[{"state":"done","tasks":[]},{"task":31,"state":"cancelled","existing":false}]}
{"state":"cancelled","because":["cancelled at 00:00:01 UTC","retry it with `synod queue retry 31`","task 28, above it, was cancelled on its own, or its run no longer needed it, so a retry by a filter skips it","cancelled: task 28 had been cancelled when it pushed this one"],"next":0}

# What it pushes once it knows is its compensation.
> owl queue.push {"queue":"chain","labels":["tenant=4"]}
> stork queue.claim {"queue":"chain"}
> stork queue.annotate {"task":$t,"fence":$f,"cancel_grace_ms":500}
> owl queue.cancel {"tasks":[$t]}
> stork queue.suspend {"task":$t,"fence":$f,"waits":[{"cancel":true}]}
> stork space.txn {"commands":[{"queue.finish":{"task":$t,"fence":$f}},{"queue.push":{"queue":"refunds"}}]}
---
  queue.pushed {"queue":"chain","task":33,"state":"ready"}
{"task":33,"state":"ready","existing":false}
  queue.claimed {"task":33,"fence":34,"agent":"stork","attempt":1}
{"tasks":[{"task":33,"fence":34,"attempt":1,"until":31000,"priority":100}]}
{"state":"leased","missing":[]}
  queue.progressed {"task":33}
{"tasks":[33],"ended":[],"left":[],"compensating":[33]}
  queue.stepped {"task":33,"kind":"cancel","name":"(cancel)"}
{"state":"leased","over":[0],"after":0,"cancelling":false}
  queue.cancelled {"task":33}
  queue.pushed {"queue":"refunds","task":35,"state":"ready"}
{"replies":[{"state":"cancelled","tasks":[]},{"task":35,"state":"ready","existing":false}]}
