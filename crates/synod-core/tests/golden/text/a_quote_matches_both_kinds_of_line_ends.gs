# A quote with `\n` matches a text in which only some lines end with `\r\n`.
> heron text.write {"text":"t","content":"one\ntwo\r\nthree\r\nfour\n"}
> wren text.replace {"text":"t","edits":[{"old_text":"two\nthree","new_text":"2\n3"}]}
> wren text.replace {"text":"t","edits":[{"old_text":"one\n2\n","new_text":"1\n2\n"}]}
> wren text.replace {"text":"t","edits":[{"old_text":"3\n\nfour","new_text":""}]}
> ask text.read {"text":"t"}
---
  agent.met {"agent":"heron","id":1}
  text.edited {"text":"t","version":2,"agent":"heron"}
{"version":2,"merged":0,"changed":true}
  agent.met {"agent":"wren","id":3}
  text.edited {"text":"t","version":4,"agent":"wren"}
{"version":4,"merged":0,"changed":true}
  text.edited {"text":"t","version":5,"agent":"wren"}
{"version":5,"merged":0,"changed":true}
not_found: edit 1: `old_text` does not occur in version 5 of `t`; read the text, and quote it exactly, with its spaces and line breaks
{"text":"t","version":5,"content":"1\n2\n3\r\nfour\n","from_line":1,"from":0,"lines":4,"length":12,"at":1000,"agent":"wren","marks":[]}
