> owner space.grant {"principal":"red","role":"agent"}
> owner space.grant {"principal":"blue","role":"agent"}
> owner ledger.issue {"ledger":"credits","to":"red","amount":10}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"red","role":"agent"}
{}
  space.granted {"principal":"blue","role":"agent"}
{}
  ledger.issued {"ledger":"credits","to":"red","amount":10}
{"balance":10,"issued":10}

# All agents of a credential pay from its account, and have none of their own.
> red/red-1 ledger.transfer {"ledger":"credits","to":"blue","amount":4}
> blue/blue ledger.transfer {"ledger":"credits","to":"red-1","amount":1}
> blue/red ledger.transfer {"ledger":"credits","to":"blue","amount":1}
---
  agent.met {"agent":"red-1","id":4}
  ledger.transferred {"ledger":"credits","from":"red","to":"blue","amount":4}
{"from":"red","balance":6}
not_found: `red-1` cannot have an account; name an agent that has a credential of its own, or that has joined with an admin's
denied: `red` is the name of another principal; use another name

# The name of a revoked credential cannot be taken for its balance.
> owner space.grant {"principal":"green","role":"agent"}
> owner ledger.issue {"ledger":"credits","to":"green","amount":5}
> owner space.revoke {"principal":"green"}
> blue/blue space.enroll {"agent":"green","token":"0707070707070707070707070707070707070707070707070707070707070707"}
> blue/green ledger.transfer {"ledger":"credits","to":"red","amount":5}
> ask ledger.show {"ledger":"credits"}
---
  space.granted {"principal":"green","role":"agent"}
{}
  ledger.issued {"ledger":"credits","to":"green","amount":5}
{"balance":5,"issued":15}
  space.revoked {"principal":"green"}
{}
denied: the account `green` has a balance in a ledger, and a new token could spend it; use another name, send this as `green`, or ask an admin to run `synod space grant`
conflict: `blue` has 4 in `credits`, not 5; transfer less, or wait until more arrives [number 4]
{"ledger":"credits","issued":15,"balances":[{"account":"blue","balance":4,"movements":1},{"account":"green","balance":5,"movements":1},{"account":"red","balance":6,"movements":2}]}
