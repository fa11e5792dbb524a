# A checkpoint remembers whether a request was carried out.
> owner fleet.protect {"command":"mail.send"}
> heron key=m1 mail.send {"to":"wren","body":"hello"}
> owner queue.answer {"task":5,"answer":"no","choice":2}
> save_load
> heron key=m1 mail.send {"to":"wren","body":"hello"}
---
  agent.met {"agent":"owner","id":1}
{}
  agent.met {"agent":"heron","id":2}
  queue.pushed {"queue":"fleet","task":5,"state":"parked"}
  queue.parked {"task":5,"question":"`heron` wants to send mail.send about `wren`; may it?"}
denied: mail.send needs a person's yes here, and is carried out as soon as a person agrees; a person has been asked (task 5)
  queue.answered {"task":5}
  queue.finished {"task":5}
{"state":"done"}
  fleet.released {"command":"mail.send","agent":"heron","outcome":"declined"}
  mail.sent {"to":"heron","message":6,"from":"synod"}
conflict: this request was declined, or refused after a yes; see your messages
