// Finds the program `synod`, and starts a node with it.

import type { Synod } from "../client/client.js";
import { SetupError } from "../errors.js";
import { builtin, dataDir, env } from "../find.js";
import { Node, sleep } from "./http.js";

/** How long a node may take to start. */
const START_MS = 30_000;
const PORT = 7171;

/** @internal The program: `$SYNOD`, else that of this package, else the one on `$PATH`. */
export async function program(): Promise<string> {
  const { createRequire } = await builtin<typeof import("node:module")>("module");
  try {
    return (
      env("SYNOD") ?? createRequire(import.meta.url).resolve(`synod-${process.platform}-${process.arch}/bin/synod`)
    );
  } catch {
    return "synod";
  }
}

function answers(data: string): Promise<boolean> {
  return new Node({ data }).send({ method: "GET", path: "/readyz", headers: {}, patienceMs: 0, timeoutMs: 1_000 }).then(
    () => true,
    () => false,
  );
}

/** @internal Starts a node in a directory, and waits until one answers there. Its output goes to `serve.log`. */
export async function serve(data: string, ...options: string[]): Promise<import("node:child_process").ChildProcess> {
  const fs = await builtin<typeof import("node:fs")>("fs");
  const { spawn } = await builtin<typeof import("node:child_process")>("child_process");
  fs.mkdirSync(data, { recursive: true, mode: 0o700 });
  const output = fs.openSync(`${data}/serve.log`, "a");
  const node = spawn(await program(), ["serve", "--data", data, ...options], { stdio: ["ignore", output, output] });
  fs.closeSync(output);
  await new Promise((done, failed) => {
    node
      .on("spawn", done)
      .on("error", ({ message }) =>
        failed(new SetupError(`cannot run the program \`synod\` (${message}); set SYNOD to its path`)),
      );
  });
  let end = Date.now() + START_MS;
  // Another process may have started one at the same time.
  node.on("exit", () => (end = Math.min(end, Date.now() + 2_000)));
  while (!(await answers(data))) {
    if (Date.now() > end) {
      node.kill("SIGKILL");
      throw new SetupError(
        `the node in ${data} did not start: ${fs.readFileSync(`${data}/serve.log`, "utf8").trim().split("\n").at(-1)}`,
      );
    }
    await sleep(2);
  }
  return node;
}

let starting: Promise<unknown> = Promise.resolve();

/** @internal Starts the node of this machine, unless it runs or the client has an address. It outlives this process. */
export function ensureNode({ where, logger }: Synod): Promise<unknown> {
  const start = async (): Promise<void> => {
    const data = where.data ?? dataDir();
    if (where.url || (!where.data && env("SYNOD_URL")) || (await answers(data))) return;
    const probe = (await builtin<typeof import("node:net")>("net")).createServer();
    const port = await new Promise<number>((done) =>
      probe.on("error", () => done(0)).listen(PORT, "127.0.0.1", () => probe.close(() => done(PORT))),
    );
    (await serve(data, "--detached", "--http", `127.0.0.1:${port}`)).unref();
    logger.warn(`started a node with its data in ${data}; stop it with: synod stop`);
  };
  // The workers of one program take turns.
  return (starting = starting.then(start, start));
}
