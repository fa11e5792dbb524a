// Types of payloads, by Standard Schema (https://standardschema.dev), which Zod, Valibot and ArkType implement.

import { FatalError, SetupError } from "../errors.js";
import type { Payload } from "../handle.js";
import { decoded } from "./json.js";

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
  const outcome = await schema["~standard"].validate(value);
  if (!outcome.issues) return outcome.value;
  const issues = outcome.issues
    .slice(0, ISSUES_MAX)
    .map(({ path = [], message }) => `${what}${path.map(step).join("")}: ${message}`);
  throw new PayloadError(issues.join("; "));
}

/** Checks a payload as its reader gets it: a date, for example, is then a string. */
export async function checked(schema: Schema, value: unknown, what: "body" | "result"): Promise<void> {
  let sent;
  try {
    sent = decoded(value);
  } catch (error) {
    throw new PayloadError(`${what}: ${(error as Error).message}`);
  }
  await fitted(schema, sent, what);
}

/** Refuses what is no schema. */
export function checkShapes({ body, result }: Shapes): void {
  for (const [name, schema] of Object.entries({ body, result })) {
    if (schema !== undefined && !schema?.["~standard"])
      throw new SetupError(`${name} takes a Standard Schema, such as z.object({ … }) of Zod`);
  }
}

/** Returns the JSON Schema of a Standard Schema, or one that is JSON already. */
export function jsonSchema(schema: { "~standard"?: { jsonSchema?: { input(options: object): object } } }): object {
  const made = schema["~standard"] ? schema["~standard"].jsonSchema?.input({ target: "draft-2020-12" }) : schema;
  if (!made) throw new FatalError("this schema cannot describe itself as JSON; give a JSON Schema");
  return made;
}

function step(part: Key): string {
  const key = typeof part === "object" ? part.key : part;
  return typeof key === "number" ? `[${key}]` : `.${String(key)}`;
}
