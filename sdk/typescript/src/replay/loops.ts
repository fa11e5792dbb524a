// Notices a handler that retries by calling a step again, which gives that step a new idempotency key.
//
// After a cancel it would go on with the order, as if that were a compensation. After a lost answer it would pay twice.
// A closure does not show its arguments, so the next item of a batch looks the same. Both are right
// if the attempt ends with the failure: the next one repeats the failed step under its own key.

import { FatalError, SynodError, TaskCancelled, WithdrawnError } from "../errors.js";
import { chain, verdict } from "../values/providers.js";
import type { Call, Miss } from "./call.js";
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
const NEW_KEY = "with a new idempotency key";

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

/** Whether a step that fails with this error, or one inside of it, may have lost only its answer. */
export function isInDoubt({ run, call }: Step, error: unknown): boolean {
  // These statuses say nothing about an earlier try.
  if (isMarked(call.lastTry) && [409, 429].includes(statusOf(error))) return true;
  return Boolean(call.hasReadKey && isOfNetwork(error)) || run.checks.causes(error).some(isMarked);
}

/** Whether a model must not read the error of its tool, because it may call that again under a new key. */
export function endsAttempt({ terms, checks }: Run, error: unknown): boolean {
  const isOpen = (record: Shown): boolean => isMarked(record) && !record.last && record.order! > checks.actedOn;
  return Boolean(terms.strict) && checks.causes(error).some(isOpen);
}

/** Tells a retry from a handler or a batch that uses the same helper, as far as that is possible. */
function isRetrying(): boolean {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const { stack = "" } = new Error();
  Error.stackTraceLimit = limit;
  // The first frames are those of this module.
  return RETRYING.test(stack.split("\n").slice(2).join());
}

/** Takes the error that a step of the handler has thrown, with its record if it has one. */
export function noteMiss(call: Call, body: unknown, terms: StepOptions, error: unknown, record?: Shown): void {
  const miss = { call, error, code: String(body), digest: terms.digest, isFinal: terms.retries !== undefined };
  if (record && isMarked(record)) call.scope.newestMiss = miss;
  else if (!(error instanceof TaskCancelled || (error instanceof WithdrawnError && call.hasReadKey))) return;
  call.scope.misses.set(call.name, miss);
}

/** Looks whether a step repeats one that has missed its result, or begins the round of that step again. */
export function checkLoop(run: Run, call: Call, body: unknown, { digest }: StepOptions): void {
  const { misses, newestMiss } = call.scope;
  const own = misses.get(call.name);
  misses.delete(call.name);
  call.scope.newestMiss = undefined;
  if (run.replay.records.byId.has(call.id) || (own && own.digest !== digest)) return;
  const again = `${shown(call)} is called again after`;
  if (own?.error instanceof TaskCancelled) {
    if (call.mustEnd || own.code !== String(body)) return;
    if (!isRetrying())
      return run.checks.note(
        `${again} its cancel, and counts as a compensation; let a loop pass \`TaskCancelled\` on, and make a compensation \`shielded\``,
      );
    [call.seen, call.isShielded] = [own.call.seen, false];
    run.checks.note(
      `${again} its cancel, and gets it again; let \`TaskCancelled\` pass, and make a compensation \`shielded\``,
    );
  } else if (own)
    stop(
      run,
      own,
      `${again} an error of the network, ${NEW_KEY}; give the step \`retries\`, or give each item a name of its own`,
    );
  else if (newestMiss && !newestMiss.isFinal && call.occurrence > 1 && !call.mustEnd) {
    const failed = shown(newestMiss.call);
    const text = `${again} an error of the network in ${failed}, ${NEW_KEY}; give ${failed} \`retries\``;
    if (isRetrying()) stop(run, newestMiss, text);
    else run.checks.note(text);
  }
}

const shown = ({ name }: Call): string => `\`${name.slice(0, 60)}\``;

function stop(run: Run, { error, isFinal }: Miss, text: string): void {
  // No attempt would repeat a step that has lost a race.
  if (error instanceof WithdrawnError) run.checks.warn(text);
  else if (run.terms.strict && !isFinal) run.abort(new SynodError(text, { cause: error }));
  else run.checks.note(text);
}
