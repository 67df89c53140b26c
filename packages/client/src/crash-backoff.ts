/*
 * This file delays the resending of a query that may have crashed a node. A *loss* is a connection that ends
 * abruptly while the node has the query, which then becomes a *suspect*. After its first loss, a query is
 * resent at once. After further losses, it waits for the start of the next *period*: a span of group time
 * whose length grows with the number of losses.
 */
import type { Clock, Random } from '@smalti/core';
import { callNameBytes } from '@smalti/machine/internal';
import type { Link } from './link.ts';

/** This far exceeds a restart and an election. It is a multiple of every shorter period. */
const MAX_PERIOD_MS = 96_000;
/**
 * The periods after the first four losses. Up to three may be an ordinary outage. After that, short periods
 * only cost more nodes.
 */
const PERIODS_MS = [0, 1_500, 3_000, 24_000];
/**
 * Queries are released at random times in this first part of a period, which separates harmless inputs from a
 * fatal one.
 */
const RELEASE_SHARE = 1 / 8;
/**
 * The shift of a name changes this often, so that no harmless query always shares its turn with a fatal one.
 */
const SHIFT_LIFE_MS = 4 * MAX_PERIOD_MS;
/** A node that still serves this long after a result of a live query has survived the query. */
const SURVIVAL_MS = 2_000;

export interface CrashBackoffDeps {
  readonly link: Pick<Link, 'time' | 'confirmedAt'>;
  readonly clock: Clock;
  readonly random: Random;
}

interface Suspect {
  readonly lossCount: number;
  readonly dueAt: number;
  /** The time of the first result on the current connection. */
  answeredAt: number | null;
}

/**
 * Decides when an encoded query may be sent again. A client cannot tell whether its query has ended a node's
 * process. Resending it at once would end each node as soon as it has restarted.
 *
 * A query waits until the next period of group time begins. So any number of clients try at about the same
 * time, and the group serves in between. The periods of a service's query are offset by a *shift*, which is
 * derived from the query's name, so that harmless queries are tried while the group serves.
 */
export class CrashBackoff {
  readonly #deps: CrashBackoffDeps;
  /** The queries that have met a loss, by their hash. A collision only delays a query. */
  readonly #suspects = new Map<number, Suspect>();

  constructor(deps: CrashBackoffDeps) {
    this.#deps = deps;
  }

  /** Returns how long the query is still withheld; 0 if it may be sent. */
  waitMs(query: Uint8Array): number {
    const suspect = this.#find(query);
    return suspect === undefined ? 0 : Math.max(0, suspect.dueAt - this.#deps.clock.now());
  }

  reset(query: Uint8Array): void {
    if (this.#suspects.size > 0) this.#suspects.delete(hashOf(query));
  }

  /**
   * Resets the count of a live query if the connection lasts, because the query's next run may be the fatal
   * one.
   */
  recordResult(query: Uint8Array): void {
    const suspect = this.#find(query);
    if (suspect !== undefined) suspect.answeredAt ??= this.#deps.clock.now();
  }

  /** Forgets the queries that a node has survived, and those that have been due for long. */
  sweep(): void {
    const { clock, link } = this.#deps;
    for (const [hash, { dueAt, answeredAt }] of this.#suspects) {
      const hasSurvived = answeredAt !== null && link.confirmedAt - answeredAt >= SURVIVAL_MS;
      if (hasSurvived || clock.now() - dueAt > MAX_PERIOD_MS) this.#suspects.delete(hash);
    }
  }

  /** @param lost the queries that the node had, if the connection has ended abruptly. */
  disconnected(lost: readonly Uint8Array[]): void {
    this.sweep();
    for (const suspect of this.#suspects.values()) suspect.answeredAt = null;
    for (const [hash, query] of new Map(lost.map((each) => [hashOf(each), each]))) {
      const earlierLosses = this.#suspects.get(hash)?.lossCount ?? 0;
      const dueAt = this.#deps.clock.now() + this.#pauseMs(query, PERIODS_MS[earlierLosses] ?? MAX_PERIOD_MS);
      this.#suspects.set(hash, { lossCount: earlierLosses + 1, dueAt, answeredAt: null });
    }
  }

  #pauseMs(query: Uint8Array, periodMs: number): number {
    if (periodMs === 0) return 0;
    const { clock, random, link } = this.#deps;
    const name = callNameBytes(query);
    const time = link.time() ?? clock.wallNow();
    const shiftMs = name === null ? 0 : Math.imul(hashOf(name), Math.ceil(time / SHIFT_LIFE_MS)) >>> 0;
    const elapsedMs = (time + shiftMs) % periodMs;
    return periodMs - elapsedMs + periodMs * RELEASE_SHARE * random.next();
  }

  #find(query: Uint8Array): Suspect | undefined {
    return this.#suspects.size === 0 ? undefined : this.#suspects.get(hashOf(query));
  }
}

/** Each tick looks up every withheld query, which may have megabytes. */
const hashes = new WeakMap<Uint8Array, number>();

/** Returns the 32-bit FNV-1a hash. */
function hashOf(bytes: Uint8Array): number {
  const hash =
    hashes.get(bytes) ?? bytes.reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193), 0x811c9dc5);
  hashes.set(bytes, hash);
  return hash;
}
