// Leases, renewed in the background.
//
//   Lease ──after a third of its time──▶ renew ─┬─▶ repeat
//                                               └─▶ refused: lost; its signal fires
//
// A node that does not answer ends no lease: it grants nothing to others, and after its restart it gives leases their full time again.
// So only a refusal ends a lease.

import { LeaseLostError, Refusal } from "../errors.js";

/** The shortest pause between renewals. */
export const OFTEN_MS = 25;
/** The assumed time of a session whose time is not known. */
const SESSION_MS = 30_000;
/** Options of calls that give something back: it also ends by itself, so they wait only a short time for a node that is away or frozen. */
export const LEAVING = { patienceMs: 3_000, timeoutMs: 1_500, signal: undefined };

/** Renews something that the node leases to this agent, until `end` is called. */
export class Lease {
  private readonly controller = new AbortController();
  private timer?: ReturnType<typeof setTimeout>;
  private readonly ended = new AbortController();

  /** `renew` sends one renewal, without retries, and returns the new deadline. Its signal keeps a frozen node from delaying the exit of the process. */
  constructor(
    until: number,
    /** The whole time of the lease, or of the session that it is bound to. */
    private readonly ttlMs: number | undefined,
    private readonly renew: (end: AbortSignal) => Promise<{ until?: number }>,
  ) {
    this.wait(this.left(until));
  }

  /** Fires when the lease is lost. */
  get signal(): AbortSignal {
    return this.controller.signal;
  }

  /** Stops the renewals. The lease itself ends when it is released, or at its deadline. */
  end(): void {
    this.ended.abort();
    clearTimeout(this.timer);
  }

  /** Fires the signal, and stops the renewals. */
  lose(why: string): void {
    this.end();
    this.controller.abort(new LeaseLostError(why));
  }

  private left(until = 0): number {
    // The clock of this machine may be behind that of the node.
    return until ? Math.min(until - Date.now(), this.ttlMs ?? Infinity) : (this.ttlMs ?? SESSION_MS);
  }

  private wait(left: number): void {
    if (!this.ended.signal.aborted) this.timer = setTimeout(() => void this.again(), Math.max(left / 3, OFTEN_MS));
  }

  private async again(): Promise<void> {
    try {
      this.wait(this.left((await this.renew(this.ended.signal)).until));
    } catch (error) {
      if (error instanceof Refusal) this.lose(error.message);
      else this.wait(OFTEN_MS * 12);
    }
  }
}
