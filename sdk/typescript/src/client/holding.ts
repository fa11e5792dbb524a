// What `hold` and `lead` return: locks and terms that are renewed until they are released.

import { Refusal } from "../errors.js";
import { type Block, around, enter, handled, takeTurn } from "../transport/blocks.js";
import { LEAVING, Lease } from "../transport/lease.js";
import type { CampaignOptions, CampaignReply } from "../verbs/election.js";
import { HeldError } from "../verbs/errors.js";
import type { AcquireOptions, AcquireReply } from "../verbs/lock.js";
import type { Synod } from "./client.js";
import { withoutKey } from "./repeats.js";

/**
 * Something that is held: it is renewed until it is released, and its signal fires when it is lost.
 *
 * `release` throws a `LeaseLostError` if it was lost. At the end of an `await using` block, the console gets this error, so that it does not hide an error of the block.
 */
export type Holding<T> = T & AsyncDisposable & { readonly signal: AbortSignal; release(): Promise<void> };

/** How something is kept and given back. */
interface Terms {
  ttlMs: number | undefined;
  renew(client: Synod): Promise<{ until: number }>;
  give(client: Synod): Promise<unknown>;
  /** Called when it is released or lost. */
  ended?(): void;
}

/** @internal Locks names as a holder of its own. */
export async function hold(
  client: Synod,
  names: string | string[],
  options: AcquireOptions,
): Promise<[Holding<AcquireReply>, Block]> {
  const held = await withoutKey(client, "lock.hold").lock.acquire(names, {
    ...options,
    separate: options.separate ?? true,
  });
  const { lock, fence } = held;
  return holding({ client, lock, names: [names].flat().join(", ") }, held, {
    ttlMs: options.ttlMs,
    renew: (client) => client.lock.renew(lock, fence),
    give: (client) => client.lock.release(lock, fence),
  });
}

/** The owner of the turns that no block encloses. */
const outermost = {};

/** @internal Campaigns. The node gives a session its own term again, so the blocks of one session take turns in this process. */
export async function lead(
  client: Synod,
  election: string,
  options: CampaignOptions,
): Promise<[Holding<CampaignReply>, Block]> {
  const [own, agent] = [withoutKey(client, "election.lead"), client.agentName ?? ""];
  const outer = around(client).findLast((block) => block.election === election && block.client.agentName === agent);
  let { waitMs } = options;
  let pass: (() => void) | undefined;
  if (agent.includes("@")) {
    const since = Date.now();
    pass = await takeTurn(
      outer ?? outermost,
      JSON.stringify([client.place, agent, election]),
      waitMs ?? 0,
      client.signal,
    );
    const detail = `another block of \`${agent}\` leads \`${election}\` or waits for it; send \`waitMs\` to wait longer`;
    if (!pass) throw new HeldError(detail, { code: "held", holder: agent.split("@")[0] });
    waitMs &&= Math.max(waitMs - (Date.now() - since), 1);
  }
  // After a question, a call of the task's client does not return.
  const forget = pass && handled(client)?.atHalt(pass);
  const led = await own.election
    .campaign(election, { ...options, waitMs })
    .finally(forget)
    .catch((error: unknown) => {
      pass?.();
      throw error;
    });
  const { term } = led;
  return holding({ client, election, term }, led, {
    ttlMs: options.ttlMs,
    renew: (client) => client.election.renew(election, term),
    give: async (client) => outer?.term === term || client.election.resign(election, term),
    ended: pass,
  });
}

async function holding<T extends { until: number }>(block: Block, held: T, terms: Terms): Promise<[Holding<T>, Block]> {
  const client = block.client.withOwnKey(undefined);
  const calm = client.withOptions({ patienceMs: 0 });
  const lease = new Lease(held.until, held.until ? terms.ttlMs : await sessionMs(client), (end) =>
    terms.renew(calm.endingWith(end)),
  );
  const end = (): void => {
    block.hasEnded = true;
    forget?.();
    terms.ended?.();
  };
  lease.signal.addEventListener("abort", end);
  const once = async (): Promise<void> => {
    block.hasEnded = true;
    lease.end();
    if (!lease.signal.aborted) {
      await terms
        .give(client.withOptions(LEAVING))
        .catch((error: unknown) => {
          if (!(error instanceof Refusal)) throw error;
          lease.lose(error.message);
        })
        .finally(end);
    }
    lease.signal.throwIfAborted();
  };
  let released: Promise<void> | undefined;
  const release = (): Promise<void> => {
    released ??= once().catch((error: unknown) => {
      released = undefined; // It can be tried again.
      throw error;
    });
    return released;
  };
  const dispose = (): Promise<void> => release().catch((error: unknown) => client.logger.warn(String(error)));
  const work = handled(client);
  const forget = work?.atHalt(async () => {
    await dispose();
    lease.lose(`task ${work.id} waits, so what its handler held is released`);
  });
  await work?.unlessHalted();
  const whole = Object.assign(held, { signal: lease.signal, release });
  // `await using` reads this at the start of its block, also if the lock came through another function.
  const get = (): typeof dispose => (enter(block), dispose);
  return [Object.defineProperty(whole, Symbol.asyncDispose, { get, configurable: true }) as Holding<T>, block];
}

/** How long the session of a client lasts without a call. What is bound to it has no deadline of its own. */
async function sessionMs(client: Synod): Promise<number | undefined> {
  const [name = "", number] = (client.agentName ?? "").split("@");
  const shown = await client
    .withOptions(LEAVING)
    .forWork(undefined)
    .agent.show(name)
    .catch(() => undefined);
  return shown?.sessions.find(({ session }) => `${session}` === number)?.ttlMs;
}
