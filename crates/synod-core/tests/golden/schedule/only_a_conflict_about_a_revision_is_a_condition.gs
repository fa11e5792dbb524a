> heron kv.put {"key":"text","value":"a"}
> heron schedule.set {"schedule":"count","every_ms":60000,"commands":[{"kv.increment":{"key":"text"}}]}
> heron schedule.set {"schedule":"first","every_ms":60000,"commands":[{"kv.put":{"key":"text","value":1,"if_absent":true}}]}
> heron schedule.set {"schedule":"exists","every_ms":60000,"commands":[{"journal.append":{"journal":"j","expected":"exists","events":[{"type":"t","data":1}]}}]}
> heron schedule.fire {"schedule":"first"}
> heron schedule.fire {"schedule":"exists"}
> heron schedule.fire {"schedule":"count"}
---
  agent.met {"agent":"heron","id":1}
  kv.put {"key":"text","revision":2}
{"revision":2}
  schedule.set {"schedule":"count","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.set {"schedule":"first","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.set {"schedule":"exists","agent":"heron","next":61000}
{"state":"running","next":61000,"next_local":"Thu 1970-01-01 00:01:01 +00:00","replaced":false}
  schedule.called {"schedule":"first","agent":"heron"}
{"next":61000}
  schedule.refused {"schedule":"first","tick":0,"code":"conflict"}
  schedule.called {"schedule":"exists","agent":"heron"}
{"next":61000}
  schedule.refused {"schedule":"exists","tick":0,"code":"conflict"}
conflict: the commands of the schedule were refused: command 1 (kv.increment): `text` is not a whole number; `put` a whole number first

# The transaction is refused as a whole.
> heron space.txn {"commands":[{"kv.put":{"key":"done","value":1}},{"schedule.fire":{"schedule":"count"}}]}
> ask kv.get {"key":"done"}
---
conflict: the commands of the schedule were refused: command 1 (kv.increment): `text` is not a whole number; `put` a whole number first
not_found: no key `done`; `synod kv list` lists the keys

# Only the firing that has failed leads to a question.
> time +60000
> pulse
---
  schedule.fired {"schedule":"count","tick":61000,"at":61000,"missed":0}
  schedule.fired {"schedule":"first","tick":61000,"at":61000,"missed":0}
  schedule.fired {"schedule":"exists","tick":61000,"at":61000,"missed":0}
  schedule.refused {"schedule":"count","tick":61000,"code":"conflict"}
  queue.pushed {"queue":"fleet","task":8,"state":"parked"}
  queue.parked {"task":8,"question":"schedule `count` was refused as conflict at Thu 1970-01-01 00:01:01 +00:00; shall it make up for that and all later refusals now?"}
  schedule.refused {"schedule":"first","tick":61000,"code":"conflict"}
  schedule.refused {"schedule":"exists","tick":61000,"code":"conflict"}

# The question is not one to retry.
> owner queue.cancel {"tasks":[8]}
> owner queue.retry {"tasks":[8]}
---
  agent.met {"agent":"owner","id":9}
  queue.cancelled {"task":8}
{"tasks":[8],"ended":[],"left":[],"compensating":[]}
conflict: task 8 was a question about a schedule; fire that with `synod schedule fire`

# A caller with prefixes that runs the commands as their author is not told the cause.
> owner space.grant {"principal":"ada","role":"admin","prefixes":["shop-"]}
> owner kv.put {"key":"shop-text","value":"a"}
> owner/shop-heron schedule.set {"schedule":"shop-count","every_ms":60000,"commands":[{"kv.increment":{"key":"shop-text"}}]}
> ada/shop-ada schedule.fire {"schedule":"shop-count"}
---
  space.granted {"principal":"ada","role":"admin"}
{}
  kv.put {"key":"shop-text","revision":10}
{"revision":10}
  agent.met {"agent":"shop-heron","id":11}
  schedule.set {"schedule":"shop-count","agent":"shop-heron","next":121000}
{"state":"running","next":121000,"next_local":"Thu 1970-01-01 00:02:01 +00:00","replaced":false}
conflict: the commands of the schedule were refused: they run as its author; ask an admin for the cause

# A lack of funds is no condition.
> owner ledger.issue {"ledger":"coins","to":"heron","amount":1}
> heron schedule.set {"schedule":"rent","every_ms":60000,"commands":[{"ledger.transfer":{"ledger":"coins","to":"owner","amount":5}}]}
> heron schedule.fire {"schedule":"rent"}
---
  ledger.issued {"ledger":"coins","to":"heron","amount":1}
{"balance":1,"issued":1}
  schedule.set {"schedule":"rent","agent":"heron","next":121000}
{"state":"running","next":121000,"next_local":"Thu 1970-01-01 00:02:01 +00:00","replaced":false}
conflict: the commands of the schedule were refused: command 1 (ledger.transfer): `heron` has 1 in `coins`, not 5; transfer less, or wait until more arrives [number 1]
