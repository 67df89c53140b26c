import {
  type ChunkName,
  declareBorrower,
  type SmaltiError,
  type SnapshotStore,
  type SnapshotView,
  type SnapshotWriter,
  type StoreCallback,
} from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';
import { isBytes } from '@smalti/core/internal';
import { supportsGetMany } from '../checked/checked-snapshot-store.ts';
import { MAX_CHUNK_READS, MAX_LEASE_MS, MAX_LEASES, MAX_PUT_BYTES, MAX_PUTS } from './bounds.ts';
import type { HeldLease } from './download-leases.ts';
import { refusedError } from './errors.ts';
import type { SyncPort } from './port.ts';
import type { StrategyInstance } from './strategy-instance.ts';

/** The part of the sync port that checkpoint views need. */
type ViewPort = Pick<SyncPort, 'platform' | 'diverged' | 'fail'>;

/**
 * Returns a sync provider's read-only view of the checkpoints. A node whose state has diverged serves no
 * checkpoints until it is repaired, because the extent of its fault is unknown.
 */
export function createProviderView(
  store: SnapshotStore,
  instance: StrategyInstance,
  port: ViewPort,
): SnapshotView {
  const view = createStoreView(store, instance, port, new Set(), () => port.diverged());
  return instance.makeRevocable(view, 'snapshots');
}

/** Notifications about the chunks that a session reads and stores. */
export interface PutHooks {
  /**
   * Called when the session takes a lease on a checkpoint's root hash. The session may now fetch that
   * checkpoint's chunks.
   */
  onLeased(root: ChunkName): void;
  /** Called when the session has read a chunk from this node's store. */
  read(name: ChunkName): void;
  /** Called with chunks that are being written. */
  putting(chunks: ReadonlyMap<ChunkName, Uint8Array>): void;
  /** Called when the store has finished a disk call on the way to storing new chunks. */
  advanced(): void;
  /**
   * Called when chunks are durable.
   * @param fresh one of them that was new to the store, or null if none was.
   */
  stored(fresh: ChunkName | null): void;
  /** Called when the disk has no space for chunks. */
  full(): void;
}

/**
 * Returns a session's view of the checkpoints, which can also store chunks.
 * @param leases receives the leases that the session takes, until it releases them.
 */
export function createSessionWriter(
  store: SnapshotStore,
  instance: StrategyInstance,
  port: ViewPort,
  leases: Set<HeldLease>,
  hooks: PutHooks,
): SnapshotWriter {
  const view = createStoreView(store, instance, port, leases, () => false, hooks.read);
  const lease: SnapshotWriter['lease'] = (root, untilMs) => {
    const taken = view.lease(root, untilMs);
    if (taken.root !== null) hooks.onLeased(taken.root);
    return taken;
  };
  const hasTree = (name: ChunkName): boolean => store.hasTree?.(parseChunkName(name)) === true;
  return instance.makeRevocable(
    {
      ...view,
      ...(store.hasTree && { hasTree }),
      lease,
      put: createLimitedPut(store, instance, port, hooks),
    },
    'snapshots',
  );
}

/**
 * Wraps the store so that its callbacks are queued and run like the strategy instance's other callbacks.
 *
 * Checkpoint leases are short and must be renewed. They outlast the instance, so that fetched chunks survive
 * for the next session, which may start after a backoff.
 */
function createStoreView(
  store: SnapshotStore,
  instance: StrategyInstance,
  port: ViewPort,
  leases: Set<HeldLease>,
  isHidden: () => boolean,
  afterRead?: (name: ChunkName) => void,
): SnapshotView {
  const { strategy } = instance;
  const { clock } = port.platform;
  let reads = 0;
  const bounded = (untilMs: number): number => {
    if (typeof untilMs !== 'number' || Number.isNaN(untilMs)) {
      throw new RangeError(`${strategy}: a lease needs an expiry time`);
    }
    return Math.min(untilMs, clock.now() + MAX_LEASE_MS);
  };
  /** Counts reads against the limit, and returns the callback for the store. */
  const beginReads = <T>(
    method: string,
    count: number,
    done: StoreCallback<T>,
    after?: (value: T) => void,
  ): StoreCallback<T> => {
    if (typeof done !== 'function') throw new TypeError(`${strategy}: ${method} needs a callback`);
    if (reads + count > MAX_CHUNK_READS) {
      const text = `${reads} chunk reads are already in flight, and ${count} more would exceed ${MAX_CHUNK_READS}`;
      throw refusedError(strategy, text);
    }
    reads += count;
    return (error, value) => {
      reportStoreFailure(error, port);
      instance.post(() => {
        reads -= count;
        instance.call(`the callback of ${method}`, () => done(error, value));
        after?.(value);
      });
    };
  };
  const get: SnapshotView['get'] = (name, done) => {
    const checked = parseChunkName(name);
    const onRead = beginReads('get', 1, done, (bytes) => bytes !== null && afterRead?.(checked));
    if (isHidden()) onRead(null, null);
    else store.get(checked, onRead);
  };
  const getMany: NonNullable<SnapshotView['getMany']> = (names, allocate, done) => {
    const checked = names.map(parseChunkName);
    if (typeof allocate !== 'function')
      throw new TypeError(`${strategy}: getMany needs a function that allocates`);
    const onRead = beginReads('getMany', checked.length, done);
    if (isHidden()) onRead(null, Array(checked.length).fill(null));
    else store.getMany?.(checked, allocate, onRead);
  };
  return {
    manifests: () => (isHidden() ? [] : store.manifests()),
    has: (name) => {
      const checked = parseChunkName(name);
      return !isHidden() && store.has(checked);
    },
    get: declareBorrower(get),
    ...(instance.role === 'provider' && supportsGetMany(store) && { getMany: declareBorrower(getMany) }),
    lease: (root, untilMs) => {
      const checked = root === null ? null : parseChunkName(root);
      const firstUntil = bounded(untilMs);
      for (const other of leases) if (other.until <= clock.now()) leases.delete(other);
      if (leases.size >= MAX_LEASES) {
        throw refusedError(strategy, `it already has the maximum of ${MAX_LEASES} leases`);
      }
      const lease = store.lease(checked, firstUntil);
      const held: HeldLease = {
        until: firstUntil,
        release: () => {
          if (leases.delete(held)) lease.release();
        },
      };
      leases.add(held);
      return {
        root: checked,
        renew: (end) => {
          if (instance.over) return;
          const until = bounded(end);
          held.until = Math.max(held.until, until);
          lease.renew(until);
        },
        release: held.release,
      };
    },
  };
}

function createLimitedPut(
  store: SnapshotStore,
  instance: StrategyInstance,
  port: ViewPort,
  hooks: PutHooks,
): SnapshotWriter['put'] {
  const { strategy } = instance;
  let puts = 0;
  let inFlight = 0;
  return (given, done) => {
    if (typeof done !== 'function') throw new TypeError(`${strategy}: put needs a callback`);
    const chunks = new Map<ChunkName, Uint8Array>();
    let bytes = 0;
    for (const [name, chunk] of given) {
      if (!isBytes(chunk)) throw new TypeError(`${strategy}: a chunk must be bytes`);
      chunks.set(parseChunkName(name), chunk);
      bytes += chunk.length;
    }
    if (puts >= MAX_PUTS || (puts > 0 && inFlight + bytes > MAX_PUT_BYTES)) {
      throw refusedError(
        strategy,
        `${inFlight} bytes of chunks are being written: wait until some are stored`,
      );
    }
    const fresh = [...chunks.keys()].find((name) => !store.has(name)) ?? null;
    puts += 1;
    inFlight += bytes;
    hooks.putting(chunks);
    const onStored: StoreCallback = (error) => {
      reportStoreFailure(error, port);
      instance.post(() => {
        puts -= 1;
        inFlight -= bytes;
        if (error === null) hooks.stored(fresh);
        else if (error.code === 'STORAGE_FULL') hooks.full();
        instance.call('the callback of put', () => done(error));
      });
    };
    store.put(chunks, onStored, () => {
      if (fresh !== null && !instance.over) hooks.advanced();
    });
  };
}

/** @throws RangeError if `name` is not a valid chunk name. */
function parseChunkName(name: unknown): ChunkName {
  return toChunkName(String(name));
}

/**
 * Reports a fatal store error directly to the group, because the strategy instance may already have ended.
 */
function reportStoreFailure(error: SmaltiError | null, port: ViewPort): void {
  if (error?.code === 'STORAGE_FAILED') port.fail(error);
}
