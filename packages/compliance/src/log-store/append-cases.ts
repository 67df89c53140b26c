import { toIndex } from '@smalti/core';
import { checkDescriptor } from '@smalti/core-internal';
import { check, failsWith, same } from '../suite/expect.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, configurationEntry, hardState, NODE, testGroupId } from './entries.ts';
import { throwsSync } from './fixture.ts';
import { applyChange, type Change, EMPTY, frameHex, submit } from './model.ts';

const write = (entries: ReturnType<typeof commands>): Change => ({ kind: 'write', write: { entries } });

/** Cases for appending, reading and the order of completions. */
export const appendCases: readonly LogStoreCase[] = [
  {
    id: 'empty',
    title: 'is empty when new, and reports its identity',
    async run(fixture) {
      const { store, log } = await fixture.openLog();
      checkDescriptor(store.descriptor, 'log-store');
      same(store.identity.node, NODE, 'identity.node');
      check(/^[0-9a-f]{32}$/.test(store.identity.incarnation), 'the incarnation should be 32 hex digits');
      same(store.groups, [testGroupId(1)], 'groups');
      await fixture.expect(log, EMPTY);
      await fixture.close(store);
    },
  },
  {
    id: 'visible-at-once',
    title: 'shows a write as soon as it is submitted, to getters and to reads',
    async run(fixture) {
      const { log } = await fixture.openLog();
      const change = write([...commands(1, 3, 1), configurationEntry(4, 1)]);
      const state = applyChange(EMPTY, change);
      const completed = fixture.apply(log, change);
      fixture.expectVisible(log, state);
      await fixture.expect(log, state);
      await completed;
      await fixture.expect(log, state);
    },
  },
  {
    id: 'frames',
    title: 'returns the frames that were written, byte for byte, small and large',
    async run(fixture) {
      const { log } = await fixture.openLog();
      const entries = [0, 1, 475, 476, 477, 5000, 300_000].flatMap((bytes, i) =>
        commands(i + 1, i + 1, 1, bytes),
      );
      await fixture.apply(log, write(entries));
      same((await fixture.readAll(log)).map(frameHex), entries.map(frameHex), 'the frames');
      check(log.bytes > 300_000, `bytes is ${log.bytes}, less than what was written`);
    },
  },
  {
    id: 'read-range',
    title: 'reads an inclusive range, clamped to the entries it has',
    async run(fixture) {
      const { log } = await fixture.openLog();
      await fixture.apply(log, write(commands(1, 10, 1)));
      const indices = async (first: number, last: number): Promise<number[]> =>
        (await fixture.read(log, first, last)).map(({ index }) => index);
      same(await indices(3, 5), [3, 4, 5], 'read(3, 5)');
      same(await indices(9, 50), [9, 10], 'read(9, 50)');
      same(await indices(0, 2), [1, 2], 'read(0, 2)');
      same(await indices(11, 20), [], 'read(11, 20)');
      same(await indices(6, 5), [], 'read(6, 5)');
      await fixture.apply(log, { kind: 'prune', through: 4 });
      same(await indices(1, 6), [5, 6], 'read(1, 6) after pruning to 4');
      same(await indices(1, 4), [], 'read(1, 4) after pruning to 4');
    },
  },
  {
    id: 'read-budget',
    title: 'reads no more than the byte budget, and at least one entry',
    async run(fixture) {
      const { log } = await fixture.openLog();
      const entries = commands(1, 10, 1, 100);
      await fixture.apply(log, write(entries));
      const frame = entries[0]?.frame.length ?? 0;
      const count = async (maxBytes: number): Promise<number> =>
        (await fixture.read(log, 2, 9, maxBytes)).length;
      same(await count(3 * frame), 3, `entries within ${3 * frame} bytes`);
      same(await count(3 * frame - 1), 2, `entries within ${3 * frame - 1} bytes`);
      same(await count(0), 1, 'entries within 0 bytes');
    },
  },
  {
    id: 'ordered-completions',
    title: 'completes writes in submission order, once each, and never synchronously',
    async run(fixture) {
      const { log } = await fixture.openLog();
      const order: number[] = [];
      const changes: Change[] = [];
      let next = 1;
      for (let i = 1; i <= 40; i++) {
        if (i % 5 === 0) changes.push({ kind: 'write', write: {} });
        else if (i % 7 === 0) changes.push({ kind: 'write', write: { hardState: hardState(i) } });
        else changes.push(write(commands(next, next++, 1, i * 50)));
      }
      const completions = changes.map((change, i) =>
        fixture.call((done) =>
          submit(log, change, (error) => {
            order.push(i);
            done(error);
          }),
        ),
      );
      await fixture.harness.drive(Promise.all(completions));
      same(
        order,
        changes.map((_, i) => i),
        'the order of completions',
      );
    },
  },
  {
    id: 'refuses-holes',
    title: 'rejects non-consecutive entries, and stays unchanged',
    async run(fixture) {
      const { log } = await fixture.openLog();
      const changes = [write(commands(1, 5, 2)), { kind: 'prune', through: 2 } as const];
      await fixture.apply(log, ...changes);
      const state = changes.reduce(applyChange, EMPTY);
      const never = (): void => {};
      throwsSync(() => log.write({ entries: commands(7, 7, 2) }, never), 'InvariantError', 'a gap');
      throwsSync(
        () => log.write({ entries: commands(5, 6, 2) }, never),
        'InvariantError',
        'an overlap without truncateFrom',
      );
      const below = { truncateFrom: toIndex(2), entries: commands(2, 3, 3) };
      throwsSync(() => log.write(below, never), 'InvariantError', 'a truncation of pruned entries (H22)');
      const beside = { truncateFrom: toIndex(5), entries: commands(4, 4, 3) };
      throwsSync(() => log.write(beside, never), 'InvariantError', 'entries before the truncation');
      await fixture.expect(log, state);
      await fixture.apply(log, write(commands(6, 6, 2)));
      await fixture.expect(log, applyChange(state, write(commands(6, 6, 2))));
    },
  },
  {
    id: 'groups',
    title: 'keeps the logs of many groups apart',
    async run(fixture) {
      const { store, log: first } = await fixture.openLog(testGroupId(0));
      const logs = [first];
      for (let i = 1; i < 20; i++) logs.push(await fixture.openGroup(store, testGroupId(i)));
      const changes = logs.map((_, i): Change => {
        return {
          kind: 'write',
          write: { entries: commands(1, i + 1, i + 1), hardState: hardState(i + 1, `v${i}`) },
        };
      });
      await fixture.harness.drive(
        Promise.all(logs.map((log, i) => fixture.apply(log, changes[i] as Change))),
      );
      for (const [i, log] of logs.entries())
        await fixture.expect(log, applyChange(EMPTY, changes[i] as Change));
      same([...store.groups].sort(), logs.map(({ group }) => group).sort(), 'groups');
    },
  },
  {
    id: 'close',
    title: 'completes writes in flight when it is closed, and rejects later ones',
    async run(fixture) {
      const { store, log } = await fixture.openLog();
      let completed = 0;
      for (let i = 1; i <= 5; i++) {
        log.write({ entries: commands(i, i, 1) }, (error) => {
          if (error === null) completed += 1;
        });
      }
      await fixture.call((done) => log.close(done));
      same(completed, 5, 'writes that completed before close did');
      await failsWith(
        fixture.apply(log, { kind: 'write', write: {} }),
        'STORAGE_CLOSED',
        'a write after close',
      );
      await fixture.expect(
        await fixture.openGroup(store, testGroupId(1)),
        applyChange(EMPTY, write(commands(1, 5, 1))),
      );
      await fixture.close(store);
      await failsWith(fixture.openGroup(store, testGroupId(2)), 'STORAGE_CLOSED', 'openGroup after close');
    },
  },
];
