// One request to an outside agent, through the proxy of the environment. Redirects are not followed.
//
// A response is whole, or the agent counts as unavailable.

import { AgentError } from "../errors.js";
import { type Incoming, type Outgoing, proxyFor, through } from "./proxy.js";

/** The longest response, in bytes. */
const RESPONSE_MAX = 16 << 20;
/** How long one exchange may take. An agent may ignore `returnImmediately`. */
const TIMEOUT_MS = 300_000;

/** The agent cannot answer now. */
export class AwayError extends AgentError {}

async function direct(url: URL, request: Outgoing): Promise<Incoming> {
  const { status, headers, body } = await fetch(url, { ...request, redirect: "manual" });
  return { status, location: headers.get("location"), hasLength: headers.has("content-length"), body: body ?? [] };
}

/** Whether a body without a length ends before its JSON object does. */
function isUnfinished(status: number, text: string): boolean {
  if (!text) return status < 300 || status >= 500;
  const outside = text.replace(/\\./g, "").replace(/"[^"]*"?/g, "");
  return text.startsWith("{") && outside.split("{").length > outside.split("}").length;
}

async function read(url: URL, body: Incoming["body"]): Promise<string> {
  // It drops a byte order mark.
  const decoder = new TextDecoder();
  let [text, size] = ["", 0];
  for await (const piece of body) {
    if ((size += piece.length) > RESPONSE_MAX)
      throw new AgentError(
        `cannot call the agent: the response of ${url.href} is larger than ${RESPONSE_MAX >> 20} MiB; let it return large files as URLs`,
      );
    text += decoder.decode(piece, { stream: true });
  }
  return text.trimStart();
}

/** Posts a body, or gets without one. */
export async function exchange(
  url: URL,
  headers: Record<string, string>,
  sent?: string,
): Promise<Pick<Incoming, "status" | "location"> & { text: string }> {
  const request = { method: sent ? "POST" : "GET", headers, body: sent, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const proxy = proxyFor(url);
  try {
    const { status, location, hasLength, body } = await (proxy ? through(proxy, url, request) : direct(url, request));
    const text = await read(url, body);
    if (!hasLength && isUnfinished(status, text)) throw new Error("the response was cut off");
    return { status, location, text };
  } catch (error) {
    if (error instanceof AgentError) throw error;
    const { cause, message } = error as Error;
    throw new AwayError(`the agent is unavailable: ${url.href}: ${cause instanceof Error ? cause.message : message}`);
  }
}
