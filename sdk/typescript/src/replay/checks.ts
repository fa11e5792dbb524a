// Notices where a run cannot keep the contract of replay. That ends the task.

import { type FailedError, FatalError, OutageError, TaskCancelled } from "../errors.js";
import { CUT, unusableOf, verdict } from "../values/providers.js";
import { membersOf } from "../values/reason.js";
import { type Call, type Scope, isBookkeeping, shortened } from "./call.js";
import { lostAnswer } from "./doubts.js";
import { type Shown, isMarked } from "./records.js";
import { advice } from "./results.js";
import type { Run } from "./run.js";

/** A handler that has caught the cancel this often would never end. */
const REFUSALS_MAX = 100_000;
const WARNINGS_MAX = 5;
const CAUSES_MAX = 1_000;
const RULE = "code between calls must be deterministic, and changed code needs `task.version`";
const CAUTION = "; if it is a compensation, begin at the earliest step that it has undone";
const ADVICE =
  "an answer counts only for the same words and options; make what the question quotes in a `task.step`, or store it with `task.progress` and read it from `task.note`";

/** The checks of one run. */
export class Checks {
  /** Settles when the node has all warnings. */
  sent?: Promise<unknown>;
  /** The recorded failures that the handler has got. */
  readonly thrown = new Map<unknown, Shown>();
  /** What the `lock.hold` around a wait has locked. */
  readonly locks = new WeakMap<Call, string>();
  /** The scopes in which the call of a model has found no recorded answer. */
  readonly paidIn = new Set<Scope>();
  /** The recorded requests to models that have failed in this run, with their `tries`, the newest last. */
  readonly failedRequests = new Map<string, Shown>();
  /** The number of the newest outcome that a `task.step` has followed. */
  actedOn = 0;
  /** For an error, or the failure of a step: the number of the unusable reply that has caused it. */
  readonly badReplies = new WeakMap<object, number>();
  /** The children that no `gather` has asked for, with the numbers of their spawns. */
  readonly children = new Map<number, [Call, number]>();
  /** The errors and numbers of the children whose deaths the handler has got, by their inputs and names. */
  readonly dead = new Map<string, [FailedError, number]>();
  private readonly warnings = new Set<string>();
  /** The calls that the handler has made after it got its cancel, and that no shield covers. */
  private readonly unshielded: Call[] = [];

  constructor(private readonly run: Run) {}

  /** Ends the task. */
  stop(text: string): void {
    this.run.abort(new FatalError(text));
  }

  /** Takes a call that breaks rule 8. The task is dead once its shielded steps have run. */
  noteUnshielded(call: Call): void {
    for (let step = this.run.current; step; step = step.outer) step.scope.isUnrecorded = step.scope.isRefused = true;
    if (this.unshielded.push(call) >= REFUSALS_MAX) this.stopUnshielded();
  }

  stopUnshielded(): void {
    const [call] = this.unshielded;
    if (call)
      this.stop(
        `the ${call.kind} \`${call.name.slice(0, 60)}\` is called after the cancel, and is not shielded (rule 8); let \`TaskCancelled\` pass, and compensate with \`task.saga\` or \`shielded\`; then a retry of the task goes on`,
      );
  }

  /** A warning that never fails the task. */
  note(text: string): void {
    const { task } = this.run;
    if (this.warnings.has(text) || this.warnings.add(text).size > WARNINGS_MAX) return;
    task.holder.logger.warn(`task ${task.id}: ${text}`);
    this.tell(task.holder.queue.annotate(task.id, task.fence, { warning: shortened(text, 1_000) }));
  }

  private tell(request: Promise<unknown>): void {
    // The next command gets the error too.
    this.sent = Promise.allSettled([this.sent, request]);
  }

  /** Stops a run that does not follow its records. */
  depart(what: string, record: Shown, caution = ""): void {
    if (this.run.replay.records.versions.size) return void this.passOn(`${what}; ${RULE}`);
    const { id } = this.run.task;
    this.stop(
      `${what} (rule 6); ${RULE}; correct the code and retry the task; or accept its records with \`synod queue retry ${id} --force\`; or ${advice(id, record)}${caution}`,
    );
  }

  /** Ends the run as in an outage. During a deployment, another worker has the code for this task. */
  passOn(why: string): Promise<never> {
    return this.run.fail(new OutageError(`${why}; it waits for a worker with other code`));
  }

  skipped(deed: string, record: Shown): void {
    this.depart(`the handler has ${deed} without the recorded ${record.kind} \`${record.name}\``, record, CAUTION);
  }

  /** The recorded failures that have led to an error. The search stops at each of them. */
  causes(error: unknown): Shown[] {
    const errors = new Set([error]);
    for (const one of errors) {
      if (this.thrown.has(one) || !(one instanceof Error)) continue;
      const members: unknown[] = "errors" in one && Array.isArray(one.errors) ? one.errors : [];
      for (const other of [one.cause, ...members]) if (other !== undefined) errors.add(other);
    }
    const found = [...errors].flatMap((one) => this.thrown.get(one) ?? []).slice(0, CAUSES_MAX);
    // A client makes its own error from a status.
    return found.length || !(verdict(error) || (error as Error | undefined)?.message === CUT)
      ? found
      : [...this.failedRequests.values()].slice(-1);
  }

  /** Whether an error passes the cancel on. A batch may add the failures from before the cancel. */
  endsCancel(error: unknown): boolean {
    const { cancel } = this.run.replay.records;
    const isEarlier = (one: unknown): boolean => (this.thrown.get(one)?.order ?? Infinity) < cancel!.order!;
    const members = cancel ? membersOf(error) : [];
    const others = members.filter((one) => !(one instanceof TaskCancelled));
    return others.length < members.length && others.every(isEarlier);
  }

  /** Whether a step has followed one of the failures that have led to an error. */
  hasActedOn(error: unknown): boolean {
    const orders = this.causes(error).map(({ order }) => order!);
    for (const { order, causes = [] } of [...this.thrown.values()].reverse())
      if (orders.includes(order!)) orders.push(...causes);
    return orders.some((order) => order <= this.actedOn);
  }

  /** The number of the unusable reply that has caused an error in the scope with this path. */
  badReply(error: unknown, path?: string): number | undefined {
    const unusable = unusableOf(error);
    if (!unusable) return undefined;
    const known = this.causes(error)[0] ?? (this.badReplies.has(unusable) && unusable);
    if (known) return this.badReplies.get(known);
    // A parallel agent may have a newer reply.
    const replies = [...(this.run.replies.get(path)?.values() ?? [])].sort((a, b) => b.order - a.order);
    const order = (replies.find(({ text }) => text === (unusable.text ?? "")) ?? replies[0])?.order;
    if (order) this.badReplies.set(unusable, order);
    return order;
  }

  /** Whether a step has followed the unusable reply that has caused an error: the handler may have compensated. */
  followsBadReply(error: unknown): boolean {
    return (this.badReply(error) ?? Infinity) <= this.actedOn;
  }

  noteHandledReply(): void {
    this.note("the unusable reply of a model stays, because a step followed it; to begin again, retry with `--from`");
  }

  private get unusedAnswer(): Shown | undefined {
    const { newest } = this.run.task.questions;
    return newest && !this.run.replay.records.isClaimed(newest) ? newest : undefined;
  }

  /** Looks at the open waits before they are sent. */
  waits(givesBack: boolean): void {
    const { replay } = this.run;
    const unused = this.unusedAnswer;
    for (const call of replay.waits) {
      const lock = givesBack && this.locks.get(call);
      if (lock)
        this.stop(
          `the lock on \`${lock}\` is released while the task waits for \`${call.name.slice(0, 60)}\`, but what was read under it is replayed; use \`task.hold\``,
        );
      if (unused && call.kind === "answer" && call.inside === unused.inside && !replay.records.byId.has(call.id))
        this.changed(call, unused);
    }
  }

  /** Stops a task whose question has changed between runs. */
  private changed(call: Call, unused: Shown): void {
    const now = shown({ name: call.name, options: call.terms?.options });
    this.stop(`the answer to ${shown(unused)} was not used, and the question is now ${now}; ${ADVICE}`);
  }

  noteLostAnswers(): void {
    const doubted = [...this.run.replay.records.byId.values()].filter((one) => one.state === "failed" && isMarked(one));
    const more = doubted.length > 1 ? `, and so may ${doubted.length - 1} more` : "";
    if (doubted[0]) this.note(lostAnswer(doubted[0]).replace("; check", `${more}; check`));
  }

  /** Reports what a handler leaves unfinished. Without an outcome in between, it has not lost a race. */
  leaves(): void {
    const { calls, seen } = this.run.replay.root;
    const left = [...calls].find((call) => !call.terms && call.seen === seen && !isBookkeeping(call));
    if (left) this.stop(`the handler has returned without waiting for \`${left.name.slice(0, 60)}\`; add \`await\``);
    this.leavesChildren("has returned");
  }

  /** Reports the last child that a handler has not gathered. */
  leavesChildren(ends: "has returned" | "restarts"): void {
    const [child, number] = [...this.children.values()].at(-1) ?? [];
    const text = `the handler ${ends} without gathering \`${child?.name.slice(0, 60)}\`, which is cancelled if it is unfinished`;
    if (number === this.run.replay.root.seen) this.stop(text);
    else if (child) this.note(text);
  }

  /** Looks for records that a handler has left out on its way to the end. */
  returned(): void {
    const { task, replay } = this.run;
    task.opened?.swallowed.checkLast(this.run, (text) => this.note(text));
    for (const record of replay.records.byId.values()) {
      if (record.kind !== "step" || isBookkeeping(record)) continue;
      for (const { path } of record.name.startsWith("model ") && record.state === "done" ? this.paidIn : [])
        if (path === record.inside && !replay.records.isClaimed(record))
          this.note(
            "calls were made again, although answers are recorded; their input has changed: wrap all tools in `step`, and take the time of a prompt from `task.now`",
          );
    }
    this.noteLostAnswers();
    const hold = [...replay.waits].find(
      ({ kind, inside, seen }) => kind === "hold" && !inside && seen === replay.root.seen,
    );
    if (hold) this.stop(`the hold of \`${hold.name}\` was never awaited, so its function has not run; add \`await\``);
    const unused = this.unusedAnswer;
    if (unused && !unused.inside && !this.run.task.questions.areRead)
      this.stop(`the answer to ${shown(unused)} was not used; ${ADVICE}`);
    // The loser of a `Promise.race` may have gone on for longer in an earlier run.
    const skipped = !replay.root.calls.size && replay.expected(undefined);
    if (skipped) this.skipped("returned", skipped);
  }
}

function shown({ name, options }: { name: string; options?: string[] | undefined }): string {
  return `${JSON.stringify(name.slice(0, 100))} ${options?.length ? JSON.stringify(options).slice(0, 50) : ""}`.trimEnd();
}
