> heron topic.publish {"topic":"orders","body":1}
> wren topic.join {"group":"billing","topic":"orders","attempts_max":1}
> wren topic.fetch {"group":"billing"}
> wren topic.nack {"group":"billing","offset":0,"fence":$f,"uncounted":true,"retry_ms":0}
> wren topic.fetch {"group":"billing"}
---
  agent.met {"agent":"heron","id":1}
  topic.created {"topic":"orders"}
  topic.published {"topic":"orders","first":0,"last":0}
{"topic":"orders","first":0,"last":0}
  agent.met {"agent":"wren","id":3}
  topic.joined {"topic":"orders","group":"billing","agent":"wren"}
{"made":true,"members":1,"lag":1}
  topic.delivered {"topic":"orders","group":"billing","offset":0,"fence":6,"agent":"wren","attempt":1}
{"messages":[{"offset":0,"fence":6,"attempt":1,"until":31000,"from":"heron","at":1000,"body":1,"headers":[]}]}
  topic.nacked {"topic":"orders","group":"billing","offset":0,"state":"ready","reason":"put back without a reason"}
{"state":"ready","at":0}
  topic.delivered {"topic":"orders","group":"billing","offset":0,"fence":7,"agent":"wren","attempt":1}
{"messages":[{"offset":0,"fence":7,"attempt":1,"until":31000,"from":"heron","at":1000,"body":1,"headers":[]}]}
