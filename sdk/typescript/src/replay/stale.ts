// Which recorded answers of models the next try of a step asks for again.
//
// A try that fails may have been unable to use an answer. But an outage or a timeout says nothing about the answers,
// and one that a tool has acted on must stay: a new one could call that tool again with other arguments.
// The record of each failed try lists the spans of stale numbers so far, each without its start.

import { FatalError } from "../errors.js";
import { CUT, verdict } from "../values/providers.js";
import type { Call } from "./call.js";
import type { Step } from "./step.js";

export type Spans = [number, number][];

const listed = ({ lastTry }: Call): Spans | undefined => (lastTry?.result as { stale?: Spans } | undefined)?.stale;

/** Those of the failed tries of a step. */
export const staleBefore = (call: Call): Spans => listed(call) ?? [[0, call.lastTry?.order ?? 0]];

/** Adds that of a try that fails with this error. A step without answers has none. */
export function staleAfter({ run, call, hasAnswers, actedAt, givenUp }: Step, error: unknown): Spans | undefined {
  if (!hasAnswers) return listed(call);
  const [spans, kind] = [staleBefore(call), verdict(error)];
  const isPassing = kind ? !(kind instanceof FatalError) : error instanceof Error && error.message === CUT;
  if (isPassing || givenUp) return spans;
  return [
    ...spans.filter(([start]) => start < actedAt),
    [actedAt, Math.max(run.replay.records.highest, run.newestOrder)],
  ];
}
