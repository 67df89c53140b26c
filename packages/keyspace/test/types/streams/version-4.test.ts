import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { MAX_STREAM_ID, streamId } from '../../../src/types/streams/id.ts';
import { hexItems } from '../../machine/restored.ts';
import { DATA_SAMPLE } from '../locks/version-4.sample.ts';

const [key, group, consumer] = ['s', 'g', 'c'];
const add = { key, create: true, fields: ['f', 'v'] } as const;
const id = streamId(5n, 1n);
const range = { from: 0n, to: MAX_STREAM_ID };
const bitRange = { key: 'b', from: 0, to: null, unit: 'bit' } as const;
const sorting = { key: 'l', by: null, get: ['#'], offset: 0, count: 9, descending: true, alpha: false };
const claim = { key, group, consumer, minIdleMs: 0, idsOnly: false };

/**
 * Uses every opcode of streams, bits, sorting and databases. The entry at index `i` has the time `1_000 + i`.
 */
const LOG: readonly KvCommand[] = [
  { op: 'flushdbs' },
  { op: 'xadd', ...add, generate: 'no', id: 1n, trim: null },
  { op: 'xadd', ...add, generate: 'no', id, trim: ['maxlen', 9n, 100, 10_000] },
  { op: 'xaddtrim', ...add, generate: 'sequence', id, trim: ['minid', 2n, 1, 0] },
  { op: 'xadd', ...add, generate: 'auto', id: 0n, trim: null },
  { op: 'xtrim', key, trim: ['maxlen', 3n, 1, 0] },
  { op: 'xgroupadd', key, group, id: null, read: null, create: false },
  { op: 'xgroupset', key, group, id: 1n, read: 1 },
  { op: 'xgroupdel', key, group: 'absent' },
  { op: 'xconsumeradd', key, group, consumer: 'idle' },
  { op: 'xconsumerdel', key, group, consumer: 'absent' },
  { op: 'xreadgroup', group, consumer, streams: [[key, null]], count: 2, noAck: false },
  { op: 'xack', key, group, ids: [id + 1n] },
  { op: 'xclaim', ...claim, ids: [id], force: false, delivered: ['idle', 5], deliveries: 7, lastId: 0n },
  { op: 'xautoclaim', ...claim, from: 0n, count: 1 },
  { op: 'xdel', key, ids: [id + 1n] },
  { op: 'xsetid', key, id: streamId(2_000n, 0n), added: 9, maxDeletedId: 0n },
  { op: 'bitfield', key: 'b', actions: [['incrby', [true, 5, 3], -2, 'sat']] },
  { op: 'bitop', how: 'not', to: 'n', keys: ['b'] },
  { op: 'push', db: 15, key: 'l', side: 'right', when: 'always', values: ['1', '2'] },
  { op: 'sortstore', db: 15, ...sorting, to: 'l' },
  { op: 'move', key: 'n', target: 1 },
  { op: 'copyto', key: 'b', to: 'c', target: 1, when: 'nx' },
  { op: 'swapdb', first: 1, second: 2 },
  {
    op: 'transaction',
    conditions: [{ key: 'absent', held: null, db: 3 }],
    steps: [
      { op: 'xlen', key },
      { op: 'xrange', key, ...range, backwards: true, count: 1 },
      { op: 'xread', streams: [[key, id]], count: 0 },
      { op: 'xcursor', key, group },
      { op: 'xpending', key, group },
      { op: 'xpendingrange', key, group, consumer, ...range, count: 1, minIdleMs: 0, now: 0 },
      { op: 'xinfo', key, full: 0 },
      { op: 'xgroups', key },
      { op: 'xconsumers', key, group, now: 0 },
      { op: 'bitget', key: 'b', bitFields: [[false, 1, 0]] },
      { op: 'bitcount', ...bitRange },
      { op: 'bitpos', ...bitRange, bit: true },
      { op: 'sort', db: 15, ...sorting },
      { op: 'memory', key },
    ],
  },
];

const fromHex = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));

it('the operations of streams, bits, sorting and databases keep their bytes, and lead to the same checkpoint items', () => {
  const machine = new KvMachine();
  for (const [i, command] of LOG.entries())
    expect(machine.apply(command, { time: 1_000 + i }).kind).not.toBe('error');
  const log = LOG.map((each) => Buffer.from(kvCommands.encode(each)).toString('hex'));
  expect({ log, items: hexItems(machine) }).toEqual(DATA_SAMPLE);
  expect(DATA_SAMPLE.log.map((each) => kvCommands.decode(fromHex(each)))).toEqual(LOG);
});

it('a checkpoint of version 4 opens with its streams and databases', () => {
  const machine = new KvMachine();
  const snapshot = machine.emptySnapshot(4);
  snapshot.append(
    DATA_SAMPLE.items
      .map((item) => item.split(' '))
      .map(([key, value]) => ({ key: fromHex(key), value: fromHex(value) })),
  );
  machine.installSnapshot(snapshot);
  const pending = {
    op: 'xpendingrange',
    key,
    group,
    consumer,
    ...range,
    count: 9,
    minIdleMs: 0,
    now: 0,
  } as const;
  expect(machine.query(pending)).toMatchObject({ values: ['*1', '*4', '$5-1', '$c', ':10', ':8'] });
  expect(machine.query({ op: 'get', db: 2, key: 'n' })).toMatchObject({ value: '\xe1' });
  expect(machine.query({ op: 'lrange', db: 15, key: 'l', from: 0, to: -1 })).toMatchObject({
    values: ['2', '1'],
  });
});
