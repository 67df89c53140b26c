// This file implements the option `rateLimit` of an action. Each claim takes a numbered *slot*, and may do so
// only if the attempt of the slot `limit` places earlier started a whole window ago.
//
// An attempt starts only after its claim has committed, which can take any time. So a slot records a
// *deadline*, after which its attempt may not start. The node that has started an attempt knows the real
// time, and any other leader assumes the deadline.
import type { Rate } from '@smalti/collections/internal';
import type { Clock } from '@smalti/core';
import type { TaskRunnerHost } from '@smalti/core-internal';
import { type HandlerScope, MapWriter } from '../maps/machine-map.ts';

/** Has the deadline of each recent slot, under the action's name, a zero byte and the slot's number. */
export const STARTS_MAP = '@starts';
export const SLOT_KEY_PATTERN = /^[^\0]+\0[0-9a-f]{14}$/;
/** A claim gives its attempt at least this long to start. More time delays the next leader's first starts. */
const MIN_START_GRACE_MS = 1000;
const MAX_START_GRACE_MS = 60_000;
const NUMBER_DIGITS = 14;
/** A claim adds one slot, and deletes at most this many, so that its writes have a bounded size. */
const MAX_DELETED_SLOTS = 2;

export interface Slot {
  readonly number: number;
  /** A group time. */
  readonly deadline: number;
}

/** Keeps the starts of one action within its rate. A replica has one for each such action, for all terms. */
export class RateLimiter {
  readonly #prefix: string;
  readonly #rate: Rate;
  /** The group times at which this node has started the attempts of its recent slots, by their numbers. */
  readonly #startTimes = new Map<number, number>();

  constructor(action: string, rate: Rate) {
    this.#prefix = `${action}\0`;
    this.#rate = rate;
  }

  /**
   * Returns the group time from which a claim succeeds, or infinity if that depends on an unlogged claim.
   * @param earlierClaims the number of claims that will be logged before it.
   */
  opensAt(scope: HandlerScope, earlierClaims: number): number {
    const { limit, windowMs } = this.#rate;
    if (earlierClaims >= limit) return Number.POSITIVE_INFINITY;
    const slots = new MapWriter(scope, STARTS_MAP);
    const number = this.#lastNumber(slots) + 1 + earlierClaims - limit;
    const deadline = number < 1 ? undefined : (slots.get(this.#keyOf(number)) as number | undefined);
    if (deadline === undefined) return 0;
    return (this.#startTimes.get(number) ?? /* mark: inherited-deadline */ deadline) + windowMs;
  }

  /** Takes the next slot, as a part of `@claim`. Returns null if the rate allows none at this group time. */
  take(scope: HandlerScope, time: number, graceMs: number): Slot | null {
    if (time < this.opensAt(scope, 0)) return null;
    const { limit, windowMs } = this.#rate;
    const slots = new MapWriter(scope, STARTS_MAP);
    const slot = { number: this.#lastNumber(slots) + 1, deadline: Math.ceil(time + graceMs) };
    for (const [key, deadline] of [...slots.scan({ prefix: this.#prefix, limit: MAX_DELETED_SLOTS })])
      if (this.#numberOf(key) <= slot.number - limit || (deadline as number) + windowMs <= time)
        slots.delete(key);
    slots.set(this.#keyOf(slot.number), slot.deadline);
    return slot;
  }

  /** Records that the attempt of a committed slot has just started. */
  onStarted({ number }: Slot, time: number): void {
    const { limit, windowMs } = this.#rate;
    for (const [earlier, startedAt] of this.#startTimes) {
      if (earlier > number - limit && startedAt + windowMs + MAX_START_GRACE_MS > time) break;
      this.#startTimes.delete(earlier);
    }
    this.#startTimes.set(number, Math.ceil(time));
  }

  /** Frees a committed slot whose attempt will never start. */
  onUnused(slot: Slot, time: number): void {
    this.onStarted(slot, time - this.#rate.windowMs);
  }

  #lastNumber(slots: MapWriter): number {
    const [key] = slots.keys({ prefix: this.#prefix, reverse: true });
    return key === undefined ? 0 : this.#numberOf(key);
  }

  #keyOf(number: number): string {
    return this.#prefix + number.toString(16).padStart(NUMBER_DIGITS, '0');
  }

  #numberOf(key: string): number {
    return Number.parseInt(key.slice(this.#prefix.length), 16);
  }
}

/** The attempt of a committed slot starts with this permit. */
export interface StartPermit {
  /** Returns true if the attempt may not start. Otherwise it must start in the same turn. */
  isExpired(): boolean;
  /** Must be called right after the start, or once it is certain that there will be none. */
  end(hasStarted: boolean): void;
}

/** Sends the claims of one action with a rate, for one term of this node's leadership. */
export class RatePacer {
  readonly #limiter: RateLimiter;
  readonly #leadership: Pick<TaskRunnerHost, 'time'>;
  readonly #clock: Pick<Clock, 'wallNow'>;
  #claimsInFlight = 0;
  /** It follows the time that claims take, so that slow commits do not keep all attempts from starting. */
  #graceMs = MIN_START_GRACE_MS;

  constructor(limiter: RateLimiter, leadership: Pick<TaskRunnerHost, 'time'>, clock: Pick<Clock, 'wallNow'>) {
    this.#limiter = limiter;
    this.#leadership = leadership;
    this.#clock = clock;
  }

  /** Works like {@link RateLimiter.opensAt}, and counts the claims in flight too. */
  opensAt(scope: HandlerScope, earlierClaims: number): number {
    return this.#limiter.opensAt(scope, this.#claimsInFlight + earlierClaims);
  }

  /** @param send logs a claim, and resolves with its slot or with false. */
  async claim(send: (graceMs: number) => Promise<unknown>): Promise<StartPermit | false> {
    const [graceMs, sentAt] = [this.#graceMs, this.#clock.wallNow()];
    this.#claimsInFlight += 1;
    const slot = (await send(graceMs).finally(() => {
      this.#claimsInFlight -= 1;
    })) as Slot | false;
    if (slot === false) return false;
    // Only the wall clock shows that the host was suspended.
    const delayMs = (): number =>
      Math.max(this.#leadership.time() - slot.deadline + graceMs, this.#clock.wallNow() - sentAt);
    return {
      isExpired: () => /* mark: start-deadline */ delayMs() > graceMs,
      end: (hasStarted) => {
        const wantedMs = Math.min(2 * delayMs(), 2 * graceMs, MAX_START_GRACE_MS);
        this.#graceMs = Math.ceil(Math.max(wantedMs, MIN_START_GRACE_MS));
        if (hasStarted) this.#limiter.onStarted(slot, this.#leadership.time());
        else this.#limiter.onUnused(slot, this.#leadership.time());
      },
    };
  }
}

/** Returns a limiter for each action that has a rate. */
export function createRateLimiters(
  actions: ReadonlyMap<string, { readonly rateLimit: Rate | null }>,
): ReadonlyMap<string, RateLimiter> {
  const limiters = new Map<string, RateLimiter>();
  for (const [name, { rateLimit }] of actions)
    if (rateLimit !== null) limiters.set(name, new RateLimiter(name, rateLimit));
  return limiters;
}
