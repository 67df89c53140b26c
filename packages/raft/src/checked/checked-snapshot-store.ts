import type { ChunkName, Manifest, SnapshotLease, SnapshotStore, StoreCallback } from '@smalti/core';
import { allocateWithHeadroom, declareBorrower, isBorrower } from '@smalti/core';
import {
  ANYTHING,
  BYTES,
  COUNT,
  FLAG,
  FUNCTION,
  fields,
  listOf,
  MANIFEST,
  optional,
  orNull,
  withShape,
  wrongResult,
} from '@smalti/core/internal';
import { checkDescriptor } from '@smalti/core-internal';
import { type GuardPorts, PluginGuard } from './plugin-guard.ts';
import { type SlowCallPorts, SlowCalls } from './slow-calls.ts';
import { StoreMethod, watchFaults } from './store-calls.ts';

const CHUNK_SHAPE = orNull(BYTES);
const LEASE_SHAPE = fields({ release: FUNCTION });
const NO_LEASE: SnapshotLease = { root: null, renew() {}, release() {} };
const NO_CHUNK = '0'.repeat(64) as ChunkName;

const checkedStores = new WeakSet<SnapshotStore>();

/**
 * Returns a snapshot store that calls `store` and checks all its results, as {@link checkedLogStore} does for
 * a log store. It logs a warning if a call takes long, because only checkpoints wait for it, and the node
 * would seem healthy. A store that this function has returned is returned as it is.
 *
 * @throws PluginMismatch if the descriptor, a property, or the result of `manifests` or `has` is invalid.
 */
export function checkedSnapshotStore(store: SnapshotStore, ports: GuardPorts & SlowCallPorts): SnapshotStore {
  if (checkedStores.has(store)) return store;
  const { descriptor } = store;
  checkDescriptor(descriptor, 'snapshot-store');
  const guard = new PluginGuard(descriptor, ports);
  const durable = guard.wrapProperty(store, '', 'durable', optional(FLAG))();
  const checkpointVersion = guard.wrapProperty(store, '', 'checkpointVersion', optional(COUNT))();
  const slowCalls = new SlowCalls(ports);
  const method = (key: keyof SnapshotStore): Pick<StoreMethod, 'call'> => {
    const [inner, name] = [new StoreMethod(guard, store, '', key), guard.nameOf(key)];
    return { call: (args, done, ...rest) => inner.call(args, slowCalls.watch(name, done), ...rest) };
  };
  const recording = (onProgress?: () => void) => (): void => {
    slowCalls.recordProgress();
    onProgress?.();
  };
  const [get, put, commit] = [method('get'), method('put'), method('commit')];
  const [getMany, drop] = [method('getMany'), method('drop')];
  const close = new StoreMethod(guard, store, '', 'close');
  const checkedGetMany: NonNullable<SnapshotStore['getMany']> = (names, allocate, done) =>
    getMany.call(
      [names, isBorrower(store.getMany) ? allocate : allocateWithHeadroom],
      done,
      (chunks, name) => {
        withShape(chunks, listOf(CHUNK_SHAPE), name, 'gave');
        if (chunks.length === names.length) return chunks;
        throw wrongResult(name, chunks, `one result for each of the ${names.length} names`);
      },
    );
  // No checkpoint waits for this call, so it is not watched.
  const measure = new StoreMethod(guard, store, '', 'measureFreeSpace');
  const manifests = guard.wrapQuery(store, '', 'manifests', listOf(MANIFEST), (): readonly Manifest[] => []);
  const has = guard.wrapQuery(store, '', 'has', ANYTHING, () => false);
  const hasTree = guard.wrapQuery(store, '', 'hasTree', FLAG, () => false);
  const getNow = guard.wrapQuery(store, '', 'getNow', CHUNK_SHAPE, (): Uint8Array | null => null);
  const lease = guard.wrapQuery(store, '', 'lease', LEASE_SHAPE, () => NO_LEASE);
  // A restore decides by these methods which checkpoints it drops, so wrong ones must be found before.
  manifests();
  has(NO_CHUNK);
  const checked: SnapshotStore = {
    descriptor,
    ...(durable === undefined ? {} : { durable }),
    ...(checkpointVersion === undefined ? {} : { checkpointVersion }),
    manifests,
    has,
    ...(typeof store.hasTree === 'function' ? { hasTree } : {}),
    get: declareBorrower((name: ChunkName, done: StoreCallback<Uint8Array | null>) =>
      get.call([name], done, (bytes, method) => withShape(bytes, CHUNK_SHAPE, method, 'gave')),
    ),
    ...(supportsGetMany(store) ? { getMany: declareBorrower(checkedGetMany) } : {}),
    ...(typeof store.getNow === 'function' ? { getNow } : {}),
    put: (chunks, done, onProgress) => put.call([chunks], done, undefined, recording(onProgress)),
    commit: (manifest, done, onProgress) => commit.call([manifest], done, undefined, recording(onProgress)),
    drop: (anchor, done) => drop.call([anchor], done),
    lease(root, untilMs) {
      const held = lease(root, untilMs);
      return {
        root,
        renew: guard.wrapCommand(held, 'lease.', 'renew'),
        release: guard.wrapCommand(held, 'lease.', 'release'),
      };
    },
    ...(typeof store.collectNow === 'function'
      ? { collectNow: guard.wrapCommand(store, '', 'collectNow') }
      : {}),
    ...(typeof store.measureFreeSpace === 'function'
      ? {
          measureFreeSpace: (done) =>
            measure.call([], done, (bytes, name) => withShape(bytes, COUNT, name, 'gave')),
        }
      : {}),
    onFault: (listener) => watchFaults(guard, store, listener),
    ...(typeof store.onDamage === 'function' ? { onDamage: guard.wrapCommand(store, '', 'onDamage') } : {}),
    close: (done) => close.call([], done),
  };
  checkedStores.add(checked);
  return checked;
}

/** Returns true if the store's `getMany` may be called. */
export function supportsGetMany<Store extends Pick<SnapshotStore, 'get' | 'getMany'>>(
  store: Store,
): store is Store & Required<Pick<SnapshotStore, 'getMany'>> {
  return isBorrower(store.get) && isBorrower(store.getMany);
}
