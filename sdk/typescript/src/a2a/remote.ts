// An outside agent of A2A 1.0 or 0.3: its card and its JSON-RPC.
//
// The agent's credentials go only to the origin that was configured, whatever its card says. Redirects are not followed.
// This module does not know the token of Synod.

import { AgentError } from "../errors.js";
import { type Trace, calling } from "../transport/trace.js";
import { parse, stringify } from "../values/json.js";
import { AwayError, exchange } from "./exchange.js";
import { type Fields, at, isObject, objects, old } from "./parts.js";

/** A message to the agent. */
export interface Message {
  parts: Fields[];
  messageId?: string;
  metadata?: Fields;
  taskId?: string | undefined;
  contextId?: string | undefined;
}

/** The agent has answered with an error. One about invalid parameters or a content type is fatal. */
export class RpcError extends AgentError {
  constructor(
    readonly code: number,
    text: unknown,
  ) {
    super(`the agent has answered with the error ${code}: ${String(text)}`, code === -32602 || code === -32005);
  }
}

function address(text: unknown): URL | undefined {
  return typeof text === "string" && /^https?:/i.test(text) && URL.canParse(text) ? new URL(text) : undefined;
}

function json(url: URL, status: number, text: string): unknown {
  try {
    return parse(text);
  } catch (error) {
    if (status >= 300 || !text.startsWith("{")) return undefined;
    throw new AgentError(
      `cannot call the agent: ${url.href} has answered with invalid JSON: ${(error as Error).message}; tell its operator`,
    );
  }
}

/** An outside agent. */
export class Remote {
  private readonly card: URL;
  private known?: { isNew: boolean; url: URL; tenant: unknown } | undefined;

  constructor(
    url: string,
    private readonly headers: Record<string, string>,
    private readonly metadata: Fields | undefined,
    private readonly trace: () => Trace,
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
    const given = Object.entries(isConfigured ? this.headers : {}).map(
      ([name, own]) => [name.toLowerCase(), own] as const,
    );
    // Baggage may name a customer.
    const trace = Object.entries(this.trace()).filter(([name]) => name !== "baggage");
    const headers = {
      ...Object.fromEntries(trace),
      ...Object.fromEntries(given),
      "a2a-version": version,
      "content-type": "application/json",
    };
    const { status, location, text } = await exchange(url, headers, body && stringify(body));
    const answer = json(url, status, text);
    const said = `${url.href} has answered ${status}`;
    if ([408, 429, 502, 503, 504].includes(status)) throw new AwayError(`the agent is unavailable: ${said}`);
    let advice = "check the address";
    if (status >= 300 && status < 400) advice = `redirects are not followed, so give the final address: ${location}`;
    else if (status === 401 || status === 403)
      advice = isConfigured ? "give a token that it accepts" : "call it at that origin to send credentials";
    else if (status === 407) advice = "put a user and a password into the address of the proxy";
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
  send(message: Message): Promise<unknown> {
    return calling(this.card.href, () => this.post(message));
  }

  private async post(message: Message): Promise<unknown> {
    const params = (await this.interface()).isNew
      ? { message: { ...message, role: "ROLE_USER" }, configuration: { returnImmediately: true } }
      : {
          message: { ...message, kind: "message", role: "user", parts: message.parts.map(old) },
          configuration: { blocking: false },
        };
    return this.call("SendMessage", "message/send", { ...params, metadata: this.metadata });
  }

  get(id: string): Promise<unknown> {
    return this.call("GetTask", "tasks/get", { id, historyLength: 0 });
  }

  cancel(id: string): Promise<unknown> {
    return this.call("CancelTask", "tasks/cancel", { id });
  }
}
