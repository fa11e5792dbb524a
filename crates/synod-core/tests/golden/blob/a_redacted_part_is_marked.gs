# Nodes that store parts outside of the log learn from state which of them must not exist.
> heron blob.put {"content":"secret"}
> ask blob.parts {"blob":"^secret^"}
> owner space.redact {"index":3,"reason":"it leaked"}
> ask blob.parts {"blob":"^secret^"}
# Another customer may store the same content.
> heron blob.put {"content":"secret"}
> ask blob.parts {"blob":"^secret^"}
---
  agent.met {"agent":"heron","id":1}
  blob.stored {"blob":"blake3:5fbf08af2b116ab8f7f3c14b8ec01a46ce23d290e2ebc7a752d0982d54c054f2","size":6,"fresh":true}
{"blob":"blake3:5fbf08af2b116ab8f7f3c14b8ec01a46ce23d290e2ebc7a752d0982d54c054f2","size":6,"fresh":true,"until":604801000}
{"size":6,"parts":[{"offset":0,"bytes":6,"index":3,"ordinal":0,"name":"366fdc57c36ae0d535cf7639793c9e6c1deb973ccb69ab756436ccfeb36121a6-0","redacted":false}]}
  agent.met {"agent":"owner","id":3}
  space.redacted {"erased":3,"ordinals":[],"reason":"it leaked"}
{"held":0}
{"size":6,"parts":[{"offset":0,"bytes":6,"index":3,"ordinal":0,"name":"366fdc57c36ae0d535cf7639793c9e6c1deb973ccb69ab756436ccfeb36121a6-0","redacted":true}]}
  blob.stored {"blob":"blake3:5fbf08af2b116ab8f7f3c14b8ec01a46ce23d290e2ebc7a752d0982d54c054f2","size":6,"fresh":false}
{"blob":"blake3:5fbf08af2b116ab8f7f3c14b8ec01a46ce23d290e2ebc7a752d0982d54c054f2","size":6,"fresh":false,"until":604801000}
{"size":6,"parts":[{"offset":0,"bytes":6,"index":5,"ordinal":0,"name":"366fdc57c36ae0d535cf7639793c9e6c1deb973ccb69ab756436ccfeb36121a6-0","redacted":false}]}
