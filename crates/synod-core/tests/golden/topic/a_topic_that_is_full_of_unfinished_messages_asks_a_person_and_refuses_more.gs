> owner space.set {"name":"topic_max_bytes","value":5}
> heron topic.publish_all {"topic":"orders","messages":[{"body":0},{"body":1},{"body":2}]}
> wren topic.join {"group":"billing","topic":"orders"}
> heron topic.publish {"topic":"orders","body":3}
---
  agent.met {"agent":"owner","id":1}
  space.set {"name":"topic_max_bytes","value":5}
{}
  agent.met {"agent":"heron","id":2}
  topic.created {"topic":"orders"}
  topic.published {"topic":"orders","first":0,"last":2}
{"topic":"orders","first":0,"last":2}
  agent.met {"agent":"wren","id":4}
  topic.joined {"topic":"orders","group":"billing","agent":"wren"}
{"made":true,"members":1,"lag":3}
  topic.published {"topic":"orders","first":3,"last":3}
{"topic":"orders","first":3,"last":3}
  queue.pushed {"queue":"fleet","task":6,"state":"parked"}
  queue.parked {"task":6,"question":"topic `orders` is nearly full, and group `billing` has a lag of 4; at its limit, shall it delete the oldest messages or refuse new ones? Without an answer, it refuses"}

> heron topic.publish_all {"topic":"orders","messages":[{"body":4},{"body":5}]}
> heron topic.publish {"topic":"orders","body":6}
---
  topic.published {"topic":"orders","first":4,"last":5}
{"topic":"orders","first":4,"last":5}
exhausted: `orders` is full of messages that a group has not finished; find it with `synod topic show orders` and let it catch up, or change the limit with `synod topic configure`

# Each finished message makes room.
> wren topic.fetch {"group":"billing"}
> wren topic.ack {"group":"billing","offset":0,"fence":$f}
> heron topic.publish {"topic":"orders","body":6}
> heron topic.publish {"topic":"orders","body":7}
---
  topic.delivered {"topic":"orders","group":"billing","offset":0,"fence":8,"agent":"wren","attempt":1}
{"messages":[{"offset":0,"fence":8,"attempt":1,"until":31000,"from":"heron","at":1000,"body":0,"headers":[]}]}
  topic.acked {"topic":"orders","group":"billing","offset":0}
{"pending":0}
  topic.trimmed {"topic":"orders","first":1,"messages":1,"why":"bytes"}
  topic.published {"topic":"orders","first":6,"last":6}
{"topic":"orders","first":6,"last":6}
exhausted: `orders` is full of messages that a group has not finished; find it with `synod topic show orders` and let it catch up, or change the limit with `synod topic configure`

> save_load
> owner queue.answer {"task":6,"answer":"delete the oldest","choice":1}
> heron topic.publish {"topic":"orders","body":7}
---
  queue.answered {"task":6}
  queue.finished {"task":6}
{"state":"done"}
  topic.trimmed {"topic":"orders","first":2,"messages":1,"why":"bytes"}
  topic.published {"topic":"orders","first":7,"last":7}
  topic.trimmed {"topic":"orders","first":3,"messages":1,"why":"bytes"}
{"topic":"orders","first":7,"last":7}

# The answer ends when the group has caught up, and so does a question.
> wren topic.reset {"group":"billing","to":"end"}
> heron topic.publish {"topic":"orders","body":8}
> heron topic.publish_all {"topic":"orders","messages":[{"body":9},{"body":0},{"body":1}]}
> wren topic.reset {"group":"billing","to":"end"}
> time +3600000
> pulse
---
  topic.reset {"topic":"orders","group":"billing"}
{"lag":0,"taken":0}
  topic.published {"topic":"orders","first":8,"last":8}
  topic.trimmed {"topic":"orders","first":4,"messages":1,"why":"bytes"}
{"topic":"orders","first":8,"last":8}
  topic.published {"topic":"orders","first":9,"last":11}
  topic.trimmed {"topic":"orders","first":7,"messages":3,"why":"bytes"}
{"topic":"orders","first":9,"last":11}
  queue.pushed {"queue":"fleet","task":9,"state":"parked"}
  queue.parked {"task":9,"question":"topic `orders` is nearly full, and group `billing` has a lag of 4; at its limit, shall it delete the oldest messages or refuse new ones? Without an answer, it refuses"}
  topic.reset {"topic":"orders","group":"billing"}
{"lag":0,"taken":0}
  queue.cancelled {"task":9}
