// Takes the pictures of docs/console.md: `cargo xtask console screenshots`.

import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Browser, Node, claimed, fill } from "./rig.js";

const [node, browser] = [await new Node().start(), new Browser()];

async function shoot(name, page, ...screen) {
  await browser.screen(...screen);
  await browser.open(`${node.url}/console/#/${page}`);
  writeFileSync(
    new URL(`../../../../docs/console/${name}.png`, import.meta.url),
    await browser.driver.takeScreenshot(),
    "base64",
  );
}

/** An agent that works for some seconds, and shares three files with others. */
async function work(call, n) {
  const agent = `coder-${n}`;
  for (let round = 0; round < 6; round++) {
    const lease = await claimed(call, agent, "Add a page");
    await sleep(100 + ((n * 397 + round * 611) % 700));
    const { lock, fence } = await call("lock/acquire", { names: [`src/${(n + round) % 3}.rs`], wait_ms: 30e3 }, agent);
    await sleep(250);
    await call("lock/release", { lock, fence }, agent);
    await ((n * 6 + round) % 17
      ? call("queue/finish", lease, agent)
      : call("queue/fail", { ...lease, fatal: true }, agent));
    await sleep(150);
  }
}

try {
  const call = node.caller("shop");
  const { asked } = await fill(call);
  await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map((n) => work(node.caller("night"), n)));
  await browser.open(node.run("shop", "open --print"));
  await shoot("timeline", "night/timeline", 1200, 640, "dark");
  await shoot("overview", "shop", 1200, 1120, "light");
  await shoot("phone", "shop", 390, 800, "dark");
  const { index } = await call("queue/answer", { task: asked, answer: "keep it" });
  await shoot("compare", `shop/task/${asked}?vs=${index - 1}`, 1200, 1000, "light");
} finally {
  await browser.driver.quit().finally(() => node.end());
}
