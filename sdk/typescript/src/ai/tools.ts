// Tools whose calls are steps, and whose approvals are questions.
//
// The name of a step has the id of its call. That comes from the recorded reply of the model, so it is the same in every run.

import { FatalError, SynodError } from "../errors.js";
import { ToolCall as Noted } from "../meter/transcript/calls.js";
import { Transcript } from "../meter/transcript/transcript.js";
import { endsAttempt, leftInDoubt, stopTool } from "../replay/doubts.js";
import type { Terms } from "../replay/steps.js";
import { stringify } from "../values/json.js";
import { chain, troubles, verdict } from "../values/providers.js";
import { cut } from "../values/reason.js";
import type { Task } from "../worker/task.js";
import { type Conversion, checkCancel, isFailedUndo, passes, passesToStep, throwing, wasPassed } from "./passing.js";
import { endingWith } from "./model.js";

/** The longest name of a step, and the most of an input that a question quotes, in bytes. */
const NAME_MAX = 200;
const QUOTED_MAX = 3_400;
const DETAILS_MAX = 200_000;

const ADAPTED: Terms = { isAdapted: true };

const prefixOf = (agent?: string): string => (agent ? `${agent} ` : "");

interface Call {
  toolCallId: string;
  abortSignal?: AbortSignal;
}

/** A tool of the AI SDK. */
export interface Tool {
  toModelOutput?: Conversion;
  execute?: (input: unknown, call: Call) => unknown;
  needsApproval?: boolean | ((input: unknown, call: Call) => boolean | PromiseLike<boolean>);
}

/** The record of a tool. */
interface Outcome {
  output?: unknown;
  error?: string;
  /** Whether its model reads of a failure that may have had its effect. */
  inDoubt?: true;
}

type Status = string | { type: string; reason?: string } | undefined;
type Rule = (input: unknown, call: Call) => Status | PromiseLike<Status>;
type ToolCall = Call & { toolName: string; input: unknown };
/** The setting `toolApproval` of version 7. */
export type Approval =
  ((about: { toolCall: ToolCall }) => Status | PromiseLike<Status>) | Record<string, Status | Rule>;

/** Returns the tools with steps. Those that the provider or the program carries out stay as they are. */
export function durableTools(
  task: Task<unknown>,
  tools: Record<string, Tool>,
  agent: string | undefined,
  approval?: Approval,
): Record<string, Tool> {
  const prefix = prefixOf(agent);
  const execute = async (toolName: string, tool: Tool, input: unknown, call: Call): Promise<unknown> => {
    const { seen } = task.run.scope;
    // As in the framework, `toolApproval` replaces the rule of the tool.
    const isReplaced =
      typeof approval === "function" || (approval && Object.hasOwn(approval, toolName) && approval[toolName]);
    const rule = isReplaced ? false : tool.needsApproval;
    const asks =
      typeof rule === "function" ? await ruling(task, prefix, { ...call, toolName }, () => rule(input, call)) : rule;
    const denial = asks && (await denied(task, { ...call, toolName, input }));
    if (denial) throw new Error(denial);
    const toolsInDoubt = (task.run.scope.toolsInDoubt ??= new Set());
    const given = Object.entries(input ?? {});
    const subject = stringify([toolName, given.sort(([a], [b]) => a.localeCompare(b))]) ?? "";
    const outcome: Outcome = await task
      .step(
        cut(`${prefix}${toolName} ${call.toolCallId}`, NAME_MAX),
        (step) => {
          const [{ purse, run }, path] = [task, step.scope.path!];
          purse.reports.tools.add(path);
          step.call.isOfTool = true;
          if (toolsInDoubt.has(subject)) step.call.atKey = () => stopTool(run, toolName);
          const marked = (got: Outcome): Outcome =>
            leftInDoubt(step.scope) || (step.scope.isKeyed && got.error !== undefined)
              ? { ...got, inDoubt: true }
              : got;
          const noted = new Noted(Transcript.of(task), path, { name: toolName, id: call.toolCallId, input }, agent);
          const own = endingWith(task, call);
          const carryOut = async (): Promise<unknown> => {
            const output = await outputOf(tool, input, own);
            if (run.isTroubled(path)) noted.threw(run.cause);
            return output;
          };
          return outcomeOf(task, noted.around(carryOut), own)
            .then(marked)
            .finally(() => step.used({ calls: 1 }));
        },
        ADAPTED as object,
      )
      .catch((error: unknown) => {
        // A replay has a copy of the error.
        if (!call.abortSignal?.aborted) passesToStep(task.run, error);
        throw error;
      });
    checkCancel(task.run, seen);
    if (outcome.inDoubt) toolsInDoubt.add(subject);
    if (outcome.error !== undefined) throw new Error(outcome.error);
    return outcome.output;
  };
  const wrap = (toolName: string, tool: Tool): Tool => ({
    ...tool,
    needsApproval: undefined,
    execute: (input, call) =>
      execute(toolName, tool, input, call).catch((error: unknown) => {
        if (wasPassed(error) || passes(error)) return error;
        throw error;
      }),
    toModelOutput: throwing(tool),
  });
  return Object.fromEntries(
    Object.entries(tools).map(([name, tool]) => [name, tool.execute ? wrap(name, tool) : tool]),
  );
}

/** A rule is a step too: one that changed its mind in a later run would allow a call that a person has denied. */
function ruling<T>(
  task: Task<unknown>,
  prefix: string,
  { toolName, toolCallId }: Omit<ToolCall, "input">,
  rule: () => T | PromiseLike<T>,
): Promise<T> {
  return task.step(cut(`${prefix}rule for ${toolName} ${toolCallId}`, NAME_MAX), rule);
}

/** Of a tool that yields, the last value counts. */
async function outputOf(tool: Tool, input: unknown, call: Call): Promise<unknown> {
  const returned = tool.execute!(input, call);
  if (!(Symbol.asyncIterator in Object(returned))) return returned;
  let output: unknown;
  for await (output of returned as AsyncIterable<unknown>);
  return output;
}

/** The model reads the error of a tool and replies to it, so the error is recorded too. */
async function outcomeOf(task: Task<unknown>, running: Promise<unknown>, call: Call): Promise<Outcome> {
  try {
    return { output: await running };
  } catch (error) {
    if (error instanceof FatalError && passes(error)) throw error;
    const { run } = task;
    const [kind, replies] = [verdict(error), run.checks.badReply(error, run.scope.path)];
    const isInDoubt = endsAttempt(run, error);
    // The model reads that a provider has refused the input of a sub-agent, but not that it is down.
    const isForWorker = kind
      ? kind === error || !(kind instanceof FatalError)
      : replies || chain(error).some((one) => troubles.has(one)) || isFailedUndo(run, error) || isInDoubt;
    // The framework would catch it.
    if (isForWorker && !passesToStep(run, error))
      run.abort(
        kind ??
          new SynodError(
            `a ${isFailedUndo(run, error) ? "compensation" : isInDoubt ? "step with an idempotency key" : "sub-agent"} has failed`,
            { cause: error },
          ),
      );
    if (isForWorker || call.abortSignal?.aborted) throw error;
    return {
      error:
        error instanceof Error
          ? error.message
          : typeof error === "string"
            ? error
            : (stringify(error) ?? "unknown error"),
    };
  }
}

/** Asks for approval of a tool call. Returns the reason for a denial, or nothing after a yes. */
async function denied(task: Task<unknown>, { toolName, toolCallId, input }: ToolCall): Promise<string | undefined> {
  const whole = stringify(input) ?? "";
  const quoted = cut(whole, QUOTED_MAX);
  const rest = quoted === whole ? "" : `… (cut; \`synod queue steps ${task.id}\` shows all of it)`;
  const answer: unknown = await task.ask(
    `Allow the call ${cut(toolCallId, NAME_MAX)} of the tool ${cut(toolName, NAME_MAX)} with ${quoted}${rest}?`,
    ["yes", "no"],
    { details: { tool: toolName, arguments: whole.length > DETAILS_MAX ? cut(whole, DETAILS_MAX) : input } },
  );
  return answer === "yes" ? undefined : `a person has denied this call, with the answer ${stringify(answer)}`;
}

/** Returns rules that ask a person where these would end the call with a request for approval. */
export function durableApproval(task: Task<unknown>, approval: Approval, agent?: string): Approval {
  const prefix = prefixOf(agent);
  const decide = async (call: ToolCall, rule: Status | (() => ReturnType<Rule>)): Promise<Status> => {
    const status = typeof rule === "function" ? await ruling(task, prefix, call, rule) : rule;
    if ((typeof status === "object" ? status.type : status) !== "user-approval") return status;
    const reason = await denied(task, call);
    return reason ? { type: "denied", reason } : "approved";
  };
  if (typeof approval === "function") return (about) => decide(about.toolCall, () => approval(about));
  const wrap =
    (toolName: string, rule: Status | Rule): Rule =>
    (input, call) =>
      decide({ ...call, toolName, input }, typeof rule === "function" ? () => rule(input, call) : rule);
  return Object.fromEntries(Object.entries(approval).map(([name, rule]) => [name, rule && wrap(name, rule)]));
}
