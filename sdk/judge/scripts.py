"""Turns a story into a script for `synod work`. The shell has no `each` and no `saga`."""

from __future__ import annotations

import json
from shlex import quote

from programs import Op

FAILED = 9
"""The exit status of an effect that fails, and of a child that has. A script catches no other."""

FUNCTIONS = rf"""
say() {{
    value=$(printf %s "$3" | sed 's/"/\\"/g')
    printf '[%s, %s, "%s", "%s", "%s"]\n' $SYNOD_TASK ${{SYNOD_FENCE:-$SYNOD_STEP_FENCE}} $1 $2 "$value" >> $REPORT
}}
effect() {{
    at=$1 error=$2 result=$3
    printf . >> $REPORT.$at
    tries=$(wc -c < $REPORT.$at) how=ok
    if [ $((tries + 3)) -le $# ]; then shift $((tries + 2)); how=$1; fi
    say effect $at "$how ${{SYNOD_STEP_KEY:-none}}"
    if [ $how = ok ]; then printf %s "$result"; else printf %s "$error"; exit {FAILED}; fi
}}
"""
"""Each script and each step gets them in `$FUNCTIONS`."""


def _own(script: str) -> str:
    return f'eval "$FUNCTIONS"; {script}'


def _in_order(parts: list[Op]) -> str:
    return "; ".join(map(_command, parts))


def _command(op: Op) -> str:
    """Return a command that exits after a failure."""
    parts, step = op.get("parts", []), f"synod step {quote(op.get('name', 'child'))}"
    match op["op"]:
        case "pay":
            words = [op["at"], op["error"], json.dumps(op["result"]), *op["tries"]]
            step += " --no-key" * (not op["reads_key"]) + " --retries 1 --backoff 2" * bool(op["retries"])
            effect = quote(_own(f"effect {' '.join(map(quote, words))}"))
            return f'result=$({step} -- sh -c {effect}) || exit; say paid {op["at"]} "$result"'
        case "cancel":
            return f"{step} --no-key -- synod queue cancel $ROOT || exit"
        case "body":
            return f"{_in_order(parts)}; say end {op['at']}"
        case "catch":
            handler = f"{_command(parts[1])}; {'exit $caught' if op['raises'] else ':'}"
            cases = f"0) ;; {FAILED}) ({handler}) || exit ;; *) exit $caught"
            return f"({_command(parts[0])}); caught=$?; case $caught in {cases}; esac"
        case "again":
            goes_on = f"[ $status = {FAILED} ] && [ $left != 0 ] || exit $status"
            between = _in_order(parts[1:]) or ":"
            return f"for left in 2 1 0; do ({_command(parts[0])}) && break; status=$?; {goes_on}; {between}; done"
        case "nest":
            return f"{step} -- sh -c {quote(_own(_in_order(parts)))} || exit"
        case "child":
            step = f"synod step {quote(parts[0]['at'])}"
            body = f'"export ROOT=$ROOT; "{quote(_own(_in_order(parts)))}'
            return f"{step} --spawn work --body {body} || exit; {step} --gather || exit $(($? == 1 ? {FAILED} : $?))"
        case "sleep":
            return f"{step} --sleep {op['ms']} || exit"
    return _in_order(parts)


def script(story: Op) -> str:
    """Return the body of a task."""
    return f"export ROOT=$SYNOD_TASK; {_own(_command(story))}"
