// Notices that the runs of an agent have changed their places, as after a deployment that adds or removes one.
//
// The calls of a model are found by their order. The first call of each run records a checksum of its prompt.

import { type Call, checksum } from "../replay/call.js";
import type { Run } from "../replay/run.js";

interface Message {
  role: string;
  content: string | { text?: string }[];
}

/** For each run of a task, the checksums with which it has asked for the calls with these ids. */
const asked = new WeakMap<Run, Map<string, number>>();

/** Gives the call of a model its input, and warns if that is recorded in another place. */
export function checkPlace(run: Run, call: Call, prompt: object): void {
  const last = (prompt as Message[]).at(-1);
  if (last?.role !== "user" || typeof last.content === "string") return;
  const input = (call.input = checksum(last.content.map(({ text }) => text).join("\n")));
  const [own, { byId }] = [asked.get(run) ?? new Map<string, number>(), run.replay.records];
  asked.set(run, own.set(call.id, input));
  if (byId.get(call.id)?.input === input) return;
  for (const [id, { name, inside, input: recorded, state }] of byId)
    if (recorded === input && state === "done" && name === call.name && inside === call.inside && own.get(id) !== input)
      return run.checks.stop(
        `the answer to this prompt is recorded for another call of \`${name}\`; changed code needs \`task.version\`, and parallel agents need different names`,
      );
}
