> owner space.grant {"principal":"night","role":"agent","prefixes":["kv:docs/","queue:"]}
> night/night space.enroll {"agent":"sub","token":"0101010101010101010101010101010101010101010101010101010101010102"}
> sub/sub space.enroll {"agent":"leaf","token":"0101010101010101010101010101010101010101010101010101010101010103"}
> leaf/leaf queue.claim {"queue":"q","wait_ms":60000}
> owner space.grant {"principal":"night","role":"agent","prefixes":["docs/a"],"ttl_ms":5000}
> ask space.rights {}
> leaf/leaf kv.put {"key":"docs/b","value":1}
> owner space.grant {"principal":"night","role":"agent","prefixes":["src/"]}
> leaf/leaf kv.put {"key":"docs/a","value":1}
> owner space.grant {"principal":"night","role":"reader","ttl_ms":0}
> ask space.rights {}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"night","role":"agent"}
{}
  agent.met {"agent":"night","id":2}
  agent.met {"agent":"sub","id":3}
  space.enrolled {"agent":"sub","by":"night"}
{"principal":"sub","id":3,"prefixes":["kv:docs/","queue:"]}
  agent.met {"agent":"leaf","id":4}
  space.enrolled {"agent":"leaf","by":"sub"}
{"principal":"leaf","id":4,"prefixes":["kv:docs/","queue:"]}
parked as #6
  space.granted {"principal":"night","role":"agent"}
  space.granted {"principal":"sub","role":"agent"}
answer to #6: {"tasks":[]}
  space.granted {"principal":"leaf","role":"agent"}
{}
{"principals":[{"principal":"leaf","role":"agent","prefixes":["kv:docs/a","queue:docs/a"],"by":"sub","answers":false,"until":6000,"operates":false},{"principal":"night","role":"agent","prefixes":["docs/a"],"answers":false,"until":6000,"operates":false},{"principal":"owner","role":"admin","prefixes":[],"answers":true,"operates":false},{"principal":"sub","role":"agent","prefixes":["kv:docs/a","queue:docs/a"],"by":"night","answers":false,"until":6000,"operates":false}]}
denied: `leaf` has no access to `docs/b`: its rights are limited to kv:docs/a, queue:docs/a
  space.granted {"principal":"night","role":"agent"}
  space.granted {"principal":"sub","role":"agent"}
  space.granted {"principal":"leaf","role":"agent"}
{}
denied: `leaf` has no access to `docs/a`: its rights are limited to none:
  space.granted {"principal":"night","role":"reader"}
  space.granted {"principal":"sub","role":"reader"}
  space.granted {"principal":"leaf","role":"reader"}
{}
{"principals":[{"principal":"leaf","role":"reader","prefixes":["none:"],"by":"sub","answers":false,"until":6000,"operates":false},{"principal":"night","role":"reader","prefixes":["src/"],"answers":false,"operates":false},{"principal":"owner","role":"admin","prefixes":[],"answers":true,"operates":false},{"principal":"sub","role":"reader","prefixes":["none:"],"by":"night","answers":false,"until":6000,"operates":false}]}
