import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Collections, cborCodec, type Schema } from '../../src/index.ts';
import { collectAll, setUp } from '../support.ts';

// biome-ignore lint/suspicious/noExplicitAny: JavaScript programs pass these values
type Untyped = any;

describe('a name that holds another type', () => {
  it.each<[string, (smalti: Collections) => Promise<unknown>]>([
    ['cell.set', (smalti) => smalti.cell('x').set(3)],
    ['cell.set of a long value', (smalti) => smalti.cell('x').set('a'.repeat(1_000))],
    ['cell.expire', (smalti) => smalti.cell('x').expire(0)],
    ['cell.expire(null)', (smalti) => smalti.cell('x').expire(null)],
    ['cell.clear', (smalti) => smalti.cell('x').clear()],
    ['cell.update', (smalti) => smalti.cell('x').update(() => undefined)],
    ['cell.increment', (smalti) => smalti.cell('x').increment(1, { ttlMs: 1 })],
    ['once.set', (smalti) => smalti.once('x').set(3)],
    ['set.clear', (smalti) => smalti.set('x').clear()],
    ['vec.truncate', (smalti) => smalti.vec('x').truncate(0)],
    ['priorityQueue.clear', (smalti) => smalti.priorityQueue('x').clear()],
    ['a transaction', (smalti) => smalti.transaction((tx) => tx.on(smalti.cell('x')).set(3))],
  ])('is left alone by %s', async (_, call) => {
    const { collections } = setUp();
    await collections.map('x').set('ada', 1);
    await expect(call(collections)).rejects.toMatchObject({ details: { reason: 'wrong-type' } });
    expect(await collectAll(collections.map('x'))).toEqual([['ada', 1]]);
  });

  it('is left alone by map.clear', async () => {
    const { collections } = setUp();
    await collections.cell('x').set(1);
    await expect(collections.map('x').clear()).rejects.toMatchObject({ code: 'REJECTED' });
    expect(await collections.cell('x').get()).toBe(1);
  });
});

describe('an updater that returns undefined', () => {
  it.each<[object, object, (value: Untyped) => unknown]>([
    [{}, { visits: { home: 1 } }, (user) => user.visits.home++],
    [{}, [1], (list) => list.push(2)],
    [{ codec: cborCodec() }, new Map([['a', 1]]), (map) => map.set('a', 2)],
  ])(
    'is refused if it has modified its argument, and deletes otherwise: %#',
    async (options, value, modify) => {
      const { collections } = setUp();
      const [map, cell] = [collections.map('m', options), collections.cell('c', options)];
      await Promise.all([map.set('k', value), cell.set(value)]);
      const updater = async (current: unknown) => void modify(current);
      await expect(map.update('k', updater)).rejects.toThrow(
        'has modified the value at "k" and returned undefined',
      );
      await expect(cell.update(updater)).rejects.toMatchObject({
        code: 'BAD_OPTION',
        outcome: 'not-applied',
      });
      expect([await map.get('k'), await cell.get()]).toEqual([value, value]);
      await Promise.all([map.update('k', () => undefined), cell.update(() => undefined)]);
      expect([await map.get('k'), await cell.get()]).toEqual([undefined, undefined]);
    },
  );
});

describe('increment with a schema', () => {
  const validate = (value: unknown) =>
    Number(value) >= 0 ? { value: Number(value) * 2 } : { issues: [{ message: 'too small' }] };
  const schema: Schema<number> = { '~standard': { version: 1, vendor: 'test', validate } };

  it('stores only valid sums, without transforming them', async () => {
    const { collections } = setUp();
    const [map, cell] = [collections.map('m', { schema }), collections.cell('c', { schema })];
    await map.set('tea', 1);
    const sales = await Promise.allSettled([1, 2, 3].map(() => map.increment('tea', -1)));
    expect(sales).toMatchObject([
      { value: { value: 1 } },
      { value: { value: 0 } },
      { reason: { code: 'BAD_OPTION' } },
    ]);
    await expect(cell.increment(-1)).rejects.toThrow('too small');
    await cell.increment(0.1);
    expect([await map.get('tea'), (await cell.increment(0.2)).value]).toEqual([0, 0.3]);
  });

  it('gives a TTL only to a new counter, and refuses a text', async () => {
    const { collections, pass, tick } = setUp();
    const map = collections.map('m', { schema });
    await map.increment('brief', 1, { ttlMs: 50 });
    await map.increment('brief', 1, { ttlMs: 60_000 });
    await collections.map('m').set('text', 'a');
    await expect(map.increment('text')).rejects.toThrow('"text" is not a number');
    pass(100);
    tick();
    expect(await map.has('brief')).toBe(false);
  });

  it('is refused in a transaction', async () => {
    const { collections, log } = setUp();
    const map = collections.map('m', { schema });
    await expect(collections.transaction((tx) => tx.on(map).increment('k', -1))).rejects.toThrow(
      'read the value, and set the sum',
    );
    expect(log).toEqual([]);
  });

  it('is matched by once.set, which returns the stored value', async () => {
    expect((await setUp().collections.once('o', { schema }).set(1)).current).toBe(2);
  });
});

const Temporal: Untyped = Reflect.get(globalThis, 'Temporal');

describe('a timestamp as a duration', () => {
  const calls: [string, (smalti: Untyped, ms: number) => unknown][] = [
    ['ttlMs', (smalti, ttlMs) => smalti.map('m').set('k', 1, { ttlMs })],
    ['ttlMs', (smalti, ttlMs) => smalti.map('m').expire('k', ttlMs)],
    ['ttlMs', (smalti, ttlMs) => smalti.cell('c').increment(1, { ttlMs })],
    ['ttlMs', (smalti, ttlMs) => smalti.lock('l', { ttlMs })],
    ['timeoutMs', (smalti, timeoutMs) => smalti.map('m').get('k', { timeoutMs })],
    ['windowMs', (smalti, windowMs) => smalti.rateLimiter('r', { limit: 1, windowMs })],
    ['forMs', (smalti, forMs) => smalti.queue('q').pause({ forMs })],
    ['keepMs', (smalti, keepMs) => smalti.batch('b').open({ keepMs })],
    ['graceMs', (smalti, graceMs) => smalti.queue('q').schedules.set('s', '@daily', 1, { graceMs })],
    ['keepDead.maxAgeMs', (smalti, maxAgeMs) => smalti.queue('q').configure({ keepDead: { maxAgeMs } })],
    ['debounceMs', (smalti, debounceMs) => smalti.queue('q').put(1, { debounceMs, dedupKey: 'k' })],
    [
      'dedupUntil.afterMs',
      (smalti, afterMs) => smalti.queue('q').put(1, { dedupKey: 'k', dedupUntil: { afterMs } }),
    ],
    ...['delayMs', 'leaseMs', 'backoff', 'timeLimitMs', 'keepResultMs', 'startWithinMs'].map(
      (option): (typeof calls)[number] => [
        option,
        (smalti, ms) => smalti.queue('q').put(1, { [option]: ms }),
      ],
    ),
  ];

  it.each(calls)('is refused as %s, whereas a century is not', async (option, call) => {
    const { collections, log } = setUp();
    await expect((async () => call(collections, 1.8e12))()).rejects.toThrow(
      `${option} is 1800000000000, but must be a duration, not the timestamp of 2027-01-15T08:00:00.000Z`,
    );
    expect(log).toEqual([]);
    await call(collections, 100 * 365 * 86_400_000);
    for (const days of [365, 365.25]) await call(setUp().collections, 50 * days * 86_400_000);
  });

  it.each(calls)(
    'is no concern of a Temporal.Duration as %s, which has the effect of its milliseconds',
    async (_, call) => {
      const [temporal, plain] = [setUp(), setUp()];
      await call(temporal.collections, Temporal.Duration.from({ weeks: 1, hours: 1, microseconds: 2_000 }));
      await call(plain.collections, 7 * 86_400_000 + 3_600_002);
      expect(temporal.log).toEqual(plain.log);
    },
  );

  it('is refused by retry and giveBack, which leave the job running', async () => {
    const queue = setUp().collections.queue('q');
    await queue.put(1);
    const job = await queue.take();
    await expect(job?.retry(1.8e12)).rejects.toThrow('subtract Date.now()');
    await expect(job?.giveBack(1.8e12)).rejects.toThrow('subtract Date.now()');
    expect(job?.ended).toBe(false);
  });
});

it.each<[string, (smalti: Untyped) => Promise<unknown>]>([
  ['the length is -1', (smalti) => smalti.vec('v').truncate(-1)],
  ['a pair [key, value]', (smalti) => smalti.map('m').extend([['k', 1, { ttlMs: 5 }]])],
  [
    'pass them to transaction()',
    (smalti) => smalti.transaction((tx: Untyped) => tx.on(smalti.map('m')).get('k', { timeoutMs: 5 })),
  ],
  [
    'pass them to transaction()',
    (smalti) => smalti.transaction((tx: Untyped) => tx.on(smalti.map('m')).set('k', 1, { timeoutMs: 5 })),
  ],
])('an argument that would have no effect, or a wrong one, is refused with "%s"', async (message, call) => {
  const { collections, log } = setUp();
  await expect(call(collections)).rejects.toThrow(message);
  expect(log).toEqual([]);
});

describe('times and durations', () => {
  const instant = Temporal.Instant.from('2030-01-01T00:00:00Z');
  const hour = Temporal.Duration.from({ hours: 1 });

  it.each<(smalti: Untyped, time: unknown, duration: unknown) => unknown>([
    (smalti, runAt) => smalti.queue('q').put(1, { runAt }),
    (smalti, startBy) => smalti.queue('q').put(1, { startBy }),
    (smalti, startAt, everyMs) => smalti.queue('q').schedules.set('s', { everyMs, startAt }, 1),
    (smalti, _, ms) => smalti.queue('q').put(1, { backoff: { delayMs: ms, maxDelayMs: ms } }),
    (smalti, _, maxAgeMs) => smalti.map('m').get('k', { consistency: { maxAgeMs } }),
  ])('may be Temporal values in %s', async (call) => {
    const plain = setUp();
    await call(plain.collections, new Date(instant.epochMilliseconds), 3_600_000);
    for (const time of [instant, instant.toZonedDateTimeISO('Asia/Tokyo')]) {
      const temporal = setUp();
      await call(temporal.collections, time, hour);
      expect(temporal.log).toEqual(plain.log);
    }
  });

  it('need no global Temporal', async () => {
    vi.stubGlobal('Temporal', undefined);
    onTestFinished(() => void vi.unstubAllGlobals());
    const { collections, log } = setUp();
    await collections.queue('q').put(1, { runAt: instant, leaseMs: hour });
    expect(log).toMatchObject([{ at: instant.epochMilliseconds, terms: { leaseMs: 3_600_000 } }]);
  });

  it.each<[string, (smalti: Untyped) => unknown]>([
    ['Math.max(0, …), or pass the time as runAt', (smalti) => smalti.queue('q').put(1, { delayMs: -5 })],
    ['for a time, use runAt', (smalti) => smalti.queue('q').put(1, { delayMs: instant })],
    ['add it to Temporal.Now.instant()', (smalti) => smalti.queue('q').put(1, { runAt: hour })],
    [
      'toZonedDateTime',
      (smalti) => smalti.queue('q').put(1, { runAt: Temporal.PlainDate.from('2030-01-01') }),
    ],
    ['use days', (smalti) => smalti.map('m').set('k', 1, { ttlMs: Temporal.Duration.from({ months: 1 }) })],
    ['Math.max(1, …)', (smalti) => smalti.map('m').set('k', 1, { ttlMs: -5 })],
    ['subtract the current time', (smalti) => smalti.map('m').set('k', 1, { ttlMs: new Date() })],
    ['write a century', (smalti) => smalti.map('m').set('k', 1, { ttlMs: Number.POSITIVE_INFINITY })],
    ['write a century', (smalti) => smalti.map('m').set('k', 1, { ttlMs: Date.UTC(2030, 0) })],
    ['write a century', (smalti) => smalti.map('m').get('k', { timeoutMs: Number.POSITIVE_INFINITY })],
    ['@every 90m', (smalti) => smalti.queue('q').schedules.set('s', '*/90 * * * *', 1)],
    ['@every 90m', (smalti) => smalti.queue('q').schedules.set('s', '0 */36 * * *', 1)],
  ])('are refused with the remedy "%s"', async (remedy, call) => {
    await expect(call(setUp().collections)).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining(remedy),
    });
  });
});

it('a call in a transaction may repeat the signal and the timeout of the transaction', async () => {
  const { collections } = setUp();
  const [map, options] = [
    collections.map<number>('m'),
    { signal: new AbortController().signal, timeoutMs: 500 },
  ];
  const done = await collections.transaction(async (tx) => {
    tx.on(map).set('k', (await tx.on(map).get('k', options)) ?? 1, options);
  }, options);
  expect([done.applied, await map.get('k')]).toEqual([true, 1]);
});

it.each<[unknown, (value: Untyped) => unknown]>([
  [['a'], (list) => list.pop()],
  [{ a: 1 }, (object) => delete object.a],
  [new Set(['a']), (set) => set.delete('a')],
])('an updater may remove the last item of %o, and then delete the value', async (value, removeLast) => {
  const cell = setUp().collections.cell('c', { codec: cborCodec() });
  await cell.set(value);
  await cell.update((old) => void removeLast(old));
  expect(await cell.get()).toBeUndefined();
});
