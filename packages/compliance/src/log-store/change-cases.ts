import { cursor, toIndex } from '@smalti/core';
import { failsWith, same } from '../suite/expect.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, configurationEntry, hardState } from './entries.ts';
import { applyChange, type Change, EMPTY } from './model.ts';

/** Entries 1 to 10, with terms 1 1 1 2 2 2 3 3 3 3 and configurations at 2, 5 and 8. */
const INITIAL_LOG: Change = {
  kind: 'write',
  write: {
    entries: [
      ...commands(1, 1, 1),
      configurationEntry(2, 1),
      ...commands(3, 3, 1),
      ...commands(4, 4, 2),
      configurationEntry(5, 2),
      ...commands(6, 6, 2),
      ...commands(7, 7, 3),
      configurationEntry(8, 3),
      ...commands(9, 10, 3),
    ],
    hardState: hardState(3, 'n2', 4),
  },
};

/**
 * Applies the changes to a log that is initialized with `INITIAL_LOG`, and checks the log against the model
 * after each change.
 */
function checkChanges(...changes: readonly Change[]): LogStoreCase['run'] {
  return async (fixture) => {
    const { log } = await fixture.openLog();
    let state = EMPTY;
    for (const change of [INITIAL_LOG, ...changes]) {
      await fixture.apply(log, change);
      state = applyChange(state, change);
      await fixture.expect(log, state);
    }
    const { index, term } = log.last;
    const more: Change = { kind: 'write', write: { entries: commands(index + 1, index + 2, term + 1) } };
    await fixture.apply(log, more);
    await fixture.expect(log, applyChange(state, more));
  };
}

const prune = (through: number): Change => ({ kind: 'prune', through });
const reset = (term: number, index: number, configuration = configurationEntry(2, 1)): Change => ({
  kind: 'reset',
  cursor: cursor(term, index),
  hardState: hardState(5, 'n3', index),
  configuration,
});
const truncate = (from: number, to: number, term: number): Change => ({
  kind: 'write',
  write: { truncateFrom: toIndex(from), entries: commands(from, to, term) },
});

/** Cases for truncating, pruning, resetting and the hard state. */
export const changeCases: readonly LogStoreCase[] = [
  {
    id: 'lists',
    title: 'tracks terms, runs of terms and configurations',
    run: checkChanges(),
  },
  {
    id: 'truncate-overwrite',
    title: 'replaces a suffix by a longer one, a shorter one, and nothing',
    run: checkChanges(truncate(9, 14, 4), truncate(5, 6, 5), truncate(3, 2, 6)),
  },
  {
    id: 'truncate-all',
    title: 'replaces the whole log',
    run: checkChanges(truncate(1, 3, 7)),
  },
  {
    id: 'truncate-nothing',
    title: 'ignores a truncation beyond its end',
    run: checkChanges(truncate(11, 12, 4)),
  },
  {
    id: 'hard-state',
    title: 'replaces the hard state, with entries and without',
    run: checkChanges(
      { kind: 'write', write: { hardState: hardState(6, null, 5) } },
      { kind: 'write', write: { hardState: hardState(6, 'n3', 5) } },
      {
        kind: 'write',
        write: { entries: commands(11, 11, 6), hardState: { ...hardState(7, null, 9), doubt: true } },
      },
      { kind: 'write', write: {} },
    ),
  },
  {
    id: 'prune',
    title: 'prunes a prefix once, keeps indices, and knows the term and the configuration at its base',
    run: checkChanges(prune(1), prune(4), prune(4), prune(2), prune(0), prune(5), prune(9)),
  },
  {
    id: 'prune-all',
    title: 'prunes everything, and accepts further appends',
    run: checkChanges(prune(10), prune(10), prune(3)),
  },
  {
    id: 'prune-beyond',
    title: 'refuses to prune beyond its end, and stays unchanged',
    async run(fixture) {
      const { log } = await fixture.openLog();
      await fixture.apply(log, INITIAL_LOG);
      await failsWith(fixture.apply(log, prune(11)), 'STORAGE_RANGE', 'pruning beyond the end');
      await fixture.expect(log, applyChange(EMPTY, INITIAL_LOG));
    },
  },
  {
    id: 'reset-forward',
    title: 'is empty after a reset beyond its end',
    run: checkChanges(reset(4, 20, configurationEntry(18, 4))),
  },
  {
    id: 'reset-keeps-suffix',
    title: 'keeps the entries after the cursor of a reset if it has exactly that entry (H36)',
    run: checkChanges(
      reset(2, 6, configurationEntry(5, 2)),
      reset(3, 7, configurationEntry(5, 2)),
      reset(3, 7, configurationEntry(5, 2)),
    ),
  },
  {
    id: 'reset-drops-suffix',
    title: 'drops the entries after the cursor of a reset if that entry has another term',
    run: checkChanges(reset(3, 6, configurationEntry(6, 3))),
  },
  {
    id: 'reset-at-end',
    title: 'resets to its last entry, and to its base',
    run: checkChanges(reset(3, 10, configurationEntry(8, 3)), reset(3, 10, configurationEntry(8, 3))),
  },
  {
    id: 'reset-without-configuration',
    title: 'has no configuration before the cursor if the reset gives none',
    run: checkChanges({ kind: 'reset', cursor: cursor(9, 30), hardState: hardState(9), configuration: null }),
  },
  {
    id: 'many-terms',
    title: 'stays correct when a log with many terms is pruned and truncated within them',
    async run(fixture) {
      const { log } = await fixture.openLog();
      const entries = Array.from({ length: 300 }, (_, i) =>
        commands(i + 1, i + 1, Math.ceil((i + 1) / 3)),
      ).flat();
      const changes: Change[] = [
        { kind: 'write', write: { entries } },
        prune(100),
        truncate(251, 260, 200),
        prune(200),
      ];
      await fixture.apply(log, ...changes);
      await fixture.expect(log, changes.reduce(applyChange, EMPTY));
      same((await fixture.read(log, 205, 210)).length, 6, 'entries 205 to 210');
    },
  },
];
