> owner space.grant {"principal":"mine","role":"agent","prefixes":["my-","agent:mine"]}
> heron lock.acquire {"names":["my-a","secret-a"],"note":"secret-note"}
> wren lock.acquire {"names":["secret-b"]}
> mine/mine lock.acquire {"names":["my-b"]}
> wren lock.acquire {"names":["my-b","secret-c"],"wait_ms":9000}
> heron lock.acquire {"names":["secret-b"],"wait_ms":9000}
> ask mine/ lock.why {"name":"my-a"}
> ask mine/ space.why {"about":"lock:my-b"}
> ask mine/ lock.show {"lock":$l3}
> mine/mine lock.acquire {"names":["my-a"],"wait_ms":9000}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"mine","role":"agent"}
{}
  agent.met {"agent":"heron","id":2}
  lock.acquired {"lock":3,"fence":4,"agent":"heron","names":["my-a","secret-a"]}
{"lock":3,"fence":4,"names":["my-a","secret-a"],"shared":false,"until":31000}
  agent.met {"agent":"wren","id":5}
  lock.acquired {"lock":6,"fence":7,"agent":"wren","names":["secret-b"]}
{"lock":6,"fence":7,"names":["secret-b"],"shared":false,"until":31000}
  agent.met {"agent":"mine","id":8}
  lock.acquired {"lock":9,"fence":10,"agent":"mine","names":["my-b"]}
{"lock":9,"fence":10,"names":["my-b"],"shared":false,"until":31000}
  lock.blocked {"agent":"wren","names":["my-b","secret-c"],"behind":"mine"}
parked as #7
  lock.blocked {"agent":"heron","names":["secret-b"],"behind":"wren"}
parked as #8
{"state":"held","because":["`heron` holds `my-a` and names beyond your prefixes as lock 3 (since 00:00:01 UTC, until 00:00:31 UTC unless renewed)"],"next":31000}
{"found":[{"kind":"lock","name":"my-b","state":"held","because":["`mine` holds `my-b` as lock 9 (since 00:00:01 UTC, until 00:00:31 UTC unless renewed)","`wren` waits for `my-b` and names beyond your prefixes behind `mine` (since 00:00:01 UTC, until 00:00:10 UTC)","the next deadline is in 30 s"],"next":[],"facts":[{"state":"held","because":["`mine` holds `my-b` as lock 9 (since 00:00:01 UTC, until 00:00:31 UTC unless renewed)","`wren` waits for `my-b` and names beyond your prefixes behind `mine` (since 00:00:01 UTC, until 00:00:10 UTC)"],"next":31000}]}]}
{"held":{"lock":9,"fence":10,"agent":"mine","names":["my-b"],"shared":false,"since":1000,"until":31000},"waits":[]}
held: deadlock: `mine` waits for `heron`, which holds `my-a`; `heron` waits for `wren`, which holds another name; `wren` waits for `mine`, which holds `my-b`; release your locks, or lock all names in one `acquire` [holder heron]
