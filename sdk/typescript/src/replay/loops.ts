// Notices a handler that retries by calling a step again, which gives that step a new idempotency key.
//
// After a cancel it would go on with the order, as if that were a compensation. After a lost answer it would pay twice.
// A closure does not show its arguments, so the next item of a batch looks the same. Both are right
// if the attempt ends with the failure: the next one repeats the failed step under its own key.

import { FatalError, SynodError, TaskCancelled, WithdrawnError } from "../errors.js";
import { chain, verdict } from "../values/providers.js";
import type { Call, Miss } from "./call.js";
import { isAmount, isRefusal, isUndo, showsDoubt, undoes } from "./doubts.js";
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
  // These statuses say nothing about an earlier try.
  if (isMarked(call.lastTry) && [409, 429].includes(statusOf(error))) return true;
  return Boolean(call.hasReadKey && isOfNetwork(error)) || run.checks.causes(error).some(isMarked);
}

/** What the record of a failure says about its effect. */
export function marksOf(step: Step, error: unknown): Pick<Described, "inDoubt" | "unclear"> {
  if (isInDoubt(step, error)) return { inDoubt: true };
  if (!step.call.hasReadKey && !step.run.checks.causes(error).some(isUnclear)) return {};
  const isNo = (one: Failed): boolean =>
    one instanceof FatalError || isRefusal(`${one.name} ${one.code} ${one.message}`);
  return statusOf(error) || chain(error).some(isNo) ? {} : { unclear: true };
}

/** Whether a model must not read the error of its tool, because it may call that again under a new key. */
export function endsAttempt({ terms, checks }: Run, error: unknown): boolean {
  const isOpen = (record: Shown): boolean => isMarked(record) && !record.last && record.order! > checks.actedOn;
  return Boolean(terms.strict) && checks.causes(error).some(isOpen);
}

/** The frames of the code that has called a step, without those of the SDK and of Node. */
function frames(): string[] {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const { stack = "" } = new Error();
  Error.stackTraceLimit = limit;
  return stack.split("\n").filter((line) => /:\d+\)?$/.test(line) && !/[ (]node:/.test(line) && !isOwn(line));
}

/** In a bundle, the SDK is in the file of the program. */
const FOLDER = /[^ (]+(?=replay[\\/]loops\.[jt]s:)/.exec(new Error().stack ?? "")?.[0];
const isOwn = (frame: string): boolean => FOLDER !== undefined && frame.includes(FOLDER);

/** Tells a retry from a handler or a batch that uses the same helper, as far as that is possible. */
const isRetrying = (): boolean => frames().some((frame) => RETRYING.test(frame));

/** Only the first round of a loop has all callers on its stack, so the nearest ones count. */
const siteOf = (): string =>
  frames()
    .map((frame) => /[^ (]+(?=:\d+\)?$)/.exec(frame)?.[0])
    .slice(0, SITE_FRAMES)
    .join();

const isSameSite = (one = "", other = ""): boolean =>
  `${one},`.startsWith(`${other},`) || `${other},`.startsWith(`${one},`);

/** Takes the error that a step of the handler has thrown, with its record if it has one. */
export function noteMiss(call: Call, body: unknown, terms: StepOptions, error: unknown, record?: Shown): void {
  const miss = { call, error, code: String(body), digest: terms.digest };
  if (isMarked(record) && terms.retries === undefined) call.scope.newestMiss = miss;
  if (isUnclear(record) || error instanceof TaskCancelled || error instanceof WithdrawnError)
    call.scope.misses.set(call.name, miss);
}

export function noteResult(call: Call, { digest }: StepOptions, result: unknown): void {
  const { name, scope } = call;
  for (const [missed, { error }] of scope.misses.size && isUndo(name) ? scope.misses : [])
    if (!(error instanceof TaskCancelled) && undoes(name, missed)) scope.misses.delete(missed);
  if (isAmount(result)) scope.counting.add(name);
  else if (!scope.counting.has(name) && showsDoubt(result))
    scope.misses.set(name, { call, error: undefined, code: "", digest });
}

/** Looks whether a step repeats one that has missed its result, or begins the round of that step again. */
export function checkLoop(run: Run, call: Call, body: unknown, { digest }: StepOptions): void {
  const { misses, made, newestMiss } = call.scope;
  const [own, previous] = [misses.get(call.name), made.get(call.name)];
  const site = run.terms.strict ? siteOf() : undefined;
  made.set(call.name, { seen: call.seen, digest, site });
  misses.delete(call.name);
  call.scope.newestMiss = undefined;
  if (run.replay.records.byId.has(call.id) || !previous || previous.digest !== digest) return;
  if (own?.error instanceof TaskCancelled) {
    const again = `${shown(call)} is called again after its cancel`;
    if (call.mustEnd || own.code !== String(body)) return;
    if (!isRetrying())
      return run.checks.note(
        `${again}, and counts as a compensation; let a loop pass \`TaskCancelled\` on, and make a compensation \`shielded\``,
      );
    [call.seen, call.isShielded] = [own.call.seen, false];
    run.checks.note(`${again}, and gets it again; let \`TaskCancelled\` pass, and make a compensation \`shielded\``);
  } else if (own && hasFailed(own)) stop(run, call, own);
  else if (own) stopAtKey(run, call, () => own);
  else if (call.mustEnd || isUndo(call.name)) return;
  else if (newestMiss && isRetrying()) stop(run, call, newestMiss);
  else if (misses.size && (isSameSite(site, previous.site) || isRetrying()))
    stopAtKey(run, call, () =>
      [...misses.values()].findLast((one) => one.call.seen > previous.seen && (hasFailed(one) || !one.error)),
    );
}

const shown = ({ name }: Call): string => `\`${name.slice(0, 60)}\``;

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
  const text = `${shown(call)} is called again after ${shown(miss.call)} ${what}, with a new idempotency key; ${advice}; if it is a new call, give it a name of its own`;
  if (!run.terms.strict) return void run.checks.note(text);
  const error = hasFailed(miss) ? new SynodError(text, { cause: miss.error }) : new FatalError(text);
  run.abort(error);
  return error;
}
