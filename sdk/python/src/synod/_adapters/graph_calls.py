"""Makes steps of the calls of chat models and tools in a running graph.

A node can reach its model or tool in any way, and LangChain has no interface that replaces the result of both.
So the public methods of `BaseChatModel` and `BaseTool` are wrapped on import. Outside of `recording` they only pass on.

A resumed graph skips the nodes that have ended, so a step cannot be found by its position in the run.
Its name has a digest of its node's execution and of its input.
"""

from __future__ import annotations

import asyncio
import base64
import functools
import inspect
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.exceptions import OutputParserException
from langchain_core.language_models import BaseChatModel
from langchain_core.outputs import ChatGeneration, LLMResult
from langchain_core.runnables.config import ContextThreadPoolExecutor, ensure_config
from langchain_core.tools import BaseTool
from langchain_core.tracers.context import register_configure_hook
from langgraph.errors import GraphBubbleUp
from langgraph.types import interrupt

from .._errors import StreamError
from .._replay import effects, nodes, results
from .._replay.calls import CONTROL
from .._replay.records import RUN
from .._replay.run import Run
from .._replay.steps import NAME_MAX, Call, Key, Scope, StepError, shortened
from .._replay.threads import awaited_by
from .._replay.turns import LATE, LATEST, lasts
from .._worker.task import Task
from . import adapt as _adapt
from . import graph_answers, graph_messages, graph_nodes, graph_retries, metering, versions
from .subgraphs import enclosing

COUNTERS = ("interrupt_counter", "subgraph_counter", "call_counter")
"""With these LangGraph numbers the interrupts, subgraphs and tasks of a node."""
ENDINGS = ("finish_reason", "stop_reason")
"""A whole reply of OpenAI or Anthropic has one of these, or a `status`."""
CUT = ("length", "max_tokens", "incomplete")
QUIET = {"nostream", "lc_internal_call"}
"""The tag and the metadata of calls whose text is not for the user."""
BLOCKING = "a node that is `async def` calls a model or a tool with `invoke`, which is not recorded; await `ainvoke`"
CHANGED = (
    "a node calls the {} again, with other arguments or another id; "
    "take the time from `task.now`, and make its arguments and its id in a step or in an earlier node"
)

Arguments = dict[str, Any]


class _Graph(BaseCallbackHandler):  # type: ignore[misc]
    """A running graph. As a callback of all its models, it counts their tokens."""

    run_inline = True

    def __init__(self, serde: Any) -> None:
        self.loop, self.serde, self.agent = asyncio.get_running_loop(), serde, _adapt.current_agent()
        self.numbers = _adapt.Numbers()
        """Its own, because a node runs again after an interrupt."""
        self.tools: dict[tuple[Scope, str], graph_retries.Tool] = {}
        self._streams: set[object] = set()
        self._quiet: set[object] = set()

    def on_chat_model_start(self, *_: Any, run_id: object, tags: Any = None, metadata: Any = None, **__: Any) -> None:
        if QUIET & {*(tags or ()), *(metadata or ())}:
            self._quiet.add(run_id)

    def on_chain_error(self, error: BaseException, **_: Any) -> None:
        """LangGraph now cancels the other nodes. Their running calls must end and record."""
        if isinstance(error, Exception) and not isinstance(error, GraphBubbleUp) and (task := _adapt.running_task()):
            task._run.troubles.add(task._run.scope)

    def on_llm_new_token(self, token: Any, *, run_id: object, chunk: Any = None, **_: Any) -> None:
        self._streams.add(run_id)
        if run_id not in self._quiet:
            _adapt.emit(str(chunk.text if chunk else token))

    def on_llm_end(self, response: Any, *, run_id: object, **_: Any) -> None:
        for choices in response.generations:
            if choices and run_id not in self._streams and run_id not in self._quiet:
                _adapt.emit(str(choices[0].text))
            # Each choice repeats the usage of its request.
            if usage := getattr(getattr(choices[0], "message", None), "usage_metadata", None) if choices else None:
                model, made = choices[0].message.response_metadata.get("model_name"), usage["output_tokens"]
                metering.count(model, max(usage["total_tokens"] - made, 0), made)

    def tool(self, run: Run, name: str) -> graph_retries.Tool:
        """Return the tries of the next call with this name."""
        name = shortened(name, NAME_MAX)
        run.records.claim(key := Key(run.scope.path, "step", name, self.numbers.next(run.scope, name)))
        own = _adapt.digest(key.path)
        return self.tools.setdefault((run.scope, own), graph_retries.Tool(run, own))

    def is_this_thread(self) -> bool:
        try:
            return asyncio.get_running_loop() is self.loop
        except RuntimeError:
            return False


_graph: ContextVar[_Graph | None] = ContextVar("synod_graph", default=None)
_drawn: ContextVar[tuple[tuple[object, Counter[str]], ...]] = ContextVar("synod_graph_drawn", default=())
"""For the running step and those around it: the counters of its node, and how many numbers it has drawn from each."""


def is_in_graph() -> bool:
    """Whether a node of a durable graph is running."""
    return _graph.get() is not None


@contextmanager
def recording(task: Task[Any], serde: Any, thread: Any) -> Iterator[graph_nodes.Graph]:
    """Record the calls of a thread in a block, with a serializer of LangGraph."""
    own = graph_nodes.Graph(task._run, thread)
    tokens = (
        _graph.set(_Graph(serde)),
        nodes.locate.set(lambda: own.node(ensure_config())),
        graph_nodes.running.set(own),
    )
    try:
        yield own
    finally:
        _graph.reset(tokens[0])
        nodes.locate.reset(tokens[1])
        graph_nodes.running.reset(tokens[2])


@dataclass
class _Kind:
    """How the calls of a method are named and stored."""

    describe: Callable[[Any, Arguments], tuple[str, Any]]
    """Returns the words for the name of a step, and what tells it from the other calls of its node."""
    pack: Callable[[Any], Any] = lambda result: result
    unpack: Callable[[Any], Any] = lambda stored: stored


class _Counted:
    """A counter of a node. A replay must draw the same numbers, or the next tool would get the answer of this one."""

    def __init__(self, owner: object, name: str, draw: Callable[[], int]) -> None:
        self.owner, self.name, self.draw, self.count = owner, name, draw, 0

    def __call__(self) -> int:
        self.count += 1
        for owner, drawn in _drawn.get():
            if owner is self.owner:
                drawn[self.name] += 1
        return self.draw()


async def _step(graph: _Graph, kind: _Kind, called: Any, arguments: Arguments, call: Callable[[], Any]) -> Any:
    config = ensure_config()
    node, counters = config["metadata"], config["configurable"].get("__pregel_scratchpad")
    # The metadata of a chain or a middleware replaces that of its node.
    execution = node.get("langgraph_checkpoint_ns") or config["configurable"].get("checkpoint_ns")
    execution = config["configurable"].get(graph_nodes.APART, execution)
    if config["configurable"].get("checkpoint_ns") and not counters:
        raise versions.refusal("langgraph", "`__pregel_scratchpad` is missing")
    for counter in COUNTERS if counters else ():
        if not isinstance(draw := versions.member("langgraph", counters, counter), _Counted):
            object.__setattr__(counters, counter, _Counted(counters, counter, draw))
    what, given = kind.describe(called, arguments)
    place = _adapt.digest(_adapt.text_of([execution, given]))
    drawn: Counter[str] = Counter()
    fresh: list[Any] = []

    async def stored() -> list[Any]:
        tokens = _drawn.set((*_drawn.get(), (counters, drawn))), graph_messages.outer_node.set(node)
        try:
            async with enclosing():
                fresh[:] = [await call()]
                result = kind.pack(fresh[0])
        finally:
            _drawn.reset(tokens[0])
            graph_messages.outer_node.reset(tokens[1])
        try:
            how, data = graph.serde.dumps_typed(result)
        except TypeError as error:
            raise StepError(f"cannot store the result of {what}: {error}") from None
        return [how, base64.b64encode(data).decode(), dict(drawn)]

    name = f"{node.get('langgraph_node', 'graph')} {what} {place}"
    task, told = _adapt.required_task("synod.langgraph.run"), (called, arguments, node, lambda: fresh[0])
    if graph.agent:  # The first checkpoint has that mark, and a call needs that of its node.
        graph.agent.mark = None
    if what == "model":
        outcome = await _adapt.model_step(task, name, stored, graph_messages.model_call(*told), graph.numbers)
    else:
        is_of_model = bool(arguments.get("tool_call_id"))
        is_reaction = graph.tool(task._run, name).follows_trouble and not is_of_model
        if is_reaction or not _adapt.cancel_of(task):  # Otherwise it gets the cancel, which leaves no record.
            await _check_new(task._run, name, what, has_id=is_of_model)
        # Middleware repeats a call with an id, while other tools of its node may ask.
        asked = counters.interrupt_counter.count if counters and not is_of_model else 0
        while not await (tool := graph.tool(task._run, name)).begin(asked):
            graph.numbers.take(task._run.scope, shortened(name, NAME_MAX))
        with tool.trying(is_of_model=is_of_model):
            told_call = graph_messages.tool_call(*told)
            outcome = await _adapt.tool_step(task, name, stored, told_call, graph.numbers, is_reaction=is_reaction)
    how, data, recorded = outcome
    for counter in (Counter(recorded) - drawn).elements():
        if counter == "interrupt_counter":
            interrupt(graph_answers.REPLAYED)  # It also keeps the answer for the next run of the node.
        else:
            getattr(counters, counter)()
    return kind.unpack(graph.serde.loads_typed((how, base64.b64decode(data))))


async def _check_new(run: Run, name: str, what: str, *, has_id: bool) -> None:
    """Report a new call of a tool, if its node leaves out an earlier one. Other branches may yet ask for it."""
    key, start = Key(run.scope.path, "step", shortened(name, NAME_MAX), 1), name.rpartition(" ")[0] + " "
    if not (node := nodes.node_of()) or key in run.records.by_key or key in run.records.keyed:
        return

    def is_changed() -> bool:
        own = (one for key, one in run.records.all_unclaimed(run.scope.path) if key.name.startswith(start))
        return any(one.get("digest") == f"{RUN}node {node}" and one["state"] == "done" for one in own)

    async def stays(find: Callable[[], Any], seconds: float) -> Any:
        if not find():
            return None
        with run.busy():
            return await _adapt.on_thread(lambda: lasts(find, seconds) and find())

    text, effect = CHANGED.format(what), functools.partial(effects.left_out, run, node, start)
    # Without an id, other arguments may be the next item of a list from which the program drops what is paid.
    if has_id and (record := await stays(effect, LATEST)):
        again = results.advice(run.task.id, record)
        run.abort(StepError(f"{text}; the earlier call may have had its effect; to make the new one anyway, {again}"))
    elif await stays(lambda: is_changed() or effect(), LATE):
        run.stop(text)
    elif run.is_checked and (record := await stays(lambda: run.replay.expected_of(run.scope.path, node), LATE)):
        run.report_skipped(Call(key, run.scope, 0), record)
    else:
        return
    run.check()


def _tool(tool: Any, arguments: Arguments) -> tuple[str, Any]:
    return f"tool {tool.name}", arguments.get("tool_call_id") or arguments["tool_input"]


def _model(model: Any, arguments: Arguments) -> tuple[str, Any]:
    said = [[(message.type, message.content) for message in prompt] for prompt in graph_messages.prompts_of(arguments)]
    which, options = graph_messages.name_of(model), arguments.get("kwargs", {})
    return "model", ["messages" in arguments, type(model).__name__, which, options, said]


def _whole(messages: list[Any]) -> list[Any]:
    """Return the chunks of a stream, or one message, unless its provider has not ended it."""
    about = {name: value for one in messages for name, value in one.response_metadata.items() if value}
    is_streamed = about.get("model_provider") in ("openai", "anthropic") and "token_usage" not in about
    if is_streamed and about.get("status", "in_progress") == "in_progress" and not about.keys() & ENDINGS:
        raise StreamError
    # From a stream, LangChain completes the arguments that were cut off.
    if (
        is_streamed
        and any(about.get(name) in CUT for name in (*ENDINGS, "status"))
        and any(one.tool_calls for one in messages)
    ):
        raise OutputParserException("the model has reached its limit of tokens inside of a tool call; raise the limit")
    return messages


def _streaming(model: Any) -> Any:
    """Return a model that streams and still reports its tokens, if the run emits."""
    if not isinstance(model, BaseChatModel) or not _adapt.emits():
        return model
    unset = ["streaming"] * ("streaming" not in model.model_fields_set)
    unset += ["stream_usage"] * (getattr(model, "stream_usage", True) is None)
    return model.model_copy(update=dict.fromkeys(unset, True))


def _pack(result: Any) -> Any:
    for row in result.generations:
        _whole([one.message for one in row])
    return [[[[one.message, one.generation_info] for one in row] for row in result.generations], result.llm_output]


def _unpack(stored: Any) -> Any:
    rows = [[ChatGeneration(message=message, generation_info=info) for message, info in row] for row in stored[0]]
    return LLMResult(generations=rows, llm_output=stored[1])


def _wrap(owner: Any, name: str, kind: _Kind) -> None:
    """Wrap a method. A stream is read to its end in the step, and passed on then."""
    method = getattr(owner, name)
    signature = inspect.signature(method)

    def recorder() -> _Graph | None:
        graph = _graph.get()
        return graph if graph and _adapt.recording_task() else None

    def blocks_loop(graph: _Graph) -> bool:
        """A step needs the event loop, so a call that blocks the loop cannot be one."""
        if (blocks := graph.is_this_thread() or awaited_by.loop is graph.loop) and (task := _adapt.running_task()):
            task._run.stop(BLOCKING)
            task._run.check()
        return blocks

    def step(graph: _Graph, args: Any, named: Any, call: Callable[[], Awaitable[Any]]) -> Any:
        arguments = signature.bind(*args, **named).arguments
        return _step(graph, kind, arguments["self"], arguments, call)

    async def awaited(*args: Any, **named: Any) -> Any:
        if not (graph := recorder()) or (awaited_by.loop and blocks_loop(graph)):
            return await method(*args, **named)
        call = functools.partial(method, _streaming(args[0]), *args[1:], **named)
        if graph.is_this_thread():
            return await step(graph, args, named, call)
        # A node that blocks has started an event loop of its own.
        loop = asyncio.get_running_loop()
        there = step(graph, args, named, lambda: asyncio.wrap_future(asyncio.run_coroutine_threadsafe(call(), loop)))
        return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(there, graph.loop))

    def blocking(*args: Any, **named: Any) -> Any:
        if not (graph := recorder()) or blocks_loop(graph):
            return method(*args, **named)
        call = functools.partial(method, _streaming(args[0]), *args[1:], **named)
        whole = (lambda: list(call())) if name == "stream" else call
        recorded = step(graph, args, named, lambda: _adapt.on_thread(whole))
        result = asyncio.run_coroutine_threadsafe(recorded, graph.loop).result()
        return (chunk for chunk in result) if name == "stream" else result

    def streamed(*args: Any, **named: Any) -> Any:
        graph = recorder()
        return chunks(graph, args, named) if graph and graph.is_this_thread() else method(*args, **named)

    async def chunks(graph: _Graph, args: Any, named: Any) -> AsyncIterator[Any]:
        async def whole() -> list[Any]:
            return [chunk async for chunk in method(*args, **named)]

        for chunk in await step(graph, args, named, whole):
            yield chunk

    wrapper = streamed if name == "astream" else awaited if inspect.iscoroutinefunction(method) else blocking
    setattr(owner, name, functools.wraps(method)(wrapper))


def _submit(self: Any, function: Any, *args: Any, **named: Any) -> Any:
    """LangChain uses these pools only in calls that block, such as `invoke` and `batch`."""
    loop = awaited_by.loop or (graph.loop if (graph := _graph.get()) and graph.is_this_thread() else None)

    def marked(*args: Any, **named: Any) -> Any:
        awaited_by.loop = loop
        try:
            return function(*args, **named)
        finally:
            awaited_by.loop = None

    return _plain_submit(self, marked if loop else function, *args, **named)


_plain_submit = ContextThreadPoolExecutor.submit
ContextThreadPoolExecutor.submit = functools.wraps(_plain_submit)(_submit)
CONTROL.append(GraphBubbleUp)
register_configure_hook(_graph, inheritable=True)
_wrap(BaseChatModel, "generate", _Kind(_model, _pack, _unpack))
_wrap(BaseChatModel, "agenerate", _Kind(_model, _pack, _unpack))
_wrap(BaseChatModel, "stream", _Kind(_model, _whole))
_wrap(BaseChatModel, "astream", _Kind(_model, _whole))
_wrap(BaseTool, "run", _Kind(_tool))
_wrap(BaseTool, "arun", _Kind(_tool))
