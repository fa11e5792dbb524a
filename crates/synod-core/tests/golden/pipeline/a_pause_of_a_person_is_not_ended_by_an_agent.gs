> owner space.grant {"principal":"night","role":"agent"}
> night/night pipeline.define {"pipeline":"p","stages":[{"name":"a"}]}
> owner pipeline.pause {"pipeline":"p"}
> night/night pipeline.resume {"pipeline":"p"}
> owner pipeline.resume {"pipeline":"p"}
> owner pipeline.pause {"pipeline":"p","stage":"a"}
> night/night pipeline.pause {"pipeline":"p","stage":"a"}
> night/night pipeline.resume {"pipeline":"p","stage":"a"}
> night/night pipeline.define {"pipeline":"p","stages":[{"name":"b"}]}
> night/night pipeline.delete {"pipeline":"p"}
> owner pipeline.delete {"pipeline":"p"}
---
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"night","role":"agent"}
{}
  agent.met {"agent":"night","id":2}
  pipeline.defined {"pipeline":"p","version":1}
{"version":1,"existing":false}
  pipeline.paused {"pipeline":"p"}
{"paused":true}
denied: the pipeline `p` was paused by `owner` at 00:00:01 UTC; only `owner` or an admin can resume it
  pipeline.resumed {"pipeline":"p"}
{"paused":false}
  pipeline.paused {"pipeline":"p","stage":"a"}
{"paused":true}
  pipeline.paused {"pipeline":"p","stage":"a"}
{"paused":true}
denied: the stage `a` was paused by `owner` at 00:00:01 UTC; only `owner` or an admin can resume it
denied: the stage `a` was paused by `owner` at 00:00:01 UTC; only `owner` or an admin can resume it
denied: the pipeline `p` was paused by `owner` at 00:00:01 UTC; only `owner` or an admin can resume it
  pipeline.deleted {"pipeline":"p"}
{"deleted":true,"items":0}
