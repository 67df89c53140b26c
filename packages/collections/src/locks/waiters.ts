import { waiterRefreshMs } from '@smalti/keyspace/internal/wire';
import { viewOf } from '../backend/local-view.ts';
import type { Backend } from '../backend/state-view.ts';
import { textIn } from '../calls/results.ts';
import { abortEvent, type Deadline } from '../waiting/deadline.ts';
import { type Place, WaitQueues } from '../waiting/wait-queues.ts';
import { type Claim, NOT_WAITING, type Permit, randomId } from './claim.ts';

/**
 * If a free permit is reserved for another process for this long, a waiter sends a request anyway. That
 * request starts evicting the other process from the wait queue, since that process is not claiming its
 * permit.
 */
const ASK_ANYWAY_AFTER_MS = 250;

interface Waiter {
  /** When the waiter arrived, on the local clock. */
  readonly arrivedAt: number;
  /** When the waiter arrived, in group time; null until that time is known. */
  since: number | null;
}

/** What the group knows about the waiters of this process for one lock. */
interface Registration {
  /** False while it is certain that this process is not registered. */
  mayExist: boolean;
  /** The registered arrival time, and the local time at which the registration must be refreshed. */
  known: { readonly since: number; readonly refreshAt: number } | null;
}

/**
 * Waits for locks in order of arrival. The waiters of this process queue locally and remember when they
 * arrived. Only the first local waiter sends commands, and the group compares that waiter's arrival time with
 * those of the other processes.
 */
export class Waiters {
  readonly #client: Backend;
  readonly #trackCommand: (command: Promise<unknown>) => void;
  readonly #waitQueues = new WaitQueues<Waiter, Registration>(() => ({ mayExist: false, known: null }));
  #cachedProcessId: string | null = null;

  /**
   * @param track receives the commands that are sent without being awaited. The promises of those commands
   * never reject.
   */
  constructor(client: Backend, track: (command: Promise<unknown>) => void = () => {}) {
    this.#client = client;
    this.#trackCommand = track;
  }

  /** Returns true if a caller in this process waits for the lock. */
  has(name: string): boolean {
    return this.#waitQueues.has(name);
  }

  /**
   * Resolves when the claim has a permit. If the call fails, any permit that may have been granted is
   * released.
   */
  async acquire(claim: Claim, deadline: Deadline): Promise<Permit> {
    const { name, permits } = claim.terms;
    const waiter: Waiter = { arrivedAt: this.#client.clock.now(), since: null };
    this.#arrivalTime(waiter);
    const place = this.#waitQueues.join(name, waiter);
    let isGranted = false;
    try {
      // The callers of a semaphore need not wait for each other's round trips while permits may be free.
      const mayAskNow = !place.isFirst() && place.queue.size <= permits && place.queue.shared.known === null;
      const early = mayAskNow ? await claim.ask(NOT_WAITING, deadline.call) : null;
      const permit =
        early !== null && 'token' in early ? early : await this.#askInTurn(claim, waiter, place, deadline);
      isGranted = true;
      return permit;
    } finally {
      this.#leave(claim, place, isGranted);
    }
  }

  async #askInTurn(
    claim: Claim,
    waiter: Waiter,
    place: Place<Waiter, Registration>,
    deadline: Deadline,
  ): Promise<Permit> {
    const { clock } = this.#client;
    const registration = place.queue.shared;
    if (!place.isFirst()) await place.untilFirst(deadline);
    let askAt = registration.known?.since === waiter.since ? registration.known.refreshAt : 0;
    for (;;) {
      if (askAt > clock.now()) await this.#untilTurn(claim, waiter, askAt, deadline);
      const behind = place.next();
      const [since, next] = [
        this.#arrivalTime(waiter),
        behind === undefined ? null : this.#arrivalTime(behind),
      ];
      registration.mayExist = true;
      const answer = await claim.ask({ process: this.#processId, since, next }, deadline.call);
      const refreshAt = clock.now() + waiterRefreshMs(claim.terms.ttlMs);
      if ('token' in answer) {
        registration.mayExist = next !== null;
        registration.known = next === null ? null : { since: next, refreshAt };
        return answer;
      }
      deadline.check();
      waiter.since ??= answer.time;
      registration.known = waiter.since === null ? null : { since: waiter.since, refreshAt };
      askAt = clock.now() + answer.retryMs;
    }
  }

  /**
   * Returns the group time of a waiter's arrival. A process that has just started does not know group time
   * yet, and computes the arrival time later.
   */
  #arrivalTime(waiter: Waiter): number | null {
    const time = waiter.since === null ? this.#client.time() : null;
    if (time !== null)
      waiter.since = Math.max(0, Math.floor(time - (this.#client.clock.now() - waiter.arrivedAt)));
    return waiter.since;
  }

  /** Waits until the state shows that the waiter would get a permit, or until it is time to ask anyway. */
  async #untilTurn({ terms }: Claim, { since }: Waiter, askAt: number, deadline: Deadline): Promise<void> {
    const { clock, ended } = this.#client;
    const { name, permits } = terms;
    const state = viewOf(this.#client).observe({
      op: 'lockturn',
      name,
      permits,
      process: this.#processId,
      since,
    });
    try {
      let nudgeAt = Number.POSITIVE_INFINITY;
      while (!ended.aborted) {
        const current = state.current();
        const turn = current && textIn(current);
        nudgeAt =
          turn === 'other' ? Math.min(nudgeAt, clock.now() + ASK_ANYWAY_AFTER_MS) : Number.POSITIVE_INFINITY;
        const waitMs = Math.min(askAt, nudgeAt) - clock.now();
        if (turn === 'mine' || waitMs <= 0) return;
        await deadline.wait(waitMs, abortEvent(ended), state.changed);
      }
    } finally {
      state.close();
    }
  }

  /**
   * Removes a waiter from the local queue. If this process's registration in the group's wait queue no longer
   * represents a waiter, the registration is removed too, because it would delay other processes.
   */
  #leave(claim: Claim, place: Place<Waiter, Registration>, isGranted: boolean): void {
    const { queue } = place;
    const isStale = isGranted ? queue.size === 1 : place.isFirst();
    place.leave();
    if (isStale && queue.shared.mayExist) {
      Object.assign(queue.shared, { mayExist: false, known: null });
      const command = {
        op: 'abandon',
        name: claim.terms.name,
        holder: isGranted ? '' : claim.holder,
        process: this.#processId,
      } as const;
      this.#trackCommand(this.#client.execute(command, {}).catch(() => {}));
    } else if (!isGranted && claim.mayHold) {
      this.#trackCommand(claim.release());
    }
  }

  get #processId(): string {
    this.#cachedProcessId ??= randomId(this.#client);
    return this.#cachedProcessId;
  }
}
