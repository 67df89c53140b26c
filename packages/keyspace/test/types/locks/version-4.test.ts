import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { decodeDeadJob, decodeTakenJobs, jobId, NO_HEADER } from '../../../src/types/jobs/job-record.ts';
import { SAMPLE } from './version-4.sample.ts';

const terms = { attempts: 2, leaseMs: 100, maxLostLeases: 0 };
const worker = { attempts: 0, leaseMs: 0, maxLostLeases: 0 };
const lock = { op: 'lock', name: 'l', ttl: 5_000, permits: 1, note: 'n', since: null, next: null } as const;
const take = { op: 'takejobs', name: 'q', terms: worker, count: 2, suspect: false } as const;

/**
 * This log leaves a lock holder, a lock waiter, and three jobs: one dead-lettered, one suspected of crashing
 * its workers, and one waiting. The entry at index `i` has the time `1_000 + 200 * i`.
 */
const LOG: readonly KvCommand[] = [
  { op: 'putjobs', name: 'q', delay: 0, terms, payloads: ['dead', 'suspect'] },
  take,
  {
    op: 'bury',
    name: 'q',
    id: jobId(1_000_000, 0),
    token: 1_200_000,
    reason: 'Error: no',
    error: '{"name":"Error"}',
  },
  take,
  take,
  { op: 'putjobs', name: 'q', delay: 0, terms, payloads: ['waiting'] },
  { ...lock, holder: 'h1', process: 'p1' },
  { ...lock, holder: 'h2', process: 'p2', since: 2_300, next: 2_350 },
  { ...lock, holder: 'h3', process: 'p3' },
  { op: 'abandon', name: 'l', holder: 'h3', process: 'p3' },
  { op: 'hset', key: 'm', when: 'always', expiry: 'never', items: [['f', 'v']] },
  { op: 'hexpire', key: 'm', field: 'f', in: 9_000 },
];

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));

function itemsOf(machine: KvMachine): string[][] {
  const snapshot = machine.createSnapshot();
  return snapshot.items(0, snapshot.length).map(({ key, value }) => [hex(key), hex(value)]);
}

it('the lock and job operations of version 4 keep their bytes, and lead to the same checkpoint items', () => {
  const machine = new KvMachine();
  for (const [i, command] of LOG.entries()) machine.apply(command, { time: 1_000 + 200 * i, version: 4 });
  expect(SAMPLE.log.map((each) => kvCommands.decode(fromHex(each)))).toEqual(LOG);
  expect(LOG.map((each) => hex(kvCommands.encode(each)))).toEqual(SAMPLE.log);
  expect(itemsOf(machine)).toEqual(SAMPLE.items);
});

it('a checkpoint of version 4 opens with its waiters, suspects, options and errors', () => {
  const machine = new KvMachine();
  const snapshot = machine.emptySnapshot(4);
  snapshot.append(
    SAMPLE.items.map(([key = '', value = '']) => ({ key: fromHex(key), value: fromHex(value) })),
  );
  machine.installSnapshot(snapshot);
  const apply = (command: KvCommand) => machine.apply(command, { time: 4_000 });
  const state = machine.query({ op: 'jobs', name: 'q', after: null, dead: 1 });
  const dead = state.kind === 'results' ? state.results[3] : undefined;
  expect(decodeDeadJob((dead?.kind === 'scored' && dead.members[0]?.value) || '')).toEqual({
    attempt: 1,
    header: { ...NO_HEADER, isTracked: true, terms },
    reason: 'Error: no',
    error: '{"name":"Error"}',
    payload: 'dead',
  });
  expect(decodeTakenJobs(apply({ ...take, suspect: true })).jobs).toMatchObject([
    { value: 'suspect', attempt: 3, lostLeases: 2, terms },
  ]);
  // The version 3 `take` operation returns the job's payload without its header.
  expect(apply({ op: 'take', name: 'q', lease: 100, attempts: 5, count: 9 })).toMatchObject({
    jobs: [{ value: 'waiting' }],
  });
  apply({ op: 'release', name: 'l', holder: 'h1' });
  expect(apply({ ...lock, holder: 'h4', process: 'p4' }).kind).toBe('expiry');
  expect(apply({ ...lock, holder: 'h2', process: 'p2', since: 2_300 }).kind).toBe('integer');
});
