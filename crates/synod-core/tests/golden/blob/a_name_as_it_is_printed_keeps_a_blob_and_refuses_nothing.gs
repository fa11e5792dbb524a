> heron blob.put {"content":"hello","keep_ms":1000}
> heron queue.push {"queue":"q","body":{"input":"^hello^"}}
> wren kv.put {"key":"k","value":"see ^hello^, then answer"}
> time +60000
> pulse
> ask blob.show {"blob":"^hello^"}
---
  agent.met {"agent":"heron","id":1}
  blob.stored {"blob":"blake3:ea8f163db38682925e4491c5e58d4bb3506ef8c14eb78a86e908c5624a67200f","size":5,"fresh":true}
{"blob":"blake3:ea8f163db38682925e4491c5e58d4bb3506ef8c14eb78a86e908c5624a67200f","size":5,"fresh":true,"until":2000}
  queue.pushed {"queue":"q","task":3,"state":"ready"}
{"task":3,"state":"ready","existing":false}
  agent.met {"agent":"wren","id":4}
  kv.put {"key":"k","revision":5}
{"revision":5}
{"blob":"blake3:ea8f163db38682925e4491c5e58d4bb3506ef8c14eb78a86e908c5624a67200f","size":5,"since":1000,"agent":"heron","mentions":2,"pinned":false}

# What there is no blob of may be a digest of anything; a blob that comes later is kept as well, in one transaction or not.
> heron mail.send {"to":"wren","body":"the sources hash to ^other^"}
> heron space.txn {"commands":[{"queue.push":{"queue":"q","body":"^late^"}},{"blob.put":{"content":"late","keep_ms":1000}}]}
> time +60000
> pulse
> ask blob.show {"blob":"^late^"}
> heron blob.put {"content":"other","keep_ms":1000}
---
  mail.sent {"to":"wren","message":6,"from":"heron"}
{"message":6,"waiting":1}
  queue.pushed {"queue":"q","task":7,"state":"ready"}
  blob.stored {"blob":"blake3:9c67b6e10f1b64c9a0a76c489761a8b6bd47b58841a25a4ee7bc3f3ba98d0fd3","size":4,"fresh":true}
{"replies":[{"task":7,"state":"ready","existing":false},{"blob":"blake3:9c67b6e10f1b64c9a0a76c489761a8b6bd47b58841a25a4ee7bc3f3ba98d0fd3","size":4,"fresh":true,"until":62000}]}
{"blob":"blake3:9c67b6e10f1b64c9a0a76c489761a8b6bd47b58841a25a4ee7bc3f3ba98d0fd3","size":4,"since":61000,"agent":"heron","mentions":1,"pinned":false}
  blob.stored {"blob":"blake3:3f796163ebf94718de1cd7582655c012f995c06f1e6970ea2bdc15bcd88a324a","size":5,"fresh":true}
{"blob":"blake3:3f796163ebf94718de1cd7582655c012f995c06f1e6970ea2bdc15bcd88a324a","size":5,"fresh":true}

# Only time spares it: who deletes it on purpose may.
> heron blob.delete {"blob":"^late^"}
> ask blob.show {"blob":"^late^"}
> heron queue.cancel {"tasks":[$t]}
> heron queue.purge {"queue":"q","ended":true}
---
  blob.deleted {"blob":"blake3:9c67b6e10f1b64c9a0a76c489761a8b6bd47b58841a25a4ee7bc3f3ba98d0fd3"}
{"deleted":true}
not_found: no blob blake3:9c67b6e10f1b64c9a0a76c489761a8b6bd47b58841a25a4ee7bc3f3ba98d0fd3, or it was deleted; store it first, or in the same transaction
  queue.cancelled {"task":7}
{"tasks":[7],"ended":[],"left":[],"compensating":[]}
  queue.forgotten {"tasks":1}
{"tasks":1}
