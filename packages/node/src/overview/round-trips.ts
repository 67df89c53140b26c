import type { PeerId } from '@smalti/core';
import type { KvGroup } from '../service/index.ts';

/** What a node asks another for when it wants to know how far away that is. */
export const PING = 'smalti ping';

const EVERY_MS = 900;
const TIMEOUT_MS = 1_000;
const QUESTION = Buffer.from(PING);

/** How long a message to each other node and its answer take. Measured as long as somebody wants to know, once a second. */
export class RoundTrips {
  readonly #group: Pick<KvGroup, 'questions' | 'status'>;
  readonly #now: () => number;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #found: Readonly<Record<string, number>> = {};

  constructor(group: Pick<KvGroup, 'questions' | 'status'>, now: () => number = () => performance.now()) {
    this.#group = group;
    this.#now = now;
  }

  /** What was measured last, in milliseconds by node; measures anew, if it is time to. */
  look(): Readonly<Record<string, number>> {
    if (this.#now() - this.#measuredAt >= EVERY_MS) void this.measure();
    return this.#found;
  }

  async measure(): Promise<void> {
    this.#measuredAt = this.#now();
    const { bonds } = this.#group.status();
    const took = await Promise.all(bonds.map(async ({ id }) => [id, await this.#ask(id)] as const));
    this.#found = Object.fromEntries(took.filter(([, ms]) => ms !== null)) as Record<string, number>;
  }

  async #ask(peer: PeerId): Promise<number | null> {
    const asked = this.#now();
    const answer = await this.#group.questions.ask(peer, QUESTION, TIMEOUT_MS);
    return answer === null ? null : Math.round((this.#now() - asked) * 1_000) / 1_000;
  }
}
