// One node and one browser for the tests of a file. Each test has a space of its own.

import axe from "axe-core";
import assert from "node:assert/strict";
import { after, afterEach, before } from "node:test";
import { Browser, Node, fill } from "./rig.js";

export const [node, browser] = [new Node(), new Browser()];
before(() => node.start());
after(() => browser.driver.quit().finally(() => node.end()));
afterEach(async () => {
  // Refusals are logged too; anything else is an exception or a violation of the content security policy.
  const logged = await browser.driver.manage().logs().get("browser");
  assert.deepEqual(
    logged.filter(({ message }) => !message.includes("Failed to load resource")),
    [],
  );
});

/** Fills a space and signs in. */
export async function enter(space, options = "--print") {
  const call = node.caller(space);
  const filled = await fill(call);
  await browser.screen(1280, 1000, "light");
  await browser.open(node.run(space, `open ${options}`), "Needs you");
  return { ...filled, call, go: (page, text) => browser.open(`${node.url}/console/#/${space}/${page}`, text) };
}

/** The two ways to use a link or a button. */
export const HANDS = Object.entries({
  mouse: (label) => browser.click(label),
  keyboard: (label) => browser.press(label),
});

/** Fails if axe finds something serious, or the page is too wide. */
export async function check(page) {
  if (await browser.script(() => !window.axe)) await browser.script(axe.source);
  const found = await browser.script(async () =>
    (await window.axe.run()).violations
      .filter(({ impact }) => ["serious", "critical"].includes(impact))
      .map(({ id, nodes }) => `${id}: ${nodes[0].html}`),
  );
  assert.deepEqual(found, [], page);
  assert.ok(await browser.script(() => document.documentElement.scrollWidth <= innerWidth), `${page} is too wide`);
}
