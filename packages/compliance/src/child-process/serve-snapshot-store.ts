import { join } from 'node:path';
import {
  BufferPool,
  type ChunkName,
  type SnapshotStore,
  type StoreCallback,
  toGroupId,
  toIncarnation,
} from '@smalti/core';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import type { CheckpointStoreContext } from '@smalti/raft';
import { supportsGetMany } from '@smalti/raft/internal';
import { JumpingClock } from './jumping-clock.ts';
import { CLOCK_TARGET } from './protocol.ts';
import { serveStore } from './serve-store.ts';

/** A checkpoint store that is opened as a node opens it. */
export interface ServedSnapshotStore {
  /**
   * The function that users pass as `plugins.checkpointStore`. The context's directory exists and belongs to
   * this store alone, but a killed process may have used it before. `options` is the field `options` that was
   * passed to `childProcessSnapshotStore`.
   */
  readonly open: (
    context: CheckpointStoreContext,
    options: unknown,
  ) => SnapshotStore | Promise<SnapshotStore>;
}

/**
 * Opens a checkpoint store and serves the requests of `childProcessSnapshotStore` until the process is
 * killed. The child program needs only this call.
 *
 * @example
 * ```ts
 * import { serveSnapshotStore } from '@smalti/compliance/child-process';
 * import { openChunks } from '@smalti/storage-chunks';
 *
 * serveSnapshotStore({ open: openChunks });
 * ```
 */
export function serveSnapshotStore({ open }: ServedSnapshotStore): void {
  serveStore(async ({ directory, node, options }, objects) => {
    const clock = new JumpingClock();
    const place = { directory, disk: await openDisk(directory), file: join(directory, 'checkpoints.db') };
    const owner = { node, incarnation: toIncarnation('0f'.repeat(16)), group: toGroupId('a1'.repeat(32)) };
    const store = await open({ ...nodePlatform(), ...place, clock, owner }, options ?? undefined);
    objects.set(0, withReusedBuffers(store)).set(CLOCK_TARGET, clock);
    const { descriptor, durable = false, checkpointVersion = 1 } = store;
    return {
      properties: { descriptor, durable, checkpointVersion },
      supportsGetNow: store.getNow !== undefined,
      supportsGetMany: supportsGetMany(store),
      supportsHasTree: store.hasTree !== undefined,
    };
  });
}

/**
 * Overwrites the buffers of a call as soon as the contract allows it. A case can overwrite only its own
 * copies, which are in another process.
 */
function withReusedBuffers(store: SnapshotStore): object {
  const methods = {
    put(chunks: Map<ChunkName, Uint8Array>, done: StoreCallback): void {
      const buffers = [...chunks.values()];
      store.put(chunks, (error) => {
        for (const bytes of buffers) bytes.fill(0);
        done(error);
      });
      chunks.clear();
    },
    getMany(names: readonly ChunkName[], done: StoreCallback<readonly (Uint8Array | null)[]>): void {
      const loan = new BufferPool().startLoan();
      store.getMany?.(names, loan.allocate, (error, chunks) => {
        done(error, chunks);
        loan.release();
      });
    },
  };
  return new Proxy(methods, {
    get: (own, name) => Reflect.get(own, name) ?? Reflect.get(store, name)?.bind(store),
  });
}
