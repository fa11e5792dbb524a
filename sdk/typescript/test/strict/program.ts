// Options that may be undefined, in a program that is checked with `exactOptionalPropertyTypes`.

import { Synod } from "synod";

export async function program(url?: string, signal?: AbortSignal, from?: string): Promise<void> {
  const synod = new Synod({ url }).withOptions({ signal });
  await synod.queue.work("work", () => undefined, { signal, name: url });
  for await (const message of synod.topic.subscribe("orders", { from })) console.log(message.body);
}

export async function mistakes(synod: Synod): Promise<void> {
  const review = synod.queue.of<{ file: string }, number>("review");
  await review.work((task) => task.body.file.length);
  // @ts-expect-error The body has no such field.
  await review.call({ fiel: "a.rs" });
  // @ts-expect-error The result is a number.
  await review.work(() => "fine");
  // @ts-expect-error There is no such option.
  synod.events({ evnt: "queue.pushed" });
  // @ts-expect-error A bidder needs a bid.
  await synod.auction.work("texts", () => 1, {});
}
