import { SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type Job, UnrecoverableError } from '../../src/index.ts';
import { type Process, pause, threeProcesses, warningsOf } from '../locks/lock-harness.ts';

const FULL = new SmaltiError('OUT_OF_MEMORY', 'n1 has no memory left', { outcome: 'not-applied' });
const queueOf = ({ collections }: Process) => collections.queue<string>('q', { attempts: 1, leaseMs: 5_000 });

/**
 * Runs a job with one attempt, whose handler fails three times. Returns the attempt of each run, and the
 * number of dead jobs.
 */
async function failThrice(fail: (job: Job<string>, process: Process) => unknown, options = {}) {
  const { sim, a } = threeProcesses();
  await sim.complete(queueOf(a).put('x', options));
  const attempts: number[] = [];
  void queueOf(a).work((job) => (attempts.push(job.attempt) <= 3 ? fail(job, a) : undefined));
  await sim.runFor(30_000);
  return [attempts, await sim.complete(queueOf(a).dead.size())];
}

const NO_ATTEMPT_USED = [[1, 1, 1, 1], 0];

describe('a refusal by the group', () => {
  it.each([
    FULL,
    new Error('the order was not stored', { cause: new Error('wrapped', { cause: FULL }) }),
    new SmaltiError('OFFLINE', 'no leader'),
    new SmaltiError('OVERTAKEN', 'a new leader'),
    new SmaltiError('UNKNOWN_OUTCOME', 'no commit'),
    new SmaltiError('LINK_LOST', 'the node has no leader'),
    new SmaltiError('TIMEOUT', 'no confirmation', { details: { reason: 'unanswered' } }),
  ])('costs no attempt: %s', async (error) => {
    expect(await failThrice(() => Promise.reject(error))).toEqual(NO_ATTEMPT_USED);
  });

  it('costs no attempt through retry, or after the time limit', async () => {
    expect(await failThrice((job) => job.retry(0, { error: FULL }))).toEqual(NO_ATTEMPT_USED);
    const late = (_: unknown, process: Process) => pause(process, 200).then(() => Promise.reject(FULL));
    expect(await failThrice(late, { timeLimitMs: 100 })).toEqual(NO_ATTEMPT_USED);
  });

  it.each([
    Object.assign(new Error('another library'), { code: 'OUT_OF_MEMORY', outcome: 'not-applied' }),
    new SmaltiError('OUT_OF_MEMORY', 'a mirror is too large'),
    new SmaltiError('TIMEOUT', 'the lock was held', { outcome: 'not-applied', retryable: true }),
    new UnrecoverableError('give up', { cause: FULL }),
  ])('is not seen in %s', async (error) => {
    expect(await failThrice(() => Promise.reject(error))).toEqual([[1], 1]);
  });

  it('repeats a job ever more slowly, and is logged once a minute', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).put('x'));
    const starts: number[] = [];
    void queueOf(a).work(() => starts.push(Math.floor(sim.now / 1_000)) && Promise.reject(FULL));
    await sim.runFor(50_000);
    expect(starts).toEqual([0, 1, 2, 4, 8, 16, 26, 36, 46]);
    expect(warningsOf(a)).toMatch(
      /^queue q: jobs are given back without using an attempt.* out of memory.*$/,
    );
  });

  it('leaves time for jobs of a lower priority', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).putAll(Array(30).fill('refused'), { priority: 9 }));
    await sim.complete(queueOf(a).putAll(Array(20).fill('fits')));
    void queueOf(a).work(async ({ value }) => {
      await pause(a, 1_000);
      if (value === 'refused') throw FULL;
    });
    await sim.runFor(120_000);
    expect((await sim.complete(queueOf(a).stats())).totals).toMatchObject({ completed: 20, dead: 0 });
  });
});
