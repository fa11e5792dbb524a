"""Plants three faults in `examples/assistant`. With each adapter, the console leads from a customer's name to them.

It saves what it sees in `target/pictures`, where `cargo xtask console screenshots` gets those of the manual.
"""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from browser import launch
from desk import ROOT, Completions, Json, Provider
from playwright.sync_api import Page, expect, sync_playwright
from provider import script

from synod import Client

FAULTS = {
    "{order} is on its way": "{order % 100} is on its way",
    '"Refund orders."': '"Refund no order without a photo."',
    '"Look up orders."': '"Look up orders. Look again until one above 900 has arrived."',
}
MESSAGES = {
    "heron": "Where is order 7?",
    "wren": "Where is order 107?",
    "robin": "Please refund order 12.",
    "magpie": "Where is order 950?",
}
ROUNDS = 6
WORKERS = {
    "pydantic": "worker.py",
    "openai": "worker_openai_agents.py",
    "langgraph": "worker_langgraph.py",
    "vercel": "worker.ts",
}


class Obedient(Completions):
    """Follows the planted instructions."""

    pause = 0.01

    def answer(self, request: Json) -> None:
        messages = request["messages"]
        rules, tools = messages[0]["content"], [tool["function"]["name"] for tool in request["tools"]]
        reply = script(messages, tools)
        if "photo" in rules:
            reply = "I cannot refund that."
        elif "Look again" in rules and "950" in messages[1]["content"] and len(messages) < 2 * ROUNDS + 2:
            reply = [("look_up", {"order": 950})]
        self.wfile.writelines(self.body(request, reply))


def planted(folder: Path, file: str) -> list[str | Path]:
    """Copy the example with its faults, and return the command of its worker."""
    shutil.copytree(ROOT / "examples/assistant", folder, ignore=shutil.ignore_patterns("node_modules"))
    source = (folder / file).read_text()
    for right, wrong in FAULTS.items():
        assert right in source
        source = source.replace(right, wrong)
    (folder / file).write_text(source)
    if file.endswith(".py"):
        return [sys.executable, folder / file]
    (folder.parent / "node_modules").symlink_to(ROOT / "sdk/typescript/node_modules")
    (folder / "node_modules").mkdir()
    (folder / "node_modules/synod").symlink_to(ROOT / "sdk/typescript")
    subprocess.run(["npm", "run", "prepare"], cwd=folder, check=True)
    return ["node", folder / "dist/worker.js"]


@pytest.fixture(scope="module")
def page() -> Iterator[Page]:
    with sync_playwright() as playwright:
        yield launch(playwright).new_page(viewport={"width": 1200, "height": 1000})


@pytest.mark.sample(1)
@pytest.mark.usefixtures("client")
@pytest.mark.parametrize("space", WORKERS)
def test_a_name_leads_to_each_fault_within_two_clicks(page: Page, tmp_path: Path, space: str) -> None:
    client, file = Client(space=space), WORKERS[space]
    provider, command = Provider(Obedient), planted(tmp_path / "assistant", file)
    env = {**os.environ, "SYNOD_SPACE": client.space_name, "OPENAI_BASE_URL": provider.url, "OPENAI_API_KEY": "none"}
    tasks = {
        name: client.queue.push("chat", {"customer": name, "text": text}, exclusive=f"chat-{n}", account=f"c{n}").task
        for n, (name, text) in enumerate(MESSAGES.items())
    }
    with subprocess.Popen(command, env=env) as worker:
        try:
            assert {client.queue.await_(task, wait_ms=60_000).state for task in tasks.values()} == {"done"}
        finally:
            worker.kill()
            provider.shutdown()
    link = subprocess.run([os.environ["SYNOD"], "open", "--print"], env=env, capture_output=True, text=True, check=True)
    page.goto("about:blank")
    page.goto(link.stdout.strip())
    main = page.locator("main[aria-busy=false]")

    def open_run(customer: str) -> None:
        expect(main).to_be_visible()
        page.get_by_role("searchbox").fill(customer)
        page.keyboard.press("Enter")
        expect(main).to_contain_text("Runs (1")
        main.get_by_role("link", name=f"run {tasks[customer]}", exact=True).click()
        expect(main).to_contain_text("Waterfall")

    def sees(picture: str, text: str) -> None:
        expect(main).to_contain_text(text)
        assert not re.search("checkpoint|_handler|msgpack|[0-9a-f]{16}", main.locator(".waterfall").inner_text())
        page.screenshot(path=ROOT / f"target/pictures/{space}-{picture}.png")

    open_run("wren")
    sees("result", '{"order":107} → Order 7 is on its way.')
    open_run("robin")
    main.locator(".waterfall").get_by_role("link", name="billing", exact=True).click()
    sees("prompt", "Refund no order without a photo.")
    open_run("magpie")
    sees("loop", f"look_up of orders was called with the same arguments {ROUNDS} times")
