// Notices a handler that may retry a payment by calling its step again, which gives it a new idempotency key.
//
// A closure does not show its arguments, so the next item of a batch looks the same. Both are right
// if the attempt ends with the failure: the next one repeats the failed step under its own key.

import { FatalError, SynodError } from "../errors.js";
import { chain, verdict } from "../values/providers.js";
import type { Call } from "./call.js";
import type { Described } from "./failures.js";
import type { Shown } from "./records.js";
import type { Run } from "./run.js";
import type { Step, StepOptions } from "./step.js";

/** JavaScript has no common class for these errors, so their names, codes and messages count. */
const NETWORK =
  /time.?out|timed.out|abort|connect|network|socket|fetch|terminated|gateway|unavailable|\b(ECONN|EPIPE|UND_ERR)/i;
const STATUS = /\b(408|50[0-4])\b/;

function isOfNetwork(error: unknown): boolean {
  const kind = verdict(error);
  if (kind) return !(kind instanceof FatalError);
  return chain(error).some((one) => {
    const { status, statusCode } = { ...one, ...(one as { response?: object }).response };
    const text = `${one.constructor.name} ${one.name} ${one.code} ${one.message} ${status} ${statusCode}`;
    return NETWORK.test(text) || STATUS.test(text);
  });
}

const isMarked = ({ result }: Shown): boolean => Boolean((result as Described | undefined)?.inDoubt);

/** Whether a step that fails with this error, or one inside of it, may have lost only its answer. */
export function isInDoubt({ run, hasReadKey }: Step, error: unknown): boolean {
  return (hasReadKey && isOfNetwork(error)) || run.checks.causes(error).some(isMarked);
}

/** Takes the failure that a step of the handler has got. */
export function noteFailure(call: Call, record: Shown, error: unknown, { digest, retries }: StepOptions): void {
  if (isMarked(record)) call.scope.doubts.set(call.name, { error, digest, isFinal: retries !== undefined });
}

/** Reports a new step that follows such a failure of its name. */
export function checkLoop(run: Run, call: Call, digest?: string): void {
  const doubt = call.scope.doubts.get(call.name);
  call.scope.doubts.delete(call.name);
  if (!doubt || doubt.digest !== digest || run.replay.records.byId.has(call.id)) return;
  const text = `\`${call.name.slice(0, 60)}\` is called again after an error of the network, with a new idempotency key; give the step \`retries\`, or give each item a name of its own`;
  if (run.terms.strict && !doubt.isFinal) run.abort(new SynodError(text, { cause: doubt.error }));
  else run.checks.note(text);
}
