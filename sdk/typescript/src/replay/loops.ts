// Notices a handler that retries by calling a step again, which gives that step a new idempotency key.
//
// After a cancel it would go on with the order, as if that were a compensation. After a lost answer it would pay twice.
// A closure does not show its arguments, so the next item of a batch looks the same. Both are right
// if the attempt ends with the failure: the next one repeats the failed step under its own key.

import { type FailedError, FatalError, Refusal, SynodError, TaskCancelled, WithdrawnError } from "../errors.js";
import { chain, verdict } from "../values/providers.js";
import type { StepsStep } from "../verbs/queue.js";
import { type Call, type Item, type Miss, type Scope, seriesOf } from "./call.js";
import { isAmount, isRefusal, isUndo, maySettle, settles, showsDoubt, showsRefusal } from "./doubts.js";
import type { Described } from "./failures.js";
import type { Shown } from "./records.js";
import type { Run } from "./run.js";
import type { Step, StepOptions } from "./step.js";

/** JavaScript has no common class for these errors, so their names, codes and messages count. */
const NETWORK =
  /timeout|timed.out|aborterror|connection|network.?error|socket|fetch.?(failed|error)|bad.gateway|service.?unavailable|server.?error|valid.json|json.input|\b(ECONN|EPIPE|UND_ERR|ERR_NETWORK)/i;
const STATUS = /(?:http|status|code|error|answered|returned|responded|says)\W{1,3}([45]\d\d)\b/i;
/** Finds a function or a package for retries in a stack. */
const RETRYING = /(at (async )?[\w.$]*|node_modules[\\/][\w-]*)(retry|retries|backoff|cockatiel)/i;
const FRAMES_MAX = 30;
const SITE_FRAMES = 3;
/** For so many names a scope keeps the stack of the newest call. */
const MADE_MAX = 1_000;
/** What has happened to a step, and the advice for that. */
const FAILED = ["has failed", "retry it only with `retries`, and throw `FatalError` for a refusal"];
const RETURNED = ["has returned an error", "let it throw instead, and give it `retries`"];
const RACED = ["has lost a race", "give it `timeoutMs` and `retries` instead"];

type Failed = ReturnType<typeof chain>[number];

function statusOf(error: unknown): number {
  const statuses = chain(error).map((one) => {
    const { status, statusCode } = { ...one, ...(one as { response?: object }).response };
    return Number(status ?? statusCode ?? STATUS.exec(one.message)?.[1]);
  });
  return statuses.find((status) => status >= 400) ?? 0;
}

function isOfNetwork(error: unknown): boolean {
  const [kind, status] = [verdict(error), statusOf(error)];
  if (kind) return !(kind instanceof FatalError);
  if (status) return status === 408 || status >= 500;
  return chain(error).some((one) => NETWORK.test(`${one.constructor.name} ${one.name} ${one.code} ${one.message}`));
}

/** Whether a record is a failure that is in doubt. */
export const isMarked = (record?: { result?: unknown }): boolean =>
  Boolean((record?.result as Described | undefined)?.inDoubt);

/** Whether it may have had its effect. */
const isUnclear = (record?: Shown): boolean =>
  isMarked(record) || Boolean((record?.result as Described | undefined)?.unclear);

/** Whether a step that fails with this error, or one inside of it, shows signs of a lost answer. */
function isInDoubt({ run, call }: Step, error: unknown): boolean {
  const wasInterrupted = run.claimed.interrupted && call.hasReadKey && call.seen <= run.replay.records.resumedAt;
  // These statuses say nothing about an earlier try.
  if ((isMarked(call.lastTry) || wasInterrupted) && [401, 403, 409, 429].includes(statusOf(error))) return true;
  if (call.hasReadKey && chain(error).some((one) => /idempoten/i.test(`${one.code} ${one.message}`))) return true;
  return Boolean(call.hasReadKey && isOfNetwork(error)) || run.checks.causes(error).some(isMarked);
}

function isRefused(error: unknown): boolean {
  const [status, isNo] = [statusOf(error), (one: Failed) => isRefusal(`${one.name} ${one.code} ${one.message}`)];
  return status ? status !== 408 && status < 500 : chain(error).some((one) => one instanceof FatalError || isNo(one));
}

/** What the record of a failure says about its effect. */
export function marksOf(step: Step, error: unknown): Pick<Described, "inDoubt" | "unclear" | "undone"> {
  const undone = step.scope.hasUndone || undefined;
  if (isInDoubt(step, error)) return { inDoubt: true, undone };
  const hasKey = step.call.hasReadKey || step.run.checks.causes(error).some(isUnclear);
  return { unclear: (hasKey && !isRefused(error)) || undefined, undone };
}

/** Whether a model must not read the error of its tool, because it may call that again under a new key. */
export function endsAttempt({ terms, checks }: Run, error: unknown): boolean {
  const isOpen = (record: Shown): boolean => isMarked(record) && !record.last && record.order! > checks.actedOn;
  return Boolean(terms.strict) && checks.causes(error).some(isOpen);
}

/** Takes the stack. Its text is made only when it is read. */
function here(): Error {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const site = new Error();
  Error.stackTraceLimit = limit;
  return site;
}

/** That of the SDK. A bundle has none. */
const FOLDER = /[^ (]+(?=replay[\\/]loops\.[jt]s:)/.exec(here().stack ?? "")?.[0] ?? "\0";

/** The frames of the program, without those of the SDK and of Node. */
const framesOf = ({ stack = "" }: Error): string[] =>
  stack.split("\n").filter((line) => /:\d+\)?$/.test(line) && !/[ (]node:/.test(line) && !line.includes(FOLDER));

/** Tells a retry from a handler or a batch that uses the same helper, as far as that is possible. */
const isRetrying = (site: Error): boolean => framesOf(site).some((frame) => RETRYING.test(frame));

/** Only the first round of a loop has all callers on its stack, so the nearest lines count. */
function isSameSite(one: Error, other: Error): boolean {
  const lines = (site: Error) => framesOf(site).map((frame) => /[^ (]+(?=:\d+\)?$)/.exec(frame)?.[0]);
  const others = lines(other);
  return lines(one).every((line, at) => at >= Math.min(SITE_FRAMES, others.length) || line === others[at]);
}

/** A call with another digest is a new one. */
const labelOf = ({ name }: Call, { digest }: StepOptions): string => JSON.stringify([name, digest]);

const spawnSites = new WeakMap<Call, Error>();

/** Takes the error that a step, a spawn or the wait for its child has got. */
export function noteItem(call: Call, error: unknown, site = spawnSites.get(call)): void {
  const { cancelledItems } = call.scope;
  if (error instanceof TaskCancelled && site && !cancelledItems.has(seriesOf(call)))
    cancelledItems.set(seriesOf(call), { call, site });
}

function noteOpener(call: Call, site: Error): void {
  const { scope } = call;
  const numbers = call.name.match(/[\p{L}\d]*\d[\p{L}\d]*/gu)?.join(" ");
  if (!numbers) return;
  const isOther = !scope.opener || seriesOf(scope.opener.call) !== seriesOf(call);
  if (numbers !== scope.numbers && !scope.calls.size)
    [scope.opener, scope.hasFollowers] = [{ call, site }, scope.hasFollowers && !isOther];
  else if (scope.opener && isOther) scope.hasFollowers = true;
  scope.numbers = numbers;
}

/** Gives the cancel to the rest of a batch too, which is no compensation. True if this call belongs to it. */
function checkItem({ terms, checks, replay: { records } }: Run, call: Call, site: Error): boolean {
  const { scope, name } = call;
  if (call.seen < (records.cancel?.order ?? Infinity)) {
    if (terms.cancelGraceMs) noteOpener(call, site);
    return false;
  }
  if (call.mustEnd || records.byId.has(call.id)) return false;
  const isSame = (one?: Item) =>
    one && one.call.name !== name && seriesOf(one.call) === seriesOf(call) && isSameSite(site, one.site);
  const item = [scope.cancelledItems.get(seriesOf(call)), call.occurrence === 1 ? scope.opener : undefined].find(
    isSame,
  );
  if (!item) return false;
  if (item === scope.opener) {
    checks.note(
      `a loop has come to a step like ${shown(item.call)} after the cancel; let that pass, and make a compensation \`shielded\``,
    );
    if (!scope.hasFollowers) return false;
  }
  [call.seen, call.isShielded] = [item.call.seen, false];
  return true;
}

/** The same for a child. */
export function checkChild(run: Run, call: Call): void {
  if (!run.terms.cancelGraceMs || !/\d/.test(call.name)) return;
  const site = here();
  spawnSites.set(call, site);
  checkItem(run, call, site);
}

/** Takes the error that a step of the handler has thrown, with its record if it has one. Without a key, it may still begin a round again. */
export function noteMiss(
  run: Run,
  call: Call,
  body: unknown,
  terms: StepOptions,
  error: unknown,
  record?: Shown,
): void {
  const { scope } = call;
  const miss = { call, error, code: String(body), isUnclear: isUnclear(record) };
  if (record?.last) scope.finalFailure = record.order;
  noteItem(call, error, scope.made.get(labelOf(call, terms))?.site);
  if ((record?.result as Described | undefined)?.undone && !(error instanceof TaskCancelled)) return;
  if (isMarked(record) && !record?.last) scope.newestMiss = miss;
  if (error instanceof WithdrawnError && call.hasReadKey && !run.replay.isOver) run.checks.note(lostAnswer(call));
  if (
    error instanceof TaskCancelled ||
    error instanceof WithdrawnError ||
    miss.isUnclear ||
    (record && !isRefused(error))
  )
    scope.misses.set(labelOf(call, terms), miss);
  else scope.made.delete(labelOf(call, terms)); // A step that was refused has nothing to repeat.
}

export const lostAnswer = (step: { name: string }): string =>
  `${shown(step)} may have lost only its answer; check whether it had its effect`;

/** A step is none if its like came before anything to undo, although it has a name such as `refund 7`. */
const isCompensation = (call: Call): boolean =>
  isUndo(call.name) && (call.mustEnd || !call.scope.firstSeries?.has(seriesOf(call)));

export function noteResult(call: Call, terms: StepOptions, result: unknown): void {
  const { name, scope } = call;
  const settling = scope.misses.size > 0 && (isUndo(name) ? isCompensation(call) : maySettle(name));
  scope.hasUndone ||= settling && isUndo(name);
  for (const [label, { error, call: missed }] of settling ? scope.misses : [])
    if (!(error instanceof TaskCancelled) && settles(name, missed.name)) scope.misses.delete(label);
  if (isAmount(result)) scope.counting.add(name);
  else if (!scope.counting.has(name) && showsDoubt(result))
    scope.misses.set(labelOf(call, terms), { call, error: undefined, code: "", isFalse: result === false });
  else if (!scope.counting.has(name) && showsRefusal(result)) scope.made.delete(labelOf(call, terms));
}

/** Looks whether a step repeats one that has missed its result, or begins the round of that step again. */
export function checkLoop(run: Run, call: Call, body: unknown, terms: StepOptions): void {
  const { misses, made, newestMiss } = call.scope;
  const label = labelOf(call, terms);
  const [own, previous] = [misses.get(label), made.get(label)];
  const site = here();
  made.delete(label);
  if (made.set(label, { seen: call.seen, site }).size > MADE_MAX) made.delete(made.keys().next().value!);
  misses.delete(label);
  call.scope.newestMiss = undefined;
  if ((!own && checkItem(run, call, site)) || run.replay.records.byId.has(call.id)) return;
  if (own?.error instanceof TaskCancelled) {
    const again = `${shown(call)} is called again after its cancel`;
    if (call.mustEnd || own.code !== String(body)) return;
    if (!isRetrying(site))
      return run.checks.note(
        `${again}, and counts as a compensation; let a loop pass \`TaskCancelled\` on, and make a compensation \`shielded\``,
      );
    [call.seen, call.isShielded] = [own.call.seen, false];
    run.checks.note(`${again}, and gets it again; let \`TaskCancelled\` pass, and make a compensation \`shielded\``);
  } else if (own?.isUnclear) stop(run, call, own);
  else if (own) stopAtKey(run, call, () => own);
  else if (!previous || call.mustEnd || isCompensation(call)) return;
  else if (newestMiss && isRetrying(site)) stop(run, call, newestMiss);
  else if (misses.size && (isSameSite(site, previous.site) || isRetrying(site)))
    stopAtKey(run, call, () =>
      [...misses.values()].findLast(
        (one) => one.call.seen > previous.seen && (hasFailed(one) || !(one.error || one.isFalse)),
      ),
    );
}

const shown = ({ name }: { name: string }): string => `\`${name.slice(0, 60)}\``;

const hasFailed = ({ error }: Miss): boolean =>
  error !== undefined && !(error instanceof WithdrawnError || error instanceof TaskCancelled);

function stopAtKey(run: Run, call: Call, find: () => Miss | undefined): void {
  call.atKey = () => {
    const miss = find();
    const error = miss && stop(run, call, miss);
    if (error) throw error;
  };
}

/** Ends a strict attempt, with the failure if there is one. Any other gets a warning. */
function stop(run: Run, call: Call, miss: Miss): Error | undefined {
  const [what, advice] = hasFailed(miss) ? FAILED : miss.error ? RACED : RETURNED;
  const text = repeated(call, miss.call, what!, advice!);
  if (!run.terms.strict) return void run.checks.note(text);
  const error = hasFailed(miss) ? new SynodError(text, { cause: miss.error }) : new FatalError(text);
  run.abort(error);
  return error;
}

const repeated = (call: { name: string }, missed: { name: string }, what: string, advice: string): string =>
  `${shown(call)} is called again after ${shown(missed)} ${what}, with a new idempotency key; ${advice}; if it is a new call, give it a name of its own`;

/** Stops a tool that its model calls again after a failure that may have had its effect. */
export function stopTool(run: Run, name: string): void {
  const text = repeated({ name }, { name }, "has failed", "retry it only with `retries`");
  run.checks.warn(text);
  if (run.terms.strict) throw new FatalError(text);
}

/** The step of a scope whose failure may have had its effect. */
export const leftInDoubt = (scope: Scope): Call | undefined =>
  [...scope.misses.values()].find((miss) => miss.isUnclear)?.call;

/** Looks whether a child takes the place of one that has died of a lost answer, or that an operator has retried. */
export async function checkSpawn(run: Run, call: Call, death: FailedError, child: number): Promise<void> {
  const { queue } = run.task.holder;
  const steps: StepsStep[] = [];
  const isSettled = ({ name }: StepsStep) => steps.some((one) => one.state === "done" && settles(one.name, name));
  try {
    for await (const one of queue.steps(child, { all: true, limit: 1_000 })) steps.push(one);
    const isOpen = steps.some((one) => one.state === "failed" && isMarked(one) && !isSettled(one));
    if (!isOpen && (await queue.show(child)).state === "dead") return;
  } catch (error) {
    // The child may be deleted, or its queue may not be for this token.
    if (error instanceof Refusal) return;
    throw error;
  }
  const advice = "let this task fail instead, because its retry continues the child";
  const text = repeated(call, call, "has died in doubt", advice);
  if (run.terms.strict) run.abort(new SynodError(text, { cause: death }));
  else run.checks.note(text);
}

/** Without `strict`, the node would take a compensation that fails for one without effect, and repeat the failure before it. */
export async function noteFailedUndo(
  { terms, task }: Run,
  { name, inside, seen, scope, mustEnd }: Call,
): Promise<void> {
  if (!terms.strict && scope.finalFailure && (mustEnd || isUndo(name)))
    await task.holder.queue.step(task.id, task.fence, "(undoing)", { inside, seen, occurrence: scope.finalFailure });
}
