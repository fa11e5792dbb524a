"""An answer belongs to one question and fits it, by whichever way it comes."""

import asyncio
import json
import re
import subprocess
import urllib.request
from pathlib import Path
from typing import Any

import pytest
from conftest import SYNOD
from pydantic import BaseModel, Field
from workers import stops, working

from synod import Client, InvalidError, Task, current_task
from synod._adapters.versions import BOUNDS


class Refund(BaseModel):
    amount: int = Field(le=100)
    currency: str = Field(pattern="^[A-Z]{3}$")


def test_an_answer_fits_its_type(client: Client) -> None:
    with working(client, lambda task: task.ask("How much?", details="long " * 20_000, schema=Refund).amount):
        shown = stops(client, task := client.queue.push("work").task)
        assert len(next(shown).details) == 100_000
        with pytest.raises(InvalidError, match=r"`answer\.amount` must have maximum 100"):
            client.queue.answer(task, {"amount": 5_000, "currency": "EUR"})
        client.queue.answer(task, {"amount": 4, "currency": "euros"})
        assert "not valid" in next(shown).question
        client.queue.answer(task, {"amount": 5, "currency": "EUR"})
        assert next(shown).result == 5


def refunds(task: Task) -> list[str]:
    return [task.ask(f"Refund {amount}?", ["yes", "no"], to="caller") for amount in (5, 5_000)]


@pytest.mark.parametrize("way", ["inbox", "alert"])
def test_a_printed_command_answers_only_its_question(client: Client, way: str) -> None:
    def synod(line: str) -> Any:
        return subprocess.run([SYNOD, *line.split()[1:], "--space", client.space_name], capture_output=True)

    client.fleet.alert("pager")
    with working(client, refunds):
        next(shown := stops(client, client.queue.push("work").task))
        line = json.loads(synod("synod inbox --json").stdout)["questions"][0]["answer_with"]
        if way == "alert":
            line = client.as_agent("pager").mail.receive().messages[0].body["answer_with"] + " yes"
        assert synod(line).returncode == 0
        assert next(shown).question == "Refund 5000?"
        assert b"was answered" in synod(line).stderr


def test_a_caller_answers_only_its_question(client: Client) -> None:
    def send(id: str, **more: Any) -> Any:
        message = {"messageId": id, "role": "ROLE_USER", "parts": [{"text": "yes"}], **more}
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "SendMessage", "params": {"message": message}})
        headers = {
            "authorization": f"Bearer {client._node._target.token}",
            "content-type": "application/json",
            "a2a-version": "1.0",
        }
        url = f"{client._node.url}/a2a/{client.space_name}/work"
        return json.load(urllib.request.urlopen(urllib.request.Request(url, body.encode(), headers)))

    client.queue.expose("work", "Refunds")
    with working(client, refunds):
        task = send("1")["result"]["task"]
        terms = {"taskId": task["id"], "metadata": task["status"]["message"]["metadata"]}
        assert "5000" in str(send("2", **terms))
        assert "no longer open" in send("3", **terms)["error"]["message"]


def test_the_extras_have_the_bounds_of_the_adapters_and_the_lowest_are_tested() -> None:
    extras, oldest = ((Path(__file__).parents[1] / name).read_text() for name in ("pyproject.toml", "requirements.txt"))
    for package, (lowest, end) in BOUNDS.items():
        assert f'"{package}>={lowest},<{end}"' in extras
        assert re.search(rf"^{package}=={lowest}(\.0)?$", oldest, re.MULTILINE)


@pytest.mark.parametrize("kind", ["def", "async"])
def test_a_tool_of_the_other_kind_asks_too(client: Client, kind: str) -> None:
    async def coroutine() -> Any:
        return await current_task().ask("Cancel?")

    async def calls_a_function(task: Any) -> Any:
        return await task.step("tool", lambda: current_task().ask("Cancel?") or "kept")

    with working(client, calls_a_function if kind == "async" else lambda _: asyncio.run(coroutine()) or "kept"):
        shown = stops(client, task := client.queue.push("work").task)
        client.queue.answer(task, False, question_id=next(shown).question_id)
        assert next(shown).result == "kept"
