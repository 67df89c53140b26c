import {
  type ChunkName,
  cursor,
  type Disk,
  type DiskFile,
  type Manifest,
  type Meter,
  type SnapshotItem,
  type SnapshotStore,
  type StoreCallback,
  textCodec,
  toClusterId,
  toGroupId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { type SimNode, type SimPorts, SimRandom, Simulation } from '@smalti/simulator';
import { type ChunksOptions, type ChunksOwner, openChunks } from '../src/index.ts';

export const OWNER: ChunksOwner = {
  node: toPeerId('n1'),
  incarnation: toIncarnation('0f'.repeat(16)),
  group: toGroupId('a1'.repeat(32)),
};

export const SMALL: ChunksOptions = {
  packBytes: 64 * 1024,
  batchBytes: 4096,
  collectAfterMs: 10,
  graceMs: 0,
};

export interface Checkpoint {
  readonly manifest: Manifest;
  readonly chunks: ReadonlyMap<ChunkName, Uint8Array>;
}

/** Builds the checkpoint at `index` with `count` items, one in ten of which is unique to that index. */
export function checkpoint(index: number, count = 30): Checkpoint {
  const items = Array.from({ length: count }, (_, i) => ({
    key: textCodec.encode(`key ${String(i).padStart(6, '0')}`),
    value: new SimRandom(`item ${i} ${i % 10 === index % 10 ? index : ''}`).bytes(60),
  }));
  return buildCheckpoint(index, items);
}

/**
 * Builds the checkpoint at `index` with `count` items, of which only the middle one is unique to that index.
 */
export function withOneChange(index: number, count: number, version = 1): Checkpoint {
  const items = Array.from({ length: count }, (_, i) => ({
    key: textCodec.encode(`item ${String(i).padStart(6, '0')}`),
    value: new Uint8Array(60).fill(i === count / 2 ? index : 0),
  }));
  return buildCheckpoint(index, items, version);
}

export function buildCheckpoint(index: number, items: readonly SnapshotItem[], version = 1): Checkpoint {
  const anchor = cursor(1, index);
  const cutter = new CheckpointCutter({
    header: {
      format: { version, minBytes: 256, targetBytes: 384, maxBytes: 512 },
      cluster: toClusterId('c3'.repeat(16)),
      group: OWNER.group,
      anchor,
      time: index * 10,
      machine: { signature: 'test/items/1', version: 1 },
      configuration: new Uint8Array(0),
    },
    sections: new Map([['machine', itemSource(items)]]),
    hasher: nodeHasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(4096)) chunks.set(name, bytes);
  const { name, bytes } = cutter.result;
  return { manifest: { anchor, root: name, format: version, bytes, agreed: false }, chunks };
}

/** A simulated node with a store, on virtual time. */
export class World {
  readonly sim = new Simulation({ seed: 1 });
  readonly node: SimNode = this.sim.node('n1');

  open(
    options: ChunksOptions = SMALL,
    more: Partial<SimPorts & { owner: ChunksOwner; meter: Meter }> = {},
  ): SnapshotStore {
    return this.call<SnapshotStore | null>((done) =>
      openChunks({ ...this.node.ports, hasher: nodeHasher, owner: OWNER, options, ...more }, done),
    ) as SnapshotStore;
  }

  call<T = void>(submit: (done: StoreCallback<T>) => void): T {
    return this.sim.call<T>(submit);
  }

  keep(store: SnapshotStore, { manifest, chunks }: Checkpoint): void {
    const lease = store.lease(null, Number.POSITIVE_INFINITY);
    this.call((done) => store.put(chunks, done));
    this.call((done) => store.commit(manifest, done));
    lease.release();
  }

  /** Returns the names of the checkpoint's chunks that cannot be read. */
  missing(store: SnapshotStore, { chunks }: Checkpoint): ChunkName[] {
    return [...chunks.keys()].filter(
      (name) => this.call<Uint8Array | null>((done) => store.get(name, done)) === null,
    );
  }

  /** Runs the simulation long enough for garbage collection. */
  collect(ms = 60_000): void {
    this.sim.runSync(this.node.clock.now() + ms);
  }
}

/** Wraps a disk, and overrides some methods of its pack files. */
export function withPacks(disk: Disk, change: (file: DiskFile) => Partial<DiskFile>): Disk {
  const changed = (file: DiskFile): DiskFile => {
    const own = change(file);
    return new Proxy(file, {
      get: (target, key) => {
        if (key in own) return Reflect.get(own, key);
        const value = Reflect.get(target, key, target);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  };
  return new Proxy(disk, {
    get: (target, key) => {
      const value = Reflect.get(target, key, target);
      if (typeof value !== 'function') return value;
      if (key !== 'open') return value.bind(target);
      return (path: string, mode: never, done: (error: never, file: DiskFile) => void) =>
        target.open(path, mode, (error, file) =>
          done(error as never, error === null && path.startsWith('pack') ? changed(file) : file),
        );
    },
  });
}
