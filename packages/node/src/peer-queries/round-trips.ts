import type { PeerId } from '@smalti/core';
import { performance } from '@smalti/platform-node/internal';
import type { AnyGroup } from '../machine/node-machine.ts';

/** The request with which a node measures its round-trip time to a peer. */
export const PING = 'smalti ping';

const MEASURE_INTERVAL_MS = 900;
const TIMEOUT_MS = 1_000;
const REQUEST_BODY = Buffer.from(PING);

/**
 * The round-trip times to the other nodes. They are measured once a second, as long as a caller keeps reading
 * the measurements.
 */
export class RoundTrips {
  readonly #group: Pick<AnyGroup, 'questions' | 'status'>;
  readonly #now: () => number;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #latestMs: Readonly<Record<string, number>> = {};

  constructor(group: Pick<AnyGroup, 'questions' | 'status'>, now: () => number = () => performance.now()) {
    this.#group = group;
    this.#now = now;
  }

  /** Returns the last measurements in milliseconds by node, and starts a new round if one is due. */
  latest(): Readonly<Record<string, number>> {
    if (this.#now() - this.#measuredAt >= MEASURE_INTERVAL_MS) void this.measure();
    return this.#latestMs;
  }

  async measure(): Promise<void> {
    this.#measuredAt = this.#now();
    const { bonds } = this.#group.status();
    const took = await Promise.all(bonds.map(async ({ id }) => [id, await this.#ping(id)] as const));
    this.#latestMs = Object.fromEntries(took.filter(([, ms]) => ms !== null)) as Record<string, number>;
  }

  async #ping(peer: PeerId): Promise<number | null> {
    const asked = this.#now();
    const answer = await this.#group.questions.ask(peer, REQUEST_BODY, TIMEOUT_MS);
    return answer === null ? null : Math.round((this.#now() - asked) * 1_000) / 1_000;
  }
}
