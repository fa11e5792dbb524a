// OpenTelemetry, if the program has set it up: calls take the active span, and handlers run in one.
//
// All copies of `@opentelemetry/api` 1.x meet in one global. Reading it needs no import, which bundlers would have to resolve.

import type { Held } from "../worker/held.js";

const API = Symbol.for("opentelemetry.js.api.1");
const SPAN = Symbol.for("OpenTelemetry Context Key SPAN");
const CONSUMER = 4;
const ERROR = 2;

interface SpanContext {
  traceId: string;
  spanId: string;
  traceFlags: number;
  isRemote?: boolean;
}

interface Span {
  spanContext(): SpanContext;
  setAttribute(name: string, value: string): unknown;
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

/** The W3C traceparent of the active span. */
export function active(): string | undefined {
  const own = (api()?.context?.active().getValue(SPAN) as Span | undefined)?.spanContext();
  if (!own || /^0+$/.test(own.traceId)) return undefined;
  return `00-${own.traceId}-${own.spanId}-${own.traceFlags.toString(16).padStart(2, "0")}`;
}

/** Calls a handler in a span for its work, by the conventions for messaging. */
export function processing(
  held: Held & { trace?: string },
  destination: string,
  call: () => Promise<unknown>,
): Promise<unknown> {
  const { trace, context } = api() ?? {};
  if (!trace) return call();
  const [, traceId, spanId = "", flags = ""] = held.trace?.split("-") ?? [];
  const origin = traceId && { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true };
  const parent = origin
    ? context?.active().setValue(SPAN, { spanContext: () => origin })
    : context?.active().deleteValue(SPAN);
  const attributes = {
    "messaging.system": "synod",
    "messaging.operation.type": "process",
    "messaging.operation.name": "process",
    "messaging.destination.name": destination,
    "messaging.message.id": `${held.id}`,
    ...held.attributes?.(),
  };
  const span = trace
    .getTracer("synod")
    .startSpan(
      `process ${destination}`,
      { kind: CONSUMER, attributes, links: origin ? [{ context: origin }] : [] },
      parent,
    );
  // A handler that waits for a person never ends.
  const forget = held.atHalt(() => span.end());
  const handled = context && parent ? context.with(parent.setValue(SPAN, span), call) : call();
  const failed = (error: unknown): never => {
    span.recordException(error instanceof Error ? error : String(error));
    span.setAttribute("error.type", error instanceof Error ? error.name : "_OTHER");
    span.setStatus({ code: ERROR, message: error instanceof Error ? error.message : String(error) });
    throw error;
  };
  return handled.catch(failed).finally(() => {
    forget();
    if (!held.isHalted) span.end();
  });
}
