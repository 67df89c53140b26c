import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvQuery } from '../../src/index.ts';
import { TOO_MUCH_WORK } from '../../src/machine/budget.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import { NO_EXTRAS, NO_TERMS } from '../../src/types/jobs/job-options.ts';
import { decodeTakenJobs } from '../../src/types/jobs/job-record.ts';
import { BATCHES_SAMPLE, OPENED_RUNS_SAMPLE } from './batches.sample.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));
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

class Harness {
  readonly machine = new KvMachine();
  readonly log: string[] = [];
  time = 1_000;
  version: number = this.machine.version;
  activation = 0;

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

  open(name: string, keepMs = 5_000) {
    const result = this.apply({ op: 'openbatch', name, keepMs });
    return { name, run: Number('value' in result && result.value) };
  }

  /** Opens a run, and completes one member with a result. */
  openWithResult(name: string) {
    const batch = this.open(name);
    this.apply(put('q', 1, { op: 'putstrict', batch }));
    this.apply({ op: 'finish', ...this.take('q'), result: '1' });
    return batch;
  }

  get items(): string[] {
    const snapshot = this.machine.createSnapshot();
    return snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
  }

  install(items: readonly string[], version: number): void {
    const snapshot = this.machine.emptySnapshot(version);
    snapshot.append(
      items
        .map((item) => item.split(' '))
        .map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })),
    );
    this.machine.installSnapshot(snapshot);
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
    const harness = new Harness();
    for (const name of ['b', 'small']) harness.apply(put('q', 0, { batch: named(name) }));
    harness.apply(put('q', 2_100, { after: named('b') }));
    harness.apply(put('q', 1, { after: named('small') }));
    harness.time++;
    expect(harness.ticks(() => [harness.batch().batch.held, harness.batch('small').batch.held])).toEqual([
      [1_100, 1],
      [102, 0],
      [0, 0],
    ]);
  });

  it('large held jobs', () => {
    const harness = new Harness();
    harness.apply(put('q', 0, { batch: named('b') }));
    harness.apply(put('q', 0, { after: named('b'), payloads: Array(3).fill('x'.repeat(2 ** 23)) }));
    expect(harness.ticks(() => harness.batch().batch.held)).toEqual([1, 0]);
  });

  it('a failure that cascades up a chain', () => {
    const harness = new Harness();
    harness.apply(put('q', 1, { batch: named('0'), startWithin: 0 }));
    for (let level = 0; level < 700; level++)
      harness.apply(put('q', 1, { after: named(`${level}`), batch: named(`${level + 1}`) }));
    expect(harness.ticks(() => harness.read({ op: 'queuestats', name: 'q' }).dead)).toEqual([501, 701]);
  });

  it('the members of a deleted queue, whose name is usable at once', () => {
    const harness = new Harness();
    for (const count of [1_200, 1]) {
      harness.apply(put('q', count, { batch: named('b') }));
      harness.apply({ op: 'deletequeue', name: 'q' });
    }
    harness.apply(put('q', 1, { batch: named('b') }));
    expect(harness.batch().batch.unfinished).toBe(1_202);
    expect(harness.ticks(() => harness.batch().batch.unfinished)).toEqual([202, 1]);
  });

  it('deadlines', () => {
    const harness = new Harness();
    harness.apply(put('q', 1_200, { batch: named('b'), startWithin: 0 }));
    expect(harness.ticks(() => harness.batch().batch.failed)).toEqual([1_000, 1_200]);
  });

  it('the held jobs that an interrupted cancellation has left', () => {
    const harness = new Harness();
    harness.apply(put('q', 0, { batch: named('b') }));
    harness.apply(put('q', 1_200, { after: named('b') }));
    harness.apply({ op: 'cancelbatch', batch: named('b'), before: null, running: false });
    expect(harness.batch().batch.held).toBe(200);
    expect(harness.ticks(() => harness.read({ op: 'queuestats', name: 'q' }))).toMatchObject([
      { waiting: 0, delayed: 0 },
    ]);
  });
});

it('the puts of a transaction share its work limit, and a refusal leaves no run', () => {
  const harness = new Harness();
  const step = put('q', 100, { batch: named('b') });
  const limits = { work: 4_000, allowance: 2 ** 32, spent: 0, spare: 0 };
  expect(
    harness.apply({ op: 'transaction', whole: true, conditions: [], steps: [step, step], limits }),
  ).toMatchObject({ results: [{ kind: 'scored' }, TOO_MUCH_WORK] });
  expect([harness.batch(), harness.machine.memory]).toEqual([null, 0]);
});

it('a run drops the results beyond 64 MiB', () => {
  const [harness, result] = [new Harness(), 'x'.repeat(2 ** 20 - 100)];
  harness.apply(put('q', 65, { batch: named('b') }));
  const leases = Array.from({ length: 65 }, () => harness.take('q'));
  for (const lease of leases) harness.machine.apply({ op: 'finish', ...lease, result }, harness);
  const after = (place: number) =>
    harness.read({ op: 'getbatch', batch: named('b'), after: leases[place]?.id ?? '', count: 1 }).members;
  expect(after(62).map((member: { result: string }) => member.result.length)).toEqual([result.length]);
  expect(after(63)).toEqual([{ id: leases[64]?.id, queue: 'q', state: 'completed' }]);
});

it('a run gains no member between two pages of its cancellation', () => {
  const harness = new Harness();
  const batch = harness.open('b');
  harness.apply(put('q', 1_200, { batch }));
  harness.apply({ op: 'cancelbatch', batch, before: null, running: false });
  const { items } = harness;
  expect(harness.apply(put('q', 1, { batch, dedupKeys: ['d'] }))).toEqual({ kind: 'integer', value: 0 });
  expect([harness.batch().batch.unfinished, harness.items]).toEqual([200, items]);
});

it('machine version 6 answers putlinked with its released error', () => {
  const harness = Object.assign(new Harness(), { version: 6 });
  expect(harness.apply(put('q', 1, { batch: { name: 'b', run: 1 } }))).toEqual({
    kind: 'error',
    message:
      'ERR run 1 of batch b was not found: put its members first, or create it with putAll([], { batch }). A batch is removed an hour after its last job',
  });
});

describe('the results of a run', () => {
  for (const link of ['batch', 'after'])
    it.each(['waiting', 'running', 'dead'])(
      `stay if a %s job has got it as ${link} since they were chosen`,
      (state) => {
        const harness = new Harness();
        const batch = harness.openWithResult('b');
        const runs = harness.machine.unneededResults(null).runs.map(({ run }) => run);
        expect(runs).toEqual([batch.run]);
        harness.apply(put('q', 1, { [link]: batch }));
        if (state !== 'waiting') {
          harness.machine.tick(harness);
          const lease = harness.take('q');
          if (state === 'dead') harness.apply({ op: 'bury', ...lease, reason: 'down', error: '' });
        }
        expect(harness.apply({ op: 'dropresults', runs })).toEqual({ kind: 'integer', value: 0 });
        expect(harness.batch('b', 1).members).toMatchObject([{ result: '1' }]);
        expect(harness.machine.unneededResults(null).runs).toEqual([]);
      },
    );

  it('are listed oldest first, and are listed and dropped in bounded pages', () => {
    const harness = new Harness();
    const runs = Array.from({ length: 1_001 }, () => harness.openWithResult('b').run);
    const first = harness.machine.unneededResults(null);
    expect(first.runs.map(({ run }) => run)).toEqual(runs.slice(0, -1));
    expect(harness.machine.unneededResults(first.next)).toEqual({
      runs: [{ run: runs.at(-1), bytes: expect.any(Number), hasEnded: false, idleSince: harness.time }],
      next: null,
    });
    expect(harness.apply({ op: 'dropresults', runs }).kind).toBe('error');
    expect(harness.apply({ op: 'dropresults', runs: runs.slice(1) })).toEqual({
      kind: 'integer',
      value: 1_000,
    });
  });
});

describe('the sample of opened runs', () => {
  it('has the same commands and checkpoint items', () => {
    const harness = new Harness();
    const { run } = harness.openWithResult('b');
    harness.time = 3_000;
    harness.apply({ op: 'dropresults', runs: [run] });
    expect({ log: harness.log, items: harness.items }).toEqual(OPENED_RUNS_SAMPLE);
  });

  it('continues from its checkpoint, with its members and its retention', () => {
    const harness = new Harness();
    harness.install(OPENED_RUNS_SAMPLE.items, 7);
    expect(harness.batch('b', 1).members).toEqual([
      { id: expect.any(String), queue: 'q', state: 'completed' },
    ]);
    expect(harness.machine.nextDeadline(7)).toBe(6_000);
    harness.time = 4_000;
    harness.apply(put('q', 0, { batch: named('b') }));
    expect(harness.machine.nextDeadline(7)).toBe(9_000);
  });
});

describe('the sample of batches, steps and deadlines', () => {
  it('has the same commands and checkpoint items', () => {
    const harness = new Harness();
    harness.apply(put('q', 2, { batch: named('b') }));
    harness.apply(put('gone', 1, { batch: named('b') }));
    harness.apply(
      put('top', 1, { after: named('b'), runsAnyway: true, at: 2_000, startWithin: 8_000, startBy: 7_000 }),
    );
    harness.apply({ op: 'finish', ...harness.take('q'), result: '1' });
    const lease = harness.take('q');
    harness.apply({ op: 'savestep', ...lease, step: 's', result: '2' });
    harness.apply({ op: 'bury', ...lease, reason: 'down', error: '' });
    harness.apply({ op: 'deletequeue', name: 'gone' });
    harness.apply(put('q', 1, { batch: named('c') }));
    harness.apply({ op: 'cancelbatch', batch: named('c'), before: null, running: true });
    expect({ log: harness.log, items: harness.items }).toEqual(BATCHES_SAMPLE);
  });

  it('continues from its checkpoint', () => {
    const harness = new Harness();
    harness.install(BATCHES_SAMPLE.items, 6);
    harness.time = 2_000;
    expect(harness.ticks(() => harness.batch('b', 9).members)).toMatchObject([
      [{ result: '1' }, { reason: 'down' }, { state: 'cancelled' }],
    ]);
    expect(harness.take('top').token).toBe(2_000_000);
  });
});

describe('the record of a run that has released its held job', () => {
  it.each([
    [6, '032362617463682d72756e7300000100000000000f4240 0001620000000101008827', 'scored'],
    [7, '032362617463682d72756e7300000100000000000f4240 0001620000000103008827', 'error'],
  ])('has the same bytes at activation %i', (activation, item, kind) => {
    const [harness, copy] = [new Harness(), new Harness()];
    harness.activation = activation;
    const batch = harness.open('b');
    harness.apply(put('top', 1, { after: batch }));
    harness.machine.tick(harness);
    expect(harness.items.filter((each) => each.startsWith(item.slice(0, 46)))).toEqual([item]);
    copy.install(harness.items, copy.version);
    expect(copy.apply(put('q', 1, { op: 'putstrict', batch })).kind).toBe(kind);
  });
});
