> owner fleet.alert {"agent":"pager"}
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.park {"task":$t,"fence":$f,"question":"which one?"}
> pager mail.receive {}
> owner fleet.alert {"agent":"pager","off":true}
> ask fleet.show {}
---
  agent.met {"agent":"owner","id":1}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  queue.claimed {"task":3,"fence":4,"agent":"heron","attempt":1}
{"tasks":[{"task":3,"fence":4,"attempt":1,"until":31000,"priority":100}]}
  queue.parked {"task":3,"question":"which one?"}
{"state":"parked"}
  mail.sent {"to":"pager","message":5,"from":"synod"}
  agent.met {"agent":"pager","id":6}
  mail.delivered {"message":5,"fence":7,"to":"pager","attempt":1}
{"messages":[{"message":5,"fence":7,"from":"synod","subject":"task 3 needs a person","body":{"task":3,"queue":"q","question":"which one?","answer_with":"synod answer 3 --question 1","question_id":1},"sent":1000,"attempt":1,"until":31000}]}
{}
{"paused":[],"budgets":[],"protected":[],"held":[],"alerted":[]}
