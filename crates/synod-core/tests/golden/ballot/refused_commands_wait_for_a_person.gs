> heron kv.put {"key":"paid","value":"no number"}
> heron ballot.open {"name":"b","question":"pay?","voters":["wren"],"then":[{"choice":"yes","commands":[{"kv.increment":{"key":"paid"}}]}]}
> wren ballot.cast {"ballot":$v,"choice":"yes"}
> ask ballot.why {"ballot":$v}
---
  agent.met {"agent":"heron","id":1}
  kv.put {"key":"paid","revision":2}
{"revision":2}
  ballot.opened {"ballot":3,"name":"b","question":"pay?","by":"heron","round":1,"deadline":3601000}
{"ballot":3,"needed":1,"total":1,"deadline":3601000,"round":1,"terms":"6b06e66fb8af4dc6773574a2c40be0d149ea13209153dc1251f2158ddc52d429"}
  agent.met {"agent":"wren","id":4}
  ballot.cast {"ballot":3,"name":"b","voter":"wren","choice":"yes","changed":false}
  ballot.decided {"ballot":3,"name":"b","choice":"yes","weight":1,"needed":1}
{"counted":true,"again":false,"state":"decided","choice":"yes"}
  ballot.followed {"ballot":3,"name":"b","choice":"yes","refused":"conflict: command 1 (kv.increment): `paid` is not a whole number; `put` a whole number first"}
  queue.pushed {"queue":"fleet","task":5,"state":"parked"}
  queue.parked {"task":5,"question":"ballot 3 is decided, but its commands were refused as conflict; `synod ballot why 3` has the cause; shall they be tried again?"}
{"state":"decided","because":["`heron` asked \"pay?\"; ballot 3 was decided for `yes` at 00:00:01 UTC","by the rule majority, an option needs 1 of 1; the votes are `yes` 1, `no` 0","the commands that follow (kv.increment) were refused: conflict: command 1 (kv.increment): `paid` is not a whole number; `put` a whole number first; a person can try them again in `synod inbox`"],"missing":[],"next":0}

# The ballot outlasts its retention, and a second refusal asks again.
> time +2700000000
> pulse
> save_load
> owner queue.answer {"task":5,"answer":"try again","choice":1}
---
  agent.met {"agent":"owner","id":6}
  queue.answered {"task":5}
  queue.finished {"task":5}
{"state":"done"}
  ballot.followed {"ballot":3,"name":"b","choice":"yes","refused":"conflict: command 1 (kv.increment): `paid` is not a whole number; `put` a whole number first"}
  queue.pushed {"queue":"fleet","task":7,"state":"parked"}
  queue.parked {"task":7,"question":"ballot 3 is decided, but its commands were refused as conflict; `synod ballot why 3` has the cause; shall they be tried again?"}

> heron kv.delete {"key":"paid"}
> owner queue.answer {"task":7,"answer":"try again","choice":1}
> ask ballot.why {"ballot":$v}
---
  kv.deleted {"key":"paid","revision":2}
{"deleted":true,"revision":2}
  queue.answered {"task":7}
  queue.finished {"task":7}
{"state":"done"}
  kv.incremented {"key":"paid","revision":8,"value":1}
  ballot.followed {"ballot":3,"name":"b","choice":"yes","refused":""}
{"state":"decided","because":["`heron` asked \"pay?\"; ballot 3 was decided for `yes` at 1970-01-01 00:00:01 UTC","by the rule majority, an option needs 1 of 1; the votes are `yes` 1, `no` 0","the commands that follow (kv.increment) ran at index 9"],"missing":[],"next":0}

> heron kv.put {"key":"paid","value":"no number"}
> heron ballot.open {"name":"b","question":"pay?","voters":["wren"],"then":[{"choice":"yes","commands":[{"kv.increment":{"key":"paid"}}]}]}
> wren ballot.cast {"ballot":$v,"choice":"yes"}
> owner queue.answer {"task":11,"answer":"drop them","choice":2}
> ask ballot.why {"ballot":$v}
---
  kv.put {"key":"paid","revision":9}
{"revision":9}
  ballot.opened {"ballot":10,"name":"b","question":"pay?","by":"heron","round":1,"deadline":2703601000}
{"ballot":10,"needed":1,"total":1,"deadline":2703601000,"round":1,"terms":"5ea18f34bc5b6aa2e76676e85c9522ffc78fb8c46dbc78e732d271d4a920fc55"}
  ballot.cast {"ballot":10,"name":"b","voter":"wren","choice":"yes","changed":false}
  ballot.decided {"ballot":10,"name":"b","choice":"yes","weight":1,"needed":1}
{"counted":true,"again":false,"state":"decided","choice":"yes"}
  ballot.followed {"ballot":10,"name":"b","choice":"yes","refused":"conflict: command 1 (kv.increment): `paid` is not a whole number; `put` a whole number first"}
  queue.pushed {"queue":"fleet","task":11,"state":"parked"}
  queue.parked {"task":11,"question":"ballot 10 is decided, but its commands were refused as conflict; `synod ballot why 10` has the cause; shall they be tried again?"}
  queue.answered {"task":11}
  queue.finished {"task":11}
{"state":"done"}
{"state":"decided","because":["`heron` asked \"pay?\"; ballot 10 was decided for `yes` at 06:00:01 UTC","by the rule majority, an option needs 1 of 1; the votes are `yes` 1, `no` 0","the commands that follow (kv.increment) were refused: conflict: command 1 (kv.increment): `paid` is not a whole number; `put` a whole number first"],"missing":[],"next":0}

> heron ballot.open {"name":"b","question":"pay?","voters":["wren"],"then":[{"choice":"yes","commands":[{"kv.increment":{"key":"paid"}}]}]}
> wren ballot.cast {"ballot":$v,"choice":"yes"}
> heron ballot.forget {"ballot":$v}
---
  ballot.opened {"ballot":12,"name":"b","question":"pay?","by":"heron","round":1,"deadline":2703601000}
{"ballot":12,"needed":1,"total":1,"deadline":2703601000,"round":1,"terms":"1363efec9519df5c2bbe1f2fd90e53e33db28dbee49a59157ea91c79afe5d96f"}
  ballot.cast {"ballot":12,"name":"b","voter":"wren","choice":"yes","changed":false}
  ballot.decided {"ballot":12,"name":"b","choice":"yes","weight":1,"needed":1}
{"counted":true,"again":false,"state":"decided","choice":"yes"}
  ballot.followed {"ballot":12,"name":"b","choice":"yes","refused":"conflict: command 1 (kv.increment): `paid` is not a whole number; `put` a whole number first"}
  queue.pushed {"queue":"fleet","task":13,"state":"parked"}
  queue.parked {"task":13,"question":"ballot 12 is decided, but its commands were refused as conflict; `synod ballot why 12` has the cause; shall they be tried again?"}
  ballot.forgotten {"ballot":12,"name":"b"}
{"seats":1}
  queue.cancelled {"task":13}
