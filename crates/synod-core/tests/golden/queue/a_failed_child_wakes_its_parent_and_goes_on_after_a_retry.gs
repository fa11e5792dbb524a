# The parent dies of its child, and takes the other one with it. After a retry both keep their steps.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.push {"queue":"s","step":"a","parent":2,"fence":3}
> heron queue.push {"queue":"s","step":"b","parent":2,"fence":3}
> heron queue.push {"queue":"s","step":"a","parent":2,"fence":3}
> heron queue.suspend {"task":2,"fence":3,"waits":[{"children":[4,5]}]}
> heron queue.claim {"queue":"s"}
> heron queue.step {"task":4,"fence":6,"name":"look","result":1,"usage":{"cost":300}}
> ask queue.tree {"task":2}
> heron queue.fail {"task":4,"fence":6,"fatal":true,"reason":"no index"}
> heron queue.claim {"queue":"q"}
> ask queue.steps {"task":2}
> heron queue.fail {"task":2,"fence":7,"fatal":true}
> heron queue.retry {"tasks":[2]}
> heron queue.claim {"queue":"q"}
> ask queue.steps {"task":2}
> heron queue.push {"queue":"s","step":"a","parent":2,"fence":8}
> heron queue.claim {"queue":"s"}
> heron queue.finish {"task":4,"fence":9,"result":"found"}
> heron queue.suspend {"task":2,"fence":8,"waits":[{"children":[4]}]}
> ask queue.steps {"task":2}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.pushed {"queue":"s","task":4,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"a"}
{"task":4,"state":"ready","existing":false,"order":1}
  queue.pushed {"queue":"s","task":5,"state":"ready"}
  queue.stepped {"task":2,"kind":"child","name":"b"}
{"task":5,"state":"ready","existing":false,"order":2}
{"task":4,"state":"ready","existing":true,"order":1}
  queue.suspended {"task":2}
{"state":"waiting","over":[],"cancelling":false}
  queue.claimed {"task":4,"fence":6,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":6,"attempt":1,"until":31000,"priority":100}]}
  fleet.spent {"agent":"heron","tokens":0,"cost":300,"seconds":0,"calls":0}
  queue.stepped {"task":4,"kind":"step","name":"look"}
{"until":31000,"existing":false,"order":3,"reopened":[],"cancelling":false}
{"tasks":[{"task":2,"depth":0,"queue":"q","state":"waiting","attempts":0,"steps":2,"pushed":1000,"total":{"cost":300},"awaits":"its children 4, 5","gathers":true},{"task":4,"parent":2,"depth":1,"step":"a","queue":"s","state":"leased","attempts":1,"steps":1,"pushed":1000,"usage":{"cost":300},"total":{"cost":300},"costliest":{"name":"look","occurrence":1,"usage":{"cost":300}},"gathers":false},{"task":5,"parent":2,"depth":1,"step":"b","queue":"s","state":"ready","attempts":0,"steps":0,"pushed":1000,"gathers":false}]}
  queue.ready {"task":2}
  queue.failed {"task":4,"state":"dead","reason":"no index"}
{"state":"dead","at":0}
  queue.claimed {"task":2,"fence":7,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":7,"attempt":1,"until":31000,"priority":100,"steps":2}]}
{"steps":[{"name":"a","occurrence":1,"kind":"child","state":"dead","began":1000,"ended":1000,"child":4,"usage":{"cost":300},"reason":"no index","options":[],"reopened":false,"bookkeeping":false,"keyed":false},{"name":"b","occurrence":1,"kind":"child","state":"open","began":1000,"child":5,"options":[],"reopened":false,"bookkeeping":false,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
  queue.failed {"task":2,"state":"dead","reason":"failed without a reason"}
{"state":"dead","at":0}
  queue.cancelled {"task":5}
  queue.retried {"task":2}
{"tasks":[2],"kept":[],"skipped":[],"left":[]}
  queue.claimed {"task":2,"fence":8,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":8,"attempt":1,"until":31000,"priority":100,"steps":2}]}
{"steps":[],"warnings":[],"waiting":false,"transcript":[]}
  queue.retried {"task":4}
{"task":4,"state":"ready","existing":true,"order":1}
  queue.claimed {"task":4,"fence":9,"agent":"heron","attempt":1}
{"tasks":[{"task":4,"fence":9,"attempt":1,"until":31000,"priority":100,"steps":1}]}
  queue.finished {"task":4}
{"state":"done","tasks":[]}
{"state":"leased","over":[0],"after":0,"cancelling":false}
{"steps":[{"name":"a","occurrence":1,"kind":"child","state":"done","began":1000,"ended":1000,"child":4,"usage":{"cost":300},"options":[],"bytes":7,"from":"heron","at":1000,"result":"found","reopened":false,"bookkeeping":false,"keyed":false}],"warnings":[],"waiting":false,"transcript":[]}
