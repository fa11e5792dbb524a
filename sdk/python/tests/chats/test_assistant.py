"""Uses `examples/assistant` in a browser, with each of its workers."""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from browser import launch
from desk import ROOT, Provider
from playwright.sync_api import expect, sync_playwright
from transcripts import INPUT, calls
from workers import stops

from synod import Client

expect.set_options(timeout=60_000)


@pytest.fixture(params=[[], ["--typescript"]], ids=["python", "typescript"])
def served(request: Any, tmp_path: Path) -> Iterator[tuple[str, list[str]]]:
    """The address of the page, and the options of `synod` for its node."""
    folder, sdk = tmp_path / "assistant", ROOT / "sdk/typescript"
    shutil.copytree(ROOT / "examples/assistant", folder, ignore=shutil.ignore_patterns("node_modules"))
    if request.param:
        (tmp_path / "node_modules").symlink_to(sdk / "node_modules")
        (folder / "node_modules").mkdir()
        (folder / "node_modules/synod").symlink_to(sdk)
        subprocess.run(["npm", "run", "prepare"], cwd=folder, check=True)
    env = {**os.environ, "PATH": f"{Path(os.environ['SYNOD']).parent}:{os.environ['PATH']}"}
    command = [sys.executable, folder / "main.py", "--port", "0", "--daily", "0.00028", *request.param]
    with subprocess.Popen(command, env=env, cwd=folder, stdout=subprocess.PIPE, text=True) as main:
        try:
            yield main.stdout.readline().split()[1], main.stdout.readline().split()[-4:]
        finally:
            main.terminate()


@pytest.mark.sample(1)
def test_a_chat_survives_reloads_and_asks_before_a_refund(served: tuple[str, list[str]]) -> None:
    url, node = served
    with sync_playwright() as playwright:
        browser = launch(playwright)
        page = browser.new_page()
        page.goto(url)
        page.get_by_label("Your name").fill("customer 17")
        for n, text in enumerate(["Where is order 7?", "Please refund it."]):
            page.get_by_label("Message").fill(text)
            page.keyboard.press("Enter")
            expect(page.locator(".sent")).to_have_count(n + 1)
        expect(page.locator(".aside").first).to_contain_text("Order")
        page.reload()
        first = "My colleague says: Order 7 is on its way. Can I help you with anything else?"
        expect(page.locator(".reply")).to_have_text([first])
        expect(page.get_by_text(re.compile("Allow the call.*refund.*7"))).to_be_visible()
        page.reload()
        page.get_by_role("button", name="yes").dblclick()
        expect(page.locator(".reply")).to_have_text([first, re.compile(r"Order 7 is refunded, .* else\?")])
        expect(page.locator(".aside")).to_have_count(2)
        page.get_by_label("Message").fill("And order 8?")
        page.keyboard.press("Enter")
        expect(page.get_by_text("The budget for this chat is used up.")).to_be_visible()
        stranger, task = browser.new_page(), page.request.get(f"{url}/turns").json()[0]["task"]
        stranger.goto(url)
        assert stranger.request.get(f"{url}/turns/{task}").status == 404
        command = [os.environ["SYNOD"], "queue", "list", "chat", "--json", *node]
        listed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        assert (listed.count("customer 17"), page.context.cookies()[0]["value"] in listed) == (3, False)


@pytest.mark.sample(1)
@pytest.mark.parametrize("file", ["worker.py", "worker_openai_agents.py", "worker_langgraph.py"])
def test_each_worker_tells_which_agent_has_read_what(client: Client, file: str) -> None:
    provider = Provider()
    env = {**os.environ, "SYNOD_SPACE": client.space_name, "OPENAI_BASE_URL": provider.url, "OPENAI_API_KEY": "none"}
    task = client.queue.push("chat", {"customer": "guest", "text": "Refund order 7."}, exclusive="chat").task
    with subprocess.Popen([sys.executable, ROOT / "examples/assistant" / file], env=env) as worker:
        try:
            assert next(stops(client, task)).state == "parked"
            client.queue.answer(task, "yes")
            assert "Order 7 is refunded" in client.queue.await_(task, wait_ms=60_000).result
        finally:
            worker.kill()
            provider.shutdown()
    made = calls(client, task)
    assert [one["gen_ai.agent.name"] for one in made] == ["supervisor", *["billing"] * 3, *["supervisor"] * 2]
    assert made[1][INPUT][0]["parts"][0]["content"] == "Refund orders."
    assert sum(one.get("synod.cost", 0) for one in made) == client.queue.show(task).usage.cost


def test_the_guide_quotes_the_example() -> None:
    files = " ".join(" ".join(path.read_text() for path in (ROOT / "examples/assistant").glob("w*.*")).split())
    blocks = re.findall(r"```(?:python|ts)\n(.*?)```", (ROOT / "docs/guide/chat-assistant.md").read_text(), re.S)
    assert blocks
    assert [block for block in blocks if " ".join(block.split()) not in files] == []
