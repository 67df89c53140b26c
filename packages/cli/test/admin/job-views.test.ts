import { expect, it } from 'vitest';
import { showChange, showListing } from '../../src/admin/job-views.ts';

function limitsLine(limits: object) {
  const queue = {
    name: 'mails',
    rateLimit: null,
    keyConcurrency: 1,
    queueConcurrency: null,
    keyRateLimit: null,
    keepDead: null,
    ...limits,
  };
  const listing = { jobs: [], queue };
  return /^limits: .*/m.exec(showListing({ name: 'jobs', id: null } as never, listing as never))?.[0];
}

it('a listing of jobs ends with the limits that are set, under the names of their options', () => {
  const limits = {
    rateLimit: { limit: 100, windowMs: 1_000 },
    keyConcurrency: 2,
    queueConcurrency: 1,
    keyRateLimit: { limit: 3, windowMs: 1_500 },
    keepDead: { maxAgeMs: 3_600_000, maxJobs: 0 },
  };
  expect(limitsLine(limits)).toBe(
    'limits: queueConcurrency 1, rateLimit 100 in 1 s, keyConcurrency 2, keyRateLimit 3 in 1500 ms, keepDead 0 jobs for 1 h',
  );
  expect(limitsLine({ keepDead: { maxAgeMs: null, maxJobs: 1 } })).toBe('limits: keepDead 1 job');
});

it('a listing of jobs has no line of limits if they are null', () => {
  expect(limitsLine({})).toBeUndefined();
});

it('a change of several tasks reports that it ended at the timeout', () => {
  expect(showChange({ name: 'cancel-tasks' } as never, { changed: 250, done: false })).toBe(
    'cancelled 250 tasks before the timeout: run the command again, or raise --timeout',
  );
});
