import { type Cursor, cursor, type GroupLog, type LogStore, SmaltiError, toIndex } from '@smalti/core';
import { BOUNDARIES } from '../suite/boundaries.ts';
import { ComplianceError, same } from '../suite/expect.ts';
import type { LogStoreCase } from './case-list.ts';
import { commands, configurationEntry, hardState, testGroupId } from './entries.ts';
import type { LogStoreFixture } from './fixture.ts';
import { applyChange, type Change, EMPTY, formatEntry, type GroupState, lastCursor } from './model.ts';

/**
 * Returns the changes that take a log from `last` across a boundary, in rounds. The store is checked and
 * reopened after each round.
 */
type ChangeRounds = (boundary: number, last: Cursor) => readonly (readonly Change[])[];

/**
 * Resets a short log to just below the boundary, and then appends, truncates and prunes across the boundary.
 */
const crossIndexBoundary: ChangeRounds = (at, { index, term }) => [
  [
    { kind: 'write', write: { entries: commands(index + 1, index + 3, term + 1) } },
    {
      kind: 'reset',
      cursor: cursor(term + 1, at - 5),
      hardState: hardState(term + 1, null, at - 5),
      configuration: configurationEntry(at - 6, term + 1),
    },
    { kind: 'write', write: { entries: commands(at - 4, at - 2, term + 1) } },
    {
      kind: 'write',
      write: {
        entries: [configurationEntry(at - 1, term + 1), ...commands(at, at + 4, term + 2)],
        hardState: hardState(term + 2, 'n2', at - 2),
      },
    },
  ],
  [{ kind: 'write', write: { truncateFrom: toIndex(at - 1), entries: commands(at - 1, at + 1, term + 3) } }],
  [
    {
      kind: 'write',
      write: { entries: [configurationEntry(at + 2, term + 3), ...commands(at + 3, at + 5, term + 3)] },
    },
    { kind: 'write', write: { truncateFrom: toIndex(at + 5), hardState: hardState(term + 3, null, at + 3) } },
    { kind: 'prune', through: at + 2 },
  ],
];

/** Writes entries, a base and a hard state whose terms cross the boundary. */
const crossTermBoundary: ChangeRounds = (at, { index }) => [
  [
    {
      kind: 'write',
      write: {
        entries: [1, 2, 3].flatMap((i) => commands(index + i, index + i, at - 2 + i)),
        hardState: hardState(at + 1, 'n2', index + 2),
      },
    },
  ],
  [{ kind: 'prune', through: index + 2 }],
];

/**
 * Gives each boundary a log of its own, so that one reopening checks all of them. If the store cannot hold
 * that many logs, each log crosses several boundaries.
 */
function boundaryCase(subject: string, roundsOf: ChangeRounds): LogStoreCase['run'] {
  return async (fixture) => {
    let store = await fixture.open();
    let logs = await openLogs(fixture, store);
    const states = logs.map(() => EMPTY);
    const expectAll = async (boundaries: readonly number[], when: string): Promise<void> => {
      for (const [i, boundary] of boundaries.entries()) {
        await expectRanges(fixture, logs[i] as GroupLog, states[i] ?? EMPTY).catch((error: unknown) => {
          throw new ComplianceError(`around ${subject} ${boundary}${when}: ${String(error)}`, {
            cause: error,
          });
        });
      }
    };
    for (let first = 0; first < BOUNDARIES.length; first += states.length) {
      const boundaries = BOUNDARIES.slice(first, first + states.length);
      const plans = boundaries.map((boundary, i) => roundsOf(boundary, lastCursor(states[i] ?? EMPTY)));
      for (const round of plans[0]?.keys() ?? []) {
        const writes = plans.map(({ [round]: changes = [] }, i) => {
          states[i] = changes.reduce(applyChange, states[i] ?? EMPTY);
          return fixture.apply(logs[i] as GroupLog, ...changes);
        });
        await Promise.all(writes);
        await expectAll(boundaries, '');
        if (!fixture.canReopen) continue;
        await fixture.close(store);
        store = await fixture.open();
        logs = await openLogs(fixture, store);
        await expectAll(boundaries, ', after reopening');
      }
    }
  };
}

/** Opens one log for each boundary, or as many as the store can hold. */
async function openLogs(fixture: LogStoreFixture, store: LogStore): Promise<readonly GroupLog[]> {
  const logs = [await fixture.openGroup(store, testGroupId(1))];
  try {
    while (logs.length < BOUNDARIES.length)
      logs.push(await fixture.openGroup(store, testGroupId(logs.length + 1)));
  } catch (error) {
    if (!(error instanceof SmaltiError) || error.code !== 'STORAGE_RANGE') throw error;
  }
  return logs;
}

/** Checks the whole log, and a range without its first and last entry. */
async function expectRanges(fixture: LogStoreFixture, log: GroupLog, state: GroupState): Promise<void> {
  await fixture.expect(log, state);
  const inner = state.entries.slice(1, -1);
  if (inner.length === 0) return;
  const [first, last] = [state.base.index + 2, state.base.index + 1 + inner.length];
  same(
    (await fixture.read(log, first, last)).map(formatEntry),
    inner.map(formatEntry),
    `entries ${first} to ${last}`,
  );
}

/** Cases for large indices and terms. */
export const boundaryCases: readonly LogStoreCase[] = [
  {
    id: 'large-indices',
    title: 'keeps its entries in order where indices cross powers of ten, 2^16 and 2^32',
    run: boundaryCase('index', crossIndexBoundary),
  },
  {
    id: 'large-terms',
    title: 'keeps terms that cross powers of ten, 2^16 and 2^32',
    run: boundaryCase('term', crossTermBoundary),
  },
];
