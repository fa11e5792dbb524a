// Runs programs of `support` with a version of the Vercel AI SDK, in a namespace that has only loopback, and with an empty environment.

import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { program } from "../node.js";

const SDK = fileURLToPath(new URL("../..", import.meta.url));
/** All processes in the namespace end with the first. */
const ISOLATED = ["--map-root-user", "--net", "--pid", "--kill-child", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
const skip = process.env.SYNOD_ALLOW_SKIPS === "1" && spawnSync("unshare", [...ISOLATED, "true"]).status !== 0 && "needs `ip`, and the right to create namespaces";

/**
 * Makes a project that has the SDK, its tests, and these packages under these names.
 * @param {import("node:test").TestContext} context
 * @param {Record<string, string>} packages
 */
export function project(context, packages) {
  const folder = mkdtempSync(join(tmpdir(), "synod-ai-"));
  context.after(() => rmSync(folder, { recursive: true }));
  for (const path of ["package.json", "README.md", "dist", "test"]) cpSync(join(SDK, path), join(folder, path), { recursive: true });
  for (const path of ["home", "node_modules"]) mkdirSync(join(folder, path));
  for (const [name, installed] of Object.entries(packages)) symlinkSync(join(SDK, "node_modules", installed), join(folder, "node_modules", name));
  return folder;
}

const CLIENTS = ["zod", "openai", "@ai-sdk", "@anthropic-ai", "@pydantic"];

/** Declares the tests of a version, which is installed under this name. Without `SYNOD_LONG`, a `sample` is the only program. */
export function testVersion(/** @type {string} */ version, /** @type {string} */ ai, sample = "") {
  for (const [file, claim, others] of /** @type {const} */ ([["agents", "are durable", ["zod"]], ["agent-failures", "recover or compensate", ["zod"]], ["transcripts", "have transcripts", CLIENTS]])) {
    if (sample && file !== sample && !process.env.SYNOD_LONG) continue;
    test(`agents of version ${version} of the AI SDK ${claim}`, { skip }, async (context) => {
      const cwd = project(context, { ai, ...Object.fromEntries(others.map((name) => [name, name])) });
      const env = { PATH: process.env.PATH, HOME: join(cwd, "home"), SYNOD: program, DO_NOT_TRACK: "1", OTEL_SDK_DISABLED: "true" };
      const command = [...ISOLATED, process.execPath, "--test-reporter=spec", `test/support/${file}.js`, version];
      const { stdout } = await promisify(execFile)("unshare", command, { cwd, env, timeout: 600_000, killSignal: "SIGKILL" })
        .catch((/** @type {{ stdout: string, stderr: string }} */ { stdout, stderr }) => assert.fail(stdout + stderr));
      assert.match(stdout, /pass [1-9]\d+\n/);
    });
  }
}
