// What a row of the waterfall shows when it is picked: attempts, waits, output, messages, results, and the retry from a step.

import { button, buttons } from "./actions.js";
import { Refusal, sleep } from "./api.js";
import { h } from "./dom.js";
import { costOf } from "./labels.js";
import { bubble, exchange, payload } from "./messages.js";
import { errorOf, pathOf, withResult } from "./outline.js";
import { amount, count, edge, fields, link, note, state, textOf, when } from "./show.js";
import { hasEnded, lineOf } from "./tree.js";
import { memory } from "./view.js";
import { describe } from "./waterfall.js";

/** @import { Action } from "./actions.js" */
/** @import { Content } from "./dom.js" */
/** @import { Item } from "./outline.js" */
/** @import { Line } from "./rows.js" */
/** @import { Run } from "./run.js" */
/** @import { Branch } from "./tree.js" */
/** @import { Fields, Send, Step } from "./types.js" */
/** @import { View } from "./view.js" */

/** Most phases that are listed, and most characters of output. */
const [PHASES, OUTPUT] = [40, 50_000];

/** The tasks above one that have failed with it, nearest first. @param {Run} run @param {Branch} task @returns {number[]} */
export function failedAbove({ above }, task) {
  const line = [...lineOf(task.above), ...above];
  const end = line.findIndex(({ state }) => !["dead", "cancelled"].includes(state));
  return line.slice(0, end < 0 ? undefined : end).map(({ task }) => task);
}

/** Sends a retry again while the children of a cancelled task are being cancelled. @param {Send} send @param {Fields<"queue/retry">} fields */
export async function retry(send, fields) {
  for (let tries = 1; ; tries++) {
    try {
      return await send("queue/retry", fields);
    } catch (error) {
      if (!(error instanceof Refusal && error.reason === "cancelling") || tries === 50) throw error;
      await sleep(100);
    }
  }
}

/** @param {Run} run @param {Branch} task @param {Step} step @returns {Action} */
function retryFrom(run, task, step) {
  const { name, title = name } = step;
  const above = failedAbove(run, task);
  const effect = [
    !hasEnded(task) && `Task ${task.task} is cancelled first.`,
    `The step ${title} and all later steps of task ${task.task} run again, and are paid again. Earlier steps are kept.`,
    above.length > 0 && `Task ${above.at(-1)}, which has ended with it, goes on too.`,
  ];
  return {
    label: "Retry from this step",
    effect: effect.filter(Boolean).join(" "),
    async run(send) {
      if (!hasEnded(task)) await send("queue/cancel", { tasks: [task.task], reason: "to retry it from a step" });
      await retry(send, { tasks: [task.task], from: pathOf(step) });
      if (above.length) await retry(send, { tasks: above });
    },
  };
}

/** What a task has emitted. A live page reads only what is new. @param {View} view @param {Branch} task */
export async function output(view, { task }) {
  const key = `output ${task} ${view.at}`;
  let { text = "", from, speaker } = memory.get(key) ?? {};
  for (let isFull = true; isFull;) {
    const { records = [], next } = await view.maybe("queue/output", { task, from, limit: 1000 });
    for (const { kind, data, inside } of records) {
      if (kind === "reset") text = "";
      // An erased chunk has no data.
      if (kind !== "chunk" || data === undefined) continue;
      // The words of a sub-agent get lines of their own.
      if (inside !== speaker && text && !text.endsWith("\n")) text += "\n";
      text += typeof data === "string" ? data : `${textOf(data)}\n`;
      speaker = inside;
    }
    [text, from, isFull] = [
      text.length > OUTPUT ? `…${text.slice(edge(text, text.length - OUTPUT))}` : text,
      next,
      records.at(-1)?.kind === "chunk",
    ];
  }
  memory.set(key, { text, from, speaker });
  return (
    text &&
    h("pre", { class: "output", role: "log", tabindex: 0, "aria-label": `Output of task ${task}` }, h("span", {}, text))
  );
}

/** The attempts and waits of a task in words. Each reason is shown once on the page. @param {View} view @param {Run} run @param {Branch} task */
function attempts(view, { bars, failure }, task) {
  const phases = (bars.phases.get(task) ?? []).slice(-PHASES);
  const seen = new Set(lineOf(failure?.branch).includes(task) ? [phases.at(-1)?.reason] : []);
  const lines = phases.map((phase) => {
    const isNew = phase.reason && !seen.has(phase.reason) && seen.add(phase.reason);
    const failed = phase.kind === "failed" && state("failed");
    const words = h("span", { class: `key ${phase.kind}` }, describe(view, phase));
    return h("li", {}, when(view, phase.from), " ", words, " ", failed, isNew && h("pre", {}, phase.reason));
  });
  return lines.length > 0 && h("ol", { class: "phases" }, lines);
}

/** @param {View} view @param {Item} item @param {Step} [record] */
function facts(view, item, record) {
  const { call, step } = item;
  const { input, cached, output } = call?.tokens ?? {};
  const tokens = [
    input !== undefined && `${count(input)} in${cached ? ` (${count(cached)} cached)` : ""}`,
    output !== undefined && `${count(output)} out`,
  ];
  const ofModel = call?.kind === "model" && {
    model: call.name,
    provider: call.provider,
    tokens: tokens.filter(Boolean).join(", "),
    cost: `${costOf(call) || "$0.00"}${call.isEstimated ? " (estimated)" : ""}`,
    finish_reason: call.finish,
  };
  return fields(view, {
    caller: call?.agent,
    ...(ofModel || { used: amount(item.usage) }),
    failed_tries: step?.tries,
    by: record?.from,
    started: item.began,
    until: step?.until,
  });
}

/** What a step has recorded. For a call or bookkeeping it is folded, because it is in the form of a framework. @param {Item} item @param {Step} record */
function recorded({ call }, { state, result, bytes, bookkeeping, name, title }) {
  if (!bytes) return undefined;
  if (result === undefined) return note("Its result was erased, or is no JSON.");
  const shown = h("div", {}, title && h("p", { class: "dim small text" }, `Recorded as ${name}`), payload(result));
  const raw = h("details", { class: "small" }, h("summary", {}, "Recorded value"), shown);
  if (state === "failed" && !call?.error) return [bubble("error", "Error", h("pre", {}, errorOf(result))), raw];
  return call || bookkeeping || title ? raw : bubble("", "Result", payload(result));
}

/** The details of the row that is picked. @param {View} view @param {Run} run @param {Line} line @returns {Promise<Content[]>} */
export async function details(view, run, { task, item }) {
  if (!item) {
    const shown = await view.maybe("queue/show", { task: task.task });
    const isChild = task !== run.tree.top;
    const page = h(
      "div",
      { class: "row" },
      link(view, "task", task.task, `Open task ${task.task}`),
      shown.state !== "parked" && buttons(view, "task", shown),
    );
    return [
      attempts(view, run, task),
      isChild && [await output(view, task), fields(view, { body: shown.body, result: shown.result }), page],
    ];
  }
  const { step, call, path } = item;
  const record = step && (await withResult(view, task, step));
  return [
    facts(view, item, record),
    path && !step && note("This step has no record: it has not ended, or a retry has undone it."),
    item.isUndone && note("This call belongs to an earlier try of its step. It was paid, but its outcome is not used."),
    call && exchange(call),
    record && recorded(item, record),
    step && view.mayChange("queue", task.queue) && button(view, retryFrom(run, task, step)),
  ];
}
