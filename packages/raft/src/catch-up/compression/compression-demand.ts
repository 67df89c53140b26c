/*
 * A node that catches up asks its peers to compress their replies only while the network is the bottleneck,
 * because compression would slow down a fast link. This file makes that decision from the rate at which bytes
 * arrive.
 */

/**
 * The transfer begins with the first message of this size. Before it, a session waits for round trips, and
 * not for bandwidth.
 */
const MIN_FIRST_MESSAGE_BYTES = 32 * 1024;
/**
 * If that message is larger, the replies that are already requested would take a slow link too long without
 * compression.
 */
const MAX_FIRST_MESSAGE_BYTES = 160 * 1024;
/** The event loop may be idle for as long as the bytes take at 640 Mbit/s, plus a tolerance. */
const IDLE_ALLOWANCE = { bytesPerMs: 80_000, toleranceMs: 30 };
/**
 * A busy application leaves no idle time, so the bytes must also arrive at 160 Mbit/s. This tolerance covers
 * a cold start.
 */
const ELAPSED_ALLOWANCE = { bytesPerMs: 20_000, toleranceMs: 140 };
/**
 * Unused allowance is saved up to this limit, so that one pause of a provider does not count as a slow link.
 */
const MAX_CREDIT_MS = 500;
/** Compression ends when both allowances have this much credit. A rate limiter's burst earns less. */
const MIN_PLAIN_CREDIT_MS = 60;
/**
 * A busy receiver never gets compressed bytes fast enough to earn that credit, even on a fast link. So it
 * tries plain messages again after this many bytes, counted before compression. Each probe doubles the
 * interval.
 */
const FIRST_PROBE_BYTES = 128 * 1024 * 1024;

/** A token bucket of milliseconds, which arriving bytes fill and a clock drains. */
class TimeCredit {
  ms: number;
  readonly #bytesPerMs: number;
  readonly #readClock: () => number;
  #lastReading: number;

  constructor(allowance: typeof IDLE_ALLOWANCE, readClock: () => number) {
    this.ms = allowance.toleranceMs;
    this.#bytesPerMs = allowance.bytesPerMs;
    this.#readClock = readClock;
    this.#lastReading = readClock();
  }

  add(bytes: number): void {
    const reading = this.#readClock();
    this.ms = Math.min(MAX_CREDIT_MS, this.ms + bytes / this.#bytesPerMs - (reading - this.#lastReading));
    this.#lastReading = reading;
  }
}

/**
 * Decides whether one sync session asks its providers for compression, which it does while it has to wait for
 * data. A provider cannot decide that alone, because a busy receiver delays its receipts as a slow link does.
 * A receiver in turn cannot tell a slow link from a throttled provider, so the provider's `CompressionPolicy`
 * may still send plain messages.
 */
export class CompressionDemand {
  #isWanted = true;
  /**
   * One early pause of a provider would start compression until the next probe, which a small transfer never
   * reaches.
   */
  #mayIgnorePause = true;
  #probeCount = 0;
  #bytesSinceProbe = 0;
  readonly #now: () => number;
  readonly #idleMs: () => number;
  /** Null until the transfer begins. */
  #credits: readonly TimeCredit[] | null = null;

  /** @param idleMs returns the total time that the event loop has waited for events. */
  constructor(now: () => number, idleMs: () => number) {
    this.#now = now;
    this.#idleMs = idleMs;
  }

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** Records a message from any provider, with its size after and before decompression. */
  recordMessage(plainBytes: number, wireBytes: number): void {
    if (this.#credits === null) {
      if (plainBytes < MIN_FIRST_MESSAGE_BYTES) return;
      this.#resetCredits();
      if (plainBytes <= MAX_FIRST_MESSAGE_BYTES) this.#isWanted = false;
      else this.#demand();
      return;
    }
    if (this.#isWanted) this.#bytesSinceProbe += plainBytes;
    if (this.#bytesSinceProbe >= FIRST_PROBE_BYTES * 2 ** this.#probeCount) {
      this.#probeCount += 1;
      this.#bytesSinceProbe = 0;
      this.#isWanted = false;
    }
    // A probe begins after the compressed messages that were in flight.
    if (this.#probeCount > 0 && !this.#isWanted && wireBytes < plainBytes) this.#resetCredits();
    else this.#decide(this.#credits, wireBytes);
  }

  #resetCredits(): void {
    this.#credits = [
      new TimeCredit(IDLE_ALLOWANCE, this.#idleMs),
      new TimeCredit(ELAPSED_ALLOWANCE, this.#now),
    ];
  }

  #decide(credits: readonly TimeCredit[], wireBytes: number): void {
    const balances = credits.map(({ ms }) => ms);
    for (const credit of credits) credit.add(wireBytes);
    const creditMs = Math.min(...credits.map(({ ms }) => ms));
    if (creditMs < 0 && this.#mayIgnorePause) {
      this.#mayIgnorePause = false;
      for (const [i, credit] of credits.entries()) credit.ms = balances[i] as number;
    } else if (creditMs < 0) this.#demand();
    else if (creditMs >= MIN_PLAIN_CREDIT_MS) this.#isWanted = false;
  }

  #demand(): void {
    this.#isWanted = true;
    for (const credit of this.#credits ?? []) credit.ms = 0;
  }
}
