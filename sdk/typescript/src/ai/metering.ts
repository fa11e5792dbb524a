// Meters the step of a model. If the meter sees no call in it, the usage of the framework counts.

import { type Tokens, assumedOutput } from "../meter/apis.js";
import { Exchange, type ModelStep, settings } from "../meter/exchange.js";
import { dollarsOf, loadPrices } from "../meter/prices.js";
import { Transcript } from "../meter/transcript/transcript.js";
import type { Step } from "../replay/step.js";
import { step as recorded } from "../replay/steps.js";
import { inCall } from "../transport/blocks.js";
import type { Task } from "../worker/task.js";
import { type Framed, StepCalls } from "./transcript.js";

type Count = number | { total?: number; cacheRead?: number } | undefined;

/** The usage of a reply in any version of the AI SDK. */
export interface Usage {
  inputTokens?: Count;
  outputTokens?: Count;
}

/** The newest call of each model that the meter has not seen, from which the next is estimated. */
const unseen = new Map<string, Tokens>();

const total = (count: Count): number => (typeof count === "object" ? count.total : count) || 0;

export function turnOn({ purse, queue }: Task<unknown>): void {
  if (purse.hasMissed && !purse.isOn && !purse.reports.expectCost()) {
    settings.queues.add(queue);
    purse.reportUnknown("it has called a model before its first agent; call `meter()` of synod/meter at the start");
  }
  purse.isOn = true;
}

/** Calls a model, and writes its entry in the transcript. The function tells the usage that the framework reports. */
export async function metered<T>(
  step: Step,
  framed: Framed,
  call: (count: (usage?: Usage) => void) => Promise<T>,
): Promise<T> {
  const {
    run,
    run: {
      task: { purse },
    },
  } = step;
  const leave = (stop: string): Promise<unknown> => {
    run.task.heard({ stop });
    run.replay.enter("stopping");
    // No step begins now, so the task is given back here.
    return recorded(run, run.replay.call(step.scope, "step", "(budget)"), () => undefined, {});
  };
  const [{ model }, calls] = [framed, new StepCalls(Transcript.of(run.task), step.scope.path, framed)];
  const own: ModelStep = { purse, leave, calls };
  return inCall({ model: own }, async () => {
    const last = unseen.get(model);
    const tokens = { input: 0, output: 0, cached: 0 };
    if (last) {
      const most = { input: 2 * last.input, output: Math.max(assumedOutput(model), last.output) };
      await (own.unseen = new Exchange(purse, model, [most, last])).reservation
        .reserve(undefined, leave)
        .catch(purse.refused);
    }
    let failure: { error: unknown } | undefined;
    calls.own.begin();
    try {
      return await call(({ inputTokens, outputTokens } = {}) => {
        [tokens.input, tokens.output] = [total(inputTokens), total(outputTokens)];
        tokens.cached = (typeof inputTokens === "object" && inputTokens.cacheRead) || 0;
      });
    } catch (error) {
      failure = { error };
      throw error;
    } finally {
      calls.own.end();
      if (own.isSeen) unseen.delete(model);
      else if (tokens.input + tokens.output) {
        await loadPrices();
        unseen.set(model, tokens);
        const exchange =
          own.unseen?.reservation.isSettled === false ? own.unseen : new Exchange(purse, model, [tokens, tokens]);
        const dollars = step.hasCost ? 0 : dollarsOf(model, tokens);
        calls.own.count(tokens, step.hasCost ? undefined : exchange.cost(dollars));
        await exchange.book(tokens, dollars);
      }
      await Promise.all([own.unseen?.reservation.settle({}), calls.write(Boolean(own.isSeen), failure)]);
    }
  });
}
