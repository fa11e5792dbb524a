"""Both meters against a real server with a cache. Its tokenizer and its metrics are the judge."""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from threading import Thread

import httpx
import pytest
from billing import account
from conftest import closed_port
from workers import working

import synod

LLAMA = Path(sys.prefix).with_name("llama")
SAID = [{"role": "user", "content": "Where do grey herons nest? Grüße!"}]
REQUESTS = {
    "chat/completions": {"messages": SAID, "max_tokens": 12},
    "responses": {"input": SAID, "max_output_tokens": 12},
    "messages": {"messages": SAID, "max_tokens": 12},
}
PRICES = {"small": {"input": 10, "output": 10_000}}
WORKER = f"""
import {{ Synod }} from "synod";
import {{ meter }} from "synod/meter";
meter({{ prices: {json.dumps(PRICES)} }});
const call = async ([url, body]) => (await fetch(url, {{ method: "POST", body: JSON.stringify(body) }})).text();
await new Synod({{ space: process.argv[1] }}).queue.work("work", (task) => call(task.body));
"""


@pytest.fixture(scope="module")
def url() -> Iterator[str]:
    with closed_port() as free:
        port = str(free.getsockname()[1])
    command = [LLAMA / "bin/llama-server", "-m", LLAMA / "small.gguf", "--host", "127.0.0.1", "--port", port]
    with subprocess.Popen([*command, "--metrics", "-c", "512", "-t", "1"], stderr=subprocess.PIPE) as server:
        assert any(b"is listening on" in line for line in server.stderr)
        Thread(target=server.stderr.read, daemon=True).start()
        yield f"http://127.0.0.1:{port}"
        server.kill()


@pytest.mark.parametrize("language", ["python", "typescript"])
def test_tokens_agree_in_three_apis(client: synod.Client, url: str, language: str) -> None:
    def made() -> int:
        return int(re.search(r"tokens_predicted_total (\d+)", httpx.get(f"{url}/metrics").text)[1])

    prompt = httpx.post(f"{url}/apply-template", json={"messages": SAID}).json()["prompt"]
    given = len(httpx.post(f"{url}/tokenize", json={"content": prompt}).json()["tokens"])
    with ExitStack() as stack:
        if language == "python":
            synod.meter(prices=PRICES)
            stack.enter_context(
                working(client, lambda task: httpx.post(task.body[0], json=task.body[1], timeout=99).text)
            )
        else:
            command = ["node", "--input-type=module", "-e", WORKER, client.space_name]
            stack.callback(subprocess.Popen(command, cwd=Path(__file__).parents[3] / "typescript").kill)
        for path, stream in ((path, stream) for path in REQUESTS for stream in (False, True)):
            before, body = made(), {"model": "small", "stream": stream, **REQUESTS[path]}
            task = client.queue.push("work", [f"{url}/v1/{path}", body], budget=1).task
            assert client.queue.await_(task, wait_ms=120_000).state == "done"
            total, output = account(client, "task", task).total, made() - before
            assert (total.tokens, total.cost) == (given + output, given + 1_000 * output), (path, stream)
