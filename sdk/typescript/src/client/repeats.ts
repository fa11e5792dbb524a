// Gives request keys to the commands of a step, which are sent again when the step is repeated, and checks given ones.
//
// The key of a command without one follows from the step, the verb and its position.
// A repeat with other content then stops the task. A key that followed from the content would pay again.

import { FatalError, Refusal, SetupError, WithdrawnError } from "../errors.js";
import type { Step } from "../replay/step.js";
import { stepAround, workAround } from "../transport/blocks.js";
import { stringify } from "../values/json.js";
import type { Task } from "../worker/task.js";
import type { Synod } from "./client.js";

type Fields = Record<string, unknown>;

/** Commands whose repetition has a second effect. */
const ADDING = new Set(
  `auction.ask ballot.open journal.append kv.increment ledger.issue ledger.transfer mail.request mail.send
  pipeline.start queue.push queue.push_all queue.signal schedule.fire text.apply text.replace text.write
  topic.publish topic.publish_all`.split(/\s+/),
);
/** Fields with which a program prevents that itself. `step` is that of `task.spawn`. */
const CONDITIONS = ["unique", "id", "if_revision", "expected_revision", "step"];
/** A stored reply to these would name a lease that has ended. */
const LEASING = ["lock/acquire", "election/campaign"];

const logged = new Set<string>();
/** What each try of a step has sent with its keys. */
const sent = new WeakMap<Step, Map<string, string>>();

function log({ logger }: Synod, text: string): void {
  if (logged.size < 1_000 && logged.size < logged.add(text).size) logger.warn(text);
}

/** @internal Stops the running task. Other work gets a warning. */
export function report(client: Synod, text: string): void {
  const work = workAround();
  const run = work?.kind === "task" && !work.hasReturned ? (work as Task).run : undefined;
  if (!run) return log(client, text);
  const error = new FatalError(text);
  run.troubled.add(run.scope.path);
  run.abort(error);
  throw error;
}

/** The step that uses the client of its task, and those around it. */
function steps({ work }: Synod): Step[] {
  const all = [];
  for (let step = work && stepAround(); step && step.run.task === work; step = step.outer) all.push(step);
  return all;
}

/** @internal The key of the step from which the request key of a client is made. */
export function stepKey(client: Synod): string | undefined {
  return steps(client).find((step) => client.keying.key?.includes(step.unreadKey))?.unreadKey;
}

/** @internal */
export function refuseKey(client: Synod, method: string): void {
  if (client.keying.key !== undefined)
    throw new SetupError(`\`${method}\` takes no request key; call it on a client without one`);
}

/**
 * @internal Returns the client for a method that no stored reply can stand in for, or refuses its request key.
 *
 * The key of a step only asks that a repeated step has no second effect, which these methods see to themselves.
 */
export function withoutKey(client: Synod, method: string): Synod {
  if (stepKey(client)) return client.withOptions({ key: undefined });
  refuseKey(client, method);
  return client;
}

function isGuarded(fields: Fields): boolean {
  const parts = fields.tasks ?? fields.events;
  if (Array.isArray(parts) && (parts as Fields[]).every(isGuarded)) return true;
  return fields.expected === "none" || CONDITIONS.some((name) => fields[name] !== undefined);
}

function commandsOf(path: string, fields: object): [string, Fields][] {
  if (path !== "txn") return [[path.replace("/", "."), fields as Fields]];
  return (fields as { commands: Record<string, Fields>[] }).commands.flatMap((command) => Object.entries(command));
}

function checkPush(client: Synod, path: string, fields: object): void {
  const task = workAround();
  if (task?.kind !== "task" || !task.isLimited || !client.inSpace(task.holder.spaceName).isInSpaceOf(task.holder))
    return;
  for (const [name, own] of commandsOf(path, fields))
    if (name.startsWith("queue.push") && !((own.tasks ?? [own]) as Fields[]).every(({ parent }) => parent))
      log(client, `a task pushes to \`${String(own.queue)}\` outside of its budget and account; use \`task.spawn\``);
}

/** @internal Stops a step that goes on after its timeout. It may still cancel what it has begun. */
export function checkTimeout(client: Synod, path: string): void {
  const late = steps(client).find(({ branch, call }) => branch.isDropped && call.stage !== "withdrawn");
  if (late && !path.endsWith("/cancel"))
    throw new WithdrawnError(`the step \`${late.name}\` has timed out, so its client takes no more calls`);
}

/** @internal */
export function checkSync(client: Synod): void {
  const [step] = steps(client);
  if (step)
    report(
      client,
      `\`text.sync\` would edit twice if the step \`${step.name}\` is repeated; use \`text.replace\` with a request key, or \`text.write\` with a \`base\` from an earlier step`,
    );
}

/** Returns a client whose request key means the same in every worker. */
function withLastingKey(client: Synod, step: Step, path: string): Synod {
  const [{ key, keysOf, workId }, own] = [client.keying, stepKey(client)];
  if (own && LEASING.includes(path)) return client.withOwnKey(undefined);
  if (own === key && own !== step.unreadKey)
    report(client, `the step \`${step.name}\` uses the key of an enclosing step; use its own \`key\``);
  if (keysOf !== "agent" || workId === undefined) return client;
  // The agent happens to be this worker.
  if (own) return client.withOwnKey(key);
  report(
    client,
    `a worker that is not named \`${client.agentName}\` would repeat the command of the step \`${step.name}\`; leave out \`asAgent\`, or use the step's \`key\``,
  );
  return client;
}

const placeOf = ({ keying, spaceName, agentName }: Synod): string =>
  stringify([keying.key, keying.table, spaceName, agentName]);

/** @internal Lets a step use its request key again if the wait for an outcome fails. */
export function unlessFailed<T>(client: Synod, call: Promise<T>): Promise<T> {
  const [step] = steps(client);
  return call.catch((error: unknown) => {
    if (step) sent.get(step)?.delete(placeOf(client));
    throw error;
  });
}

type Send = (client: Synod) => Promise<object>;

/** @internal Checks a request, and sends it. */
export function checking(client: Synod, path: string, fields: object | string, send: Send): Promise<object> {
  if (typeof fields === "string") return send(client);
  if (client.parent === undefined && (path === "txn" || path.startsWith("queue/push"))) checkPush(client, path, fields);
  const [step] = steps(client);
  return step && !step.hasEnded && client.keying.keysOf !== "sdk"
    ? inStep(client, step, path, fields, send)
    : send(client);
}

/** For each try and verb: how many request keys it has used, and the numbers that refused commands have given back. */
const numbers = new WeakMap<Step, Record<string, { count: number; free: number[] }>>();

/** Sends a command with the next request key of a step. A refused command leaves its key to the next one. */
function keyed(step: Step, verb: string, send: (key: string) => Promise<object>): Promise<object> {
  if (!numbers.has(step)) numbers.set(step, {});
  const own = (numbers.get(step)![verb] ??= { count: 0, free: [] });
  const number = own.free.pop() ?? ++own.count;
  return send(`${step.key} ${verb} ${number}`).catch((error: unknown) => {
    if (error instanceof Refusal) own.free.push(number);
    throw error;
  });
}

async function inStep(client: Synod, step: Step, path: string, fields: object, send: Send): Promise<object> {
  const [{ key, keysOf, workId }, commands] = [client.keying, commandsOf(path, fields)];
  // A cancel by label leaves the pushes of a shielded step.
  for (const [name, own] of step.call.isShielded ? commands : [])
    for (const task of name.startsWith("queue.push") ? ((own.tasks ?? [own]) as Fields[]) : []) task.shielded = true;
  const adding = commands.find(([name]) => ADDING.has(name))?.[0];
  const what = `\`${adding ?? path.replace("/", ".")}\` in the step \`${step.name}\``;
  if (adding && !key && !commands.some(([, own]) => isGuarded(own)))
    return keyed(step, adding, (own) => inStep(client.withOptions({ key: own }), step, path, fields, send));
  if (!key) return send(client);
  if (adding && (workId === undefined || client.keying.table) && !keysOf)
    report(
      client,
      `in another space, the request key of ${what} depends on the name of the worker; add \`asAgent(NAME)\``,
    );
  const reply = await send(withLastingKey(client, step, path)).catch((error: unknown) => {
    // A loop would take it for a lost race, and never end.
    if (error instanceof Refusal && error.reason === "key_reused")
      report(
        client,
        `the request key of ${what} has already carried out a command with other content; send one command in each step, and get its content in an earlier step`,
      );
    throw error;
  });
  if (adding && stepKey(client)) {
    const [earlier, content] = [sent.get(step) ?? new Map<string, string>(), stringify(commands)];
    if (earlier.get(placeOf(client)) === content)
      report(client, `${what} was sent twice with one request key, and carried out once; use a step for each command`);
    sent.set(step, earlier.set(placeOf(client), content));
  }
  return reply;
}
