import type { Clock, Timer } from '../../../ports/clock.ts';
import type { Random } from '../../../ports/random.ts';
import type { MemberKey } from '../../../vocabulary/ids.ts';
import { backoffMs, withJitter } from '../../delays.ts';
import type { BondLimits } from './limits.ts';

/**
 * The redial interval for an address that leads to this node itself or to an already bonded peer. The address
 * may be reassigned later.
 */
const RECHECK_ADDRESS_MS = 30_000;

/** The dependencies of a {@link Dial}. */
export interface DialDeps {
  readonly address: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: BondLimits;
  /** Starts a handshake. Its result is reported later, by exactly one call to a method of `dial`. */
  attempt(dial: Dial): void;
  /** Called when a bond exists with the node at the dialled address. */
  reached(): void;
}

/** Keeps one group connected to one address, redialling with exponential backoff. */
export class Dial {
  readonly address: string;
  readonly #deps: DialDeps;
  #timer: Timer | null = null;
  #failures = 0;
  #bondedAt = 0;
  #stopped = false;
  /** The peer whose bond makes redialling unnecessary, or null. */
  #bondedPeer: MemberKey | null = null;
  #isOwnAddress = false;

  constructor(deps: DialDeps) {
    this.address = deps.address;
    this.#deps = deps;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  /** The bonded peer at this address, `self` if the address leads to this node, or null. */
  get node(): MemberKey | 'self' | null {
    return this.#isOwnAddress ? 'self' : this.#bondedPeer;
  }

  start(): void {
    if (!this.#stopped) this.#deps.attempt(this);
  }

  /** Schedules a retry after a failed attempt. */
  failed(): void {
    this.#isOwnAddress = false;
    this.#bondedPeer = null;
    const { limits, random } = this.#deps;
    const longest = backoffMs(limits.redialMinMs, this.#failures++, limits.redialMaxMs);
    this.#scheduleRedial(withJitter(longest, random));
  }

  /**
   * Pauses dialling, because there is a bond with the node at this address, made by this dial or otherwise.
   */
  rests(key: MemberKey): void {
    this.#isOwnAddress = false;
    this.#bondedPeer = key;
    this.#deps.reached();
    this.#bondedAt = this.#deps.clock.now();
  }

  /**
   * Called when the node at this address claims to be a peer that is bonded through another address. The
   * claim is not authenticated, so the address is dialled again later.
   */
  restsElsewhere(key: MemberKey): void {
    this.rests(key);
    this.#scheduleRedial(RECHECK_ADDRESS_MS);
  }

  /** Called when the address leads to this node itself. */
  reachedOneself(): void {
    this.#isOwnAddress = true;
    this.#bondedPeer = null;
    this.#scheduleRedial(RECHECK_ADDRESS_MS);
  }

  /** Called when a bond has ended. Resumes dialling if that bond was the reason why this dial was paused. */
  bondEnded(key: MemberKey): void {
    if (this.#bondedPeer !== key || this.#stopped) return;
    // Only a bond that has stayed up for a while resets the backoff. A flapping peer must not be redialled at
    // full speed.
    const { clock, limits } = this.#deps;
    if (clock.now() - this.#bondedAt >= limits.redialMaxMs) this.#failures = 0;
    this.failed();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #scheduleRedial(delayMs: number): void {
    if (this.#stopped) return;
    this.#timer?.cancel();
    this.#timer = this.#deps.clock.setTimer(delayMs, () => {
      this.#timer = null;
      this.start();
    });
  }
}
