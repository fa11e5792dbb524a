// How the result of a step is stored: as plain JSON, with the names of its types where that would lose something, or in a blob.

import type { Synod } from "../client/client.js";
import { FatalError, Refusal } from "../errors.js";
import { decoded, parse, stringify } from "../values/json.js";
import { pack, unpack } from "../values/tagged.js";
import { type Identity, pathOf } from "./call.js";
import type { Shown } from "./records.js";

/** The largest result, in bytes. Each later run of the task reads it. */
const RESULT_MAX = 64 << 20;

export type Stored = Pick<Shown, "result" | "form">;

/** Returns a copy of a value as it is recorded, and what is lost of it. */
export function stored(value: unknown, isExact: boolean): [Stored, string?] {
  const result = decoded(value);
  if (value instanceof Uint8Array && !(isExact && value.constructor !== Uint8Array)) return [{ result }];
  const { json, isTagged, lost } = pack(value, isExact);
  return [isTagged ? { result: decoded(json), form: "typed" } : { result }, lost];
}

/** Returns the value in a record. With `copies`, the record stays as it is whatever happens to the value. */
export function valueOf({ result, form }: Stored, copies: boolean): unknown {
  return form === "typed" ? unpack(result) : copies ? decoded(result) : result;
}

/** Says how to run a step again. */
export function advice(task: number, step: Identity): string {
  const name = !step.inside && step.occurrence === 1 && !step.name.includes("#") ? step.name : pathOf(step);
  const word = /^[\w./:-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
  return `run it again with \`synod queue retry ${task} --from ${word}\`, which also repeats the effects of all later steps`;
}

/** About the size of a result, in bytes. */
export function sizeOf({ result }: Stored): number {
  return (typeof result === "string" || result instanceof Uint8Array ? result : (stringify(result) ?? "")).length;
}

/** Stores a result as a blob, and returns what refers to it. */
export async function inBlob(client: Synod, { result, form }: Stored): Promise<Stored> {
  const content = result instanceof Uint8Array ? result : new TextEncoder().encode(stringify(result));
  if (content.length > RESULT_MAX)
    throw new FatalError(`it has ${content.length} bytes, and the limit is ${RESULT_MAX}; return the name of a blob`);
  // Equal content is one blob, which a redaction would erase for all tasks. Random white space keeps JSON valid.
  const padding = crypto.getRandomValues(new Uint8Array(64)).map((byte) => " \t\r\n".charCodeAt(byte % 4));
  const size = content.length;
  const padded = new Uint8Array(size + padding.length);
  padded.set(content);
  padded.set(padding, size);
  const blob = `blob:${(await client.blob.store(padded)).blob}`;
  return { form: "blob", result: { blob, form: content === result ? "bytes" : (form ?? "json"), size } };
}

/** Returns a record with the result that its blob has. */
export async function fromBlob(client: Synod, record: Shown): Promise<Shown> {
  const { blob, form, size } = record.result as { blob: string; form: string; size?: number };
  try {
    const content = (await client.blob.load(blob.replace(/^blob:/, ""))).subarray(0, size);
    const result = form === "bytes" ? new Uint8Array(content) : parse(new TextDecoder().decode(content));
    return { ...record, form: form === "typed" ? form : undefined, result };
  } catch (error) {
    if (error instanceof Refusal && ["gone", "not_found"].includes(error.code))
      return { ...record, resultRedacted: true };
    throw error;
  }
}
