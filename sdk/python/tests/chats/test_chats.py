"""Each adapter serves chats through a real client over HTTP, with default settings. The provider is the judge."""

import os
import random
import threading
import time
import zlib
from collections import defaultdict
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from desk import Desk
from exchanges import judge, reply
from transcripts import INPUT, OUTPUT, calls, entries

from synod import Client, ConflictError, InvalidError

IS_LONG = "SYNOD_LONG" in os.environ
CUSTOMERS, KILLS, TURNS = (20, 50, 1_000) if IS_LONG else (3, 3, 20)
PYTHON = ["pydantic_ai", "openai_agents", "langgraph"]
ADAPTERS = [*PYTHON, "langgraph_thread", "vercel"]


@pytest.fixture(scope="module")
def desks(shared_node: Any) -> Iterator[dict[str, Desk]]:
    made: dict[str, Desk] = {}
    yield made
    for one in made.values():
        one.end()


@pytest.fixture(params=ADAPTERS)
def desk(request: Any, desks: dict[str, Desk], client: Client, tmp_path: Any) -> Iterator[Desk]:
    desk = desks[request.param] = desks.get(request.param) or Desk(request.param, tmp_path / "log")
    desk.reset(client.space_name)
    logged = desk.log.stat().st_size
    desk.start()
    yield desk
    for process in list(desk.workers):
        desk.kill(process)
    print(desk.log.read_bytes()[logged:][-6_000:].decode(errors="replace"))


def only(*adapters: str) -> Any:
    return pytest.mark.parametrize("desk", adapters, indirect=True)


def push(client: Client, text: Any, key: str = "ada", **terms: Any) -> int:
    return client.queue.push("chat", text, exclusive=key, deadline_ms=600_000 if IS_LONG else 120_000, **terms).task


def questions(client: Client, task: int) -> Iterator[Any]:
    return (one for record in client.queue.follow(task) if record.stall for one in record.stall.questions)


def follow(client: Client, task: int, decide: Callable[[Any], Any] = lambda _: "yes") -> tuple[Any, list[str]]:
    """Answer each question with a double click. Return the result, and the text of each agent as a page shows it."""
    texts: defaultdict[str, str] = defaultdict(str)
    answered = set()
    for record in client.queue.follow(task):
        if record.kind == "reset":
            texts.clear()
        elif record.kind == "chunk":
            texts[record.inside or ""] += record.data
        for one in record.stall.questions if record.stall else ():
            if (one.task, one.question_id) not in answered:
                answered.add((one.task, one.question_id))
                client.queue.answer(one.task, decide(one), question_id=one.question_id)
            with pytest.raises(ConflictError):
                client.queue.answer(one.task, "yes", question_id=one.question_id)
    assert record.state == "done", client.queue.show(task).history[-2:]
    return record.result, sorted(texts.values())


def is_approved(text: str) -> bool:
    return zlib.crc32(text.encode()) % 3 > 0


def converse(client: Client, name: str, is_over: threading.Event) -> list[str]:
    """Send each message before the last one is answered. Return the texts of the innermost agents."""
    tasks, leaves = [push(client, f"{name}.t0", name)], []
    for n, task in enumerate(tasks):
        if n == 0 or (n < 100 and not is_over.is_set()):
            tasks.append(push(client, f"{name}.t{n + 1}", name))
        got = follow(client, task, lambda one: "yes" if is_approved(one.details["arguments"]["input"]) else "no")
        own = [f"{name}.t{n}/{end}/x" for end in "ab"]
        inner = [f"[{leaf}: {'found refunded' if is_approved(leaf) else 'denied found'}]" for leaf in own]
        middle = [f"[{leaf[:-2]}: {text}]" for leaf, text in zip(own, inner, strict=True)]
        result = f"[{name}.t{n}: {' '.join(middle)}]"
        assert got == (result, sorted([result, *middle, *inner]))
        leaves += own
    return leaves


def disturb(client: Client, desk: Desk) -> None:
    """Kill a worker after every few requests, send bad input, and take the provider down once."""
    dice = random.Random(1)
    for n in range(KILLS):
        push(client, "bad", "mallory")
        push(client, {"no": "text"}, f"mallory-{n}")
        if n == KILLS // 2:
            desk.is_down = True
            desk.await_requests(len(desk.requests) + 3 * CUSTOMERS)
            desk.is_down = False
        # If repeats counted, the calls that one kill has interrupted would bring on the next, without end.
        last = desk.await_progress(dice.randint(CUSTOMERS, 2 * CUSTOMERS) + 3)
        desk.kill(last.process if last.process in desk.workers else desk.workers[0])
        desk.start()


def check_counts(desk: Desk, leaves: list[str]) -> None:
    billed = [one for one in desk.requests if not one.fault]
    for n, one in enumerate(billed):
        name, _, turn = one.text.partition(".t")
        assert one.earlier == ([] if "/" in turn else [f"{name}.t{before}" for before in range(int(turn))])
        for earlier in billed[:n]:
            if (earlier.text, earlier.stage) == (one.text, one.stage):
                assert earlier.process in desk.killed, f"{one} is repeated without a kill"
                assert earlier.process != one.process
            is_used = (
                earlier.stage > one.stage
                if earlier.text == one.text
                else not one.stage and earlier.text.startswith(f"{one.text}/")
            )
            assert not is_used, f"{one} is repeated after its reply was used"
    effects = defaultdict(list)
    for effect in desk.effects:
        effects[effect["tool"], effect["input"]].append(effect)
    assert effects.keys() == {("look", leaf) for leaf in leaves} | {
        ("refund", leaf) for leaf in leaves if is_approved(leaf)
    }
    for *repeated, last in effects.values():
        assert all(one["key"] == last["key"] and one["process"] in desk.killed for one in repeated)
    print(
        f"{desk.adapter}: {len(leaves) // 2} turns, {KILLS} kills, {len(billed)} calls for {6 * len(leaves)}, "
        f"{len(desk.effects)} effects with {len(effects)} keys"
    )


@pytest.mark.sample(2)
def test_many_customers_with_kills_an_outage_and_bad_input(client: Client, desk: Desk) -> None:
    desk.pause, is_over = 0.02, threading.Event()
    desk.start()
    with ThreadPoolExecutor(CUSTOMERS) as pool:
        talks = [pool.submit(converse, client, f"c{n}", is_over) for n in range(CUSTOMERS)]
        try:
            disturb(client, desk)
        finally:
            is_over.set()
            leaves = [leaf for talk in talks for leaf in talk.result()]
    check_counts(desk, leaves)


@only(*ADAPTERS if IS_LONG else ["pydantic_ai", "vercel"])
def test_turns_succeed_behind_bad_input(client: Client, desk: Desk) -> None:
    def turn(n: int, bad: int) -> float:
        for m in range(bad):
            push(client, "bad", "mallory")
            push(client, {"no": "text"}, f"mallory-{n}-{m}")
        begun = time.monotonic()
        records = list(client.queue.follow(task := push(client, f"look {n}", f"c{n}")))
        assert (records[-1].state, client.queue.show(task).attempts) == ("done", 1)
        return time.monotonic() - begun

    alone, beside = min(turn(n, 0) for n in range(2)), max(turn(n, 5) for n in range(2, 2 + CUSTOMERS))
    print(f"{desk.adapter}: a turn takes {alone:.2f} s, and at most {beside:.2f} s behind ten bad messages")


def test_a_tool_of_a_sub_agent_sleeps_spawns_and_asks(client: Client, desk: Desk) -> None:
    task = push(client, "pass errand")
    result, _ = follow(client, task, lambda one: "own" if one.task == task else "child's")
    assert (result, len(desk.requests)) == ("[pass errand: [pass errand/errand: child's own]]", 4)
    assert client.queue.show(task).usage.tokens == 400


@only(*PYTHON)
def test_transcripts_have_all_calls_across_a_question_a_kill_and_turns(client: Client, desk: Desk) -> None:
    desk.faults["pass look/look", 1] = ["stall"]
    desk.faults["look 2", 0] = [500, "error", "cut"]
    tasks = [push(client, text, backoff_ms=0) for text in ("first", "pass look", "look 2")]
    follow(client, tasks[0])
    next(record for record in client.queue.follow(tasks[1]) if record.kind == "chunk")
    desk.kill(desk.workers[0])
    desk.start()
    follow(client, tasks[2])
    made = judge(client, desk, tasks)
    assert sum(INPUT in call for call in made) == len(desk.requests) - 1
    assert [call["error.type"] for call in made if "error.type" in call] == ["500", "server_error", "StreamError"]

    # Each call of a tool is there once, with what the model has asked for and then read.
    parts = [part for call in made for one in call.get(INPUT, ()) for part in one["parts"]]
    results = {part["id"]: part for part in parts if part["type"] == "tool_call_response"}
    wanted = {one["id"]: (one["name"], one["arguments"], results[one["id"]]) for one in parts if "arguments" in one}
    tools = [call for call in made if INPUT not in call]
    assert len(tools) == len(wanted)
    assert wanted == {
        one["gen_ai.tool.call.id"]: (
            one["gen_ai.tool.name"],
            one["gen_ai.tool.call.arguments"],
            *one[OUTPUT][0]["parts"],
        )
        for one in tools
    }
    steps = [
        one for task in tasks for one in client.queue.steps(task, all=True) if {"model", "tool"} & {*one.name.split()}
    ]
    paths = ["/".join(filter(None, [one.inside, f"{one.name}#{one.occurrence or 1}"])) for one in steps]
    assert sorted(call["step"] for call in made if "error.type" not in call) == sorted(paths)


@only(*PYTHON)
def test_without_the_option_a_transcript_has_only_replies_and_results(client: Client, desk: Desk) -> None:
    desk.kill(desk.workers[0])
    desk.start(prompts=False)
    desk.faults["look secret", 0] = [400]
    dead, task = push(client, "look secret"), push(client, "pass look")
    follow(client, task)
    assert [call[OUTPUT] for call in calls(client, task, "chat")] == [reply(one) for one in desk.requests[1:]]
    assert [call["error.type"] for call in calls(client, dead)] == ["400"]
    stored = str(entries(client, dead) + entries(client, task))
    assert [text for text in ("secret", "Help.", "Look up an order", INPUT) if text in stored] == []


def test_each_kind_of_error_of_a_sub_agent(client: Client, desk: Desk) -> None:
    desk.faults["pass look/look", 1] = [500, "error", 529, "cut", 429]
    task = push(client, "pass look", attempts_max=2, backoff_ms=0)
    assert any(record.stall and "is held back" in record.stall.because[0] for record in client.queue.follow(task))
    assert next(iter(client.queue.limits())).until > (time.time() + 200) * 1000
    client.queue.limit("chat", hold_ms=0)
    assert follow(client, task)[1] == ["[pass look/look: found]", "[pass look: [pass look/look: found]]"]
    assert (len(desk.requests), len(desk.effects)) == (4 + 5, 1)


def test_a_dead_or_cancelled_turn_leaves_nothing_behind(client: Client, desk: Desk) -> None:
    desk.faults["look 0", 1] = [400]
    dead, _, cancelled, last = (push(client, text) for text in ("look 0", "look 1", "refund 2", "look 3"))
    next(questions(client, cancelled))
    client.queue.cancel([cancelled])
    assert (follow(client, last)[0], desk.requests[-1].earlier) == ("[look 3: found]", ["look 1"])
    assert (client.queue.show(dead).state, client.queue.show(dead).attempts) == ("dead", 1)


@only("pydantic_ai", "vercel")
def test_a_history_that_is_too_long_names_its_option(client: Client, desk: Desk) -> None:
    desk.faults["look 1", 0] = [413]
    _, task = (push(client, f"look {n}") for n in range(2))
    assert list(client.queue.follow(task))[-1].state == "dead"
    assert "lower `max" in client.queue.steps(task, all=True).warnings[0]


@pytest.mark.sample(2)
def test_a_long_conversation_stores_each_message_once(client: Client, desk: Desk) -> None:
    is_thread = desk.adapter == "langgraph_thread"  # Its model gets all turns.
    for n in range(turns := 20 if is_thread else TURNS):
        follow(client, task := push(client, f"look long {n}"))
    assert desk.requests[-1].earlier == [f"look long {n}" for n in range(0 if is_thread else turns - 7, turns - 1)]
    [journal] = client.journal.list()
    stored = sum(
        len(event.data if isinstance(event.data, bytes) else str(event.data))
        for event in client.journal.read(journal.journal)
    )
    assert stored < turns * (150_000 if is_thread else 66_000)
    assert sum(step.bytes or 0 for step in client.queue.steps(task)) < 400_000


@only("pydantic_ai", "vercel")
def test_a_stream_goes_on_before_the_lease_of_its_killed_worker_ends(client: Client, desk: Desk) -> None:
    desk.faults["look", 1] = ["stall"]
    task = push(client, "look")
    next(record for record in client.queue.follow(task) if record.kind == "chunk")
    desk.kill(process := desk.workers[0])
    desk.start()
    assert follow(client, task)[1] == ["[look: found]"]
    assert [attempt.reason for attempt in client.queue.show(task).history] == ["the holder's process has ended"]
    print(f"{desk.adapter}: went on after {desk.requests[-1].at - desk.killed[process]:.1f} s")


@only("pydantic_ai", "openai_agents")
def test_a_reply_that_cannot_work_is_asked_for_again(client: Client, desk: Desk) -> None:
    for stage in range(9):
        desk.faults["look", stage] = ["unknown tool"] * 9
    desk.faults["pass look/look", 0] = ["unknown tool"] * (desk.adapter == "openai_agents")
    hopeless, task = push(client, "look", backoff_ms=0), push(client, "pass look", backoff_ms=0)
    assert follow(client, task)[0] == "[pass look: [pass look/look: found]]"
    assert (client.queue.show(hopeless).state, client.queue.show(hopeless).attempts) == ("dead", 3)
    assert sum(one.text == "look" for one in desk.requests) == 3 + (desk.adapter == "pydantic_ai")


@only("langgraph")
def test_the_approval_of_langchain_takes_yes_no_and_an_edit(client: Client, desk: Desk) -> None:
    answers = ["yes", "no", {"arguments": {"input": "less"}}, {"decisions": [{"type": "approve"}]}]
    for n, answer in enumerate(answers):
        question = next(questions(client, task := push(client, f"refund {n}")))
        assert question.options == ["yes", "no"]
        with pytest.raises(InvalidError, match="does not fit"):
            client.queue.answer(task, {"type": "edit"})
        follow(client, task, lambda _, answer=answer: answer)
    assert [effect["input"] for effect in desk.effects] == ["refund 0", "less", "refund 3"]


def test_a_turn_whose_last_call_uses_up_its_budget_is_finished(client: Client, desk: Desk) -> None:
    result, _ = follow(client, push(client, "look", budget={"tokens": 150}, unattended=True))
    assert (result, len(desk.requests)) == ("[look: found]", 2)
