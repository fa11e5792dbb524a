// Reads from the result of a step whether its answer may be lost, and from a name whether it is a compensation.
//
// The other SDKs have the same rules, and `sdk/judge/doubts.json` has the cases for all of them.

import { stringify } from "../values/json.js";

const REFUSED =
  /declin|refus|reject|denied|insufficient|funds|expired|invalid|found|sold|stock|fraud|forbidden|unauthori|limit|honor|balance|too many/i;
const LOST = /connection|timeout|timed|json|gateway|balancer|idempoten|(: |\()50[234]\b/i;
/** Finds the fields that explain a failure. */
const REASONS = /error|status|reason|message|cause|code|result|detail/i;
const FAILED = /^\s*(error|failed|failure|timeout|unknown)\s*$/i;
const STATUSES = ["status", "status_code", "statusCode", "http_status", "code"];
const LOST_STATUSES = [408, 500, 502, 503, 504];
const KNOWN_STATUSES = [200, 201, 202, 203, 204, 400, 401, 402, 403, 404, 409, 422, 429, ...LOST_STATUSES];
const OF_MONEY = /^(refund|void|revers)/;
const OF_ALL = /^(undo|rollback|compensat)/;
const OF_ONE = /^(cancel|release|revert)/;
const PAYING = /^(pay|charg|debit|bill)/;
const LOOKING = /^(look|lookup|find|check|verify|reconcile)$/;
/** The other words in the name of a lookup. A further one, as in `check debit mandate`, names another subject. */
const OUTCOMES = /^(status|state|result|outcome|the|for)$/;
const COMPLAINT = /error|fail|could.?n.t|unable|try again|unavailable|timeout|timed.out|gateway/i;

/** Whether a text says that a service has answered with a no. */
export const isRefusal = (text: string): boolean => REFUSED.test(text) && !LOST.test(text);

const numberOf = (value: unknown): number =>
  typeof value === "number" || (typeof value === "string" && /^\s*\d+\s*$/.test(value)) ? Number(value) : NaN;

/** Whether a result is a number that is no status. Then the other results of its step are no statuses either. */
export const isAmount = (result: unknown): boolean =>
  !Number.isNaN(numberOf(result)) && !KNOWN_STATUSES.includes(numberOf(result));

/** Whether a result reports a failure that is no refusal, such as `false` or `{ status: 504 }`. */
export function showsDoubt(result: unknown): boolean {
  if (Array.isArray(result))
    return (
      result.length === 2 &&
      typeof result[1] !== "number" &&
      (showsDoubt(result[0]) || (typeof result[1] === "string" && showsDoubt(result[1])))
    );
  if (typeof result !== "object" || !result)
    return (
      result === false ||
      LOST_STATUSES.includes(numberOf(result)) ||
      (typeof result === "string" && FAILED.test(result))
    );
  return failureIn(result) === "in doubt";
}

/** What the fields of an object report. */
function failureIn(result: object): "in doubt" | "refused" | undefined {
  const fields = result as Record<string, unknown>;
  const found = STATUSES.map((name) => numberOf(fields[name])).find((one) => one >= 400 && one < 600);
  if (found) return LOST_STATUSES.includes(found) ? "in doubt" : "refused";
  const { ok, success, paid, error, status } = fields;
  if (!(error || [ok, success, paid].includes(false) || showsDoubt(status) || status === "declined")) return undefined;
  const reasons = Object.keys(fields).filter((name) => REASONS.test(name));
  return isRefusal(stringify(reasons.map((name) => fields[name]))) ? "refused" : "in doubt";
}

/** Whether a result reports a refusal, such as `{ status: 402 }`. */
export const showsRefusal = (result: unknown): boolean =>
  typeof result === "object" && result ? failureIn(result) === "refused" : numberOf(result) === 402;

/** Whether a restart with this body begins a new round, unlike one that only counts its tries. */
export const isNewRound = (before: unknown, body: unknown): boolean =>
  stringify(body) !== stringify(before) && !/attempt|retry|retries|"tries|"try/i.test(stringify(body));

/** The same for what a tool tells its model, which may be any text. */
export const complains = (response: unknown): boolean =>
  showsDoubt(response) || (typeof response === "string" && COMPLAINT.test(response) && !isRefusal(response));

const words = (name: string): string[] =>
  name
    .replace(/(?<=[a-z])(?=[A-Z])/g, " ")
    .toLowerCase()
    .match(/[a-z]+/g) ?? [];

/** Whether the name of a step says that it undoes something. */
export const isUndo = (name: string): boolean =>
  words(name).some((word) => [OF_MONEY, OF_ALL, OF_ONE].some((start) => start.test(word)));

/** Whether a step with this name undoes the one that has missed its answer, or looks its outcome up. One with other numbers in its name is for another item. */
export function settles(name: string, missed: string): boolean {
  const [mine, theirs] = [name.match(/\d+/g), missed.match(/\d+/g)];
  if (mine && theirs && !mine.some((number) => theirs.includes(number))) return false;
  const [own, others] = [words(name), words(missed)];
  const has = (all: string[], kind: RegExp): boolean => all.some((word) => kind.test(word));
  const shares =
    (has(own, PAYING) && has(others, PAYING)) || own.some((word) => word.length > 2 && others.includes(word));
  const isGeneral = has(own, OF_MONEY) || (own.length === 1 && has(own, OF_ALL));
  if (isUndo(name) && !isUndo(missed) && (isGeneral || shares)) return true;
  const isAboutIt = (word: string): boolean =>
    word.length < 3 || others.includes(word) || [LOOKING, OUTCOMES, PAYING].some((kind) => kind.test(word));
  return shares && own.every(isAboutIt) && has(own, LOOKING) && !has(others, LOOKING);
}

export const maySettle = (name: string): boolean => isUndo(name) || words(name).some((word) => LOOKING.test(word));
