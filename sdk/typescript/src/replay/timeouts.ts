// The timeout of a step. No tool of an agent in that step may act after the compensation:
//
//   the time is over ─▶ the running tools end and record ─▶ the step is given up, with a `TimeoutError`
//
// From the first moment on, only the steps of those tools begin. Other calls wait, and then are refused.
// The meter gives a step up in the same way for an error that a framework would catch.

import type { Call } from "./call.js";
import type { Step } from "./step.js";

/** The shortest time between two looks at a timeout. */
export const LOOK_MS = 20;
/** How long the tools get. */
export const LINGER_MS = 30_000;

/** Whether it is a tool that does not only wait for a sub-agent or a person. */
const isAtWork = ({ isOfTool, inner }: Call): boolean =>
  Boolean(isOfTool) && (!inner?.calls.size || [...inner.calls].some(isAtWork));

const isInside = ({ outer }: Step, around: Step): boolean => outer === around || (!!outer && isInside(outer, around));

/** If this step or one around it is given up: a promise that rejects when that fails. */
export const barrier = (step?: Step): Promise<never> | undefined => step && (step.givenUp ?? barrier(step.outer));

/** The same for code that stops there, so that the tools around it are no longer at work. */
export function stopAtBarrier(step?: Step): Promise<never> | undefined {
  const refusal = barrier(step);
  for (let one = step; refusal && one && !one.givenUp; one = one.outer) one.call.isOfTool = false;
  return refusal;
}

/** Calls the function of a step. */
export async function limited(step: Step, body: (step: Step) => unknown, timeoutMs?: number): Promise<unknown> {
  const { run, name } = step;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const later = (look: () => void, ms = LOOK_MS): void => void (timer = setTimeout(look, Math.min(ms, 2 ** 31 - 1)));
  const failed: Promise<never> = new Promise((_, fail) => {
    step.giveUp = (error, when, since = step.clock) => {
      step.givenUp = failed;
      clearTimeout(timer);
      const tool = [...run.steps].find((one) => isAtWork(one.call) && isInside(one, step));
      if (tool && step.clock - since < LINGER_MS) return later(() => step.giveUp!(error, when, since));
      if (tool) run.checks.note(`\`${tool.name}\` was still running when ${when}; check whether it had its effect`);
      fail(error);
      step.branch.drop();
    };
  });
  if (timeoutMs !== undefined) {
    const end = step.clock + timeoutMs;
    const look = (): void => {
      if (end - step.clock >= 1) return later(look, Math.max(end - step.clock, LOOK_MS));
      const error = new DOMException(`the step \`${name}\` took longer than ${timeoutMs} ms`, "TimeoutError");
      step.giveUp!(error, "the step around it timed out", end);
    };
    later(look, timeoutMs);
  }
  step.onAbandon = () => run.replay.isOver && clearTimeout(timer);
  try {
    const running = Promise.resolve(body(step));
    const forget = (): boolean => run.bodies.delete(running);
    run.bodies.set(running, step);
    running.then(forget, forget);
    return await Promise.race([failed, running]);
  } finally {
    if (step.givenUp) await failed;
    clearTimeout(timer);
  }
}
