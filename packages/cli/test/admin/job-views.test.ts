import { expect, it } from 'vitest';
import { showListing } from '../../src/admin/job-views.ts';

function limitsLine(limits: object) {
  const queue = { name: 'mails', rateLimit: null, keyConcurrency: 1, ...limits };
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

it('a listing of jobs has no line of limits if they are null, or absent as on a node of release 0.3.0', () => {
  expect(limitsLine({ queueConcurrency: null, keyRateLimit: null, keepDead: null })).toBeUndefined();
  expect(limitsLine({})).toBeUndefined();
});

const showTasks = (tasks: object[]) =>
  showListing(
    { name: 'tasks', state: null } as never,
    {
      tasks: tasks.map((task) => ({ name: 'mail', state: 'pending', dueAt: 0, attempts: 1, ...task })),
    } as never,
  );

it('a listing of tasks shows an open attempt and the next one, unless the node omits them', () => {
  expect(showTasks([{ key: 'a', mayBeRunning: true, nextAt: 7_200_000 }, { key: 'b' }])).toMatch(
    /pending, may be running .*T02:00:00Z +-\nb +mail +pending +\S+ +1 +- +-/,
  );
});

it('a listing keeps similar keys apart', () => {
  const keys = ['a\n', 'a\\n', 'a', 'a ', '\ud800'];
  expect(showTasks(keys.map((key) => ({ key }))).match(/^\S+/gm)).toEqual([
    'KEY',
    'a\\n',
    'a\\\\n',
    'a',
    'a\\u0020',
    '\\ud800',
  ]);
});
