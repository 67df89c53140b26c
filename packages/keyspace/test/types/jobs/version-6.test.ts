import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { NO_EXTRAS, NO_TERMS } from '../../../src/types/jobs/job-options.ts';
import { decodeTakenJobs, jobId } from '../../../src/types/jobs/job-record.ts';
import { QUEUE_PARTS } from '../../../src/types/jobs/queue-keys.ts';

const name = 'q';
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));

const add = (changes: object): KvCommand => ({
  op: 'addjobs',
  name,
  delay: 0,
  terms: NO_TERMS,
  extras: NO_EXTRAS,
  dedupUntil: 'finished',
  dedupMs: null,
  keys: [],
  dedupKeys: [],
  payloads: ['job'],
  ...changes,
});
const take = (count: number) => ({ op: 'takejobs', name, terms: NO_TERMS, count, suspect: false }) as const;

function oldestWaitingAt(machine: KvMachine): number | null {
  const result = machine.query({ op: 'queuestats', name });
  return JSON.parse((result.kind === 'value' && result.value) || '').oldestWaitingAt;
}

it('each collection of a queue has a letter of its own', () => {
  const letters = Object.values(QUEUE_PARTS).map(([letter]) => letter);
  expect([...new Set(letters)]).toEqual(letters);
});

describe('a queue at version 6', () => {
  /** One command is applied every 100 ms, from the time 1,000 on. */
  const LOG: readonly KvCommand[] = [
    add({ payloads: ['cancelled'], dedupKeys: ['d'] }),
    add({ payloads: ['first', 'second'], keys: ['k', 'k'], delay: 50 }),
    take(3),
    { op: 'canceljob', name, by: 'dedupKey', id: 'd', running: true },
    add({ payloads: ['behind'], dedupKeys: ['d'] }),
  ];
  /** The checkpoint items that {@link LOG} leads to. Released bytes must never change. */
  const ITEMS = [
    '00 7805000000000000',
    '0323616c61726d730000 04020000000000000000',
    '0323616c61726d7300000171 0000000000889340',
    '0343710000 01040000000000000000',
    '03437100000100000000000f424000000000 00',
    '034f710000 04050000000000000000',
    '034f71000001000000000010c8e000000001 0000000000f89140',
    '034f710000010000000000155cc000000000 0000000000e09540',
    '0353710000 01050000000000000000',
    '03537100000164 000c00000000000f4240000000000c0000000000155cc000000000',
    '036b710000 01030000000000000000',
    '036b71000001016b 0001',
    '036b71000001016b000000000010c8e000000001 00',
    '0371710000 04050000000000000000',
    '03717100000100000000000f424000000000 000000000078de4001804f120000000000800000011100016463616e63656c6c6564',
    '037171000001000000000010c8e000000000 000000000078de4001804f1200000000008000000113016b006669727374',
    '037171000001000000000010c8e000000001 000000000000f07f0100000000000000008000000011016b007365636f6e64',
    '0371710000010000000000155cc000000000 000000000000f07f0100000000000000008000000011000164626568696e64',
    '0372710000 04030000000000000000',
    '03727100000100000000000f424000000000 000000000078de40',
    '037271000001000000000010c8e000000000 000000000078de40',
    '03740000 01050000000000000000',
    '0374000001 00c05c150000000000',
    '0378710000 01050000000000000000',
    '03787100000164 000000000000155cc000000000',
  ];

  function machineAfter(version: number): KvMachine {
    const machine = new KvMachine();
    for (const [step, command] of LOG.entries())
      machine.apply(command, { time: 1_000 + 100 * step, version });
    return machine;
  }

  it('leads to the same checkpoint items', () => {
    const snapshot = machineAfter(6).createSnapshot();
    const items = snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
    expect(items).toEqual(ITEMS);
  });

  it('continues from a stored checkpoint', () => {
    const machine = new KvMachine();
    const snapshot = machine.emptySnapshot(6);
    const items = ITEMS.map((item) => item.split(' '));
    snapshot.append(items.map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })));
    machine.installSnapshot(snapshot);
    expect(oldestWaitingAt(machine)).toBe(1_150);
    const lease = { name, id: jobId(1_000_000, 0), token: 1_200_000 };
    machine.apply({ op: 'settle', ...lease, how: 'back', delay: 0, reason: '' }, { time: 2_000 });
    expect(decodeTakenJobs(machine.apply(take(9), { time: 2_000 })).jobs).toMatchObject([
      { value: 'behind' },
    ]);
  });

  it('gives the results of release 0.4.0 while version 5 is active', () => {
    const machine = machineAfter(5);
    expect(oldestWaitingAt(machine)).toBe(1_100);
    expect(machine.apply(add({ dedupKeys: ['d'] }), { time: 1_500, version: 5 })).toMatchObject({
      members: [{ member: jobId(1_000_000, 0), score: 0 }],
    });
  });

  it("finds a job that waits for its key's slot behind any number of older, delayed jobs", () => {
    const machine = new KvMachine();
    const keyed = (count: number) => ({ payloads: Array(count).fill(''), keys: Array(count).fill('k') });
    machine.apply(add({ ...keyed(100), delay: 60_000 }), { time: 1_000 });
    machine.apply(add(keyed(2)), { time: 2_000 });
    machine.apply(take(1), { time: 3_000 });
    expect(oldestWaitingAt(machine)).toBe(2_000);
  });
});
