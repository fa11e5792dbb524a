"""Workers: they join, let a dispatcher carry out work, and stop.

SIGTERM, SIGINT ─▶ claim nothing more, and begin no step ─▶ wait for running functions ─▶ release the rest
"""

from __future__ import annotations

import asyncio
import functools
import inspect
import itertools
import logging
import os
import re
import signal
import socket
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from .._client.blocking import Client
from .._client.program import ensure_node
from .._errors import CancelledError, Fault, Refusal, SynodError
from .._replay.steps import Terms
from .._transport.http import WORKER_PATIENCE, Cancellation, log
from .._values.types import Shapes
from .attempt import Attempts, release
from .dispatch import Dispatcher
from .sharing import bidder_instance, is_first_bidder, is_principal
from .sources import Jobs, Market, Source, Tasks
from .typed import Queue

SESSION_MS = 60_000
"""How long a worker counts as alive without a call: long enough for a restart of the node."""
LOOK = 0.01
"""How often a worker that stops looks whether its work has ended, in seconds."""

Handler = Callable[[Any], Any]
workers: list[Worker] = []
"""Those that the decorators have made."""
_bidders = itertools.count(1)


class Worker:
    """A function that carries out work. Made by `synod.worker` and its relatives."""

    def __init__(
        self,
        queue: str | Source,
        handler: Handler,
        *,
        stage: str | None = None,
        concurrency: int = 1,
        lease_ms: int = 30_000,
        grace: float = 10.0,
        capabilities: Sequence[str] = (),
        name: str | None = None,
        client: Client | None = None,
        strict: bool = False,
        cancel_grace: float | None = None,
        restart_unread: bool = False,
        prompts: bool = False,
        _names: dict[str, Any] | None = None,
    ) -> None:
        if concurrency < 1:
            raise ValueError(f"concurrency takes a number from 1, not {concurrency}")
        if not callable(handler):
            raise TypeError(f"a worker needs a function, not {handler!r}")
        functools.update_wrapper(self, handler)
        self._source = queue if isinstance(queue, Source) else Tasks(queue) if stage is None else Jobs(queue, stage)
        if isinstance(self._source, Tasks):
            self._source.terms = Terms(cancel_grace, restart_unread, prompts)
        elif cancel_grace or restart_unread:
            raise TypeError("only tasks of a queue have steps; leave out `cancel_grace` and `restart_unread`")
        elif prompts:
            raise TypeError("only tasks of a queue have a transcript; leave out `prompts`")
        self.queue, self.handler = self._source.name, handler
        self.concurrency, self.lease_ms, self.grace = concurrency, lease_ms, grace
        self.capabilities, self.name, self._client = capabilities, name, client
        self._shapes = Shapes.of(handler, _names)
        self._handle: Queue[Any, Any] = Queue(self.queue, self._shapes.body, self._shapes.result, client=client)
        self._reset()

    def _reset(self) -> None:
        self._joining, self._stopped, self._ready = Cancellation(), threading.Event(), threading.Event()
        self._dispatcher: Dispatcher | None = None
        self._error: BaseException | None = None

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Call the function itself."""
        return self.handler(*args, **kwargs)

    def _tasks(self) -> Queue[Any, Any]:
        if not isinstance(self._source, Tasks):
            raise TypeError(f"only the worker of a queue takes tasks, and this one waits for {self._source}")
        return self._handle

    async def push(self, body: Any, **terms: Any) -> int:
        """Push a task for the workers of this queue, and return its number. See `synod.Queue`."""
        return await self._tasks().push(body, **terms)

    async def call(self, body: Any, **terms: Any) -> Any:
        """Push a task, and return its result, whichever worker carries it out."""
        return await self._tasks().call(body, **terms)

    def push_sync(self, body: Any, **terms: Any) -> int:
        """Like `push`, but blocks."""
        return self._tasks().push_sync(body, **terms)

    def call_sync(self, body: Any, **terms: Any) -> Any:
        """Like `call`, but blocks."""
        return self._tasks().call_sync(body, **terms)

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
        finally:
            if work.done():
                self._reset()

    def stop(self) -> None:
        """Claim nothing more. Running functions may end; called again, they get no more time."""
        if self._stopped.is_set():
            self.grace = 0.0
        self._stopped.set()
        self._joining.cancel()
        if dispatcher := self._dispatcher:
            dispatcher.stop()

    def _fail(self, error: BaseException) -> None:
        self._error = self._error or error
        if not self._stopped.is_set():
            self.stop()

    def _join(self, client: Client, stack: ExitStack) -> str:
        """Begin a session, and return the name of the agent."""

        def join(name: str | None) -> str:
            joined = stack.enter_context(client.join(name, capabilities=self.capabilities or None, ttl_ms=SESSION_MS))
            return (joined.agent_name or "").rpartition("@")[0]

        if self.name or client.agent_name:
            # Without a name, the node would make one up for an agent that is named like its token.
            name = (client.agent_name or "").partition("@")[0]
            is_bidder = isinstance(self._source, Market)
            if self.name or not (self.capabilities or is_bidder) or not is_principal(client, name):
                return join(self.name or name)
            if not self.capabilities:
                with ExitStack() as trial:
                    instance = bidder_instance(self.queue)
                    joined = trial.enter_context(client.join(name, instance=instance, ttl_ms=SESSION_MS))
                    if is_first_bidder(joined, instance):
                        stack.push(trial.pop_all())
                        return name
            log.warning(
                "this worker does not act as `%s`, whose other workers would share its %s; "
                "set `name` for the votes, account, budget and pause of that agent",
                name,
                "capabilities" if self.capabilities else "bids",
            )
        # Capabilities belong to the agent, so workers with other ones need another name.
        parts = [self.queue, getattr(self._source, "stage", ""), *sorted(self.capabilities), socket.gethostname()]
        own = re.sub(r"[^\w./-]+", "-", "-".join(filter(None, parts))).encode()[:100].decode(errors="ignore")
        if isinstance(self._source, Market):  # An agent has one bid, and any of its processes gets the award.
            own += f"-{os.getpid()}-{next(_bidders)}"
        with suppress(Refusal):
            return join(own)
        with suppress(Refusal):  # The name belongs to another token, or this one is limited to prefixes.
            me = client.space.me()
            return join(f"{me.prefixes[0] if me.prefixes else me.principal + '-'}{own}")
        return join(None)

    def _work(self, loop: asyncio.AbstractEventLoop | None = None) -> None:
        """Work until `stop` is called, and hand back what is still held after the grace period."""
        client, is_async = self._client or Client(), loop is not None or inspect.iscoroutinefunction(self.handler)
        with ExitStack() as stack:
            try:
                with self._joining:  # `stop` also ends the wait for a node that is away.
                    # By its name, without the session, the agent can go on after a pause that ended the session.
                    client = client.as_agent(name := self._join(client, stack))._with_own_key(None)
                    self._source.prepare(client)
            except CancelledError:
                return
            # The command line may use another space. Without handlers, Python prints only warnings.
            level = logging.INFO if log.hasHandlers() else logging.WARNING
            log.log(level, "%s waits for %s in space %s", name, self._source, client.space_name)
            # A node that is missing at the start is soon an error; one that goes away later is waited for.
            client = client.with_options(patience=WORKER_PATIENCE)
            client._follows_spans = False
            loop = loop or stack.enter_context(_own_loop())
            attempts = Attempts(self._source, self.handler, self._shapes, is_async=is_async)
            dispatcher = Dispatcher(client, self._source, attempts, (self.concurrency, self.lease_ms), loop, self._fail)
            self._dispatcher = dispatcher
            threading.Thread(target=dispatcher.watch.run, name="synod-watch", daemon=True).start()
            stack.callback(dispatcher.watch.end)
            stack.callback(dispatcher.presence.end)
            if isinstance(self._source, Tasks):
                self._source.process = dispatcher.presence.begin()
            stack.callback(attempts.close)
            if not self._stopped.is_set():
                loop.call_soon_threadsafe(dispatcher.claim)
            self._ready.set()
            self._stopped.wait()
            dispatcher.stop()
            self._wind_down(dispatcher, attempts)
            with suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(dispatcher.cancel)
        if self._error:
            raise self._error

    def _wind_down(self, dispatcher: Dispatcher, attempts: Attempts) -> None:
        held, since = dispatcher.watch.held, time.monotonic()
        if busy := list(held.copy()):
            log.warning("stopping: waiting up to %g s for %d %ss", self.grace, len(busy), busy[0]._kind)
        # A claim that was granted just now ends within moments, and its work has to be given back.
        while held or dispatcher.requests or attempts.lingering:
            if time.monotonic() >= since + max(self.grace, 0 if held else 1):
                break
            time.sleep(LOOK)
        running = [one for one in held.copy() if held.pop(one, None) is not None]
        for one in running:
            attempts.lose(one, f"the worker was stopped, and the {one._kind} is released")
        for one in running:
            try:
                release(self._source, one, one._client._leaving())
            except Fault as fault:
                log.warning("cannot release the %ss, whose leases end at their deadlines: %s", one._kind, fault)
                return
            except SynodError as error:
                log.warning("cannot release %s %s: %s", one._kind, one.id, error)


@contextmanager
def _own_loop() -> Iterator[asyncio.AbstractEventLoop]:
    """Run an event loop on a thread. It ends after the block, once its coroutines have."""
    over: Future[None] = Future()
    begun: Future[asyncio.AbstractEventLoop] = Future()

    async def main() -> None:
        begun.set_result(asyncio.get_running_loop())
        await asyncio.wrap_future(over)

    threading.Thread(target=lambda: asyncio.run(main()), name="synod-loop", daemon=True).start()
    try:
        yield begun.result()
    finally:
        over.set_result(None)


def run(*chosen: Worker, start_node: bool = False) -> None:
    """Run workers until the process gets SIGTERM or SIGINT. Without arguments: all workers of this program.

    All coroutines share one event loop, so they can share the clients of providers.
    With `start_node`, the node of this machine is started if it does not run. It keeps running afterwards.
    """
    chosen = chosen or tuple(workers)
    if not chosen:
        raise ValueError("there is no worker; decorate a function with @synod.worker(QUEUE)")
    if start_node:
        ensure_node()

    def stop(*_: object) -> None:
        for worker in chosen:
            worker.stop()

    errors: list[BaseException] = []

    def work(worker: Worker) -> None:
        try:
            worker._work(loop if inspect.iscoroutinefunction(worker.handler) else None)
        except BaseException as error:
            errors.append(error)
            stop()

    in_main = threading.current_thread() is threading.main_thread()
    before = {number: signal.signal(number, stop) for number in (signal.SIGTERM, signal.SIGINT) if in_main}
    threads = [threading.Thread(target=work, args=(worker,), daemon=True) for worker in chosen]
    try:
        with _own_loop() as loop:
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
