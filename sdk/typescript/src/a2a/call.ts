// Calls an outside agent of A2A as durable steps.
//
//   step "a2a send" ─▶ step "a2a wait" ─┬─ completed ─▶ the result
//        ▲                              ├─ input required ─▶ ask our caller ─┐
//        │                              ├─ the agent has lost the task ──────┤
//        │                              └─ failed, rejected ─▶ an error; the next attempt ─┐
//        └───────────────────────────────────────────────────────────────────┴─────────────┘
//
// The first step records the remote task, so the next holder attaches to it. `synod a2a call` records the same.

import { AgentError } from "../errors.js";
import type { Payload } from "../handle.js";
import { hex } from "../values/blake3.js";
import { decoded } from "../values/json.js";
import type { Task } from "../worker/task.js";
import { AwayError } from "./exchange.js";
import { QUESTION_MAX, type Outcome, outcomeOf, partsOf } from "./parts.js";
import { type Message, Remote, RpcError } from "./remote.js";

/** The pauses between two looks at a remote task. */
const PAUSE_MIN_MS = 50;
const PAUSE_MAX_MS = 2_000;
/** The pause between two looks at our own task. */
const WATCH_MS = 200;
/** How many looks in a row may find the agent unavailable. */
const MISSES_MAX = 30;
const RUNNING = ["submitted", "working", "unspecified", "unknown"];
const NOT_FOUND = -32001;
const NOT_WAITING = [NOT_FOUND, -32004, -32602];
/** After these errors, an agent has begun no work. */
const REFUSALS = [...NOT_WAITING, -32600];

/** Options of a call of an outside agent. */
export interface AgentOptions {
  /** The agent's bearer token. Like `headers`, it is sent only to the origin of the address. */
  token?: string | undefined;
  /** Other credentials. */
  headers?: Record<string, string> | undefined;
  /** The beginning of the names of its steps. Parallel calls need different ones. Default: `a2a`. */
  name?: string | undefined;
  /** The `contextId`; `""` for none. By default, all tasks of a `conversation` share one for each `name`. */
  context?: string | undefined;
  /** The `metadata` of the request. */
  metadata?: Record<string, Payload> | undefined;
}

/** @internal */
export async function callAgent(
  task: Task<unknown>,
  url: string,
  content: Payload,
  { token, headers, name = "a2a", context, metadata }: AgentOptions,
): Promise<Payload> {
  const credentials = { ...(token && { authorization: `Bearer ${token}` }), ...headers };
  const remote = new Remote(url, credentials, metadata, () => task.client.trace);
  const watch = new Watch(task, remote);
  const first = { parts: partsOf(decoded(content)), contextId: context };
  return converse(task, remote, first, name, watch).finally(() => watch.end());
}

/** Cancels the remote task if ours is cancelled; otherwise the next holder attaches to it. The steps of a halted run never settle, so it looks for itself. */
class Watch {
  private open: string | undefined;
  private timer: ReturnType<typeof setInterval> | undefined;

  constructor(
    private readonly task: Task<unknown>,
    private readonly remote: Remote,
  ) {}

  note(outcome: Outcome): Outcome {
    clearInterval(this.timer);
    this.open = RUNNING.includes(outcome.state) ? outcome.task : undefined;
    if (this.open) this.timer = setInterval(() => (this.task.lost || this.task.isHalted) && this.end(), WATCH_MS);
    return outcome;
  }

  end(): void {
    const { open, task, remote } = this;
    this.note({ state: "gone" });
    if (open)
      void task.holder.queue
        .show(task.id)
        .then(({ state }) => state === "cancelled" && remote.cancel(open))
        .catch(() => undefined);
  }
}

async function converse(
  task: Task<unknown>,
  remote: Remote,
  first: Message,
  name: string,
  watch: Watch,
): Promise<Payload> {
  // Our task may be cancelled before an outcome is recorded.
  const seen = async (outcome: Promise<Outcome>): Promise<Outcome> =>
    watch.note({ ...(await outcome), fence: task.fence });
  const post = (message: Message): Promise<Outcome> =>
    message.taskId === undefined ? begin(task, remote, message, name) : send(remote, message);
  for (let message = first, hasLost = false; ;) {
    const sent = message;
    const begun = watch.note(await task.step(`${name} send`, ({ key }) => seen(post({ ...sent, messageId: key }))));
    const outcome = RUNNING.includes(begun.state)
      ? await task.step(`${name} wait`, () => seen(wait(task, remote, begun.task!)))
      : begun;
    const { state, text } = watch.note(outcome);
    message = first;
    if (state === "completed") return outcome.result ?? null;
    if (state === "input-required") {
      const bytes = new TextEncoder().encode(text || "The agent needs more input.").subarray(0, QUESTION_MAX);
      const question = new TextDecoder().decode(bytes, { stream: true });
      const answer: unknown = await task.ask(question, outcome.options ?? [], {
        to: "caller",
        details: outcome.details ?? undefined,
      });
      message = { parts: partsOf(answer), taskId: outcome.task, contextId: outcome.context ?? undefined };
      if (outcome.question) message.metadata = { questionId: outcome.question };
    } else if (outcome.fence !== task.fence)
      continue; // An earlier attempt has failed with it.
    else if (state === "gone" && !hasLost) hasLost = true;
    else
      throw new AgentError(
        `the task of the agent is ${state}${text ? `: ${text}` : ""}`,
        state === "rejected" || state === "auth-required",
      );
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

/** The remote context for the conversation of a task. All SDKs and the command derive the same. */
async function contextOf({ holder, conversation }: Task<unknown>, name: string): Promise<string> {
  const text = new TextEncoder().encode(`${holder.spaceName}\n${conversation}\n${name}`);
  const id = new Uint8Array(await crypto.subtle.digest("SHA-256", text), 0, 16);
  [id[6], id[8]] = [(id[6]! & 0x0f) | 0x40, (id[8]! & 0x3f) | 0x80];
  return hex(id).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** Sends a first message. An agent may accept only the contexts that it has made. */
async function begin(task: Task<unknown>, remote: Remote, message: Message, name: string): Promise<Outcome> {
  if (message.contextId == null && task.conversation) {
    try {
      return await send(remote, { ...message, contextId: await contextOf(task, name) });
    } catch (error) {
      if (!(error instanceof RpcError && REFUSALS.includes(error.code))) throw error;
      task.holder.logger.warn(`task ${task.id}: ${error.message}; sending the message again without a context`);
    }
  }
  return send(remote, { ...message, contextId: message.contextId || undefined });
}

async function send(remote: Remote, message: Message): Promise<Outcome> {
  const { taskId } = message;
  const first = await remote.send(message).then(outcomeOf, async (error: unknown) => {
    if (taskId === undefined || !(error instanceof RpcError && NOT_WAITING.includes(error.code))) throw error;
    // An earlier attempt has sent the answer, or the task has ended without it.
    const outcome = await look(remote, taskId);
    if (outcome.state === "input-required") throw error;
    return outcome;
  });
  // The status in the response may still be that of the question.
  let outcome = first;
  for (
    let pause = PAUSE_MIN_MS;
    taskId && outcome.state === "input-required" && outcome.text === first.text && pause < PAUSE_MAX_MS;
    pause *= 2
  ) {
    await sleep(pause);
    outcome = await look(remote, taskId).catch(() => first);
  }
  return outcome;
}

function look(remote: Remote, id: string): Promise<Outcome> {
  return remote
    .get(id)
    .then(outcomeOf, (error: Error) =>
      error instanceof RpcError && error.code === NOT_FOUND ? { state: "gone" } : Promise.reject(error),
    );
}

async function wait(task: Task<unknown>, remote: Remote, id: string): Promise<Outcome> {
  for (let pause = PAUSE_MIN_MS, misses = 0; !task.lost; pause = Math.min(pause * 1.5, PAUSE_MAX_MS)) {
    try {
      const outcome = await look(remote, id);
      if (!RUNNING.includes(outcome.state)) return outcome;
      misses = 0;
    } catch (error) {
      if (!(error instanceof AwayError) || ++misses > MISSES_MAX) throw error;
    }
    await sleep(pause);
  }
  throw task.lost;
}
