// Reports of usage that follow a step: `found = await task.step(…)`, and then `task.used({ dollars: found.cost })`.
//
// Such a report is about that step, so a replay does not count it again. It is sent before the next step begins.

import type { Run } from "./run.js";

/** A step whose occurrence is the number of the newest outcome with a counted report. */
const MARK = "(used)";

/** Those of one run. */
export class Between {
  isUnsent = false;
  private newest = 0;
  private marked?: number;

  constructor(private readonly run: Run) {}

  /** Takes a report outside of steps. False if an earlier run has sent it. */
  counts(): boolean {
    const { root, records, running } = this.run.replay;
    if (!root.followsStep) return true;
    this.marked ??= [...records.byId.values()].reduce(
      (most, { name, occurrence }) => (name === MARK ? Math.max(most, occurrence) : most),
      0,
    );
    // Code of a running step may lack its context.
    const isNew = [...running].some((call) => !records.isEntered(call));
    if (!isNew && (root.seen <= this.marked || records.unclaimed(undefined, ({ number = 0 }) => number > root.seen)))
      return false;
    [this.newest, this.isUnsent] = [root.seen, true];
    return true;
  }

  async send(): Promise<void> {
    const { task } = this.run;
    this.isUnsent = false;
    try {
      if (task.hasUsage) this.run.heard(await task.storeNote(task.note));
      if (this.run.claimed.limited) await this.mark(task.holder.queue);
    } catch {
      // The next report has the usage.
    }
  }

  /** Records what was counted: before the task is given back, and under a budget before the next step. */
  mark(queue: Pick<Run["agent"]["queue"], "step">): Promise<unknown> | undefined {
    const [{ id, fence }, seen] = [this.run.task, this.newest];
    this.newest = 0;
    return seen ? queue.step(id, fence, MARK, { occurrence: seen, seen }) : undefined;
  }
}
