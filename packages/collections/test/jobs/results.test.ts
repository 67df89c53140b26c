import { expect, expectTypeOf, it } from 'vitest';
import { cborCodec, type JsonForm } from '../../src/index.ts';
import { markHandled, threeProcesses, warningsOf } from '../locks/lock-harness.ts';
import { collectAll, setUp } from '../support.ts';

const KEPT = { keepResultMs: 60_000 };

it.each([new Map([['a', 1]]), Buffer.of(1), Number.NaN])(
  'a job whose result would lose %o runs once, and its result is dropped',
  async (part) => {
    const { sim, a, b } = threeProcesses();
    const queue = a.collections.queue('q', KEPT);
    const { id } = await sim.complete(queue.put(1, { batch: 'b' }));
    const attempts: number[] = [];
    void markHandled(b.collections.queue('q').work(({ attempt }) => attempts.push(attempt) && { part }));
    await expect(sim.complete(queue.result(id))).rejects.toMatchObject({
      details: { reason: 'result-dropped' },
    });
    const members = await sim.complete(collectAll(a.collections.batch('b').members()));
    expect([attempts, members]).toMatchObject([[1], [{ state: 'completed', resultDropped: true }]]);
    expect(warningsOf(b)).toContain('result.part is');
  },
);

it('a Date in a result becomes text, whatever the codec is', async () => {
  const { collections, warnings } = setUp();
  const queue = collections.queue<unknown, { at: Date }>('q', { ...KEPT, codec: cborCodec() });
  const { id } = await queue.put(1);
  await (await queue.take())?.done({ result: { at: new Date(0), all: [undefined] } });
  const result = await queue.result(id);
  expectTypeOf(result).toEqualTypeOf<{ at: string }>();
  expect([result, warnings]).toEqual([{ at: '1970-01-01T00:00:00.000Z', all: [null] }, []]);
});

it('a step that loses content warns, and does not fail', async () => {
  const { sim, a } = threeProcesses();
  const queue = a.collections.queue('q');
  await sim.complete(queue.put(1));
  const job = await sim.complete(queue.take());
  if (job === undefined) throw new Error('the job is missing');
  const result = await sim.complete(job.step('s', () => ({ at: new Date(0), tags: new Set(['a']) })));
  expectTypeOf(result).toEqualTypeOf<{ at: string; tags: Record<never, never> }>();
  expect(result).toEqual({ at: '1970-01-01T00:00:00.000Z', tags: {} });
  expect(warningsOf(a)).toContain('in step s, result.tags is a Set');
});

it('a progress report that would lose content is dropped', async () => {
  const { collections, warnings } = setUp();
  const queue = collections.queue('q');
  const { id } = await queue.put(1);
  const job = await queue.take();
  await job?.progress({ share: 0.5 });
  await job?.progress({ share: Number.NaN });
  expect((await queue.status(id))?.progress).toEqual({ share: 0.5 });
  expect(warnings).toEqual([expect.stringContaining('progress.share is NaN')]);
});

it('JsonForm describes a round trip', () => {
  expectTypeOf<JsonForm<unknown>>().toBeUnknown();
  expectTypeOf<JsonForm<'a' | undefined>>().toEqualTypeOf<'a' | undefined>();
  expectTypeOf<JsonForm<[Date, undefined]>>().toEqualTypeOf<[string, null]>();
  expectTypeOf<JsonForm<{ a?: Date[]; b: unknown; run(): void }>>().toEqualTypeOf<{
    a?: string[];
    b: unknown;
  }>();
});
