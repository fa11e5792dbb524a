// JSON with the names of its types, for values that plain JSON would change.
//
//   new Set([1])  ◀──▶  {"$": "Set", "v": [1]}

import { base64, bytes } from "../names.js";

/** What `pack` has met. */
export interface Packed {
  json: unknown;
  /** Whether plain JSON would lose something that this keeps. */
  isTagged: boolean;
  /** Names the first object whose class is lost. */
  lost?: string;
}

/** Without `isExact`, an object with `toJSON`, such as a date, becomes what that returns. */
export function pack(whole: unknown, isExact: boolean): Packed {
  const packed: Packed = { json: null, isTagged: false };
  const tag = ($: string, v: unknown): object => ((packed.isTagged = true), { $, v });
  const walk = (value: unknown, path: string): unknown => {
    if (typeof value === "number" && !Number.isFinite(value)) return tag("Number", `${value}`);
    if (typeof value === "bigint" && isExact) return tag("BigInt", `${value}`);
    if (typeof value === "function") packed.lost ??= `${path} is a function`;
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value))
      return value.map((own, n) =>
        own === undefined && isExact ? tag("undefined", null) : walk(own, `${path}[${n}]`),
      );
    if (value instanceof Map || value instanceof Set)
      return tag(value instanceof Map ? "Map" : "Set", walk([...value], path));
    if (isExact && (value instanceof Date || value instanceof URL))
      return tag(value instanceof Date ? "Date" : "URL", value.toJSON());
    if (isExact && value instanceof Uint8Array)
      return tag(value.constructor.name === "Buffer" ? "Buffer" : "Uint8Array", base64(value));
    const hasForm = "toJSON" in value && typeof value.toJSON === "function";
    const isPlain = [Object.prototype, null].includes(Object.getPrototypeOf(value) as object);
    if (!isPlain && (isExact || !hasForm)) packed.lost ??= `${path} is a ${value.constructor.name}`;
    if (hasForm) return value;
    const entries = Object.entries(value).map(([name, own]) => [name, walk(own, `${path}.${name}`)]);
    return "$" in value ? { $: "Object", v: entries } : Object.fromEntries(entries);
  };
  packed.json = walk(whole, "the result");
  return packed;
}

const MAKERS: Record<string, (content: never) => unknown> = {
  BigInt,
  Buffer: (text: string) => Buffer.from(text, "base64"),
  Date: (text: string | null) => new Date(text ?? NaN),
  Map: (entries: [unknown, unknown][]) => new Map(entries),
  Number,
  Object: Object.fromEntries,
  Set: (items: unknown[]) => new Set(items),
  URL: (text: string) => new URL(text),
  Uint8Array: bytes,
  undefined: () => undefined,
};

/** The reverse of `pack`. A type of another language becomes its content. */
export function unpack(json: unknown): unknown {
  if (typeof json !== "object" || json === null) return json;
  if (Array.isArray(json)) return json.map(unpack);
  if (!("$" in json)) return Object.fromEntries(Object.entries(json).map(([name, own]) => [name, unpack(own)]));
  const { $, v } = json as { $: string; v: unknown };
  return Object.hasOwn(MAKERS, $) ? MAKERS[$]!(unpack(v) as never) : unpack(v);
}
