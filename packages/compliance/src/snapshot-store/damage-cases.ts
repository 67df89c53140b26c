import { Buffer } from 'node:buffer';
import type { SnapshotStore } from '@smalti/core';
import { blame, ComplianceError, check } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import { findText, flipAll, type Place, readStoredFiles } from '../suite/stored-files.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { type Checkpoint, randomCheckpoint } from './checkpoints.ts';
import type { SnapshotStoreFixture } from './fixture.ts';

const CHECKPOINT_BYTES = 100;

/** The checkpoints of a closed store, and the places at which its files name the root of the oldest one. */
interface Written {
  readonly oldest: Checkpoint;
  readonly newer: readonly Checkpoint[];
  readonly places: readonly Place[];
}

/**
 * Cases for a manifest that cannot be read. A store may refuse to open, or open without that checkpoint. But
 * it must not lose data that is still intact.
 */
export const damageCases: readonly SnapshotStoreCase[] = [
  {
    id: 'unreadable-metadata-manifest',
    title: 'does not take unreadable metadata for an empty store, after a damaged manifest',
    requires: ['reopen'],
    async run(fixture) {
      const { newer, places } = await writeAndClose(fixture);
      await flipAll(fixture.files, places, 'a manifest');
      const store = await openOrRefuse(fixture);
      if (store === null) return;
      const { length } = store.manifests();
      check(
        length >= newer.length,
        `unreadable metadata counts as empty: the store opened without an error, but has ${length} of ${newer.length} undamaged checkpoints. Throw the error instead`,
      );
    },
  },
  {
    id: 'unreadable-metadata-io',
    title: 'does not collect the chunks of a checkpoint after a read error of its manifest',
    requires: ['reopen', 'crash'],
    async run(fixture) {
      const { disk } = fixture;
      const { oldest, newer, places } = await writeAndClose(fixture);
      if (places.length === 0)
        skip("no manifest was found in the store's files, which may be compressed or encrypted");
      disk.failReads([...new Set(places.map(({ path }) => path))]);
      const store = await openOrRefuse(fixture);
      if (store !== null && store.manifests().length <= newer.length) {
        await fixture.waitForGcOf(store, oldest);
        await fixture.close(store).catch(() => {});
      }
      await disk.repair();
      await blame(
        'an unreadable manifest counts as dropped: throw the error, or suspend garbage collection. After the read error has ended',
        async () => {
          const reopened = await fixture.open();
          for (const each of [oldest, ...newer]) await fixture.expectComplete(reopened, each);
        },
      );
    },
  },
];

async function writeAndClose(fixture: SnapshotStoreFixture): Promise<Written> {
  const { files } = fixture;
  const store = await fixture.open();
  // Later commits follow the oldest manifest, so its damage cannot be a torn write.
  const oldest = randomCheckpoint(1, CHECKPOINT_BYTES);
  const newer = [2, 3].map((index) => randomCheckpoint(index, CHECKPOINT_BYTES));
  for (const each of [oldest, ...newer]) await fixture.save(store, each);
  await fixture.close(store);
  // A restart lets a database move the data out of its own journal.
  await fixture.close(await fixture.open());
  const { root } = oldest.manifest;
  return { oldest, newer, places: findText(await readStoredFiles(files), root, Buffer.from(root, 'hex')) };
}

/**
 * Returns null if the store refuses to open. Any error is a refusal, including the crash of a native library.
 */
function openOrRefuse(fixture: SnapshotStoreFixture): Promise<SnapshotStore | null> {
  return fixture
    .open()
    .catch((error: unknown) => (error instanceof ComplianceError ? Promise.reject(error) : null));
}
