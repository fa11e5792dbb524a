# `bank` has followed the failure of `card`, and nothing has followed that of `mail`. Old workers see neither.
> heron queue.push {"queue":"q","backoff_ms":0}
> heron queue.claim {"queue":"q"}
> heron queue.step {"task":2,"fence":3,"name":"card","failed":true}
> heron queue.step {"task":2,"fence":3,"name":"bank"}
> heron queue.step {"task":2,"fence":3,"name":"mail","inside":"tool#1","failed":true}
> heron queue.fail {"task":2,"fence":3,"causes":[6]}
> save_load
> ask queue.steps {"task":2,"all":true}
> ask queue.steps {"task":2}
> heron queue.claim {"queue":"q"}
> heron queue.fail {"task":2,"fence":4,"causes":[2],"strict":true}
> ask queue.why {"task":2}
---
