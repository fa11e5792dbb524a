(> owner space.grant {"principal":"heron","role":"agent"} ;; owner space.grant {"principal":"wren","role":"agent"} ;; owner space.grant {"principal":"robin","role":"agent"} ;; owner space.grant {"principal":"owl","role":"agent"})
> owner space.grant {"principal":"hand","role":"agent","prefixes":["build"]}
> heron/heron ballot.open {"name":"release","question":"?","voters":["build-1","heron"]}
> hand/build-1 ballot.cast {"ballot":$v,"choice":"yes"}
> ask hand/ ballot.show {"ballot":$v}
> ask hand/ ballot.list {}
> hand/build-1 kv.put {"key":"build","value":1}
> heron/heron ballot.open {"name":"build-it","question":"?","voters":["build-1","heron"]}
> hand/build-1 ballot.cast {"ballot":$v,"choice":"yes"}
> ask hand/ ballot.await {"ballot":$v}
> ask hand/ ballot.list {"prefix":"build"}
> hand/build-1 ballot.close {"ballot":$v}
---
  space.granted {"principal":"hand","role":"agent"}
{}
  agent.met {"agent":"heron","id":2}
  ballot.opened {"ballot":3,"name":"release","question":"?","by":"heron","round":1,"deadline":3601000}
{"ballot":3,"needed":2,"total":2,"deadline":3601000,"round":1,"terms":"9864730b0ce46691dd8a18dd0ede2bb79fbb9f2b19b3a0b968e0737ab1aad3e2"}
denied: `hand` has no access to this: its rights are limited to build
denied: `hand` has no access to this: its rights are limited to build
{"ballots":[]}
  agent.met {"agent":"build-1","id":4}
  kv.put {"key":"build","revision":5}
{"revision":5}
  ballot.opened {"ballot":6,"name":"build-it","question":"?","by":"heron","round":1,"deadline":3601000}
{"ballot":6,"needed":2,"total":2,"deadline":3601000,"round":1,"terms":"b8f1f139cf1e3b985ef5e57cf775ae927d074e592fb4d1c12f752928a21a97a1"}
  ballot.cast {"ballot":6,"name":"build-it","voter":"build-1","choice":"yes","changed":false}
{"counted":true,"again":false,"state":"open"}
{"state":"open","waiting":true}
{"ballots":[{"ballot":6,"name":"build-it","question":"?","state":"open","votes":1,"seats":2,"deadline":3601000}]}
denied: ballot 6 was opened by `heron`; ask that agent or an admin to do this [holder heron]
