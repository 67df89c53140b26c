import { type ErrorCode, SmaltiError } from '@smalti/core';
import { type KvResult, latin1Of } from '@smalti/keyspace';
import type { CallOptions, KeyspaceClient } from '../typed/keyspace-client.ts';
import { checked } from '../typed/results.ts';
import type { Terms } from './options.ts';

/** What a holder has. */
export interface Permit {
  readonly token: number;
  /** By the clock of this process. */
  readonly until: number;
}

/**
 * The part of its time that a holder counts on. The group's time follows the wall clocks of a majority: they may go a little faster
 * than the clock here, and be set.
 */
export const COUNTED = 0.9;
const HOLDER_BYTES = 16;
/** How long whoever gives a lock back waits to hear that this has come. */
const RELEASE_MS = 10_000;

/** After these the group cannot be asked again. */
const FINAL: ReadonlySet<ErrorCode> = new Set([
  'ABORTED',
  'BAD_OPTION',
  'ENCODING',
  'GROUP_CLOSED',
  'MACHINE_FAILED',
  'REJECTED',
  'REMOVED',
  'STOPPED',
]);

/** True if it would be of no use to ask the group once more. */
export function isFinal(error: unknown): boolean {
  return !(error instanceof SmaltiError) || FINAL.has(error.code);
}

/** What a holder, or somebody who wants to be one, says to the group, under a name that nobody else has. */
export class Claim {
  readonly client: KeyspaceClient;
  readonly terms: Terms;
  readonly holder: string;
  /** False while it is certain that the group has given it nothing. */
  #mayHold = false;

  constructor(client: KeyspaceClient, terms: Terms) {
    this.client = client;
    this.terms = terms;
    this.holder = latin1Of(client.random.bytes(HOLDER_BYTES), 0);
  }

  /** Gives a permit, or the milliseconds after which to ask again if nothing happens before. Whoever has a permit gets the same. */
  async ask(call: CallOptions): Promise<Permit | number> {
    const { result, until } = await this.#acquire('always', call);
    if (result.kind === 'expiry') return Number(result.at) - result.time;
    // One that came too late, as this process was paused, is none.
    if (result.kind !== 'integer' || this.client.clock.now() >= until) return 0;
    return { token: Number(result.value), until };
  }

  /** Until when it is held now; null if it was not any more. */
  async renew(call: CallOptions): Promise<number | null> {
    const { result, until } = await this.#acquire('held', call);
    return result.kind === 'integer' ? until : null;
  }

  /** Gives back what this holder may have. If the group cannot be told, that ends by itself. */
  async release(): Promise<void> {
    if (!this.#mayHold) return;
    const { name, ttlMs } = this.terms;
    const call = { timeoutMs: Math.min(ttlMs, RELEASE_MS) };
    await this.client.execute({ op: 'release', name, holder: this.holder }, call).catch(() => {});
  }

  async #acquire(
    when: 'always' | 'held',
    call: CallOptions,
  ): Promise<{ readonly result: KvResult; readonly until: number }> {
    const { name, where, ttlMs: ttl, permits, note } = this.terms;
    // From before it is sent: the group counts from later on.
    const until = this.client.clock.now() + COUNTED * ttl;
    const command = { op: 'acquire', name, holder: this.holder, ttl, permits, note, when } as const;
    this.#mayHold = true;
    const { result } = await this.client.execute(command, call);
    this.#mayHold = result.kind === 'integer';
    return { result: checked(result, where), until };
  }
}
