import type { KvCommand } from '@smalti/keyspace';
import { withUntrustedJobs } from '@smalti/keyspace/internal';
import { NO_TERMS } from '@smalti/keyspace/internal/wire';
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

/** Each producer rewrites the commands of a process. */
const PRODUCERS = {
  trusted: (command: KvCommand): KvCommand => command,
  ticket: withUntrustedJobs,
  old: (command: KvCommand): KvCommand =>
    command.op === 'enqueue'
      ? { op: 'putjobs', name: command.name, delay: 0, terms: NO_TERMS, payloads: command.payloads }
      : command,
  'old ticket': (command: KvCommand): KvCommand => withUntrustedJobs(PRODUCERS.old(command)),
};

/** Puts one value, and returns what a worker has received, and the dead jobs. */
async function deliver(
  producer: keyof typeof PRODUCERS,
  [ofProducer, ofWorker]: readonly [Validate | null, Validate],
  value: unknown,
  options: WorkOptions = {},
) {
  const { harness, sim, b } = threeProcesses();
  const { collections, log } = setUp();
  await collections.queue('q', ofProducer === null ? {} : { schema: schemaOf(ofProducer) }).put(value);
  harness.machine.apply(PRODUCERS[producer](log[0] as KvCommand), { time: harness.time });
  const queue = b.collections.queue('q', { schema: schemaOf(ofWorker) });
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
    ['ticket', null, parse, '5', [5], []],
    ['ticket', anything, toCents, '5', [], ['5']],
    ['ticket', toCents, toCents, 5, [500], []],
    ['ticket', anything, coerce, '5', [5], []],
    ['ticket', anything, parse, '5', [], ['5']],
    ['ticket', toSeconds, toSeconds, 5_000, [], [5]],
    ['ticket', trim, trim, ' a', ['a'], []],
    ['ticket', anything, trim, ' a', [], [' a']],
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
