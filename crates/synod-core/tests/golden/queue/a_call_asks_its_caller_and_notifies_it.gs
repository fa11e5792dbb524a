> owner space.grant {"principal":"guest","role":"caller"}
> owner queue.expose {"queue":"q","description":"Books a table"}
> guest/guest queue.push {"queue":"q","body":"for two","context":"dinner"}
> guest/guest queue.notify {"endpoint":"https://guest.example/hook","task":$t,"secret":"sealed_x"}
> wren queue.claim {"queue":"q"}
> wren queue.park {"task":$t,"fence":$f,"question":"when?","options":["at 7"],"to":"caller"}
> ask queue.why {"task":$t}
> ask guest/ queue.show {"task":$t}
> ask guest/ queue.calls {"queue":"q"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"guest","role":"caller"}
{}
  queue.exposed {"queue":"q"}
{"queue":"q","name":"q","description":"Books a table","tags":[],"examples":[],"access":"private","input_modes":[],"output_modes":[]}
  agent.met {"agent":"guest","id":2}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
{"hooks":[{"id":"default","endpoint":"https://guest.example/hook"}]}
  mail.endpoint_set {"to":"task-3@5","secret":true}
  agent.met {"agent":"wren","id":6}
  queue.claimed {"task":3,"fence":7,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":7,"attempt":1,"until":31000,"priority":100,"body":"for two","exclusive":"call/dc544c6c39c83a98f789fdd040a92383/1","caller":"guest","conversation":"9aed316571013716a3d04cd888d174cc"}]}
  mail.sent {"to":"task-3@5","message":8,"from":"synod"}
  queue.parked {"task":3,"question":"when?"}
{"state":"parked"}
  mail.sent {"to":"task-3@5","message":9,"from":"synod"}
{"state":"parked","because":["it was parked at 00:00:01 UTC with a question for its caller `guest`: when?","answer with `synod queue answer 3 ANSWER --question-id 1`; the task then becomes ready"],"next":0}
{"task":3,"queue":"q","state":"parked","priority":100,"attempts":0,"attempts_max":20,"pushed":1000,"at":1000,"stuck":false,"after":[],"question":"when?","options":["at 7"],"history":[],"body":"for two","caller":"guest","asked_of":"guest","question_id":1,"labels":[]}
{"calls":[{"task":3,"round":0,"context":"dinner","phase":"input_required","changed":1000,"question":"when?","options":["at 7"],"endings":[],"hooks":[{"id":"default","endpoint":"https://guest.example/hook"}],"body":"for two","question_id":1,"exchanges":[]}],"total":1}

> guest/guest queue.answer {"task":$t,"answer":"at 7"}
> wren queue.claim {"queue":"q"}
> wren queue.finish {"task":$t,"fence":$f,"result":"booked"}
> ask guest/ queue.calls {"queue":"q"}
> node mail.carry {"max":1}
---
  queue.answered {"task":3}
{"state":"ready"}
  mail.sent {"to":"task-3@5","message":11,"from":"synod"}
  queue.claimed {"task":3,"fence":12,"agent":"wren","attempt":1}
{"tasks":[{"task":3,"fence":12,"attempt":1,"until":31000,"priority":100,"body":"for two","answer":"at 7","answered_by":"guest","answered_as":"guest","asked":"when?","exclusive":"call/dc544c6c39c83a98f789fdd040a92383/1","caller":"guest","conversation":"9aed316571013716a3d04cd888d174cc"}]}
  queue.finished {"task":3}
{"state":"done","tasks":[]}
  mail.sent {"to":"task-3@5","message":13,"from":"synod"}
{"calls":[{"task":3,"round":0,"context":"dinner","phase":"completed","changed":1000,"options":[],"endings":[],"hooks":[],"body":"for two","result":"booked","exchanges":[{"round":0,"asked":1000,"question_id":1,"question":"when?","options":["at 7"],"answer":"at 7"}]}],"total":1}
  mail.attempt_started {"to":"task-3@5","message":8,"fence":14,"attempt":1}
{"messages":[{"message":8,"fence":14,"attempt":1,"to":"task-3@5","endpoint":"https://guest.example/hook","secrets":["sealed_x"],"timeout_ms":30000,"from":"synod","subject":"a call has changed","body":{"task":3,"round":0,"context":"dinner","phase":"working","changed":1000,"question":null,"options":[]},"sent":1000,"caller":"guest"}]}
