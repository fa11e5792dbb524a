// The reason that a failed attempt stores: the error, its frames, and then its causes.
//
// A reason is short. Frames of the program get their room first, then the causes, the frames of libraries, and the rest of a long message.

import { FatalError } from "../errors.js";

/** The longest reason of a failure that the node takes, in bytes. */
export const REASON_MAX = 1_000;
const CAUSES_MAX = 4;
const OWN = import.meta.url?.replace(/(values\/)?[^/]*$/, "");

const size = (text: string): number => new TextEncoder().encode(text).length;

/** Describes what was thrown. The remark follows its message. */
export function reason(error: unknown, remark = ""): string {
  const lines: Line[] = [[0, cut(head(error), REASON_MAX * 0.6)], [0, remark], ...frames(error, 1)];
  for (const cause of causes(error))
    lines.push([2, cut(`caused by ${head(cause)}`, REASON_MAX / 5)], ...frames(cause, 3));
  let room = REASON_MAX;
  for (const line of [...lines].sort((a, b) => a[0] - b[0])) {
    if (line[1] && size(line[1]) < room) room -= size(line[1]) + 1;
    else line[1] = "";
  }
  const [first = "", ...rest] = lines.map(([, text]) => text);
  return [cut(head(error), size(first) + room), ...rest.filter(Boolean)].join("\n");
}

/** The lowest ranks are kept first. */
type Line = [rank: number, text: string];

function causes(error: unknown): unknown[] {
  const found = new Set([error]);
  for (const one of found) {
    if (one instanceof AggregateError) for (const member of one.errors) found.add(member);
    if (one instanceof Error && one.cause !== undefined) found.add(one.cause);
  }
  return [...found].slice(1, 1 + CAUSES_MAX);
}

/** Providers quote the key that they refuse, and a reason cannot be erased. */
const head = (error: unknown): string => words(error).replace(/\b(?:sk-|sk_|gsk_|xai-|AIza)[\w*-]{8,}/g, "[key]");

function words(error: unknown): string {
  try {
    if (error instanceof Error) return error.message ? `${error.name}: ${error.message}` : error.name;
    const text = String(error);
    return (text === "[object Object]" ? JSON.stringify(error) : text) || "an empty text was thrown";
  } catch {
    return Object.prototype.toString.call(error);
  }
}

function frames(error: unknown, rank: number): Line[] {
  const stack = error instanceof Error && typeof error.stack === "string" ? error.stack.replace(error.message, "") : "";
  // The second form is that of Firefox and Safari.
  const all = stack.split("\n").filter((line) => /^\s+at |@.*:\d+$/.test(line));
  const isOfLibrary = (line: string): boolean =>
    /node_modules|node:|<anonymous>\)/.test(line) || (!!OWN && line.includes(OWN));
  // The outermost frame of the program is its handler.
  const handler = all.findLastIndex((line) => !isOfLibrary(line));
  return all.map((line, n) => [isOfLibrary(line) ? rank + 10 : rank - (n === handler ? 0.5 : 0), cut(line, 200)]);
}

/** At most this many bytes of valid UTF-8. */
export function cut(text: string, bytes: number): string {
  // Cut inside of a character, a text ends with a replacement character, which is longer.
  return new TextDecoder().decode(new TextEncoder().encode(text).subarray(0, bytes)).replace(/\uFFFD$/, "");
}

/** Tells the worker that the handler has called `task.reject`. Its message is for the caller. */
export class Rejected extends FatalError {}

/** The errors in an `AggregateError`; otherwise the error itself. */
export const membersOf = (error: unknown): unknown[] =>
  error instanceof AggregateError ? error.errors.flatMap(membersOf) : [error];
