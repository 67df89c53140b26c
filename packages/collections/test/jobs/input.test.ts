import { describe, expect, it } from 'vitest';
import { markHandled, threeProcesses, warningsOf } from '../locks/lock-harness.ts';
import { collectAll, setUp } from '../support.ts';

// biome-ignore lint/suspicious/noExplicitAny: JavaScript programs pass these values
type Untyped = any;

const MINUTE = 60_000;

/** Puts a job, and takes it. */
async function taken(smalti: Untyped, queueOptions = {}, putOptions = {}): Promise<Untyped> {
  await smalti.queue('q', queueOptions).put(1, putOptions);
  return await smalti.queue('q', queueOptions).take();
}

describe('the input of a queue', () => {
  it('is decoded once for each attempt', async () => {
    const queue = setUp().collections.queue<string[]>('q');
    await queue.put(['ada']);
    const job = await queue.take();
    job?.value.pop();
    expect(job?.value).toEqual([]);
    await job?.retry();
    expect((await queue.take())?.value).toEqual(['ada']);
  });

  it('shows which values of a batch were duplicates', async () => {
    const queue = setUp().collections.queue<string>('q');
    await queue.putAll(['a'], { dedupKey: 'a' });
    const { duplicates } = await queue.putAll(['a', 'b', 'c', 'b'], { dedupKey: (value) => value });
    expect(duplicates).toEqual([0, 3]);
  });

  it('keeps the values of an iterator when a transaction is repeated', async () => {
    const { collections } = setUp();
    const [queue, cell, values] = [collections.queue('q'), collections.cell('c'), new Set([1, 2]).values()];
    let attempts = 0;
    await collections.transaction(async (tx) => {
      await tx.on(cell).get();
      if (attempts++ === 0) await cell.set(1);
      tx.on(queue).putAll(values);
    });
    expect([attempts, await queue.size()]).toEqual([2, 2]);
  });

  it('lets 0 and numeric strings on a put override the queue', async () => {
    const queue: Untyped = setUp().collections.queue('q', { priority: 5, keepResultMs: MINUTE });
    const { id } = await queue.put('plain', { priority: 0, keepResultMs: '0', delayMs: -0.2 });
    await queue.put('urgent', { priority: '7', attempts: null });
    expect(await collectAll(queue.list('waiting'))).toMatchObject([{ priority: 7 }, { priority: 0 }]);
    await expect(queue.result(id)).rejects.toThrow('keeps no result');
  });

  it.each([
    [{ delayMs: 10 * MINUTE }, [10, 10, 10], /stops doubling at 600000 ms/],
    [{ delayMs: 10 * MINUTE, maxDelayMs: Number.POSITIVE_INFINITY }, [10, 20, 40], /^$/],
    [{ delayMs: 10 * MINUTE, maxDelayMs: 20 * MINUTE }, [10, 20, 20], /^$/],
  ])('backs off as %o says', async (backoff, minutes, warning) => {
    const { sim, a, b } = threeProcesses();
    const queue = a.collections.queue('q');
    const { id } = await sim.complete(queue.put(1, { backoff }));
    void markHandled(b.collections.queue('q').work(() => Promise.reject(new Error('down'))));
    const delays: number[] = [];
    while (delays.length < minutes.length) {
      await sim.runFor(1_000);
      const { dueAt, createdAt } = (await sim.complete(queue.status(id))) ?? {};
      delays.push(Math.round((Number(dueAt) - Number(createdAt)) / MINUTE));
      await sim.complete(queue.retry(id));
    }
    expect(delays).toEqual(minutes);
    expect(warningsOf(a)).toMatch(warning);
  });

  it.each<[message: string, call: (smalti: Untyped) => Promise<unknown>]>([
    ['one key for 2 values', (smalti) => smalti.queue('q').putAll([1, 2], { dedupKey: 'k' })],
    [
      'one key for 2 values',
      (smalti) =>
        smalti.transaction((tx: Untyped) => tx.on(smalti.queue('q')).putAll([1, 2], { dedupKey: 'k' })),
    ],
    ['dedupKey is a promise', (smalti) => smalti.queue('q').put(1, { dedupKey: async () => 'k' })],
    ['delayMs is a Date', (smalti) => smalti.queue('q').put(1, { delayMs: new Date(0) })],
    ['did you mean timeLimitMs?', (smalti) => smalti.queue('q').put(1, { timeout: 1 })],
    ['did you mean dedupKey?', (smalti) => smalti.queue('q').put(1, { jobId: 'k' })],
    [
      'backoff: unknown option type',
      (smalti) => smalti.queue('q').put(1, { backoff: { type: 'fixed', delay: 1 } }),
    ],
    ['did you mean rateLimit?', (smalti) => smalti.queue('q').work(() => {}, { limiter: {} })],
    [
      'dedupUntil: unknown option extend',
      (smalti) => smalti.queue('q').put(1, { dedupKey: 'k', dedupUntil: { afterMs: 1, extend: true } }),
    ],
    ['false to remove the limit', (smalti) => smalti.queue('q').configure({ keepDead: null })],
  ])('is refused with "%s"', async (message, call) => {
    const { collections, log } = setUp();
    await expect(call(collections)).rejects.toThrow(message);
    expect(log).toEqual([]);
  });

  const kept = { keepResultMs: MINUTE };
  const stopped = { signal: AbortSignal.abort() };
  it.each<[warning: string, call: (smalti: Untyped) => Promise<unknown>]>([
    [
      'dedupKey contains "undefined"',
      (smalti) => smalti.queue('q').put(1, { dedupKey: `user:${undefined}` }),
    ],
    ['key contains "[object Object]"', (smalti) => smalti.queue('q').put({}, { key: String })],
    ['the same key for all 2 values', (smalti) => smalti.queue('q').putAll([1, 2], { dedupKey: () => 'k' })],
    [
      'stops doubling',
      (smalti) => smalti.queue('q', { backoff: { delayMs: 1_000 } }).put(1, { attempts: 11 }),
    ],
    [
      'stops doubling',
      (smalti) => smalti.queue('q', { backoff: { delayMs: MINUTE } }).work(() => {}, stopped),
    ],
    [
      'both backoff and retryMs',
      (smalti) => smalti.queue('q', { backoff: 5 }).work(() => {}, { ...stopped, retryMs: 1 }),
    ],
    ['put without keepResultMs', async (smalti) => (await taken(smalti)).done({ result: 1 })],
  ])('works, and warns once: %s', async (warning, call) => {
    const { collections, warnings } = setUp();
    await call(collections);
    await call(collections);
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  });

  it('applies the backoff and the time limit of a job from take', async () => {
    const { sim, a } = threeProcesses();
    const queue = a.collections.queue('q');
    await sim.complete(queue.put(1, { backoff: MINUTE, timeLimitMs: 500 }));
    const job = await sim.complete(queue.take());
    await sim.runFor(400);
    expect(job?.signal.aborted).toBe(false);
    await sim.runFor(200);
    expect(job?.signal.reason).toMatchObject({ code: 'TIMEOUT' });
    await sim.complete(Promise.resolve(job?.retry()));
    expect(await sim.complete(queue.take({ timeoutMs: MINUTE - 1_000 }))).toBeUndefined();
    expect(await sim.complete(queue.take({ timeoutMs: 2_000 }))).toBeDefined();
  });

  it('causes no warning if it is ordinary', async () => {
    const { collections, warnings } = setUp();
    const job = await taken(
      collections,
      { ...kept, attempts: 10, backoff: { delayMs: 1_000 } },
      { dedupKey: 'annulled' },
    );
    await job.done({ result: { at: new Date(0) } });
    expect(warnings).toEqual([]);
  });
});

describe('a deadline that passes before its job is due', () => {
  it.each<[string, (inMinutes: (count: number) => Date) => object]>([
    ['ms until runAt', (at) => ({ runAt: at(120), startWithinMs: MINUTE })],
    ['the end of the delay of 120000 ms', (at) => ({ delayMs: 2 * MINUTE, startBy: at(1) })],
    ['the end of the delay', (at) => ({ debounceMs: 2 * MINUTE, dedupKey: String, startBy: at(1) })],
  ])('is refused with "%s"', async (message, optionsAt) => {
    const { sim, harness, a } = threeProcesses();
    await sim.complete(a.collections.cell('c').set(1));
    const options = optionsAt((count) => new Date(harness.time + count * MINUTE));
    await expect(sim.complete(a.collections.queue('q').put(1, options))).rejects.toThrow(message);
  });

  it.each<[string, (inMinutes: (count: number) => Date) => object, RegExp]>([
    ['no delay', (at) => ({ startBy: at(-1) }), /startBy \(.*\) has passed/],
    ['neither a past runAt', (at) => ({ runAt: at(-5), startWithinMs: MINUTE }), /^$/],
    ['nor a short delay', (at) => ({ delayMs: MINUTE, startBy: at(2) }), /^$/],
  ])('is logged by every kind of put, in calendar time, with %s', async (_, optionsAt, warning) => {
    const { sim, harness, a, b, c } = threeProcesses();
    harness.setCalendarOffset(5 * MINUTE);
    await sim.complete(Promise.all([a, b, c].map(({ collections }) => collections.cell('c').set(1))));
    const options = optionsAt((count) => new Date(harness.time + (count - 5) * MINUTE));
    await sim.complete(a.collections.queue('q').put(1, options));
    await sim.complete(b.collections.queue('q').putAll([2, 3], options));
    await sim.complete(
      c.collections.transaction((tx) => void tx.on(c.collections.queue('q')).put(4, options)),
    );
    for (const process of [a, b, c]) expect(warningsOf(process)).toMatch(warning);
  });
});

it('configure restores the rate limit that stats has returned, also if there was none', async () => {
  const queue = setUp().collections.queue('q');
  const { rateLimit } = await queue.stats();
  await queue.configure({ rateLimit: { limit: 1, windowMs: 1_000 } });
  await queue.configure({ rateLimit });
  expect((await queue.stats()).rateLimit).toBeNull();
});
