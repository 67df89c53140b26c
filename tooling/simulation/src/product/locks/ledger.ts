import type { KvCommand, KvResult } from '@smalti/collections';
import { leaseKey } from '@smalti/keyspace/internal';
import type { Entry } from '../observed-machine.ts';
import type { World } from '../world.ts';

/** A permit as recorded in the log. */
export interface Grant {
  readonly lock: string;
  readonly token: number;
  readonly note: string;
  /** The end of the lease in group time. */
  until: number;
}

export interface LedgerListener {
  granted(grant: Grant): void;
  ended(grant: Grant, how: 'released' | 'expired'): void;
}

/**
 * Derives the holders of some locks from the log. It checks three rules. No lock has more holders than
 * permits at any group time. Fencing tokens increase. A transaction with a token is applied if and only if
 * the token belongs to a current holder.
 */
export class LockLedger {
  readonly #world: World;
  readonly #lockNames: readonly string[];
  readonly #listener: LedgerListener;
  /** Keyed by the holder's id. */
  readonly #grants = new Map<string, Grant>();
  #lastToken = 0;

  constructor(world: World, locks: readonly string[], listener: LedgerListener) {
    this.#world = world;
    this.#lockNames = locks;
    this.#listener = listener;
  }

  holdersOf(lock: string): number {
    return [...this.#grants.values()].filter((grant) => grant.lock === lock).length;
  }

  observe({ command, result, time, jumpMs = 0 }: Entry): void {
    for (const grant of this.#grants.values()) grant.until += jumpMs;
    for (const [holder, { until }] of this.#grants) if (until <= time) this.#endGrant(holder, 'expired');
    if (command === undefined || result === undefined) return;
    if (command.op === 'acquire' || command.op === 'lock') this.#onAcquire(command, result, time);
    else if (command.op === 'release' || command.op === 'abandon') this.#endGrant(command.holder, 'released');
    else if (command.op === 'transaction') this.#checkFencedWrite(command, result);
  }

  #endGrant(holder: string, how: 'released' | 'expired'): void {
    const grant = this.#grants.get(holder);
    this.#grants.delete(holder);
    if (grant !== undefined) this.#listener.ended(grant, how);
  }

  #onAcquire(command: Extract<KvCommand, { op: 'acquire' | 'lock' }>, result: KvResult, time: number): void {
    if (result.kind !== 'integer' || !this.#lockNames.includes(command.name)) return;
    const { name: lock, holder, permits, ttl, note } = command;
    const [token, until] = [Number(result.value), time + Number(ttl)];
    const known = this.#grants.get(holder);
    if (known !== undefined) {
      if (known.token !== token)
        this.#world.fail('fencing-tokens-increase', `a renewal of ${lock} changed the fencing token`);
      known.until = until;
      return;
    }
    if (command.op === 'acquire' && command.when === 'held')
      this.#world.fail('one-lock-holder', `a renewal revived a lease on ${lock} that had ended`);
    if (token <= this.#lastToken)
      this.#world.fail('fencing-tokens-increase', `fencing token ${token} came after ${this.#lastToken}`);
    this.#lastToken = Math.max(this.#lastToken, token);
    const grant = { lock, token, note, until };
    this.#grants.set(holder, grant);
    const holders = this.holdersOf(lock);
    if (holders > permits) this.#world.fail('one-lock-holder', `the log has ${holders} holders of ${lock}`);
    this.#listener.granted(grant);
  }

  #checkFencedWrite({ conditions }: Extract<KvCommand, { op: 'transaction' }>, result: KvResult): void {
    for (const condition of conditions) {
      if (!('token' in condition) || !this.#lockNames.some((name) => leaseKey(name) === condition.key))
        continue;
      const isHolder = this.#grants.get(condition.member)?.token === condition.token;
      if (isHolder !== (result.kind === 'results'))
        this.#world.fail(
          'one-lock-holder',
          `a transaction of ${isHolder ? 'the' : 'a former'} holder returned ${result.kind}`,
        );
    }
  }
}
