"""A half done run goes on in another release or language, with the same step keys."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from desk import ROOT

from synod import Client

# Each prints `paid` in its first step, and dies in the second after printing its key.
PYTHON = """
import os, synod
@synod.worker("work", lease_ms=1000)
def work(task):
    task.step("pay", lambda: print("paid"))
    task.step("ship", lambda: (print(task.step_key, flush=True), os._exit(0)))
synod.run()
"""
TYPESCRIPT = """
import { Synod } from "synod";
await new Synod().queue.work("work", async (task) => {
  await task.step("pay", () => console.log("paid"));
  await task.step("ship", ({ key }) => (console.log(key), process.exit()));
}, { leaseMs: 1000 });
"""
VERCEL = """
import { generateText, jsonSchema, stepCountIs } from "ai";
import { MockLanguageModelV3 } from "ai/test";
import { Synod } from "synod";
import { durable } from "synod/ai";
import { call, script } from "./test/support/scripted.js";
const model = new MockLanguageModelV3(script([[call("pay", "p")], [call("ship", `of-${process.pid}`)]]));
const pay = { inputSchema: jsonSchema({}), execute: () => (console.log("paid"), 1) };
const ship = { ...pay, execute: (_, { toolCallId }) => (console.log(toolCallId), process.exit()) };
const settings = { model, tools: { pay, ship }, prompt: "go", stopWhen: stepCountIs(9) };
await new Synod().queue.work("work", (task) => generateText(durable(task, settings)), { leaseMs: 1000 });
"""
SHELL = """$SYNOD step pay -- false; $SYNOD step ship -- sh -c 'echo $SYNOD_STEP_KEY'"""


@pytest.fixture(scope="module")
def release(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("release")
    subprocess.run(
        ["tar", "-xC", folder], input=subprocess.check_output(["git", "archive", "fe435f58", "sdk"], cwd=ROOT)
    )
    (folder / "sdk/typescript/node_modules").symlink_to(ROOT / "sdk/typescript/node_modules")
    subprocess.run(["npm", "run", "--silent", "build"], cwd=folder / "sdk/typescript", check=True)
    return folder


def printed(client: Client, program: str, root: Path = ROOT) -> list[str]:
    command = {
        PYTHON: [sys.executable, "-c"],
        SHELL: [os.environ["SYNOD"], "work", "work", "--drain", "--", "sh", "-c"],
    }.get(program, ["node", "--input-type=module", "--eval"])
    env = {**os.environ, "SYNOD_SPACE": client.space_name, "PYTHONPATH": str(root / "sdk/python/src")}
    return subprocess.check_output(
        [*command, program], cwd=root / "sdk/typescript", env=env, text=True, timeout=60
    ).split()


@pytest.mark.sample(1)
@pytest.mark.parametrize("program", [PYTHON, TYPESCRIPT, VERCEL], ids=["python", "typescript", "vercel"])
def test_a_run_of_the_last_release_goes_on(client: Client, release: Path, program: str) -> None:
    client.space.set("common_step_keys", 0)  # As in a space that was created before release 0.4.
    client.queue.push("work", backoff_ms=0)
    paid, key = printed(client, program, release)
    assert (paid, printed(client, program)) == ("paid", [key])


def test_all_languages_have_one_key(client: Client) -> None:
    task = client.queue.push("work", backoff_ms=0).task
    _, key = printed(client, PYTHON)
    assert printed(client, TYPESCRIPT) == [key]
    expiries = client.events(after="0", event="queue.expired")
    next(expiries), next(expiries)
    printed(client, SHELL)
    assert key in client.queue.show(task).result
