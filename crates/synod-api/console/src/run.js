// The page of a task and all that it led to: why it has failed, what it waits for, what it has cost, and its waterfall.

import { action, button, buttons, sendForAll } from "./actions.js";
import { details, failedAbove, output } from "./details.js";
import { h } from "./dom.js";
import { history } from "./history.js";
import { limitOf } from "./phases.js";
import { ofTask, question } from "./questions.js";
import { amount, brief, count, dollars, fields, link, many, note, prose, section, span, state, when } from "./show.js";
import { thing, why } from "./things.js";
import { ancestors, cause, costliest, hasEnded, loadTree } from "./tree.js";
import { loadWaterfall, picking, waterfall } from "./waterfall.js";

/** @import { Action } from "./actions.js" */
/** @import { Row } from "./api.js" */
/** @import { Branch, Tree } from "./tree.js" */
/** @import { View } from "./view.js" */
/** @import { Waterfall } from "./waterfall.js" */
/** @typedef {{tree: Tree, above: Row[], limits: Row[], bars: Waterfall, failure?: Awaited<ReturnType<typeof cause>>}} Run */

/** Most questions and waits that are listed. */
const [QUESTIONS, WAITS] = [5, 8];
/** The fields of a task that the page shows elsewhere. */
const SHOWN = "index time task queue state pushed history question options usage steps children awaits parent".split(
  " ",
);

/** Children end with their parent; tasks that were pushed are named. @param {Tree} tree @returns {Action} */
function cancelTree({ top, all }) {
  const open = all.filter((task) => !hasEnded(task));
  const named = open.filter((task) => task === top || !task.step).map(({ task }) => task);
  return {
    label: "Cancel tree",
    effect: `${many(open.length, "unfinished task")} will end without a result. Recorded steps are kept for a retry.`,
    run: (send) => sendForAll(send, "queue/cancel", "tasks", named),
  };
}

/** @param {View} view @param {Run} run */
function failed(view, run) {
  if (!run.failure) return undefined;
  const { branch, last } = run.failure;
  const root = failedAbove(run, branch).at(-1);
  const effect = `Task ${branch.task} goes on after its last recorded step, and task ${root} after it. No recorded step is paid again.`;
  return section(
    "Failure",
    h(
      "p",
      {},
      h("a", { href: picking(branch) }, `Task ${branch.task}`),
      ` of ${branch.queue} is dead after ${many(branch.attempts, "attempt")}`,
      last && [", the last by ", link(view, "agent", last.agent), " at ", when(view, last.at)],
    ),
    last && h("pre", { class: "failure", tabindex: 0 }, last.reason),
    root &&
      view.mayChange("queue", branch.queue) &&
      button(view, action("Retry from here", effect, "queue/retry", { tasks: [root] })),
  );
}

/** What an unfinished task waits for, unless it is a person or its children. @param {Run} run @param {Branch} task */
function waitOf({ bars, limits }, task) {
  const [phase, limit] = [bars.phases.get(task)?.findLast(({ to }) => !to), limitOf(task, limits)];
  if (task.state === "leased") return phase?.kind === "lock" ? phase.text : undefined;
  if (task.state === "ready")
    return limit?.until ? `the rate limit of \`${limit.name}\`` : `a worker of \`${task.queue}\``;
  if (task.state !== "waiting" || task.awaits?.startsWith("its child")) return undefined;
  return task.awaits ?? (phase?.kind === "time" ? "the end of a delay" : "a budget, a slot or another task");
}

/** @param {View} view @param {Run} run */
async function waits(view, run) {
  const { all, top } = run.tree;
  const parked = all.filter(({ state }) => state === "parked").slice(0, QUESTIONS);
  const asked = await Promise.all(parked.map(({ task }) => view.maybe("queue/show", { task })));
  const root = `task ${(run.above.at(-1) ?? top).task}`;
  const isHeld = all.some(({ state, awaits }) => state === "leased" || (state === "waiting" && !awaits));
  const isOwn = (/** @type {Row} */ { matter, subject }) => matter && subject === root;
  asked.push(...(isHeld ? await view.all("queue/list", { state: "parked" }) : []).filter(isOwn));
  const fleet = asked.some(({ matter }) => matter === "command") ? await view.maybe("fleet/show") : {};
  const groups = [...Map.groupBy(all, (task) => waitOf(run, task))].filter(([text]) => text);
  const lines = groups.slice(0, WAITS).map(([text = "", [first = top, ...rest]]) => {
    const words = asked.some(isOwn) && text.startsWith("a budget") ? "the budget of the run" : text;
    return h(
      "li",
      {},
      h("a", { href: picking(first) }, `Task ${first.task}`),
      rest.length ? ` and ${count(rest.length)} more wait for ` : " waits for ",
      prose(words),
    );
  });
  const working = all.filter(({ state }) => state === "leased").length;
  if (top.awaits?.startsWith("its child"))
    lines.unshift(h("li", {}, `Task ${top.task} waits for ${top.awaits}; ${many(working, "task")} at work`));
  const cards = asked
    .filter(({ state }) => state === "parked")
    .map((task) => question(view, ofTask({ ...task, tree: task.task === top.task && all.length > 1 }, fleet)));
  return cards.length + lines.length > 0 && section("Waits", lines.length > 0 && h("ul", {}, lines), cards);
}

/** @param {View} view @param {Tree} tree @param {Row} account */
function figures(view, tree, { budget, held, estimated, unpriced }) {
  const { top, all } = tree;
  const sum = (/** @type {(task: Branch) => number} */ of) => all.reduce((total, task) => total + of(task), 0);
  // The total of a task leaves out those that it has pushed.
  const used = (/** @type {string} */ field) =>
    Math.max(
      top.total?.[field] ?? 0,
      sum(({ usage }) => usage?.[field] ?? 0),
    );
  const isUnknown = unpriced || (!budget && used("tokens") && !used("cost"));
  const most = costliest(tree);
  const pairs = Object.entries({
    Took: span((top.ended ?? view.time) - top.pushed),
    Cost: !isUnknown ? dollars(used("cost")) : used("cost") ? `${dollars(used("cost"))} + unknown` : "unknown",
    Estimated: estimated && amount(estimated).split(", ")[0],
    Held: held && amount(held).split(", ")[0],
    Budget: budget,
    Tokens: count(used("tokens")),
    Tasks: `${count(all.length)}${tree.isCut ? "+" : ""}`,
    Steps: count(sum(({ steps, step, depth }) => steps - Number(Boolean(step && depth)))),
    "Costliest step": most && [
      h("a", { href: picking(most, most.costliest) }, most.costliest.name),
      h("span", { class: "dim small" }, ` ${amount(most.costliest.usage).split(", ")[0]}`),
    ],
  });
  return h(
    "dl",
    { class: "figures" },
    pairs.map(([name, shown]) => shown && h("div", {}, h("dt", {}, name), h("dd", {}, shown))),
  );
}

/** @param {View} view */
export async function run(view) {
  const { name } = view.route;
  const [tree, shown, [reasons], limits] = await Promise.all([
    loadTree(view, name),
    view.maybe("queue/show", { task: name }),
    why(view, `task:${name}`),
    view.all("queue/limits"),
  ]);
  if (!tree || !shown.task) return thing(view);
  const { top, all } = tree;
  const [above, bars, failure, emitted, events, spent] = await Promise.all([
    ancestors(view, shown),
    loadWaterfall(view, tree, limits),
    top.state === "dead" ? cause(view, top) : undefined,
    output(view, top),
    history(view, { of: [`task:${name}`] }),
    view.maybe("fleet/spent", { of: "task", name }),
  ]);
  const [first, last] = bars.ends;
  const isOver = ["queue.finished", "queue.cancelled"].includes(last?.event) || last?.data.state === "dead";
  view.range = first && { first: first.index, last: isOver ? last?.index : undefined };
  const run = { tree, above, limits, bars, failure };
  const mayCancel = all.length > 1 && !all.every(hasEnded) && view.mayChange("queue", top.queue);
  const sentences = [...(reasons?.because ?? []), ...(reasons?.next ?? [])].filter(
    (text) => !/^(attempt \d+ by|it was parked)/.test(text),
  );
  const path = above
    .slice(0, 5)
    .reverse()
    .map(({ task, queue }) => [link(view, "task", task, `${queue} ${task}`), " › "]);
  return [
    h(
      "div",
      { class: "title" },
      h("h1", {}, `Task ${name} `, state(top.state)),
      top.state !== "parked" && buttons(view, "task", { ...shown, tree: all.length > 1 }),
      mayCancel && button(view, cancelTree(tree)),
    ),
    h("p", { class: "text lead" }, brief(shown.body)),
    h(
      "p",
      { class: "dim small" },
      path,
      "queue ",
      link(view, "queue", top.queue),
      ", pushed at ",
      when(view, top.pushed),
    ),
    figures(view, tree, spent.accounts?.[0] ?? {}),
    failed(view, run),
    h("div", { class: "columns" }, await waits(view, run), emitted && section("Output", emitted)),
    section(
      "Waterfall",
      await waterfall(view, bars, (line) => details(view, run, line)),
      tree.isCut && note("The run has more tasks; open one to see those below it."),
    ),
    h(
      "div",
      { class: "columns" },
      h(
        "div",
        {},
        section(
          "Why",
          h(
            "ul",
            {},
            sentences.map((text) => h("li", { class: "text" }, prose(text))),
          ),
        ),
        section(
          "State",
          fields(view, Object.fromEntries(Object.entries(shown).filter(([field]) => !SHOWN.includes(field)))),
        ),
      ),
      events,
    ),
  ];
}
