# The second answer is for a question that is gone.
> wren queue.push {"queue":"q"}
> wren queue.claim {"queue":"q"}
> wren queue.push {"queue":"c","step":"c","parent":$t1,"fence":$f1}
> wren queue.suspend {"task":$t1,"fence":$f1,"waits":[{"children":[$t2]}]}
> wren queue.claim {"queue":"c"}
> wren queue.park {"task":$t2,"fence":$f,"question":"Refund 5?","details":{"order":7},"schema":{"type":"string"}}
> save_load
> ask queue.output {"task":$t1}
> heron queue.answer {"task":$t2,"answer":"yes","question_id":1}
> wren queue.claim {"queue":"c"}
> wren queue.park {"task":$t2,"fence":$f,"question":"Refund 5000?"}
> heron queue.answer {"task":$t2,"answer":"yes","question_id":1}
> ask queue.output {"task":$t1}
---
  agent.met {"agent":"wren","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"wren","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"c","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"c"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
  queue.claimed {"task":4,"fence":5,"agent":"wren","attempt":1}
{"tasks":[{"task":4,"fence":5,"attempt":1,"until":31000,"priority":100}]}
  queue.parked {"task":4,"question":"Refund 5?"}
{"state":"parked"}
{"records":[{"cursor":"0.0.0.6711028425","kind":"state","state":"waiting","stall":{"because":["it needs no worker while it waits for its child 4"],"questions":[{"task":4,"question_id":1,"question":"Refund 5?","options":[],"details":{"order":7},"schema":{"type":"string"}}]}}],"next":"0.0.0.6711028425","waiting":false,"ended":false}
  agent.met {"agent":"heron","id":6}
  queue.answered {"task":4}
{"state":"ready"}
  queue.claimed {"task":4,"fence":7,"agent":"wren","attempt":1}
{"tasks":[{"task":4,"fence":7,"attempt":1,"until":31000,"priority":100,"answer":"yes","answered_by":"heron","answered_as":"owner","asked":"Refund 5?"}]}
  queue.parked {"task":4,"question":"Refund 5000?"}
{"state":"parked"}
conflict: question 1 of task 4 was answered, withdrawn or has timed out; see `synod why 4`
{"records":[{"cursor":"0.0.0.17032161457","kind":"state","state":"waiting","stall":{"because":["it needs no worker while it waits for its child 4"],"questions":[{"task":4,"question_id":2,"question":"Refund 5000?","options":[]}]}}],"next":"0.0.0.17032161457","waiting":false,"ended":false}
