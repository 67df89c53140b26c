import { cursor } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { checkSyncErrors, isAcknowledged, MAX_KEPT_SHARE, skipUnopened } from '../suite/disk-checks.ts';
import { blame, check } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, hardState, incompressibleCommands } from './entries.ts';
import type { LogStoreFixture } from './fixture.ts';
import { applyChange, type Change, EMPTY, formatLog, submit } from './model.ts';

const ENTRY_BYTES = 16_000;
const MAX_FAILING_WRITES = 128;
const MIN_ROUND_ENTRIES = 4;
const MAX_WRITE_ENTRIES = 512;

const FIRST: Change = { kind: 'write', write: { entries: commands(1, 5, 1), hardState: hardState(1, 'n1') } };
const SYNCED_CHANGES: readonly (readonly [id: string, name: string, change: Change])[] = [
  ['entries', 'entries', { kind: 'write', write: { entries: commands(6, 8, 1) } }],
  ['vote', 'a vote', { kind: 'write', write: { hardState: hardState(2, 'n2') } }],
  ['truncation', 'a truncation', { kind: 'write', write: { truncateFrom: cursor(1, 3).index } }],
  ['reset', 'a reset', resetTo(20)],
];

/** Cases for syncs and for the errors of the disk. */
export const diskCases: readonly LogStoreCase[] = [
  ...SYNCED_CHANGES.map(
    ([id, name, change]): LogStoreCase => ({
      id: `syncs-${id}`,
      title: `syncs ${name} to the disk before it reports success`,
      requires: ['reopen', 'crash'],
      async run(fixture) {
        fixture.disk.preparePowerLoss();
        const { log } = await fixture.openLog();
        await fixture.apply(log, FIRST);
        await fixture.disk.losePowerAfter((done) => submit(log, change, done));
        await blame(
          `the store acknowledged ${name} without a sync: sync each file after writing it, and the directory after a rename. After a power loss`,
          async () =>
            fixture.expect((await fixture.openLog()).log, [FIRST, change].reduce(applyChange, EMPTY)),
        );
      },
    }),
  ),
  {
    id: 'write-errors',
    title: 'does not swallow write errors',
    requires: ['reopen', 'crash'],
    run: (fixture) => checkFailingWrites(fixture, 'at once'),
  },
  {
    id: 'short-writes',
    title: 'does not acknowledge a write of which the disk took only a part',
    requires: ['reopen', 'crash'],
    run: (fixture) => checkFailingWrites(fixture, 'partway'),
  },
  {
    id: 'sync-errors',
    title: 'does not swallow sync errors',
    requires: ['reopen', 'crash'],
    async run(fixture) {
      const countFailures = fixture.disk.failSyncs();
      const { log } = await fixture.openLog().catch(skipUnopened);
      await checkSyncErrors(countFailures, 'writes', (index) =>
        fixture.apply(log, { kind: 'write', write: { entries: commands(index, index, 1) } }),
      );
    },
  },
];

/** Returns the cases that check that removed entries do not keep their disk space. */
export function compactionCases(maxUnfreedBytes: number): readonly LogStoreCase[] {
  return [
    {
      id: 'compaction-frees',
      title: 'frees or reuses the disk space of compacted entries',
      requires: ['reopen'],
      run: (fixture) =>
        checkGrowth(fixture, maxUnfreedBytes, 'compaction', (last) => ({ kind: 'prune', through: last - 1 })),
    },
    {
      id: 'reset-frees',
      title: 'frees or reuses the disk space of the entries that a reset removes',
      requires: ['reopen'],
      run: (fixture) => checkGrowth(fixture, maxUnfreedBytes, 'a reset', (last) => resetTo(last + 1)),
    },
  ];
}

/**
 * Writes to a failing disk until the store reports an error. Every entry that was acknowledged until then
 * must be stored.
 */
async function checkFailingWrites(fixture: LogStoreFixture, when: 'at once' | 'partway'): Promise<void> {
  const { disk } = fixture;
  const { log } = await fixture.openLog();
  await fixture.apply(log, FIRST);
  await disk.failWrites(when);
  const random = new SimRandom('failing writes');
  const acknowledged = commands(1, 5, 1);
  let hasFailed = false;
  while (!hasFailed && acknowledged.length < MAX_FAILING_WRITES) {
    const entries = incompressibleCommands(random, acknowledged.length + 1, 1, ENTRY_BYTES);
    hasFailed = !(await isAcknowledged(fixture.apply(log, { kind: 'write', write: { entries } })));
    if (!hasFailed) acknowledged.push(...entries);
  }
  await disk.repair();
  await blame(
    'the store swallows write errors, or cannot recover from them: pass each error on, and check the number of bytes written. After a restart',
    async () => {
      const stored = await fixture.read((await fixture.openLog()).log, 1, acknowledged.length);
      check(
        formatLog(EMPTY.base, stored) === formatLog(EMPTY.base, acknowledged),
        `the ${stored.length} stored entries differ from the ${acknowledged.length} acknowledged ones`,
      );
    },
  );
  if (!hasFailed) skip('no write failed, because the store writes to reserved space or in another process');
}

/**
 * Writes and removes entries until the files are clearly smaller than the bytes written. The rounds grow, so
 * a store with small files passes early, and one with large segments still gets to drop some.
 */
async function checkGrowth(
  fixture: LogStoreFixture,
  maxUnfreedBytes: number,
  name: string,
  removal: (last: number) => Change,
): Promise<void> {
  const { log } = await fixture.openLog();
  const random = new SimRandom('growth');
  await fixture.apply(log, FIRST);
  const initial = await fixture.disk.usedBytes();
  if (initial === 0) skip('the store keeps no files in its directory');
  let [written, used] = [0, initial];
  const verdict = (): string =>
    `${name} frees no disk space: the files occupy ${used} bytes after ${written} bytes were written and removed`;
  while (used > written * MAX_KEPT_SHARE) {
    check(
      used - initial <= maxUnfreedBytes,
      `${verdict()}. Delete the removed entries, or raise the option maxUnfreedBytes if the store frees them later`,
    );
    if (written > 2 * maxUnfreedBytes)
      skip(`the store reserves ${initial} bytes: raise the option maxUnfreedBytes`);
    const count = Math.min(MAX_WRITE_ENTRIES, MIN_ROUND_ENTRIES + Math.floor(written / ENTRY_BYTES / 5));
    const entries = incompressibleCommands(random, log.last.index + 1, count, ENTRY_BYTES);
    await blame(`${verdict()}. The next round failed`, () =>
      fixture.apply(log, { kind: 'write', write: { entries } }, removal(log.last.index + count)),
    );
    written += count * ENTRY_BYTES;
    used = await fixture.disk.usedBytes();
  }
}

function resetTo(index: number): Change {
  return { kind: 'reset', cursor: cursor(1, index), hardState: hardState(1, 'n1'), configuration: null };
}
