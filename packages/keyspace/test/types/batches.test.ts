import { describe, expect, it } from 'vitest';
import {
  decodeTakenJobs,
  type KvCommand,
  KvMachine,
  type KvQuery,
  kvCommands,
  TOO_MUCH_WORK,
} from '../../src/index.ts';
import { NO_EXTRAS, NO_TERMS } from '../../src/types/jobs/job-options.ts';
import { BATCHES_SAMPLE } from './batches.sample.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const bytesOf = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));
const named = (name: string) => ({ name, run: 0 });

const put = (name: string, count: number, changes: object) =>
  ({
    ...{ name, delay: 0, terms: NO_TERMS, extras: NO_EXTRAS, payloads: Array(count).fill('') },
    ...{ dedupMs: null, keys: [], dedupKeys: [], at: null, replaces: false, trace: '', random: '' },
    ...{ batch: null, after: null, runsAnyway: false, startWithin: null, startBy: null },
    op: 'putlinked',
    dedupUntil: 'finished',
    ...changes,
  }) as const;

class Bench {
  readonly machine = new KvMachine();
  readonly log: string[] = [];
  time = 1_000;

  apply(command: KvCommand) {
    this.log.push(hex(kvCommands.encode(command)));
    return this.machine.apply(command, this);
  }

  take(name: string) {
    const [job] = decodeTakenJobs(
      this.apply({ op: 'takejobs', name, terms: NO_TERMS, count: 1, suspect: false }),
    ).jobs;
    return { name, id: job?.id ?? '', token: job?.token ?? 0 };
  }

  read(query: KvQuery) {
    const result = this.machine.query(query);
    return JSON.parse((result.kind === 'value' && result.value) || '');
  }

  batch(name = 'b', count = 0) {
    return this.read({ op: 'getbatch', batch: named(name), after: '', count });
  }

  /** Ticks while the machine asks for it, and returns what `observe` sees after each tick. */
  ticks<T>(observe: () => T): T[] {
    const seen: T[] = [];
    while ((this.machine.nextDeadline(6) ?? Number.POSITIVE_INFINITY) <= this.time) {
      this.machine.tick(this);
      seen.push(observe());
    }
    return seen;
  }
}

describe('a tick does bounded work on', () => {
  it('releases, and lets a small run go first', () => {
    const bench = new Bench();
    for (const name of ['b', 'small']) bench.apply(put('q', 0, { batch: named(name) }));
    bench.apply(put('q', 2_100, { after: named('b') }));
    bench.apply(put('q', 1, { after: named('small') }));
    bench.time++;
    expect(bench.ticks(() => [bench.batch().batch.held, bench.batch('small').batch.held])).toEqual([
      [1_100, 1],
      [102, 0],
      [0, 0],
    ]);
  });

  it('large held jobs', () => {
    const bench = new Bench();
    bench.apply(put('q', 0, { batch: named('b') }));
    bench.apply(put('q', 0, { after: named('b'), payloads: Array(3).fill('x'.repeat(2 ** 23)) }));
    expect(bench.ticks(() => bench.batch().batch.held)).toEqual([1, 0]);
  });

  it('a failure that cascades up a chain', () => {
    const bench = new Bench();
    bench.apply(put('q', 1, { batch: named('0'), startWithin: 0 }));
    for (let level = 0; level < 700; level++)
      bench.apply(put('q', 1, { after: named(`${level}`), batch: named(`${level + 1}`) }));
    expect(bench.ticks(() => bench.read({ op: 'queuestats', name: 'q' }).dead)).toEqual([501, 701]);
  });

  it('the members of a deleted queue, whose name is usable at once', () => {
    const bench = new Bench();
    for (const count of [1_200, 1]) {
      bench.apply(put('q', count, { batch: named('b') }));
      bench.apply({ op: 'deletequeue', name: 'q' });
    }
    bench.apply(put('q', 1, { batch: named('b') }));
    expect(bench.batch().batch.unfinished).toBe(1_202);
    expect(bench.ticks(() => bench.batch().batch.unfinished)).toEqual([202, 1]);
  });

  it('deadlines', () => {
    const bench = new Bench();
    bench.apply(put('q', 1_200, { batch: named('b'), startWithin: 0 }));
    expect(bench.ticks(() => bench.batch().batch.failed)).toEqual([1_000, 1_200]);
  });

  it('the held jobs that an interrupted cancellation has left', () => {
    const bench = new Bench();
    bench.apply(put('q', 0, { batch: named('b') }));
    bench.apply(put('q', 1_200, { after: named('b') }));
    bench.apply({ op: 'cancelbatch', batch: named('b'), before: null, running: false });
    expect(bench.batch().batch.held).toBe(200);
    expect(bench.ticks(() => bench.read({ op: 'queuestats', name: 'q' }))).toMatchObject([
      { waiting: 0, delayed: 0 },
    ]);
  });
});

it('the puts of a transaction share its work limit, and a refusal leaves no run', () => {
  const bench = new Bench();
  const step = put('q', 100, { batch: named('b') });
  const limits = { work: 4_000, allowance: 2 ** 32, spent: 0, spare: 0 };
  expect(
    bench.apply({ op: 'transaction', whole: true, conditions: [], steps: [step, step], limits }),
  ).toMatchObject({ results: [{ kind: 'scored' }, TOO_MUCH_WORK] });
  expect([bench.batch(), bench.machine.memory]).toEqual([null, 0]);
});

it('a run drops the results beyond 64 MiB', () => {
  const [bench, result] = [new Bench(), 'x'.repeat(2 ** 20 - 100)];
  bench.apply(put('q', 65, { batch: named('b') }));
  const leases = Array.from({ length: 65 }, () => bench.take('q'));
  for (const lease of leases) bench.machine.apply({ op: 'finish', ...lease, result }, bench);
  const after = (place: number) =>
    bench.read({ op: 'getbatch', batch: named('b'), after: leases[place]?.id ?? '', count: 1 }).members;
  expect(after(62).map((member: { result: string }) => member.result.length)).toEqual([result.length]);
  expect(after(63)).toEqual([{ id: leases[64]?.id, queue: 'q', state: 'completed' }]);
});

describe('the sample of batches, steps and deadlines', () => {
  it('has the same commands and checkpoint items', () => {
    const bench = new Bench();
    bench.apply(put('q', 2, { batch: named('b') }));
    bench.apply(put('gone', 1, { batch: named('b') }));
    bench.apply(
      put('top', 1, { after: named('b'), runsAnyway: true, at: 2_000, startWithin: 8_000, startBy: 7_000 }),
    );
    bench.apply({ op: 'finish', ...bench.take('q'), result: '1' });
    const lease = bench.take('q');
    bench.apply({ op: 'savestep', ...lease, step: 's', result: '2' });
    bench.apply({ op: 'bury', ...lease, reason: 'down', error: '' });
    bench.apply({ op: 'deletequeue', name: 'gone' });
    bench.apply(put('q', 1, { batch: named('c') }));
    bench.apply({ op: 'cancelbatch', batch: named('c'), before: null, running: true });
    const snapshot = bench.machine.createSnapshot();
    const items = snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
    expect({ log: bench.log, items }).toEqual(BATCHES_SAMPLE);
  });

  it('continues from its checkpoint', () => {
    const bench = new Bench();
    const snapshot = bench.machine.emptySnapshot(6);
    snapshot.append(
      BATCHES_SAMPLE.items
        .map((item) => item.split(' '))
        .map(([key, value]) => ({ key: bytesOf(key), value: bytesOf(value) })),
    );
    bench.machine.installSnapshot(snapshot);
    bench.time = 2_000;
    expect(bench.ticks(() => bench.batch('b', 9).members)).toMatchObject([
      [{ result: '1' }, { reason: 'down' }, { state: 'cancelled' }],
    ]);
    expect(bench.take('top').token).toBe(2_000_000);
  });
});
