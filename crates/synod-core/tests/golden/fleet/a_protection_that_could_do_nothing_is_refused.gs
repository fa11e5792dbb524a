> owner fleet.protect {"command":"redis.run"}
> owner fleet.protect {"command":"mail.receive","prefix":"prod"}
> owner fleet.protect {"command":"queue","prefix":"prod"}
> owner queue.push {"queue":"prod"}
> wren fleet.pause {"queue":"prod"}
---
not_found: there is no command `redis.run` that could be protected; give one such as `queue.push`, or a machine such as `kv` or `redis`
invalid: mail.receive is about no name, so a prefix would protect nothing; leave it out
  agent.met {"agent":"owner","id":1}
{}
  queue.pushed {"queue":"prod","task":2,"state":"ready"}
{"task":2,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":3}
  queue.pushed {"queue":"fleet","task":5,"state":"parked"}
  queue.parked {"task":5,"question":"`wren` wants to send fleet.pause about `prod`; may it?"}
denied: queue.pause needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 5)
