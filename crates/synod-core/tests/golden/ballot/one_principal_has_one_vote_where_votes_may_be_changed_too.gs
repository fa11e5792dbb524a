(> owner space.grant {"principal":"heron","role":"agent"} ;; owner space.grant {"principal":"wren","role":"agent"})
# A vote that may be changed is one vote all the same.
> heron/heron ballot.open {"name":"n","question":"?","voters":["heron","heron-2","wren"],"changes":true}
> heron/heron ballot.cast {"ballot":$v,"choice":"yes"}
> heron/heron-2 ballot.cast {"ballot":$v,"choice":"yes"}
> heron/heron ballot.cast {"ballot":$v,"choice":"no"}
> heron/heron-2 ballot.cast {"ballot":$v,"choice":"yes"}
---
  agent.met {"agent":"heron","id":2}
  ballot.opened {"ballot":3,"name":"n","question":"?","by":"heron","round":1,"deadline":3601000}
{"ballot":3,"needed":2,"total":3,"deadline":3601000,"round":1,"terms":"6c587fa2770f00aed0a232457856b43a3becd0b2ea99bf215643a09633e7efee"}
  ballot.cast {"ballot":3,"name":"n","voter":"heron","choice":"yes","changed":false}
{"counted":true,"again":false,"state":"open"}
conflict: `heron` already voted in ballot 3 as `heron`, and one principal has one vote; give each voter a token of its own with `synod agent token`, or open the ballot with `shared_principals`
  ballot.cast {"ballot":3,"name":"n","voter":"heron","choice":"no","changed":true}
{"counted":true,"again":false,"state":"open"}
conflict: `heron` already voted in ballot 3 as `heron`, and one principal has one vote; give each voter a token of its own with `synod agent token`, or open the ballot with `shared_principals`

# An admin cannot replace the vote of another credential.
> owner/heron ballot.cast {"ballot":$v,"choice":"yes"}
---
denied: only the principal `heron` may vote for `heron` in ballot 3, and you are `owner`; use its token
