> heron agent.join {"name":"heron"}
> wren agent.join {"name":"wren"}
> owner ledger.issue {"ledger":"credits","to":"heron","amount":100,"memo":"budget"}
> heron ledger.transfer {"ledger":"credits","to":"wren","amount":70,"memo":"review"}
> heron ledger.transfer {"ledger":"credits","to":"wren","amount":31}
---
  agent.met {"agent":"heron","id":1}
  agent.joined {"agent":"heron","session":2,"instance":""}
{"agent":"heron","id":1,"session":2,"handle":"heron@2","ttl_ms":30000}
  agent.met {"agent":"wren","id":3}
  agent.joined {"agent":"wren","session":4,"instance":""}
{"agent":"wren","id":3,"session":4,"handle":"wren@4","ttl_ms":30000}
  agent.met {"agent":"owner","id":5}
  ledger.issued {"ledger":"credits","to":"heron","amount":100,"memo":"budget"}
{"balance":100,"issued":100}
  ledger.transferred {"ledger":"credits","from":"heron","to":"wren","amount":70,"memo":"review"}
{"from":"heron","balance":30}
conflict: `heron` has 30 in `credits`, not 31; transfer less, or wait until more arrives [number 30]

# A transaction that overdraws changes nothing.
> wren space.txn {"commands":[{"ledger.transfer":{"ledger":"credits","to":"heron","amount":40}},{"ledger.transfer":{"ledger":"credits","to":"heron","amount":40}}]}
> save_load
> ask ledger.show {"ledger":"credits"}
> ask ledger.show {"ledger":"credits","limit":1}
> ask ledger.show {"ledger":"credits","after":"heron"}
> ask ledger.history {"ledger":"credits","account":"heron","limit":1}
> ask ledger.history {"ledger":"credits","account":"heron","before":2}
> ask ledger.history {"ledger":"credits","account":"wren"}
> ask ledger.balance {"ledger":"credits","account":"magpie"}
> ask ledger.list {}
> ask space.why {"about":"credits"}
---
conflict: command 2 (ledger.transfer): `wren` has 30 in `credits`, not 40; transfer less, or wait until more arrives [number 30]
{"ledger":"credits","issued":100,"balances":[{"account":"heron","balance":30,"movements":2},{"account":"wren","balance":70,"movements":1}]}
{"ledger":"credits","issued":100,"balances":[{"account":"heron","balance":30,"movements":2}],"next":"heron"}
{"ledger":"credits","issued":100,"balances":[{"account":"wren","balance":70,"movements":1}]}
{"movements":[{"number":2,"from":"heron","to":"wren","amount":70,"balance":30,"memo":"review","at":1000,"request":6}],"next":2}
{"movements":[{"number":1,"to":"heron","amount":100,"balance":100,"memo":"budget","at":1000,"request":5}]}
{"movements":[{"number":1,"from":"heron","to":"wren","amount":70,"balance":70,"memo":"review","at":1000,"request":6}]}
{"account":"magpie","balance":0,"movements":0}
{"ledgers":[{"ledger":"credits","issued":100,"accounts":2}]}
{"found":[{"kind":"ledger","name":"credits","because":["it is a ledger whose balances add up to 100"],"next":["list them: synod ledger show credits"],"facts":[{"ledger":"credits","issued":100,"balances":[{"account":"heron","balance":30,"movements":2}],"next":"heron"}]}]}
