import { describe, expect, it } from 'vitest';
import { type Job, UnrecoverableError } from '../../src/index.ts';
import { backend } from '../backend.ts';
import { markHandled, threeProcesses } from '../locks/lock-harness.ts';

const HOUR_MS = 3_600_000;
const WEEK_MS = 168 * HOUR_MS;

function group() {
  const { sim, harness, a, b, c } = threeProcesses();
  // This timer keeps the simulation from skipping ahead while it waits for a read.
  const beat = (): unknown => c.node.clock.setTimer(50, beat);
  beat();
  const smalti = a.collections;
  const [parts, wholes] = [smalti.queue<string>('parts'), smalti.queue<string>('wholes')];
  const take = async (queue = parts) => (await queue.take({ timeoutMs: 500 })) as Job<string>;
  const kill = async (queue = parts) =>
    (await take(queue)).retry(0, { error: new UnrecoverableError('broken') });
  return { sim, harness, smalti, other: b.collections, parts, wholes, take, kill, batch: smalti.batch('b') };
}

type Group = ReturnType<typeof group>;

function scenario(title: string, run: (all: Group) => Promise<void>): void {
  it(title, async () => {
    const all = group();
    await all.sim.complete(run(all));
  });
}

async function collect<T>(items: AsyncIterable<T> | undefined): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items ?? []) all.push(item);
  return all;
}

describe('a held job', () => {
  scenario(
    'is delayed until its batch has completed, and reads the results',
    async ({ parts, wholes, take, other }) => {
      await parts.putAll(['text', 'nothing'], { batch: 'bücher' });
      await parts.put('circular', { batch: 'bücher' });
      const { id } = await wholes.put('whole', { after: 'bücher' });
      const status = await wholes.status(id);
      expect([status?.state, status?.after, status?.dueAt]).toEqual(['delayed', 'bücher', undefined]);
      expect(await wholes.stats()).toMatchObject({ waiting: 0, delayed: 1, oldestWaitingAt: null });
      expect(await collect(wholes.list('delayed'))).toMatchObject([{ id }]);
      expect((await wholes.retry(id)).changed).toBe(false);
      expect(await take(wholes)).toBeUndefined();

      const results: Record<string, unknown> = { text: 'é', circular: 1n };
      void markHandled(other.queue<string>('parts').work((job) => results[job.value]));
      const { after } = await take(wholes);
      expect(await after?.status()).toMatchObject({
        name: 'bücher',
        total: 3,
        completed: 3,
        held: 0,
        ended: true,
      });
      const member = { id: expect.any(String), queue: 'parts', state: 'completed' };
      expect(await collect(after?.members())).toStrictEqual([
        { ...member, result: 'é' },
        { ...member, result: undefined },
        { ...member, resultDropped: true },
      ]);
    },
  );

  const failures: Record<string, (all: Group, id: string | null) => unknown> = {
    dies: ({ kill }) => kill(),
    'dies in a queue that keeps no dead jobs': ({ parts, kill }) =>
      parts.configure({ keepDead: { maxJobs: 0 } }).then(() => kill()),
    'is cancelled': ({ parts }, id) => parts.cancel(id),
    'is drained': ({ parts }) => parts.drain(),
    'is destroyed': ({ parts }) => parts.destroy(),
    'passes its deadline': ({ harness }) => harness.jump(61_000),
  };
  for (const [how, fail] of Object.entries(failures))
    scenario(`dies, or runs anyway, if a member ${how}`, async (all) => {
      const member = await all.parts.put('part', { batch: 'b', startWithinMs: 60_000 });
      const { id } = await all.wholes.put('strict', { after: 'b' });
      await all.wholes.put('lenient', { after: 'b', onBatchFailure: 'run' });
      await fail(all, member.id);
      const job = await all.take(all.wholes);
      expect([job.value, await job.after?.status()]).toMatchObject(['lenient', { failed: 1, unfinished: 0 }]);
      expect((await all.wholes.status(id))?.reason).toContain('batch b failed: 1 of 1 members');
    });

  scenario('is held again after a requeue, by its own run', async ({ smalti, parts, wholes, take, kill }) => {
    const member = await parts.put('monday', { batch: 'b' });
    const { id } = await wholes.put('monday', { after: 'b' });
    await kill();
    expect(await take(wholes)).toBeUndefined();
    await parts.put('tuesday', { batch: 'b', delayMs: 60_000 });
    await parts.retry(member.id);
    await wholes.retry(id);
    const job = await take();
    await smalti.transaction((tx) => {
      tx.on(parts).put('more', { batch: 'b' });
      tx.done(job);
    });
    expect(await take(wholes)).toBeUndefined();
    await (await take()).done();
    expect(await (await take(wholes)).after?.status()).toMatchObject({ total: 2, completed: 2 });
  });

  scenario(
    'may precede its members in a transaction, also under a used name',
    async ({ smalti, parts, wholes, take }) => {
      for (const day of ['monday', 'tuesday']) {
        const { jobIds } = await smalti.transaction((tx) => {
          tx.on(wholes).put(day, { after: 'b' });
          tx.on(parts).put(day, { batch: 'b' });
        });
        expect(await take(wholes)).toBeUndefined();
        const member = await take();
        await member.done();
        expect(jobIds).toEqual([(await take(wholes)).id, member.id]);
      }
    },
  );

  scenario('takes no slot of its key, and keeps its own delay', async ({ harness, parts, take }) => {
    await parts.put('first', { batch: 'b', key: 'k' });
    await parts.put('whole', { after: 'b', key: 'k', delayMs: 60_000 });
    await parts.put('second', { batch: 'b', key: 'k' });
    await (await take()).done();
    await (await take()).done();
    expect(await take()).toBeUndefined();
    harness.jump(60_000);
    expect((await take()).value).toBe('whole');
  });

  scenario(
    'keeps its hold and its membership when a debounced put replaces it',
    async ({ parts, wholes, take }) => {
      await parts.put('part', { batch: 'b' });
      await wholes.put('old', { after: 'b', batch: 'top', dedupKey: 'd', dedupUntil: 'started' });
      await wholes.put('new', { dedupKey: 'd', debounceMs: 1 });
      expect(await take(wholes)).toBeUndefined();
      await (await take()).done();
      const job = await take(wholes);
      await job.done();
      expect([job.value, await job.batch?.status()]).toMatchObject(['new', { name: 'top', completed: 1 }]);
    },
  );
});

describe('a batch', () => {
  scenario(
    'can be empty, and is removed an hour after its last job',
    async ({ harness, parts, wholes, take, batch }) => {
      await parts.putAll([], { batch: 'b' });
      await wholes.put('whole', { after: 'b' });
      harness.jump(7_200_000);
      await (await take(wholes)).done();
      harness.jump(3_590_000);
      expect(await batch.status()).toMatchObject({ total: 0 });
      harness.jump(20_000);
      expect(await batch.status()).toBeUndefined();
    },
  );

  scenario(
    'cancels its held jobs and its members, and running ones on request',
    async ({ parts, wholes, take, batch }) => {
      await parts.putAll(Array(1_201).fill(''), { batch: 'b' });
      await wholes.put('whole', { after: 'b', onBatchFailure: 'run' });
      const job = await take();
      expect(await batch.cancel()).toMatchObject({ changed: true, cancelled: 1_201 });
      expect(await batch.cancel({ running: true })).toMatchObject({ cancelled: 1 });
      await job.giveBack();
      expect(await batch.status()).toMatchObject({ failed: 1_201, held: 0, ended: true });
      expect([await parts.size(), await wholes.size()]).toEqual([0, 0]);
      expect(new Set((await collect(batch.members())).map(({ id }) => id)).size).toBe(1_201);
    },
  );

  scenario(
    'ignores a producer that repeats its puts, and refuses a key of another batch',
    async ({ parts, wholes, take, batch }) => {
      const once = { dedupKey: (value: string) => value, dedupUntil: { afterMs: 60_000 } };
      const produce = async () => [
        (await parts.putAll(['x'], { ...once, batch: 'b' })).changed,
        (await wholes.put('whole', { ...once, after: 'b' })).changed,
      ];
      await produce();
      await expect(parts.putAll(['y', 'x'], { ...once, batch: 'c' })).rejects.toThrow(
        'dedupKey x is held by a job with another batch',
      );
      await (await take()).done();
      await take(wholes);
      expect([await produce(), await batch.status(), await parts.size()]).toMatchObject([
        [false, false],
        { total: 1 },
        0,
      ]);
    },
  );

  for (const order of ['before', 'after'])
    scenario(
      `stays cancelled if a repeated transaction puts the held job ${order} the members`,
      async ({ smalti, parts, wholes, take, batch }) => {
        const produce = (...members: string[]) =>
          smalti.transaction((tx) => {
            if (order === 'before') tx.on(wholes).put('whole', { after: 'b' });
            for (const dedupKey of members)
              tx.on(parts).put('part', { batch: 'b', dedupKey, dedupUntil: { afterMs: 60_000 } });
            if (order === 'after') tx.on(wholes).put('whole', { after: 'b' });
          });
        await produce('x', 'y');
        await batch.cancel();
        await produce('x', 'y');
        expect(await take(wholes)).toBeUndefined();
        expect(await batch.status()).toMatchObject({ total: 2, failed: 2, held: 0 });

        await produce('x', 'new');
        expect(await batch.status()).toMatchObject({ total: 1, failed: 0, held: 1 });
      },
    );

  scenario('is not found by the run of another name', async ({ smalti, parts, batch }) => {
    await parts.put('part', { batch: 'b' });
    const foreign = smalti.batch('mine', { run: (await batch.status())?.run });
    expect([await foreign.status(), (await foreign.cancel()).changed]).toEqual([undefined, false]);
    await expect(parts.put('x', { batch: foreign })).rejects.toThrow('of batch mine was not found');
  });
});

describe('a name that is used again', () => {
  const ends: Record<string, (all: Group) => Promise<unknown>> = {
    'its queues were drained': ({ parts, wholes }) => wholes.drain().then(() => parts.drain()),
    'it was cancelled under a running member': ({ take, batch }) => take().then(() => batch.cancel()),
  };
  for (const [how, end] of Object.entries(ends))
    scenario(`inherits no failure after ${how}`, async (all) => {
      await all.parts.putAll(['a', 'b'], { batch: 'b' });
      await all.wholes.put('old', { after: 'b' });
      await end(all);
      await all.parts.put('c', { batch: 'b' });
      expect(await all.batch.status()).toMatchObject({ total: 1, failed: 0 });
    });

  scenario('keeps the puts of one producer in one run', async ({ parts, wholes, take, kill, batch }) => {
    await parts.put('yesterday', { batch: 'b' });
    await wholes.cancel((await wholes.put('yesterday', { after: 'b' })).id);
    await parts.put('page 1', { batch: 'b' });
    await (await take()).done();
    await kill();
    await parts.put('page 2', { batch: 'b' });
    expect(await batch.status()).toMatchObject({ unfinished: 1, failed: 1 });
  });

  scenario("refuses a held job as a duplicate of the last run's", async ({ parts, wholes, take }) => {
    await parts.putAll([], { batch: 'b' });
    await wholes.put('old', { after: 'b', dedupKey: 'd' });
    await take(wholes);
    await parts.put('part', { batch: 'b' });
    await expect(wholes.put('new', { after: 'b', dedupKey: 'd' })).rejects.toThrow('of an earlier run');
  });
});

scenario(
  'cancel counts the held jobs that ticks remove, and frees the results of a run without jobs',
  async ({ parts, wholes, take, batch }) => {
    await parts.putAll(['done', 'part'], { batch: 'b' });
    await (await take()).done({ result: 1 });
    await wholes.putAll(Array(1_100).fill(''), { after: 'b' });
    expect([await batch.cancel(), await batch.status()]).toMatchObject([{ cancelled: 1_101 }, { failed: 1 }]);
    await batch.cancel();
    expect(await collect(batch.members())).toMatchObject([{ resultDropped: true }, { state: 'cancelled' }]);
  },
);

describe('an opened run', () => {
  scenario('remembers its members through idle hours, until an hour after its held job', async (all) => {
    const { harness, parts, wholes, take } = all;
    const batch = await all.batch.open();
    await parts.cancel((await parts.put('cancelled', { batch })).id);
    for (const result of ['early', 'late']) {
      await parts.put('part', { batch });
      await (await take()).done({ result });
      harness.jump(2 * HOUR_MS);
    }
    await wholes.put('whole', { after: batch, onBatchFailure: 'run' });
    const job = await take(wholes);
    expect(await job.after?.status()).toMatchObject({ completed: 2, failed: 1, cancelled: false });
    expect((await collect(job.after?.members())).map(({ result }) => result)).toEqual([
      undefined,
      'early',
      'late',
    ]);
    await job.done();
    harness.jump(HOUR_MS + 2_000);
    expect(await batch.status()).toBeUndefined();
  });

  scenario("inherits neither the members nor the keys of Monday's abandoned run", async (all) => {
    const { parts, wholes, take } = all;
    const produce = async () => {
      const batch = await all.batch.open();
      const dedupKey = (value: string) => `${batch.run}:${value}`;
      await parts.putAll(['a', 'b', 'c'], { batch, dedupKey, dedupUntil: { afterMs: WEEK_MS } });
      return batch;
    };
    const monday = await produce();
    await all.kill();
    await (await take()).done();
    await (await take()).retry(WEEK_MS);
    await wholes.put('tuesday', { after: await produce() });
    for (let count = 0; count < 3; count++) await (await take()).done();
    expect(await (await take(wholes)).after?.status()).toMatchObject({ total: 3, completed: 3 });
    expect(await monday.status()).toMatchObject({ failed: 1, completed: 1, unfinished: 1 });
  });

  for (const keepMs of [60_000, undefined])
    scenario(
      `is kept for ${keepMs ?? 'a week of'} ms after its last put, and then refuses puts`,
      async (all) => {
        const batch = await all.batch.open(keepMs === undefined ? {} : { keepMs });
        for (let count = 0; count < 2; count++) {
          await all.parts.putAll([], { batch });
          all.harness.jump((keepMs ?? WEEK_MS) - 5_000);
        }
        expect(await batch.status()).toMatchObject({ total: 0, ended: false });
        all.harness.jump(10_000);
        for (const options of [{ batch }, { after: batch }])
          await expect(all.parts.put('late', options)).rejects.toThrow(
            /was not found.*put a new job.*keepMs/,
          );
      },
    );

  scenario(
    'takes over its name, and keeps it when an older run is removed',
    async ({ harness, parts, batch }) => {
      const older = await batch.open({ keepMs: 1_000 });
      const newer = await older.open({ keepMs: Number.MAX_SAFE_INTEGER });
      harness.jump(5_000);
      await parts.put('part', { batch: 'b' });
      expect([await older.status(), await batch.status()]).toMatchObject([
        undefined,
        { run: newer.run, total: 1 },
      ]);
    },
  );

  scenario('releases its held job if it is empty', async ({ wholes, take, batch }) => {
    await wholes.put('whole', { after: await batch.open() });
    expect((await take(wholes)).value).toBe('whole');
  });

  scenario('needs a valid keepMs', async ({ batch }) => {
    for (const keepMs of [0, -1, Number.NaN, Number.POSITIVE_INFINITY, 'week'])
      await expect(batch.open({ keepMs } as never)).rejects.toMatchObject({ code: 'BAD_OPTION' });
    expect(await batch.status()).toBeUndefined();
  });
});

describe('a cancelled run', () => {
  const growths: Record<string, (all: Group, job: Job<string>) => Promise<unknown>> = {
    put: async ({ parts }, job) => {
      expect(await parts.put('more', { batch: job.batch, dedupKey: 'd' })).toMatchObject({
        changed: false,
        id: null,
      });
      await job.done();
    },
    'putAll on another queue': ({ wholes }, job) =>
      wholes.putAll(['a', 'b'], { batch: job.batch }).then(() => job.done()),
    'a held member': ({ wholes }, job) =>
      wholes.put('held', { batch: job.batch, after: 'other' }).then(() => job.done()),
    'a transaction': async ({ smalti, parts }, job) => {
      const transacted = await smalti.transaction((tx) => {
        tx.on(parts).put('by handle', { batch: job.batch });
        tx.on(parts).put('by name', { batch: 'b' });
        tx.done(job);
      });
      expect(transacted).toMatchObject({ applied: true, jobIds: [null, null] });
    },
  };
  for (const [how, grow] of Object.entries(growths))
    for (const running of [false, true])
      scenario(`gains no member through ${how}, with running: ${running}`, async (all) => {
        const { parts, wholes, batch } = all;
        await parts.put('root', { batch: running ? await batch.open() : 'b' });
        const job = await all.take();
        await batch.cancel({ running });
        await grow(all, job);
        expect(await batch.status()).toMatchObject({ total: 1, completed: 1, cancelled: true });
        expect([await parts.size(), await wholes.size()]).toEqual([0, 0]);
        expect((await parts.put('free key', { dedupKey: 'd' })).changed).toBe(true);
      });

  scenario('gains no member through a requeued one', async ({ parts, take, kill, batch }) => {
    const { id } = await parts.put('root', { batch: 'b' });
    await kill();
    await batch.cancel();
    await parts.retry(id);
    await parts.put('more', { batch: (await take()).batch });
    expect(await batch.status()).toMatchObject({ total: 1, cancelled: true });
  });

  scenario('refuses every handle but job.batch, and rolls a transaction back', async (all) => {
    const { smalti, parts, wholes } = all;
    const opened = await all.batch.open();
    await wholes.put('whole', { after: opened });
    const job = await all.take(wholes);
    await opened.cancel();
    const refusal = { code: 'REJECTED', message: expect.stringContaining('of batch b was cancelled') };
    for (const batch of [opened, smalti.batch('b', { run: opened.run }), job.after]) {
      await expect(parts.put('part', { batch })).rejects.toMatchObject(refusal);
      const transaction = smalti.transaction((tx) => {
        tx.on(parts).put('part', { batch });
        tx.done(job);
      });
      await expect(transaction).rejects.toMatchObject(refusal);
    }
    expect([await parts.size(), await wholes.size()]).toEqual([0, 1]);
  });

  scenario('refuses held jobs only if it was opened', async ({ parts, wholes, take, batch }) => {
    const opened = await batch.open();
    await parts.put('part', { batch: opened });
    const job = await take();
    await batch.cancel();
    for (const after of [opened, 'b', job.batch])
      await expect(wholes.put('whole', { after })).rejects.toThrow('was cancelled');
    await parts.put('next run', { batch });
    await batch.cancel();
    expect((await wholes.put('whole', { after: 'b' })).changed).toBe(true);
  });
});

// A client's node admits no command below machine version 7.
if (!backend.isClient)
  scenario('a run that was cancelled under machine version 6 refuses further jobs', async (all) => {
    const { harness, smalti, parts } = all;
    harness.version = 6;
    await parts.putAll([], { batch: 'b' });
    const batch = smalti.batch('b', { run: (await all.batch.status())?.run });
    await batch.cancel();
    harness.version = 7;
    await expect(parts.put('part', { batch })).rejects.toThrow('was cancelled');
  });

describe('a deadline for starting', () => {
  scenario('kills a job in a paused queue, and a requeue clears it', async ({ harness, parts, take }) => {
    await parts.pause();
    const { ids } = await parts.putAll(['a', 'b'], { startWithinMs: 5_000, key: 'k' });
    harness.jump(6_000);
    const reason = 'the job did not start before its deadline';
    expect(await collect(parts.dead)).toMatchObject([{ reason, attempts: 0 }, { reason }]);
    await parts.dead.putBack(ids ?? []);
    await parts.resume();
    expect((await take()).value).toBe('a');
  });

  scenario('does not apply to a retry', async ({ harness, parts, take }) => {
    await parts.put('a', { startWithinMs: 5_000 });
    await (await take()).retry(10_000);
    harness.jump(10_000);
    expect((await take()).attempt).toBe(2);
  });

  scenario('follows the calendar if it is a date', async ({ harness, parts, take }) => {
    harness.jump(1.8e12);
    harness.setCalendarOffset(7_200_000);
    const startBy = new Date(harness.time - 7_200_000 + 60_000);
    const { id } = await parts.put('a', { startBy });
    expect((await parts.status(id))?.startBy).toEqual(startBy);
    harness.setCalendarOffset(0);
    expect([await take(), await parts.dead.size()]).toEqual([undefined, 1]);
  });
});

it.each([
  [{ after: 'tüpo' }, 'batch tüpo was not found'],
  [{ batch: 'b', after: 'b' }, 'cannot wait for its own batch'],
  [{ batch: 'b', after: ['x', 'y'] }, 'the name of one batch'],
  [{ batch: '' }, 'an empty string'],
  [{ batch: 'x'.repeat(257) }, 'at most 256 bytes'],
  [{ batch: 'b', debounceMs: 5, dedupKey: 'k' }, 'omitted if debounceMs'],
  [{ batch: 'b', onBatchFailure: 'run' }, 'an option of the held job'],
  [{ after: 'b', onBatchFailure: true }, "'die' or 'run'"],
  [{ startWithinMs: 5, delayMs: 5 }, 'counts from the put'],
  [{ startBy: 60_000 }, 'milliseconds since 1970'],
  [{ startBy: new Date(1), runAt: new Date(2) }, 'later than runAt'],
])('a put with %j is refused, and changes nothing', async (options, text) => {
  const { sim, parts, batch } = group();
  await expect(sim.complete(parts.put('job', options as never))).rejects.toThrow(text);
  expect(await sim.complete(Promise.all([parts.size(), batch.status()]))).toEqual([0, undefined]);
});

describe('a run that has released its held job', () => {
  const LATE = { code: 'REJECTED', message: expect.stringMatching(/has already released.*batch\.open/) };

  /** Opens a run without members, and takes its held job. */
  async function release({ batch, wholes, take }: Group) {
    const run = await batch.open();
    await wholes.put('whole', { after: run });
    return { run, held: await take(wholes) };
  }

  scenario('refuses a late member, and a new run takes it', async (all) => {
    const { smalti, parts, batch } = all;
    const { run, held } = await release(all);
    for (const handle of [run, held.after, smalti.batch('b', { run: run.run })])
      await expect(parts.put('late', { batch: handle })).rejects.toMatchObject(LATE);
    const transaction = smalti.transaction((tx) => {
      tx.on(smalti.cell('c')).set(1);
      tx.on(parts).put('late', { batch: run });
    });
    await expect(transaction).rejects.toMatchObject(LATE);
    expect([await smalti.cell('c').get(), await parts.size()]).toEqual([undefined, 0]);
    expect((await parts.put('late', { batch: await batch.open() })).changed).toBe(true);
  });

  scenario('refuses the put of a member that has already ended', async ({ parts, wholes, take }) => {
    await parts.put('part', { batch: 'b' });
    await wholes.put('whole', { after: 'b' });
    const member = await take();
    await member.done();
    await take(wholes);
    await expect(parts.put('late', { batch: member.batch })).rejects.toMatchObject(LATE);
  });

  scenario('accepts duplicates, an empty list, held jobs and its name', async (all) => {
    const { parts, wholes, take } = all;
    const batch = await all.batch.open();
    const once = { batch, dedupKey: (value: string) => value, dedupUntil: { afterMs: HOUR_MS } };
    await parts.put('part', once);
    await wholes.put('whole', { after: batch });
    await (await take()).done();
    await take(wholes);
    expect((await parts.put('part', once)).changed).toBe(false);
    await expect(parts.putAll(['part', 'late'], once)).rejects.toMatchObject(LATE);
    expect((await parts.putAll([], { batch })).ids).toEqual([]);
    expect((await wholes.put('another', { after: batch })).changed).toBe(true);
    expect((await parts.put('next run', { batch: 'b' })).changed).toBe(true);
  });

  scenario('accepts the jobs of a requeued member', async ({ smalti, parts, wholes, take, kill }) => {
    const { id } = await parts.put('part', { batch: 'b' });
    await wholes.put('whole', { after: 'b', onBatchFailure: 'run' });
    await kill();
    await take(wholes);
    await parts.retry(id);
    const member = await take();
    await smalti.transaction((tx) => {
      tx.on(parts).put('child', { batch: member.batch });
      tx.done(member);
    });
    expect((await take()).value).toBe('child');
  });

  scenario(
    'is none whose held job was cancelled, or has died',
    async ({ batch, parts, wholes, take, kill }) => {
      const run = await batch.open();
      await parts.put('part', { batch: run });
      await wholes.cancel((await wholes.put('cancelled', { after: run })).id);
      await wholes.put('dead', { after: run });
      await kill();
      expect(await take(wholes)).toBeUndefined();
      expect((await parts.put('replacement', { batch: run })).changed).toBe(true);
    },
  );

  scenario('before activation 7 keeps accepting members', async (all) => {
    all.harness.activation = 6;
    const { run } = await release(all);
    all.harness.activation = 7;
    expect((await all.parts.put('late', { batch: run })).changed).toBe(true);
  });
});
