> owner space.grant {"principal":"red","role":"agent"}
> owner space.grant {"principal":"blue","role":"agent"}
> owner ledger.issue {"ledger":"credits","to":"red","amount":10}
---

# All agents of a credential pay from its account, and have none of their own.
> red/red-1 ledger.transfer {"ledger":"credits","to":"blue","amount":4}
> blue/blue ledger.transfer {"ledger":"credits","to":"red-1","amount":1}
> blue/red ledger.transfer {"ledger":"credits","to":"blue","amount":1}
---

# The name of a revoked credential cannot be taken for its balance.
> owner space.grant {"principal":"green","role":"agent"}
> owner ledger.issue {"ledger":"credits","to":"green","amount":5}
> owner space.revoke {"principal":"green"}
> blue/blue space.enroll {"agent":"green","token":"0707070707070707070707070707070707070707070707070707070707070707"}
> blue/green ledger.transfer {"ledger":"credits","to":"red","amount":5}
> ask ledger.show {"ledger":"credits"}
---
