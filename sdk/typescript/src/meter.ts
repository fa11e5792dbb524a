/**
 * Counts the calls of models where they leave the process, and lets the node admit each first.
 *
 * ```js
 * import { meter } from "synod/meter";
 *
 * meter();
 * ```
 *
 * Import it before the client of a provider is made, because those keep the `fetch` of that moment; or give them this `fetch`.
 *
 * @module
 */

import { settings } from "./meter/exchange.js";
import { install } from "./meter/fetch.js";
import { type Price, setPrices } from "./meter/prices.js";

export type { Price } from "./meter/prices.js";
export { step } from "./meter/recorded.js";

/** A `fetch` with the meter. It is also the global one from now on. */
export const fetch = install();

/** Options of `meter`. */
export interface MeterOptions {
  /** The prices of models. Others have those of the package `@pydantic/genai-prices`. */
  prices?: Record<string, Price> | undefined;
  /** Records each answer as a step, so that a later attempt does not pay for it again. Wrap the tools of the agent in `step` then. */
  replay?: boolean | undefined;
}

/** Meters all workers of this process. It sees the APIs of OpenAI, Anthropic and Gemini at any host. `synod/ai` turns it on for its own tasks. */
export function meter({ prices = {}, replay = settings.replays }: MeterOptions = {}): void {
  setPrices(prices);
  [settings.isOn, settings.replays] = [true, replay];
}
