# A restart keeps the key and the signal. The unique key outlasts the task by a second.
> heron queue.push {"queue":"q","exclusive":"k","deadline_ms":1000,"unique":"u","unique_for_ms":1000,"signal_name":"go"}
> heron queue.push {"queue":"q","exclusive":"k"}
> heron queue.claim {"queue":"q"}
> heron queue.annotate {"task":2,"fence":6,"cancel_grace_ms":500}
> heron queue.restart {"task":2,"fence":6,"body":2}
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":2,"fence":7,"waits":[{"question":"Go on?"},{"cancel":true}]}
> ask queue.why {"task":4}
> time +1000
> pulse
> heron queue.claim {"queue":"q"}
> heron queue.suspend {"task":2,"fence":8,"waits":[{"cancel":true}]}
> save_load
> time +500
> pulse
> ask queue.why {"task":2}
> heron queue.push {"queue":"q","unique":"u"}
> time +1000
> heron queue.push {"queue":"q","unique":"u"}
---
