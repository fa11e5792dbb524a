> heron agent.join {"name":"heron"}
> wren agent.join {"name":"wren"}
> owner ledger.issue {"ledger":"credits","to":"heron","amount":100,"memo":"budget"}
> heron ledger.transfer {"ledger":"credits","to":"wren","amount":70,"memo":"review"}
> heron ledger.transfer {"ledger":"credits","to":"wren","amount":31}
---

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
