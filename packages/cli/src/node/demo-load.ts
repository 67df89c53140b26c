import { randomBytes } from 'node:crypto';
import type { KvCommand, KvPlainCommand } from '@smalti/keyspace';
import { guardedHandle, type KvService } from '@smalti/node/internal';

/** The interval between batches of writes, and the size of a batch. */
const BATCH_INTERVAL_MS = 20;
const BATCH_SIZE = 12;
/** The maximum number of writes in flight. */
const MAX_IN_FLIGHT = 240;
const SESSION_COUNT = 4_000;
const USER_COUNT = 200;
/** Every key expires this long after its last write. */
const KEY_TTL_MS = 600_000;
const NO_CONDITIONS = { nx: false, xx: false, gt: false, lt: false };
const PADDING = 'smalti '.repeat(1_000);

/**
 * Generates the demo's load, modelled on a small shop: a few hundred commands and 3 MB per second, with 30 MB
 * stored at a time.
 */
export class DemoLoad {
  readonly #service: KvService;
  /** The prefix is random, so it cannot collide with a user's keys. */
  readonly #prefix = `smalti-demo:${randomBytes(6).toString('hex')}:`;
  #timer: NodeJS.Timeout | null = null;
  #inFlightCount = 0;
  #sentCount = 0;

  constructor(service: KvService) {
    this.#service = service;
  }

  write(isWanted: boolean): void {
    if (isWanted === (this.#timer !== null)) return;
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = isWanted ? setInterval(() => this.#send(), BATCH_INTERVAL_MS).unref() : null;
  }

  #send(): void {
    const { group } = this.#service;
    if (group === null) return;
    const handle = guardedHandle(group, this.#service.gateway);
    for (let left = BATCH_SIZE; left > 0 && this.#inFlightCount < MAX_IN_FLIGHT; left--) {
      this.#inFlightCount++;
      handle.submit(createCommand(this.#prefix, this.#sentCount++), () => {
        this.#inFlightCount--;
      });
    }
  }
}

function createCommand(prefix: string, number: number): KvCommand {
  const user = `user:${(number * 7) % USER_COUNT}`;
  switch (number % 12) {
    case 0:
      return withExpiry({ op: 'hincrby', key: prefix + user, field: 'visits', delta: 1 });
    case 1:
      return withExpiry({
        op: 'zincrby',
        key: `${prefix}most visits`,
        when: NO_CONDITIONS,
        delta: 1,
        member: user,
      });
    case 2:
      return withExpiry({ op: 'incrby', key: `${prefix}orders`, delta: 1 });
    default: {
      const value = JSON.stringify({
        user,
        order: number,
        basket: [number % 97, number % 31],
        note: PADDING,
      });
      const key = `${prefix}session:${number % SESSION_COUNT}`;
      return { op: 'set', key, value, when: 'always', expiry: KEY_TTL_MS, get: false };
    }
  }
}

function withExpiry(write: KvPlainCommand & { readonly key: string }): KvCommand {
  const expire = { op: 'expire', key: write.key, when: 'always', in: KEY_TTL_MS } as const;
  return { op: 'transaction', conditions: [], steps: [write, expire] };
}
