// Measures the console on a large space: `cargo xtask console measure`.
// One client sends one request at a time, so that each is an entry of the log.

import assert from "node:assert/strict";
import { request } from "node:http";
import { json } from "node:stream/consumers";
import { Browser, Node, fill, pages } from "./rig.js";

const ENTRIES = Number(process.env.ENTRIES ?? 1e6);
const [node, browser] = [await new Node().start(), new Browser()];

/** Several times as fast as `fetch`. */
function call(verb, fields, agent) {
  const headers = { authorization: `Bearer ${node.token}`, "content-type": "application/json", "synod-agent": agent };
  return new Promise((done) =>
    request(`${node.url}/v1/default/${verb}`, { method: "POST", headers }, done).end(JSON.stringify(fields)),
  ).then(json);
}

const timing = () => browser.script(() => [performance.now(), performance.getEntriesByType("paint").at(-1).startTime]);

try {
  await browser.open(node.run("default", "open --print"));
  for (let n = 0; n < 11; n++) {
    await browser.driver.navigate().refresh();
    await browser.sees("Needs you");
    console.log(`first paint after a reload: ${Math.round((await timing())[1])} ms`);
  }
  await browser.driver.get("about:blank");
  const { things } = await fill(node.caller("default"));
  for (let n = 0; n < 10_000; n++) await call("queue/push", { queue: "work", body: `Task number ${n}` }, "owner");
  for (let n = 0; n < ENTRIES / 3; n++) {
    const agent = `coder-${n % 100}`;
    await call("queue/push", { queue: "load", body: n }, agent);
    const [{ task, fence }] = (await call("queue/claim", { queue: "load" }, agent)).tasks;
    await call("queue/finish", { task, fence }, agent);
    if (n % 30_000 === 0) console.error(`${n * 3} of ${ENTRIES} entries`);
  }
  const rows = {};
  for (const [nth, page] of pages(things).entries()) {
    const row = (rows[page || "overview"] = {});
    // Each moment lies before the last one, so that the node cannot continue from that.
    for (const [name, moment] of Object.entries({ now: "", past: `?at=${Math.round(ENTRIES * (1 - nth / 25))}` })) {
      await browser.open(`${node.url}/console/#/default/${page}${moment}`);
      const [whole, paint] = await timing();
      assert.doesNotMatch(await browser.text(), /Cannot show|No connection/);
      Object.assign(row, { "first paint, ms": Math.round(paint), [`complete ${name}, ms`]: Math.round(whole) });
    }
  }
  console.table(rows);
} finally {
  await browser.driver.quit().finally(() => node.end());
}
