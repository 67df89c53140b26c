import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { NO_TERMS } from '../../../src/types/jobs/job-options.ts';
import { decodeTakenJobs, jobId } from '../../../src/types/jobs/job-record.ts';
import { JOBS_SAMPLE } from '../locks/version-4.sample.ts';

const name = 'q';
const backoff = { delayMs: 200, maxDelayMs: 900, jitterPercent: 50 };
const extras = { priority: 3, keepResultMs: 9_000, timeLimitMs: 500, backoff };
const add = {
  op: 'addjobs',
  name,
  delay: 0,
  terms: NO_TERMS,
  extras,
  dedupUntil: 'finished',
  dedupMs: null,
} as const;
const take = { op: 'takejobs', name, terms: NO_TERMS, count: 9, suspect: false } as const;
const idOf = (place: number): string => jobId(1_200_000, place);

/**
 * After this log is applied, every collection that the job operations write holds data. The entry at index
 * `i` has the time `1_000 + 200
 * * i`.
 */
const LOG: readonly KvCommand[] = [
  { op: 'configure', name, paused: false, events: true, keyConcurrency: 1, rate: [5, 60_000] },
  {
    ...add,
    keys: ['a', 'b', 'b', 'b'],
    dedupKeys: ['1', '2', '3', '4'],
    payloads: ['done', 'running', 'parked', 'cancelled'],
  },
  {
    ...add,
    delay: 90_000,
    dedupUntil: 'started',
    dedupMs: 5_000,
    keys: [],
    dedupKeys: ['5'],
    payloads: ['delayed'],
  },
  take,
  { op: 'finish', name, id: idOf(0), token: 1_600_000, result: '42' },
  { op: 'progress', name, id: idOf(1), token: 1_600_000, value: '0.5' },
  { op: 'changejob', name, id: idOf(3), how: 'cancel' },
  { op: 'declare', name: 's', spec: 'daily', since: null, skipAfterMs: 1_000, next: [2_500, -2_500] },
  { op: 'fire', name: 's', revision: 2_400_000, at: 2_500, next: [7_000, 7_000] },
  { op: 'unschedule', name: 'absent' },
  { op: 'limit', name: 'api', key: 'ada', how: 'consume', cost: 2, limit: 3, windowMs: 1_500, window: null },
  { op: 'finishjobs', name, leases: [[idOf(1), 1]], next: [NO_TERMS, 0] },
];

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));

it('the queue, schedule and rate limit operations of version 4 keep their bytes, and lead to the same checkpoint items', () => {
  const machine = new KvMachine();
  for (const [i, command] of LOG.entries()) machine.apply(command, { time: 1_000 + 200 * i, version: 4 });
  const snapshot = machine.createSnapshot();
  const items = snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
  expect({ log: LOG.map((each) => hex(kvCommands.encode(each))), items }).toEqual(JOBS_SAMPLE);
  expect(JOBS_SAMPLE.log.map((each) => kvCommands.decode(fromHex(each)))).toEqual(LOG);
});

it('a checkpoint of version 4 opens with its keys, options, schedules and limits', () => {
  const machine = new KvMachine();
  const snapshot = machine.emptySnapshot(4);
  const items = JOBS_SAMPLE.items.map((item) => item.split(' '));
  snapshot.append(items.map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })));
  machine.installSnapshot(snapshot);
  const apply = (command: KvCommand) => machine.apply(command, { time: 4_000 });
  expect(decodeTakenJobs(apply(take)).jobs).toEqual([]);
  apply({ op: 'finish', name, id: idOf(1), token: 1_600_000, result: '' });
  expect(decodeTakenJobs(apply(take)).jobs).toMatchObject([
    { value: 'parked', key: 'b', dedupKey: '3', extras },
  ]);
  expect(decodeTakenJobs(apply({ ...take, name: 's' })).jobs).toMatchObject([
    { value: '{"scheduledAt":2500}' },
  ]);
  expect(apply(LOG.at(-2) as KvCommand)).toMatchObject({
    results: [{ value: 0 }, { value: 2 }, { value: 500 }, { value: 4_500 }],
  });
});
