import type { Clock, SnapshotLease, SnapshotStore } from '@smalti/core';
import { forwardingTo } from '@smalti/core/internal';
import type { Oracle } from '../observe/oracle.ts';
import type { CrashPoints } from './crash-points.ts';
import type { StartingProcess } from './starting-process.ts';

/** A checkpoint store that tracks its leases. */
export interface ObservedSnapshots extends SnapshotStore {
  /** The number of leases that are neither released nor expired. */
  readonly leases: number;
  /** The number of those that never expire, such as the leases of views. */
  readonly endlessLeases: number;
}

/** Wraps a node's checkpoint store and reports its changes to `oracle` while the process lives. */
export function observedSnapshots(
  store: SnapshotStore,
  node: string,
  oracle: Oracle,
  traps: CrashPoints,
  alive: () => boolean,
  clock: Pick<Clock, 'now'>,
  start: Pick<StartingProcess, 'scheduleRead' | 'chunksStored'>,
): ObservedSnapshots {
  /** The expiry time of each lease. */
  const leases = new Map<SnapshotLease, number>();
  return {
    get leases() {
      return [...leases.values()].filter((until) => until > clock.now()).length;
    },
    get endlessLeases() {
      return [...leases.values()].filter((until) => until === Number.MAX_SAFE_INTEGER).length;
    },
    descriptor: store.descriptor,
    durable: store.durable ?? false,
    checkpointVersion: store.checkpointVersion ?? 1,
    manifests: () => store.manifests(),
    has: (name) => store.has(name),
    hasTree: (name) => store.hasTree?.(name) === true,
    collectNow: () => store.collectNow?.(),
    get: forwardingTo([store.get], (name, done) => start.scheduleRead(name, () => store.get(name, done))),
    ...(store.getMany && { getMany: forwardingTo([store.getMany], store.getMany.bind(store)) }),
    ...(store.getNow === undefined ? {} : { getNow: store.getNow.bind(store) }),
    put: (chunks, done, onProgress) => {
      for (const [name, bytes] of chunks) oracle.checkpoints.recordChunk(name, bytes);
      store.put(chunks, done, onProgress);
      start.chunksStored();
    },
    commit: (manifest, done, onProgress) => {
      // If the store does not already have a checkpoint at this index, an agreed checkpoint came from a peer,
      // so this commit is an install.
      const { agreed, anchor, root } = manifest;
      const installs = agreed && !store.manifests().some((known) => known.anchor.index === anchor.index);
      if (installs && alive()) traps.fetched(node, root);
      if (installs && alive()) traps.installing(node, 'before its manifest');
      oracle.checkpoints.beforeCommit(node, manifest);
      store.commit(
        manifest,
        (error) => {
          if (error === null) oracle.checkpointStored(node, manifest);
          if (installs && error === null) traps.installing(node, 'after its manifest');
          if (alive()) done(error);
        },
        onProgress,
      );
    },
    drop: (anchor, done) => {
      if (alive()) oracle.dropping(node, anchor);
      store.drop(anchor, done);
    },
    lease: (root, untilMs) => {
      const lease = store.lease(root, untilMs);
      leases.set(lease, untilMs);
      if (root !== null && store.has(root)) oracle.pinned(node, root);
      return {
        root: lease.root,
        renew: (until) => {
          const before = leases.get(lease);
          if (before !== undefined) leases.set(lease, Math.max(before, until));
          lease.renew(until);
        },
        release: () => {
          leases.delete(lease);
          lease.release();
        },
      };
    },
    onFault: (listener) => store.onFault?.(listener),
    onDamage: (listener) => store.onDamage?.(listener),
    close: (done) => store.close(done),
  };
}
