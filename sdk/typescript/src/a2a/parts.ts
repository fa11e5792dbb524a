// The content of messages: from the values of a worker to parts, and back.
//
// A value stands for parts only if reading it so loses nothing. Any other value is one data part.

import { AgentError } from "../errors.js";
import { base64 } from "../names.js";

export type Fields = Record<string, unknown>;

/** The members of a part in 1.0, and those of its `file` in 0.3. */
const FILE = Object.entries({ raw: "bytes", url: "uri", filename: "name", mediaType: "mimeType" });
/** The contents of a part, and its `kind` in 0.3. */
const KINDS = Object.entries({ text: "text", raw: "file", url: "file", data: "data" });
const MEMBERS = ["text", "data", "metadata", "kind", "file", ...FILE.map(([name]) => name)];
/** Marks data of 0.3 that is no object, and therefore is sent as `{ value }`. */
const WRAPPED = "data_part_compat";
/** Marks a text that repeats other content, for callers that read only text. */
const COPY = "synod/copy";
/** The longest question of a task, in bytes. */
export const QUESTION_MAX = 4_000;
/** The most options of a question. */
const OPTIONS_MAX = 32;

/** What a step records about a remote task. */
export interface Outcome {
  /** In the words of 0.3, or `gone`. */
  state: string;
  task?: string;
  context?: string | null | undefined;
  /** The text of its status: a question or a reason. */
  text?: string;
  /** The id of its question, if the agent is a queue of Synod. */
  question?: unknown;
  options?: string[] | undefined;
  /** All that the text of our question would lose. */
  details?: unknown;
  result?: unknown;
  /** The run that saw it. */
  fence?: number;
}

export function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A nested member of what another program has sent. */
export function at(value: unknown, ...names: string[]): unknown {
  return names.reduce((inner, name) => (isObject(inner) ? inner[name] : undefined), value);
}

export function objects(value: unknown): Fields[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

/** A part in the shape of 0.3. */
export function old(part: Fields): Fields {
  const { text, data, metadata } = part;
  if (text !== undefined) return { kind: "text", text, metadata };
  if (data === undefined)
    return { kind: "file", file: Object.fromEntries(FILE.map(([name, was]) => [was, part[name]])), metadata };
  return isObject(data)
    ? { kind: "data", data, metadata }
    : { kind: "data", data: { value: data }, metadata: { ...(metadata as Fields), [WRAPPED]: true } };
}

const hasOnly = (value: unknown, names: string[]): value is Fields =>
  isObject(value) && Object.keys(value).every((name) => names.includes(name));
const kindsOf = (part: Fields): string[] => KINDS.flatMap(([name, kind]) => (name in part ? [kind] : []));
const isMessage = (value: unknown): boolean => isObject(value) && "messageId" in value && "role" in value;

/** A part of either version in the shape of 1.0. */
function modern({ kind, file, ...sent }: Fields): Fields {
  const members = [...Object.entries(sent), ...FILE.map(([name, was]) => [name, at(file, was)] as const)];
  const part: Fields = Object.fromEntries(members.filter(([, value]) => value != null));
  if (sent.data === null && !kindsOf(part).length) part.data = null;
  const { data, metadata, ...rest } = part;
  if (kind !== "data" || at(metadata, WRAPPED) !== true || !hasOnly(data, ["value"]) || !("value" in data)) return part;
  const others = Object.entries(metadata as Fields).filter(([name]) => name !== WRAPPED);
  return { ...rest, data: data.value, ...(others.length > 0 && { metadata: Object.fromEntries(others) }) };
}

function isPart(sent: unknown): sent is Fields {
  if (!hasOnly(sent, MEMBERS)) return false;
  const part = modern(sent);
  const kinds = kindsOf(part);
  const free = FILE.flatMap(([name, was]) => (name in sent ? [] : [was]));
  const fits = ([name, value]: [string, unknown]): boolean =>
    name === "data" || (name === "metadata" ? isObject(value) : typeof value === "string");
  return (
    hasOnly(sent.file ?? {}, free) &&
    kinds.length === 1 &&
    (sent.kind ?? kinds[0]) === kinds[0] &&
    Object.entries(part).every(fits) &&
    /^[\w+/-]*=*$/.test((part.raw ?? "") as string)
  );
}

/** The parts for a text, bytes, `{ parts }`, a whole message or other data. */
export function partsOf(value: unknown): Fields[] {
  if (value == null || typeof value === "string") return [{ text: value ?? "" }];
  if (value instanceof Uint8Array) return [{ raw: base64(value) }];
  const parts = (hasOnly(value, ["parts"]) || isMessage(value)) && at(value, "parts");
  return Array.isArray(parts) && parts.length && parts.every(isPart) ? parts.map(modern) : [{ data: value }];
}

function textIn(parts: Fields[]): string {
  return parts.flatMap(({ text }) => (typeof text === "string" ? [text] : [])).join("\n");
}

/** A body that is a text, or the text parts of a message, one on each line. */
export function textOf(body: unknown): string {
  return typeof body === "string" ? body : textIn(objects(at(body, "parts")));
}

/** The metadata of the request that has brought a message. */
export function metadataOf(body: unknown): Fields {
  const found = isMessage(body) && at(body, "requestMetadata");
  return isObject(found) ? found : {};
}

/** The parts of a message or an artifact of an agent. */
function partsIn(holder: unknown): Fields[] {
  return objects(at(holder, "parts"))
    .filter((part) => at(part, "metadata", COPY) !== true)
    .map(modern);
}

function valueOf(parts: Fields[], between: string): unknown {
  if (parts.every(({ text }) => typeof text === "string"))
    return parts.length ? parts.map(({ text }) => text).join(between) : null;
  return parts.length === 1 && "data" in parts[0]! ? parts[0].data : { parts };
}

/** Reads a task, or a message in its place. */
export function outcomeOf(result: unknown): Outcome {
  const task = at(result, "task") ?? at(result, "message") ?? result;
  if (at(task, "parts")) return { state: "completed", result: valueOf(partsIn(task), "") };
  const [id, context, name, said] = [
    at(task, "id"),
    at(task, "contextId"),
    at(task, "status", "state"),
    at(task, "status", "message"),
  ];
  if (typeof id !== "string" || typeof name !== "string")
    throw new AgentError("cannot call the agent: its response is neither a task nor a message");
  const state = name.replace("TASK_STATE_", "").toLowerCase().replaceAll("_", "-");
  const options = at(said, "metadata", "options");
  const artifacts = objects(at(task, "artifacts"));
  const text = textIn(partsIn(said));
  const isLong = new TextEncoder().encode(text).length > QUESTION_MAX;
  const rest = (): Fields[] => [...partsIn(said).filter((part) => isLong || !("text" in part)), ...joined(artifacts)];
  return {
    state,
    task: id,
    context: typeof context === "string" ? context : undefined,
    text,
    details: state === "input-required" ? (at(said, "metadata", "details") ?? valueOf(rest(), "\n")) : undefined,
    question: at(said, "metadata", "questionId"),
    options: Array.isArray(options)
      ? options.filter((one) => typeof one === "string").slice(0, OPTIONS_MAX)
      : undefined,
    result: state === "completed" ? valueOf(joined(artifacts.length ? artifacts : [said]), "\n") : undefined,
  };
}

/** The parts of artifacts. The texts of one artifact are its chunks. */
function joined(artifacts: unknown[]): Fields[] {
  return artifacts
    .map(partsIn)
    .flatMap((parts) => (typeof valueOf(parts, "") === "string" ? [{ text: valueOf(parts, "") }] : parts));
}
