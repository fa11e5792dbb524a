// The order of recorded answers of models. The machine does not deliver them, so each waits for its turn.
//
// An answer of an earlier run is delivered when all that had come before it has happened again:
// the calls that were made by then, and the answers with lower numbers. `input` has the newest outcome before each call.

import { sleep } from "../transport/http.js";
import type { Records, Shown } from "./records.js";

/** The digest of such steps. */
export const MARK = "(by input)";
const LOOK_MS = 2;
/** How much longer than before a branch may take. After that, the program has taken another way. */
const LATE_MS = 1_000;
/** The most time that the program gets for an answer before the next parallel one. */
const GAP_MAX_MS = 50;

const begun = ({ digest, input = 0, number = 0 }: Shown): number => (digest === MARK ? input + 0.5 : number);

/** Those of one scope. */
export class Turns {
  private readonly expected: Shown[];
  private readonly waiting = new Set<number>();
  private moved = 0;
  private last = { order: 0, ended: 0 };

  constructor(
    private readonly records: Records,
    path: string | undefined,
  ) {
    this.expected = records.ofEarlierRuns(path).sort((one, other) => begun(other) - begun(one));
  }

  private lacksCall(order: number, givesUp: boolean): boolean {
    for (let next; (next = this.expected.at(-1)) && begun(next) < order; this.expected.pop())
      if (!givesUp && !this.records.isClaimed(next)) return true;
    return false;
  }

  /** Waits until it is the turn of a record. */
  async take({ digest, order = 0, input = 0, began = 0, ended = 0 }: Shown, signal?: AbortSignal): Promise<void> {
    if (digest !== MARK) return;
    this.waiting.add(order);
    this.moved = performance.now();
    try {
      for (;;) {
        const isLate = performance.now() > this.moved + ended - began + LATE_MS;
        const ahead = [...this.waiting].filter((other) => other < order).length;
        if ((isLate || !ahead) && !this.lacksCall(order, isLate)) break;
        await sleep(LOOK_MS * (1 + Math.min(ahead, 100)), signal);
      }
      const gapMs = this.last.order > input ? Math.min(ended - this.last.ended, GAP_MAX_MS) : -1;
      for (let ms = 0; ms <= gapMs; ms += LOOK_MS) await sleep(LOOK_MS, signal);
      [this.last, this.moved] = [{ order, ended }, performance.now()];
    } finally {
      this.waiting.delete(order);
    }
  }
}
