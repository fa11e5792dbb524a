// Describes the error of a step as JSON, and makes a copy from that.
//
// JavaScript cannot find a class by its name. A copy has the nearest class that is built in, in the worker's `errors`,
// or was thrown in this process before. No constructor runs.

import * as own from "../errors.js";
import { PayloadError } from "../values/schema.js";
import { UsageError } from "../values/usage.js";
import * as refusals from "../verbs/errors.js";

/** The longest message or property that is kept, in characters. */
const PART_MAX = 10_000;
const DEPTH_MAX = 3;

/** A class of errors. */
export type ErrorClass = abstract new (...args: never[]) => Error;

/** What is recorded of an error. Other SDKs share only `name` and `message`. */
export interface Described {
  name?: string;
  message?: string;
  classes?: string[];
  fields?: Record<string, unknown>;
  /** Properties with registered symbols, by which libraries recognise their errors. */
  symbols?: Record<string, unknown>;
  cause?: Described;
  members?: Described[];
  /** What was thrown, if that is no `Error`. */
  thrown?: unknown;
  /** Whether the step has read its key, and its error is no `FatalError`. */
  inDoubt?: true | undefined;
  /** Whether a call inside of the step has followed the cancel, and has failed. */
  undoes?: true | undefined;
}

const BUILT_IN = [
  Error,
  AggregateError,
  EvalError,
  RangeError,
  ReferenceError,
  SyntaxError,
  TypeError,
  URIError,
  DOMException,
];
const KNOWN = [...BUILT_IN, PayloadError, UsageError, ...Object.values({ ...own, ...refusals })].filter(
  (kind) => typeof kind === "function",
);
const seen = new Map<string, object>();

function isJson(value: unknown, depth = 8): boolean {
  if (typeof value !== "object" || value === null)
    return value === null || ["string", "boolean", "undefined"].includes(typeof value) || Number.isFinite(value);
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
  return depth > 0 && isPlain && Object.values(value).every((inner) => isJson(inner, depth - 1));
}

const isKept = (value: unknown): boolean => isJson(value) && (JSON.stringify(value) ?? "").length <= PART_MAX;

/** Properties such as the status of a response, and its parsed body. Other texts could be credentials. */
function numbersOf(value: unknown): object | undefined {
  const all: [string, unknown][] = Object.entries({ status: (value as Response).status, ...(value as object) });
  const numbers = ArrayBuffer.isView(value) ? [] : all.filter(([, inner]) => Number.isFinite(inner)).slice(0, 20);
  const { status, data } = value as { status?: unknown; data?: unknown };
  if (Number.isFinite(status) && ![401, 403].includes(status as number) && data && isKept(data))
    numbers.push(["data", structuredClone(data)]);
  return typeof value === "object" && numbers.length ? Object.fromEntries(numbers) : undefined;
}

export function described(error: unknown, depth = DEPTH_MAX): Described {
  if (!(error instanceof Error))
    return isKept(error) ? { thrown: error ?? null } : { message: "a value that is no error was thrown" };
  const classes: string[] = [];
  for (
    let kind = Object.getPrototypeOf(error) as object;
    kind !== Object.prototype;
    kind = Object.getPrototypeOf(kind) as object
  ) {
    classes.push(kind.constructor.name);
    seen.set(kind.constructor.name, kind);
  }
  const fields = Object.entries(error).filter(([name]) => name !== "cause");
  const marks = Object.getOwnPropertySymbols(error).map(
    (symbol) => [Symbol.keyFor(symbol), Reflect.get(error, symbol)] as [string, unknown],
  );
  return {
    name: String(error.name),
    message: String(error.message).slice(0, PART_MAX),
    classes,
    fields: Object.fromEntries(
      fields.map(([name, value]) => [
        name,
        isKept(value) ? structuredClone(value) : typeof value === "object" ? numbersOf(value) : undefined,
      ]),
    ),
    symbols: Object.fromEntries(marks.filter(([name, value]) => name && isKept(value))),
    cause: depth && error.cause !== undefined ? described(error.cause, depth - 1) : undefined,
    members:
      depth && error instanceof AggregateError
        ? error.errors.slice(0, 20).map((member) => described(member, 0))
        : undefined,
  };
}

/** Returns a copy, and whether every process would give it the class of the original. */
export function copied(failure: Described, registered: readonly ErrorClass[]): [unknown, boolean] {
  if ("thrown" in failure) return [failure.thrown, true];
  const known = (name?: string): unknown => [...registered, ...KNOWN].find((kind) => kind.name === name)?.prototype;
  const kinds = (failure.classes ?? []).map((name) => known(name) ?? seen.get(name));
  if (kinds[0] === DOMException.prototype) return [new DOMException(failure.message, failure.name), true];
  const error = Object.setPrototypeOf(new Error(failure.message), kinds.find(Boolean) ?? Error.prototype) as Error;
  const set = (name: PropertyKey, value: unknown, enumerable = false): unknown =>
    value === undefined ||
    Object.defineProperty(error, name, { value, enumerable, writable: true, configurable: true });
  const inner = (other: Described): unknown => copied(other, registered)[0];
  set("name", failure.name);
  set("stack", `${failure.name}: ${failure.message}`);
  set("cause", failure.cause && inner(failure.cause));
  set("errors", failure.members?.map(inner));
  for (const [name, value] of Object.entries(failure.fields ?? {})) set(name, value, true);
  for (const [name, value] of Object.entries(failure.symbols ?? {})) set(Symbol.for(name), value);
  return [error, known(failure.classes?.[0]) !== undefined];
}
