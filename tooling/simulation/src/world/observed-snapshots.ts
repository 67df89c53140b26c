import type { Clock, SnapshotLease, SnapshotStore } from '@smalti/core';
import type { Truth } from '../observe/truth.ts';
import type { Traps } from './traps.ts';

/** A store of checkpoints that knows what is taken of it. */
export interface ObservedSnapshots extends SnapshotStore {
  /** How many leases were neither given back nor have ended. */
  readonly leases: number;
}

/** The checkpoints of a node, with what becomes of them while the process lives told to `truth`. */
export function observedSnapshots(
  store: SnapshotStore,
  node: string,
  truth: Truth,
  traps: Traps,
  alive: () => boolean,
  clock: Pick<Clock, 'now'>,
): ObservedSnapshots {
  truth.checkpoints.opened(node, store.manifests());
  /** By lease, when it ends. */
  const leases = new Map<SnapshotLease, number>();
  return {
    get leases() {
      return [...leases.values()].filter((until) => until > clock.now()).length;
    },
    descriptor: store.descriptor,
    durable: store.durable ?? false,
    manifests: () => store.manifests(),
    has: (name) => store.has(name),
    get: (name, done) => store.get(name, done),
    put: (parts, done) => {
      for (const [name, bytes] of parts) truth.checkpoints.putting(name, bytes);
      store.put(parts, done);
    },
    commit: (manifest, done) => {
      // What was not cut here comes from others.
      const { agreed, anchor, root } = manifest;
      const installs = agreed && !store.manifests().some((known) => known.anchor.index === anchor.index);
      if (installs && alive()) traps.fetched(node, root);
      if (installs && alive()) traps.installing(node, 'before its manifest');
      truth.checkpoints.keeping(node, manifest);
      store.commit(manifest, (error) => {
        if (error === null) truth.keeps(node, manifest);
        if (installs && error === null) traps.installing(node, 'after its manifest');
        if (alive()) done(error);
      });
    },
    drop: (anchor, done) => {
      if (alive()) truth.drops(node, anchor);
      store.drop(anchor, done);
    },
    lease: (root, untilMs) => {
      const lease = store.lease(root, untilMs);
      leases.set(lease, untilMs);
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
    close: (done) => store.close(done),
  };
}
