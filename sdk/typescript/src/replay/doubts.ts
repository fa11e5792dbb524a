// Rule 7: a step is in doubt if it has read its key, and has lost a race or failed with anything but a `FatalError`.
//
// A second call would have another key, and so could pay again. Its scope may not make that call.
// Without a `digest`, the next item of a loop looks the same. Both are right if the attempt ends with the failure:
// the next one repeats the failed step under its own key.

import { type FailedError, FatalError, Refusal, SynodError, WithdrawnError } from "../errors.js";
import { stringify } from "../values/json.js";
import type { Call, Doubt, Scope } from "./call.js";
import { type Shown, isMarked } from "./records.js";
import type { Run } from "./run.js";
import type { Step } from "./step.js";

const REMEDIES = "give it `retries`, throw a `FatalError` for a clear no, or give a new call another name or `digest`";

const shown = (name: string): string => `\`${name.slice(0, 60)}\``;
const labelOf = ({ name }: Call, digest?: string): string => JSON.stringify([name, digest]);

const again = (name: string, how: string, remedies: string): string =>
  `${shown(name)} is called again after it ${how}, and may have had its effect (rule 7); ${remedies}`;

export const lostAnswer = ({ name }: { name: string }): string =>
  `${shown(name)} may have lost only its answer; check whether it had its effect`;

/** Whether a step would be in doubt after this error. */
export const isInDoubt = ({ scope, call }: Step, error: unknown): boolean =>
  !(error instanceof FatalError) && (scope.isKeyed || isMarked(call.lastTry));

/** Whether a model must not read the error of the running tool, because it may call that again under a new key. */
export function endsAttempt({ checks, current }: Run, error: unknown): boolean {
  const causes = checks.causes(error);
  if (!causes.length) return current !== undefined && isInDoubt(current, error);
  return causes.some((record) => isMarked(record) && !record.last && record.order! > checks.actedOn);
}

/** Takes the error that a step of the handler has thrown, with its record if it has one. */
export function noteDoubt(run: Run, call: Call, digest: string | undefined, error: unknown, record?: Shown): void {
  const hasLost = !record && error instanceof WithdrawnError;
  if (hasLost && call.inner?.isKeyed && !run.replay.isOver) run.checks.note(lostAnswer(call));
  if (hasLost || (isMarked(record) && !(error instanceof FatalError)))
    (call.scope.doubts ??= new Map()).set(labelOf(call, digest), { name: call.name, hasFailed: !hasLost, error });
}

/** Ends the attempt if a new step repeats one that is in doubt. */
export function checkDoubt(run: Run, call: Call, digest?: string): void {
  const doubt = call.scope.doubts?.get(labelOf(call, digest));
  if (!doubt || run.replay.records.byId.has(call.id)) return;
  if (doubt.hasFailed)
    return run.abort(new SynodError(again(call.name, "has failed", REMEDIES), { cause: doubt.error }));
  // The loser of a race has no record that tells whether it has read its key. So its second call shows that.
  const text = again(call.name, "has lost a race", "give it `timeoutMs` and `retries`, or another name");
  call.atKey = () => stop(run, text);
}

function stop(run: Run, text: string): never {
  run.checks.stop(text);
  throw new FatalError(text);
}

/** Stops a tool that its model calls again after a failure that may have had its effect. */
export const stopTool = (run: Run, name: string): never =>
  stop(run, again(name, "has failed", "retry it only with `retries`, or give a new call other arguments"));

/** A step of a scope whose failure may have had its effect. */
export const leftInDoubt = (scope: Scope): Doubt | undefined =>
  [...(scope.doubts?.values() ?? [])].find(({ hasFailed }) => hasFailed);

/** The error that ends the attempt if a restart with this body would repeat a step that is in doubt. */
export function doubtOfRestart({ replay, task }: Run, body: unknown = task.body): Error | undefined {
  const doubt = leftInDoubt(replay.root);
  if (!doubt || stringify(body) !== stringify(task.body)) return undefined;
  const remedies = "give it `retries`, or give a new round another body";
  const text = again(doubt.name, "has failed, by a restart with the same body", remedies);
  return new SynodError(text, { cause: doubt.error });
}

/** Ends the attempt if a child takes the place of one that has died in doubt, or that an operator has retried. */
export async function checkSpawn(run: Run, call: Call, death: FailedError, child: number): Promise<void> {
  const { queue } = run.task.holder;
  try {
    let isOpen = (await queue.show(child)).state !== "dead";
    for await (const one of queue.steps(child, { all: true, limit: 1_000 }))
      isOpen ||= one.state === "failed" && isMarked(one);
    if (!isOpen) return;
  } catch (error) {
    // The child may be deleted, or its queue may not be for this token.
    if (error instanceof Refusal) return;
    throw error;
  }
  const remedies = "let this task fail, because its retry continues the child; or give a new child another name";
  run.abort(new SynodError(again(call.name, "has died", remedies), { cause: death }));
}
