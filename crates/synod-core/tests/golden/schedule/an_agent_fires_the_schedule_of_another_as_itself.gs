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
invalid: the commands of the schedule were refused: command 1 (ledger.transfer): `wren` is your own account; name another one
  schedule.called {"schedule":"pay","agent":"heron"}
{"next":2678400000}
  ledger.transferred {"ledger":"c","from":"heron","to":"wren","amount":30}
  schedule.called {"schedule":"pay","agent":"owner"}
{"next":2678400000}
  ledger.transferred {"ledger":"c","from":"heron","to":"wren","amount":30}
  schedule.set {"schedule":"release","agent":"owner","next":31536000000}
{"state":"running","next":31536000000,"next_local":"Fri 1971-01-01 00:00:00 +00:00","replaced":false}
{}
  agent.met {"agent":"wren","id":8}
  schedule.called {"schedule":"release","agent":"wren"}
{"next":31536000000}
  queue.parked {"task":9,"question":"`wren` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":9,"state":"parked"}
  agent.met {"agent":"helper","id":10}
  schedule.called {"schedule":"release","agent":"helper"}
{"next":31536000000}
  queue.parked {"task":11,"question":"`helper` pushed this task to `deploy`; may it be carried out?"}
  queue.pushed {"queue":"deploy","task":11,"state":"parked"}
