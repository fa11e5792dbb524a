// Translates names between JavaScript (`leaseMs`) and the API (`lease_ms`), except inside of payloads, which belong to agents.

import { payloads } from "./verbs/payloads.js";

const BASE64 = "_base64";

const kept = new Map(Object.entries(payloads).map(([machine, names]) => [machine, new Set(names)]));
const none = new Set<string>();

/** A function that remembers its results; there are few names. */
function remembered(translate: (name: string) => string): (name: string) => string {
  const known = new Map<string, string>();
  return (name) => {
    let found = known.get(name);
    if (found === undefined) known.set(name, (found = translate(name)));
    return found;
  };
}

const snake = remembered((name) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));
const camel = remembered((name) => name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()));

/** The fields of a request as the API takes them. Payloads that are bytes become base64. */
export function toApi(machine: string, fields: object): Record<string, unknown> {
  const own = kept.get(machine) ?? none;
  const sent: Record<string, unknown> = {};
  for (const [given, value] of Object.entries(fields) as [string, unknown][]) {
    const name = snake(given);
    if (value instanceof Uint8Array) sent[name + BASE64] = base64(value);
    else if (own.has(name) || typeof value !== "object" || value === null) sent[name] = value;
    else if (Array.isArray(value))
      sent[name] = value.map((one: unknown) => (isRecord(one) ? toApi(machine, one) : one));
    else sent[name] = toApi(machine, value);
  }
  return sent;
}

/** A reply with names in camel case. Payloads in base64 become bytes. */
export function fromApi<T>(machine: string, reply: object): T {
  const own = kept.get(machine) ?? none;
  const read: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(reply) as [string, unknown][]) {
    if (name.endsWith(BASE64) && typeof value === "string") read[camel(name.slice(0, -BASE64.length))] = bytes(value);
    else if (own.has(name) || typeof value !== "object" || value === null) read[camel(name)] = value;
    else if (Array.isArray(value))
      read[camel(name)] = value.map((one: unknown) => (isRecord(one) ? fromApi(machine, one) : one));
    else read[camel(name)] = fromApi(machine, value);
  }
  return read as T;
}

function isRecord(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Encodes bytes. */
export function base64(value: Uint8Array): string {
  let text = "";
  for (const byte of value) text += String.fromCharCode(byte);
  return btoa(text);
}

/** Decodes base64. */
export function bytes(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
}
