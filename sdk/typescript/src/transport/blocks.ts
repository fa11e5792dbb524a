// The blocks of `hold` and `lead` around the running code, and the handler and step that it belongs to.
//
//   const lock = await hold(…) ─▶ the rest of this function, and all that it starts, is inside ─▶ lock.release()
//
// A block re-enters what its enclosing blocks hold, and excludes all other blocks.
// Blocks are kept in an `AsyncLocalStorage`. Browsers have none, so there every block is independent.

import type { Synod } from "../client/client.js";
import { isServer } from "../find.js";
import type { ModelStep } from "../meter/exchange.js";
import type { Reservation } from "../meter/purse.js";
import type { Branch } from "../replay/call.js";
import type { Block as UnderKey } from "../replay/keys.js";
import type { Saga } from "../replay/sagas.js";
import type { Step } from "../replay/step.js";
import type { Held } from "../worker/held.js";
import { atMost } from "./http.js";

/** How many enclosing locks the node takes. */
const INSIDE_MAX = 64;

/** A block that holds a lock or leads an election. */
export interface Block {
  readonly client: Synod;
  readonly lock?: number;
  /** What it has locked. */
  readonly names?: string;
  readonly election?: string;
  readonly term?: number;
  /** A promise can outlive the block that started it. */
  hasEnded?: boolean;
}

/** What the meter and the steps know about the running code. */
interface Around {
  /** The `task.reserve` around it. */
  readonly covering?: Reservation;
  readonly model?: ModelStep;
  /** Whether it sends a request that is metered already. */
  readonly isSending?: boolean;
  /** The blocks of `task.hold` in which it was started. */
  readonly keys?: readonly UnderKey[];
  /** The sagas in which it was started. */
  readonly sagas?: readonly Saga[];
}

interface Scope extends Around {
  readonly blocks: Block[];
  readonly work?: Held;
  readonly step?: Step;
  readonly branch?: Branch;
}

// Loaded without `await`, because the first `hold` of a program already needs it.
const hooks = isServer ? process.getBuiltinModule?.("node:async_hooks") : undefined;
const storage = hooks && new hooks.AsyncLocalStorage<Scope>();

function scope(): Scope {
  return storage?.getStore() ?? { blocks: [] };
}

let newest: Held | undefined;

/** The work whose handler was called last, and that whose handler has started the running code. */
export const newestWork = (): Held | undefined => newest;
export const workAround = (): Held | undefined => storage?.getStore()?.work;

export const callAround = (): Around => scope();

export function inCall<T>(own: Around, call: () => T): T {
  return storage ? storage.run({ ...scope(), ...own }, call) : call();
}

/** Calls a handler, outside of all blocks. */
export function handling<T>(work: Held, handler: () => T): T {
  newest = work;
  return storage ? storage.run({ blocks: [], work }, handler) : handler();
}

/** Returns what later calls the function of a step in the present context, which may also have a span. */
export function stepping(): <T>(step: Step, call: () => Promise<T>) => Promise<T> {
  const [outer, context] = [{ ...scope(), branch: branchAround() }, hooks && new hooks.AsyncResource("synod.step")];
  return (step, call) => {
    const forget = outer.branch?.atDrop(step.branch.drop);
    return (
      storage && context
        ? context.runInAsyncScope(() => storage.run({ ...outer, step, branch: step.branch }, call))
        : call()
    ).finally(forget);
  };
}

/** Binds a function to the present context. */
export function here<Args extends unknown[], T>(call: (...args: Args) => T): (...args: Args) => T {
  return hooks ? hooks.AsyncResource.bind(call) : call;
}

/** The branch of the code that runs now, where there is no storage. */
let branching: Branch | undefined;

/** Calls a function as a branch that can be given up. */
export function inBranch<T>(branch: Branch, call: () => T): T {
  if (storage) return storage.run({ ...scope(), branch }, call);
  const outer = branching;
  branching = branch;
  try {
    return call();
  } finally {
    branching = outer;
  }
}

export function branchAround(): Branch | undefined {
  return storage ? storage.getStore()?.branch : branching;
}

/** The step whose function has started the running code. */
export function stepAround(): Step | undefined {
  return storage?.getStore()?.step;
}

/** The task or job whose handler is running. */
export function handled(client: Synod): Held | undefined {
  return scope().work ?? client.work;
}

/** The enclosing blocks in the node and space of this client, the innermost last. */
export function around(client: Synod): Block[] {
  return scope().blocks.filter((block) => !block.hasEnded && block.client.isInSpaceOf(client));
}

/** The numbers of the enclosing locks. */
export function locksAround(client: Synod): number[] {
  return around(client)
    .flatMap((block) => block.lock ?? [])
    .slice(-INSIDE_MAX);
}

/** Makes it the innermost block of the running code. Only right after an `await`: before, it would reach the caller too. */
export function enter(block: Block): void {
  const { blocks, ...rest } = scope();
  if (!blocks.includes(block))
    storage?.enterWith({ blocks: [...blocks.filter((outer) => !outer.hasEnded), block], ...rest });
}

/** The block of the code that continues now. */
let entering: Block | undefined;
let waiting = 0;
/** Bun and Deno do not call such hooks. */
const hook =
  hooks && !("bun" in process.versions || "deno" in process.versions)
    ? hooks.createHook({ before: () => entering && enter(entering) })
    : undefined;

/**
 * Returns a promise whose awaiting code continues inside of the block.
 *
 * `await` saves its context before the block exists, and to enter earlier would put the caller's other promises inside too.
 * So a hook enters the block in the reactions of this promise, which are queued between two microtasks of this function.
 */
export function entered<T>(acquire: () => Promise<[T, Block]>): Promise<T> {
  // The caller's `await` is tracked only if this comes first.
  if (waiting++ === 0) hook?.enable();
  const end = (): void => {
    entering = undefined;
    if (--waiting === 0) hook?.disable();
  };
  const acquired = storage ? storage.run(scope(), acquire) : acquire();
  return new Promise((done, failed) => {
    const resume = ([held, block]: [T, Block]): void => {
      void Promise.resolve().then(() => (entering = block));
      done(held);
      void Promise.resolve().then(end);
    };
    acquired.then(resume, (error: Error) => {
      failed(error);
      end();
    });
  });
}

const turns = new WeakMap<object, Map<string, Promise<void>>>();

/** Waits until no other block has the turn with this owner and key. Returns the function that passes it on, or nothing after `waitMs`. */
export async function takeTurn(
  owner: object,
  key: string,
  waitMs: number,
  signal?: AbortSignal,
): Promise<(() => void) | undefined> {
  const taken = turns.get(owner) ?? new Map<string, Promise<void>>();
  turns.set(owner, taken);
  for (const end = Date.now() + waitMs; taken.has(key);) {
    if (Date.now() >= end) return undefined;
    await atMost(end - Date.now(), taken.get(key)!, signal);
  }
  let passed: () => void;
  const turn = new Promise<void>((done) => (passed = done));
  taken.set(key, turn);
  return () => {
    if (taken.get(key) === turn) taken.delete(key);
    passed();
  };
}
