# The window forgets a key after a while; that of an unfinished task still counts.
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q"}
> heron key=k@$t1 kv.increment {"key":"n"}
> heron queue.release {"task":$t1,"fence":$f1}
> time +900000000
> heron key=a kv.increment {"key":"other"}
> time +900000000
> heron key=b queue.claim {"queue":"q"}
> save_load
> heron key=k@$t1 kv.increment {"key":"n"}
---
