> owner space.grant {"principal":"owner","role":"reader"}
> owner space.revoke {"principal":"owner"}
> owner space.grant {"principal":"second","role":"admin"}
> second/boss space.revoke {"principal":"owner"}
> owner space.revoke {"principal":"second"}
> owner space.revoke {"principal":"second"}
> ask space.rights {}
---
conflict: `owner` is the first admin of this space and must stay an admin
conflict: `owner` is the first admin of this space and must stay an admin
  agent.met {"agent":"owner","id":1}
  space.granted {"principal":"second","role":"admin"}
{}
conflict: `owner` is the first admin of this space and must stay an admin
  space.revoked {"principal":"second"}
{}
not_found: unknown principal `second`
{"principals":[{"principal":"owner","role":"admin","prefixes":[],"answers":true,"operates":false}]}
