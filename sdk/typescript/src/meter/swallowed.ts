// Errors that a worker must get, but that a framework catches and gives to its model, which goes on without the work.
//
// Such an error is recognised by its text in a later request of the same scope. A fallback of the program has none.

import { FatalError, SynodError, TaskCancelled, WithdrawnError } from "../errors.js";
import { type Identity, pathOf } from "../replay/call.js";
import type { Run } from "../replay/run.js";
import type { Step } from "../replay/step.js";
import { barrier } from "../replay/timeouts.js";
import { CUT, verdict } from "../values/providers.js";

type Named = Pick<Identity, "inside" | "name">;

interface Trouble extends Named {
  error: Error;
  quote: RegExp;
  /** How often the failed request itself has that text. */
  before: number;
  /** Lets the next attempt send the request again. A tool has none. */
  forget?: () => Promise<void>;
}

const keyOf = (call: Named): string => pathOf({ ...call, kind: "step", occurrence: 1 });

/** Whether the error of a tool ends the attempt. A model may read that a provider has refused an input. */
export function isForWorker(error: unknown): error is Error {
  const kind = error instanceof TaskCancelled || error instanceof WithdrawnError ? undefined : verdict(error);
  return kind !== undefined && (kind === error || !(kind instanceof FatalError));
}

/** Fails the step around the framework, if a compensation or another try may follow. Otherwise it ends the attempt. */
export function passOn(run: Run, step: Step | undefined, error: Error, path: string): void {
  if (barrier(step)) return;
  const isFatal = error instanceof FatalError;
  if (step && !step.hasEnded && (isFatal || step.call.hasRetries)) return step.giveUp!(error, "its agent failed");
  if (isFatal && run.terms.cancelGraceMs)
    run.checks.note(
      "the fatal error of a tool has bypassed your handler; to handle it, put the agent into `task.step`",
    );
  endAttempt(run, error, path);
}

/** Ends the run as if its handler had thrown the error of the step with this path. The steps around it get no record. */
export function endAttempt(run: Run, error: Error, path: string): never {
  // Other failed requests were handled, and are not its cause.
  for (const [id, { inside }] of run.checks.failedRequests)
    if (!inside?.startsWith(path)) run.checks.failedRequests.delete(id);
  run.troubled.add(path);
  run.abort(error);
  throw error;
}

/** A pattern for the longest part of a text that quoting does not change. */
export const words = (text: string): string =>
  text.match(/\w[\w ,:-]{0,80}\w/g)?.sort((one, other) => other.length - one.length)[0] ?? "(?!)";

/** The calls of one run that have failed with such an error, and have not succeeded since. */
export class Swallowed {
  private readonly open = new Map<string, Trouble>();
  /** A stream that has broken off, if no model has answered since. */
  private cut?: string;

  add(call: Named, error: Error, text: string, request = "", forget?: () => Promise<void>): void {
    const quote = new RegExp(`(?:error|exception|fail|\\b(?:429|5\\d\\d) ).{0,200}?\\b(?:${text})`, "gi");
    this.open.set(keyOf(call), { ...call, error, quote, before: request.match(quote)?.length ?? 0, forget });
    if (error instanceof SynodError && error.message === CUT) this.cut = keyOf(call);
  }

  succeeded(call: Named): void {
    this.open.delete(keyOf(call));
    if (call.name.startsWith("model ")) this.cut = undefined;
  }

  /** Passes such an error on, if a model is about to read it. */
  async checkRequest(run: Run, step: Step | undefined, path: string | undefined, request: string): Promise<void> {
    for (const [key, { inside, quote, before, error, forget }] of [...this.open].reverse()) {
      if (inside !== path || (request.match(quote)?.length ?? 0) <= before) continue;
      await forget?.();
      return passOn(run, step, error, key);
    }
  }

  /** Reports those that a handler has returned without, unless a step has dealt with them. */
  checkLast(run: Run, note: (text: string) => void): void {
    for (const [key, { inside, name, error }] of this.open) {
      if (inside) continue;
      const text = `the handler has returned, although \`${name}\` has failed with ${error.name}; check its result, or put the call and its fallback into \`task.step\``;
      if (key === this.cut) run.checks.stop(text);
      else note(text);
    }
  }
}
