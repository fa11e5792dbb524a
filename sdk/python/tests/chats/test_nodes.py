"""Generated graphs whose nodes make calls, and run again: each effect happens once, also if the code changes."""

import asyncio
import os
import threading
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field
from random import Random
from typing import Any

import pytest
from langchain_core.tools import tool
from langgraph.graph import START, StateGraph
from langgraph.types import RetryPolicy, interrupt
from test_places import State, pydantic_ai
from workers import stops, working

from synod import AsyncTask, Client, ConflictError, Task, current_task
from synod.langgraph import run

EFFECTS = ["step", "step", "nested", "held", "tool", "agent"]
WAITS = ["interrupt", "interrupt", "ask"]
BEHIND = {"interrupt": "ask", "tool": "agent", "slow step": "step", "slow tool": "agent"}
"""What stands for these outside of a graph."""
FLAKY = ["flaky step", "flaky inside", "slow step", "slow tool"]
AT_ONCE = RetryPolicy(initial_interval=0, jitter=False, max_attempts=20)
SEEDS = range(200 if "SYNOD_LONG" in os.environ else 24)


async def called(method: str, *args: Any) -> Any:
    return await getattr(current_task(), method)(*args)


async def blocked(method: str, *args: Any) -> Any:
    """Make the call as a `def` function does, on its own thread."""
    return (lambda: getattr(current_task(), method)(*args))()


@dataclass
class Program:
    """Each operation has a number, which is also the result of its call."""

    nodes: list[list[tuple[int, str]]]
    place: str = "graph"
    form: str = "async"
    effects: Counter[str] = field(default_factory=Counter)
    broken: set[int] = field(default_factory=set)
    flags: dict[int, tuple[threading.Event, threading.Event]] = field(default_factory=dict)
    keys: dict[int, set[str]] = field(default_factory=dict)
    is_answered: threading.Event = field(default_factory=threading.Event)
    renamed: int | None = None
    """The step that has a new name and another effect."""
    is_versioned: bool = False

    @staticmethod
    def of(random: Random, kinds: list[str], forms: list[str], *places: str) -> "Program":
        numbers = iter(range(100))
        nodes = [[(next(numbers), random.choice(kinds)) for _ in range(random.randint(1, 5))] for _ in range(3)]
        return Program(nodes, random.choice(["graph", "subgraph", "thread", *places]), random.choice(forms))

    def numbers(self, *kinds: str) -> list[int]:
        return [number for node in self.nodes for number, kind in node if kind in kinds]

    def effect(self, text: str) -> str:
        self.effects[text] += 1
        return text

    def once(self, number: int, error: Exception) -> None:
        if number not in self.broken:
            self.broken.add(number)
            raise error

    async def operate(self, number: int, kind: str, called: Any) -> str | None:
        text = str(number)

        async def answer(text: str) -> str:
            return self.effect(text)

        async def inner() -> Any:
            return await called("step", "inner", lambda: self.effect(text))

        def flaky() -> str:
            self.keys.setdefault(number, set()).add(current_task().step_key)
            self.once(number, ConnectionError("no line"))
            return self.effect(text)

        if number == self.renamed and (not self.is_versioned or await called("version", "new", 1)):
            return await called("step", "new", lambda: self.effect(f"new {text}"))
        if kind == "held":
            async with current_task().hold("desk"):
                return await inner()
        if kind == "nested" and self.form == "def":
            return await called("step", "outer", lambda: current_task().step("inner", self.effect, text))
        if kind == "nested":
            return await called("step", "outer", inner)
        if kind == "step":
            return await called("step", "pay", lambda: self.effect(text))
        if kind == "flaky step":
            return await called("step", "pay", flaky)
        if kind == "flaky inside":
            return await called("step", "outer", lambda: current_task().step("pay", flaky))
        if kind.startswith("slow"):
            return await self.outlast(number, kind)
        if kind == "tool":
            return await tool("order", description="Order.")(answer).ainvoke(text)
        if kind == "agent":
            return await pydantic_ai(answer)(text)
        if kind == "interrupt":
            interrupt(f"Pass {text}?")
        elif kind == "ask":
            await called("ask", f"Pass {text}?")
        else:
            self.once(number, ConnectionError("no line") if kind == "outage" else RuntimeError("crash"))
        return None

    async def outlast(self, number: int, kind: str) -> Any:
        """Make a call that still runs when its node fails."""
        began, fails = self.flags.setdefault(number, (threading.Event(), threading.Event()))

        def slow() -> str:
            """Work until the node fails."""
            began.set()
            assert fails.wait(60)
            return self.effect(str(number))

        async def fail() -> None:
            await asyncio.to_thread(began.wait, 60)
            fails.set()
            self.once(number, ConnectionError("no line"))

        call = called("step", "slow", slow) if kind == "slow step" else tool(slow).ainvoke({})
        return (await asyncio.gather(call, fail()))[0]

    def node(self, operations: list[tuple[int, str]], called: Any = called) -> Any:
        async def function(_: State) -> State:
            return {"texts": [text for one in operations if (text := await self.operate(*one, called))]}

        return function

    async def whole(self) -> list[str]:
        """The last node is code behind the graph."""
        builder, last = StateGraph(State), START
        for index, operations in enumerate(self.nodes[:-1]):
            builder.add_node(f"n{index}", self.node(operations), retry_policy=AT_ONCE).add_edge(last, f"n{index}")
            last = START if self.place == "parallel" else f"n{index}"
        graph = builder.compile()
        if self.is_versioned and self.renamed is not None and self.renamed < self.nodes[-1][0][0]:
            await (blocked if self.form == "def" else called)("version", "new", 1)
        if self.place == "subgraph":
            graph = StateGraph(State).add_node("inner", graph).add_edge(START, "inner").compile()
        config = {"configurable": {"thread_id": "desk"}} if self.place == "thread" else None
        rest = [(number, BEHIND.get(kind, kind)) for number, kind in self.nodes[-1]]
        behind = self.node(rest, blocked if self.form == "def" else called)
        return (await run(graph, {"texts": []}, config))["texts"] + (await behind(None))["texts"]

    def handler(self) -> Any:
        async def coroutine(_: AsyncTask) -> Any:
            return await self.whole()

        async def busy(task: AsyncTask) -> Any:
            """A running step keeps the task in its worker, so an answer finds the same execution."""
            return (await asyncio.gather(task.step("busy", self.is_answered.wait), self.whole()))[1]

        def blocking(_: Task) -> Any:
            return asyncio.run(self.whole())

        return {"async": coroutine, "busy": busy, "def": blocking}[self.form]


def answered(client: Client, handle: Any, before: Any = len, after: Any = int, **options: Any) -> Any:
    """Run a task to its end, and answer its questions."""
    with working(client, handle, **options):
        task = client.queue.push("work", backoff_ms=0, attempts_max=20).task
        for shown in stops(client, task):
            if shown.state in ("done", "dead"):
                return shown
            if shown.question:
                before(shown.question)
                with suppress(ConflictError):  # A parallel node has failed, which closes the question.
                    client.queue.answer(task, "yes", question_id=shown.question_id)
                after()


def warnings(client: Client, shown: Any) -> list[str]:
    return list(client.queue.steps(shown.task, all=True).warnings or ())


@pytest.mark.sample(8)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_node_that_runs_again_repeats_no_call(client: Client, seed: int) -> None:
    random = Random(seed)
    if seed % 4:
        program = Program.of(random, [*EFFECTS, *WAITS, *FLAKY, "outage", "crash"], ["async", "def"], "parallel")
    else:
        program = Program.of(random, EFFECTS + WAITS, ["busy"], "parallel")
        program.nodes[0].append((99, "interrupt"))
    end = answered(client, program.handler(), after=program.is_answered.set)
    texts = list(map(str, program.numbers(*EFFECTS, *FLAKY)))
    assert (end.result, program.effects, warnings(client, end)) == (texts, Counter(texts), []), (program, end.history)
    assert all(len(keys) == 1 for keys in program.keys.values())


def changing(seed: int) -> tuple[Program, int, int]:
    """Return a program, one of its steps, and the question at which that step is renamed."""
    random = Random(seed)
    while True:
        program = Program.of(random, ["step", "step", "tool", "agent", "interrupt", "ask"], ["async", "def"])
        if (steps := program.numbers("step")) and (questions := program.numbers("interrupt", "ask")):
            return program, random.choice(steps), random.choice(questions)


def deploy(client: Client, program: Program, step: int, question: int) -> Any:
    def before(words: str) -> None:
        if words.startswith(f"Pass {question}?"):
            program.renamed = step

    return answered(client, program.handler(), before)


@pytest.mark.sample(8)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_version_is_0_only_for_a_task_that_has_passed_it(client: Client, seed: int) -> None:
    program, step, question = changing(seed)
    program.is_versioned = True
    end = deploy(client, program, step, question)
    texts = [
        f"new {n}" if n == step > max(question, program.nodes[-2][-1][0]) else str(n)
        for n in program.numbers("step", "tool", "agent")
    ]
    assert (end.result, program.effects) == (texts, Counter(texts)), (program, question, end.history)


@pytest.mark.sample(8)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_renamed_step_is_not_paid_twice(client: Client, seed: int) -> None:
    program, step, question = changing(seed)
    end = deploy(client, program, step, question)
    assert program.effects[str(step)] + program.effects[f"new {step}"] == 1, (program, question)
    is_replayed = any(step in (numbers := [n for n, _ in node]) and question in numbers for node in program.nodes)
    assert end.state == ("dead" if is_replayed and step < question else "done"), (program, question, end.history)
    assert end.state == "done" or "without the recorded step `pay`" in end.history[-1].reason
