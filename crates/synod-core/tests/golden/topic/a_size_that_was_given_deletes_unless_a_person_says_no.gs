> heron topic.create {"topic":"news","max_count":2}
> wren topic.join {"group":"readers","topic":"news"}
> heron topic.publish_all {"topic":"news","messages":[{"body":0},{"body":1}]}
> heron topic.publish {"topic":"news","body":2}
---
  agent.met {"agent":"heron","id":1}
  topic.created {"topic":"news"}
{"max_age_ms":604800000,"max_bytes":10737418240,"max_count":2}
  agent.met {"agent":"wren","id":3}
  topic.joined {"topic":"news","group":"readers","agent":"wren"}
{"made":true,"members":1,"lag":0}
  topic.published {"topic":"news","first":0,"last":1}
{"topic":"news","first":0,"last":1}
  queue.pushed {"queue":"fleet","task":5,"state":"parked"}
  queue.parked {"task":5,"question":"topic `news` is nearly full, and group `readers` has a lag of 2; at its limit, shall it delete the oldest messages or refuse new ones? Without an answer, a limit that was given for the topic deletes"}
  topic.published {"topic":"news","first":2,"last":2}
  topic.trimmed {"topic":"news","first":1,"messages":1,"why":"count"}
{"topic":"news","first":2,"last":2}

> owner queue.answer {"task":5,"answer":"refuse new ones","choice":2}
> heron topic.publish {"topic":"news","body":3}
> heron topic.publish {"topic":"news","body":4}
---
  agent.met {"agent":"owner","id":6}
  queue.answered {"task":5}
  queue.finished {"task":5}
{"state":"done"}
  topic.published {"topic":"news","first":3,"last":3}
{"topic":"news","first":3,"last":3}
exhausted: `news` is full of messages that a group has not finished; find it with `synod topic show news` and let it catch up, or change the limit with `synod topic configure`

# Another size does not undo the answer.
> heron topic.configure {"topic":"news","max_count":1}
---
  topic.configured {"topic":"news"}
{"max_age_ms":604800000,"max_bytes":10737418240,"max_count":1}

> heron topic.configure {"topic":"news","max_count":100}
> heron topic.publish {"topic":"news","body":4}
---
  topic.configured {"topic":"news"}
{"max_age_ms":604800000,"max_bytes":10737418240,"max_count":100}
  topic.published {"topic":"news","first":4,"last":4}
{"topic":"news","first":4,"last":4}
