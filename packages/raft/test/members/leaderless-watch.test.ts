import { expect, it } from 'vitest';
import { LeaderlessWatch } from '../../src/members/leaderless-watch.ts';

it.each([
  { what: 'a long election', timeouts: 9, everyMs: 1_000, commits: 0, expected: 0 },
  { what: 'a lasting lack of a leader', timeouts: 50, everyMs: 1_000, commits: 0, expected: 1 },
  { what: 'a leader that shows only briefly', timeouts: 50, everyMs: 3_000, commits: 0, expected: 1 },
  { what: 'elections that succeed', timeouts: 50, everyMs: 1_000, commits: 1, expected: 0 },
  { what: 'rare gaps in an idle group', timeouts: 50, everyMs: 60_000, commits: 0, expected: 0 },
])('logs $expected warnings for $what', ({ timeouts, everyMs, commits, expected }) => {
  const warnings: string[] = [];
  const watch = new LeaderlessWatch(1_000, (text) => warnings.push(text));
  for (let i = 0; i < timeouts; i++) watch.record(i * everyMs, i * commits, false);
  expect(warnings).toHaveLength(expected);
});

it.each([false, true])(
  'gives advice about peers only if there are other voters (sole voter: %s)',
  (isSoleVoter) => {
    const warnings: string[] = [];
    const watch = new LeaderlessWatch(1_000, (text) => warnings.push(text));
    for (let i = 0; i < 10; i++) watch.record(i * 1_000, 0, isSoleVoter);
    expect(warnings.map((text) => /MTU|majority|each node/.test(text))).toEqual([!isSoleVoter]);
  },
);
