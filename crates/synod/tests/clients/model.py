"""A scripted model: each request of a client waits until a check answers it.

It speaks the streaming forms of Anthropic Messages, OpenAI Responses, OpenAI Chat and the Gemini API.
Requests that are no part of a conversation, such as those for titles, are answered at once.
"""

import itertools
import json
import queue
import re
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple

TOKENS_IN, TOKENS_OUT = 1000, 50
TOKENS = TOKENS_IN + TOKENS_OUT
Json = dict[str, Any]


class Call(NamedTuple):
    """The call of a tool; some tools take a text instead of arguments."""

    name: str
    args: Json | str


Answer = Call | str


def _anthropic(n: int, answer: Answer) -> list[Any]:
    block: Json
    if isinstance(answer, Call):
        block, stop = {"type": "tool_use", "id": f"toolu_{n}", "name": answer.name, "input": {}}, "tool_use"
        delta = {"type": "input_json_delta", "partial_json": json.dumps(answer.args)}
    else:
        block, delta, stop = {"type": "text", "text": ""}, {"type": "text_delta", "text": answer}, "end_turn"
    message = {"id": f"msg_{n}", "type": "message", "role": "assistant", "model": "claude-sonnet-4-5", "content": []}
    return [
        {"type": "message_start", "message": {**message, "usage": {"input_tokens": TOKENS_IN, "output_tokens": 1}}},
        {"type": "content_block_start", "index": 0, "content_block": block},
        {"type": "content_block_delta", "index": 0, "delta": delta},
        {"type": "content_block_stop", "index": 0},
        {"type": "message_delta", "delta": {"stop_reason": stop}, "usage": {"output_tokens": TOKENS_OUT}},
        {"type": "message_stop"},
    ]


def _responses(n: int, answer: Answer) -> list[Any]:
    item: Json = {"id": f"item_{n}", "status": "completed"}
    if isinstance(answer, str):
        content = [{"type": "output_text", "text": answer, "annotations": []}]
        item.update(type="message", role="assistant", content=content)
    elif isinstance(answer.args, str):
        item.update(type="custom_tool_call", call_id=f"call_{n}", name=answer.name, input=answer.args)
    else:
        space, _, name = answer.name.rpartition("/")
        item.update(type="function_call", call_id=f"call_{n}", name=name, arguments=json.dumps(answer.args))
        item.update({"namespace": space} if space else {})
    head = {"id": f"resp_{n}", "object": "response", "created_at": 1, "model": "mock", "output": []}
    usage = {"input_tokens": TOKENS_IN, "output_tokens": TOKENS_OUT, "total_tokens": TOKENS}
    return [
        {"type": "response.created", "response": head},
        {"type": "response.output_item.added", "output_index": 0, "item": item},
        {"type": "response.output_item.done", "output_index": 0, "item": item},
        {"type": "response.completed", "response": {**head, "status": "completed", "output": [item], "usage": usage}},
    ]


def _chat(n: int, answer: Answer) -> list[Any]:
    delta: Json = {"role": "assistant", "content": answer}
    if isinstance(answer, Call):
        function = {"name": answer.name, "arguments": json.dumps(answer.args)}
        delta.update(
            content=None, tool_calls=[{"index": 0, "id": f"call_{n}", "type": "function", "function": function}]
        )
    head = {"id": f"chat_{n}", "object": "chat.completion.chunk", "created": 1, "model": "mock"}
    usage = {"prompt_tokens": TOKENS_IN, "completion_tokens": TOKENS_OUT, "total_tokens": TOKENS}
    last = {"index": 0, "delta": {}, "finish_reason": "tool_calls" if isinstance(answer, Call) else "stop"}
    return [{**head, "choices": [{"index": 0, "delta": delta}]}, {**head, "choices": [last], "usage": usage}, "[DONE]"]


def _gemini(_: int, answer: Answer) -> list[Any]:
    part = {"functionCall": answer._asdict()} if isinstance(answer, Call) else {"text": answer}
    usage = {"promptTokenCount": TOKENS_IN, "candidatesTokenCount": TOKENS_OUT, "totalTokenCount": TOKENS}
    candidate = {"content": {"role": "model", "parts": [part]}, "finishReason": "STOP"}
    return [{"candidates": [candidate], "usageMetadata": usage}]


FORMS: dict[str, Callable[[int, Answer], list[Any]]] = {
    "/messages": _anthropic,
    "/responses": _responses,
    "/chat/completions": _chat,
    ":streamGenerateContent": _gemini,
}


def _texts(value: object) -> list[str]:
    if isinstance(value, dict):
        value = [inner for key, inner in value.items() if key not in ("type", "role") and not key.endswith("id")]
    if isinstance(value, list):
        return [text for inner in value for text in _texts(inner)]
    return [value] if isinstance(value, str) else []


class Request:
    """One request of a client."""

    def __init__(self, body: Json) -> None:
        items: list[Json] = body.get("messages") or body.get("input") or body.get("contents") or []
        roles = [item.get("role") or item.get("type", "") for item in items]
        own = [at for at, role in enumerate(roles) if role in ("assistant", "model") or role.endswith("_call")]
        self.is_first = not own
        self.whole = "\n".join(_texts(body))
        # What the model reads for the first time. Some clients give it JSON within JSON.
        news = "\n".join(_texts(items[own[-1] + 1 if own else 0 :]))
        self.news = re.sub(r'\\+"', '"', re.sub(r"\\+n", "\n", news))
        self.tools: list[Json] = body.get("tools", []) + [tool for item in items for tool in item.get("tools", [])]
        self.is_aside = not self.tools or "SUGGESTION MODE" in news or "format" in body.get("text", {})
        self.answers: queue.Queue[Answer] = queue.Queue()


class _Handler(BaseHTTPRequestHandler):
    server: "Model"

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers.get("content-length", 0))) or "{}")
        form = next((form for end, form in FORMS.items() if self.path.split("?")[0].endswith(end)), None)
        if not form:
            return self.send_error(404)
        answer = self.server.answer(Request(body))
        self.send_response(200)
        self.send_header("content-type", "text/event-stream")
        self.end_headers()
        for event in form(next(self.server.numbers), answer):
            name = f"event: {event['type']}\n" if "type" in event else ""
            self.wfile.write(f"{name}data: {event if event == '[DONE]' else json.dumps(event)}\n\n".encode())

    def log_message(self, format: str, *args: Any) -> None:
        pass


class Model(ThreadingHTTPServer):
    """The server. Requests go to `script` if that is set, and else wait in `requests`."""

    request_queue_size = 64

    def __init__(self, logs: Path) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url, self.numbers = f"http://127.0.0.1:{self.server_port}", itertools.count(1)
        self.requests: queue.Queue[Request] = queue.Queue()
        self.script: Callable[[Request], Answer] | None = None
        self.answered: list[Answer] = []
        self._last = logs / "last-request.txt"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def answer(self, request: Request) -> Answer:
        if request.is_aside:
            return "Title"
        self._last.write_text(request.whole)
        if self.script:
            request.answers.put(self.script(request))
        else:
            self.requests.put(request)
        self.answered.append(answer := request.answers.get())
        return answer

    def handle_error(self, request: object, client_address: object) -> None:
        """A client was killed."""
