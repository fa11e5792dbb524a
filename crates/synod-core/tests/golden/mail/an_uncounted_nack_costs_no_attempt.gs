> heron space.set {"name":"mail_attempts_max","value":1}
> heron mail.send {"to":"wren","body":1}
> wren mail.receive {}
> wren mail.nack {"message":$m,"fence":$f,"uncounted":true,"retry_ms":0}
> wren mail.receive {}
---
  agent.met {"agent":"heron","id":1}
  space.set {"name":"mail_attempts_max","value":1}
{}
  mail.sent {"to":"wren","message":2,"from":"heron"}
{"message":2,"waiting":1}
  agent.met {"agent":"wren","id":3}
  mail.delivered {"message":2,"fence":4,"to":"wren","attempt":1}
{"messages":[{"message":2,"fence":4,"from":"heron","body":1,"sent":1000,"attempt":1,"until":31000}]}
  mail.nacked {"message":2,"state":"waiting","reason":"put back without a reason"}
{"state":"waiting","at":0}
  mail.delivered {"message":2,"fence":5,"to":"wren","attempt":1}
{"messages":[{"message":2,"fence":5,"from":"heron","body":1,"sent":1000,"attempt":1,"until":31000}]}
