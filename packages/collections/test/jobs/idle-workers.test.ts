import { beforeAll, describe, expect, it } from 'vitest';
import type { Job, WorkOptions, WorkQueue } from '../../src/index.ts';
import { LockHarness, type Process, pause } from '../locks/lock-harness.ts';

const JOBS = 10;
const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

/** Starts workers with a handle each. Every process is a node of its own. */
async function setUp(processCount: number, workersEach: number, options: WorkOptions = {}, workMs = 0) {
  const harness = new LockHarness();
  const { sim, log } = harness;
  const processes = range(processCount).map((i) => harness.process(`p${i}`));
  const starts: { readonly process: Process; readonly at: number }[] = [];
  for (const process of processes) {
    const handler = async ({ value, attempt }: Job<string>): Promise<void> => {
      if (value === 'fails once' && attempt === 1) throw new Error(value);
      starts.push({ process, at: sim.now });
      await pause(process, workMs);
    };
    for (const _ of range(workersEach)) void process.collections.queue<string>('q').work(handler, options);
  }
  const queue = harness.process('producer').collections.queue<string>('q');
  /** Puts a job, and returns the time until it has started. */
  const timeStart = async (pauseMs = 1_000): Promise<number> => {
    const [at, before] = [sim.now, starts.length];
    void queue.put('');
    await sim.runFor(pauseMs);
    return (starts[before]?.at ?? Number.POSITIVE_INFINITY) - at;
  };
  // The nodes race for the first job.
  await sim.runFor(100);
  await timeStart();
  const firstIndex = log.length;
  starts.length = 0;
  const countTakes = (): number => log.slice(firstIndex).filter((op) => op === 'takejobs').length;
  return { harness, sim, queue, starts, timeStart, countTakes };
}

const putAll = (queue: WorkQueue<string>, options = {}, value = '') =>
  Promise.all(range(JOBS).map(() => queue.put(value, options)));

describe.each([
  [1, 30],
  [3, 10],
])('%i nodes with %i idle workers each', (processes, workers) => {
  it('send one request for a job, which starts as soon as with one worker', async () => {
    const [many, one] = [await setUp(processes, workers), await setUp(1, 1)];
    const aloneMs = await one.timeStart();
    for (const _ of range(JOBS)) expect(await many.timeStart()).toBeLessThanOrEqual(aloneMs + 1);
    expect(many.countTakes()).toBe(JOBS);
  });

  it.each<[string, WorkOptions, (queue: WorkQueue<string>) => Promise<unknown>, number]>([
    ['a burst', {}, putAll, 1],
    ['delayed jobs', {}, (queue) => putAll(queue, { delayMs: 500 }), 1],
    ['delayed jobs with a priority', {}, (queue) => putAll(queue, { delayMs: 500, priority: 1 }), 1],
    ['retries', { retryMs: 500 }, (queue) => putAll(queue, {}, 'fails once'), 2],
    ['a concurrency limit', { queueConcurrency: 2 }, putAll, 1],
    ['a rate limit', { rateLimit: { limit: 2, windowMs: 300 } }, putAll, 1],
    [
      'a resumed queue',
      {},
      async (queue) => {
        await queue.pause();
        await putAll(queue);
        await queue.resume();
      },
      1,
    ],
  ])('send about one request for each attempt with %s', async (_, options, put, attempts) => {
    const { sim, queue, starts, countTakes } = await setUp(processes, workers, options, 20);
    await sim.complete(put(queue));
    await sim.runFor(3_000);
    expect(starts).toHaveLength(JOBS);
    expect(countTakes()).toBeLessThanOrEqual(1.5 * attempts * JOBS);
  });
});

describe('idle workers on several nodes', () => {
  it.each(['kill', 'pause'] as const)('step in soon after a %s of the node that has won', async (fault) => {
    const { starts, timeStart } = await setUp(3, 2);
    const usualMs = await timeStart();
    starts[0]?.process.node[fault]();
    expect(await timeStart()).toBeLessThan(usualMs + 100);
    await timeStart();
    expect(await timeStart()).toBeLessThanOrEqual(usualMs + 1);
  });

  it('do not wait for a node whose only worker is busy', async () => {
    const { timeStart } = await setUp(2, 1, {}, 500);
    const usualMs = await timeStart(100);
    expect(await timeStart(100)).toBeLessThanOrEqual(usualMs + 1);
  });

  it('send one request for a job whose lease has expired', async () => {
    const { harness, sim, starts, countTakes } = await setUp(3, 10);
    harness.apply({ op: 'put', name: 'q', payloads: ['""'], delay: 0 });
    harness.apply({ op: 'take', name: 'q', lease: 1_000, attempts: 3, count: 1 });
    await sim.runFor(3_000);
    expect([starts.length, countTakes()]).toEqual([1, 1]);
  });
});

describe('a schedule that many processes declare', () => {
  const declare = ({ collections }: Process, handler: () => void, signal?: AbortSignal) =>
    collections.schedule('report', '* * * * * *', signal ? { signal } : {}, handler);
  // The first call loads the calendar module, which takes real time.
  beforeAll(() => declare(new LockHarness().process('a'), () => {}, AbortSignal.abort()));

  it('is fired by one of them', async () => {
    const harness = new LockHarness();
    let runs = 0;
    for (const i of range(10)) void declare(harness.process(`p${i}`), () => void runs++);
    await harness.sim.runFor(2_500);
    const firstIndex = harness.log.length;
    await harness.sim.runFor(5_000);
    expect(runs).toBe(7);
    expect(harness.log.slice(firstIndex).filter((op) => op === 'calendarfire')).toHaveLength(5);
  });
});
