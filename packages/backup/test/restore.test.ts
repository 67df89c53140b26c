import { cursor, type SnapshotStore, toClusterId, toGroupId, toIncarnation, toPeerId } from '@smalti/core';
import { type CheckpointRoot, encodeRoot, nameOfChunk, verifyCheckpoint } from '@smalti/core/checkpoint';
import { SimRandom, Simulation } from '@smalti/simulator';
import { openChunks } from '@smalti/storage-chunks';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import {
  chunkSourceOf,
  type NewCheckpoint,
  type RestoreBackupOptions,
  restoreBackup,
  verifyBackup,
  writeBackup,
} from '../src/index.ts';
import { buildCheckpoint, type Checkpoint, createBackup, hasher, items, toByteSource } from './support.ts';

const CLUSTER = toClusterId('d4'.repeat(16));

/** Returns the first checkpoint of a new cluster, which holds the same state as `root`. */
function bootstrapCheckpoint(root: CheckpointRoot): NewCheckpoint {
  const anchor = cursor(1, root.anchor.index);
  const bytes = encodeRoot({ ...root, cluster: CLUSTER, anchor });
  const name = nameOfChunk(bytes, hasher);
  const all = root.sections.reduce((sum, section) => sum + section.bytes, bytes.length);
  const manifest = { anchor, root: name, format: root.format.version, bytes: all, agreed: true };
  return { manifest, parts: new Map([[name, bytes]]) };
}

function restoreOptions(store: SnapshotStore): Pick<RestoreBackupOptions, 'begin'> {
  return { begin: (root) => Promise.resolve({ store, checkpoint: bootstrapCheckpoint(root) }) };
}

interface StoreFixture {
  readonly store: SnapshotStore;
  /** A wrapper of the store. Each call advances virtual time until the call's promise settles. */
  readonly driven: SnapshotStore;
}

const STORES: Readonly<Record<string, () => StoreFixture>> = {
  'in memory': () => {
    const sim = new Simulation({ seed: 1 });
    return driven(sim, new MemorySnapshotStore({ ...sim.node('n1').ports, hasher }));
  },
  'on a disk': () => {
    const sim = new Simulation({ seed: 1 });
    const owner = {
      node: toPeerId('n1'),
      incarnation: toIncarnation('0f'.repeat(16)),
      group: toGroupId('a1'.repeat(32)),
    };
    const store = sim.call<SnapshotStore | null>((done) =>
      openChunks({ ...sim.node('n1').ports, hasher, owner }, done),
    );
    return driven(sim, store as SnapshotStore);
  },
};

function driven(sim: Simulation, store: SnapshotStore): StoreFixture {
  return {
    store,
    driven: {
      descriptor: store.descriptor,
      manifests: () => store.manifests(),
      has: (name) => store.has(name),
      lease: (root, until) => store.lease(root, until),
      get: (name, done) =>
        done(
          null,
          sim.call((reported) => store.get(name, reported)),
        ),
      put: (chunks, done) =>
        done(
          null,
          sim.call((reported) => store.put(chunks, reported)),
        ),
      commit: (manifest, done) =>
        done(
          null,
          sim.call((reported) => store.commit(manifest, reported)),
        ),
      drop: (anchor, done) =>
        done(
          null,
          sim.call((reported) => store.drop(anchor, reported)),
        ),
      close: (done) =>
        done(
          null,
          sim.call((reported) => store.close(reported)),
        ),
    },
  };
}

async function storeCheckpoint(
  { driven: store }: StoreFixture,
  { manifest, chunks }: Checkpoint,
): Promise<void> {
  const lease = store.lease(null, Number.POSITIVE_INFINITY);
  store.put(chunks, () => {});
  store.commit(manifest, () => {});
  lease.release();
}

async function backUp({ driven: store }: StoreFixture): Promise<Uint8Array> {
  const manifest = store.manifests().at(-1);
  if (manifest === undefined) throw new Error('there is a checkpoint');
  const pieces: Uint8Array[] = [];
  for await (const piece of writeBackup({ manifest, parts: chunkSourceOf(store), hasher }))
    pieces.push(piece);
  return Buffer.concat(pieces);
}

for (const [title, make] of Object.entries(STORES)) {
  describe(`a store ${title}`, () => {
    it('is backed up, and restored as another cluster with the same state', async () => {
      const checkpoint = buildCheckpoint({ birth: items(1), machine: items(400), sessions: items(7) });
      const [old, fresh] = [make(), make()];
      await storeCheckpoint(old, checkpoint);
      const backup = await backUp(old);
      expect(backup).toEqual(await createBackup(checkpoint));

      const restored = await restoreBackup(toByteSource(backup), { ...restoreOptions(fresh.driven), hasher });
      expect(fresh.store.manifests()).toEqual([restored.checkpoint.manifest]);
      const again = await backUp(fresh);
      const [before, after] = await Promise.all(
        [backup, again].map((bytes) => verifyBackup(toByteSource(bytes), { hasher })),
      );
      expect(after?.root.cluster).toBe(CLUSTER);
      expect(after?.root.anchor).toEqual(cursor(1, 42));
      expect(after?.root.sections).toEqual(before?.root.sections);
    });

    it('holds no checkpoint and no chunks if the backup is damaged', async () => {
      const bytes = await createBackup(buildCheckpoint({ machine: items(200) }));
      const at = new SimRandom(1).bytes(2);
      const offset = ((at[0] as number) * 256 + (at[1] as number)) % bytes.length;
      bytes[offset] = (bytes[offset] as number) ^ 0x10;
      const place = make();
      let puts = 0;
      const store: SnapshotStore = { ...place.driven, put: () => void puts++ };
      await expect(restoreBackup(toByteSource(bytes), { ...restoreOptions(store), hasher })).rejects.toThrow(
        /is damaged at byte/,
      );
      expect(puts).toBe(0);
      expect(place.store.manifests()).toEqual([]);
    });

    it('holds no checkpoint if reading fails midway', async () => {
      const bytes = await createBackup(buildCheckpoint({ machine: items(16_000) }));
      const place = make();
      const source = toByteSource(bytes);
      let verified = false;
      const failing = {
        ...source,
        read: (offset: number, length: number) =>
          verified && offset > 0
            ? Promise.reject(new Error('the file is gone'))
            : source.read(offset, length),
      };
      const restoring = {
        hasher,
        begin: (root: CheckpointRoot) => {
          verified = true;
          return restoreOptions(place.driven).begin(root);
        },
      };
      await expect(restoreBackup(failing, restoring)).rejects.toThrow('the file is gone');
      expect(verified).toBe(true);
      expect(place.store.manifests()).toEqual([]);
    });

    it('is complete afterwards', async () => {
      const place = make();
      const backup = await createBackup(buildCheckpoint({ machine: items(300) }));
      const { checkpoint } = await restoreBackup(toByteSource(backup), {
        ...restoreOptions(place.driven),
        hasher,
      });
      const walk = verifyCheckpoint(checkpoint.manifest.root, hasher);
      let step = walk.next();
      while (step.done !== true) {
        const answers =
          'get' in step.value ? await chunkSourceOf(place.driven).get(step.value.get) : undefined;
        step = walk.next(answers);
      }
      expect(step.value.cluster).toBe(CLUSTER);
    });
  });
}

describe('progress', () => {
  it('never decreases, and ends at the total', async () => {
    const backup = await createBackup(buildCheckpoint({ machine: items(3000) }));
    const reported: number[] = [];
    let whole = 0;
    const progress = (done: number, all: number): void => {
      reported.push(done);
      whole = all;
    };
    const place = STORES['in memory']?.() as StoreFixture;
    await restoreBackup(toByteSource(backup), { ...restoreOptions(place.driven), hasher, progress });
    expect(reported).toEqual(reported.toSorted((a, b) => a - b));
    expect(reported.at(-1)).toBe(whole);
  });
});
