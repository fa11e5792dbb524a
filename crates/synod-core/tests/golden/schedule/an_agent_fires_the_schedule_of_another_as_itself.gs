> owner space.grant {"principal":"heron","role":"agent"}
> owner space.grant {"principal":"wren","role":"agent"}
> owner ledger.issue {"ledger":"c","to":"heron","amount":100}
> heron/heron schedule.set {"schedule":"pay","cron":"@monthly","commands":[{"ledger.transfer":{"ledger":"c","to":"wren","amount":30}}]}
> wren/wren schedule.fire {"schedule":"pay"}
> heron/heron schedule.fire {"schedule":"pay"}
> owner schedule.fire {"schedule":"pay"}
> owner schedule.set {"schedule":"release","cron":"@yearly","commands":[{"queue.push":{"queue":"deploy"}}]}
> owner fleet.protect {"command":"queue.push","prefix":"deploy"}
> wren/wren schedule.fire {"schedule":"release"}
> helper schedule.fire {"schedule":"release"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"heron","role":"agent"}
{}
  space.granted {"principal":"wren","role":"agent"}
{}
  ledger.issued {"ledger":"c","to":"heron","amount":100}
{"balance":100,"issued":100}
  agent.met {"agent":"heron","id":4}
  schedule.set {"schedule":"pay","agent":"heron","next":2678400000}
{"state":"running","next":2678400000,"next_local":"Sun 1970-02-01 00:00:00 +00:00","replaced":false}
  agent.met {"agent":"wren","id":6}
  schedule.called {"schedule":"pay","agent":"wren"}
{"next":2678400000}
  schedule.refused {"schedule":"pay","tick":0,"code":"invalid"}
  queue.pushed {"queue":"fleet","task":8,"state":"parked"}
  queue.parked {"task":8,"question":"schedule `pay` was fired outside of its times and was refused as invalid at Thu 1970-01-01 00:00:01 +00:00; shall it fire once as `heron` now?"}
  schedule.called {"schedule":"pay","agent":"heron"}
{"next":2678400000}
  ledger.transferred {"ledger":"c","from":"heron","to":"wren","amount":30}
  schedule.called {"schedule":"pay","agent":"owner"}
{"next":2678400000}
  ledger.transferred {"ledger":"c","from":"heron","to":"wren","amount":30}
  schedule.set {"schedule":"release","agent":"owner","next":31536000000}
{"state":"running","next":31536000000,"next_local":"Fri 1971-01-01 00:00:00 +00:00","replaced":false}
{}
  schedule.called {"schedule":"release","agent":"wren"}
{"next":31536000000}
  queue.parked {"task":11,"question":"`wren` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":11,"state":"parked"}
  agent.met {"agent":"helper","id":12}
  schedule.called {"schedule":"release","agent":"helper"}
{"next":31536000000}
  queue.parked {"task":13,"question":"`helper` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":13,"state":"parked"}
