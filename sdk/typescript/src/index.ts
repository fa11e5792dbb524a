/**
 * Coordinate agents with Synod: work queues, mail, topics, locks, elections and shared state.
 *
 * ```js
 * import { Synod } from "synod";
 *
 * await new Synod().queue.work("review", async (task) => `looks good: ${task.body}`);
 * ```
 *
 * @module
 */

// Locks and sessions are `AsyncDisposable`, which the default libraries of a program may lack.
/// <reference lib="esnext.disposable" preserve="true" />

export type { AgentOptions } from "./a2a/call.js";
export { Key } from "./client/ballot.js";
export type { TypedQueue, Waiting } from "./client/calls.js";
export { type CallOptions, type Logger, type Options, Session, Synod, Transaction } from "./client/client.js";
export { DocCopy } from "./client/doc.js";
export * from "./errors.js";
export type { Event, EventFilter } from "./transport/events.js";
export { type Pages, type Payload, type Reply } from "./handle.js";
export type { Folded, Which } from "./client/handles.js";
export { Award, Job, Mail, Message, Term } from "./worker/held.js";
export type { Holding } from "./client/holding.js";
export type { Estimate, Reservation } from "./meter/purse.js";
export { type Amounts, dollars } from "./values/usage.js";
export type { Rule, State } from "./values/merge.js";
export { Scale } from "./values/scale.js";
export { PayloadError, type Schema, type Shapes } from "./values/schema.js";
export type { Ask, Bid } from "./worker/sources.js";
export type { EachOptions } from "./replay/batches.js";
export type { Saga, UndoOptions } from "./replay/sagas.js";
export type { Step, StepOptions } from "./replay/step.js";
export type { Synced } from "./client/sync.js";
export type { KeyPlace, Table, TableInfo } from "./client/table.js";
export { Task } from "./worker/task.js";
export { TextCopy, type TextStep } from "./client/text.js";
export * from "./verbs/errors.js";
export * as verbs from "./verbs/index.js";
export type { AskOptions, Child, HoldOptions, ReceiveOptions, SpawnOptions } from "./replay/waits.js";
export type { Handler, WorkOptions } from "./worker/work.js";
