// Programs that report the usage of their models themselves, with `task.used({ cost, tokens })`.
//
// Such a report counts only as far as it exceeds what the meter has booked for the same code.
// It often comes after the last call, too late to decide whether a model without a price may be called.
// So the source of the program is searched for one, and trusted until a task of the queue ends without.

import { isServer } from "../find.js";
import { pathOf } from "../replay/call.js";
import type { Step } from "../replay/step.js";
import { type Amounts, addUsage, nothing } from "../values/usage.js";
import type { FinishUsage } from "../verbs/queue.js";
import type { Held } from "../worker/held.js";
import type { Task } from "../worker/task.js";

const REPORT = /\bused\(\s*\{[^}]*\bcost\b/;
const IMPORT = /(?:from|import|require)\s*\(?["'](\.[^"']+)/g;
const FILES_MAX = 1_000;

/** Whether the tasks of a queue have been seen to report their cost. */
const reporting = new Map<string | undefined, boolean>();
let hasSource: boolean | undefined;
let isExplained = false;

/** Searches the main file, and those that it imports by their paths. */
function sourceReports(): boolean {
  if (!isServer || !process.getBuiltinModule) return false;
  const [fs, path] = [process.getBuiltinModule("node:fs"), process.getBuiltinModule("node:path")];
  const files = new Set(process.argv.slice(1, 2));
  for (const name of files) {
    const file = [name, name.replace(/(\.js)?$/, ".ts"), `${name}.js`].find(
      (one) => fs.existsSync(one) && fs.statSync(one).isFile(),
    );
    const text =
      file && files.size < FILES_MAX ? fs.readFileSync(file, "utf8").replace(/^\s*(\/\/|\/?\*).*/gm, "") : "";
    if (REPORT.test(text)) return true;
    for (const [, other] of text.matchAll(IMPORT)) files.add(path.resolve(name, "..", other!));
  }
  return false;
}

const isInside = (path: string, outer: string): boolean => !outer || `${path}/`.startsWith(`${outer}/`);

/** What the meter has booked in one attempt, and no report of the program has matched. */
export class Reports {
  /** The paths of the tools of agents, whose reports are about their own work. */
  readonly tools = new Set<string>();
  /** By the path of the step. */
  private readonly booked = new Map<string, Required<FinishUsage>>();
  private readonly task: Task | undefined;
  private isOwed = false;
  private hasReported = false;
  private hasEarlier = false;

  constructor(private readonly held?: Held) {
    this.task = held?.kind === "task" ? (held as Task) : undefined;
  }

  /** Returns whether the program reports the cost of a call that has no price. */
  expectCost(): boolean {
    const isExpected = reporting.get(this.task?.queue) ?? (hasSource ??= sourceReports());
    this.isOwed ||= isExpected;
    return isExpected;
  }

  /** After the handler has returned: whether the report that was expected is missing. */
  end(): boolean {
    if (this.isOwed && !reporting.has(this.task?.queue)) reporting.set(this.task?.queue, false);
    return this.isOwed && !this.hasReported;
  }

  book(path: string, usage: FinishUsage): void {
    this.booked.set(path, addUsage(this.booked.get(path) ?? nothing(), usage));
  }

  /** Returns the part of a report that the meter has not booked. */
  beyond(step: Step | undefined, { dollars, ...given }: Amounts, hasAdapter: boolean): Amounts {
    for (const record of (!this.hasEarlier && this.task?.run.replay.records.byId.values()) || [])
      if (record.began && record.name.split(" ").includes("model"))
        this.book(pathOf(record), { cost: record.usage?.cost });
    this.hasEarlier = true;
    const [report, path] = [addUsage(nothing(), given), step?.scope.path ?? ""];
    if (!report.cost && !report.tokens) return { ...report, dollars };
    let own = [...this.booked].filter(([where]) => isInside(where, path));
    // A step of its own keeps a replay from repeating the report.
    if (!own.length && hasAdapter && ![...this.tools].some((tool) => isInside(path, tool))) own = [...this.booked];
    this.hasReported ||= report.cost > 0;
    if (own.length && report.cost) reporting.set(this.task?.queue, true);
    for (const [, usage] of own)
      for (const name of ["tokens", "cost"] as const) {
        const common = Math.min(usage[name], report[name]);
        [usage[name], report[name]] = [usage[name] - common, report[name] - common];
        if (!common || name !== "cost" || isExplained) continue;
        isExplained = true;
        this.held?.holder.logger.warn(
          "a `cost` is taken for that of model calls, which is counted; report others as `dollars`",
        );
      }
    return { ...report, dollars };
  }
}
