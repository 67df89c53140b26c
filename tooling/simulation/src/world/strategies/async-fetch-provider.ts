import {
  type AnyStateMachine,
  type ChunkName,
  type Entry,
  type Index,
  joinFrames,
  type PeerId,
  type Settled,
  type SyncProvider,
  type SyncProviderContext,
} from '@smalti/core';
import { toPromise } from '../side-process.ts';
import type { ChunksRequest, Delivery, EntriesRequest, FetchMessage } from './async-fetch-messages.ts';

type Context = SyncProviderContext<AnyStateMachine, FetchMessage>;

/** The maximum lease on a checkpoint while its chunks are read, in milliseconds. */
const READ_LEASE_MS = 5_000;

/**
 * A sync provider that answers each request asynchronously. A response that cannot be sent is dropped, and
 * the requester retries.
 */
export class FetchProvider implements SyncProvider<AnyStateMachine, FetchMessage> {
  receive(message: FetchMessage, sender: PeerId, cx: Context): boolean {
    if (message.kind === 'delivery') return false;
    cx.start(() => (message.kind === 'entries' ? readEntries(message, cx) : readChunks(message, cx)), sender);
    return true;
  }

  completed(sender: string, outcome: Settled, cx: Context): void {
    if (outcome.ok) cx.sendTo(sender as PeerId, outcome.value as Delivery);
  }
}

/** Returns only committed entries. */
async function readEntries({ nonce, first, last, maxBytes }: EntriesRequest, cx: Context): Promise<Delivery> {
  const { available } = cx.log;
  const end = Math.min(last, available?.last ?? 0, cx.committed.index);
  if (available === null || first < available.first || end < first)
    return { kind: 'delivery', nonce, pieces: [] };
  const entries = await toPromise<readonly Entry[]>((done) =>
    cx.log.read(first as Index, end as Index, maxBytes, done),
  );
  return { kind: 'delivery', nonce, pieces: [joinFrames(entries)] };
}

/** Returns all requested chunks, or none. */
async function readChunks({ nonce, root, names }: ChunksRequest, cx: Context): Promise<Delivery> {
  const { snapshots } = cx;
  const none: Delivery = { kind: 'delivery', nonce, pieces: [] };
  if (snapshots === null || !snapshots.manifests().some((each) => each.root === root)) return none;
  const lease = snapshots.lease(root, cx.clock.now() + READ_LEASE_MS);
  try {
    const get = (name: ChunkName) => toPromise<Uint8Array | null>((done) => snapshots.get(name, done));
    const chunks = await Promise.all(names.map(get));
    const pieces = chunks.filter((chunk) => chunk !== null);
    return pieces.length < names.length ? none : { kind: 'delivery', nonce, pieces };
  } finally {
    lease.release();
  }
}
