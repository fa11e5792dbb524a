// A node for tests. With the data directory of a node that was stopped, it starts again.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

export const program = (process.env.SYNOD ??= fileURLToPath(new URL("../../../target/debug/synod", import.meta.url)));

for (const name of ["SYNOD_URL", "SYNOD_TOKEN", "SYNOD_SPACE", "SYNOD_AGENT"]) delete process.env[name];

export async function startNode(data = mkdtempSync(`${tmpdir()}/synod-node-`)) {
  const node = spawn(program, ["serve", "--http", "127.0.0.1:0", "--data", data], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const stop = async (/** @type {NodeJS.Signals} */ signal = "SIGTERM") => {
    node.kill(signal);
    await once(node, "exit");
  };
  const end = async () => {
    await stop();
    rmSync(data, { recursive: true });
  };
  const late = setTimeout(() => node.kill(), 30_000);
  for await (const line of createInterface({ input: node.stdout })) {
    if (!line.startsWith("ready at")) continue;
    clearTimeout(late);
    return { data, stop, end };
  }
  throw new Error("the node ended, or was not ready in 30 s");
}
