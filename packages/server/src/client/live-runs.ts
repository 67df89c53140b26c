// This file has the types and helpers that a client's iterators (`live-queries.ts`) and stores
// (`store-updates.ts`) share.
import { createHash } from 'node:crypto';
import { SmaltiError } from '@smalti/core';
import type { QueryHooks, ReadSetShare } from '@smalti/core-internal';
import type { Tenant } from '../shares/tenant.ts';
import { BARRIER_QUERY, type ClientContext, type Outbox } from './client-context.ts';

/**
 * A connection's iterators have at most this many runs in flight, and so have its stores. Runs share one
 * queue with all other connections, and their time and their replies count only afterwards.
 */
export const MAX_RUNS_IN_FLIGHT = 16;

export interface LiveDeps {
  readonly service: QueryHooks;
  readonly group: ClientContext['group'];
  readonly outbox: Outbox;
  readonly tenant: Tenant;
  /** Stands for the connection in the service's records, which outlast it. */
  readonly source: object;
  /** Removes the subscription of a query that has failed. */
  cancel(id: number): void;
}

/** The connection calls these functions when the client asks for another result, and when it unsubscribes. */
export interface LiveSubscription {
  grant(): void;
  close(): void;
}

export function readSetShareOf(tenant: Tenant): ReadSetShare {
  return {
    budgets: () => tenant.budgets('readSetBytes'),
    add: (bytes) => tenant.add('readSetBytes', bytes),
    claim: () => tenant.claim('readSetBytes', 0),
    timed: (work) => tenant.timed(work),
  };
}

/** Resolves with a log index from which on a read is linearizable. The node has applied that index. */
export async function passBarrier(group: LiveDeps['group']): Promise<number> {
  // The group's own handle would wait for the writes of this node's program.
  const { at } = await group.handle().query(BARRIER_QUERY, /* mark: live-barrier */ 'strong');
  return at.index;
}

/** Returns the error that ends a connection whose results would go back in time. */
export function repairError(): SmaltiError {
  return new SmaltiError('OFFLINE', 'the node is repairing its state from an older checkpoint');
}

/** A node keeps only the hash of a query's last result, which could take more than the ticket's share. */
export function hashOf(content: Uint8Array | string): string {
  return createHash('sha256').update(content).digest('base64');
}

const resultHashes = new WeakMap<Uint8Array, string>();

/** Hashes an encoded result only once, however many queries share it. */
export function hashResult(bytes: Uint8Array): string {
  const hash = resultHashes.get(bytes) ?? hashOf(bytes);
  resultHashes.set(bytes, hash);
  return hash;
}
