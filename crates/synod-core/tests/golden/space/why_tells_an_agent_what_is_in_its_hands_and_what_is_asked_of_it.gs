# Heron says nothing about its task for long.
> heron agent.join {"name":"heron","ttl_ms":86400000}
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q","lease_ms":3600000}
> time +700000
> pulse
---
  agent.met {"agent":"heron","id":1}
  agent.joined {"agent":"heron","session":2,"instance":""}
{"agent":"heron","id":1,"session":2,"handle":"heron@2","ttl_ms":86400000}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.claimed {"task":3,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":3,"fence":4,"attempt":1,"until":3601000,"priority":100}]}
  queue.stuck {"task":3,"agent":"heron"}
  mail.sent {"to":"heron","message":5,"from":"synod"}

# It leads, has won, may vote, and reads a topic with others.
> heron election.campaign {"election":"nightly"}
> owner auction.ask {"market":"m","invited":["heron"],"bids_max":1}
> heron auction.bid {"auction":$a,"cost":1}
> owner ballot.open {"name":"release","question":"ship it?","voters":["heron","wren"]}
> owner topic.publish {"topic":"orders","body":1}
> heron topic.join {"group":"billing","topic":"orders"}
---
  election.elected {"election":"nightly","term":7,"agent":"heron"}
{"term":7,"until":731000,"again":false}
  agent.met {"agent":"owner","id":8}
  auction.cfp {"auction":9,"market":"m","round":1,"by":"owner","reply_by":731000}
{"auction":9,"reply_by":731000}
  auction.propose {"auction":9,"market":"m","bid":10,"agent":"heron","cost":1}
  auction.accept-proposal {"auction":9,"market":"m","bid":10,"agent":"heron","fence":11,"cost":1,"price":1,"score":1,"won_by":"alone"}
{"bid":10,"reply_by":731000}
  ballot.opened {"ballot":12,"name":"release","question":"ship it?","by":"owner","round":1,"deadline":4301000}
{"ballot":12,"needed":2,"total":2,"deadline":4301000,"round":1,"terms":"b5e8eb27c638ca73c4c215b4351e1c4136c1289a261b0973a554d48e22a96d76"}
  topic.created {"topic":"orders"}
  topic.published {"topic":"orders","first":0,"last":0}
{"topic":"orders","first":0,"last":0}
  topic.joined {"topic":"orders","group":"billing","agent":"heron"}
{"made":true,"members":1,"lag":1}

# Its own process is told the fences as well; others are not.
> ask space.why {"about":"heron","session":2}
> ask space.why {"about":"heron"}
---
{"found":[{"kind":"agent","name":"heron","because":["it is active; its last request was 0 ms ago","session 2 of process `unnamed` expires in 23 h 48 min unless it sends another request","it holds task 3@4 of `q`; the lease expires in 48 min 20 s; it has reported no progress for a long time and counts as stuck","1 unread message in its mailbox; it has never read its mail","ballot 12 (`release`) needs its vote","it leads `nightly` under term 7","it won auction 9@11 and has not delivered yet","it is a member of the group `billing`, which has 1 message left to handle"],"next":[],"facts":[{"agent":"heron","id":1,"state":"here","principal":"owner","capabilities":[],"since":1000,"last":701000,"sessions":[{"session":2,"instance":"","since":1000,"last":1000,"ttl_ms":86400000}]},{"tasks":[{"task":3,"queue":"q","state":"leased","priority":100,"attempts":1,"attempts_max":20,"pushed":1000,"at":3601000,"holder":"heron","fence":4,"held_since":1000,"stuck":true,"after":[],"options":[],"history":[],"labels":[]}]},{"locks":[]},{"waits":[]},{"waits":[]},{"boxes":[{"agent":"heron","unread":1,"leased":0,"read":0,"dead":0,"cancelled":0,"sent":1,"readers":0}]},{"jobs":[]}]}]}
{"found":[{"kind":"agent","name":"heron","because":["it is active; its last request was 0 ms ago","session 2 of process `unnamed` expires in 23 h 48 min unless it sends another request","it holds task 3 of `q`; the lease expires in 48 min 20 s; it has reported no progress for a long time and counts as stuck","1 unread message in its mailbox; it has never read its mail","ballot 12 (`release`) needs its vote","it leads `nightly` under term 7","it won auction 9 and has not delivered yet","it is a member of the group `billing`, which has 1 message left to handle"],"next":[],"facts":[{"agent":"heron","id":1,"state":"here","principal":"owner","capabilities":[],"since":1000,"last":701000,"sessions":[{"session":2,"instance":"","since":1000,"last":1000,"ttl_ms":86400000}]},{"tasks":[{"task":3,"queue":"q","state":"leased","priority":100,"attempts":1,"attempts_max":20,"pushed":1000,"at":3601000,"holder":"heron","fence":4,"held_since":1000,"stuck":true,"after":[],"options":[],"history":[],"labels":[]}]},{"locks":[]},{"waits":[]},{"waits":[]},{"boxes":[{"agent":"heron","unread":1,"leased":0,"read":0,"dead":0,"cancelled":0,"sent":1,"readers":0}]},{"jobs":[]}]}]}

# A stage that nobody serves, and how a doc merges.
> owner pipeline.define {"pipeline":"text","stages":[{"name":"read","capability":"review"}]}
> owner pipeline.start {"pipeline":"text"}
> owner doc.create {"doc":"notes","rules":[{"key":"n","rule":"sum"}]}
> heron doc.write {"doc":"notes","key":"n","value":42}
> owner kv.put {"key":"my plan","value":1}
> ask space.why {"about":"text"}
> ask space.why {"about":"notes"}
> ask space.why {"about":"my plan"}
---
  pipeline.defined {"pipeline":"text","version":1}
{"version":1,"existing":false}
  pipeline.started {"pipeline":"text","item":17,"job":18}
  pipeline.ready {"item":17,"stage":"read","job":18}
{"item":17,"job":18}
  doc.created {"doc":"notes","id":19,"agent":"owner"}
  doc.ruled {"doc":"notes","key":"n","rule":"sum","agent":"owner"}
{"id":19,"again":false}
  doc.written {"doc":"notes","key":"n","agent":"heron"}
{"value":42,"entries":1,"changed":true}
  kv.put {"key":"my plan","revision":22}
{"revision":22}
{"found":[{"kind":"pipeline","name":"text","because":["it is at version 1; 1 item started: 1 running, 0 stalled, 0 done, 0 failed, 0 cancelled","stage `read` has 1 ready","no worker with the capability `review` waits for it"],"next":[],"facts":[{"pipeline":"text","version":1,"versions":1,"paused":false,"takers":0,"items":{"running":1,"stalled":0,"done":0,"failed":0,"cancelled":0,"started":1},"stages":[{"stage":"read","from":[],"fan_out":false,"capability":"review","attempts_max":0,"on_dead":"wait","paused":false,"retired":false,"counts":{"gathering":0,"waiting":0,"ready":1,"leased":0,"done":0,"dead":0,"skipped":0,"cancelled":0,"made":1},"takers":0}]}]}]}
{"found":[{"kind":"doc","name":"notes","because":["it has 1 key and 1 live edit from 1 actor; last changed by `heron` 0 ms ago","`n` merges by `sum` and has the value 42"],"next":["show the edits behind a key: synod doc why notes KEY"],"facts":[{"doc":"notes","id":19,"rule":"last","keys":1,"entries":1,"actors":1,"bytes":201,"since":701000,"at":701000,"agent":"heron","values":[{"key":"n","rule":"sum","value":42,"entries":1,"at":701000,"agent":"heron"}]}]}]}
{"found":[{"kind":"key","name":"my plan","because":["it is at revision 22, written 0 ms ago by `owner`","its value is 1"],"next":["earlier values: synod kv history 'my plan'"],"facts":[{"key":"my plan","value":1,"revision":22,"since":701000,"changed":701000,"agent":"owner"}]}]}
