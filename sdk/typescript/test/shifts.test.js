// Random loops with the same names in each round, whose errors are thrown at the end.
// No call may run twice, and a task that is done has given each item its own results.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ended, latch } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();
const SEEDS = process.env.SYNOD_LONG ? 2_000 : 100;

function loopOf(/** @type {number} */ seed) {
  let state = seed * 7919 + 1;
  const below = (/** @type {number} */ count) => (state = (state * 48271) % 2147483647) % count;
  const opener = [["check"], ["load", "check"], ["check #"]][below(3)] ?? [];
  const closer = [[], [], ["slip"], ["slip #"]][below(4)] ?? [];
  const share = 1 + below(3);
  const rounds = Array.from({ length: 2 + below(6) }, (_, item) =>
    [...opener, ...Array.from({ length: below(3) < share ? 1 + below(2) : 0 }, () => "pay"), ...closer].map((name, place) => ({
      name: name.replace("#", `${item}`),
      what: `${name}/${item}/${place}`,
    })),
  );
  const skips = below(10) < 7;
  const places = rounds.flatMap((calls) => (skips ? calls : calls.slice(-1)));
  const faults = Array.from({ length: 1 + below(4) }, () => places[below(places.length)]?.what);
  const [hasPauses, notifies, isNested] = [below(3) === 0, below(3) === 0, below(3) === 0];
  return { rounds, skips, faults, hasPauses, notifies, isNested, effects: /** @type {string[]} */ ([]), got: new Map() };
}

test("no item of a loop gets the records of another one", async (context) => {
  const { synod } = connect();
  let loop = loopOf(0);
  const call = (/** @type {string} */ what) => {
    if (loop.faults.includes(what)) throw new Error(`${loop.faults.splice(loop.faults.indexOf(what), 1)[0]} is busy`);
    return (loop.effects.push(what), what);
  };
  working(context, synod, async (task) => {
    const run = async () => {
      const errors = [];
      for (const calls of loop.rounds)
        try {
          for (const { name, what } of calls) {
            loop.got.set(what, await task.step(name, () => call(what)));
            if (loop.hasPauses) await task.sleep("pause", 0);
          }
        } catch (error) {
          errors.push(error);
          if (loop.notifies) await task.step("notify", () => 0);
        }
      if (errors.length) throw new AggregateError(errors);
    };
    await (loop.isNested ? task.step("all", run, { retries: 5, backoffMs: 0 }) : run());
  });
  let dead = 0;
  // With the last two, an item fails again after a later one has succeeded.
  for (const seed of [...Array(SEEDS).keys(), 494, 842]) {
    loop = loopOf(seed);
    const { state, history } = await ended(synod, (await synod.queue.push("work", seed, { backoffMs: 0, attemptsMax: 6 })).task);
    const reason = history?.at(-1)?.reason;
    const calls = loop.rounds.flat().map(({ what }) => what);
    assert.equal(new Set(loop.effects).size, loop.effects.length, `seed ${seed}`);
    if (state === "done") assert.deepEqual([loop.got, loop.effects.length], [new Map(calls.map((one) => [one, one])), calls.length], `seed ${seed}`);
    else assert.ok(++dead && loop.skips && reason?.includes("each other's records"), `seed ${seed}: ${reason}`);
  }
  assert.ok(dead > SEEDS / 10 && dead < SEEDS * 0.9);
});

test("children with one name are not spawned for other items", async (context) => {
  const { synod } = connect();
  const spawned = new Set();
  let fails = true;
  working(context, synod, async (task) => {
    if (task.body !== "all") return void spawned.add(task.id);
    const errors = [];
    for (const item of [0, 1])
      try {
        await task.step("check", () => (fails && !(fails = false) ? Promise.reject(new Error("busy")) : 0));
        await task.gather([await task.spawn("work", item)]);
      } catch (error) {
        errors.push(error);
      }
    if (errors.length) throw errors[0];
  });
  const { history } = await ended(synod, (await synod.queue.push("work", "all", { backoffMs: 0 })).task);
  assert.deepEqual([history?.at(-1)?.reason?.includes("each other's records"), spawned.size], [true, 1]);
});

for (const between of ["random", "signal", "list"])
  test(`no payment is made with what another item has got: ${between}`, async (context) => {
    const { synod } = connect();
    const [faults, paid] = [new Set([0]), /** @type {number[]} */ ([])];
    const { task: id } = await synod.queue.push("work", null, { backoffMs: 0 });
    await Promise.all([1, 2].map(() => synod.queue.signal(id, "approved")));
    working(context, synod, async (task) => {
      const [errors, due] = [/** @type {unknown[]} */ ([]), /** @type {number[]} */ ([])];
      for (const item of [0, 1, 2])
        try {
          await task.step(`read ${item}`, () => (faults.delete(item) ? Promise.reject(new Error("busy")) : 0));
          if (between === "list") due.push(item);
          else await (between === "random" ? task.random() : task.receive("approved")).then(() => task.step(`pay ${item}`, () => paid.push(item)));
        } catch (error) {
          errors.push(error);
        }
      for (const item of due) await task.step("pay", ({ key }) => key && paid.push(item));
      if (errors.length) throw new AggregateError(errors);
    });
    const { history } = await ended(synod, id);
    assert.deepEqual([history?.at(-1)?.reason?.includes("each other's records"), paid], [true, [1, 2]]);
  });

test("the branches of a pool do not get each other's payments", async (context) => {
  const { synod } = connect();
  const [faults, paid] = [new Set(["read 0", "pay 2"]), /** @type {string[]} */ ([])];
  const hasPaid = latch();
  const call = async (/** @type {string} */ what) => {
    // Item 2 begins before item 1 has been read, and is paid first.
    if (what === "read 1") await hasPaid.opened;
    if (what === "pay 2") hasPaid.open();
    if (faults.delete(what)) throw new Error("busy");
    if (what.startsWith("pay")) paid.push(what);
  };
  working(context, synod, async (task) => {
    const [items, errors] = [[0, 1, 2], /** @type {unknown[]} */ ([])];
    const branch = async () => {
      for (let item = items.shift(); item !== undefined; item = items.shift())
        try {
          for (const name of ["read", "pay"]) await task.step(name, call.bind(null, `${name} ${item}`));
        } catch (error) {
          errors.push(error);
        }
    };
    await Promise.all([branch(), branch()]);
    if (errors.length) throw new AggregateError(errors);
  });
  const { history } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
  assert.deepEqual([history?.at(-1)?.reason?.includes("each other's records"), paid], [true, ["pay 1"]]);
});

for (const [again, holds] of [0, 1, 2].flatMap((item) => [[item, 0], [item, 1]]))
  test(`a branch does not take the payment of one whose price is read again: ${again}, ${holds}`, async (context) => {
    const { synod } = connect();
    const [faults, paid] = [new Set([2]), /** @type {number[]} */ ([])];
    const begun = [latch(), latch(), latch()];
    working(context, synod, async (task) => {
      const branches = [0, 1, 2].map(async (item) => {
        await task.step(`price ${item}`, () => begun[item - 1]?.opened);
        if (holds) await task.step(`hold ${item}`, () => 0);
        await task.step("pay", () => {
          begun[item]?.open();
          if (faults.delete(item)) throw new Error("busy");
          paid.push(item);
        });
      });
      const failed = (await Promise.allSettled(branches)).find((one) => one.status === "rejected");
      if (failed) throw failed.reason;
    });
    const { task } = await synod.queue.push("work", null, { attemptsMax: 1 });
    await ended(synod, task);
    await synod.queue.retry([task], { again: [`price ${again}`], keep: true });
    await ended(synod, task);
    // By now the new price may be recorded.
    await synod.queue.retry([task]);
    const { state, history } = await ended(synod, task);
    if (again === 2) assert.deepEqual([state, paid], ["done", [0, 1, 2]]);
    else assert.deepEqual([history?.at(-1)?.reason?.includes("each other's records"), paid], [true, [0, 1]]);
  });
