// Runs every program of the README and the reference, in order, on one node. The first one is the worker that carries out the tasks of the others.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { startNode } from "./node.js";

const readme = ["../README.md", "../../../docs/reference/interfaces/typescript.md"].map((page) => readFileSync(new URL(page, import.meta.url), "utf8")).join("");
const [worker = "", ...programs] = [...readme.matchAll(/```js\n(.*?)```/gs)].map(([, code = ""]) => code);
const cwd = fileURLToPath(new URL("..", import.meta.url));

/** @type {Awaited<ReturnType<typeof startNode>>} */
let node;
/** @type {ReturnType<typeof run>} */
let working;
before(async () => {
  node = await startNode();
  working = run(worker);
});
after(() => node.end());

/** @param {string} code */
function run(code) {
  const client = code.includes("const synod") ? "" : "const synod = new Synod();\n";
  const start = code.includes("import ") ? "" : `import { Synod } from "synod";\nconst token = "token";\n${client}`;
  const env = { ...process.env, SYNOD_DATA: node.data, NODE_TEST_CONTEXT: undefined };
  return promisify(execFile)("node", ["--input-type=module", "--eval", start + code], { cwd, env, timeout: 60_000 });
}

programs.forEach((code, n) => {
  test(`program ${n + 2} of the README: ${code.split("\n")[0]}`, async () => {
    // Each worker logs its start, and nothing else.
    const starts = code.match(/\.work\(/g)?.length ?? 0;
    assert.match((await run(code)).stderr, new RegExp(`^(\\S+ waits for .* in space default\\n){${starts}}$`));
  });
});

test("the worker of the README ends on SIGTERM", async () => {
  working.child.kill();
  assert.match((await working).stderr, /^\S+ waits for tasks of queue review in space default\n$/);
});
