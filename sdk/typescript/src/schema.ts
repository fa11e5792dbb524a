// Types of payloads, by Standard Schema (https://standardschema.dev), which Zod, Valibot and ArkType implement.

import { FatalError } from "./errors.js";
import type { Payload } from "./handle.js";

/** How many fields an error names. */
const ISSUES_MAX = 3;

type Key = PropertyKey | { readonly key: PropertyKey };
type Checked<T> =
  | { readonly value: T; readonly issues?: undefined }
  | { readonly issues: readonly { readonly message: string; readonly path?: readonly Key[] | undefined }[] };

/** A schema that reads a `Written` as a `Read`. */
export interface Schema<Written = Payload, Read = Written> {
  readonly "~standard": {
    readonly validate: (value: unknown) => Checked<Read> | Promise<Checked<Read>>;
    readonly types?: { readonly input: Written; readonly output: Read } | undefined;
  };
}

/** The schemas of bodies and results. A payload is stored as it was written; its reader gets what the schema makes of it. */
export interface Shapes<Body = Payload, Result = Payload, Sent = Body, Returned = Result> {
  /** A body that does not fit fails at once, without a call of the handler. */
  body?: Schema<Sent, Body> | undefined;
  /** A result that does not fit fails without another attempt. */
  result?: Schema<Returned, Result> | undefined;
}

/** A body or result does not fit its schema. */
export class PayloadError extends FatalError {
  override readonly name = "PayloadError";
}

/** Returns what a schema makes of a payload. */
export async function fitted<T>(schema: Schema<Payload, T>, value: unknown, what: "body" | "result"): Promise<T> {
  const checked = await schema["~standard"].validate(value);
  if (!checked.issues) return checked.value;
  const issues = checked.issues.slice(0, ISSUES_MAX).map(({ path = [], message }) => `${what}${path.map(step).join("")}: ${message}`);
  throw new PayloadError(issues.join("; "));
}

function step(part: Key): string {
  const key = typeof part === "object" ? part.key : part;
  return typeof key === "number" ? `[${key}]` : `.${String(key)}`;
}
