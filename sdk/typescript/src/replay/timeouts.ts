// The timeout of a step. No tool of an agent in that step may act after the compensation:
//
//   the time is over ─▶ the running tools end and record ─▶ the step is given up, with a `TimeoutError`
//
// From the first moment on, only the steps of those tools begin. Other calls wait, and then are refused.

import type { Call } from "./call.js";
import { never } from "./halt.js";
import type { Step } from "./step.js";

/** The shortest time between two looks at a timeout. */
const LOOK_MS = 20;
/** How long the tools get. */
const LINGER_MS = 30_000;

/** Whether it is a tool that does not only wait for a sub-agent or a person. */
const isAtWork = ({ isOfTool, inner }: Call): boolean =>
  Boolean(isOfTool) && (!inner?.calls.size || [...inner.calls].some(isAtWork));

const isInside = ({ outer }: Step, around: Step): boolean => outer === around || (!!outer && isInside(outer, around));

/** A running tool that a compensation or another try could overtake. */
function toolIn(step: Step): Step | undefined {
  const { terms, steps } = step.run;
  if (!terms.strict && !terms.cancelGraceMs && !step.call.hasRetries) return undefined;
  return [...steps].find((one) => isAtWork(one.call) && isInside(one, step));
}

/** If the time of this step or of one around it is over: a promise that rejects when that is given up. */
export const barrier = (step?: Step): Promise<never> | undefined => step && (step.timedOut ?? barrier(step.outer));

/** Calls the function of a step. */
export async function limited(step: Step, body: (step: Step) => unknown, timeoutMs?: number): Promise<unknown> {
  const { run, name } = step;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const overdue: Promise<never> =
    timeoutMs === undefined
      ? never()
      : new Promise((_, fail) => {
          const end = step.clock + timeoutMs;
          const look = (): void => {
            const left = end - step.clock;
            if (left >= 1) return arm(Math.max(left, LOOK_MS));
            step.timedOut = overdue;
            const tool = toolIn(step)?.name;
            if (tool && -left < LINGER_MS) return arm(LOOK_MS);
            if (tool)
              run.checks.note(
                `\`${tool}\` was still running when the step around it timed out; check whether it had its effect`,
              );
            fail(new DOMException(`the step \`${name}\` took longer than ${timeoutMs} ms`, "TimeoutError"));
            step.branch.drop();
          };
          const arm = (ms: number): void => void (timer = setTimeout(look, Math.min(ms, 2 ** 31 - 1)));
          arm(timeoutMs);
        });
  step.onAbandon = () => run.replay.isOver && clearTimeout(timer);
  try {
    return await Promise.race([overdue, body(step)]);
  } finally {
    if (step.timedOut) await overdue;
    clearTimeout(timer);
  }
}
