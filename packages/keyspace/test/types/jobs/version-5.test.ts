import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { needsVersion } from '../../../src/machine/requirements.ts';
import { decodeJobNotes } from '../../../src/types/jobs/job-notes.ts';
import { NO_EXTRAS, NO_TERMS } from '../../../src/types/jobs/job-options.ts';
import { decodeTakenJobs, jobId } from '../../../src/types/jobs/job-record.ts';
import { QUEUES_SAMPLE } from './version-5.sample.ts';

const name = 'q';
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));
const many = <T>(length: number, each: (at: number) => T): T[] => Array.from({ length }, (_, at) => each(at));

const add = (changes: object): KvCommand => ({
  op: 'enqueue',
  name,
  delay: 0,
  terms: NO_TERMS,
  extras: NO_EXTRAS,
  dedupUntil: 'started',
  dedupMs: null,
  keys: [],
  dedupKeys: [],
  payloads: ['job'],
  at: null,
  replaces: false,
  trace: '',
  random: '',
  ...changes,
});
const limits = (changes: object): KvCommand => ({
  op: 'setlimits',
  name,
  pauseMs: null,
  queueConcurrency: null,
  keyRate: null,
  keepDead: null,
  ...changes,
});
const take = (count: number) => ({ op: 'takejobs', name, terms: NO_TERMS, count, suspect: false }) as const;

/** A machine that ticks as a leader makes it: only at its deadlines. */
class Group {
  readonly machine = new KvMachine();
  time = 1_000;
  version = 5;
  ticks = 0;

  apply(command: KvCommand) {
    return this.machine.apply(command, this);
  }

  advance(ms: number): void {
    const end = this.time + ms;
    for (let at = this.#deadline; at <= end; at = this.#deadline, this.ticks++) {
      this.time = Math.max(this.time, at);
      this.machine.tick(this);
    }
    this.time = end;
  }

  stats(queue = name) {
    const result = this.machine.query({ op: 'queuestats', name: queue });
    return JSON.parse((result.kind === 'value' && result.value) || '');
  }

  get #deadline(): number {
    return this.machine.nextDeadline(this.version) ?? Infinity;
  }
}

describe('the queue operations of version 5', () => {
  const first = (step: number): string => jobId(1_000_000 + 100_000 * step, 0);
  const LOG: readonly KvCommand[] = [
    { op: 'deletequeue', name },
    { op: 'drainjobs', name, before: 'id' },
    limits({ queueConcurrency: 3, keyRate: [1, 5_000], keepDead: [60_000, 7] }),
    add({
      payloads: ['started', 'keyed', 'throttled'],
      dedupKeys: ['d'],
      keys: ['', 'k', 'k'],
      trace: 'trace',
    }),
    take(3),
    { op: 'failjob', name, id: jobId(1_300_000, 1), token: 1_400_000, delay: 0, reason: 'down' },
    take(1),
    add({ payloads: ['replaced'], dedupKeys: ['d'], at: 9_000 }),
    add({ payloads: ['behind'], dedupKeys: ['d'], replaces: true }),
    { op: 'canceljob', name, by: 'id', id: first(3), running: true },
    limits({ pauseMs: 2_000 }),
    { op: 'configure', name, paused: null, events: true, keyConcurrency: null, rate: null },
  ];

  it('keep their bytes, and lead to the same checkpoint items', () => {
    const machine = new KvMachine();
    for (const [step, command] of LOG.entries())
      machine.apply(command, { time: 1_000 + 100 * step, version: 5 });
    machine.tick({ time: 2_100, version: 5 });
    const snapshot = machine.createSnapshot();
    const items = snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
    expect({ log: LOG.map((each) => hex(kvCommands.encode(each))), items }).toEqual(QUEUES_SAMPLE);
    expect(QUEUES_SAMPLE.log.map((each) => kvCommands.decode(fromHex(each)))).toEqual(LOG);
    expect(LOG.filter(({ op }) => op !== 'takejobs' && op !== 'configure').map(needsVersion)).toEqual(
      many(9, () => 5),
    );
  });

  it('continue from a stored checkpoint', () => {
    const machine = new KvMachine();
    const snapshot = machine.emptySnapshot(5);
    const items = QUEUES_SAMPLE.items.map((item) => item.split(' '));
    snapshot.append(items.map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })));
    machine.installSnapshot(snapshot);
    const taken = (time: number) => decodeTakenJobs(machine.apply(take(9), { time })).jobs;
    machine.apply(
      { op: 'settle', name, id: first(3), token: 1_400_000, how: 'back', delay: 0, reason: '' },
      { time: 3_000 },
    );
    expect(taken(3_999)).toEqual([]);
    expect(taken(4_000)).toMatchObject([{ id: first(7), value: 'behind' }]);
    const errors = [{ attempt: 1, time: 1_500, reason: 'down' }];
    expect(taken(6_400).map(({ notes }) => decodeJobNotes(notes))).toEqual([
      { trace: 'trace', run: '', errors },
    ]);
  });
});

describe('an idle group', () => {
  it('shows due jobs and expired leases as waiting, with one tick for each, and then stops ticking', () => {
    const group = new Group();
    group.apply(add({}));
    group.apply(take(1));
    group.apply(add({ delay: 5_000 }));
    group.advance(4_999);
    expect(group.stats()).toMatchObject({ waiting: 0, delayed: 1, running: 1, oldestWaitingAt: null });
    group.advance(1);
    expect(group.stats()).toMatchObject({ waiting: 1, delayed: 0, running: 1, oldestWaitingAt: 6_000 });
    group.advance(86_400_000);
    expect(group.stats()).toMatchObject({ waiting: 2, delayed: 0, running: 0 });
    expect([group.ticks, group.machine.nextDeadline(5)]).toEqual([3, null]);
  });

  it('ticks four times a second at most, however many jobs and queues become due', () => {
    const group = new Group();
    for (let delay = 1; delay <= 2_000; delay++) group.apply(add({ name: `q${delay % 100}`, delay }));
    group.advance(2_000);
    expect([group.ticks, group.stats('q7').waiting]).toEqual([1 + 8, 20]);
  });

  it('starts to tick for the queues of version 4 once version 5 is active', () => {
    const group = new Group();
    const names = ['', ...many(2_100, String)];
    group.version = 4;
    for (const each of names) group.apply({ op: 'put', name: each, delay: 5_000, payloads: ['job'] });
    expect(group.machine.nextDeadline(4)).toBeNull();
    group.version = 5;
    group.advance(0);
    for (const each of names) if (each !== '999') group.apply({ op: 'deletequeue', name: each });
    group.advance(5_000);
    expect([group.ticks, group.stats('999').waiting]).toEqual([3 + 1, 1]);
  });
});

describe('dead jobs', () => {
  const kill = (group: Group, count: number): void => {
    group.apply(add({ payloads: many(count, String), trace: 'trace' }));
    for (
      let jobs = decodeTakenJobs(group.apply(take(count))).jobs;
      jobs.length > 0;
      jobs = decodeTakenJobs(group.apply(take(count))).jobs
    )
      for (const { id, token } of jobs) group.apply({ op: 'bury', name, id, token, reason: '', error: '' });
  };

  it('are removed at their age, with their notes, in an idle group', () => {
    const group = new Group();
    kill(group, 2);
    group.advance(30_000);
    group.apply(limits({ keepDead: [60_000, null] }));
    const { bytes } = group.stats();
    kill(group, 1);
    group.advance(30_000);
    expect(group.stats().dead).toBe(1);
    group.advance(30_000);
    expect(group.stats().dead).toBe(0);
    expect(group.stats().bytes).toBeLessThan(bytes / 2);
  });

  it('are removed in bounded steps when their limit is lowered', () => {
    const group = new Group();
    kill(group, 2_500);
    group.apply(limits({ keepDead: [0, 10] }));
    group.advance(0);
    expect([group.ticks, group.stats().dead]).toEqual([3, 10]);
  });
});

it('a throttled key with unlimited concurrency keeps its backlog in its wait queue', () => {
  const group = new Group();
  const configure = { op: 'configure', name, paused: null, events: null, rate: null } as const;
  group.apply({ ...configure, keyConcurrency: 2 ** 32 - 1 });
  group.apply(limits({ keyRate: [3, 1_000] }));
  group.apply(add({ payloads: many(500, String), keys: many(500, () => 'busy') }));
  for (let window = 0; window < 5; window++) {
    const values = decodeTakenJobs(group.apply(take(100))).jobs.map(({ value }) => Number(value));
    expect(values).toEqual(many(3, (at) => 3 * window + at));
    expect(group.stats().delayed).toBe(1);
    group.apply(add({ keys: [`other ${window}`] }));
    expect(decodeTakenJobs(group.apply(take(100))).jobs).toMatchObject([{ value: 'job' }]);
    group.advance(1_000);
  }
});

it('draining takes bounded steps, and spares running jobs and those that are put meanwhile', () => {
  const group = new Group();
  group.apply(add({ payloads: many(2_500, String) }));
  group.apply(take(1_000));
  const counts: unknown[] = [];
  for (let before: string | null = null, isDone = false; !isDone; isDone = before === null) {
    const result = group.apply({ op: 'drainjobs', name, before });
    const [count, next] = result.kind === 'results' ? result.results : [];
    counts.push(count?.kind === 'integer' && count.value);
    before = next?.kind === 'value' ? next.value : null;
    group.apply(add({}));
  }
  expect(counts).toEqual([1_000, 500, 0]);
  expect(group.stats()).toMatchObject({ waiting: 3, running: 1_000 });
});

it('a job keeps its last ten errors, each cut at a whole character', () => {
  const group = new Group();
  group.apply(add({ terms: { ...NO_TERMS, attempts: 99 } }));
  const reason = Buffer.from('€'.repeat(200)).toString('latin1');
  for (let attempt = 1; attempt <= 12; attempt++)
    for (const { id, token } of decodeTakenJobs(group.apply(take(1))).jobs)
      group.apply({ op: 'failjob', name, id, token, delay: 0, reason });
  const { errors } = decodeJobNotes(decodeTakenJobs(group.apply(take(1))).jobs[0]?.notes);
  expect(errors.map(({ attempt }) => attempt)).toEqual(many(10, (at) => at + 3));
  expect(Buffer.from(errors[0]?.reason ?? '', 'latin1').toString()).toBe('€'.repeat(166));
});
