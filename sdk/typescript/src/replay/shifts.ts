// Stops a loop whose items would get each other's records after a failed step was repeated.
//
//   recorded:   check#1 pay#1   check#2 (failed)         check#3 pay#2
//   repeated:   check#1 pay#1   check#2          pay#2   check#3 pay#3
//
// The second item would get the payment of the third, and the third would be paid again.
// A call jumps if its record has followed a call that this run has not made, as `pay#2` has followed `check#3`.
// That alone says nothing, because the other call may be the handler of the failure. These are the signs:
//
// - The run makes the other call later, or makes calls with its name outside of handlers.
// - The call after a jump is new, and another item had its like there: `ship 2` in the place of `ship 3`.
// - In a pool that a repeat has left with fewer branches, the call follows another one with that name.
// - Its record lies behind a result that an operator has forgotten, and another branch is still repeating that step.
// - A call has the input of a record that another call has got.
// - A loop behind the repeated steps has grown: after the last record of its name, a further step reads its key.
//
// With names of their own, items keep their records. Still, a repeat can take the place of one that has used its key.

import { type Call, type Identity, idOf, isBookkeeping, isByInput, seriesOf } from "./call.js";
import { OWN, type Records, type Shown } from "./records.js";

/** Its shift does harm only if a new step uses the number, and not if it only sets a pause. */
const RANDOM = "(random)";
/** From this `restarts` on, a reopened failure stands for a result that an operator has forgotten. */
const FORGOTTEN = 2 ** 31;

/** A call has got a record out of turn. */
interface Jump {
  /** The call that its record has followed. */
  over: Identity;
  reason: string;
}

const numberOf = (record: Shown): number => record.number ?? record.order ?? 0;
const placeOf = (record: Shown): number => Math.min(record.place ?? Infinity, numberOf(record) - 1);

/** What the calls of all items have in common. */
const stemOf = (name: string): string => name.split(/\P{L}/u, 1)[0]!;

/** Whether any record of this name serves as well as another. */
const isIdle = (call: Identity): boolean => call.kind === "sleep" || (isBookkeeping(call) && call.name !== RANDOM);

const isRepeated = (records: Records, { inside, kind, name }: Identity): boolean =>
  records.byId.has(idOf({ inside, kind, name, occurrence: 2 }));

/** What one scope knows about the order of its calls. */
export class Shifts {
  /** The ids of the steps that must not read their keys, with the reasons. */
  readonly atKey = new Map<string, string>();
  private readonly made = new Set<string>();
  /** The names that it has called, except for those that only handle failures. */
  private readonly usual = new Set<string>();
  private readonly repeats = new Map<string, Identity>();
  /** Those that had failed, the oldest first. An operator has asked for the others. */
  private readonly mended: Identity[] = [];
  /** The others, by the numbers of their forgotten records. */
  private readonly forgotten = new Map<number, Identity>();
  /** The position of the first call with each name, and of the last one with each stem. */
  private readonly firsts = new Map<string, number>();
  private readonly lasts = new Map<string, number>();
  /** Its newest outcome. With branches only repeats count, because the others come in any order. */
  private newest?: { order: number; call: Identity };
  /** Whether its last outcome is older than that. */
  private isBehind = false;
  private hasFailed = false;
  private isParallel = false;
  /** That of its last outcome. */
  private lastName = "";
  /** That of a call since then. */
  private forked: string | undefined;
  /** The names with which branches begin. */
  private readonly openers = new Set<string>();
  private readonly byNumber = new Map<number | undefined, Shown>();
  /** The id of each recorded call, after the stem of one that has followed it. */
  private readonly next = new Set<string>();
  private readonly jumps = new Map<string, Jump>();
  private lastJump: { id: string; reason: string } | undefined;
  private isOutOfTurn = false;
  /** The names of the older records that calls have got after a repeat; also with an input that was not theirs. */
  private readonly older = new Map<string, string>();

  noteOutcome(call: Call, order: number, record: Shown): void {
    if (isIdle(call)) return;
    this.hasFailed = record.state === "failed" && call.kind !== "child";
    [this.lastName, this.forked] = [call.name, undefined];
    this.isBehind = order < (this.newest?.order ?? 0);
    if (!this.isBehind && (this.repeats.has(call.id) || (this.isOutOfTurn && !this.isParallel)))
      this.newest = { order, call };
  }

  /** Notes a call. Returns the reason if the run must not go on. */
  check(records: Records, call: Call, isAdapted: boolean): string | undefined {
    if (isIdle(call)) return undefined;
    const [{ id, name, input }, { lastJump }, record] = [call, this, records.byId.get(call.id)];
    this.lastJump = undefined;
    this.made.add(id);
    this.isParallel ||= call.scope.calls.size > 0;
    if (this.forked) this.openers.add(this.forked).add(name);
    this.forked = name;
    if (record?.reopened || (records.isOutOfTurn && record?.tries)) this.repeats.set(id, call);
    if (this.repeats.has(id) && (record?.restarts ?? 0) < FORGOTTEN) this.mended.push(call);
    if (record?.restarts && record.restarts >= FORGOTTEN) this.forgotten.set(2 ** 32 - 1 - record.restarts, call);
    if (!this.firsts.has(name)) this.firsts.set(name, this.made.size);
    this.lasts.set(stemOf(name), this.made.size);
    this.isOutOfTurn = records.isOutOfTurn || this.repeats.size > 0;
    if (!this.hasFailed || !isRepeated(records, call)) this.usual.add(name);
    if (lastJump && !record && this.next.has(`${stemOf(name)} ${lastJump.id}`)) return lastJump.reason;
    // A step with another digest than its record ends the task by itself.
    if (record?.digest !== undefined && record.digest !== OWN && call.input === undefined) return undefined;
    if (isByInput(call) || (isAdapted && this.isParallel)) return undefined;
    const [repeat] = this.repeats.values();
    if (repeat && record && this.isSwapped(records, record)) return reasonFor(name, repeat);
    const overtaken = record && this.overtaken(records, call, record);
    if (overtaken) return reasonFor(name, overtaken);
    if (!this.newest) return undefined;
    const isOther = input !== undefined && record?.input !== input;
    if (isOther && this.older.has(`${input} ${name}`)) return this.older.get(`${input} ${name}`);
    const [jump, older] = [this.jumps.get(name), this.older.get(` ${name}`)];
    if (jump && this.made.has(idOf(jump.over)) && this.usual.has(jump.over.name)) return jump.reason;
    const isEarlier = (one: Identity): boolean => this.lasts.get(stemOf(one.name))! < this.firsts.get(name)!;
    if (!record && this.isBehind && older && this.mended.some(isEarlier)) this.atKey.set(id, older);
    if (!record || numberOf(record) >= this.newest.order) return undefined;
    const reason = reasonFor(name, this.newest.call);
    if (isOther) this.older.set(`${record.input} ${name}`, reason);
    this.older.set(` ${name}`, older ?? reason);
    return this.isParallel && this.isBehind ? undefined : this.takeOlder(records, record, reason);
  }

  /** The reason, if the handler has ended without an item that a repeat has replaced, as under a cap. */
  displaced(task: number, records: Records): string | undefined {
    if (!this.mended.length || records.isKept) return undefined;
    const since = this.mended.reduce((min, one) => Math.min(min, records.byId.get(idOf(one))?.order ?? min), Infinity);
    const keyed = [...records.byId.values()].filter(({ keyed, inside }) => keyed && !inside);
    const added = new Set(keyed.filter((one) => this.made.has(idOf(one)) && one.order! >= since).map(seriesOf));
    const left = keyed.findLast((one) => {
      const isLeft = !this.made.has(idOf(one)) && /\d/.test(one.name) && added.has(seriesOf(one));
      const over = isLeft && this.followed(records, one);
      return over && this.made.has(idOf(over)) && records.byId.get(idOf(over))!.order! < one.order!;
    });
    return (
      left &&
      `\`${left.name.slice(0, 60)}\` has had its effect before the repeat of \`${this.mended[0]!.name.slice(0, 60)}\`, and is not called any more; \`synod queue steps ${task}\` shows what has succeeded, so correct the difference by hand or in a new task; \`synod queue retry ${task} --keep\` goes on with all old results; in the code, raise the errors of a batch before any step that depends on its other items`
    );
  }

  /** Whether a branch of a pool would get the record of another one. */
  private isSwapped(records: Records, record: Shown): boolean {
    const isOpen = this.isParallel && !this.openers.has(record.name) && record.name !== this.lastName;
    const over = isOpen && isRepeated(records, record) ? this.followed(records, record) : undefined;
    return over?.name === this.lastName && !this.made.has(idOf(over));
  }

  /** The step that holds up the branch of a record, because an operator has forgotten its result. */
  private overtaken(records: Records, call: Call, record: Shown): Identity | undefined {
    if (!this.isParallel || !this.forgotten.size || !isRepeated(records, record)) return undefined;
    const over = this.followed(records, record);
    if (over && this.made.has(idOf(over))) return undefined;
    return [...this.forgotten].find(([old, step]) => {
      const repeat = records.byId.get(idOf(step))!;
      return old <= placeOf(record) && repeat !== record && (repeat.reopened || repeat.order! > call.seen);
    })?.[1];
  }

  /** Looks at a call whose record is older than an outcome that the scope has got. */
  private takeOlder(records: Records, record: Shown, reason: string): string | undefined {
    const over = this.followed(records, record);
    if (!over || this.made.has(idOf(over)) || over.name === record.name) return undefined;
    const hasOthers = isRepeated(records, record);
    if (hasOthers) this.lastJump = { id: idOf(record), reason };
    if (record.name === RANDOM) return undefined;
    if (!this.jumps.has(record.name)) this.jumps.set(record.name, { over, reason });
    // The next item's own call of the repeated step may have followed a handler with a usual name, such as `log`.
    const mayBeNext = !record.reopened && [...this.repeats.values()].some(({ name }) => name === record.name);
    return hasOthers && this.usual.has(over.name) && !mayBeNext ? reason : undefined;
  }

  /** The call whose outcome had come last when a record's call was made. */
  private followed(records: Records, record: Shown): Shown | undefined {
    if (!this.byNumber.size) {
      const own = [...records.byId.values()].filter(({ inside }) => inside === record.inside);
      for (const one of own) this.byNumber.set(one.number, one).set(one.order, one);
      for (const one of own) {
        const before = this.followed(records, one);
        if (before) this.next.add(`${stemOf(one.name)} ${idOf(before)}`);
      }
    }
    let found: Shown | undefined = record;
    do found = this.byNumber.get(placeOf(found));
    while (found && isIdle(found));
    return found;
  }
}

function reasonFor(name: string, after: Identity): string {
  return `after the repeat of \`${after.name.slice(0, 60)}#${after.occurrence}\`, the calls of \`${name.slice(0, 60)}\` would get each other's records; \`synod queue steps\` shows what has succeeded by now, so do only the rest in a new task; in the code, put each item into a step with a name of its own`;
}
