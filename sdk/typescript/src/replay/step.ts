// A step, as its function gets it.

import { blake3, hex } from "../values/blake3.js";
import type { Payload } from "../handle.js";
import { addUsage, nothing } from "../worker/held.js";
import type { Run } from "./run.js";
import type { Schema } from "../values/schema.js";
import type { FinishUsage } from "../verbs/queue.js";

/** Options of a step. */
export interface StepOptions<Returned = Payload, Result = Returned> {
  /** A Standard Schema. The step returns what it makes of the JSON; a result that does not fit is not recorded. */
  schema?: Schema<Returned, Result> | undefined;
  /** A digest of the input, of at most 64 bytes. The task fails if the step was recorded with another one. */
  digest?: string | undefined;
}

/** A step that is running. */
export class Step {
  /** @internal Whether its function has ended. What that left running is outside of the step. */
  hasEnded = false;
  private usage?: Required<FinishUsage>;

  /** @internal */
  constructor(
    /** @internal */
    readonly run: Run,
    /** Its name. */
    readonly name: string,
    /** Which step with this name it is, from 1. */
    readonly occurrence: number,
  ) {}

  /** An idempotency key for other services. It is the same in every attempt, and changes with a retry from a step. */
  get key(): string {
    const parts = JSON.stringify([...this.run.identity, this.name, this.occurrence]);
    return hex(blake3(new TextEncoder().encode(parts))).slice(0, 32);
  }

  /** Counts what the step uses, like `task.used`. It is recorded with the result. */
  readonly used = (usage: FinishUsage): void => {
    if (this.hasEnded || this.run.task.lost) this.run.task.count(usage);
    else addUsage((this.usage ??= nothing()), usage);
  };

  /** Appends output, like `task.emit`. It is withdrawn unless the step is recorded. */
  readonly emit = (data: Payload): void => this.run.emit(data, this);

  /** @internal */
  takeUsage(): FinishUsage | undefined {
    const { usage } = this;
    this.usage = undefined;
    return usage && Object.fromEntries(Object.entries(usage).filter(([, amount]) => amount));
  }

  /** @internal Leaves its usage to the task: a step without a record has cost something too. */
  abandon(): void {
    this.run.task.count(this.takeUsage() ?? {});
  }
}
