> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"q","step":"child","parent":2,"fence":3}
> heron queue.suspend {"task":2,"fence":3,"waits":[{"children":[4]}]}
> heron queue.claim {"queue":"q"}
> owner fleet.budget {"of":"task","name":"2","tokens":10}
> heron queue.step {"task":4,"fence":5,"name":"s","usage":{"tokens":10}}
> heron queue.release {"task":4,"fence":5}
> heron queue.claim {"queue":"q"}
> owner queue.answer {"task":7,"answer":"yes","choice":1}
> heron queue.claim {"queue":"q","max":2}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"q","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"child"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
  queue.claimed {"task":4,"fence":5,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":5,"attempt":1,"until":31000,"priority":100}]}
  agent.met {"agent":"owner","id":6}
{"budget":"10 tokens"}
  fleet.spent {"agent":"heron","tokens":10,"cost":0,"seconds":0,"calls":0}
  fleet.used_up {"of":"task","name":"2","what":"the budget of task 2 and everything that it led to is used up: 10 of 10 tokens"}
  queue.stepped {"task":4,"kind":"step","name":"s"}
{"until":31000,"existing":false,"stop":"the budget of task 2 and everything that it led to is used up: 10 of 10 tokens; finish what you hold","order":2,"reopened":[],"cancelling":false}
  queue.released {"task":4}
{"state":"waiting"}
  queue.pushed {"queue":"fleet","task":7,"state":"parked"}
  queue.parked {"task":7,"question":"the budget of task 2 and everything that it led to is used up: 10 of 10 tokens; shall it go on?"}
{"tasks":[]}
  queue.answered {"task":7}
  queue.finished {"task":7}
{"state":"done"}
  fleet.refilled {"of":"task","name":"2"}
  queue.ready {"task":4}
  queue.claimed {"task":4,"fence":8,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":8,"attempt":1,"until":31000,"priority":100,"steps":1,"limited":1}]}
