// Stops a loop whose items would get each other's records after a failed step was repeated.
//
//   recorded:   check#1 pay#1   check#2 (failed)         check#3 pay#2
//   repeated:   check#1 pay#1   check#2          pay#2   check#3 pay#3
//
// The second item would get the payment of the third, and the third would be paid again.
// The sign is a call whose record has followed a call that this run has yet to make.
// A call that it never makes says nothing: that was the handler of the failure.

import { type Call, type Identity, idOf, isBookkeeping, isByInput } from "./call.js";
import type { Records, Shown } from "./records.js";

/** A call has got a record out of turn. */
interface Jump {
  /** The call that its record has followed. */
  over: Identity;
  /** The repeated step. */
  after: Identity;
}

const numberOf = (record: Shown): number => record.number ?? record.order ?? 0;

/** Whether any record of this name serves as well as another. */
const isIdle = (call: Identity): boolean => call.kind === "sleep" || isBookkeeping(call);

/** What one scope knows about the order of its calls. */
export class Shifts {
  private readonly made = new Set<string>();
  /** The names that it has called, except for those that only handle failures. */
  private readonly usual = new Set<string>();
  /** Its newest outcome. With branches it is the last one, because they reach their calls in any order. */
  private newest?: { order: number; call: Identity };
  private hasFailed = false;
  private isParallel = false;
  private byNumber?: Map<number | undefined, Shown>;
  private readonly jumps = new Map<string, Jump>();
  /** For the input and name of each record that a call with another input has got: the repeated step. */
  private readonly mistaken = new Map<string, Identity>();

  noteOutcome(call: Identity, order: number, record: Shown): void {
    if (isIdle(call)) return;
    this.hasFailed = record.state === "failed" && call.kind !== "child";
    if (this.isParallel || order > (this.newest?.order ?? 0)) this.newest = { order, call };
  }

  /** Notes a call. Returns the reason if the run must not go on. */
  check(records: Records, call: Call, isAdapted: boolean): string | undefined {
    if (isIdle(call)) return undefined;
    const { inside, kind, name } = call;
    const isRepeated = records.byId.has(idOf({ inside, kind, name, occurrence: 2 }));
    this.made.add(call.id);
    this.isParallel ||= call.scope.calls.size > 0;
    if (!this.hasFailed || !isRepeated) this.usual.add(name);
    if (!this.newest || isByInput(call) || (isAdapted && this.isParallel)) return undefined;
    const jump = this.jumps.get(name);
    if (jump && this.made.has(idOf(jump.over)) && this.usual.has(jump.over.name)) return reason(call, jump.after);
    const record = records.byId.get(call.id);
    const isOther = call.input !== undefined && record?.input !== call.input;
    const after = isOther && this.mistaken.get(`${call.input} ${name}`);
    if (after) return reason(call, after);
    if (!record || numberOf(record) >= this.newest.order) return undefined;
    if (isOther) this.mistaken.set(`${record.input} ${name}`, this.newest.call);
    const over = this.followed(records, record);
    if (!over || this.made.has(idOf(over)) || over.name === name) return undefined;
    if (!jump) this.jumps.set(name, { over, after: this.newest.call });
    return isRepeated && this.usual.has(over.name) ? reason(call, this.newest.call) : undefined;
  }

  /** The call whose outcome had come last when a record's call was made. */
  private followed(records: Records, record: Shown): Shown | undefined {
    if (!this.byNumber) {
      this.byNumber = new Map();
      for (const one of records.byId.values())
        if (one.inside === record.inside) this.byNumber.set(one.number, one).set(one.order, one);
    }
    let found: Shown | undefined = record;
    do found = this.byNumber.get(Math.min(found.place ?? Infinity, numberOf(found) - 1));
    while (found && isIdle(found));
    return found;
  }
}

function reason({ name }: Identity, after: Identity): string {
  return `the calls of \`${name.slice(0, 60)}\` would get each other's records, because the loop has taken another way after \`${after.name.slice(0, 60)}#${after.occurrence}\`; complete that item and the other failed ones in a new task, and put the item into the names of these steps`;
}
