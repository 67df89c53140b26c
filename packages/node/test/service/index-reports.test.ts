import type { IndexStatus } from '@smalti/core-internal';
import { expect, it } from 'vitest';
import { toIndexReport } from '../../src/service/index-reports.ts';

const READY: IndexStatus = {
  map: 'cards',
  fields: ['-rank', 'title'],
  names: ['byRank'],
  isUnique: false,
  isDeclaredUnique: false,
  state: 'ready',
  rows: 9,
  rowsDone: 9,
  obstacle: null,
  duplicates: 0,
  duplicateKeys: [],
};

it.each<[Partial<IndexStatus>, RegExp]>([
  [{ state: 'pending', isDeclaredUnique: true }, /waits for a leader.*finish the deploy/],
  [{ state: 'stale' }, /needs a rebuild.*wait for the leader/],
  [{ state: 'building' }, /is being built: wait/],
  [{ state: 'building', obstacle: { kind: 'memory', key: 'a' } }, /out of memory.*--max-memory/],
  [{ state: 'building', obstacle: { kind: 'size', key: 'a' } }, /the row "a" does not fit.*shorten/],
  [{ names: [] }, /not declared.*run smalti drop-index cards "?-rank,title"?$/],
  [{ isUnique: true }, /refuses duplicates.*drop-index .* --unique$/],
  [{ isDeclaredUnique: true }, /allows duplicates until a leader/],
  [{ duplicates: 1, duplicateKeys: ['a', '\u001b'] }, /1 older duplicate,.*"a" and "\\u001b"$/],
  [{ duplicates: 2 }, /2 older duplicates,.*rows with the same values$/],
])('warns of an index with %j', (change, warning) => {
  expect(toIndexReport({ ...READY, ...change }, true).warnings).toEqual([expect.stringMatching(warning)]);
});

it('names no row unless it may show keys', () => {
  const obstacle = { kind: 'size', key: 'SECRET' } as const;
  const report = toIndexReport({ ...READY, obstacle, duplicates: 1, duplicateKeys: ['SECRET', 'b'] }, false);
  expect(report.warnings).toHaveLength(2);
  expect(JSON.stringify(report)).not.toContain('SECRET');
});
