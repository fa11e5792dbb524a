# The child is still there after `task_keep_ms`, and goes with its parent.
> owner space.set {"name":"task_keep_ms","value":1000}
> heron queue.push {"queue":"q"}
> heron queue.claim {"queue":"q","lease_ms":900000}
> heron queue.push {"queue":"c","step":"c","parent":$t1,"fence":$f1}
> heron queue.cancel {"tasks":[$t2]}
> time +120000
> pulse
> save_load
> ask queue.await {"task":$t2}
> heron queue.finish {"task":$t1,"fence":$f1}
> time +120000
> pulse
> ask queue.await {"task":$t2}
---
