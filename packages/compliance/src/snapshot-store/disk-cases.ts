import { Buffer } from 'node:buffer';
import type { SnapshotStore, StoreCallback } from '@smalti/core';
import { checkSyncErrors, isAcknowledged, MAX_KEPT_SHARE, skipUnopened } from '../suite/disk-checks.ts';
import { blame, check } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import { findBytes, readStoredFiles, type StoredFile } from '../suite/stored-files.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { type Checkpoint, randomCheckpoint } from './checkpoints.ts';
import type { SnapshotStoreFixture } from './fixture.ts';

const SMALL_BYTES = 100;
/**
 * A checkpoint of this size has several chunks that are larger than the part of a write that a failing disk
 * takes.
 */
const LARGE_BYTES = 160_000;
const MIN_SAMPLED_BYTES = 2000;
const SAMPLES_PER_CHUNK = 3;
const SAMPLE_BYTES = 32;
const MAX_FAILING_CHECKPOINTS = 16;
const MAX_ROUND_BYTES = 8_000_000;
const SWALLOWS_ERRORS = 'the store swallows write errors';
const LOST_WRITES = `${SWALLOWS_ERRORS}, or cannot recover from them: pass each error on, and check the number of bytes written. After a restart`;

/** A change of a store that has the checkpoints `first` and `second`. */
interface Change {
  /** Puts the chunks that the change needs. */
  readonly prepare?: (store: SnapshotStore) => Promise<void>;
  readonly submit: (store: SnapshotStore, done: StoreCallback) => void;
  /** The checkpoints after the change. */
  readonly result: readonly Checkpoint[];
}

type PlanChange = (fixture: SnapshotStoreFixture, first: Checkpoint, second: Checkpoint) => Change;

const CHANGES: readonly (readonly [id: string, name: string, plan: PlanChange])[] = [
  [
    'commit',
    'a checkpoint',
    (fixture, first, second) => {
      // A store may discard chunks without a manifest when it opens, so only a commit shows that a put lasts.
      const third = randomCheckpoint(30, LARGE_BYTES);
      return {
        prepare: (store) => fixture.put(store, third.chunks),
        submit: (store, done) => store.commit(third.manifest, done),
        result: [first, second, third],
      };
    },
  ],
  [
    'agreement',
    'a replaced manifest',
    (_, first, second) => {
      const manifest = { ...second.manifest, agreed: true };
      return {
        submit: (store, done) => store.commit(manifest, done),
        result: [first, { ...second, manifest }],
      };
    },
  ],
  [
    'drop',
    'a drop',
    (_, first, second) => ({
      submit: (store, done) => store.drop(first.manifest.anchor, done),
      result: [second],
    }),
  ],
];

/** Cases for syncs and for the errors of the disk. */
export const diskCases: readonly SnapshotStoreCase[] = [
  ...CHANGES.map(([id, name, plan]) =>
    diskCase(`syncs-${id}`, `syncs ${name} to the disk before it reports success`, async (fixture) => {
      fixture.disk.preparePowerLoss();
      const { store, change } = await openForChange(fixture, plan);
      await fixture.disk.losePowerAfter(
        (done) => change.submit(store, done),
        async () => await change.prepare?.(store),
      );
      await blame(
        `the store acknowledged ${name} without a sync: sync each file after writing it, and the directory after a rename or a removal. After a power loss`,
        () => expectAfterRestart(fixture, change.result),
      );
    }),
  ),
  diskCase('write-errors', 'does not swallow write errors in a put', (fixture) =>
    checkFailingPuts(fixture, 'at once'),
  ),
  ...CHANGES.map(([id, name, plan]) =>
    diskCase(
      `write-errors-${id}`,
      `does not swallow write errors when it records ${name}`,
      async (fixture) => {
        const { disk } = fixture;
        const { store, change } = await openForChange(fixture, plan);
        await change.prepare?.(store);
        await disk.failWrites('at once');
        // The change may succeed without a write, for example by removing a file.
        if (!(await isAcknowledged(fixture.call((done) => change.submit(store, done))))) return;
        await disk.repair();
        await blame(LOST_WRITES, () => expectAfterRestart(fixture, change.result));
      },
    ),
  ),
  diskCase('short-writes', 'does not acknowledge a put of which the disk took only a part', (fixture) =>
    checkFailingPuts(fixture, 'partway'),
  ),
  diskCase('sync-errors', 'does not swallow sync errors in a put', async (fixture) => {
    const countFailures = fixture.disk.failSyncs();
    const store = await fixture.openForPuts().catch(skipUnopened);
    await checkSyncErrors(countFailures, 'puts', (count) =>
      fixture.put(store, randomCheckpoint(count, SMALL_BYTES).chunks),
    );
  }),
  diskCase('sync-errors-commit', 'does not swallow sync errors in a commit', async (fixture) => {
    const countFailures = fixture.disk.failSyncs();
    const store = await fixture.openForPuts().catch(skipUnopened);
    const [even, odd] = [randomCheckpoint(10, SMALL_BYTES, 0), randomCheckpoint(10, SMALL_BYTES, 1)];
    await fixture.put(store, new Map([...even.chunks, ...odd.chunks])).catch(skipUnopened);
    await checkSyncErrors(countFailures, 'commits', (count) =>
      fixture.commit(store, (count % 2 === 0 ? even : odd).manifest),
    );
  }),
];

/**
 * Returns the case that saves and drops checkpoints until the files are clearly smaller than the bytes
 * written. The checkpoints grow, so a store with small files passes early, and one with large files still
 * gets to remove some.
 */
export function growthCase(maxUnfreedBytes: number): SnapshotStoreCase {
  return {
    id: 'drop-frees',
    title: 'frees or reuses the disk space of the chunks of dropped checkpoints',
    requires: ['reopen'],
    async run(fixture) {
      const { disk } = fixture;
      const store = await fixture.open();
      await fixture.save(store, randomCheckpoint(1, SMALL_BYTES));
      const initial = await disk.usedBytes();
      if (initial === 0) skip('the store keeps no files in its directory');
      let [written, used] = [0, initial];
      const hasFreed = async (): Promise<boolean> => {
        used = await disk.usedBytes();
        return used <= written * MAX_KEPT_SHARE;
      };
      const verdict = (): string =>
        `the store never frees a chunk's disk space: the files occupy ${used} bytes after checkpoints of ${written} bytes were written and dropped`;
      for (let index = 2; !(await hasFreed()); index++) {
        if (used - initial > maxUnfreedBytes) {
          await fixture.waitForBackground(hasFreed);
          check(
            await hasFreed(),
            `${verdict()}. Delete the chunks that no manifest or lease reaches, or raise the option maxUnfreedBytes if the store frees them later`,
          );
          return;
        }
        if (written > 2 * maxUnfreedBytes)
          skip(`the store reserves ${initial} bytes: raise the option maxUnfreedBytes`);
        const next = randomCheckpoint(
          index,
          Math.min(MAX_ROUND_BYTES, LARGE_BYTES + Math.floor(written / 5)),
        );
        await blame(`${verdict()}. The next round failed`, async () => {
          await fixture.save(store, next);
          await fixture.drop(store, next);
        });
        written += next.manifest.bytes;
        await fixture.waitForGc();
      }
    },
  };
}

function diskCase(id: string, title: string, run: SnapshotStoreCase['run']): SnapshotStoreCase {
  return { id, title, requires: ['reopen', 'crash'], run };
}

async function openForChange(fixture: SnapshotStoreFixture, plan: PlanChange) {
  const store = await fixture.openForPuts();
  const [first, second] = [randomCheckpoint(10, SMALL_BYTES), randomCheckpoint(20, SMALL_BYTES)];
  for (const each of [first, second]) await fixture.save(store, each);
  return { store, change: plan(fixture, first, second) };
}

/** Opens the store, and asserts that it has exactly these checkpoints. */
async function expectAfterRestart(
  fixture: SnapshotStoreFixture,
  checkpoints: readonly Checkpoint[],
): Promise<void> {
  const store = await fixture.open();
  fixture.expectManifests(
    store,
    checkpoints.map(({ manifest }) => manifest),
  );
  for (const each of checkpoints) await fixture.expectComplete(store, each);
}

/**
 * Saves checkpoints on a failing disk until the store reports an error. Every checkpoint that was
 * acknowledged until then must be stored.
 */
async function checkFailingPuts(fixture: SnapshotStoreFixture, when: 'at once' | 'partway'): Promise<void> {
  const { disk } = fixture;
  const store = await fixture.openForPuts();
  const first = randomCheckpoint(1, SMALL_BYTES);
  await fixture.save(store, first);
  const probe = randomCheckpoint(2, MIN_SAMPLED_BYTES);
  await fixture.put(store, probe.chunks);
  const canFindChunks = when === 'at once' && areInFiles(probe, await readStoredFiles(disk));
  await disk.failWrites(when);
  const acknowledged = [first];
  const save = async (next: Checkpoint): Promise<void> => {
    // The commit may report an error of its own, which would hide that the put has swallowed one.
    const bug = `${SWALLOWS_ERRORS}: pass each error on. It acknowledged a put on a failing disk`;
    await fixture.put(store, next.chunks);
    check(
      !canFindChunks || areInFiles(next, await readStoredFiles(disk)),
      `${bug}, but its files lack the chunks`,
    );
    for (const name of next.chunks.keys())
      check((await fixture.get(store, name)) !== null, `${bug}, but cannot read chunk ${name}`);
    await fixture.commit(store, next.manifest);
    acknowledged.push(next);
  };
  let hasFailed = false;
  while (!hasFailed && acknowledged.length < MAX_FAILING_CHECKPOINTS)
    hasFailed = !(await isAcknowledged(save(randomCheckpoint(10 + acknowledged.length, LARGE_BYTES))));
  await disk.repair();
  await blame(LOST_WRITES, async () => {
    const reopened = await fixture.open();
    for (const each of acknowledged) await fixture.expectComplete(reopened, each);
  });
  if (!hasFailed) skip('no write failed, because the store writes to reserved space or in another process');
}

/**
 * Returns true if the files hold a sample of each large chunk. There are several samples, because a database
 * splits a chunk over its pages.
 */
function areInFiles({ chunks }: Checkpoint, files: readonly StoredFile[]): boolean {
  const hasSample = (bytes: Uint8Array, i: number): boolean => {
    const start = Math.floor((bytes.length * (i + 1)) / (SAMPLES_PER_CHUNK + 2));
    return findBytes(files, Buffer.from(bytes.subarray(start, start + SAMPLE_BYTES)), 0).length > 0;
  };
  return [...chunks.values()]
    .filter(({ length }) => length >= MIN_SAMPLED_BYTES)
    .every((bytes) => Array.from({ length: SAMPLES_PER_CHUNK }).some((_, i) => hasSample(bytes, i)));
}
