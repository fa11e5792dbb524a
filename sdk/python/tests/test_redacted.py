"""Neither the SDKs nor the shell take an erased payload for an empty one."""

import sys

import pytest
from conftest import SYNOD
from exposed import javascript, run, running

from synod import Client

workers = pytest.mark.parametrize("language", ["python", "typescript", "shell"])


def program(language: str, python: str, typescript: str, shell: str = "") -> list[str]:
    if language == "shell":
        return [SYNOD, *shell.split()]
    if language == "python":
        return [sys.executable, "-c", f"import synod\n{python}"]
    return javascript(f"import {{ Synod }} from 'synod'; const synod = new Synod(); {typescript}")


def erase(client: Client) -> None:
    run(client, SYNOD, "redact", "--containing", "top secret", "--reason", "on request", "--yes")


@workers
def test_a_job_with_an_erased_input_fails(client: Client, language: str) -> None:
    client.pipeline.define("p", stages=[{"name": "split", "fan_out": True}, {"name": "join", "gather": "split"}])
    client.pipeline.start("p", 1)
    [job] = client.pipeline.take("p").jobs
    client.pipeline.finish(job.job, job.fence, outputs=[{"body": "public"}, {"body": "top secret"}])
    erase(client)
    python = "synod.worker('p', stage='join')(lambda job: 1); synod.run()"
    with running(
        client,
        *program(language, python, "synod.pipeline.work('p', 'join', () => 1)", "pipeline work p join -- cat"),
    ):
        events = client.events(after="0", event="pipeline.failed,pipeline.finished")
        assert "was redacted" in next(event.data for event in events if event.data["job"] != job.job)["reason"]


@workers
def test_an_award_with_an_erased_task_fails(client: Client, language: str) -> None:
    auction = client.auction.ask("m", "top secret", bids_max=1).auction
    erase(client)
    python = "synod.auction_worker('m', bid=lambda ask: 1)(lambda award: 1); synod.run()"
    with running(
        client,
        *program(
            language, python, "synod.auction.work('m', () => 1, { bid: () => 1 })", "bid --market m --base 1 --work cat"
        ),
    ):
        next(client.events(after="0", event="auction.ended"))
    assert "was redacted" in client.auction.show(auction).awards[0].reason


@pytest.mark.parametrize("machine", ["mail", "auction"])
@pytest.mark.parametrize("language", ["python", "typescript"])
def test_a_call_with_an_erased_result_fails(client: Client, language: str, machine: str) -> None:
    bid, terms, options = (", bid=lambda ask: 1", "bids_max=1", "bidsMax: 1") if machine == "auction" else ("", "", "")
    worker = f"synod.{machine}_worker('wren'{bid})(lambda _: 'top secret'); synod.run()"
    # With the same request key, the second call reads the result of the first.
    call = program(
        language,
        f"try: print(synod.Client().with_options(key='k').{machine}.call('wren', 1, {terms}))\n"
        "except synod.FailedError as error: print(error.reason)",
        f"const call = synod.withOptions({{ key: 'k' }}).{machine}.call('wren', 1, {{ {options} }});"
        "console.log(await call.catch((error) => error.reason));",
    )
    with running(client, *program("python", worker, "")):
        assert run(client, *call) == "top secret"
    erase(client)
    assert "was redacted" in run(client, *call)
