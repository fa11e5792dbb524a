// A real node, a real browser, and a space with one thing of each kind.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { By, Key } from "selenium-webdriver";
import chrome from "selenium-webdriver/chrome.js";

export const SYNOD = process.env.SYNOD ?? "synod";

export class Node {
  data = mkdtempSync(join(tmpdir(), "synod-console-"));

  async start(address = "127.0.0.1:0") {
    this.process = spawn(SYNOD, ["serve", "--data", this.data, "--http", address], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    for await (const line of createInterface(this.process.stdout)) {
      if ((this.url = line.match(/^ready at (\S+)/)?.[1])) break;
    }
    this.token = readFileSync(join(this.data, "token"), "utf8").trim();
    return this;
  }

  async kill() {
    if (this.process.kill("SIGKILL")) await once(this.process, "exit");
  }

  async end() {
    await this.kill();
    rmSync(this.data, { recursive: true });
  }

  /** Runs the command line. */
  run(space, line, env = {}) {
    const words = [...line.split(" "), "--data", this.data, "--space", space];
    const options = { encoding: "utf8", stdio: "pipe", maxBuffer: Infinity, env: { ...process.env, ...env } };
    return execFileSync(SYNOD, words, options).trim();
  }

  /** A function that sends commands and queries to a space. */
  caller(space, token = this.token) {
    return async (verb, fields = {}, agent = "owner") => {
      const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
      const body = typeof fields === "string" ? fields : JSON.stringify(fields);
      const response = await fetch(`${this.url}/v1/${space}/${verb}?as=${encodeURIComponent(agent)}`, {
        method: "POST",
        headers,
        body,
      });
      const reply = await response.json();
      assert.ok(response.ok, `${verb}: ${reply.detail}`);
      return reply;
    };
  }
}

/** `synod demo agents`, whose questions stay open until they are answered in the console. */
export class Demo {
  out = mkdtempSync(join(tmpdir(), "synod-console-"));

  async start(pace) {
    const words = ["demo", "agents", "--out", this.out, "--pace-ms", String(pace)];
    this.process = spawn(SYNOD, words, { stdio: ["pipe", "pipe", "pipe"] });
    this.process.stderr.on("data", (text) => this.process.killed || process.stderr.write(text));
    this.lines = createInterface(this.process.stdout)[Symbol.asyncIterator]();
    this.link = (await this.prints("watch it: ")).split(" ").at(-1);
    this.url = new URL(this.link).origin;
    return this;
  }

  /** The next line with this text. */
  async prints(text) {
    for (let line; !(line = await this.lines.next()).done;) if (line.value.includes(text)) return line.value;
    assert.fail(`the demo has ended without "${text}"`);
  }

  async end() {
    if (this.process.kill("SIGTERM")) await once(this.process, "exit");
    rmSync(this.out, { recursive: true });
  }
}

function program(name) {
  const found = process.env.PATH.split(":")
    .map((dir) => join(dir, name))
    .find(existsSync);
  return found ?? assert.fail(`no ${name}; install it, on Debian with: apt-get install chromium chromium-driver`);
}

/** The same engine without a window around the page. Through Debian's script, it would outlive its driver. */
const SHELL = "/usr/lib/chromium/chromium-headless-shell";

export class Browser {
  constructor() {
    const flags =
      "headless hide-scrollbars disable-gpu disable-quic disable-dev-shm-usage no-first-run no-proxy-server disable-background-networking disable-component-update disable-sync window-size=1280,1000 lang=en-US";
    const options = new chrome.Options()
      .setChromeBinaryPath(existsSync(SHELL) ? SHELL : program("chromium"))
      .setLoggingPrefs({ browser: "SEVERE" });
    options.addArguments(
      ...flags.split(" ").map((flag) => `--${flag}`),
      "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    );
    if (process.getuid?.() === 0) options.addArguments("--no-sandbox");
    this.driver = chrome.Driver.createSession(
      options,
      new chrome.ServiceBuilder(program("chromedriver")).setHostname("127.0.0.1").build(),
    );
  }

  script(run, ...values) {
    return this.driver.executeScript(run, ...values);
  }

  text(selector = "body") {
    return this.script(
      (selector) => [...document.querySelectorAll(selector)].map((one) => one.innerText).join("\n"),
      selector,
    );
  }

  /** Repeats a step until it neither fails nor returns false. */
  async until(what, step) {
    let last = "";
    const passes = () =>
      step().then(
        (result) => result !== false,
        (error) => void (last = error.message),
      );
    await this.driver
      .wait(passes, 30e3, "", 20)
      .catch(async () => assert.fail(`${what} ${last}\n${(await this.text("dialog")) || (await this.text())}`));
  }

  sees(text, selector = "main[aria-busy=false]") {
    return this.until(`no "${text}" in ${selector}`, async () => (await this.text(selector)).includes(text));
  }

  /** Loads an address in a new document. */
  async open(url, text = "") {
    await this.driver.get("about:blank");
    await this.driver.get(url);
    await this.until(url, async () => /^(?!.*Searching the log).+/s.test(await this.text("main[aria-busy=false]")));
    await this.sees(text);
  }

  keys(...keys) {
    return this.driver
      .actions()
      .sendKeys(...keys)
      .perform();
  }

  /** Uses a link or button by mouse. */
  click(label) {
    const xpath = `//*[self::a or self::button][normalize-space()=${JSON.stringify(label)}]`;
    return this.until(`cannot click ${label}`, () => this.driver.findElement(By.xpath(xpath)).click());
  }

  /** Reaches a control with the Tab key, and presses a key on it. */
  async press(label, key = Key.ENTER) {
    const focused = () => this.script(() => document.activeElement.ariaLabel ?? document.activeElement.innerText);
    await this.until(
      `cannot reach ${label}`,
      async () => (await focused()) === label || this.keys(Key.TAB).then(() => false),
    );
    await this.keys(key);
  }

  async screen(width, height, scheme) {
    await this.driver.sendDevToolsCommand("Emulation.setDeviceMetricsOverride", {
      width,
      height,
      deviceScaleFactor: 1,
      mobile: false,
    });
    await this.driver.sendDevToolsCommand("Emulation.setEmulatedMedia", {
      features: [{ name: "prefers-color-scheme", value: scheme }],
    });
  }
}

/** Pushes a task and claims it. */
export async function claimed(call, agent, body, queue = "work") {
  await call("queue/push", { queue, body, priority: 200 });
  const [{ task, fence }] = (await call("queue/claim", { queue, lease_ms: 3600e3 }, agent)).tasks;
  return { task, fence };
}

/** Fills a space, and returns the name of one thing of each kind. */
export async function fill(call) {
  await call("fleet/budget", { of: "space", cost: 50e5, daily: true });
  const asked = await claimed(call, "wren", "Remove the old checkout");
  await call(
    "queue/park",
    {
      ...asked,
      question: "Two customers still use the old checkout. Remove it anyway?",
      options: ["remove it", "keep it"],
    },
    "wren",
  );
  await call(
    "queue/finish",
    { ...(await claimed(call, "heron", "Cache the prices")), usage: { cost: 412e3, tokens: 830e3 } },
    "heron",
  );
  const dead = await claimed(call, "robin", "Review the search page", "review");
  await call(
    "queue/fail",
    { ...dead, fatal: true, reason: "the branch is missing", usage: { cost: 95e3, tokens: 190e3 } },
    "robin",
  );
  const { task } = await claimed(call, "heron", "Fix the login test");
  const { lock } = await call("lock/acquire", { names: ["src/auth/**"], ttl_ms: 3600e3 }, "heron");
  await call("queue/push", { queue: "work", body: "Translate the help page" });
  await call(
    "agent/report",
    { asleep: true, why: "nothing waits" },
    (await call("agent/join", { name: "owl", ttl_ms: 3600e3 })).handle,
  );
  const { ballot } = await call(
    "ballot/open",
    { name: "release", question: "Release 1.4 today?", voters: ["owner"] },
    "robin",
  );
  const { message } = await call("mail/send", { to: "robin", body: "The build is green" }, "heron");
  await call("topic/publish", { topic: "builds", body: { passed: true } });
  await call("topic/join", { group: "notify", topic: "builds" }, "robin");
  await call("journal/append", { journal: "order-1", events: [{ type: "placed", data: { total: 12 } }] });
  const { auction } = await call("auction/ask", { market: "translate", task: "The help page", reply_ms: 3600e3 });
  await call("pipeline/define", { pipeline: "docs", stages: [{ name: "write" }] });
  const { item } = await call("pipeline/start", { pipeline: "docs", body: "Refunds" });
  const [{ job }] = (await call("pipeline/take", { pipeline: "docs", stage: "write", lease_ms: 3600e3 }, "robin")).jobs;
  await call("schedule/set", {
    schedule: "yearly",
    cron: "0 3 1 1 *",
    commands: [{ "kv.put": { key: "ran", value: 1 } }],
  });
  await call("election/campaign", { election: "planner", ttl_ms: 3600e3 }, "wren");
  await call("doc/create", { doc: "notes" });
  await call("text/write", { text: "plan.md", content: "Ship on Friday.\n" });
  await call("kv/put", { key: "plan/step", value: 3 });
  await call("ledger/issue", { ledger: "credits", to: "heron", amount: 100 });
  const named = {
    queue: "work",
    agent: "heron",
    topic: "builds",
    group: "notify",
    journal: "order-1",
    pipeline: "docs",
    schedule: "yearly",
    election: "planner",
    doc: "notes",
    text: "plan.md",
    ledger: "credits",
    key: "plan/step",
  };
  return { things: { task, lock, ballot, message, auction, item, job, ...named }, asked: asked.task, dead: dead.task };
}

/** The addresses of all kinds of pages below a space. */
export function pages(things) {
  return [
    "",
    "runs",
    "failures",
    "spending",
    "timeline",
    "events",
    "list/task",
    "search/login",
    ...Object.entries(things).map(([kind, name]) => `${kind}/${encodeURIComponent(name)}`),
  ];
}

export const TRACEBACK = `Traceback (most recent call last):
  File "search.py", line 12, in read
    return pages[url]
           ~~~~~^^^^^
KeyError: 'https://birds.example/nests'`;

/** Begins a run with a plan and two children, and returns the functions of a worker. */
export async function research(call) {
  const claim = async (queue, agent) => {
    const [{ task, fence }] = (await call("queue/claim", { queue, lease_ms: 3600e3 }, agent)).tasks;
    return Object.assign((verb, fields) => call(`queue/${verb}`, { task, fence, ...fields }, agent), { task, fence });
  };
  const { task } = await call("queue/push", { queue: "research", body: "How do herons live?" });
  const lead = await claim("research", "lead");
  await lead("step", { name: "plan", result: ["food", "nests"], usage: { cost: 2000, tokens: 900 } });
  const children = [];
  for (const [n, body] of ["food", "nests"].entries()) {
    const push = { queue: "search", body, parent: task, fence: lead.fence, step: "search", occurrence: n + 1 };
    children.push((await call("queue/push", push, "lead")).task);
  }
  await lead("suspend", { waits: [{ children }] });
  return { task, children, claim };
}

/** The same run after the death of its second child, and so of the parent, which may take another step before. */
export async function failedResearch(
  call,
  says = (child) => `FailedError: task ${child} is dead: ${TRACEBACK}`,
  step = "",
) {
  const run = await research(call);
  const [food, nests] = [await run.claim("search", "scout-1"), await run.claim("search", "scout-2")];
  await food("step", { name: "summarise", result: "fish", usage: { cost: 31e3, tokens: 15e3 } });
  await food("finish", { result: "fish" });
  await nests("step", { name: "find", result: 2, usage: { cost: 4000, tokens: 2000 } });
  await nests("fail", { reason: TRACEBACK, fatal: true });
  const lead = await run.claim("research", "lead");
  if (step) await lead("step", { name: step });
  await lead("fail", { reason: says(nests.task), fatal: true });
  return run;
}
