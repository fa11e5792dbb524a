> heron topic.publish_all {"topic":"orders","messages":[{"body":0},{"body":1},{"body":2}]}
> wren topic.join {"group":"billing","topic":"orders"}
> robin topic.join {"group":"audit","topic":"*"}
> wren topic.fetch {"group":"billing"}
> wren topic.ack {"group":"billing","offset":0,"fence":$f}
---
  agent.met {"agent":"heron","id":1}
  topic.created {"topic":"orders"}
  topic.published {"topic":"orders","first":0,"last":2}
{"topic":"orders","first":0,"last":2}
  agent.met {"agent":"wren","id":3}
  topic.joined {"topic":"orders","group":"billing","agent":"wren"}
{"made":true,"members":1,"lag":3}
  agent.met {"agent":"robin","id":5}
  topic.joined {"topic":"*","group":"audit","agent":"robin"}
{"made":true,"members":1,"lag":3}
  topic.delivered {"topic":"orders","group":"billing","offset":0,"fence":8,"agent":"wren","attempt":1}
{"messages":[{"offset":0,"fence":8,"attempt":1,"until":31000,"from":"heron","at":1000,"body":0,"headers":[]}]}
  topic.acked {"topic":"orders","group":"billing","offset":0}
{"pending":0}

# `audit` has not looked at the topic yet.
> time +700000000
> pulse
> robin topic.fetch {"group":"audit"}
---
  topic.delivered {"topic":"orders","group":"audit","offset":0,"fence":10,"agent":"robin","attempt":1}
{"messages":[{"topic":"orders","offset":0,"fence":10,"attempt":1,"until":700031000,"from":"heron","at":1000,"body":0,"headers":[]}]}

> robin topic.delete_group {"group":"audit"}
> time +3600000
> pulse
---
  topic.left {"topic":"*","group":"audit","agent":"robin"}
  topic.group_deleted {"topic":"*","group":"audit"}
{"lag":3,"dead":0}
  topic.trimmed {"topic":"orders","first":1,"messages":1,"why":"age"}

# An age that is given for the topic does not wait.
> heron topic.configure {"topic":"orders","max_age_ms":604800000}
---
  topic.configured {"topic":"orders"}
  topic.trimmed {"topic":"orders","first":3,"messages":2,"why":"age"}
{"max_age_ms":604800000,"max_bytes":10737418240,"max_count":0}
