> owner space.grant {"principal":"wren","role":"agent"}
> wren/wren agent.endpoint {"endpoint":"https://wren.example/hook","secret":"sealed_one"}
> heron mail.send {"to":"wren","body":1}
> node mail.carry {"max":1}
> owner space.revoke {"principal":"wren"}
> node mail.report {"message":$m1,"fence":$f,"came":"delivered","status":200,"took_ms":3,"chance":0}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"wren","role":"agent"}
{}
  agent.met {"agent":"wren","id":2}
{"agent":"wren","endpoint":"https://wren.example/hook","secret":"sealed_one"}
  mail.endpoint_set {"to":"wren","secret":true}
  agent.met {"agent":"heron","id":3}
  mail.sent {"to":"wren","message":4,"from":"heron"}
{"message":4,"waiting":1}
  mail.attempt_started {"to":"wren","message":4,"fence":5,"attempt":1}
{"messages":[{"message":4,"fence":5,"attempt":1,"to":"wren","endpoint":"https://wren.example/hook","secrets":["sealed_one"],"timeout_ms":30000,"from":"heron","body":1,"sent":1000}]}
  space.revoked {"principal":"wren"}
{}
  mail.endpoint_removed {"to":"wren"}
  mail.pushed {"to":"wren","message":4,"status":200,"took_ms":3}
  mail.read {"message":4}
{"state":"read","at":0,"breaker":"disabled"}
