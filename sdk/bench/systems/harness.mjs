// The same as `harness.py`, for JavaScript.

import { createInterface } from "node:readline";
import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";

/**
 * @typedef {{ kind: string, text: string }} Body
 * @typedef {{ bulk(queue: string, bodies: Body[]): Promise<unknown>, call(queue: string, body: Body): Promise<unknown> }} Client
 */

const now = () => performance.now() / 1000;
/** @type {number[]} */
const ticks = [];

/** @param {Body} body */
export async function handle({ kind }) {
  ticks.push(now());
  if (kind === "wait") await sleep(1000).then(() => ticks.push(now()));
  return "ok";
}

/** @param {{ n: number, skip: number, seconds: number }} order */
async function meter({ n, skip, seconds }) {
  const asked = now();
  const at = (/** @type {number} */ place) => ticks.at(place) ?? NaN;
  while (ticks.length < n && now() < (ticks.length > skip ? at(skip - 1) + seconds : asked + 60)) await sleep(20);
  if (ticks.length <= skip) return { n: ticks.length };
  const end = ticks.length >= n ? at(-1) : now();
  return { n: ticks.length, rate: (ticks.length - skip) / (end - at(skip - 1)), wall: end - at(0) };
}

/**
 * @param {Client} client
 * @param {{ verb: string, queue: string, kind: string, n: number, size: number, seconds: number }} order
 */
async function drive(client, { verb, queue, kind, n, size, seconds }) {
  const body = { kind, text: "x".repeat(230) };
  const times = [];
  for (const end = now() + seconds; times.length * size < n && now() < end; ) {
    const before = now();
    if (verb === "bulk") await client.bulk(queue, Array(size).fill(body));
    else if ((await client.call(queue, body)) !== "ok") throw new Error("wrong result");
    times.push(now() - before);
  }
  return { n: times.length * size, times };
}

/**
 * @param {Client} client
 * @param {(queue: string, concurrency: number) => unknown} work
 */
export async function main(client, work) {
  const [role, queue = "", concurrency] = process.argv.slice(2);
  const say = (/** @type {object} */ answer) => console.log(`@${JSON.stringify(answer)}`);
  if (role === "work") work(queue, Number(concurrency));
  else say({});
  for await (const line of createInterface({ input: process.stdin })) {
    say(await (role === "work" ? meter(JSON.parse(line)) : drive(client, JSON.parse(line))));
  }
  process.exit(0);
}
