import { SmaltiError } from '@smalti/core';

const REFUSAL_CODES = new Set(['DENIED', 'VERSION_MISMATCH', 'WRONG_CLUSTER']);
/** A client gives up when every attempt was refused for this long. */
const MAX_REFUSED_MS = {
  /** The caller of `connectSmalti` waits. */
  firstConnection: 1_000,
  /** This is shorter than the default timeout, so that a pending call throws the reason. */
  wrongCluster: 5_000,
  /** Nodes need some time to load a new password or key. */
  running: 30_000,
  /**
   * The ticket function returns an error message. Its route may be down for a deploy, or the user may be
   * signed out.
   */
  errorText: 300_000,
};
/** One address may be a balancer, and a suspended process makes no attempts, so time alone proves nothing. */
const MIN_REFUSED_ATTEMPTS = 6;

export type RefusalKind = keyof typeof MAX_REFUSED_MS;

/** Returns true if a node has turned the client away, instead of being unable to serve it. */
export function isRefusal(error: unknown): error is SmaltiError {
  return error instanceof SmaltiError && REFUSAL_CODES.has(error.code);
}

/** Counts the consecutive connection attempts that were refused, and decides when waiting cannot help. */
export class RefusalCounter {
  readonly #minAttempts: number;
  #attempts = 0;
  #refusedSince = 0;
  #limitMs = 0;

  constructor(addresses: number) {
    this.#minAttempts = Math.max(MIN_REFUSED_ATTEMPTS, addresses);
  }

  /**
   * Must be called for each attempt that ends in any other way. The node that was not reached might have
   * accepted the client.
   */
  reset(): void {
    this.#attempts = 0;
    this.#limitMs = 0;
  }

  /**
   * Records a refusal, and returns true if the client should give up. The longest limit of the consecutive
   * refusals applies.
   */
  add(kind: RefusalKind, now: number): boolean {
    if (this.#attempts++ === 0) this.#refusedSince = now;
    this.#limitMs = Math.max(this.#limitMs, MAX_REFUSED_MS[kind]);
    return this.#attempts >= this.#minAttempts && now - this.#refusedSince >= this.#limitMs;
  }
}
