// Measures the console on a large space: `cargo xtask console measure`.
// In the first space one client sends one request at a time, so that each is an entry of the log.
// The second space has runs of real size. ENTRIES and RUNS set the sizes of the two.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { json } from "node:stream/consumers";
import { realRun } from "./real.js";
import { Browser, Node, fill, pages } from "./rig.js";

const ENTRIES = Number(process.env.ENTRIES ?? 1e6);
const RUNS = Number(process.env.RUNS ?? 10_000);
const [node, browser] = [await new Node().start(), new Browser()];

/** Several times as fast as `fetch`. */
function call(verb, fields, agent, space = "default") {
  const headers = { authorization: `Bearer ${node.token}`, "content-type": "application/json", "synod-agent": agent };
  return new Promise((done) =>
    request(`${node.url}/v1/${space}/${verb}`, { method: "POST", headers }, done).end(JSON.stringify(fields)),
  ).then(json);
}

const [CHILDREN, STEPS] = [1000, 10];
let children = 0;

async function child(parent, parentFence, occurrence) {
  const push = { queue: "part", body: `Part ${occurrence}`, parent, fence: parentFence, step: "part", occurrence };
  await call("queue/push", push, "lead");
  const [{ task, fence }] = (await call("queue/claim", { queue: "part" }, "scout")).tasks;
  for (let n = 1; n <= STEPS; n++)
    await call("queue/step", { task, fence, name: `step ${n}`, result: n, usage: { cost: (task * n) % 97 } }, "scout");
  await call("queue/finish", { task, fence }, "scout");
}

const timing = () => browser.script(() => [performance.now(), performance.getEntriesByType("paint").at(-1).startTime]);

/** Opens a page in a new document, and returns when it was usable and when it was complete. */
async function timed(page, name, expected = "") {
  await browser.driver.get("about:blank");
  await browser.driver.get(`${node.url}/console/#/${page}`);
  // The page is watched from inside, because reading its text from outside takes long and slows it down.
  const [usable, complete] = await browser.driver.executeAsyncScript((done) => {
    const main = document.querySelector("main");
    let usable;
    const look = () => {
      if (main.ariaBusy !== "false" || !main.offsetHeight) return;
      usable ??= performance.now();
      if (!main.textContent.includes("Searching the log")) done([usable, performance.now()]);
    };
    new MutationObserver(look).observe(main, { subtree: true, childList: true, attributes: true });
    look();
  });
  const text = await browser.text();
  assert.doesNotMatch(text, /^(Cannot show|No connection)/m);
  assert.ok(text.includes(expected), `${page} has no "${expected}"`);
  return { [`usable ${name}, ms`]: Math.round(usable), [`complete ${name}, ms`]: Math.round(complete) };
}

/** Prints what the node needs for so many runs. */
async function sizes(runs) {
  const headers = { authorization: `Bearer ${node.token}` };
  const metrics = await (await fetch(`${node.url}/metrics`, { headers })).text();
  const spaces = [...metrics.matchAll(/^synod_state_bytes\S* (\d+)/gm)];
  const state = Math.round(spaces.reduce((sum, [, bytes]) => sum + Number(bytes), 0) / 1e3);
  const peak = readFileSync(`/proc/${node.process.pid}/status`, "utf8").match(/VmHWM:\s*(\d+)/)[1];
  const disk = parseInt(execFileSync("sh", ["-c", 'du -sk "$0" || true', node.data], { encoding: "utf8" }));
  console.log(`${runs} runs: state ${state} KB, peak of memory ${peak} KiB, disk ${disk} KiB`);
}

/** Fills the second space, and returns the number of each run. */
async function realRuns() {
  const send = async (verb, fields, agent) => {
    const reply = await call(verb, fields, agent, "real");
    return reply.code ? assert.fail(`${verb}: ${reply.detail}`) : reply;
  };
  await send("space/set", { name: "task_keep_max", value: 2 * RUNS }, "owner");
  const tasks = [];
  let next = 0;
  const work = async (_, worker) => {
    for (let n; (n = next++) < RUNS;) {
      tasks[n] = await realRun(send, n, `worker-${worker}`);
      if ((n + 1) % 1000 === 0) await sizes(n + 1);
    }
  };
  await Promise.all(Array.from({ length: 16 }, work));
  await send("queue/show", { task: tasks[0] }, "owner");
  return tasks;
}

try {
  await browser.driver.manage().setTimeouts({ script: 600e3 });
  await browser.open(node.run("default", "open --print"));
  for (let n = 0; n < 11; n++) {
    await browser.driver.navigate().refresh();
    await browser.sees("Needs you");
    console.log(`first paint after a reload: ${Math.round((await timing())[1])} ms`);
  }
  await browser.driver.get("about:blank");
  const tasks = await realRuns();
  await call("space/set", { name: "task_keep_max", value: ENTRIES }, "owner");
  const { things } = await fill(node.caller("default"));
  for (let n = 0; n < 10_000; n++) await call("queue/push", { queue: "work", body: `Task number ${n}` }, "owner");
  const { task: run } = await call("queue/push", { queue: "wide" }, "lead");
  const [held] = (await call("queue/claim", { queue: "wide", lease_ms: 3600e3 }, "lead")).tasks;
  for (let n = 0; n < ENTRIES / 3; n++) {
    // The children of the run are spread over the whole log.
    if (n % Math.floor(ENTRIES / 3 / CHILDREN) === 0 && children < CHILDREN) await child(run, held.fence, ++children);
    const agent = `coder-${n % 100}`;
    await call("queue/push", { queue: "load", body: n }, agent);
    const [{ task, fence }] = (await call("queue/claim", { queue: "load" }, agent)).tasks;
    await call("queue/finish", { task, fence }, agent);
    if (n % 30_000 === 0) console.error(`${n * 3} of ${ENTRIES} entries`);
  }
  assert.equal((await call("queue/show", { task: run }, "lead")).steps, CHILDREN);
  const rows = {};
  // The first page pays for the index of the event log.
  for (const [nth, page] of [`task/${run}`, ...pages(things), `task/${run}/again`].entries()) {
    // Each moment lies before the last one, so that the node cannot continue from that.
    const at = Math.round(ENTRIES * (1 - nth / 30));
    const now = await timed(`default/${page}`, "now");
    rows[page || "overview"] = { ...now, ...(await timed(`default/${page}?at=${at}`, "past")) };
  }
  // The runs are old ones and all differ, so none is in a cache.
  const old = (tenth) => `task/${tasks[Math.floor((RUNS * tenth) / 10)]}`;
  const { index } = await call("space/me", {}, "owner", "real");
  const real = [
    ["one run, as the first page", `${old(1)}?`, "look_up"],
    ["list of runs", "runs?", "Next page"],
    ["runs of an account", "runs?account=customer-7", "customer-7@"],
    ["one run", `${old(2)}?`, "look_up"],
    ["one call", `${old(3)}?pick=${old(3).slice(5)}&step=step:17:model`, "earlier messages"],
    ["one transcript", `${old(4)}?show=transcript`, "Instructions"],
    ["conversation", "conversation/chat-0?", "Answer"],
    ["failures", "failures?"],
    ["spending", "spending?", "customer-"],
  ];
  for (const [nth, [name, page, expected]] of real.entries()) {
    const past = `real/${page}&at=${Math.round(index * (1 - (nth + 1) / 100))}`;
    rows[`real: ${name}`] = { ...(await timed(`real/${page}`, "now", expected)), ...(await timed(past, "past")) };
  }
  rows["real: search for a customer"] = await timed("real/search/customer-7@example.com", "now", "Runs (");
  console.table(rows);
  console.time("erasing the runs of one account");
  node.run("real", "redact --label account=customer-7 --reason measuring --yes --json");
  console.timeEnd("erasing the runs of one account");
} finally {
  await browser.driver.quit().finally(() => node.end());
}
