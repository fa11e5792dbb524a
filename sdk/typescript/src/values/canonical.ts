// Canonical JSON (RFC 8785, whole numbers only): equal values have equal texts, and so the same hash.

import { InvalidError } from "../verbs/errors.js";

const DEPTH_MAX = 127;

/** Appends an escape only where JSON needs one. */
export const quote = (text: string): string => JSON.stringify(text);

/** The canonical text of a value. Fractions are refused: send them scaled, or as text. */
export function canonical(value: unknown, depth = 0): string {
  if (value === null || typeof value === "boolean") return String(value);
  if (typeof value === "number" && Number.isSafeInteger(value)) return String(value);
  if (typeof value === "string") return text(value);
  if (depth >= DEPTH_MAX) throw new InvalidError("the value is nested too deeply");
  if (Array.isArray(value)) return `[${value.map((item) => canonical(item, depth + 1)).join(",")}]`;
  if (typeof value === "object") {
    // `sort` compares UTF-16 code units, as the RFC requires.
    const members = Object.entries(value).filter(([, member]) => member !== undefined);
    const names = members.map(([name]) => name).sort();
    const own = new Map<string, unknown>(members);
    return `{${names.map((name) => `${text(name)}:${canonical(own.get(name), depth + 1)}`).join(",")}}`;
  }
  throw new InvalidError(
    `${JSON.stringify(value)} has no canonical JSON; send whole numbers within ±(2^53 − 1), or text`,
  );
}

function text(value: string): string {
  // A lone surrogate is not valid Unicode.
  if (/\p{Surrogate}/u.test(value)) throw new InvalidError(`${quote(value)} is not valid Unicode`);
  return quote(value);
}

const encoder = new TextEncoder();

/** The length in bytes of UTF-8. */
export function byteLength(text: string): number {
  return encoder.encode(text).length;
}

/** Compares by code points, which is the order of UTF-8. `<` compares UTF-16 code units. */
export function compare(a: string, b: string): number {
  for (let at = 0; ; at++) {
    const [one, other] = [a.codePointAt(at) ?? -1, b.codePointAt(at) ?? -1];
    if (one !== other) return one - other;
    if (one < 0) return 0;
  }
}
