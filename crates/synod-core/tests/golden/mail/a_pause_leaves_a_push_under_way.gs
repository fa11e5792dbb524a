> wren agent.endpoint {"endpoint":"https://wren.example/hook","secret":"sealed_one"}
> wren mail.receive {}
> heron mail.send {"to":"wren","body":1}
> node mail.carry {"max":1}
> owner fleet.pause {"agent":"wren"}
> node mail.report {"message":$m1,"fence":$f,"came":"delivered","status":200,"took_ms":3,"chance":0}
---
  agent.met {"agent":"wren","id":1}
{"agent":"wren","endpoint":"https://wren.example/hook","secret":"sealed_one"}
  mail.endpoint_set {"to":"wren","secret":true}
{"messages":[]}
  agent.met {"agent":"heron","id":2}
  mail.sent {"to":"wren","message":3,"from":"heron"}
{"message":3,"waiting":1,"last_read":1000}
  mail.attempt_started {"to":"wren","message":3,"fence":4,"attempt":1}
{"messages":[{"message":3,"fence":4,"attempt":1,"to":"wren","endpoint":"https://wren.example/hook","secrets":["sealed_one"],"timeout_ms":30000,"from":"heron","body":1,"sent":1000}]}
  agent.met {"agent":"owner","id":5}
  fleet.paused {"of":"agent","name":"wren","by":"owner"}
{"paused":true}
  mail.pushed {"to":"wren","message":3,"status":200,"took_ms":3}
  mail.read {"message":3}
{"state":"read","at":0,"breaker":"closed"}
