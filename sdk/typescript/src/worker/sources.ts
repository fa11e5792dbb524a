// The commands with which a worker gets, renews and ends each kind of work. Fields have the names of the API.

import type { Synod } from "../client/client.js";
import { SetupError } from "../errors.js";
import type { Payload } from "../handle.js";
import { fromApi, toApi } from "../names.js";
import type { Durable } from "../replay/run.js";
import { checkKept } from "../values/json.js";
import type { AttendAsk } from "../verbs/auction.js";
import { ConflictError, NotFoundError } from "../verbs/errors.js";
import type { FinishUsage } from "../verbs/queue.js";
import { Award, type Held, Job, Mail, Message, Term } from "./held.js";
import { Task } from "./task.js";

/** The most messages, jobs or awards in one reply. */
const TAKE_MAX = 100;

export type Fields = Record<string, unknown>;
/** A verb of the machine of a source, and its fields. */
export type Command = [verb: string, fields: Fields];

/** Why an attempt has ended without a result. */
export interface Failure {
  reason: string;
  fatal?: boolean | undefined;
  /** Set if nothing was wrong with the work: the worker stops, or has met a rate limit. */
  retryMs?: number | undefined;
}

/** A kind of work. */
export abstract class Source<H extends Held = Held> {
  abstract readonly machine: string;
  /** What a worker waits for. */
  abstract readonly work: string;
  /** The field of a reply that has the grants. */
  protected readonly listed: string = "messages";
  /** Whether the commands that end work take its usage. Otherwise `fleet.spend` does. */
  readonly takesUsage: boolean = false;

  constructor(readonly name: string) {}

  /** Does what is needed once, before the first claim. */
  prepare?(client: Synod): Promise<unknown>;
  /** Asks for work. */
  abstract take(count: number, leaseMs: number): Command;
  /** Makes what the handler gets. */
  abstract hold(agent: Synod, grant: Fields): H;
  /** Hands in a result. */
  abstract finish(held: H, result: unknown, usage?: FinishUsage): Command;

  /** The work in a reply. */
  grants(reply: object): Fields[] {
    return ((reply as Fields)[this.listed] as Fields[] | undefined) ?? [];
  }

  renew(held: H, leaseMs: number): Command {
    return this.command("extend", held, { leaseMs });
  }

  fail(held: H, failure: Failure, usage?: FinishUsage): Command {
    return this.command(this.takesUsage ? "fail" : "nack", held, {
      ...failure,
      usage,
      uncounted: (!this.takesUsage && failure.retryMs !== undefined) || undefined,
    });
  }

  /** Gives work back, because the worker stops. */
  release(held: H): Command {
    return this.takesUsage
      ? this.command("release", held)
      : this.fail(held, { reason: "the worker was stopped", retryMs: 0 });
  }

  /** A command with the fields that name work and its fence. */
  protected command(verb: string, held: H, fields: Fields = {}): Command {
    return [verb, toApi(this.machine, { [held.kind]: held.id, fence: held.fence, ...fields })];
  }
}

/** The tasks of a queue. */
export class Tasks extends Source<Task> {
  readonly machine = "queue";
  readonly work = `tasks of queue ${this.name}`;
  protected override readonly listed = "tasks";
  /** The number by which the node watches this worker. */
  process: number | undefined;
  override readonly takesUsage = true;

  constructor(
    name: string,
    private readonly expose?: string,
    private readonly terms: Durable = {},
  ) {
    super(name);
  }

  override async prepare({ queue }: Synod): Promise<unknown> {
    return this.expose !== undefined && queue.expose(this.name, this.expose);
  }

  take(max: number, leaseMs: number): Command {
    return ["claim", { queue: this.name, max, lease_ms: leaseMs, process: this.process }];
  }

  hold(agent: Synod, grant: Fields): Task {
    return new Task(agent, this.name, fromApi(this.machine, grant), undefined, this.terms);
  }

  finish(task: Task, result: unknown, usage?: FinishUsage): Command {
    checkKept(result);
    return this.command("finish", task, { result, usage, restartUnread: this.terms.restartUnread || undefined });
  }
}

/** The jobs of a stage. */
export class Jobs extends Source<Job> {
  readonly machine = "pipeline";
  readonly work: string;
  protected override readonly listed = "jobs";
  override readonly takesUsage = true;

  constructor(
    pipeline: string,
    readonly stage: string,
  ) {
    super(pipeline);
    this.work = `jobs of stage ${stage} of pipeline ${pipeline}`;
  }

  take(count: number, leaseMs: number): Command {
    return ["take", { pipeline: this.name, stage: this.stage, max: Math.min(count, TAKE_MAX), lease_ms: leaseMs }];
  }

  hold(agent: Synod, grant: Fields): Job {
    return new Job(agent, this.name, fromApi(this.machine, grant));
  }

  finish(job: Job, output: unknown, usage?: FinishUsage): Command {
    if (!job.fanOut) return this.command("finish", job, { output, usage });
    if (!Array.isArray((output ??= []))) throw new TypeError("the stage fans out; return a list");
    return this.command("finish", job, { outputs: output.map((body: Payload) => ({ body })), usage });
  }
}

/** The mail of an agent. */
export class Mailbox extends Source<Mail> {
  readonly machine = "mail";
  readonly work = "its mail";

  take(count: number, leaseMs: number): Command {
    return ["receive", { max: Math.min(count, TAKE_MAX), lease_ms: leaseMs }];
  }

  hold(agent: Synod, grant: Fields): Mail {
    return new Mail(agent, fromApi(this.machine, grant));
  }

  finish(mail: Mail, body: unknown): Command {
    // Two workers would answer each other without end.
    const isSilent = body === undefined || mail.replyTo !== undefined;
    return isSilent ? this.command("ack", mail) : this.command("reply", mail, { body });
  }
}

/** The messages of a consumer group. */
export class Group extends Source<Message> {
  readonly machine = "topic";
  readonly work: string;

  constructor(
    group: string,
    private readonly topic: string,
    private readonly from?: string,
  ) {
    super(group);
    this.work = `messages of group ${group} on ${topic}`;
  }

  override async prepare({ topic }: Synod): Promise<unknown> {
    const join = (): Promise<unknown> => topic.join(this.name, this.topic, { from: this.from });
    return join().catch(async (error: unknown) => {
      if (!(error instanceof NotFoundError)) throw error;
      // A topic begins with its first message, which may come later.
      await topic.create(this.topic).catch((other: unknown) => {
        if (!(other instanceof ConflictError)) throw other;
      });
      return join();
    });
  }

  take(max: number, leaseMs: number): Command {
    return ["fetch", { group: this.name, max, lease_ms: leaseMs }];
  }

  hold(agent: Synod, grant: Fields): Message {
    return new Message(agent, this.name, fromApi(this.machine, grant));
  }

  finish(message: Message): Command {
    return this.command("ack", message);
  }

  protected override command(verb: string, { topic, id: offset, fence }: Message, fields: Fields = {}): Command {
    return [verb, toApi(this.machine, { group: this.name, topic, offset, fence, ...fields })];
  }
}

/** A call for bids. */
export type Ask<Body = Payload> = Omit<AttendAsk, "task"> & { task: Body };
/** Returns a cost, or `undefined` to decline. */
export type Bid<Body = Payload> = (ask: Ask<Body>) => number | null | undefined | Promise<number | null | undefined>;

/** The awards of a market. They come whenever a bid wins, so the worker always listens. */
export class Market extends Source<Award> {
  readonly machine = "auction";
  readonly work = `auctions of market ${this.name}`;
  protected override readonly listed = "awards";

  constructor(
    market: string,
    readonly bid: Bid,
  ) {
    super(market);
    if (typeof bid !== "function")
      throw new SetupError("give the option `bid`: a function that returns the cost of a task");
  }

  take(): Command {
    return ["attend", { market: this.name, max: TAKE_MAX }];
  }

  hold(agent: Synod, grant: Fields): Award {
    return new Award(agent, fromApi(this.machine, grant));
  }

  finish(award: Award, result: unknown): Command {
    return this.command("done", award, { result });
  }

  override fail(award: Award, { reason }: Failure): Command {
    return this.command("fail", award, { reason });
  }
}

/** The terms of an election. */
export class Office extends Source<Term> {
  readonly machine = "election";
  readonly work = `the lead of election ${this.name}`;

  constructor(
    election: string,
    readonly everyMs?: number,
  ) {
    super(election);
    if (everyMs !== undefined && !(everyMs > 0)) throw new SetupError(`everyMs takes a number above 0, not ${everyMs}`);
  }

  take(_: number, leaseMs: number): Command {
    return ["campaign", { election: this.name, ttl_ms: leaseMs }];
  }

  override grants(reply: object): Fields[] {
    return [reply as Fields];
  }

  hold(agent: Synod, grant: Fields): Term {
    return new Term(agent, this.name, grant.term as number);
  }

  override renew({ id: term }: Term, leaseMs: number): Command {
    return ["renew", { election: this.name, term, ttl_ms: leaseMs }];
  }

  finish({ id: term }: Term): Command {
    return ["resign", { election: this.name, term }];
  }

  override fail(term: Term): Command {
    return this.finish(term);
  }
}
