// Carries out a step, with its tries, and turns its record into a result or an error.

import { FatalError, RateLimitedError, Refusal, TaskCancelled, UnknownError } from "../errors.js";
import type { Payload } from "../handle.js";
import { callAround, inBranch, stepAround, stepping } from "../transport/blocks.js";
import { trying } from "../transport/trace.js";
import { chain, verdict } from "../values/providers.js";
import { checkShapes, fitted } from "../values/schema.js";
import type { StepOptions as Fields } from "../verbs/queue.js";
import { Branch, type Call, NAME_MAX, Scope, fieldsOf, idOf, isBookkeeping, isByInput, shortened } from "./call.js";
import { checkDoubt, isInDoubt, noteDoubt } from "./doubts.js";
import { type Described, copied, described } from "./failures.js";
import { type Next, atWork } from "./keys.js";
import { PAUSE, Replay } from "./machine.js";
import { checkSubject } from "./questions.js";
import { OWN, type Shown, isForced } from "./records.js";
import { advice, inBlob, sizeOf, stored, valueOf } from "./results.js";
import { type Run, checkText, explained } from "./run.js";
import { staleAfter } from "./stale.js";
import { Step, type StepOptions, spaceOf } from "./step.js";
import { barrier, limited } from "./timeouts.js";

const DIGEST_MAX = 64;
export const DISCARDS_MAX = 100;
/** The longest pause between two tries, as a multiple of the first. */
const PAUSE_MAX = 100;
/** The default of `body_max_bytes`. A larger result goes to a blob without asking the node first. */
const BODY_MAX = 1 << 20;

/** The options that only the SDK sets. */
export interface Terms extends StepOptions {
  /** The fence of an exclusive key that its record releases. */
  release?: number;
  /** Whether a framework makes the call: it gets plain JSON and the original error, and a repeated call replaces its failure. */
  isAdapted?: boolean;
  isFree?: boolean;
}

/** What has been logged about lost classes. */
const noted = new Set<string>();

export const cancelled = ({ task }: Run): Error => new TaskCancelled(`task ${task.id} was cancelled`);

const isOfProgram = (call: Call): boolean => !isBookkeeping(call) || ["(now)", "(random)"].includes(call.name);

/** Like `run.outcome`, but it throws the cancel of the task. */
export async function outcome(run: Run, call: Call, work?: () => Promise<void>, digest?: string): Promise<Shown> {
  if (call.kind === "answer") checkSubject(run, call);
  if (call.kind === "child") call.scope.unhandled.clear();
  run.task.opened?.noteCall(run, call);
  const refusal = call.inside && call.kind !== "step" && !run.current?.call.isOfTool && barrier(run.current);
  if (refusal && !run.current?.branch.isDropped) await refusal;
  const known = run.replay.records.isForced ? run.replay.records.byId.get(call.id) : undefined;
  if (known && isForced(known) && departs(run, call, known, digest)) return run.stall();
  const before =
    run.replay.records.isForced &&
    isOfProgram(call) &&
    !run.replay.adapted.has(call) &&
    run.replay.records.missedBefore(call, digest);
  if (before)
    return run.fail(
      new FatalError(
        `\`${call.name.slice(0, 60)}\` would take a record that was made after \`${before.name.slice(0, 60)}\`, which this replay has not come to (rule 6); if it is the right one, use \`synod queue retry ${run.task.id} --force\` again; otherwise do the rest in a new task, and use \`task.each\` for a batch`,
      ),
    );
  const { sagas = [] } = callAround();
  for (const saga of sagas) saga.admit(call);
  run.keys.beforeSuspension ??= () => run.keys.endTry() || freeKeys(run);
  freeKeys(run, call);
  let record: Shown;
  try {
    const ends = run.outcome(call, work);
    for (const saga of sagas) saga.note(call, ends);
    record = await ends;
  } finally {
    if (call.kind === "step") run.keys.passOut(call);
  }
  if (record.kind === "cancel") {
    if (call.seen >= record.order! && isOfProgram(call)) run.checks.noteUnshielded(call);
    throw cancelled(run);
  }
  if (call.kind === "child") run.checks.actedOn = Math.max(run.checks.actedOn, call.seen);
  return record;
}

/** Releases the exclusive keys that errors have left behind, if the program goes on without them. */
export function freeKeys(run: Run, before?: Next): boolean {
  if (!run.replay.records.held.size || run.replay.isOver) return false;
  const due = run.keys.takeDue(before);
  // A replay leaves these steps out, so they belong to no scope of the program.
  for (const hold of due)
    inBranch(new Branch(), () =>
      release(run, new Scope(), hold, run.replay.records.released.get(hold.holdFence!)),
    ).catch(() => undefined);
  return due.length > 0;
}

/** Records the release. One that may follow later calls has the number at which its block has ended as its input. */
export function release(run: Run, scope: Scope, hold: Shown, end?: number): Promise<unknown> {
  const { name, holdFence } = hold;
  const call = run.replay.call(scope, "step", shortened(`(release ${holdFence}) ${name}`, NAME_MAX), 1);
  call.input = end;
  const block = run.keys.blocks.get(holdFence!);
  const linger = () => block && (end ? run.keys.linger(block) : run.keys.awaitLateSteps(block));
  return step(run, call, linger, { release: holdFence! });
}

/** The result in a record. */
export function resultOf(run: Run, record: Shown, schema?: StepOptions["schema"]): Promise<Payload> {
  if (record.resultRedacted) return run.fail(unusable(run, record, "has a result that was redacted"));
  // The next try of the step around it gets the same record.
  const value = valueOf(record, record.inside !== undefined);
  return schema ? fitted(schema, value, "result") : Promise.resolve(value);
}

function unusable(run: Run, record: Shown, why: string): FatalError {
  return new FatalError(`the step \`${record.name}\` ${why}; ${advice(run.task.id, record)}`);
}

/** Returns the result of a step, or throws its error. */
export async function step(run: Run, call: Call, body: (step: Step) => unknown, terms: Terms): Promise<Payload> {
  const { schema, digest, retries = 0, timeoutMs = 1, backoffMs = 0 } = terms;
  if (typeof body !== "function")
    throw new FatalError(`the step \`${call.name}\` needs a function, not its result; write \`() => …\``);
  if (!(retries >= 0 && backoffMs >= 0 && timeoutMs > 0))
    throw new FatalError("`retries` and `backoffMs` take a number from 0, and `timeoutMs` one above 0");
  if (digest !== undefined) checkText("a digest", digest, DIGEST_MAX);
  if (schema) checkShapes({ result: schema });
  const { replay } = run;
  replay.isAdapted ||= Boolean(terms.isAdapted);
  call.isFree = terms.isFree ?? terms.release !== undefined;
  call.isShielded ||= terms.shielded ?? terms.release !== undefined;
  call.hasRetries = terms.retries !== undefined || run.current?.call.hasRetries;
  call.hasTimeout = terms.timeoutMs !== undefined || run.current?.call.hasTimeout;
  call.isOfTool = !terms.isAdapted && run.current?.call.isOfTool;
  const tries = new Tries(run, call, body, terms);
  const isOwn = !terms.isAdapted && !isBookkeeping(call);
  if (isOwn) call.scope.unhandled.clear();
  if (isOwn) checkDoubt(run, call, digest);
  call.isMarked = isOwn && Replay.marksSteps && !replay.adapted.size;
  let record: Shown;
  try {
    if (terms.isAdapted) replay.adapted.add(call);
    record = await outcome(run, call, () => tries.carryOut(), digest);
  } catch (error) {
    if (isOwn) noteDoubt(run, call, digest, error);
    throw error;
  } finally {
    replay.adapted.delete(call);
  }
  if (call.inner?.isUnrecorded) throw tries.thrown![0];
  if (terms.isAdapted || record.discard) call.scope.unhandled.add(record.order!);
  if (isOwn && !isByInput(call)) run.checks.actedOn = Math.max(run.checks.actedOn, call.seen);
  if (tries.badReply) run.checks.badReplies.set(record, tries.badReply);
  if (record.state === "failed" && !record.resultRedacted) {
    const error = failure(run, call, record, tries.thrown, terms);
    run.keys.passOut(call, error);
    // The node does not list this field.
    record.last = terms.retries !== undefined;
    call.scope.hasFailedUndo ||= call.seen >= (replay.records.cancel?.order ?? Infinity) || undoes(record);
    if (isOwn) noteDoubt(run, call, digest, error, record);
    throw error;
  }
  if (departs(run, call, record, digest)) return run.stall();
  const result = resultOf(run, record, schema);
  if (!call.inside) record.result = undefined;
  return result;
}

/** Stops a step whose record has another digest. */
function departs(run: Run, call: Call, record: Shown, digest?: string): boolean {
  const known = record.digest === OWN ? undefined : record.digest;
  // In a forced run, a call without a digest may meet the record of one with a digest.
  const isExact = isForced(record) && isOfProgram(call) && !run.replay.isAdapted;
  const differs = known !== digest && (isExact || (known !== undefined && digest !== undefined));
  if (!differs || run.replay.records.accepts(call, record)) return false;
  run.checks.depart(`the step \`${call.name}\` was recorded with another digest of its input`, record);
  return true;
}

function failure(run: Run, call: Call, record: Shown, thrown: [unknown] | undefined, { isAdapted }: Terms): unknown {
  const about = (
    typeof record.result === "object" && record.result ? record.result : { message: `${record.result}` }
  ) as Described;
  const [error, hasClass] = thrown && isAdapted ? [thrown[0], true] : copied(about, run.terms.errors ?? []);
  if (thrown?.[0] instanceof Error && error instanceof Error) error.stack = thrown[0].stack;
  if (thrown && isAdapted) run.replay.records.byId.delete(call.id);
  if (!hasClass && !isAdapted)
    note(
      run,
      `the error of the step \`${call.name}\` may be replayed without its class; for \`instanceof\`, add ${about.classes?.[0]} to the worker's \`errors\``,
    );
  run.checks.thrown.set(error, record);
  return error;
}

/** Waits inside of a step until steps may begin. The task is given back for that. */
async function mayBegin(around: Step, name: string): Promise<void> {
  if (!around.run.mayBegin && !around.run.replay.exempts(around.call)) await emptyStep(around, name);
}

const emptyStep = ({ run, scope }: Step, name: string): Promise<unknown> =>
  step(run, run.replay.call(scope, "step", name), () => undefined, {});

/** Whether a framework has made this error from the cancel of a paid call. That of a compensation has a record. */
function wrapsCancel({ run, scope }: Step, error: unknown): boolean {
  if (!scope.isRefused) return false;
  if (scope.seen === run.replay.records.cancel?.order) return true;
  return chain(error).some((one) => one instanceof TaskCancelled) && !run.checks.causes(error).length;
}

function note({ task }: Run, text: string): void {
  if (noted.size < 1_000 && noted.size < noted.add(text).size) task.holder.logger.warn(`task ${task.id}: ${text}`);
}

/** Whether a failure is that of a compensation after the cancel. */
const undoes = (record?: { result?: unknown }): boolean => Boolean((record?.result as Described | undefined)?.undoes);

/** The calls of the function of a step, in this run. */
class Tries {
  /** What the last one has thrown. */
  thrown?: [unknown];
  /** The number of the unusable reply of a model that has caused that. */
  badReply?: number | undefined;
  /** Whether its provider is down while the task is being cancelled. The next try only takes the cancel. */
  private awaitsCancel = false;
  /** Calls the function where the handler has made the call. */
  private readonly within = stepping();
  private readonly outer = stepAround();

  constructor(
    private readonly run: Run,
    private readonly call: Call,
    private readonly body: (step: Step) => unknown,
    private readonly terms: Terms,
  ) {}

  async carryOut(): Promise<void> {
    const { run, call } = this;
    const space = await spaceOf(run.agent, Boolean(run.claimed.oldKeys) && !call.inside);
    call.lastTry = run.replay.records.byId.get(call.id);
    for (let tries = run.replay.records.byId.get(call.id)?.tries ?? 0; call.stage === "running"; tries++) {
      const step = new Step(run, call, space);
      [call.inner, step.outer] = [step.scope, this.outer];
      run.steps.add(step);
      try {
        const fields = await this.attempt(step, tries);
        if (step.reported) await step.reported;
        if (fields) await run.write(() => this.record(step, fields));
        if (fields?.retryMs === undefined && !this.awaitsCancel) return;
      } finally {
        run.steps.delete(step);
        step.abandon();
      }
    }
  }

  /** Returns what to record of one try. */
  private async attempt(step: Step, tries: number): Promise<Fields | undefined> {
    const { run, call, terms } = this;
    const { awaitsCancel } = this;
    this.awaitsCancel = false;
    let began = performance.now();
    let fields: Fields | undefined;
    try {
      const value = await this.within(step, async () => {
        if (awaitsCancel) await emptyStep(step, "(outage)");
        if (tries && terms.retries) await this.pause(step, tries);
        if (run.between.isUnsent && !call.isFree) await run.between.send().then(() => mayBegin(step, "(budget)"));
        if (run.task.stop !== undefined && run.task.opened?.stays && !call.isFree)
          await run.task.purse.awaitBudget().then(() => mayBegin(step, "(budget)"));
        const refusal = call.inside && !call.isOfTool && barrier(step);
        if (refusal) await refusal;
        const blocks = !isBookkeeping(call) && callAround().keys;
        if (blocks) {
          run.keys.check(call);
          step.blocks = blocks;
        }
        began = performance.now();
        const apply = () =>
          limited(step, blocks ? () => atWork(blocks, () => this.body(step)) : this.body, terms.timeoutMs);
        return isBookkeeping(call) ? apply() : trying(run.task, call, apply);
      });
      // A framework has caught the cancel.
      if (step.scope.isRefused) throw cancelled(run);
      // A loser that was told to stop may return a part of its result.
      fields = step.isInterrupted ? undefined : this.stored(value);
      if (fields && terms.schema) await fitted(terms.schema, valueOf(fields, true), "result");
    } catch (error) {
      if (step.scope.isUnrecorded) this.passOn(error);
      fields =
        call.stage === "withdrawn" || run.task.lost || step.scope.isUnrecorded
          ? undefined
          : this.failed(step, wrapsCancel(step, error) ? cancelled(run) : error, tries);
    }
    if (run.isTroubled(step.scope.path!)) fields = undefined;
    step.hasEnded = !step.branch.isDropped;
    for (const inner of step.scope.calls) run.withdraw(inner);
    const keyed = (step.scope.isKeyed && !fields?.failed) || undefined;
    return fields && { ...fields, keyed, tookMs: Math.round(performance.now() - began) };
  }

  /** Gives an error to the scope around the step, without a record. */
  private passOn(error: unknown): void {
    const [{ replay }, { inside, kind, name, occurrence, id }] = [this.run, this.call];
    this.thrown = [error];
    replay.recorded(this.call, { inside, kind, name, occurrence, order: replay.records.highest });
    replay.records.byId.delete(id);
  }

  /** Waits for the sleep that the node has begun, and then until a step may begin. */
  private async pause(step: Step, tries: number): Promise<void> {
    const { run, scope } = step;
    const [pause, goesOnUndoing] = [run.replay.call(scope, "sleep", PAUSE), undoes(this.call.lastTry)];
    pause.isShielded ||= goesOnUndoing;
    try {
      await outcome(run, Object.assign(pause, { terms: { sleep: PAUSE, forMs: 0 } }));
      // Its calls must get the cancel again, or it would go on with the order.
      if (goesOnUndoing) scope.seen = this.call.seen;
      await mayBegin(step, `(try ${tries + 1})`);
    } catch (error) {
      if (error instanceof TaskCancelled)
        run.checks.note(
          `\`${step.name}\` was cancelled between two tries; check whether it had its effect, or make it \`shielded\``,
        );
      throw error;
    }
  }

  private stored(value: unknown): Fields | undefined {
    const {
      run,
      call: { name },
      terms: { schema, isAdapted },
    } = this;
    const isChecked = !schema && !isAdapted;
    try {
      const [fields, lost] = stored(value, isChecked);
      if (!lost || !isChecked) return fields;
      const text = `the step \`${name}\` cannot return its value as it is: ${lost}; return plain data, or give the step a \`schema\``;
      return void run.checks.stop(text);
    } catch (error) {
      return void run.abort(
        new FatalError(`cannot store the result of the step \`${name}\`; return JSON or bytes`, { cause: error }),
      );
    }
  }

  private failed(step: Step, error: unknown, tries: number): Fields {
    const {
      run,
      terms: { retries, backoffMs = 1_000 },
    } = this;
    this.thrown = [error];
    // Its next try must get the cancel inside, also in this run.
    if (step.scope.hasFailedUndo) run.replay.records.entered.add(step.scope.path!);
    this.badReply = run.checks.badReply(error, this.call.inner!.path);
    const kind = verdict(error);
    const isLast = tries >= (retries ?? 0) || kind instanceof FatalError;
    const inDoubt = isInDoubt(step, error) || undefined;
    const fields = {
      result: {
        ...described(error),
        stale: staleAfter(step, error),
        inDoubt,
        undoes: step.scope.hasFailedUndo || undefined,
      },
      failed: true,
      inDoubt,
      causes: run.checks.causes(error).map(({ order }) => order!),
      discard: this.call.hasRetries ? this.discarded(error, isLast) : undefined,
    };
    // The `FatalError` of a tool may only say that the try around it has ended.
    const isFatal = error instanceof FatalError && !this.terms.isAdapted && !this.call.isOfTool;
    if (isLast) return { ...fields, last: retries !== undefined || isFatal };
    return {
      ...fields,
      retryMs:
        kind instanceof RateLimitedError ? kind.retryAfterMs : Math.round(backoffMs * Math.min(2 ** tries, PAUSE_MAX)),
    };
  }

  /** The outcomes of agents that would make the next try fail too. The node would take the calls of a parallel agent for a reaction to them. */
  private discarded(error: unknown, isLast: boolean): number[] | undefined {
    const { run, call, badReply = 0 } = this;
    const causes = run.checks.causes(error);
    const orders = [badReply, ...causes.map(({ order }) => order!)].filter((one) => call.inner!.unhandled.has(one));
    orders.push(...causes.flatMap(({ discard = [] }) => discard));
    if (badReply && !orders.includes(badReply) && !isLast) run.checks.noteHandledReply();
    return orders.length ? orders.slice(0, DISCARDS_MAX) : undefined;
  }

  /** Whether attempts would repeat this failure until the grace period has ended. */
  private isProviderDown({ failed, last, retryMs }: Fields): boolean {
    const kind = failed && !last && retryMs === undefined && !this.call.isShielded && verdict(this.thrown?.[0]);
    return Boolean(kind) && kind !== this.thrown?.[0] && !(kind instanceof FatalError);
  }

  private async record(step: Step, own: Fields): Promise<void> {
    const {
      run,
      call,
      terms: { digest = this.call.isMarked ? OWN : undefined, release },
    } = this;
    const { task, replay } = run;
    const { name, occurrence, inside } = call;
    const fields = { ...own, ...fieldsOf(call), usage: step.takeUsage(), settled: step.settled, digest, release };
    const send = (more?: Fields) =>
      task.holder.queue.step(task.id, task.fence, name, { ...fields, ...more, checked: true });
    const asBlob = async (error?: Error) => {
      if (
        error &&
        !(error instanceof Refusal && ["invalid", "too_large"].includes(error.code) && sizeOf(fields) >= 200)
      )
        throw error;
      return send(await inBlob(task.holder, fields));
    };
    const reply = await (sizeOf(fields) > BODY_MAX ? asBlob() : send().catch(asBlob)).catch((error: Error) => {
      // After an unknown outcome it may be counted.
      if (fields.usage && !(error instanceof UnknownError)) task.count(fields.usage);
      throw explained(error, `record the step \`${name}\``);
    });
    run.heard(reply);
    if (reply.existing)
      return replay.recorded(
        call,
        (await run.read({ name, occurrence, inside }))[0].find(({ kind }) => kind === "step")!,
      );
    if (reply.cancelling && this.isProviderDown(own)) return void (this.awaitsCancel = true);
    if (own.retryMs === undefined)
      return replay.recorded(call, {
        ...own,
        kind: "step",
        name,
        occurrence,
        inside,
        state: own.failed ? "failed" : "done",
        order: reply.order,
      });
    call.lastTry = { order: reply.order, result: own.result };
    replay.records.byId.delete(idOf({ inside: step.scope.path, kind: "sleep", name: PAUSE, occurrence: 1 }));
    for (const inner of reply.reopened?.length ? replay.records.byId.values() : [])
      inner.reopened ||= reply.reopened?.includes(inner.order!);
  }
}
