// A `fetch` that meters the calls of models.
//
//   request ─┬─ a recorded answer
//            └─ reserve ─▶ send ─┬─ not sent, or an error status ─▶ the hold is freed
//                                ├─ a whole answer ─▶ its usage counts
//                                ├─ cut off ─▶ the estimate counts
//                                └─ abandoned ─▶ the estimate counts, until the answer has come
//
// The answer is read ahead: a reader that makes another call must not wait for the hold of this one.
// The last event is passed on after the call is booked, because the task may end right after it.

import { FatalError, SynodError, TaskCancelled } from "../errors.js";
import { isServer } from "../find.js";
import { callAround, inCall, newestWork, workAround } from "../transport/blocks.js";
import { atMost } from "../transport/http.js";
import { CUT } from "../values/providers.js";
import type { Task } from "../worker/task.js";
import { Call, Reading, apiOf } from "./apis.js";
import { refusal, throwing } from "./cancels.js";
import { Exchange, settings } from "./exchange.js";
import { dollarsOf, loadPrices } from "./prices.js";
import { Purse, Reservation, wasNotSent, warnOnce } from "./purse.js";
import { Memo } from "./recorded.js";
import { WireCall } from "./transcript/calls.js";
import { Transcript } from "./transcript/transcript.js";

type Fetch = typeof globalThis.fetch;

/** How long the usage may follow the end of the text, if the program reads no further. */
const USAGE_WAIT_MS = 5_000;

const LATE =
  "a model is called by code whose task has ended, such as a loop that tasks share, so no budget can tell who pays; make and await each call in the task that pays for it";

/** The URLs that have refused the option for the usage of a stream. */
const strictHosts = new Set<string>();
let installed: Fetch | undefined;

/** Replaces the global `fetch`, once. */
export function install(): Fetch {
  if (installed) return installed;
  const plain = globalThis.fetch;
  if (isServer) process.getBuiltinModule?.("node:diagnostics_channel").subscribe("undici:request:create", noteEscape);
  return (globalThis.fetch = installed =
    (input, init) => {
      const [address, method] = input instanceof Request ? [input.url, input.method] : [String(input), "GET"];
      const isMetered = (settings.isOn || purseAround()) && !callAround().isSending;
      const url =
        isMetered && (init?.method ?? method).toUpperCase() === "POST" && URL.canParse(address) && new URL(address);
      return url && apiOf(url.pathname)
        ? inCall({ isSending: true }, () => metered(plain, url, input, init))
        : plain(input, init);
    });
}

function purseAround(): Purse | undefined {
  const work = workAround();
  return (
    callAround().model?.purse ??
    (settings.isOn || work?.opened?.isOn || settings.queues.has((work as Task | undefined)?.queue)
      ? work?.purse
      : undefined)
  );
}

/** Reports a call that a client sends with an earlier `fetch`, or before an adapter has turned the meter on. */
function noteEscape(message: unknown): void {
  const { method, path } = (message as { request: { method: string; path: string } }).request;
  const isCall =
    method === "POST" && /(\/chat\/completions|\/v1\/(messages|responses)|enerateContent)($|\?)/.test(path);
  const { isSending, model, covering } = callAround();
  if (!isCall || isSending || model || covering) return;
  const [purse, work] = [purseAround(), workAround()];
  if (work && !purse) work.purse.hasMissed = true;
  if (!purse || (!settings.isOn && purse.reports.expectCost())) return;
  const text =
    "the meter cannot see the calls of a client that was made before it; import synod/meter first, or give the client its `fetch`";
  warnOnce(purse.client.logger, text);
  // It has left already, so only the end of the run can keep a budget.
  if (settings.isOn && purse.isLimited && purse.held?.kind === "task")
    (purse.held as Task).run.abort(new FatalError(text));
  void new Reservation(purse, {}, {}).settle({}, { unpriced: true });
}

function strayPurse(model: string): Purse | undefined {
  const client = newestWork()?.holder;
  warnOnce(
    client?.logger ?? console,
    `a call of \`${model}\` has no task, and ${client ? "counts only for the worker" : "is not counted"}`,
  );
  return client && new Purse(client);
}

async function metered(plain: Fetch, url: URL, ...[input, init]: Parameters<Fetch>): Promise<Response> {
  const request = input instanceof Request ? input : undefined;
  const given = init?.body ?? (await request?.clone().text());
  const text = given instanceof Uint8Array ? new TextDecoder().decode(given) : given;
  const call = typeof text === "string" && Call.of(url, text);
  const purse = call && (purseAround() ?? strayPurse(call.model));
  if (!call || !purse) return plain(input, init);
  if (call.isEmbedding && !settings.isOn) {
    // An adapter alone stops no program for a price that it has not needed before.
    await loadPrices();
    if (dollarsOf(call.model, { input: 1, output: 0 }) === undefined) return plain(input, init);
  }
  if (purse.held?.hasReturned) {
    warnOnce(purse.client.logger, LATE);
    if (settings.isOn && purse.isLimited) throw new FatalError(LATE);
  }
  const step = call.isEmbedding ? undefined : callAround().model;
  const memo = settings.replays && !step ? Memo.of(purse, call) : undefined;
  const [signal, early] = [init?.signal ?? request?.signal, new AbortController()];
  const recorded = await memo?.answer(signal);
  if (recorded) return recorded;
  await Promise.all([loadPrices(), step?.unseen?.reservation.settle({}, { unused: true }), purse.held?.unlessHalted()]);
  const exchange = new Exchange(purse, call.model, call.estimates(), call);
  let [reading, type] = [new Reading(call), ""];
  let [waited, hasLeft] = [0, false];
  const isStream = Boolean(call.fields.stream) || call.url.pathname.includes(":stream");
  let ended: Promise<unknown> | undefined;
  const task = purse.held?.kind === "task" && !call.isEmbedding ? (purse.held as Task) : undefined;
  const noted =
    task && new WireCall(Transcript.of(task), memo?.path ?? purse.step?.scope.path, call, step?.calls.agent);
  if (noted) step?.calls.add(noted);
  // The entry comes before the record, so that a kill leaves no recorded call without one.
  const note = (): Promise<void> | undefined => (step ? void noted?.end() : noted?.write());
  const free = () => (ended ??= (memo?.giveBack(), exchange.reservation.settle({})));
  const book = async (error?: Error): Promise<void> => {
    const tokens = reading.tokens();
    const counted = tokens ?? reading.assumed(waited || (Date.now() - sentAt) / 1000);
    const dollars = dollarsOf(call.model, counted, call, tokens && reading.summary);
    noted?.count(counted, exchange.cost(dollars), !tokens);
    noted?.answered(reading, error);
    const written = note();
    if (memo) await written;
    if (!reading.isWhole || reading.summary.error) {
      if (type) await memo?.fail(new Response(reading.text, { headers: { "content-type": type } }), error);
      memo?.giveBack();
    } else if (memo) await memo.write(type, reading.text, { tokens: counted.input + counted.output, dollars });
    else if (settings.isOn && !step) task?.questions.unrecorded.add(exchange.reservation.step?.scope.path);
    const isAbandoned = !isStream && !reading.isWhole && signal?.aborted;
    await Promise.all([exchange.book(counted, dollars, !tokens, isAbandoned), written]);
  };
  const abortEarly = (): void => early.abort(signal?.reason);
  const end = (error?: Error) => (signal?.removeEventListener("abort", abortEarly), (ended ??= book(error)));
  // A replay needs a whole answer, so one that has begun is read to its end, also if the program leaves it.
  // After a lost lease, only closing a stream saves money. Other calls go on, so that their real cost counts.
  if (memo) init = { ...init, signal: isStream ? AbortSignal.any([early.signal, purse.held!.signal]) : early.signal };
  const send = async (body?: string): Promise<Response> => {
    const headers = new Headers(init?.headers ?? request?.headers);
    headers.delete("content-length");
    const response = await plain(input, body ? { ...init, headers, body } : init);
    if (body && [400, 422].includes(response.status) && (await response.clone().text()).includes("stream_options"))
      return send();
    if (hasLeft) return response;
    if (response.ok && !body && call.askingForUsage()) strictHosts.add(call.url.href);
    type = response.headers.get("content-type") ?? "";
    reading = Reading.of(call, type, Boolean(body));
    return response;
  };
  const cancelled = await exchange.reservation
    .reserve(signal, step?.isSeen ? undefined : step?.leave)
    .catch(async (error: Error) => {
      if (signal?.aborted) await memo?.fail(undefined, error, true);
      await free();
      const run = error instanceof TaskCancelled && purse.compensatingRun;
      return run ? throwing(await refusal(run, purse, error.message)) : Promise.reject(error);
    });
  if (cancelled) return cancelled;
  noted?.send(Boolean(memo));
  const sentAt = Date.now();
  const goesOn = !isStream && exchange.reservation.holdsMoney;
  if (goesOn) init = { ...init, signal: early.signal };
  let leave = abortEarly;
  const left = new Promise<never>((_, fail) => {
    if (goesOn) leave = () => ((hasLeft = true), fail(signal?.reason as Error));
  });
  signal?.addEventListener("abort", leave);
  const answer = send(strictHosts.has(call.url.href) ? undefined : call.askingForUsage());
  const response = await Promise.race([answer, left])
    .finally(() => signal?.removeEventListener("abort", leave))
    .catch(async (error: Error) => {
      const isUnsent = wasNotSent(error);
      waited = (Date.now() - sentAt) / 1000;
      const lost = reading.assumed(waited);
      if (!isUnsent) noted?.count(lost, exchange.cost(dollarsOf(call.model, lost, call)), true);
      noted?.threw(error);
      await note();
      await memo?.fail(undefined, error, signal?.aborted);
      // Without its lease, the task makes no other call that would have to wait for this hold.
      if (!(hasLeft && purse.held?.signal.aborted)) await (isUnsent ? free() : end());
      if (hasLeft) void exchange.hearOut(call, answer).then((isKnown) => isKnown || end().catch(() => undefined));
      throw error;
    });
  if (!response.ok) await noted?.refused(response);
  if (!response.ok || !response.body) await note();
  if (!response.ok) await memo?.fail(response.clone());
  if (!response.ok || !response.body) return (await free(), response);
  if (step) step.isSeen = true;
  if (goesOn && !memo) signal?.addEventListener("abort", abortEarly);
  // Clients take a cut stream for a whole one. Adapters check theirs.
  const body = relay(response.body, reading, end, settings.isOn && !step, memo && { signal });
  return Object.defineProperty(new Response(body, response), "url", { value: response.url });
}

function relay(
  source: ReadableStream<Uint8Array>,
  reading: Reading,
  end: (error?: Error) => Promise<unknown>,
  checksEnd: boolean,
  recorded?: { signal?: AbortSignal | null },
): ReadableStream<Uint8Array> {
  const [reader, encoder] = [source.getReader(), new TextEncoder()];
  const ready: string[] = [];
  let outcome: { error?: unknown } | undefined;
  let wake: (() => void) | undefined;
  const signal = recorded?.signal;
  const leave = (): void => ((outcome ??= { error: signal?.reason }), wake?.());
  signal?.addEventListener("abort", leave);
  const pump = async (): Promise<void> => {
    for (let isDone = false; !isDone; wake?.()) {
      const { value, done } = await reader.read();
      const passed = reading.feed(value);
      if (done && checksEnd && reading.isCut) throw new SynodError(CUT);
      if ((isDone = done) || reading.isOver) await end();
      if (passed && !outcome) ready.push(passed);
    }
  };
  const pumped = pump()
    .then(
      () => ({}),
      async (error: Error) => (await end(error).catch(() => undefined), { error }),
    )
    .then((how) => ((outcome ??= how), wake?.(), signal?.removeEventListener("abort", leave)));
  return new ReadableStream(
    {
      async pull(out) {
        while (!ready.length && !outcome) await new Promise<void>((done) => (wake = done));
        if (ready.length) out.enqueue(encoder.encode(ready.shift()));
        else if ("error" in outcome!) out.error(outcome.error);
        else out.close();
      },
      async cancel(reason) {
        if (recorded && !reading.isWhole) return;
        if (reading.isWhole && !reading.isOver) await atMost(USAGE_WAIT_MS, pumped);
        await Promise.allSettled([reader.cancel(reason), pumped]);
      },
    },
    { highWaterMark: 0 },
  );
}
