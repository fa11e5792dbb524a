> heron mail.send {"to":"wren","body":1,"expires_ms":1000}
> heron mail.receive {"wait_ms":5000,"lease_ms":1000}
> time +1000
> pulse
---
  agent.met {"agent":"heron","id":1}
  mail.sent {"to":"wren","message":2,"from":"heron"}
{"message":2,"waiting":1}
parked as #4
  mail.died {"message":2,"reason":"it expired unread"}
  mail.sent {"to":"heron","message":4,"from":"synod"}
  mail.delivered {"message":4,"fence":5,"to":"heron","attempt":1}
answer to #4: {"messages":[{"message":4,"fence":5,"from":"synod","subject":"message 2 to `wren` has expired unread","body":{"expired":2,"to":"wren"},"sent":2000,"attempt":1,"until":3000}]}

# A notice that expires causes no other.
> time +2600000000
> pulse
---
  mail.expired {"message":4,"state":"dead","why":"lease"}
  mail.died {"message":4,"reason":"it expired unread"}
  mail.forgotten {"messages":1}
