// The recorded steps of a task, during one run of its handler.
//
// A step is found by its kind, name and occurrence, so parallel calls may end in any order.

import type { Synod } from "../client/client.js";
import { FatalError } from "../errors.js";
import type { Payload } from "../handle.js";
import type { StepsOptions, StepsStep } from "../verbs/queue.js";

/** The most steps in one reply. */
const PAGE_MAX = 1_000;

/** A step as the node lists it, with its place in that list. */
export type Shown = StepsStep & { result?: Payload; resultRedacted?: boolean; place: number };
type Kind = Shown["kind"];

/** What the node has recorded, and how often the handler has used each name. */
export class Recorded {
  private readonly calls = new Map<string, number>();
  private readonly steps = new Map<string, Shown>();
  private readonly children = new Map<number, Shown>();

  constructor(private readonly client: Synod, private readonly task: number) {}

  /** Counts a call, and returns its occurrence. */
  count(kind: Kind, name: string): number {
    const key = `${kind} ${name}`;
    const occurrence = (this.calls.get(key) ?? 0) + 1;
    this.calls.set(key, occurrence);
    return occurrence;
  }

  /** Reads steps from the node. */
  async read(which: StepsOptions = {}): Promise<void> {
    for await (const listed of this.client.queue.steps(this.task, { ...which, limit: PAGE_MAX })) {
      const step = Object.assign(listed, { place: this.steps.size });
      this.steps.set(`${step.kind} ${step.occurrence} ${step.name}`, step);
      if (step.child !== undefined) this.children.set(step.child, step);
    }
  }

  find(kind: Kind, name: string, occurrence: number): Shown | undefined {
    return this.steps.get(`${kind} ${occurrence} ${name}`);
  }

  /** The step that has spawned a child, if the child has ended. */
  endOf(child: number): Shown | undefined {
    const step = this.children.get(child);
    return step?.state === "open" ? undefined : step;
  }

  /** The answers of people, oldest first. */
  answers(): Shown[] {
    return [...this.steps.values()].filter(({ kind, state }) => kind === "answer" && state === "done");
  }

  /** The error for a record that the handler cannot use. */
  unusable({ name, occurrence }: Shown, why: string): FatalError {
    const word = /^[\w./:-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
    const which = occurrence > 1 ? ` --occurrence ${occurrence}` : "";
    return new FatalError(`the step \`${name}\` ${why}; run it again with \`synod queue retry ${this.task} --from ${word}${which}\``);
  }
}
