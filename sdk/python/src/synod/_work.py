"""Workers: functions that carry out the tasks of a queue, or the jobs of a stage of a pipeline.

claim ─▶ function(task) ─┬─ returns ───────────────▶ finish with this result, and claim the next task
                         │                            a result that cannot be stored fails the task at once
         lease renewed   ├─ raises an exception ───▶ fail: the task is tried again later
                         ├─ task.ask(…) ───────────▶ put aside until a person has answered (queues only)
                         └─ the lease is lost ─────▶ LeaseLostError inside of the function; its usage is reported

SIGTERM, SIGINT ─▶ claim nothing more ─▶ wait for running functions ─▶ release the tasks of those that take too long
"""

from __future__ import annotations

import asyncio
import functools
import inspect
import logging
import signal
import threading
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, suppress
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypedDict, TypeVar, overload

from ._asyncio import AsyncClient
from ._client import Client
from ._errors import CancelledError, FatalError, Fault, Refusal, SynodError, is_final
from ._http import Cancellation, log
from ._lease import Interrupt, Lease, LeaseLostError
from ._reason import members, reason
from ._task import Asked, AsyncJob, AsyncTask, Held, Job, Task
from .verbs.errors import HeldError, StaleError
from .verbs.pipeline import TakeJob
from .verbs.queue import ClaimTask

T = TypeVar("T")
W = TypeVar("W")
AsyncW = TypeVar("AsyncW")

CLAIM_MS = 20_000
"""How long one claim waits; then it is repeated."""
SESSION_MS = 60_000
"""How long a worker counts as alive without a call: long enough for a restart of the node."""
PATIENCE = 3600.0
"""How long a worker waits for a node that is away, in seconds."""
CLEANUP = 1.0
"""How long a cancelled coroutine may take to count its usage, in seconds. The node takes only one late report."""


class _Queue:
    """How a worker gets and ends tasks."""

    machine, number = "queue", "task"

    def __init__(self, name: str) -> None:
        self.name = name

    def __str__(self) -> str:
        return f"tasks of queue {self.name}"

    def take(self, client: Client, lease_ms: int) -> Sequence[Any]:
        return client.queue.claim(self.name, lease_ms=lease_ms, wait_ms=CLAIM_MS).tasks

    def hold(self, client: Client, claimed: ClaimTask, loop: object) -> Held:
        return AsyncTask(AsyncClient._over(client), self.name, claimed) if loop else Task(client, self.name, claimed)

    def finish(self, task: Held, result: Any, usage: Any, lease_ms: int | None) -> Sequence[Any]:
        more: Any = {"then_claim": 1, "lease_ms": lease_ms} if lease_ms else {}
        try:
            return task._client.queue.finish(task.id, task.fence, result=result, usage=usage, **more).tasks
        except StaleError:
            with suppress(SynodError):  # The function may have finished the task itself, in a transaction.
                now = task._client.queue.show(task.id)
                if (now.state, now.attempts) == ("done", task.attempt):
                    return ()
            raise

    def fail(self, task: Held, reason: str, fatal: bool, usage: Any) -> None:
        task._client.queue.fail(task.id, task.fence, reason=reason, fatal=fatal, usage=usage)

    def release(self, task: Any) -> None:
        with task._put_aside() as txn:
            txn.queue.release(task.id, task.fence)


class _Stage:
    """The same for the jobs of a stage."""

    machine, number = "pipeline", "job"

    def __init__(self, pipeline: str, stage: str) -> None:
        self.name, self._stage = pipeline, stage

    def __str__(self) -> str:
        return f"jobs of stage {self._stage} of pipeline {self.name}"

    def take(self, client: Client, lease_ms: int) -> Sequence[Any]:
        return client.pipeline.take(self.name, self._stage, lease_ms=lease_ms, wait_ms=CLAIM_MS).jobs

    def hold(self, client: Client, taken: TakeJob, loop: object) -> Held:
        return AsyncJob(AsyncClient._over(client), self.name, taken) if loop else Job(client, self.name, taken)

    def finish(self, job: Any, result: Any, usage: Any, lease_ms: int | None) -> Sequence[Any]:
        # The next job would have the lease of the stage, which can be shorter.
        if job._is_fan_out:
            outputs: Any = [{"body": each} for each in result or ()]
            job._client.pipeline.finish(job.id, job.fence, outputs=outputs, usage=usage)
        else:
            job._client.pipeline.finish(job.id, job.fence, result, usage=usage)
        return ()

    def fail(self, job: Held, reason: str, fatal: bool, usage: Any) -> None:
        job._client.pipeline.fail(job.id, job.fence, reason=reason, fatal=fatal, usage=usage)

    def release(self, job: Held) -> None:
        job._client.pipeline.release(job.id, job.fence)


Handler = Callable[[Any], Any]
_workers: list[Worker] = []


class Worker:
    """A function that carries out the tasks of a queue. Made by `synod.worker`."""

    def __init__(
        self,
        queue: str,
        handler: Handler,
        *,
        stage: str | None = None,
        concurrency: int = 1,
        lease_ms: int = 30_000,
        grace: float = 10.0,
        capabilities: Sequence[str] = (),
        name: str | None = None,
        client: Client | None = None,
    ) -> None:
        if concurrency < 1:
            raise ValueError(f"concurrency takes a number from 1, not {concurrency}")
        functools.update_wrapper(self, handler)
        self.queue, self.handler = queue, handler
        self._source: _Queue | _Stage = _Queue(queue) if stage is None else _Stage(queue, stage)
        self.concurrency, self.lease_ms, self.grace = concurrency, lease_ms, grace
        self.capabilities, self.name, self._client = capabilities, name, client
        self._claims = [Cancellation() for _ in range(concurrency)]
        self._stopped = threading.Event()
        self._running: dict[Held, Callable[[str], None]] = {}
        self._rests_until = 0.0
        self._error: BaseException | None = None

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Call the function itself."""
        return self.handler(*args, **kwargs)

    def run(self) -> None:
        """Work until the process gets SIGTERM or SIGINT."""
        run(self)

    async def serve(self) -> None:
        """Work until this coroutine is cancelled. An asynchronous function runs in the present event loop."""
        loop = asyncio.get_running_loop()
        # Not on the threads of the program, which may all be busy.
        work = loop.run_in_executor(ThreadPoolExecutor(1, "synod-worker"), self._work, loop)
        try:
            await asyncio.shield(work)
        except asyncio.CancelledError:
            self.stop()
            await work
            raise

    def stop(self) -> None:
        """Claim nothing more. Running functions may end; called again, they get no more time."""
        if self._stopped.is_set():
            self.grace = 0.0
        self._stopped.set()
        for claim in self._claims:
            claim.cancel()

    def _work(self, loop: asyncio.AbstractEventLoop | None = None) -> None:
        """Work until `stop` is called, and hand back what is still held after the grace period."""
        client = self._client or Client()
        session = client.join(self.name, capabilities=self.capabilities or None, ttl_ms=SESSION_MS)
        with ExitStack() as stack:
            try:
                with self._claims[0]:  # `stop` also ends the wait for a node that is away.
                    joined = stack.enter_context(session)
            except CancelledError:
                return
            # By its name, without the session, the agent can go on after a pause that ended the session.
            name = (joined.agent_name or "").rpartition("@")[0]
            # The command line may use another space. Without handlers, Python prints only warnings.
            level = logging.INFO if log.hasHandlers() else logging.WARNING
            log.log(level, "%s waits for %s in space %s", name, self._source, client.space_name)
            # A node that is missing at the start is soon an error; one that goes away later is waited for.
            client = client.as_agent(name).with_options(patience=PATIENCE)
            if loop is None and inspect.iscoroutinefunction(self.handler):
                loop = asyncio.new_event_loop()
                threading.Thread(target=loop.run_forever, name="synod-loop", daemon=True).start()
            slots = [
                threading.Thread(target=self._slot, args=(client, claims, loop), daemon=True) for claims in self._claims
            ]
            for slot in slots:
                slot.start()
            self._stopped.wait()
            if self._running:
                log.warning("stopping: waiting up to %g s for %d tasks", self.grace, len(self._running))
            since = time.monotonic()
            for slot in slots:
                while slot.is_alive() and time.monotonic() < since + self.grace:
                    slot.join(0.05)
            self._hand_back()
        if self._error:
            raise self._error

    def _hand_back(self) -> None:
        running = self._running.copy()
        for task, lost in running.items():
            self._running.pop(task, None)
            lost("the worker was stopped, and the task is released")
        for task in running:
            task._client = task._client._leaving()
            try:
                self._source.release(task)
            except StaleError:
                self._report_late(task)
            except Fault as fault:
                log.warning("cannot release the %ss, whose leases end at their deadlines: %s", task._kind, fault)
                return
            except SynodError as error:
                log.warning("cannot release %s %s: %s", task._kind, task.id, error)

    def _slot(self, client: Client, claims: Cancellation, loop: asyncio.AbstractEventLoop | None) -> None:
        """Carry out one task after the other."""
        try:
            while not claims.cancelled:
                try:
                    with claims:
                        tasks = self._source.take(client, self.lease_ms)
                except HeldError as refusal:
                    self._rest(claims, refusal)
                    continue
                if tasks:
                    self._rests_until = 0.0
                while tasks:
                    tasks = self._carry_out(client, tasks[0], loop, claims)
        except CancelledError:
            pass
        except BaseException as error:
            self._error = error
            self.stop()

    def _rest(self, claims: Cancellation, refusal: HeldError) -> None:
        """Wait until the node accepts claims again: it refuses them after too many failures, and during a pause."""
        now, pause = time.monotonic(), max(refusal.retry_after_ms or 1_000, 100) / 1000
        if now > self._rests_until:  # Otherwise it is reported already.
            log.warning("queue %s: %s", self.queue, refusal)
        self._rests_until = now + 2 * pause  # The next claim comes before, and may be refused for the same reason.
        claims.wait(pause)

    def _carry_out(
        self, client: Client, claimed: Any, loop: asyncio.AbstractEventLoop | None, claims: Cancellation
    ) -> Sequence[Any]:
        """Call the function with a task, and report the result. Return the next task, if there is one."""
        source, interrupt = self._source, Interrupt()
        task = source.hold(client, claimed, loop)
        fields = {source.number: task.id, "fence": task.fence, "lease_ms": self.lease_ms}

        def lost(why: str) -> None:
            task.lost = True
            interrupt.lost(why)

        def renewed(reply: dict[str, Any]) -> None:
            task._heard(reply.get("stop"))

        lease = Lease(task._client, claimed.until, source.machine, "extend", fields, lost, self.lease_ms, renewed)
        self._running[task] = lost
        try:
            result = self._call(task, interrupt, loop)
            return self._finish(task, result, None if claims.cancelled else self.lease_ms)
        except KeyboardInterrupt:
            raise
        except BaseException as error:  # Also `sys.exit()`: one task must not end the worker.
            if isinstance(error, Asked) and task._is_halted:
                log.info("task %s waits for a person", task.id)
            elif task.lost:
                log.warning("%s %s was lost: %s", task._kind, task.id, interrupt.why)
                if task in self._running:  # Otherwise it is being released, and must not fail.
                    self._report_late(task)
            else:
                error = _own(error)
                log.warning("%s %s failed", task._kind, task.id, exc_info=error)
                self._fail(task, error)
        finally:
            lease.end()
            self._running.pop(task, None)
        return ()

    def _call(self, task: Held, interrupt: Interrupt, loop: asyncio.AbstractEventLoop | None) -> Any:
        """Return the result of the function. After a question without an answer there is none."""
        has_returned = False
        try:
            with interrupt:
                result = self.handler(task)
                if loop and inspect.isawaitable(result):
                    result = _in_loop(loop, result, task)
                if isinstance(task, Job) and task._is_fan_out and isinstance(result, Iterator):
                    result = list(result)  # An exception of a generator is one of the function.
            has_returned = True
            return result
        finally:
            task._end_at_question(has_returned=has_returned)

    def _finish(self, task: Held, result: Any, lease_ms: int | None) -> Sequence[Any]:
        """Report the result. With a lease for it, the next task comes in the same step."""
        try:
            with task._report() as usage:
                return self._source.finish(task, result, usage, lease_ms)
        except StaleError as error:
            log.warning("%s %s was lost: %s", task._kind, task.id, error)
            return ()
        except Exception as error:
            task._final = error if is_final(error) else None
            raise

    def _report_late(self, task: Held) -> None:
        """Report the usage of a lost lease. The node refuses the command, but counts its usage once."""
        try:
            with task._report() as usage, suppress(StaleError):
                if usage:
                    self._source.fail(task, "the lease was lost", False, usage)
        except SynodError as error:
            log.warning("cannot report the usage of %s %s: %s", task._kind, task.id, error)

    def _fail(self, task: Held, error: BaseException) -> None:
        is_fatal = error is task._final or any(isinstance(member, FatalError) for member in members(error))
        is_result = error is task._final and not task._is_halted
        text = reason(error, f"cannot store the result, so the {task._kind} is not tried again" if is_result else "")
        try:
            with task._report() as usage:
                self._source.fail(task, text, is_fatal, usage)
        except Refusal as refusal:
            log.warning("%s %s: %s", task._kind, task.id, refusal)
        except Fault as fault:
            log.warning("cannot report the failure of %s %s: %s", task._kind, task.id, fault)


def _own(error: BaseException) -> BaseException:
    """Remove the frames of this module from the traceback."""
    trace = error.__traceback__
    while trace and trace.tb_next and trace.tb_frame.f_code.co_filename == __file__:
        trace = trace.tb_next
    return error.with_traceback(trace)


def _in_loop(loop: asyncio.AbstractEventLoop, work: Awaitable[T], task: Held) -> T:
    """Run a coroutine in a loop of another thread. If this thread is interrupted, the coroutine is cancelled."""
    ended = threading.Event()
    errors: list[BaseException] = []

    async def whole() -> Any:
        task._coroutine = asyncio.current_task()
        try:
            return await work
        except BaseException as error:
            # A future would replace a timeout by one without frames, and `SystemExit` would end the loop.
            errors.append(error)
        finally:
            ended.set()

    future = asyncio.run_coroutine_threadsafe(whole(), loop)
    try:
        while not future.done():
            wait([future], 0.1)  # With a timeout, so that this thread notices an interruption.
    except LeaseLostError:
        future.cancel()
        ended.wait(CLEANUP)
        raise
    if errors:
        raise errors[0]
    result: T = future.result()
    return result


if TYPE_CHECKING:
    from typing_extensions import Unpack

    class _Options(TypedDict, total=False):
        concurrency: int
        lease_ms: int
        grace: float
        capabilities: Sequence[str]
        name: str | None
        client: Client | None

    class _Function(Worker, Generic[W, T]):
        """A worker that can be called like its function."""

        def __call__(self, work: W, /) -> T: ...

    class _Decorator(Protocol[W, AsyncW]):
        @overload
        def __call__(self, handler: Callable[[W], T], /) -> _Function[W, T]: ...
        @overload
        def __call__(self, handler: Callable[[AsyncW], Awaitable[T]], /) -> _Function[AsyncW, Awaitable[T]]: ...


@overload
def worker(queue: str, *, stage: None = None, **options: Unpack[_Options]) -> _Decorator[Task, AsyncTask]: ...
@overload
def worker(queue: str, *, stage: str, **options: Unpack[_Options]) -> _Decorator[Job, AsyncJob]: ...
def worker(
    queue: str,
    *,
    stage: str | None = None,
    concurrency: int = 1,
    lease_ms: int = 30_000,
    grace: float = 10.0,
    capabilities: Sequence[str] = (),
    name: str | None = None,
    client: Client | None = None,
) -> Any:
    """Make a function a worker, which `synod.run()` starts.

    The function gets a `Task` and returns its result. It may be a coroutine function.

    Args:
        queue: The queue whose tasks it carries out; with `stage`, the pipeline.
        stage: The stage whose jobs it carries out. The function gets a `Job`. If the stage fans out, it returns a list.
        concurrency: How many tasks it carries out at the same time, on threads or as coroutines.
        lease_ms: How long a task stays with this worker if the process dies. The lease is renewed while it lives.
        grace: How long running functions may take to end after SIGTERM, in seconds. Then their tasks are released.
        capabilities: The capabilities of this worker, for tasks that need one.
        name: The agent's name. Default: the node chooses one.
        client: The client to use. Default: the node of this machine, or of `$SYNOD_URL`.
    """

    def decorate(handler: Handler) -> Worker:
        made = Worker(
            queue, handler, stage=stage, concurrency=concurrency, lease_ms=lease_ms, grace=grace,
            capabilities=capabilities, name=name, client=client,
        )  # fmt: skip
        _workers.append(made)
        return made

    return decorate


def run(*workers: Worker) -> None:
    """Run workers until the process gets SIGTERM or SIGINT. Without arguments: all workers of this program."""
    workers = workers or tuple(_workers)
    if not workers:
        raise ValueError("there is no worker; decorate a function with @synod.worker(QUEUE)")

    def stop(*_: object) -> None:
        for worker in workers:
            worker.stop()

    errors: list[BaseException] = []

    def work(worker: Worker) -> None:
        try:
            worker._work()
        except BaseException as error:
            errors.append(error)
            stop()

    in_main = threading.current_thread() is threading.main_thread()
    before = {number: signal.signal(number, stop) for number in (signal.SIGTERM, signal.SIGINT) if in_main}
    threads = [threading.Thread(target=work, args=(worker,), daemon=True) for worker in workers]
    try:
        for thread in threads:
            thread.start()
        for thread in threads:
            while thread.is_alive():
                thread.join(0.2)  # A signal handler runs only between two calls.
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
    if errors:
        raise errors[0]
