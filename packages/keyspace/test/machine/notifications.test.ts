import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import { isQueryOpcode, operations } from '../../src/machine/operations.ts';
import { needsVersion } from '../../src/machine/requirements.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const increment = { op: 'incrby', key: 'k', delta: 1 } as const;

function watched(defaultFlags: string) {
  const [machine, seen] = [new KvMachine(), [] as string[]];
  machine.notifyTo({ defaultFlags, publish: (channel) => seen.push(channel), lost: () => seen.push('lost') });
  return { machine, seen, apply: (command: KvCommand) => machine.apply(command, { time: 1 }) };
}

it('the stored flags keep the bytes of version 4, and survive a checkpoint and FLUSHALL', () => {
  const command = { op: 'notify', flags: 'KEA' } as const;
  const { machine, apply } = watched('');
  for (const each of [command, { op: 'flushdbs' } as const]) apply(each);
  const snapshot = machine.createSnapshot();
  const items = snapshot.items(0, snapshot.length);
  expect([hex(kvCommands.encode(command)), needsVersion(command)]).toEqual(['c7034b4541', 4]);
  expect(items.map(({ key, value }) => `${hex(key)} ${hex(value)}`)).toMatchInlineSnapshot(`
    [
      "00 0100000000000000",
      "0323636f6e6669670000 01010000000000000000",
      "0323636f6e6669670000016e6f746966792d6b657973706163652d6576656e7473 00414b45",
    ]
  `);
  const [restored, copy] = [new KvMachine(), machine.emptySnapshot(4)];
  copy.append(items);
  restored.installSnapshot(copy);
  expect(restored.eventFlags).toBe('AKE');
});

it('stored flags replace the default, even if they are empty', () => {
  const { seen, apply } = watched('K$');
  apply(increment);
  expect(apply({ op: 'notify', flags: '?' }).kind).toBe('error');
  apply({ op: 'transaction', conditions: [], steps: [{ op: 'notify', flags: 'E$' }, increment] });
  apply({ op: 'notify', flags: '' });
  apply(increment);
  expect(seen).toEqual(['__keyspace@0__:k', '__keyevent@0__:incrby']);
});

it('an installed checkpoint is reported as a loss only while notifications are on, and a fork notifies of nothing', () => {
  for (const [flags, expected] of [
    ['KA', ['lost']],
    ['', []],
  ] as const) {
    const { machine, seen } = watched(flags);
    machine.fork().apply(increment, { time: 1 });
    machine.installSnapshot(machine.createSnapshot());
    expect(seen).toEqual(expected);
  }
});

it('every command that writes a key has events', () => {
  const writesKeys = ({ touches }: (typeof operations)[number]): boolean => {
    const touched = touches({
      key: 'k',
      to: 'k',
      name: 'k',
      keys: ['k'],
      items: [['k']],
      streams: [['k']],
      get: [],
      by: null,
      batch: { name: 'k' },
    });
    return touched !== 'all' && touched.some(([right]) => right === 'write');
  };
  const silent = operations.filter(
    (row) => !isQueryOpcode(row.number) && writesKeys(row) && row.events === null,
  );
  expect(silent.map(({ op }) => op)).toEqual(['xack']);
});

const message = (payload: string) => ({ op: 'publish', kind: 'channel', channel: 'c', payload }) as const;

function subscribed(wantsOnlyMessages = false) {
  const [machine, seen] = [new KvMachine(), [] as string[]];
  machine.notifyTo({
    defaultFlags: 'KA',
    wantsOnlyMessages,
    publish: (_, event) => seen.push(event),
    message: (_kind, _channel, payload) => seen.push(payload),
    lost() {},
    lostMessages: () => seen.push('lost'),
  });
  const apply = (command: KvCommand, index: number) => machine.apply(command, { time: 1, at: { index } });
  return { machine, seen, apply };
}

it('a message keeps the bytes of version 5, and stores only the index of its entry', () => {
  const { machine, apply } = subscribed();
  apply(message('m'), 7);
  const snapshot = machine.createSnapshot();
  expect([hex(kvCommands.encode(message('m'))), needsVersion(message('m'))]).toEqual(['ef000163016d', 5]);
  expect(
    snapshot.items(1, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`),
  ).toMatchInlineSnapshot(`
    [
      "03236d657373616765730000 01070000000000000000",
      "03236d657373616765730000016c617374 0037",
    ]
  `);
});

it.for([
  [false, ['before', 'incrby', 'after']],
  [true, ['before', 'after']],
] as const)(
  'messages keep their place among notifications, unless they are rolled back',
  ([only, expected]) => {
    const { seen, apply } = subscribed(only);
    const failing = { op: 'lset', key: 'absent', index: 0, value: '' } as const;
    apply({ op: 'transaction', conditions: [], steps: [message('before'), increment, message('after')] }, 1);
    apply({ op: 'transaction', conditions: [], whole: true, steps: [message('undone'), failing] }, 2);
    expect(seen).toEqual(expected);
  },
);

it('a checkpoint is a loss only if it skips a message, and a repair repeats none', () => {
  const { machine, seen, apply } = subscribed(true);
  const empty = machine.createSnapshot();
  apply(message('once'), 1);
  machine.installSnapshot(empty);
  apply(message('once'), 1);
  const ahead = machine.fork();
  ahead.apply(increment, { time: 1, at: { index: 2 } });
  machine.installSnapshot(ahead.createSnapshot());
  expect(seen).toEqual(['once']);
  ahead.apply(message('skipped'), { time: 1, at: { index: 3 } });
  machine.installSnapshot(ahead.createSnapshot());
  expect(seen).toEqual(['once', 'lost']);
});
