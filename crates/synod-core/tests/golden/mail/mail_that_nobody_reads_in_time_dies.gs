> heron mail.send {"to":"wren","body":"lunch?","expires_ms":60000}
> time +60000
> wren mail.receive
> ask mail.show {"message":$m}
> ask mail.why {"message":$m}
> owner mail.retry {"messages":[$m]}
> ask mail.why {"message":$m}
---
  agent.met {"agent":"heron","id":1}
  mail.sent {"to":"wren","message":2,"from":"heron"}
{"message":2,"waiting":1}
  mail.died {"message":2,"reason":"it expired unread"}
  mail.sent {"to":"heron","message":4,"from":"synod"}
  agent.met {"agent":"wren","id":5}
{"messages":[]}
{"message":2,"from":"heron","to":"wren","state":"dead","body":"lunch?","sent":1000,"at":61000,"expires":61000,"depth":0,"attempts":0,"history":[{"attempt":0,"at":61000,"reason":"it expired unread"}]}
{"state":"dead","because":["it was given up at 00:01:01 UTC after 0 attempts","after fixing the cause, deliver it again with `synod mail retry 2`","it was never delivered; at 00:01:01 UTC: it expired unread"],"next":0}
  agent.met {"agent":"owner","id":6}
  mail.retried {"message":2}
{"messages":[2],"kept":[]}
{"state":"waiting","because":["`wren` last asked for its mail at 00:01:01 UTC","if it is still unread at 00:02:01 UTC, it is given up","it was never delivered; at 00:01:01 UTC: it expired unread"],"next":121000}

# It may lie there as long as the first time, however often it is put back.
> time +60000
> owner mail.retry {"messages":[$m]}
> ask mail.show {"message":$m}
---
  mail.died {"message":2,"reason":"it expired unread"}
  mail.sent {"to":"heron","message":8,"from":"synod"}
  mail.retried {"message":2}
{"messages":[2],"kept":[]}
{"message":2,"from":"heron","to":"wren","state":"waiting","body":"lunch?","sent":1000,"at":0,"expires":181000,"depth":0,"attempts":0,"history":[{"attempt":0,"at":61000,"reason":"it expired unread"},{"attempt":0,"at":121000,"reason":"it expired unread"}],"stage":"stored"}
