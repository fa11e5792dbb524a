// Keeps a request waiting while a worker holds tasks, so that the node notices at once when its process dies.
//
// A proxy closes connections of living workers too. So this is done only if the node sees the worker's own port.

import type { Synod } from "../client/client.js";
import { SetupError } from "../errors.js";
import { sleep } from "../transport/http.js";

const WAIT_MS = 20_000;
/** The time between two tries: well below the node's `gone_ms`. */
const PAUSE_MS = 200;

/** The waiting request of one worker. */
export class Presence {
  private readonly ending = new AbortController();
  private readonly client: Synod;
  private process?: number;
  private isWaiting = false;

  constructor(
    client: Synod,
    private readonly held: { size: number },
  ) {
    this.client = client.withOptions({ patienceMs: 0 }).endingWith(this.ending.signal);
  }

  /** Returns the number that claims send as `process`. It ends no lease if the node cannot watch this worker. */
  async begin(): Promise<number> {
    const process = 1 + Math.floor(Math.random() * 2 ** 52);
    try {
      if (await this.client.isDirect()) {
        await this.client.queue.attend(process);
        return (this.process = process);
      }
    } catch {
      // Its leases then end by their time.
    }
    // An older node would refuse the record of a step after it has run.
    const me = await this.client.space.me().catch(() => undefined);
    if (me && !me.spaceId)
      throw new SetupError("the node is older than this SDK; upgrade the node first, or use the SDK of its release");
    return process;
  }

  async attend(): Promise<void> {
    const { signal } = this.ending;
    if (this.isWaiting || !this.process) return;
    this.isWaiting = true;
    while (this.held.size && !signal.aborted)
      await Promise.allSettled([this.client.queue.attend(this.process, { waitMs: WAIT_MS }), sleep(PAUSE_MS, signal)]);
    this.isWaiting = false;
  }

  end(): void {
    this.ending.abort();
  }
}
