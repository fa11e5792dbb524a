# What a step has followed stays. The rest is withdrawn by the next claim, and the reader begins again.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron queue.emit {"task":2,"fence":3,"chunks":[{"data":"title ","pieces":2},{"data":"one ","step":"a"}]}
> heron queue.step {"task":2,"fence":3,"name":"a"}
> heron queue.emit {"task":2,"fence":3,"chunks":[{"data":"and "},{"data":"tw","step":"b"}]}
> heron queue.progress {"task":2,"fence":3,"note":"half"}
> ask queue.output {"task":2}
> heron queue.fail {"task":2,"fence":3,"retry_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.emit {"task":2,"fence":4,"chunks":[{"data":"end"}]}
> heron queue.finish {"task":2,"fence":4,"result":1}
> ask queue.output {"task":2,"from":"0.9.0.3"}
---
  agent.met {"agent":"heron","id":1}
  queue.pushed {"queue":"q","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  queue.claimed {"task":2,"fence":3,"agent":"heron","attempt":1}
{"tasks":[{"task":2,"fence":3,"attempt":1,"until":31000,"priority":100}]}
  queue.progressed {"task":2}
{"until":31000}
  queue.stepped {"task":2,"kind":"step","name":"a"}
{"until":31000,"existing":false,"order":6,"reopened":[],"cancelling":false}
  queue.progressed {"task":2}
{"until":31000}
  queue.progressed {"task":2}
{"until":31000}
{"records":[{"cursor":"0.1.0.0","kind":"chunk","from":"heron","at":1000,"data":"title "},{"cursor":"0.3.0.0","kind":"chunk","step":"a","from":"heron","at":1000,"data":"one "},{"cursor":"0.7.0.0","kind":"chunk","from":"heron","at":1000,"data":"and "},{"cursor":"0.9.0.0","kind":"chunk","step":"b","from":"heron","at":1000,"data":"tw"},{"cursor":"0.9.8.0","kind":"note","note":"half"},{"cursor":"0.9.8.3","kind":"state","state":"leased"}],"next":"0.9.8.3","waiting":false,"ended":false}
  queue.failed {"task":2,"state":"ready","reason":"failed without a reason"}
{"state":"ready","at":0}
  queue.claimed {"task":2,"fence":4,"agent":"heron","attempt":2}
{"tasks":[{"task":2,"fence":4,"attempt":2,"until":31000,"priority":100,"progress":"half","steps":1,"emitted":2}]}
  queue.progressed {"task":2}
{"until":31000}
  queue.finished {"task":2}
{"state":"done","tasks":[]}
{"records":[{"cursor":"1.0.0.3","kind":"reset"},{"cursor":"1.1.0.3","kind":"chunk","from":"heron","at":1000,"data":"title "},{"cursor":"1.3.0.3","kind":"chunk","step":"a","from":"heron","at":1000,"data":"one "},{"cursor":"1.11.0.3","kind":"chunk","from":"heron","at":1000,"data":"end"},{"cursor":"1.11.0.5","kind":"state","state":"done","result":1}],"next":"1.11.0.5","waiting":false,"ended":true}
