// The hold and the booking of one call of a model. Of its request, they have only the names of model and host.

import { NAME_MAX, shortened } from "../replay/call.js";
import { callAround } from "../transport/blocks.js";
import { addUsage, nothing } from "../values/usage.js";
import type { FinishUsage } from "../verbs/queue.js";
import { type Call, Reading, type Tokens } from "./apis.js";
import { advice, dollarsOf, listed } from "./prices.js";
import { type Purse, Reservation, warnOnce, wasNotSent } from "./purse.js";
import type { WireCall } from "./transcript/calls.js";

/** What `meter` has turned on. */
export const settings = {
  isOn: false,
  replays: false,
  /** Those whose tasks call models before they run an agent, and so are metered from their start. */
  queues: new Set<string | undefined>(),
};

/** What the meter and an adapter tell each other during the step of a model. */
export interface ModelStep {
  readonly purse: Purse;
  /** Gives the task back. */
  readonly leave: (why: string) => Promise<unknown>;
  /** Whether the meter has had an answer. */
  isSeen?: boolean;
  /** For a model that the meter may not see. */
  unseen?: Exchange;
  /** Takes the requests for the transcript, and writes them at the end of the step. */
  readonly calls: { readonly agent?: string; add(call: WireCall): void };
}

/** Make it where the call is made, after the prices are loaded. */
export class Exchange {
  readonly reservation: Reservation;
  private readonly around = callAround();
  private charged?: number;

  constructor(
    private readonly purse: Purse,
    private readonly model: string,
    [most, ifLost]: [Tokens, Tokens],
    call?: Call,
  ) {
    const estimate = (tokens: Tokens): FinishUsage => {
      const dollars = dollarsOf(
        model,
        { ...tokens, input: Math.round(tokens.input * (call?.inputFactor() ?? 1)) },
        call,
      );
      return { tokens: tokens.input + tokens.output, cost: dollars && addUsage(nothing(), { dollars }).cost };
    };
    const output = Math.max(most.output, call?.openEnd() ?? 0);
    const usage = estimate({ ...most, output });
    this.reservation = new Reservation(purse, usage, {
      model: shortened(model, NAME_MAX),
      rateTokens: output === most.output ? undefined : most.input + most.output,
      ifLost: output === ifLost.output ? undefined : estimate(ifLost),
      rateKeys: [listed(model, call?.url)?.[1] ?? [], call?.url.hostname ?? []].flat(),
      unpriced: purse.isLimited && this.isUnknown(usage.cost) ? advice(model) : undefined,
    });
  }

  /** Whether the call has no price, and the program does not report its cost. */
  private isUnknown(cost?: number): boolean {
    if (cost !== undefined || this.around.covering || (!settings.isOn && this.purse.reports.expectCost())) return false;
    warnOnce(this.purse.client.logger, `the cost of \`${this.model}\` is unknown; ${advice(this.model)}`);
    return true;
  }

  /** What it is booked with. Only the first call counts, because the purse carries what it has rounded. */
  cost(dollars: number | undefined): number | undefined {
    return (this.charged ??= dollars && this.purse.cost(dollars));
  }

  book(tokens: Tokens, dollars: number | undefined, estimated = false, abandoned = false): Promise<void> {
    const { purse, reservation, around } = this;
    const usage = { tokens: tokens.input + tokens.output, cost: this.cost(dollars) };
    // No program reports the tokens of an adapter's steps.
    purse.reports.book(reservation.step?.scope.path ?? "", around.model ? { cost: usage.cost } : usage);
    if (!around.model) purse.unrecorded.add(reservation.step);
    return reservation.settle(usage, { estimated, abandoned, unpriced: this.isUnknown(dollars) });
  }

  /** Books the real cost of a call that the program has abandoned. False if that stays unknown. */
  async hearOut(call: Call, answer: Promise<Response>): Promise<boolean> {
    let usage = {};
    try {
      const [response, reading] = [await answer, new Reading(call)];
      reading.feed(new Uint8Array(await response.arrayBuffer()));
      reading.feed();
      const tokens = reading.tokens();
      if (tokens) {
        const cost = this.purse.cost(dollarsOf(this.model, tokens, call, reading.summary) ?? 0);
        usage = { tokens: tokens.input + tokens.output, cost };
      } else if (response.ok) return false;
    } catch (error) {
      if (!wasNotSent(error)) return false;
    }
    await this.reservation.correct(usage);
    return true;
  }
}
