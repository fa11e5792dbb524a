/**
 * A private node for each test of `node:test` or Vitest, also under faults.
 *
 * ```js
 * import { test } from "node:test";
 * import { withNode } from "synod/testing";
 *
 * withNode(test)("a review", async (synod) => {
 *   void synod.queue.work("review", review);
 *   assert.equal(await synod.queue.call("review", "src/main.rs"), "looks good");
 * }, { chaos: true });
 * ```
 *
 * @module
 */

import { execFile } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Synod } from "./client/client.js";
import { program, serve } from "./transport/program.js";
import { running } from "./worker/work.js";

const VARIABLES = ["SYNOD_URL", "SYNOD_TOKEN", "SYNOD_CA", "SYNOD_DATA", "SYNOD_SPACE", "SYNOD_AGENT"];
/** Set in a test that `synod chaos` runs, whose node is in the environment: a file that shows that the test ran. */
const UNDER_CHAOS = "SYNOD_UNDER_CHAOS";
/** How much longer than its faults `synod chaos` may take. */
const CHAOS_MS = 240_000;

/** A node with a temporary directory. Until it is stopped, the environment names it, so `new Synod()` uses it too. */
export interface TestNode extends AsyncDisposable {
  /** A client of the node. */
  readonly synod: Synod;
  /** Its data directory; unused under `synod chaos`. */
  readonly data: string;
  /** Stops its workers and the node, and removes the directory. */
  stop(): Promise<void>;
}

/** Options of a test. */
export interface TestOptions {
  /** Runs the test again and again under `synod chaos`, with this profile; `true` is `rough`. */
  chaos?: boolean | "gentle" | "rough" | "brutal" | undefined;
  /** How long faults happen. Default: 10. */
  seconds?: number | undefined;
  /** Repeats the faults of an earlier run. */
  seed?: number | undefined;
  /** How long it looks for the fewest faults that cause a failure, in seconds. Default: 30. */
  shrink?: number | undefined;
  /** The time limit of the test, in milliseconds. Default: that of the test runner; with `chaos`, enough. */
  timeout?: number | undefined;
}

/** Starts a private node. */
export async function startNode(): Promise<TestNode> {
  const data = mkdtempSync(join(tmpdir(), "synod-"));
  const before = VARIABLES.map((name) => [name, process.env[name]] as const);
  const remove = (): void => {
    rmSync(data, { recursive: true, force: true });
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  };
  const isOwn = !process.env[UNDER_CHAOS];
  if (isOwn) {
    for (const name of VARIABLES) delete process.env[name];
    process.env.SYNOD_DATA = data;
  }
  const node = isOwn
    ? await serve(data, "--http", "127.0.0.1:0").catch((error: Error) => (remove(), Promise.reject(error)))
    : undefined;
  const synod = new Synod(isOwn ? { data } : {});
  const stop = async (): Promise<void> => {
    const workers = [...running].filter(
      ([, client]) => client.inSpace(synod.spaceName).isInSpaceOf(synod) || !(client.where.url ?? client.where.data),
    );
    await Promise.allSettled(workers.map(([worker]) => (worker.stop(), worker.ended)));
    if (node?.kill("SIGKILL")) await once(node, "exit");
    remove();
  };
  return { synod, data, stop, [Symbol.asyncDispose]: stop };
}

/** The function `test` of `node:test` or Vitest. */
type Register = (name: string, options: { timeout?: number }, run: (context: object) => Promise<void>) => unknown;

/** Returns a function like `test`, whose tests get a client of a private node. Their workers are stopped at their end. */
export function withNode(
  test: Register,
): (name: string, body: (synod: Synod, node: TestNode) => unknown, options?: TestOptions) => void {
  return (name, body, options = {}) => {
    const mark = process.env[UNDER_CHAOS];
    const { chaos, seconds = 10, timeout = chaos ? seconds * 1000 + CHAOS_MS : undefined } = options;
    test(name, timeout === undefined ? {} : { timeout }, async (context) => {
      if (chaos && !mark) return underChaos(again(name, context), options);
      if (mark) writeFileSync(mark, "");
      const node = await startNode();
      try {
        await body(node.synod, node);
      } finally {
        await node.stop();
      }
    });
  };
}

/** The command that runs only this test. */
function again(name: string, context: { task?: { file: { filepath: string } } }): string[] {
  const pattern = name.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");
  const file = context.task?.file.filepath;
  if (file)
    return [
      join(dirname(createRequire(file).resolve("vitest/package.json")), "vitest.mjs"),
      "run",
      file,
      "-t",
      `(^| )${pattern}$`,
    ];
  return [
    ...process.execArgv.filter((word) => !word.startsWith("--test")),
    `--test-name-pattern=^${pattern}$`,
    process.argv[1]!,
  ];
}

async function underChaos(command: string[], { chaos, seconds = 10, seed, shrink = 30 }: TestOptions): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "synod-"));
  const words = [
    "chaos",
    "--test",
    "--profile",
    chaos === true ? "rough" : `${chaos}`,
    "--for",
    `${Math.round(seconds * 1000)}ms`,
    "--shrink",
    `${Math.round(shrink * 1000)}ms`,
  ];
  if (seed !== undefined) words.push("--seed", `${seed}`);
  const own = Object.entries(process.env).filter(
    ([name]) => !VARIABLES.includes(name) && !/^(NODE_TEST_|VITEST)/.test(name),
  );
  const env = { ...Object.fromEntries(own), [UNDER_CHAOS]: join(folder, "ran") };
  const synod = await program();
  const report = await new Promise<string | null>((done) => {
    execFile(synod, [...words, "--", process.execPath, ...command], { env }, (error, out, errors) =>
      done(error && (out + errors || error.message)),
    );
  });
  const hasRun = existsSync(env[UNDER_CHAOS]);
  rmSync(folder, { recursive: true });
  if (report !== null) throw new Error(`synod chaos found a mistake:\n${report}`);
  if (!hasRun)
    throw new Error(`the test did not run under synod chaos; this command does not find it: node ${command.join(" ")}`);
}
