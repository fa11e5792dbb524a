// Copies of texts: the algebra, and syncs that are interrupted, refused, or overtaken by edits.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { ExhaustedError, InvalidError, Synod, TextCopy, UnknownError } from "synod";
import { apply, compose, transform } from "../dist/client/text.js";
import { startNode } from "./node.js";
import { randomEdit, randomOf } from "./support/writer.mjs";

/** @typedef {import("synod").TextStep} TextStep */

/** @type {Awaited<ReturnType<typeof startNode>>} */
let node;
before(async () => {
  node = await startNode();
});
after(() => node.end());

/** @param {(number | string)[]} steps */
function read(steps) {
  return steps.map((step) => (typeof step === "string" ? { insert: step } : step < 0 ? { delete: -step } : { retain: step }));
}

test("edits are transformed and composed as in Rust", () => {
  const lines = readFileSync(new URL("../../edits.txt", import.meta.url), "utf8").trim().split("\n");
  assert.equal(lines.length, 500);
  for (const line of lines) {
    /** @type {{ text: string, edits: Record<string, (number | string)[]> }} */
    const { text, edits } = JSON.parse(line);
    const [one, two, oneLater, twoLater, both] = ["one", "two", "one_later", "two_later", "both"].map((name) => read(edits[name] ?? []));
    assert(one && two && twoLater);
    assert.deepEqual(transform(one, two), [oneLater, twoLater], line);
    assert.deepEqual(compose(one, twoLater), both, line);
    assert.equal(apply(text, compose(one, twoLater)), apply(apply(text, one), twoLater), line);
  }
});

test("two edits give the same text in both orders", () => {
  const below = randomOf(1);
  for (let n = 0; n < 2_000; n++) {
    const text = Array.from({ length: below(12) }, () => ["a", "é", "漢", "𝄞"][below(4)]).join("");
    const [one, two] = [0, 1].map(() => {
      /** @type {TextStep[]} */
      let edit = [];
      for (let left = below(4); left > 0; left--) {
        const [from, to, insert] = randomEdit(apply(text, edit), below);
        edit = compose(edit, [{ retain: from }, { insert }, { delete: to - from }]);
      }
      return edit;
    });
    assert(one && two);
    const [oneLater, twoLater] = transform(one, two);
    assert.equal(apply(apply(text, one), twoLater), apply(apply(text, two), oneLater));
  }
});

test("an edit that does not fit is refused", () => {
  const copy = new TextCopy("a", "a𝄞", 1);
  const wrong = [[0, 2, ""], [2, 2, "b"], [1, 4, ""], [2, 1, ""], [0.5, 1, ""], [0, 0, "\ud834"]];
  for (const [from, to, text] of wrong) {
    assert.throws(() => copy.replace(Number(from), Number(to), String(text)), InvalidError);
  }
  assert.deepEqual([copy.text, copy.isAhead], ["a𝄞", false]);
});

test("a new text keeps what is equal at both ends", () => {
  for (const [old, text] of [["a𝄞b", "a𝄢b"], ["𝄞", "𝔞"], ["aaa", "aa"], ["a", "aba"], ["", "a"], ["a", ""], ["a", "a"]]) {
    const copy = new TextCopy("a", String(old), 1);
    copy.write(String(text));
    assert.deepEqual([copy.text, copy.isAhead], [text, old !== text]);
  }
});

/**
 * A client that reaches the node through a proxy. `answered` is called with the path of a request before its answer is passed on; if it returns `false`, the answer is lost.
 * @param {string} space
 * @param {(path: string) => boolean | void} answered
 */
async function through(space, answered) {
  const { http } = JSON.parse(readFileSync(`${node.data}/node.json`, "utf8"));
  /** @type {{ key: unknown, path: string }[]} */
  const calls = [];
  const proxy = createServer((asked, answer) => {
    const { method, headers, url: path = "" } = asked;
    calls.push({ key: headers["idempotency-key"], path });
    const passed = request(http + path, { method, headers }, (own) => {
      if (answered(path) === false) return asked.socket.destroy();
      answer.writeHead(own.statusCode ?? 0, own.headers);
      own.pipe(answer);
    });
    asked.pipe(passed);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const address = proxy.address();
  assert(address && typeof address === "object");
  const token = readFileSync(`${node.data}/token`, "utf8");
  const synod = new Synod({ url: `http://127.0.0.1:${address.port}`, token, space, patienceMs: 0 });
  const end = () => {
    proxy.closeAllConnections();
    proxy.close();
  };
  return { synod, calls, end };
}

test("edits made during a sync are sent by the next one", async () => {
  const direct = new Synod({ data: node.data, space: "during" });
  await direct.text.write("a", { content: "0123456789" });
  const below = randomOf(2);
  let shown = "";
  const type = () => {
    const edit = randomEdit(shown, below);
    copy.replace(...edit);
    shown = shown.slice(0, edit[0]) + edit[2] + shown.slice(edit[1]);
    assert.equal(copy.text, shown, "others change the text only at the end of a sync");
  };
  const { synod, end } = await through("during", (path) => {
    if (!path.endsWith("read")) type();
  });
  const copy = await synod.text.copy("a");
  const other = await direct.text.copy("a");
  shown = copy.text;
  for (let n = 0; n < 100; n++) {
    other.replace(...randomEdit(other.text, below));
    const [changes] = await Promise.all([synod.text.sync(copy), direct.text.sync(other)]);
    shown = changes.reduce(apply, shown);
    assert.equal(copy.text, shown);
  }
  end();
  assert(copy.isAhead);
  await direct.text.sync(copy);
  await direct.text.sync(other);
  assert.deepEqual([copy.isAhead, copy.text, copy.version], [false, other.text, other.version]);
  assert.equal((await direct.text.read("a")).content, copy.text);
});

test("an edit whose answer was lost happens once", async () => {
  const direct = new Synod({ data: node.data, space: "lost" });
  await direct.text.write("a", { content: "b" });
  let isLost = true;
  const { synod, calls, end } = await through("lost", (path) => !(path.endsWith("apply") && isLost));
  const copy = await synod.text.copy("a");
  copy.replace(0, 0, "a");
  await assert.rejects(synod.text.sync(copy), UnknownError);
  await direct.text.replace("a", { edits: [{ oldText: "b", newText: "bd" }] });
  copy.replace(2, 2, "c");
  isLost = false;
  const [changes, later] = await Promise.all([synod.text.sync(copy), synod.text.sync(copy)]);
  end();
  assert.deepEqual([changes, later], [[[{ retain: 2 }, { insert: "d" }]], []]);
  const keys = calls.filter(({ path }) => path.endsWith("apply")).map(({ key }) => key);
  assert.deepEqual([keys.length, keys[0] === keys[1], new Set(keys).size], [3, true, 2]);
  assert.deepEqual([copy.text, copy.isAhead], ["abdc", false]);
  assert.equal((await direct.text.read("a")).content, "abdc");
});

test("a refused edit stays, and is sent later", async () => {
  const synod = new Synod({ data: node.data, space: "refused" });
  await synod.space.set("text_max_bytes", 1_024);
  await synod.text.write("a", { content: "b" });
  const copy = await synod.text.copy("a");
  copy.replace(0, 0, "a".repeat(1_024));
  await assert.rejects(synod.text.sync(copy), ExhaustedError);
  assert.deepEqual([copy.text.length, copy.isAhead], [1_025, true]);
  copy.replace(1, 1_024, "");
  await synod.text.sync(copy);
  assert.deepEqual([copy.text, copy.isAhead], ["ab", false]);
  assert.equal((await synod.text.read("a")).content, "ab");
});

test("a followed copy gets what others change", async () => {
  const synod = new Synod({ data: node.data, space: "followed" });
  for (const name of ["a", "ab"]) await synod.text.write(name, { content: "0" });
  const copy = await synod.text.copy("a");
  await synod.text.replace("a", { edits: [{ oldText: "0", newText: "01" }] });
  const seen = [];
  for await (const changes of synod.text.follow(copy)) {
    seen.push(...changes);
    if (copy.text === "012") break;
    await synod.text.replace("ab", { edits: [{ oldText: "0", newText: "03" }] });
    await synod.text.replace("a", { edits: [{ oldText: "1", newText: "12" }] });
  }
  assert.deepEqual(seen, [[{ retain: 1 }, { insert: "1" }], [{ retain: 2 }, { insert: "2" }]]);
});

test("writers in several processes edit one text", async () => {
  const synod = new Synod({ data: node.data, space: "writers" });
  await synod.text.write("a", { content: "" });
  await synod.kv.put("a/stop", true);
  const writer = fileURLToPath(new URL("support/writer.mjs", import.meta.url));
  const env = { ...process.env, SYNOD_DATA: node.data, SYNOD_SPACE: "writers" };
  const writers = [1, 2, 3].map((seed) => promisify(execFile)("node", [writer, "a", "100", `${seed}`], { env, timeout: 60_000 }));
  const ends = (await Promise.all(writers)).map(({ stdout }) => stdout);
  const { content, version } = await synod.text.read("a");
  // The writer of the last edit has seen all others.
  assert(ends.includes(`${createHash("sha256").update(content).digest("hex")} ${version}\n`));
});
