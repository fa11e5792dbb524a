> owner space.grant {"principal":"night","role":"agent"}
> night/night space.enroll {"agent":"sub","token":"0101010101010101010101010101010101010101010101010101010101010102"}
> sub/helper queue.claim {"queue":"q","wait_ms":60000}
> night/night space.enroll {"agent":"sub","token":"0101010101010101010101010101010101010101010101010101010101010103"}
> owner ledger.issue {"ledger":"c","to":"sub","amount":9}
> night/night space.enroll {"agent":"sub","token":"0101010101010101010101010101010101010101010101010101010101010104"}
> sub/sub space.enroll {"agent":"sub","token":"0101010101010101010101010101010101010101010101010101010101010104"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"night","role":"agent"}
{}
  agent.met {"agent":"night","id":2}
  agent.met {"agent":"sub","id":3}
  space.enrolled {"agent":"sub","by":"night"}
{"principal":"sub","id":3,"prefixes":[]}
  agent.met {"agent":"helper","id":4}
parked as #5
answer to #5: {"tasks":[]}
  space.enrolled {"agent":"sub","by":"night"}
{"principal":"sub","id":3,"prefixes":[]}
  ledger.issued {"ledger":"c","to":"sub","amount":9}
{"balance":9,"issued":9}
denied: the account `sub` has a balance in a ledger, and a new token could spend it; use another name, send this as `sub`, or ask an admin to run `synod space grant`
  space.enrolled {"agent":"sub","by":"sub"}
{"principal":"sub","id":3,"prefixes":[]}
