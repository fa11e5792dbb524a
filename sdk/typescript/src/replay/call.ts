// What a run consists of: calls, and the scopes that make them.

import { blake3, hex } from "../values/blake3.js";
import { cut } from "../values/reason.js";
import type { StepsStep, SuspendWait } from "../verbs/queue.js";

/** The limits of the node, in bytes. */
export const NAME_MAX = 200;
export const QUESTION_MAX = 4_000;

export type Kind = StepsStep["kind"] | "gather";

/** The identity of a call. */
export interface Identity {
  /** The path of the step around it. */
  readonly inside?: string | undefined;
  readonly kind: Kind;
  readonly name: string;
  readonly occurrence: number;
}

/** The same as a key of maps. */
export function idOf({ inside = "", kind, name, occurrence }: Identity): string {
  return `${kind} ${occurrence} ${inside.length} ${inside}${name}`;
}

/** What the calls inside of a step have as `inside`. */
export function pathOf({ inside, name, occurrence }: Identity): string {
  return `${inside ? `${inside}/` : ""}${name.replaceAll("%", "%25").replaceAll("/", "%2F")}#${occurrence}`;
}

/** Whether the SDK has chosen its name. */
export const isBookkeeping = ({ name }: Identity): boolean => name.startsWith("(");

/** Whether the meter has named it by its input. Frameworks make such calls in any order. */
export const isByInput = ({ kind, name }: Identity): boolean => kind === "step" && / [0-9a-f]{16}$/.test(name);

/** Code that can be given up as a whole: a branch of `task.first`, or one try of a step. */
export class Branch {
  isDropped = false;
  /** They withdraw its open calls. */
  readonly cleanups = new Set<() => void>();

  /** Calls this when the branch is given up. Returns the function that undoes that. */
  atDrop(cleanup: () => void): () => void {
    if (this.isDropped) cleanup();
    else this.cleanups.add(cleanup);
    return () => void this.cleanups.delete(cleanup);
  }

  readonly drop = (): void => {
    this.isDropped = true;
    for (const cleanup of this.cleanups) cleanup();
    this.cleanups.clear();
  };
}

/** A step that may have had its effect. */
export interface Doubt {
  name: string;
  /** Otherwise it has lost a race. */
  hasFailed: boolean;
  error: unknown;
}

/** Code whose calls are counted together: the handler, or one try of a step. */
export class Scope {
  /** For each kind and name, all occurrences up to this one are taken. */
  readonly counts = new Map<string, number>();
  /** Its calls that have no outcome yet. */
  readonly calls = new Set<Call>();
  /** The ids of its questions and recorded answers, which are not taken in order. */
  readonly asked = new Set<string>();
  /** The numbers of its agents' outcomes since the handler itself has last begun a step, a child or an agent in it. */
  readonly unhandled = new Set<number>();
  /** Whether it, or a step inside of it, has read its key. */
  isKeyed = false;
  /** By the names and digests of their steps. */
  doubts?: Map<string, Doubt>;
  /** What the tools were given that have told their models of a failure in doubt. */
  toolsInDoubt?: Set<string>;
  /** In a forced run, the ids of the calls whose outcomes it has got. */
  got?: Set<string>;
  /** Whether a call in it has broken rule 8. It gets no record, so that each replay comes to that call again. */
  isUnrecorded = false;
  /** Whether a step in it has followed the cancel, and has failed. */
  hasFailedUndo = false;
  /** Whether its newest outcome is that of a step. */
  followsStep = false;
  /** Whether a paid call in it has got the cancel. */
  isRefused = false;

  constructor(
    readonly path?: string,
    /** The highest number of an outcome that it has got. */
    public seen = 0,
    /** Whether its step is shielded, or one around that. */
    readonly isShielded = false,
  ) {}
}

/** A step, a spawn or a wait. */
export interface Call extends Identity {
  readonly id: string;
  readonly scope: Scope;
  /** That of its scope when it was made. */
  seen: number;
  stage: "open" | "running" | "delivered" | "withdrawn";
  /** A checksum of its input. */
  input?: number | undefined;
  /** Waits have these; steps and spawns have none. */
  terms?: SuspendWait;
  /** Whether it only completes paid work, and so begins also when a budget is used up. */
  isFree?: boolean;
  /** Whether a cancel waits for its end. */
  isShielded?: boolean | undefined;
  /** Whether it has `retries`, or a step around it has. */
  hasRetries?: boolean | undefined;
  /** The same for `timeoutMs`. */
  hasTimeout?: boolean | undefined;
  /** Whether its record says that it was made outside of agents. */
  isMarked?: boolean | undefined;
  /** Whether it is a tool that has begun, or a step that the code of such a tool calls. */
  isOfTool?: boolean | undefined;
  /** Called when it, or a step inside of it, reads its idempotency key. */
  atKey?: (() => void) | undefined;
  /** The record of its newest failed try. */
  lastTry?: { order?: number | undefined; result?: unknown } | undefined;
  inner?: Scope;
}

/** What every command says about a call, besides its name. */
export function fieldsOf({
  occurrence,
  seen,
  inside,
  input,
}: Call): Pick<Call, "occurrence" | "seen" | "inside" | "input"> {
  return { occurrence, seen, inside, input };
}

/** The CRC-32 of a text. */
export function checksum(text: string): number {
  let sum = -1;
  for (const byte of new TextEncoder().encode(text)) {
    sum ^= byte;
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (0xedb88320 & -(sum & 1));
  }
  return ~sum >>> 0;
}

/** Cuts a text to a number of bytes. Different texts stay different. */
export function shortened(text: string, limit: number): string {
  const bytes = new TextEncoder().encode(text);
  if (bytes.length <= limit) return text;
  const end = `... (cut; ${hex(blake3(bytes)).slice(0, 16)})`;
  return cut(text, limit - end.length) + end;
}
