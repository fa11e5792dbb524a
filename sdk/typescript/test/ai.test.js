// Version 6 of the Vercel AI SDK, and the SDK without it.

import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { project, testVersion } from "./support/ai-versions.js";

testVersion("6", "ai", "transcripts");

test("`synod` needs no other package", async (context) => {
  await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", 'import "synod"; import "synod/testing";'], { cwd: project(context, {}) });
});
