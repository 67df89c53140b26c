import type { Refusal } from '../../../contracts/transport/transport.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Logger } from '../../../ports/logger.ts';
import type { AttachedGroup } from './attached-group.ts';

const MAX_BURST_WARNINGS = 32;
const WARNINGS_PER_SECOND = 8;
/**
 * A node with the wrong key retries for hours, so the same reason is logged as a warning only once in this
 * interval.
 */
const REPEAT_WARNING_MS = 60_000;
/**
 * A peer that cannot be reached is probably starting or restarting. The failure is logged as a warning only
 * after this time.
 */
const UNREACHABLE_GRACE_MS = 30_000;

/** The dials to one address that have failed in a row. */
interface FailedDials {
  readonly since: number;
  /** The last log line, with its level. */
  readonly line: string;
}

/** True if the peer is absent, rather than configured differently. */
function isAbsence({ code }: Refusal): boolean {
  return code === 'LINK_LOST' || code === 'DEPARTED';
}

/**
 * Logs refusals and reports them to the groups. Refusals of incoming connections are rate-limited, and the
 * excess is only counted, so that unknown clients cannot fill the disk with logs or memory with events.
 */
export class RefusalReporter {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #groups: Iterable<AttachedGroup>;
  #warningTokens = MAX_BURST_WARNINGS;
  #tokensRefilledAt: number;
  #suppressedCount = 0;
  readonly #failedDials = new Map<string, FailedDials>();
  readonly #optionalAddresses = new WeakMap<AttachedGroup, Set<string>>();
  /** When each reason for refusing an incoming connection was last logged as a warning. */
  readonly #warnedAt = new Map<string, number>();

  constructor(clock: Clock, logger: Logger, groups: Iterable<AttachedGroup>) {
    this.#clock = clock;
    this.#logger = logger;
    this.#groups = groups;
    this.#tokensRefilledAt = clock.now();
  }

  /**
   * Reports an incoming handshake that either side refused. If `group` is null, the target is unknown and all
   * groups are notified.
   */
  came(group: AttachedGroup | null, refusal: Refusal): void {
    const now = this.#clock.now();
    this.#warningTokens = Math.min(
      MAX_BURST_WARNINGS,
      this.#warningTokens + ((now - this.#tokensRefilledAt) / 1000) * WARNINGS_PER_SECOND,
    );
    this.#tokensRefilledAt = now;
    if (this.#warningTokens < 1) {
      this.#suppressedCount += 1;
      return;
    }
    this.#warningTokens -= 1;
    this.#log(refusal, now);
    for (const each of group ? [group] : this.#groups) each.line.refused(refusal);
  }

  #log(refusal: Refusal, now: number): void {
    if (isAbsence(refusal)) {
      this.#logger.debug('an incoming connection ended during its handshake', { ...refusal });
      return;
    }
    const reason = `${refusal.code} ${refusal.detail}`;
    if (now - (this.#warnedAt.get(reason) ?? Number.NEGATIVE_INFINITY) < REPEAT_WARNING_MS) {
      this.#logger.debug('refused an incoming connection again', { ...refusal });
      return;
    }
    const more = this.#suppressedCount > 0 ? { untold: this.#suppressedCount } : {};
    this.#suppressedCount = 0;
    this.#logger.warn('refused an incoming connection', { ...refusal, ...more });
    if (this.#warnedAt.size >= 1024) this.#warnedAt.clear();
    this.#warnedAt.set(reason, now);
  }

  /**
   * Sets whether the node at `address` is expected to be offline at times. If so, a failure to reach it is
   * never logged as a warning.
   */
  allowAbsence(group: AttachedGroup, address: string, isAllowed: boolean): void {
    const addresses = this.#optionalAddresses.get(group) ?? new Set<string>();
    if (isAllowed) addresses.add(address);
    else addresses.delete(address);
    this.#optionalAddresses.set(group, addresses);
  }

  /** Records that the peer at `address` has connected, so that its next absence gets a new grace period. */
  reached(group: AttachedGroup, address: string): void {
    this.#failedDials.delete(`${group.network} ${address}`);
  }

  /** Reports a failed dial. The redial backoff already limits the rate of these reports. */
  dialled(group: AttachedGroup, refusal: Refusal): void {
    const key = `${group.network} ${refusal.address}`;
    const now = this.#clock.now();
    const before = this.#failedDials.get(key);
    const since = before?.since ?? now;
    const isExcused =
      now < since + UNREACHABLE_GRACE_MS || this.#optionalAddresses.get(group)?.has(refusal.address);
    // A timeout also counts as absence. If the host or container at an address is gone, a dial times out
    // instead of being refused.
    const isAbsent = isAbsence(refusal) || refusal.code === 'HANDSHAKE_TIMEOUT';
    const level = isAbsent && isExcused ? 'info' : 'warn';
    const line = `${level} ${refusal.code} ${refusal.detail}`;
    // A node that is down is dialled for hours, so a repeated reason is logged once.
    if (before?.line === line) this.#logger.debug('still cannot connect to a peer', { ...refusal });
    else this.#logger[level]('cannot connect to a peer', { ...refusal });
    if (this.#failedDials.size >= 1024) this.#failedDials.clear();
    this.#failedDials.set(key, { since, line });
    group.line.refused(refusal);
  }
}
