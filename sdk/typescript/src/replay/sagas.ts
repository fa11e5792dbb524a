// `task.saga`: a function that undoes its steps when an error or a cancel leaves it.
//
//   an error ─▶ its branches begin nothing new ─▶ their steps and children end ─▶ the undos, in reverse ─▶ throw

import { FatalError } from "../errors.js";
import { callAround, inBranch, inCall } from "../transport/blocks.js";
import { atMost, turn } from "../transport/http.js";
import { Branch, type Call, type Scope } from "./call.js";
import type { Run } from "./run.js";
import type { Step, StepOptions } from "./step.js";
import { outcome, step } from "./steps.js";
import { LINGER_MS } from "./timeouts.js";

/** The grace period that a saga asks for if its worker has none. */
const GRACE_MS = 900_000;

/** Options of an undo. It is always shielded. */
export type UndoOptions = Omit<StepOptions, "schema" | "shielded">;

/** What the function of `task.saga` gets. */
export class Saga {
  private readonly scope: Scope;
  private readonly undos: [string, (step: Step) => unknown, UndoOptions][] = [];
  /** The steps and spawns of its function, with what settles at their outcomes. */
  private readonly made = new Map<Call, Promise<unknown>>();
  private stage: "running" | "undoing" | "ended" = "running";

  /** @internal */
  constructor(private readonly run: Run) {
    this.scope = run.scope;
  }

  /**
   * Registers a step that runs if an error or a cancel leaves the saga. The last one runs first.
   *
   * Register it before its step if that may lose its answer, or after it to use its result.
   */
  readonly undo = (name: string, body: (step: Step) => unknown, options: UndoOptions = {}): void => {
    if (typeof body !== "function")
      throw new FatalError(`the undo \`${name}\` needs a function, not its result; write \`() => …\``);
    if (this.stage === "ended")
      this.run.checks.stop(`the undo \`${name}\` comes after the end of its saga; register it before its step`);
    if (this.run.scope !== this.scope)
      this.run.checks.stop(
        `the undo \`${name}\` is inside of a step, so a replay would lose it (rule 5); register it before or after that step`,
      );
    this.undos.push([name, body, options]);
  };

  /** @internal Refuses a new call of a branch that an error has left behind. */
  admit(call: Call): void {
    const isNew = call.scope === this.scope && !call.isShielded && !this.run.replay.records.byId.has(call.id);
    if (isNew && this.stage !== "running")
      throw new FatalError(`\`${call.name.slice(0, 60)}\` does not begin, because its saga has ended`);
  }

  /** @internal */
  note(call: Call, ends: Promise<unknown>): void {
    if (call.scope === this.scope && !call.terms) this.made.set(call, ends);
  }

  /** @internal */
  async around<T>(body: (saga: Saga) => T | PromiseLike<T>): Promise<T> {
    const { run } = this;
    if (run.current?.call.hasTimeout)
      return run.fail(
        new FatalError("a timeout would cut off the undos of this saga; limit its steps, or race it with `task.first`"),
      );
    if (!run.terms.cancelGraceMs) {
      // Only as a step has the request a place among the calls of branches.
      await step(run, run.call("step", "saga", "(saga)"), () => run.askForGrace(GRACE_MS), {});
      run.terms = { ...run.terms, cancelGraceMs: GRACE_MS };
    }
    try {
      const result = await inCall({ sagas: [...(callAround().sagas ?? []), this] }, () => body(this));
      // This call throws a cancel that comes during the last step.
      await outcome(run, Object.assign(run.call("sleep", "saga", "end"), { terms: { sleep: "end", forMs: 0 } }));
      return result;
    } catch (error) {
      this.stage = "undoing";
      // Also the loser of a race undoes its steps.
      if (!run.task.lost) await inBranch(new Branch(), () => this.compensate());
      throw error;
    } finally {
      this.stage = "ended";
    }
  }

  private async compensate(): Promise<void> {
    const { run, made } = this;
    if ([...made.keys()].some(({ stage }) => stage === "open" || stage === "running"))
      await Promise.allSettled(made.values()).then(turn);
    // A step that has timed out or lost a race may still be at work.
    const late = () => [...run.bodies].filter(([, { call, scope }]) => made.has(call) && !scope.counts.size);
    if (late().length) await atMost(LINGER_MS, Promise.allSettled(late().map(([body]) => body)));
    for (const [, { name }] of late())
      run.checks.note(`\`${name}\` was still running when its saga began to undo; check whether it had its effect`);
    const children = [...made.keys()].flatMap(({ id }) => run.replay.records.byId.get(id)?.child ?? []);
    const gather = { terms: { children, all: true }, isShielded: true };
    if (children.length) await outcome(run, Object.assign(run.call("gather", "saga", "children"), gather));
    for (const child of children) run.checks.children.delete(child);
    for (let last, call; (last = this.undos.pop());) {
      do call = run.call("step", "saga", last[0]);
      while (run.replay.records.isOutdated(call));
      await step(run, call, last[1], { ...last[2], shielded: true });
    }
  }
}
