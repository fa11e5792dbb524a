> wren topic.join {"group":"g","topic":"orders.*"}
> wren topic.fetch {"group":"g","max":2,"wait_ms":60000}
> heron schedule.set {"schedule":"tick","every_ms":1000,"missed":"all","commands":[{"topic.publish":{"topic":"orders.eu","body":1}}]}
> time +3000
> wren topic.fetch {"group":"g","max":5}
> wren topic.fetch {"group":"g","max":5}
---
  agent.met {"agent":"wren","id":1}
  topic.joined {"topic":"orders.*","group":"g","agent":"wren"}
{"made":true,"members":1,"lag":0}
parked as #4
  agent.met {"agent":"heron","id":3}
  schedule.set {"schedule":"tick","agent":"heron","next":2000}
{"state":"running","next":2000,"next_local":"Thu 1970-01-01 00:00:02 +00:00","replaced":false}
  schedule.fired {"schedule":"tick","tick":2000,"at":4000,"missed":0}
  schedule.fired {"schedule":"tick","tick":3000,"at":4000,"missed":0}
  schedule.fired {"schedule":"tick","tick":4000,"at":4000,"missed":0}
{"messages":[]}
  topic.created {"topic":"orders.eu"}
  topic.published {"topic":"orders.eu","first":0,"last":0}
  topic.delivered {"topic":"orders.eu","group":"g","offset":0,"fence":8,"agent":"wren","attempt":1}
answer to #4: {"messages":[{"topic":"orders.eu","offset":0,"fence":8,"attempt":1,"until":34000,"from":"heron","at":4000,"body":1,"headers":[]}]}
  topic.published {"topic":"orders.eu","first":1,"last":1}
  topic.published {"topic":"orders.eu","first":2,"last":2}
  topic.delivered {"topic":"orders.eu","group":"g","offset":1,"fence":10,"agent":"wren","attempt":1}
  topic.delivered {"topic":"orders.eu","group":"g","offset":2,"fence":12,"agent":"wren","attempt":1}
{"messages":[{"topic":"orders.eu","offset":1,"fence":10,"attempt":1,"until":34000,"from":"heron","at":4000,"body":1,"headers":[]},{"topic":"orders.eu","offset":2,"fence":12,"attempt":1,"until":34000,"from":"heron","at":4000,"body":1,"headers":[]}]}
