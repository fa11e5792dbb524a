"""Works a stage of a pipeline.

    take a batch of jobs ─▶ write them in one transaction ─▶ finish them

A job whose writer dies before the last step is written again, which changes nothing.
If the database is unavailable, the jobs are released, which uses up no attempt.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import chain
from typing import Any

from .._client.blocking import Client
from .._errors import Refusal
from .._transport.http import Cancellation, cancellation
from .._transport.lease import Lease
from ..verbs.errors import HeldError
from ..verbs.pipeline import TakeJob
from ._changes import BodyError, Change
from ._faults import Halving
from ._graph import Writer
from ._report import Report
from ._run import PATIENCE, line

COMMANDS_MAX = 250
"""How many commands one transaction of the node gets. Its setting `commands_max` is 256 by default."""


class Stage:
    """A stage of a pipeline, as a source."""

    def __init__(
        self,
        pipeline: str,
        stage: str,
        writer: Writer,
        report: Report,
        stop: Cancellation,
        *,
        batch: int,
        convert: Callable[[Any], Any] | None = None,
    ) -> None:
        self.name = f"stage {stage} of pipeline {pipeline}"
        self._pipeline, self._stage, self._batches = pipeline, stage, Halving(batch, report.note)
        self._writer, self._report, self._stop, self._convert = writer, report, stop, convert or _body
        self._held: tuple[Client, Sequence[TakeJob]] | None = None

    def step(self, client: Client, wait_ms: int) -> bool:
        """Take jobs, write them and finish them."""
        try:
            with self._stop:
                jobs = client.pipeline.take(self._pipeline, self._stage, max=self._batches.most, wait_ms=wait_ms).jobs
        except HeldError as refusal:  # The node gives this agent nothing for a while, for example during a pause.
            self._report.note(str(refusal))
            with self._stop:
                cancellation().wait(max(refusal.retry_after_ms or 1_000, 100) / 1_000)
            return True
        # A job that is lost is written anyway: another worker writes the same.
        leases = [
            Lease(client, job.until, "pipeline", "extend", {"job": job.job, "fence": job.fence}, lambda why: None)
            for job in jobs
        ]
        self._held = client, jobs
        try:
            self._write(client, [(job, changes) for job in jobs if (changes := self._check(client, job)) is not None])
        except BaseException:
            self.hand_back(PATIENCE)
            raise
        finally:
            self._held = None
            for lease in leases:
                lease.end()
        return bool(jobs)

    def left(self, client: Client) -> str:
        """Describe the jobs of this stage that cannot be taken now."""
        with self._stop:
            stages = client.pipeline.stages(self._pipeline).stages
        kinds = [
            f"{number} {kind}"
            for stage in stages
            if stage.stage == self._stage
            for number, kind in (
                (stage.counts.leased, "leased to other writers"),
                (stage.counts.waiting, "delayed before a retry"),
                (stage.counts.ready, "paused" if stage.paused else "ready"),
            )
            if number
        ]
        return f"jobs: {', '.join(kinds)}" if kinds else ""

    def hand_back(self, patience: float) -> None:
        """Release the jobs that are being written."""
        if self._held:
            client, jobs = self._held
            _for_each(jobs, client.with_options(patience=patience), _release)

    def _check(self, client: Client, job: TakeJob) -> list[Change] | None:
        """Return what a job says, or fail it for good."""
        try:
            # The item that was started last has the newest facts, however long its earlier stages took.
            return self._writer.schema.changes(self._convert(job), (job.item, job.job))
        except Exception as error:
            reason = str(error) if isinstance(error, BodyError) else f"{type(error).__name__}: {error}"
            self._fail(client, job, reason, fatal=True)
            return None

    def _write(self, client: Client, batch: Sequence[tuple[TakeJob, Sequence[Change]]]) -> None:
        """Write and finish jobs. If the database refuses the data of one, the others go on without it."""

        def write(part: Sequence[tuple[TakeJob, Sequence[Change]]]) -> None:
            self._writer.apply(chain.from_iterable(changes for _, changes in part))
            lost = _for_each([job for job, _ in part], client, _finish)
            self._report.count("written", len(part) - lost)
            self._report.count("lost", lost)

        self._batches.write(batch, write, lambda checked, error: self._fail(client, checked[0], line(error)))

    def _fail(self, client: Client, job: TakeJob, reason: str, *, fatal: bool = False) -> None:
        self._report.note(f"job {job.job} failed: {reason}")
        self._report.count("failed")
        _for_each(
            [job], client, lambda client, job: client.pipeline.fail(job.job, job.fence, reason=reason, fatal=fatal)
        )


def _body(job: TakeJob) -> Any:
    """Return the body of a job; several inputs become one list."""
    if not job.several:
        return job.body
    bodies = [each.body for each in job.inputs]
    return [item for body in bodies for item in (body if isinstance(body, list) else [body])]


def _finish(client: Client, job: TakeJob) -> None:
    client.pipeline.finish(job.job, job.fence, outputs=[] if job.fan_out else None)


def _release(client: Client, job: TakeJob) -> None:
    client.pipeline.release(job.job, job.fence)


def _for_each(jobs: Sequence[TakeJob], client: Client, command: Callable[[Client, TakeJob], object]) -> int:
    """Send a command for each job in few transactions. Return how many jobs are no longer held."""
    lost = 0
    for begin in range(0, len(jobs), COMMANDS_MAX):
        some = jobs[begin : begin + COMMANDS_MAX]
        try:
            with client.txn() as txn:
                for job in some:
                    command(txn, job)
        except Refusal:
            for job in some:
                try:
                    command(client, job)
                except Refusal:
                    lost += 1
    return lost
