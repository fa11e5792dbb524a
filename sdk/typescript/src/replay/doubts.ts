// Reads from the result of a step whether its answer may be lost, and from a name whether it is a compensation.
//
// The other SDKs have the same rules, and `sdk/judge/doubts.json` has the cases for all of them.

const REFUSED =
  /declin|refus|reject|denied|insufficient|funds|expired|invalid|found|sold|stock|fraud|forbidden|unauthori|limit/i;
const LOST = /connection|timeout|timed|json|gateway/i;
const FAILED = /^\s*(error|failed|failure|timeout|unknown)\s*$/i;
const STATUSES = ["status", "status_code", "statusCode", "http_status", "code"];
const LOST_STATUSES = [408, 500, 502, 503, 504];
const KNOWN_STATUSES = [200, 201, 202, 203, 204, 400, 401, 402, 403, 404, 409, 422, 429, ...LOST_STATUSES];
const OF_MONEY = /^(refund|void|revers)/;
const OF_ALL = /^(undo|rollback|compensat)/;
const OF_ONE = /^(cancel|release|revert)/;

/** Whether a text says that a service has answered with a no. */
export const isRefusal = (text: string): boolean => REFUSED.test(text) && !LOST.test(text);

const numberOf = (value: unknown): number =>
  typeof value === "number" || (typeof value === "string" && /^\s*\d+\s*$/.test(value)) ? Number(value) : NaN;

/** Whether a result is a number that is no status. Then the other results of its step are no statuses either. */
export const isAmount = (result: unknown): boolean =>
  !Number.isNaN(numberOf(result)) && !KNOWN_STATUSES.includes(numberOf(result));

/** Whether a result reports a failure that is no refusal, such as `false` or `{ status: 504 }`. */
export function showsDoubt(result: unknown): boolean {
  if (Array.isArray(result)) return result.length === 2 && typeof result[1] !== "number" && showsDoubt(result[0]);
  if (typeof result !== "object" || !result)
    return (
      result === false ||
      LOST_STATUSES.includes(numberOf(result)) ||
      (typeof result === "string" && FAILED.test(result))
    );
  const fields = result as Record<string, unknown>;
  const found = STATUSES.map((name) => numberOf(fields[name])).find((one) => one >= 400 && one < 600);
  if (found) return LOST_STATUSES.includes(found);
  const { ok, success, error, status, reason, message } = fields;
  if (!(error || ok === false || success === false || showsDoubt(status))) return false;
  return !isRefusal(JSON.stringify([error, status, reason, message]));
}

const words = (name: string): string[] =>
  name
    .replace(/(?<=[a-z])(?=[A-Z])/g, " ")
    .toLowerCase()
    .match(/[a-z]+/g) ?? [];

/** Whether the name of a step says that it undoes something. */
export const isUndo = (name: string): boolean =>
  words(name).some((word) => [OF_MONEY, OF_ALL, OF_ONE].some((start) => start.test(word)));

/** Whether a step with this name undoes the one that has missed its answer. */
export function undoes(name: string, missed: string): boolean {
  if (!isUndo(name) || isUndo(missed)) return false;
  const [own, others] = [words(name), words(missed)];
  const isGeneral = own.length === 1 && OF_ALL.test(own[0]!);
  return isGeneral || own.some((word) => OF_MONEY.test(word) || (word.length > 2 && others.includes(word)));
}
