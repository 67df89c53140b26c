import type { Timer } from '@smalti/core';
import {
  type KvCommand,
  type KvResult,
  LAST_HOLDERS_KEY,
  latin1Of,
  leaseKey,
  waiterRefreshMs,
} from '@smalti/keyspace/internal/wire';
import type { Backend } from '../backend/state-view.ts';
import type { Call } from '../calls/call-options.ts';
import { subjectGuard, throwIfError } from '../calls/results.ts';
import type { LockTerms } from './lock-options.ts';

/** A granted lock. */
export interface Permit {
  readonly token: number;
  /** The holder can rely on the lease until this time on the monotonic clock of this process. */
  readonly until: number;
}

/**
 * Why no other holder can have had a permit that this process has given up: its `lease` still runs in the
 * group, or it is the lock's `last-holder`.
 */
export type Proof = 'lease' | 'last-holder' | 'none';

/** The answer to a request that was not granted. */
export interface Refusal {
  /** Ask again after this many milliseconds at the latest. */
  readonly retryMs: number;
  /** The group time of the answer, if the answer includes a time. */
  readonly time: number | null;
}

const ASK_AGAIN: Refusal = { retryMs: 0, time: null };

/** The caller's position among the waiters of all processes: see the `lock` operation. */
export interface WaiterRank {
  readonly process: string | null;
  readonly since: number | null;
  readonly next: number | null;
}

export const NOT_WAITING: WaiterRank = { process: null, since: null, next: null };

/**
 * The fraction of a lease's TTL that its holder relies on. The rest is a safety margin: group time follows
 * the wall clocks of a majority, which may run faster than the local clock.
 */
export const SAFE_TTL_SHARE = 0.9;
/**
 * A lease is renewed when the time left until its safety margin begins falls to this fraction of the TTL. At
 * that point a third of the TTL has passed.
 */
export const RENEW_SHARE = SAFE_TTL_SHARE - 1 / 3;
const ID_BYTES = 16;

/** Returns a random id for a holder or a process. */
export function randomId(client: Backend): string {
  return latin1Of(client.random.bytes(ID_BYTES), 0);
}

/** Sends the commands of one holder, or would-be holder, of a lock. */
export class Claim {
  readonly client: Backend;
  readonly terms: LockTerms;
  readonly holder: string;
  readonly #checkSubject: () => void;
  #mayHold = false;

  constructor(client: Backend, terms: LockTerms) {
    this.client = client;
    this.terms = terms;
    this.#checkSubject = subjectGuard(client);
    this.holder = randomId(client);
  }

  /** True if the group may have granted the lock to this holder; false if it certainly has not. */
  get mayHold(): boolean {
    return this.#mayHold;
  }

  /** Asks for a permit. A holder that asks again keeps its permit and its token. */
  async ask(rank: WaiterRank, call: Call): Promise<Permit | Refusal> {
    const { name, ttlMs: ttl, permits, note } = this.terms;
    const { clock } = this.client;
    // A grant can wait behind other replies for longer than its lease. Without a grant, a renewal does
    // nothing.
    const renewLater = (): Timer =>
      clock.setTimer(ttl / 3, () => {
        timer = renewLater();
        this.client.execute(this.#renewal, { timeoutMs: ttl }).catch(() => {});
      });
    let timer = renewLater();
    const { result, until } = await this.#send(
      { op: 'lock', name, holder: this.holder, ttl, permits, note, ...rank },
      call,
    ).finally(() => timer.cancel());
    // The end of a holder's lease needs no request, because it wakes the first waiter as a release does.
    if (result.kind === 'expiry') return { retryMs: waiterRefreshMs(ttl), time: result.time };
    if (result.kind !== 'integer') return ASK_AGAIN;
    // A request that had to wait, for a leader or behind a burst of writes, has used up much of its lease.
    // Renew the lease first, so that the work does not begin with only the remainder.
    const safeUntil = until - clock.now() < RENEW_SHARE * ttl ? await this.renew(call) : until;
    // The answer can arrive after the lease has ended, if this process was paused.
    if (safeUntil === null || clock.now() >= safeUntil) return ASK_AGAIN;
    return { token: Number(result.value), until: safeUntil };
  }

  /** Returns the new end of the lease, or null if the lock is not held any more. */
  async renew(call: Call): Promise<number | null> {
    const { result, until } = await this.#send(this.#renewal, call);
    return result.kind === 'integer' ? until : null;
  }

  /** The group keeps the note of the grant, so a renewal needs none. */
  get #renewal(): KvCommand {
    const { name, ttlMs: ttl, permits } = this.terms;
    return { op: 'acquire', name, holder: this.holder, ttl, permits, note: '', when: 'held' };
  }

  /**
   * Releases the permit that this holder may have. It never rejects: if the command fails, the lease expires
   * by itself.
   *
   * @returns true if the group has answered that this holder had no permit.
   */
  async release(call: Call = {}): Promise<boolean> {
    if (!this.#mayHold) return false;
    return await this.client
      .execute({ op: 'release', name: this.terms.name, holder: this.holder }, call)
      .then(
        ({ result }) => result.kind === 'integer' && result.value === 0,
        () => false,
      );
  }

  /**
   * Asks the group whether anyone else has had the permit with this token. The questions go through the log,
   * behind the writes that the holder has not awaited. It never rejects.
   *
   * @param cluster the cluster that has granted the permit. A restored one may have forgotten later grants.
   */
  async proveAlone(token: number, cluster: string | null, call: Call): Promise<Proof> {
    const { client, terms } = this;
    const holds = (key: string, member: string): Promise<boolean> =>
      client.execute({ op: 'transaction', conditions: [{ key, member, token }], steps: [] }, call).then(
        ({ result }) => result.kind === 'results',
        () => false,
      );
    const [hasLease, isLast] = await Promise.all([
      holds(leaseKey(terms.name), this.holder),
      holds(LAST_HOLDERS_KEY, terms.name),
    ]);
    if (cluster === null || cluster !== client.cluster?.()) return 'none';
    return hasLease ? 'lease' : isLast ? 'last-holder' : 'none';
  }

  async #send(
    command: KvCommand,
    call: Call,
  ): Promise<{ readonly result: KvResult; readonly until: number }> {
    // Count the lease from before the command is sent, so that the lease expires in this process before it
    // expires in the group.
    const until = this.client.clock.now() + SAFE_TTL_SHARE * this.terms.ttlMs;
    this.#checkSubject();
    this.#mayHold = true;
    const { result } = await this.client.execute(command, call);
    this.#mayHold = result.kind === 'integer';
    this.#checkSubject();
    return { result: throwIfError(result, this.terms.where), until };
  }
}
