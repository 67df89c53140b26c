import { randomBytes } from 'node:crypto';
import type { KvCommand, KvPlainCommand } from '@smalti/keyspace';
import { gatewayOf, guardedHandle, type KvService } from '@smalti/node/internal';

/** The interval between batches of writes, and the size of a batch. */
const BATCH_INTERVAL_MS = 20;
const AT_A_TIME = 12;
/** The maximum number of writes in flight. */
const MAX_IN_FLIGHT = 240;
const SESSIONS = 4_000;
const USERS = 200;
/** Every key expires this long after its last write. */
const KEPT_MS = 600_000;
const ALWAYS = { nx: false, xx: false, gt: false, lt: false };
const PADDING = 'smalti '.repeat(1_000);

/** Generates the demo's load, modelled on a small shop: a few hundred commands and 3 MB per second, with 30 MB stored at a time. */
export class DemoLoad {
  readonly #service: KvService;
  /** The prefix is random, so it cannot collide with a user's keys. */
  readonly #prefix = `smalti-demo:${randomBytes(6).toString('hex')}:`;
  #timer: NodeJS.Timeout | null = null;
  #open = 0;
  #sent = 0;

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
    const handle = guardedHandle(group, gatewayOf(this.#service));
    for (let left = AT_A_TIME; left > 0 && this.#open < MAX_IN_FLIGHT; left--) {
      this.#open++;
      handle.submit(orderOf(this.#prefix, this.#sent++), () => {
        this.#open--;
      });
    }
  }
}

function orderOf(prefix: string, number: number): KvCommand {
  const user = `user:${(number * 7) % USERS}`;
  switch (number % 12) {
    case 0:
      return expiring({ op: 'hincrby', key: prefix + user, field: 'visits', delta: 1 });
    case 1:
      return expiring({ op: 'zincrby', key: `${prefix}most visits`, when: ALWAYS, delta: 1, member: user });
    case 2:
      return expiring({ op: 'incrby', key: `${prefix}orders`, delta: 1 });
    default: {
      const value = JSON.stringify({
        user,
        order: number,
        basket: [number % 97, number % 31],
        note: PADDING,
      });
      const key = `${prefix}session:${number % SESSIONS}`;
      return { op: 'set', key, value, when: 'always', expiry: KEPT_MS, get: false };
    }
  }
}

function expiring(write: KvPlainCommand & { readonly key: string }): KvCommand {
  const expire = { op: 'expire', key: write.key, when: 'always', in: KEPT_MS } as const;
  return { op: 'transaction', conditions: [], steps: [write, expire] };
}
