import type { Timer } from '@smalti/core';
import type { FirstWaiter, KvQuery, KvResult } from '@smalti/keyspace/internal/wire';
import type { Observer, ObserverDeps } from './observer.ts';

type TurnQuery = Extract<KvQuery, { readonly op: 'lockturn' }>;

/** If a free permit stays reserved for one process for this long, the next waiters are called too. */
const FIRST_BACKUPS_AFTER_MS = 50;
/**
 * If none of the called waiters sends a request for this long, more are called. A live waiter sends one 250
 * ms after it has seen that a free permit is reserved for another process.
 */
const MORE_BACKUPS_AFTER_MS = 400;
const FIRST_BACKUP_COUNT = 2;
const BACKUP_GROWTH = 4;

const FULL: KvResult = Object.freeze({ kind: 'value', value: 'full' });

interface Waiter {
  readonly process: string | null;
  /** The group time of the arrival; infinity if it is unknown. */
  readonly since: number;
  readonly permits: number;
  readonly wake: () => void;
}

/**
 * The waiters that observe one lock through this node. Only the *called* ones see the lock's state, so a
 * handover wakes a fixed number of them. Those are the waiters that can get a free permit, and, if the permit
 * stays free, some *backups*, whose requests evict a process that does not claim it.
 *
 * The line only decides who is woken. The command `lock` decides who gets a permit.
 */
export class LockLine {
  readonly #deps: ObserverDeps;
  readonly #name: string;
  /** The waiters should agree on the number of permits. If they do not, the largest counts. */
  #permits = 0;
  /** Sorted by `since`. */
  readonly #waiters: Waiter[] = [];
  readonly #byProcess = new Map<string | null, Set<Waiter>>();
  #called = new Set<Waiter>();
  #first: FirstWaiter | 'full' | null = 'full';
  #backupCount = 0;
  /** Runs while a free permit is reserved for the same process. */
  #timer: Timer | null = null;
  /**
   * True if a called waiter has left since the last change, which a waiter does in order to send a request.
   */
  #expectsRequest = false;

  constructor(deps: ObserverDeps, name: string) {
    this.#deps = deps;
    this.#name = name;
  }

  join({ process, since, permits }: TurnQuery, wake: () => void): Observer {
    const waiter = { process, since: since ?? Number.POSITIVE_INFINITY, permits, wake };
    const before = this.#waiters.findLastIndex((each) => each.since <= waiter.since);
    this.#waiters.splice(before + 1, 0, waiter);
    this.#byProcess.set(process, (this.#byProcess.get(process) ?? new Set<Waiter>()).add(waiter));
    if (permits > this.#permits) this.#countPermits();
    this.#call();
    return {
      placeholder: () => (this.#called.has(waiter) ? null : FULL),
      close: () => this.#leave(waiter),
    };
  }

  /** Must be called after each change of the lock's holders or waiters. */
  changed(): void {
    // The expected request starts the eviction of the first process, so no further backups are needed yet.
    if (this.#expectsRequest) this.#stopTimer();
    this.#expectsRequest = false;
    this.#readFirst();
    for (const { wake } of this.#called) wake();
    this.#call();
  }

  close(): void {
    this.#stopTimer();
  }

  #countPermits(): void {
    this.#permits = this.#waiters.reduce((max, { permits }) => Math.max(max, permits), 0);
    this.#readFirst();
  }

  #readFirst(): void {
    const before = this.#first;
    this.#first = this.#deps.machine.firstWaiter(this.#name, this.#permits);
    if (processOf(this.#first) === processOf(before)) return;
    this.#backupCount = 0;
    this.#stopTimer();
  }

  #leave(waiter: Waiter): void {
    this.#waiters.splice(this.#waiters.indexOf(waiter), 1);
    const ofProcess = this.#byProcess.get(waiter.process);
    if (ofProcess?.delete(waiter) && ofProcess.size === 0) this.#byProcess.delete(waiter.process);
    if (this.#called.delete(waiter) && this.#backupCount > 0) this.#expectsRequest = true;
    if (!this.#waiters.some(({ permits }) => permits === this.#permits)) this.#countPermits();
    this.#call();
  }

  #call(): void {
    const [first, before] = [this.#first, this.#called];
    if (processOf(first) !== null) this.#startTimer();
    this.#called = first === 'full' ? new Set() : this.#select(first);
    for (const waiter of before) if (!this.#called.has(waiter)) waiter.wake();
    for (const waiter of this.#called) if (!before.has(waiter)) waiter.wake();
  }

  #select(first: FirstWaiter | null): Set<Waiter> {
    if (first === null) return new Set(this.#waiters);
    const called = new Set(this.#byProcess.get(first.process));
    let backupsLeft = this.#backupCount;
    for (const waiter of this.#waiters) {
      // An earlier arrival has lost its registration, and regains its rank with its next request.
      if (waiter.since >= first.since && !called.has(waiter) && backupsLeft-- === 0) break;
      called.add(waiter);
    }
    return called;
  }

  #startTimer(): void {
    if (this.#backupCount >= this.#waiters.length) return;
    const delayMs = this.#backupCount === 0 ? FIRST_BACKUPS_AFTER_MS : MORE_BACKUPS_AFTER_MS;
    this.#timer ??= this.#deps.clock.setTimer(delayMs, () => {
      this.#timer = null;
      this.#backupCount = /* mark: lock-backups */ Math.max(
        FIRST_BACKUP_COUNT,
        BACKUP_GROWTH * this.#backupCount,
      );
      this.#call();
    });
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}

function processOf(first: FirstWaiter | 'full' | null): string | null {
  return first === 'full' ? null : (first?.process ?? null);
}
