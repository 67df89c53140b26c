import { jsonCodec } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import { withUntrustedJobs } from '@smalti/keyspace/internal';
import { NO_TERMS, withValueOrigin } from '@smalti/keyspace/internal/wire';
import { describe, expect, it } from 'vitest';
import type { Schema, WorkOptions } from '../../src/index.ts';
import { markHandled, threeProcesses, warningsOf } from '../locks/lock-harness.ts';
import { collectAll, setUp } from '../support.ts';

type Validate = Schema<unknown>['~standard']['validate'];

const schemaOf = (validate: Validate): Schema<unknown> => ({
  '~standard': { version: 1, vendor: 't', validate },
});
const INVALID = { issues: [{ message: 'expected another type' }] };
const anything: Validate = (value) => ({ value });
const toCents: Validate = (value) => (typeof value === 'number' ? { value: value * 100 } : INVALID);
const toSeconds: Validate = (value) => ({ value: Math.floor(Number(value) / 1_000) });
const trim: Validate = (value) => ({ value: String(value).trim() });
const coerce: Validate = (value) => ({ value: Number(value) });
const parse: Validate = (value) => (typeof value === 'string' ? { value: Number(value) } : INVALID);

type Fields = Record<string, unknown>;
const withDefault: Validate = (value) => ({ value: { currency: 'EUR', ...(value as Fields) } });
const needsName: Validate = (value) => ('name' in (value as Fields) ? { value } : INVALID);
const escapeHtml: Validate = (value) => ({
  value: String(value).replaceAll('&', '&amp;').replaceAll('<', '&lt;'),
});
const stampAt =
  (at: number): Validate =>
  (value) => ({ value: { ...(value as Fields), at } });
const defaultAt =
  (at: unknown): Validate =>
  (value) => ({ value: { at, ...(value as Fields) } });
const NOW = 1_800_000_000_000;

/** Release 0.9.0 stores the output of any schema, and marks it as checked. */
const asChecked = (command: KvCommand): KvCommand =>
  command.op === 'enqueue' ? { ...command, trace: withValueOrigin('', 'checked') } : command;

/** Each producer rewrites the commands of a process. */
const PRODUCERS = {
  trusted: (command: KvCommand): KvCommand => command,
  ticket: withUntrustedJobs,
  '0.9.0': asChecked,
  '0.9.0 ticket': (command: KvCommand): KvCommand => withUntrustedJobs(asChecked(command)),
  old: (command: KvCommand): KvCommand =>
    command.op === 'enqueue'
      ? { op: 'putjobs', name: command.name, delay: 0, terms: NO_TERMS, payloads: command.payloads }
      : command,
  'old ticket': (command: KvCommand): KvCommand => withUntrustedJobs(PRODUCERS.old(command)),
};

/** Puts one value, and returns what a worker has received, and the dead jobs. */
async function deliver(
  producer: keyof typeof PRODUCERS,
  [ofProducer, ofWorker]: readonly [Validate | null, Validate | null],
  value: unknown,
  options: WorkOptions = {},
) {
  const { harness, sim, b } = threeProcesses();
  const { collections, log } = setUp({ hasTicket: producer === 'ticket' });
  await collections.queue('q', ofProducer === null ? {} : { schema: schemaOf(ofProducer) }).put(value);
  harness.machine.apply(PRODUCERS[producer](log[0] as KvCommand), { time: harness.time });
  const queue = b.collections.queue('q', ofWorker === null ? {} : { schema: schemaOf(ofWorker) });
  const received: unknown[] = [];
  void markHandled(queue.work((job) => received.push(job.value), { retryMs: 0, ...options }));
  await sim.runFor(1_000);
  const dead = (await sim.complete(collectAll(queue.dead))).map(({ value, attempts }) => ({
    value,
    attempts,
  }));
  return { received, dead, warnings: warningsOf(b) };
}

describe("a worker's schema", () => {
  it.each<[keyof typeof PRODUCERS, Validate | null, Validate, unknown, unknown[], unknown[]]>([
    ['trusted', null, toCents, 5, [500], []],
    ['trusted', null, toCents, '5', [], ['5']],
    ['trusted', toCents, toCents, 5, [500], []],
    ['trusted', parse, parse, '5', [5], []],
    ['trusted', anything, toCents, 5, [500], []],
    ['trusted', anything, needsName, {}, [], [{}]],
    ['trusted', withDefault, needsName, {}, [], [{ currency: 'EUR' }]],
    ['trusted', anything, withDefault, {}, [{ currency: 'EUR' }], []],
    ['trusted', trim, escapeHtml, ' <', ['&lt;'], []],
    ['trusted', escapeHtml, escapeHtml, '<', ['&lt;'], []],
    ['trusted', toSeconds, toSeconds, 5_000, [5], []],
    ['trusted', stampAt(NOW), stampAt(NOW + 9), {}, [{ at: NOW }], []],
    ['trusted', defaultAt(NOW), defaultAt(NOW + 9), {}, [{ at: NOW }], []],
    ['trusted', defaultAt(NOW), needsName, {}, [], [{ at: NOW }]],
    ['trusted', defaultAt('2027-01-10T08:00:00Z'), needsName, {}, [], [{ at: '2027-01-10T08:00:00Z' }]],
    ['ticket', null, parse, '5', [5], []],
    ['ticket', anything, toCents, '5', [], ['5']],
    ['ticket', toCents, toCents, 5, [500], []],
    ['ticket', parse, parse, '5', [5], []],
    ['ticket', anything, escapeHtml, '<', ['&lt;'], []],
    ['ticket', trim, escapeHtml, ' <', ['&lt;'], []],
    ['ticket', toSeconds, toSeconds, 5_000, [5], []],
    ['0.9.0', toCents, toCents, 5, [500], []],
    ['0.9.0', anything, toCents, 5, [5], []],
    ['0.9.0 ticket', anything, toCents, '5', [], ['5']],
    ['0.9.0 ticket', toCents, toCents, 5, [500], []],
    ['0.9.0 ticket', anything, coerce, '5', [5], []],
    ['0.9.0 ticket', anything, parse, '5', [], ['5']],
    ['0.9.0 ticket', toSeconds, toSeconds, 5_000, [], [5]],
    ['0.9.0 ticket', trim, trim, ' a', ['a'], []],
    ['0.9.0 ticket', anything, trim, ' a', [], [' a']],
    ['old ticket', null, trim, ' a', ['a'], []],
    ['old ticket', toCents, toCents, 5, [500], []],
    ['old', null, toCents, '5', ['5'], []],
    ['old', toCents, toCents, 5, [500], []],
  ])(
    'handles a job from a %s producer with %o, using %o: %j',
    async (producer, first, second, value, received, dead) => {
      for (const ofWorker of [second, async (given: unknown) => await second(given)])
        expect(await deliver(producer, [first, ofWorker], value)).toMatchObject({
          received,
          dead: dead.map((each) => ({ value: each, attempts: 1 })),
        });
    },
  );

  it('warns only of a job without a mark', async () => {
    expect((await deliver('old', [null, toCents], '5')).warnings).toContain('runs although');
    expect((await deliver('trusted', [parse, parse], '5')).warnings).toBe('');
  });

  it('uses the attempts of a job if it throws', async () => {
    const { dead } = await deliver('trusted', [null, () => Promise.reject(new Error('down'))], 5);
    expect(dead).toEqual([{ value: 5, attempts: 5 }]);
  });

  it('checks every job with validate', async () => {
    const all = { validate: true };
    expect((await deliver('old', [null, toCents], '5', all)).dead).toEqual([{ value: '5', attempts: 5 }]);
    expect((await deliver('trusted', [anything, toCents], '5', all)).received).toEqual([]);
    expect((await deliver('trusted', [toCents, toCents], 5, all)).received).toEqual([500]);
    const ofStored = { validate: schemaOf(coerce) };
    expect((await deliver('ticket', [parse, parse], '5', ofStored)).received).toEqual([5]);
  });

  it("transforms a ticket holder's input before validate, and is needed for it", async () => {
    const ofStored = { validate: schemaOf(anything) };
    expect((await deliver('ticket', [toCents, toCents], 5, ofStored)).received).toEqual([500]);
    for (const options of [{}, ofStored])
      expect(await deliver('ticket', [toCents, null], 5, options)).toMatchObject({
        received: [],
        dead: [{ value: 5 }],
        warnings: expect.stringMatching(/a job has failed/),
      });
    expect((await deliver('ticket', [trim, null], ' a')).received).toEqual(['a']);
  });

  it('can be replaced by validate if it reads the clock', async () => {
    const tooLate: Validate = () => INVALID;
    expect((await deliver('trusted', [anything, tooLate], 5)).received).toEqual([]);
    const ofStored = { validate: schemaOf(anything) };
    expect((await deliver('trusted', [anything, tooLate], 5, ofStored)).received).toEqual([5]);
  });

  it('does not get a value that the codec has made invalid', async () => {
    const schema = schemaOf((value) => (value instanceof Date ? { value } : INVALID));
    const queue = setUp().collections.queue('q', { schema, codec: jsonCodec() });
    await queue.put(new Date(0));
    expect((await queue.take())?.value).toBe('1970-01-01T00:00:00.000Z');
  });

  it('transforms each value of a putAll once, even if it changes its argument', async () => {
    const schema = schemaOf((value) => ({
      value: Object.assign(value as Fields, { n: Number((value as Fields).n) * 100 }),
    }));
    for (const hasTicket of [false, true]) {
      const queue = setUp({ hasTicket }).collections.queue('q', { schema });
      await queue.putAll([{ n: 0 }, { n: 5 }]);
      expect([(await queue.take())?.value, (await queue.take())?.value]).toEqual([{ n: 0 }, { n: 500 }]);
    }
  });

  it("refuses a ticket holder's input that the codec does not keep", async () => {
    const schema = schemaOf((value) => (value instanceof Date ? { value: value.getTime() } : INVALID));
    const queue = setUp({ hasTicket: true }).collections.queue('q', { schema });
    await expect(queue.put(new Date(0))).rejects.toMatchObject({ code: 'ENCODING', outcome: 'not-applied' });
  });

  it('cannot be turned off', async () => {
    const queue = setUp().collections.queue('q', { schema: schemaOf(toCents) });
    await expect(queue.work(() => {}, { validate: false })).rejects.toMatchObject({
      details: { option: 'validate' },
    });
  });

  it('applies to take, in each attempt to the stored value', async () => {
    const { collections } = setUp();
    await collections.queue('q').putAll(['x', 5]);
    const queue = collections.queue('q', { schema: schemaOf(toCents) });
    const first = await queue.take({ timeoutMs: 1_000 });
    await first?.retry();
    expect([first?.value, (await queue.take())?.value]).toEqual([500, 500]);
    expect(await collectAll(queue.dead)).toMatchObject([{ value: 'x' }]);
  });
});
