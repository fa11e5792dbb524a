// An outside agent of A2A 1.0 or 0.3: its card, its JSON-RPC, and the content of its tasks.
//
// The agent's credentials go only to the origin that was configured, whatever its card says. Redirects are not followed.
// This module does not know the token of Synod.

import { AgentError } from "../errors.js";
import { base64 } from "../names.js";

type Fields = Record<string, unknown>;

/** The longest response, in bytes. */
const RESPONSE_MAX = 16 << 20;
/** How long one exchange may take. An agent may ignore `returnImmediately`. */
const TIMEOUT_MS = 300_000;
/** The members of a part in 1.0, and those of its `file` in 0.3. */
const FILE = Object.entries({ raw: "bytes", url: "uri", filename: "name", mediaType: "mimeType" });

/** A message to the agent. */
export interface Message {
  parts: Fields[];
  messageId?: string;
  metadata?: Fields;
  taskId?: string | undefined;
  contextId?: string | undefined;
}

/** What a step records about a remote task. */
export interface Outcome {
  /** In the words of 0.3, or `gone`. */
  state: string;
  task?: string;
  context?: string | null | undefined;
  /** The text of its status: a question or a reason. */
  text?: string;
  /** The id of its question, if the agent is a queue of Synod. */
  question?: unknown;
  result?: unknown;
  /** The run that saw it. */
  fence?: number;
}

/** The agent cannot answer now. */
export class AwayError extends AgentError {}

/** The agent has answered with an error. One about invalid parameters or a content type is fatal. */
export class RpcError extends AgentError {
  constructor(
    readonly code: number,
    text: unknown,
  ) {
    super(`the agent has answered with the error ${code}: ${String(text)}`, code === -32602 || code === -32005);
  }
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A nested member of what another program has sent. */
function at(value: unknown, ...names: string[]): unknown {
  return names.reduce((inner, name) => (isObject(inner) ? inner[name] : undefined), value);
}

function objects(value: unknown): Fields[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

function address(text: unknown): URL | undefined {
  return typeof text === "string" && /^https?:/i.test(text) && URL.canParse(text) ? new URL(text) : undefined;
}

async function json(response: Response): Promise<unknown> {
  let size = 0;
  const limit = new TransformStream<Uint8Array, Uint8Array>({
    transform: (piece, to) => ((size += piece.length) > RESPONSE_MAX ? to.terminate() : to.enqueue(piece)),
  });
  const text = await new Response(response.body?.pipeThrough(limit)).text();
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** An outside agent. */
export class Remote {
  private readonly card: URL;
  private known?: { isNew: boolean; url: URL; tenant: unknown } | undefined;

  constructor(
    url: string,
    private readonly headers: Record<string, string>,
  ) {
    const given = address(url);
    if (!given)
      throw new AgentError(`\`${url}\` is no address of an agent; give one such as https://agent.example/`, true);
    this.card = given.pathname.endsWith(".json")
      ? given
      : new URL(`${url.replace(/\/+$/, "")}/.well-known/agent-card.json`);
  }

  private async exchange(url: URL, version: string, body?: Fields): Promise<Fields> {
    const isConfigured = url.origin === this.card.origin;
    const headers = { ...(isConfigured && this.headers), "a2a-version": version, "content-type": "application/json" };
    const sent = fetch(url, {
      headers,
      redirect: "manual",
      signal: AbortSignal.timeout(TIMEOUT_MS),
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    const [{ status, headers: heard }, answer] = await sent
      .then(async (response) => [response, await json(response)] as const)
      .catch((error: Error) => {
        throw new AwayError(
          `the agent is unavailable: ${url.href}: ${(error.cause instanceof Error ? error.cause : error).message}`,
        );
      });
    const said = `${url.href} has answered ${status}`;
    if ([408, 429, 502, 503, 504].includes(status)) throw new AwayError(`the agent is unavailable: ${said}`);
    let advice = "check the address";
    if (status >= 300 && status < 400)
      advice = `redirects are not followed, so give the final address: ${heard.get("location")}`;
    else if (status === 401 || status === 403)
      advice = isConfigured ? "give a token that it accepts" : "call it at that origin to send credentials";
    else if (isObject(answer) && (status < 300 || typeof at(answer, "error", "code") === "number")) return answer;
    throw new AgentError(`cannot call the agent: ${said}; ${advice}`);
  }

  /** The interface of the card, in the newest version that both sides have. */
  private async interface(): Promise<NonNullable<Remote["known"]>> {
    if (this.known) return this.known;
    const card = await this.exchange(this.card, "1.0");
    const found = [...objects(card.supportedInterfaces), ...objects(card.additionalInterfaces), card].flatMap(
      (offer) => {
        const url =
          (offer.protocolBinding ?? offer.transport ?? offer.preferredTransport ?? "JSONRPC") === "JSONRPC" &&
          address(offer.url);
        return url
          ? [{ isNew: String(offer.protocolVersion).startsWith("1."), url, tenant: offer.tenant || undefined }]
          : [];
      },
    );
    this.known = found.find(({ isNew }) => isNew) ?? found[0];
    if (!this.known) throw new AgentError(`${this.card.href} offers no JSON-RPC; ask its operator to turn that on`);
    return this.known;
  }

  private async call(method: string, oldMethod: string, params: Fields): Promise<unknown> {
    const { isNew, url, tenant } = await this.interface();
    const { result, error } = await this.exchange(url, isNew ? "1.0" : "0.3", {
      jsonrpc: "2.0",
      id: 1,
      method: isNew ? method : oldMethod,
      params: { ...params, tenant },
    });
    if (isObject(error) && typeof error.code === "number") throw new RpcError(error.code, error.message);
    return result;
  }

  /** Sends a message, and does not wait for its task. */
  async send(message: Message): Promise<unknown> {
    const params = (await this.interface()).isNew
      ? { message: { ...message, role: "ROLE_USER" }, configuration: { returnImmediately: true } }
      : {
          message: { ...message, kind: "message", role: "user", parts: message.parts.map(old) },
          configuration: { blocking: false },
        };
    return this.call("SendMessage", "message/send", params);
  }

  get(id: string): Promise<unknown> {
    return this.call("GetTask", "tasks/get", { id, historyLength: 0 });
  }

  cancel(id: string): Promise<unknown> {
    return this.call("CancelTask", "tasks/cancel", { id });
  }
}

function old(part: Fields): Fields {
  const { text, data, metadata } = part;
  if (data !== undefined) return { kind: "data", data: isObject(data) ? data : { value: data }, metadata };
  return text === undefined
    ? { kind: "file", file: Object.fromEntries(FILE.map(([name, old]) => [old, part[name]])), metadata }
    : { kind: "text", text, metadata };
}

/** The parts of a message or an artifact in the shape of 1.0. */
function partsIn(holder: unknown): Fields[] {
  return objects(at(holder, "parts")).map((part) => {
    const members = [...Object.entries(part), ...FILE.map(([name, old]) => [name, at(part, "file", old)] as const)];
    return Object.fromEntries(members.filter(([name, value]) => name !== "kind" && name !== "file" && value != null));
  });
}

/** The parts for a text, bytes, `{ parts }` or other data. */
export function partsOf(value: unknown): Fields[] {
  if (value == null || typeof value === "string") return [{ text: value ?? "" }];
  if (value instanceof Uint8Array) return [{ raw: base64(value) }];
  const parts = partsIn(value);
  return parts.length && parts.every((part) => ["text", "raw", "url", "data"].some((name) => name in part))
    ? parts
    : [{ data: value }];
}

/** A body that is a text, or the text parts of a message, one on each line. */
export function textOf(body: unknown): string {
  return typeof body === "string"
    ? body
    : objects(at(body, "parts"))
        .flatMap(({ text }) => (typeof text === "string" ? [text] : []))
        .join("\n");
}

function valueOf(parts: Fields[], between: string): unknown {
  if (parts.every(({ text }) => typeof text === "string"))
    return parts.length ? parts.map(({ text }) => text).join(between) : null;
  return (parts.length === 1 ? parts[0]!.data : undefined) ?? { parts };
}

/** Reads a task, or a message in its place. */
export function outcomeOf(result: unknown): Outcome {
  const task = at(result, "task") ?? at(result, "message") ?? result;
  if (at(task, "parts")) return { state: "completed", result: valueOf(partsIn(task), "") };
  const [id, context, name, said] = [
    at(task, "id"),
    at(task, "contextId"),
    at(task, "status", "state"),
    at(task, "status", "message"),
  ];
  if (typeof id !== "string" || typeof name !== "string")
    throw new AgentError("cannot call the agent: its response is neither a task nor a message");
  const state = name.replace("TASK_STATE_", "").toLowerCase().replaceAll("_", "-");
  const artifacts = objects(at(task, "artifacts"));
  // The texts of one artifact are its chunks.
  const whole = (artifacts.length ? artifacts : [said])
    .map(partsIn)
    .flatMap((parts) => (typeof valueOf(parts, "") === "string" ? [{ text: valueOf(parts, "") }] : parts));
  return {
    state,
    task: id,
    context: typeof context === "string" ? context : undefined,
    text: textOf(said),
    question: at(at(said, "metadata"), "questionId"),
    result: state === "completed" ? valueOf(whole, "\n") : undefined,
  };
}
