import type { ChunkName, Index, MemberKey, Term } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import type { EntryDraft } from '@smalti/core/internal';
import { encodeOutcome } from '@smalti/core-internal';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Agreement, tallyReports } from '../../src/checkpoints/agreement.ts';
import { REQUEST_GAP_MS } from '../../src/checkpoints/marker-policy.ts';
import { UNINITIALIZED_CONSENSUS } from '../../src/context/context.ts';
import { configuration, key, nodeNames } from '../engine/support/members.ts';

const NAMES = nodeNames(7);
const ROOTS = ['x', 'y', 'z'] as ChunkName[];
const subset = fc.subarray(NAMES);
const configurations = fc
  .tuple(fc.subarray(NAMES, { minLength: 1 }), subset, subset)
  .map(([voters, outgoing, learners]) => ({
    voters,
    outgoing,
    of: configuration(voters, learners, outgoing),
  }));
const reported = fc
  .array(fc.option(fc.constantFrom(...ROOTS)), { minLength: NAMES.length, maxLength: NAMES.length })
  .map((roots) => NAMES.map((name, i) => [key(name), roots[i] ?? null] as const));

type Reports = Map<MemberKey, ChunkName>;

function toReportMap(list: readonly (readonly [MemberKey, ChunkName | null])[]): Reports {
  return new Map(list.flatMap(([of, root]) => (root === null ? [] : [[of, root] as const])));
}

/**
 * Returns whether a majority of the names satisfies `yes`. This reference implementation simply counts them.
 */
function holdsForMajority(names: readonly string[], yes: (of: MemberKey) => boolean): boolean {
  return names.length === 0 || names.filter((name) => yes(key(name))).length * 2 > names.length;
}

describe('the verdict on reports', () => {
  it('is a root exactly if a majority of each configuration reported it, regardless of leader and learners', async () => {
    await fc.assert(
      fc.property(configurations, reported, ({ voters, outgoing, of }, list) => {
        const reports = toReportMap(list);
        const verdict = tallyReports(of, reports);
        const winners = ROOTS.filter((root) => {
          const yes = (member: MemberKey): boolean => reports.get(member) === root;
          return holdsForMajority(voters, yes) && holdsForMajority(outgoing, yes);
        });
        expect(winners.length).toBeLessThanOrEqual(1);
        expect(verdict.type === 'agreed' ? [verdict.root] : []).toEqual(winners);
      }),
    );
  });

  it('is a dispute exactly if no further reports can produce a root', async () => {
    await fc.assert(
      fc.property(configurations, reported, ({ of }, list) => {
        const reports = toReportMap(list);
        const now = tallyReports(of, reports);
        if (now.type === 'agreed') return;
        // The best case for a root hash is that every member that has not reported yet will report that hash.
        const possible = [...ROOTS, 'never seen' as ChunkName].some((root) => {
          const all = new Map(list.map(([member, was]) => [member, was ?? root]));
          return tallyReports(of, all).type === 'agreed';
        });
        expect(now.type).toBe(possible ? 'pending' : 'disputed');
      }),
    );
  });

  it('does not change with further reports', async () => {
    await fc.assert(
      fc.property(configurations, reported, reported, ({ of }, list, more) => {
        const reports = toReportMap(list);
        const later = new Map([...toReportMap(more), ...reports]);
        const now = tallyReports(of, reports);
        if (now.type !== 'pending') expect(tallyReports(of, later)).toEqual(now);
      }),
    );
  });

  it('H40: is what a majority reported, even if the leader reported another root', () => {
    const of = configuration(['a', 'b', 'c']);
    const [x, y] = ROOTS as [ChunkName, ChunkName, ChunkName];
    const reports = new Map([
      [key('a'), x],
      [key('b'), y],
      [key('c'), y],
    ]);
    expect(tallyReports(of, reports)).toEqual({ type: 'agreed', root: y });
  });
});

const FORMAT_CHOICE = { choose: () => ({ format: DEFAULT_CHECKPOINT_FORMAT }), onProposed: () => {} };

it('H40: a leader counts reports by the configuration at the marker, not by the newest one', () => {
  const term = 2 as Term;
  const x = 'ab'.repeat(32) as ChunkName;
  const open = { at: { index: 5, term }, configuration: configuration(['a', 'b', 'c']) };
  const roots: Reports = new Map([[key('a'), x]]);
  const outcomes: unknown[] = [];
  const context = {
    consensus: { ...UNINITIALIZED_CONSENSUS, leads: true, term },
    applied: () => ({ index: 9 as Index, term }),
    propose: (drafts: readonly EntryDraft[]) => {
      outcomes.push(...drafts.map(({ payload }) => payload));
      return [{ index: 10, term }] as never;
    },
  };
  const agreement = new Agreement(
    { abandonMs: 1e9 } as never,
    () => ({ openMarker: open, configuration: configuration(['a']) }) as never,
    { rootsAt: () => roots, get: () => undefined, getCurrent: () => null } as never,
    context,
    () => false,
    () => 0,
    FORMAT_CHOICE,
    () => [],
  );
  agreement.poll(0);
  expect(outcomes).toEqual([]);
  roots.set(key('b'), x);
  agreement.poll(1);
  expect(outcomes).toEqual([encodeOutcome({ verdict: 'agreed', marker: 5 as Index, root: x })]);
});

it('a leader abandons a checkpoint at once if two voters differ, and the third has given up', () => {
  const term = 2 as Term;
  const open = { at: { index: 5, term }, configuration: configuration(['a', 'b', 'c']) };
  const roots: Reports = new Map([[key('a'), 'ab'.repeat(32) as ChunkName]]);
  const outcomes: unknown[] = [];
  const getCurrent = (voter: MemberKey) => (voter === key('c') ? { gaveUp: 5 } : null);
  const agreement = new Agreement(
    { abandonMs: 1e9 } as never,
    () => ({ openMarker: open }) as never,
    { rootsAt: () => roots, get: () => undefined, getCurrent } as never,
    {
      consensus: { ...UNINITIALIZED_CONSENSUS, leads: true, term },
      applied: () => ({ index: 9 as Index, term }),
      propose: (drafts) => {
        outcomes.push(...drafts.map(({ payload }) => payload));
        return [{ index: 10, term }] as never;
      },
    },
    () => false,
    () => 0,
    FORMAT_CHOICE,
    () => [],
  );
  agreement.poll(0);
  expect(outcomes).toEqual([]);
  roots.set(key('b'), 'cd'.repeat(32) as ChunkName);
  agreement.poll(1);
  expect(outcomes).toEqual([encodeOutcome({ verdict: 'abandoned', marker: 5 as Index })]);
});

it('a leader that has applied the table, but not the outcome after it, proposes no second outcome', () => {
  const term = 2 as Term;
  let [applied, last] = [9, 9];
  const agreement = new Agreement(
    {} as never,
    () => ({ openMarker: { at: { index: 5, term } } }) as never,
    {} as never,
    {
      consensus: { ...UNINITIALIZED_CONSENSUS, leads: true, term },
      applied: () => ({ index: applied as Index, term }),
      propose: (drafts) => drafts.map(() => ({ index: ++last, term })) as never,
    },
    () => true,
    () => 0,
    FORMAT_CHOICE,
    () => [{} as EntryDraft],
  );
  agreement.poll(0);
  applied = 10;
  agreement.poll(1);
  expect(last).toBe(11);
});

it('a leader spaces out requested markers', () => {
  const term = 2 as Term;
  const configurationNow = configuration(['a']);
  const log = {
    openMarker: null,
    markerIndex: 5,
    markerTime: 0,
    lastChangeIndex: 5,
    bytes: 0,
    entries: 0,
    configuration: configurationNow,
  };
  let last = 10;
  const rules = {
    everyBytes: 1e9,
    everyEntries: 1e9,
    everyMs: 1e9,
    fullEveryMs: 1e9,
    scalesWithState: { bytes: false, entries: false },
    abandonMs: 1e9,
  };
  const context = {
    consensus: { ...UNINITIALIZED_CONSENSUS, leads: true, term },
    applied: () => ({ index: last as Index, term }),
    propose: () => {
      last += 1;
      log.markerIndex = last;
      return [{ index: last, term }] as never;
    },
  };
  const reports = { wantedIndex: 99, get: () => ({ format: DEFAULT_CHECKPOINT_FORMAT.version }) };
  const agreement = new Agreement(
    rules,
    () => log as never,
    reports as never,
    context,
    () => false,
    () => 0,
    FORMAT_CHOICE,
    () => [],
  );
  agreement.poll(7);
  expect(last).toBe(11);
  expect(agreement.poll(8)).toBe(REQUEST_GAP_MS - 1);
  expect(last).toBe(11);
  agreement.poll(7 + REQUEST_GAP_MS);
  expect(last).toBe(12);
});
