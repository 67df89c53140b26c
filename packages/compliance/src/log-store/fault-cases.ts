import { type GroupLog, SmaltiError } from '@smalti/core';
import { check, failsWith, same } from '../suite/expect.ts';
import { checkRefusalOfDamage } from '../suite/refusal.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, hardState, NODE, OTHER_NODE, testGroupId } from './entries.ts';
import type { LogStoreFixture } from './fixture.ts';
import { applyChange, type Change, EMPTY, type GroupState } from './model.ts';

const MAX_WRITES = 2000;
const ENTRY_BYTES = 16_000;

/** Cases for full media, failing media, and directories that are locked or belong to another node. */
export const faultCases: readonly LogStoreCase[] = [
  {
    id: 'full',
    title: 'rejects a whole write when the disk is full, and resumes when space is free (H23, H32)',
    requires: ['full'],
    async run(fixture) {
      const { store, log } = await fixture.openLog();
      const before: Change = {
        kind: 'write',
        write: { entries: commands(1, 5, 1), hardState: hardState(1, 'n1') },
      };
      await fixture.apply(log, before);
      await fixture.harness.fill();
      const state = await writeUntilFull(fixture, log, applyChange(EMPTY, before));
      await fixture.expect(log, state);
      await failsWith(
        fixture.call((done) => log.probe(8 * 1024 * 1024, done)),
        'STORAGE_FULL',
        'a probe',
      );
      await fixture.harness.free();
      await fixture.call((done) => log.probe(ENTRY_BYTES, done));
      const { index } = log.last;
      const later: Change = {
        kind: 'write',
        write: { entries: commands(index + 1, index + 3, 2, ENTRY_BYTES) },
      };
      await fixture.apply(log, later);
      await fixture.expect(log, applyChange(state, later));
      if (!fixture.canReopen) return;
      await fixture.close(store);
      await fixture.expect((await fixture.openLog()).log, applyChange(state, later));
    },
  },
  {
    id: 'full-crash',
    title: 'keeps its data after a crash while full, and none of the rejected writes',
    requires: ['full', 'crash'],
    seeded: true,
    async run(fixture, seed) {
      const { log } = await fixture.openLog();
      await fixture.harness.fill();
      const state = await writeUntilFull(fixture, log, EMPTY);
      await fixture.harness.crash(seed);
      await fixture.harness.free();
      await fixture.expect((await fixture.openLog()).log, state);
    },
  },
  {
    id: 'failure',
    title: 'fails permanently when its medium fails (H23)',
    requires: ['failure'],
    seeded: true,
    async run(fixture, seed) {
      const { store, log } = await fixture.openLog();
      const faults: string[] = [];
      store.onFault(({ code }) => faults.push(code));
      const kept: Change = {
        kind: 'write',
        write: { entries: commands(1, 5, 1), hardState: hardState(1, 'n1') },
      };
      await fixture.apply(log, kept);
      await fixture.harness.breakDown(seed);
      const lost = [6, 7, 8].map((index) => {
        const work = fixture.apply(log, { kind: 'write', write: { entries: commands(index, index, 1) } });
        return failsWith(work, 'STORAGE_FAILED', `the write of ${index} on a broken medium`);
      });
      await Promise.all(lost);
      await failsWith(
        fixture.apply(log, { kind: 'write', write: {} }),
        'STORAGE_FAILED',
        'a write after a failure',
      );
      await failsWith(
        fixture.apply(log, { kind: 'prune', through: 2 }),
        'STORAGE_FAILED',
        'prunePrefix after a failure',
      );
      await failsWith(fixture.read(log, 1, 2), 'STORAGE_FAILED', 'a read after a failure');
      check(faults.length <= 1, `the fault listener was called ${faults.length} times`);
    },
  },
  {
    id: 'lock',
    title: 'refuses a second opening, and the first keeps working (H35)',
    requires: ['lock'],
    async run(fixture) {
      const { store, log } = await fixture.openLog();
      await failsWith(fixture.open(), 'STORAGE_LOCKED', 'a second opening');
      const change: Change = { kind: 'write', write: { entries: commands(1, 2, 1) } };
      await fixture.apply(log, change);
      await fixture.expect(log, applyChange(EMPTY, change));
      await fixture.close(store);
      if (fixture.canReopen) await fixture.expect((await fixture.openLog()).log, applyChange(EMPTY, change));
    },
  },
  {
    id: 'foreign',
    title: "refuses to open another node's data, names both nodes, and changes nothing (H35)",
    requires: ['foreign', 'reopen'],
    async run(fixture) {
      const { store, log } = await fixture.openLog();
      const change: Change = { kind: 'write', write: { entries: commands(1, 2, 1) } };
      await fixture.apply(log, change);
      const { identity } = store;
      await fixture.close(store);
      const opening = fixture.harness.drive(fixture.harness.open(OTHER_NODE));
      const { message } = await failsWith(opening, 'STORAGE_FOREIGN', 'opening as another node');
      check(
        message.includes(NODE) && message.includes(OTHER_NODE),
        `"${message}" should name ${NODE} and ${OTHER_NODE}`,
      );
      await failsWith(
        fixture.harness.drive(fixture.harness.open(OTHER_NODE)),
        'STORAGE_FOREIGN',
        'opening as another node again',
      );
      const again = await fixture.open();
      same(again.identity, identity, 'the identity');
      await fixture.expect(await fixture.openGroup(again, testGroupId(1)), applyChange(EMPTY, change));
    },
  },
  {
    id: 'refusal',
    title: 'changes no file when it refuses damaged data, and refuses it again at the next start',
    requires: ['files', 'crash'],
    seeded: true,
    async run(fixture, seed) {
      const { log } = await fixture.openLog();
      for (let index = 1; index <= 12; index++) {
        const write = { entries: commands(index, index, 1, 700), hardState: hardState(index, 'n1') };
        await fixture.apply(log, { kind: 'write', write });
      }
      await fixture.harness.crash(seed);
      await checkRefusalOfDamage(fixture.harness, seed, async () => {
        try {
          await fixture.open();
        } finally {
          await fixture.harness.crash(seed);
        }
      });
    },
  },
];

/**
 * Writes several changes at a time until one is refused, and checks that the later changes are refused too.
 * Returns the accepted state.
 */
async function writeUntilFull(
  fixture: LogStoreFixture,
  log: GroupLog,
  start: GroupState,
): Promise<GroupState> {
  let state = start;
  for (let writes = 0; writes < MAX_WRITES; writes += 3) {
    const first = log.last.index + 1;
    const changes = [0, 1, 2].map((i): Change => {
      return {
        kind: 'write',
        write: {
          entries: commands(first + i, first + i, 2, ENTRY_BYTES),
          hardState: hardState(2 + i + writes),
        },
      };
    });
    const codes = await Promise.all(
      changes.map((change) => fixture.apply(log, change).then(() => null, codeOf)),
    );
    const refusals = codes.filter((code) => code !== null).length;
    for (const [i, change] of changes.entries())
      if (i < codes.length - refusals) state = applyChange(state, change);
    for (const [i, code] of codes.entries()) {
      const expected = i < codes.length - refusals ? null : 'STORAGE_FULL';
      same(code, expected, `the outcome of write ${i} of 3, of which ${refusals} were refused,`);
    }
    await fixture.expect(log, state);
    if (refusals > 0) return state;
  }
  throw new Error(
    `${MAX_WRITES} writes of ${ENTRY_BYTES} bytes succeeded after fill(): use a store with small files`,
  );
}

function codeOf(error: unknown): string {
  return error instanceof SmaltiError ? error.code : String(error);
}
