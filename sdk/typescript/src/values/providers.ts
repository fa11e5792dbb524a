// Sorts the errors of model providers by what a worker should do about them. Nothing is imported to know them.

import { FatalError, OutageError, RateLimitedError } from "../errors.js";

/** The base classes of the clients of OpenAI, Anthropic and Groq. */
const LIBRARIES = ["OpenAIError", "AnthropicError", "GroqError"];
/** Words of an empty account, which comes with the status of a rate limit or of a bad request. */
const UNPAID = /insufficient_quota|exceeded your current quota|credit balance/;
/** Words of a refusal of a prompt that does not fit. */
export const TOO_LONG = /context.(length|window|size)|prompt is too long/;
/** The wait after a rate limit that names none. */
const RETRY_AFTER_MS = 5_000;

/** An error inside of a stream has no status, but one of these codes. */
const CODES = [
  [/context_length_exceeded|invalid_request_error/, 400],
  [/rate_limit_e/, 429],
  [/overloaded_error|server_error|api_error/, 500],
] as const;

/** The errors of any class that calls of models have thrown. */
export const troubles = new WeakSet<object>();

export type Verdict = FatalError | OutageError | RateLimitedError;

interface Refused extends Error {
  status?: number;
  statusCode?: number;
  isRetryable?: boolean;
  headers?: Headers | Record<string, string>;
  responseHeaders?: Record<string, string>;
  lastError?: unknown;
  code?: string;
  type?: string;
}

/** An error and its causes. */
export function chain(error: unknown): Refused[] {
  const errors = new Set([error]);
  for (const one of errors) if (one instanceof Error) errors.add((one as Refused).lastError ?? one.cause);
  return [...errors].filter((one) => one instanceof Error);
}

/** The error by which the AI SDK says that it cannot use the text of a model. */
export const unusableOf = (error: unknown): (Error & { text?: string }) | undefined =>
  chain(error).find(({ name }) => name === "AI_NoObjectGeneratedError");

/** Returns the error of this package that another stands for. */
export function verdict(error: unknown): Verdict | undefined {
  if (error instanceof FatalError || error instanceof OutageError || error instanceof RateLimitedError) return error;
  return chain(error).map(sorted).find(Boolean);
}

function classes(value: object): string[] {
  const base = Object.getPrototypeOf(value) as object | null;
  return base ? [base.constructor.name, ...classes(base)] : [];
}

function sorted(error: Refused): Verdict | undefined {
  const { name, message, code, type, status: given = error.statusCode ?? 0 } = error;
  const status = given > 200 ? given : (CODES.find(([words]) => words.test(`${message} ${code} ${type}`))?.[1] ?? 0);
  const own = classes(error);
  if (name !== "AI_APICallError" && !troubles.has(error) && !own.some((one) => LIBRARIES.includes(one)))
    return undefined;
  const isDown = status ? status === 408 || status >= 500 : error.isRetryable || own.includes("APIConnectionError");
  if (isDown || UNPAID.test(message)) return new OutageError(message, retryAfterMs(error));
  if (status === 429 && !message.includes("Request too large"))
    return new RateLimitedError(retryAfterMs(error) ?? RETRY_AFTER_MS, message);
  return [400, 413, 422, 429].includes(status) ? new FatalError(message) : undefined;
}

function retryAfterMs({ headers, responseHeaders }: Refused): number | undefined {
  const all = new Headers(responseHeaders ?? headers);
  const after = all.get("retry-after") ?? "";
  const ms = /^[\d.]+$/.test(after) ? Number(after) * 1_000 : Date.parse(after) - Date.now();
  return Number(all.get("retry-after-ms")) || ms || undefined;
}

/** The message of the error for a stream without its end. */
export const CUT = "the stream of the model has closed before its end";
