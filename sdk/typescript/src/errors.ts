// Errors: a refusal by rule, or a fault. The class of a refusal follows from its code: `HeldError`, `StaleError` and so on.

/** The content of a problem document (RFC 9457). */
export interface Problem {
  code?: string;
  reason?: string;
  title?: string;
  detail?: string;
  retry_after_ms?: number;
  holder?: string;
  revision?: number;
  current?: unknown;
  index?: number;
}

/** The base class of all errors of this package. */
export class SynodError extends Error {
  override get name(): string {
    return this.constructor.name;
  }
}

/** The node refused the call by a rule. The same call is refused again until something changes. */
export class Refusal extends SynodError {
  /** The code for programs, such as `held`. */
  declare readonly code: string;
  /** The case of the code, such as `deadlock`. Most refusals have none. */
  declare readonly reason?: string;
  /** When to try again, in milliseconds from now. */
  declare readonly retryAfterMs?: number;
  /** The agent that holds the resource. */
  declare readonly holder?: string;
  /** The current revision. */
  declare readonly revision?: number;
  /** The current value. */
  declare readonly current?: unknown;
  /** The index of the command in the event log; missing if it was refused before it came there. */
  declare readonly index?: number;

  constructor(
    detail: string,
    { code = "", reason, retry_after_ms: retryAfterMs, holder, revision, current, index }: Problem = {},
  ) {
    super(detail);
    const members = Object.entries({ code, reason, retryAfterMs, holder, revision, current, index });
    // Node.js prints all members of an error, also undefined ones.
    Object.assign(this, Object.fromEntries(members.filter(([, value]) => value !== undefined)));
  }
}

/** The node or the connection did not work. No rule was involved. */
export class Fault extends SynodError {}

/** The address, the token or an argument cannot be used. Trying again does not help. */
export class SetupError extends Fault {}

/** The node cannot be reached, or cannot work. The call was not carried out. */
export class UnavailableError extends Fault {}

/** The node has too many requests. The call was not carried out. */
export class OverloadedError extends UnavailableError {}

/** The answer was lost, and all retries failed. The call may have been carried out. */
export class UnknownError extends Fault {}

/** The lease has ended, and another agent may have the resource now. Stop working on it. */
export class LeaseLostError extends SynodError {}

/** The task, message or auction that a call has waited for ended without a result. */
export class FailedError extends SynodError {
  constructor(
    what: string,
    /** How it ended, such as `dead` or `cancelled`. */
    readonly state: string,
    /** Why its last attempt failed. */
    readonly reason?: string,
    /** From `task.gather`: the number of the child. Unless the handler catches it, its task fails without another attempt. */
    readonly child?: number,
  ) {
    super(`${what} is ${state}${reason ? `: ${reason}` : ""}`);
  }
}

/** An outside agent of A2A cannot be called, or its task has failed. */
export class AgentError extends SynodError {
  constructor(
    message: string,
    /** Whether another attempt would get the same answer. Unless the handler catches the error, its task is then dead. */
    readonly isFatal = false,
  ) {
    super(message);
  }
}

/** Throw it in a handler if trying the task again would not help. */
export class FatalError extends Error {
  override readonly name: string = "FatalError";
}

/** A call has lost in `task.first`, or the step around it has timed out. Later calls of its branch throw this too. */
export class WithdrawnError extends FatalError {
  override readonly name = "WithdrawnError";
}

/** The task was cancelled. Later calls can compensate until the worker's `cancelGraceMs` has passed. */
export class TaskCancelled extends FatalError {
  override readonly name = "TaskCancelled";
}

/**
 * Throw it in a handler if a provider refuses requests for a time.
 *
 * No worker gets a task with the same rate key, or without one from the same queue, for that time.
 * The attempt of a task does not count; a job or a message is tried again after that time, and its attempt counts.
 */
export class RateLimitedError extends Error {
  override readonly name = "RateLimitedError";
  readonly retryAfterMs: number;

  constructor(retryAfterMs: number, message = "a provider has refused a request for its rate") {
    super(message);
    // A header `Retry-After` may be missing, or a date.
    this.retryAfterMs = Number.isNaN(Number(retryAfterMs))
      ? 1_000
      : Math.min(Math.max(Math.ceil(retryAfterMs), 1), 86_400_000);
  }
}

/**
 * Throw it in a handler if a service that the task needs is down.
 *
 * The task is tried again with growing pauses, but not before `retryAfterMs`. For an hour (`outage_max_ms`), these attempts do not count. Other tasks go on.
 */
export class OutageError extends Error {
  override readonly name = "OutageError";
  readonly retryAfterMs: number | undefined;

  constructor(message = "a service is down", retryAfterMs?: number) {
    super(message);
    this.retryAfterMs = retryAfterMs && new RateLimitedError(retryAfterMs).retryAfterMs;
  }
}
