import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { NO_EXTRAS, NO_TERMS } from '../../../src/types/jobs/job-options.ts';
import { decodeTakenJobs } from '../../../src/types/jobs/job-record.ts';
import { QUEUE_PARTS } from '../../../src/types/jobs/queue-keys.ts';

const name = 'q';
const OFFSET_MS = 1_000_000;
/** The dates and their alarm in a checkpoint of machine version 6. Released bytes must never change. */
const DATE_ITEMS = [
  '0323646174652d616c61726d730000 04030000000000000000',
  '0323646174652d616c61726d7300000171 000000008058ed40',
  '0341710000 04030000000000000000',
  '034171000001000000003baa0c4000000000 000000008058ed40',
];

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

/** A machine that ticks as a leader makes it: at its deadlines, and when the calendar offset changes. */
class Group {
  machine = new KvMachine();
  time = OFFSET_MS + 1_000;
  readonly version: number;

  constructor(version = 6, leadMs = OFFSET_MS) {
    this.version = version;
    this.setCalendarOffset(leadMs);
  }

  get deadline(): number {
    return this.machine.nextDeadline(this.version) ?? Infinity;
  }

  /** The checkpoint items of dates and their alarms. */
  get dateItems(): string[] {
    const snapshot = this.machine.createSnapshot();
    const items = snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
    return items.filter((item) => /^03(41|23646174)/.test(item));
  }

  apply(command: KvCommand) {
    return this.machine.apply(command, this);
  }

  /** Returns the id of the first job. */
  put(at: number | null, changes: object = {}): string {
    const lists = { keys: [], dedupKeys: [], payloads: [`${at}`] };
    const plain = { terms: NO_TERMS, extras: NO_EXTRAS, dedupUntil: 'started', dedupMs: null } as const;
    const added = { at, replaces: false, trace: '', random: '' };
    const result = this.apply({ op: 'enqueue', name, delay: 0, ...plain, ...lists, ...added, ...changes });
    return (result.kind === 'scored' && result.members[0]?.member) || '';
  }

  take(count = 1_000) {
    return decodeTakenJobs(this.apply({ op: 'takejobs', name, terms: NO_TERMS, count, suspect: false })).jobs;
  }

  setCalendarOffset(ms: number): void {
    this.machine.setCalendarLead(ms, this);
    this.machine.tick(this);
  }

  /** The calendar advances, while group time stands still. */
  outage(ms: number): void {
    this.setCalendarOffset(this.machine.leadMs - ms);
  }

  advance(ms: number): void {
    const end = this.time + ms;
    while (this.deadline <= end) {
      this.time = Math.max(this.time, this.deadline);
      this.machine.tick(this);
    }
    this.time = end;
  }
}

describe('a job that is put for a date while there is a calendar offset', () => {
  it.each([
    ['no options', {}],
    ['a priority', { extras: { ...NO_EXTRAS, priority: 3 } }],
    ['a key', { keys: ['k'] }],
  ])('is due at that date after an outage, with %s', (_, options) => {
    const group = new Group();
    const id = group.put(60_000, options);
    group.outage(50_000);
    const found = group.machine.query({ op: 'getjobs', name, ids: [id], values: false });
    expect(JSON.stringify(found)).toContain(`\\"at\\":${60_000 + group.machine.leadMs}`);
    group.advance(8_999);
    expect(group.take()).toEqual([]);
    group.advance(1);
    expect(group.take()).toMatchObject([{ id }]);
  });

  it.each([{}, { keys: ['k'] }])(
    'runs in the order of the dates after an outage that outlasts the calendar offset: %o',
    (options) => {
      const group = new Group();
      group.apply({ op: 'configure', name, paused: null, events: null, keyConcurrency: 9, rate: null });
      for (const at of [300_000, 2_000_000, 20_000]) group.put(at, options);
      group.time += 100_000;
      group.setCalendarOffset(0);
      expect(group.take().map(({ value }) => value)).toEqual(['20000', '300000']);
    },
  );

  it.each([
    ['is ready', {}],
    ['has a priority', { extras: { ...NO_EXTRAS, priority: 3 } }],
    ['waits for a job with its key', { keys: ['k'] }],
    ['waits for a job with its dedupKey', { dedupKeys: ['d'] }],
  ])('counts as waiting since that date after an outage, if it %s', (_, options) => {
    const group = new Group();
    const stats = () => {
      const result = group.machine.query({ op: 'queuestats', name });
      return JSON.parse((result.kind === 'value' && result.value) || '');
    };
    group.put(null, { keys: ['k'], dedupKeys: ['d'] });
    const [running] = group.take();
    group.put(60_000, options);
    group.outage(50_000);
    expect(stats()).toMatchObject({ delayed: 1, oldestWaitingAt: null });
    group.advance(10_000);
    const waiting = { waiting: 1, oldestWaitingAt: 60_000 + group.machine.leadMs };
    expect(stats()).toMatchObject(waiting);
    group.take(0);
    expect(stats()).toMatchObject(waiting);
    group.apply({ op: 'finishjobs', name, leases: [[running?.id ?? '', running?.token ?? 0]], next: null });
    expect(stats()).toMatchObject(waiting);
    expect(group.take()).toHaveLength(1);
    expect([stats().oldestWaitingAt, group.dateItems]).toEqual([null, []]);
  });

  it('is not postponed by clocks that are set back, nor hastened by clocks that were ahead for a while', () => {
    const group = new Group();
    group.put(60_000);
    group.setCalendarOffset(OFFSET_MS - 30_000);
    group.setCalendarOffset(2 * OFFSET_MS);
    group.advance(58_999);
    expect(group.take()).toEqual([]);
    group.advance(1);
    expect(group.take()).toHaveLength(1);
  });

  it('keeps a later delay when the calendar reaches its date', () => {
    const group = new Group();
    const retried = group.put(60_000);
    group.apply({ op: 'changejob', name, id: retried, how: 'retry' });
    group.put(2_000);
    group.put(60_000, { dedupKeys: ['d'] });
    group.put(null, { dedupKeys: ['d'], replaces: true, delay: 500_000 });
    group.setCalendarOffset(OFFSET_MS + 10_000);
    group.advance(1_000);
    const jobs = group.take();
    for (const { id, token } of jobs)
      group.apply({ op: 'settle', name, id, token, how: 'again', delay: 500_000, reason: '' });
    group.outage(100_000);
    expect([jobs.length, group.take()]).toEqual([2, []]);
  });

  it('becomes due with a whole backlog, in ticks of bounded work', () => {
    const group = new Group();
    group.put(60_000, { payloads: Array.from({ length: 2_500 }, String) });
    group.put(60_000, { name: 'r' });
    group.outage(100_000);
    expect(group.take()).toEqual([]);
    group.advance(0);
    expect(group.dateItems).toEqual([]);
    expect([1, 2, 3].map(() => group.take().length)).toEqual([1_000, 1_000, 500]);
  });

  it('leaves no date behind when it is cancelled, or its queue is deleted', () => {
    const group = new Group();
    group.apply({ op: 'changejob', name, id: group.put(60_000), how: 'cancel' });
    expect(group.dateItems.filter((item) => item.startsWith('0341'))).toEqual([]);
    group.put(60_000);
    group.apply({ op: 'deletequeue', name });
    expect([group.dateItems, group.deadline]).toEqual([[], Infinity]);
  });

  it('keeps its date in a checkpoint', () => {
    const group = new Group();
    group.put(60_100);
    expect(group.dateItems).toEqual(DATE_ITEMS);
    const [snapshot, copy] = [group.machine.createSnapshot(), group.machine.emptySnapshot(6)];
    copy.append(snapshot.items(0, snapshot.length));
    group.machine = new KvMachine();
    group.machine.installSnapshot(copy);
    group.outage(100_000);
    expect(group.take()).toHaveLength(1);
  });

  it('shares no collection with another part of its queue', () => {
    const letters = Object.values(QUEUE_PARTS).map(([letter]) => letter);
    expect([...new Set(letters)]).toEqual(letters);
  });

  it('stores no date at machine version 5, or without a calendar offset', () => {
    for (const group of [new Group(5), new Group(6, 0)]) {
      group.put(5 * OFFSET_MS);
      expect(group.dateItems).toEqual([]);
    }
  });
});
