// The W3C trace context of requests, and spans of OpenTelemetry if the program has set it up.
//
//   send QUEUE ─▶ process QUEUE ─┬─ step NAME ─▶ SendMessage
//                                └─ send QUEUE ─▶ …
//
// Without OpenTelemetry, the trace context of a task is passed on as it is.
// All copies of `@opentelemetry/api` 1.x meet in one global. Reading it needs no import, which bundlers would have to resolve.

import { Rejected } from "../values/reason.js";
import type { Held } from "../worker/held.js";
import { type Baggage, TraceState, readBaggage, writeBaggage } from "./baggage.js";

const API = Symbol.for("opentelemetry.js.api.1");
const SPAN = Symbol.for("OpenTelemetry Context Key SPAN");
const BAGGAGE = Symbol.for("OpenTelemetry Baggage Key");
const [INTERNAL, CLIENT, PRODUCER, CONSUMER] = [0, 2, 3, 4];
const ERROR = 2;
const PARENT = /^[\da-f]{2}-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})/;

/** The requests that can push tasks. Only they need more than `traceparent`. */
export const PUSHES = new Set(["queue/push", "queue/push_all", "txn", "first"]);

/** A trace context, as its headers. */
export type Trace = Record<string, string>;

/** What a command says about the tasks that it pushes. */
interface Pushing {
  queue?: string;
  tasks?: unknown[];
  commands?: Record<string, Pushing>[];
}

interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  traceState?: TraceState | undefined;
  isRemote?: boolean;
}

interface Span {
  spanContext(): SpanContext;
  setAttributes(attributes: object): unknown;
  setStatus(status: { code: number; message: string }): unknown;
  recordException(error: Error | string): void;
  end(): void;
}

interface Context {
  getValue(key: symbol): unknown;
  setValue(key: symbol, value: unknown): Context;
  deleteValue(key: symbol): Context;
}

interface Api {
  context?: { active(): Context; with<T>(context: Context, run: () => T): T };
  trace?: { getTracer(name: string): { startSpan(name: string, options: object, parent?: Context): Span } };
}

const api = (): Api | undefined => (globalThis as { [API]?: Api })[API];

/** Names the values of a trace context. What cannot be a header is left out, as the node would ignore it. */
export function traceOf(traceparent?: string, tracestate?: string, baggage?: string): Trace {
  if (!traceparent && !baggage) return {};
  const named = Object.entries({ traceparent, tracestate, baggage });
  return Object.fromEntries(named.filter(([, value]) => /^[\x20-\x7e]+$/.test(value ?? ""))) as Trace;
}

const spanIn = (context?: Context): SpanContext | undefined =>
  (context?.getValue(SPAN) as Span | undefined)?.spanContext();

/** The W3C traceparent of the active span. */
export function active(): string | undefined {
  const own = spanIn(api()?.context?.active());
  if (!own || /^0+$/.test(own.traceId)) return undefined;
  return `00-${own.traceId}-${own.spanId}-${own.traceFlags.toString(16).padStart(2, "0")}`;
}

/** The active trace context, or else the given one. */
export function current(own: Trace): Trace {
  const context = api()?.context?.active();
  if (!context) return own;
  const [parent, baggage] = [active(), writeBaggage(context.getValue(BAGGAGE) as Baggage | undefined)];
  return parent
    ? traceOf(parent, spanIn(context)?.traceState?.serialize(), baggage)
    : traceOf(own.traceparent, own.tracestate, baggage || own.baggage);
}

function originOf({ traceparent = "", tracestate }: Trace): SpanContext | undefined {
  const [, traceId, spanId = "", flags = ""] = PARENT.exec(traceparent) ?? [];
  const traceState = tracestate ? new TraceState(tracestate) : undefined;
  return traceId ? { traceId, spanId, traceFlags: parseInt(flags, 16), traceState, isRemote: true } : undefined;
}

/** The active context, with this span and baggage in place of its own. */
function restored(own: Trace): Context | undefined {
  const [origin, empty] = [originOf(own), api()?.context?.active().deleteValue(SPAN).deleteValue(BAGGAGE)];
  const context = own.baggage ? empty?.setValue(BAGGAGE, readBaggage(own.baggage)) : empty;
  return origin ? context?.setValue(SPAN, { spanContext: () => origin }) : context;
}

async function inSpan<T>(
  name: string,
  options: object,
  held: Held | undefined,
  call: (span: Span) => Promise<T>,
  parent = api()?.context?.active(),
): Promise<T> {
  const { trace, context } = api()!;
  const span = trace!.getTracer("synod").startSpan(name, options, parent);
  let isOpen = true;
  const end = (): void => {
    if (isOpen) span.end();
    isOpen = false;
  };
  // A function that waits for a person never ends.
  const forget = held?.atHalt(end);
  try {
    return await (context && parent ? context.with(parent.setValue(SPAN, span), () => call(span)) : call(span));
  } catch (error) {
    if (!isOpen || error instanceof Rejected) throw error;
    span.recordException(error instanceof Error ? error : String(error));
    span.setAttributes({ "error.type": error instanceof Error ? error.name : "_OTHER" });
    span.setStatus({ code: ERROR, message: error instanceof Error ? error.message : String(error) });
    throw error;
  } finally {
    forget?.();
    end();
  }
}

function server(url: string): object {
  if (!URL.canParse(url)) return {};
  const { hostname, port, protocol } = new URL(url);
  return {
    "server.address": hostname.replace(/^\[|\]$/g, ""),
    "server.port": Number(port || (protocol === "https:" ? 443 : 80)),
  };
}

function messaging(operation: string, destination?: string): object {
  return {
    "messaging.system": "synod",
    "messaging.operation.type": operation,
    "messaging.operation.name": operation,
    ...(destination && { "messaging.destination.name": destination }),
  };
}

/** Calls a handler in a span for its work, by the conventions for messaging. */
export function processing(held: Held, destination: string, call: () => Promise<unknown>): Promise<unknown> {
  if (!api()?.trace) return call();
  const own = held.origin?.() ?? {};
  const origin = originOf(own);
  const attributes = {
    ...messaging("process", destination),
    ...server(held.holder.address),
    "messaging.message.id": `${held.id}`,
    ...held.attributes?.(),
  };
  const links = origin ? [{ context: origin }] : [];
  return inSpan(`process ${destination}`, { kind: CONSUMER, attributes, links }, held, call, restored(own));
}

/** The queue of each task that a command pushes. */
function queuesOf([command, { queue, tasks = [], commands = [] }]: [string, Pushing]): (string | undefined)[] {
  if (command === "queue.push_all") return tasks.map(() => queue);
  if (command === "queue.push") return [queue];
  return command === "txn" ? commands.flatMap((one) => Object.entries(one)).flatMap(queuesOf) : [];
}

/** Gives a request its trace context, and a span if it pushes tasks. */
export function sending(
  client: { address: string; trace: Trace; work: Held | undefined },
  path: string,
  fields: object | string,
  send: (trace: Trace) => Promise<{ task?: number }>,
): Promise<object> {
  const own = client.trace;
  const queues = api()?.trace && typeof fields === "object" ? queuesOf([path.replace("/", "."), fields]) : [];
  if (!queues.length) return send(own);
  const queue = new Set(queues).size === 1 ? queues[0] : undefined;
  const attributes = {
    ...messaging("send", queue),
    ...(queues.length > 1 && { "messaging.batch.message_count": queues.length }),
  };
  const call = async (span: Span): Promise<object> => {
    // The first request looks up the address.
    const reply = await send(current(own)).finally(() => span.setAttributes(server(client.address)));
    if (reply.task) span.setAttributes({ "messaging.message.id": `${reply.task}` });
    return reply;
  };
  const parent = own.traceparent && own.traceparent === active() ? undefined : restored(own);
  return inSpan(queue ? `send ${queue}` : "send", { kind: PRODUCER, attributes }, client.work, call, parent);
}

/** Calls the function of a step in a span. */
export function trying<T>(held: Held, step: { name: string; occurrence: number }, call: () => Promise<T>): Promise<T> {
  if (!api()?.trace) return call();
  const attributes = { "synod.step.name": step.name, "synod.step.occurrence": step.occurrence };
  return inSpan(`step ${step.name}`, { kind: INTERNAL, attributes }, held, call);
}

/** Sends a message to an outside agent in a span, by the conventions for RPC. */
export function calling<T>(url: string, call: () => Promise<T>): Promise<T> {
  if (!api()?.trace) return call();
  const attributes = { "rpc.system": "jsonrpc", "rpc.method": "SendMessage", ...server(url) };
  return inSpan("SendMessage", { kind: CLIENT, attributes }, undefined, call);
}
