> owner space.grant {"principal":"night","role":"agent"}
> owner ballot.open {"name":"b","question":"deploy?","voters":["ada"],"then":[{"choice":"yes","commands":[{"queue.push":{"queue":"deploy"}}]}]}
> night/ada ballot.cast {"ballot":$v,"choice":"yes"}
> owner ballot.open {"name":"b","question":"deploy?","voters":["bob"],"then":[{"choice":"yes","commands":[{"queue.push":{"queue":"deploy"}}]}]}
> night/night space.enroll {"agent":"bob","token":"0101010101010101010101010101010101010101010101010101010101010102"}
> bob/bob ballot.cast {"ballot":$v,"choice":"yes"}
> owner space.enroll {"agent":"ada","token":"0101010101010101010101010101010101010101010101010101010101010103"}
> ada/ada ballot.cast {"ballot":$v1,"choice":"yes"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"night","role":"agent"}
{}
  ballot.opened {"ballot":2,"name":"b","question":"deploy?","by":"owner","round":1,"deadline":3601000}
{"ballot":2,"needed":1,"total":1,"deadline":3601000,"round":1,"terms":"ad56417326cb0a1f2d0ff96a1b0cbd82a5df5dc6cb0f272d5214345f8b78d935"}
denied: ballot 2 is of `owner`, and the voter `ada` did not exist when it was opened; vote with the token that an admin makes with `synod agent token ada`
  ballot.opened {"ballot":3,"name":"b","question":"deploy?","by":"owner","round":1,"deadline":3601000}
{"ballot":3,"needed":1,"total":1,"deadline":3601000,"round":1,"terms":"192962858577470ee62cf613834fc5be6651439c6a98d1251cc6371b8e1472b4"}
  agent.met {"agent":"night","id":4}
  agent.met {"agent":"bob","id":5}
  space.enrolled {"agent":"bob","by":"night"}
{"principal":"bob","id":5,"prefixes":[]}
denied: ballot 3 is of `owner`, and the voter `bob` did not exist when it was opened; vote with the token that an admin makes with `synod agent token bob`
  agent.met {"agent":"ada","id":6}
  space.enrolled {"agent":"ada","by":"owner"}
{"principal":"ada","id":6,"prefixes":[]}
  ballot.cast {"ballot":2,"name":"b","voter":"ada","choice":"yes","changed":false}
  ballot.decided {"ballot":2,"name":"b","choice":"yes","weight":1,"needed":1}
{"counted":true,"again":false,"state":"decided","choice":"yes"}
  queue.pushed {"queue":"deploy","task":7,"state":"ready"}
  ballot.followed {"ballot":2,"name":"b","choice":"yes","refused":""}
