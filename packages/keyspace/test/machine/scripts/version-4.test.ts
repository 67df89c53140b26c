import { expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../../src/index.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { needsVersion } from '../../../src/machine/requirements.ts';
import { MAX_EVICTABLE_SCRIPTS } from '../../../src/machine/scripts/cache.ts';
import { SAMPLE } from './version-4.sample.ts';

const TIME = 1_000;
const NO_EFFECTS = {
  op: 'effects',
  time: TIME,
  steps: [],
  grownBytes: 0,
  cache: null,
  aborted: false,
  reply: ':1\r\n',
  messages: [],
} as const;
const write = { op: 'incrby', key: 'k', delta: 2, db: 1 } as const;
const request = {
  op: 'eval',
  mode: 'write',
  sha: 'a',
  source: 'return 1',
  keys: ['k'],
  args: ['v'],
} as const;

const LOG: readonly KvCommand[] = [
  { ...NO_EFFECTS, index: 1, cache: ['a', 'flushed', true] },
  { op: 'scriptflush' },
  { ...NO_EFFECTS, messages: [['shard', 'c', 'm']], index: 3, cache: ['b', 'loaded', true] },
  { ...NO_EFFECTS, index: 4, cache: ['c', 'evaluated', false], steps: [write], grownBytes: 100 },
  { ...NO_EFFECTS, index: 5, aborted: true, reply: 'ERR stopped' },
  { op: 'transaction', conditions: [], steps: [request, { op: 'scriptexists', shas: ['b'] }] },
];

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));
const exists = (machine: KvMachine, ...shas: string[]) => machine.query({ op: 'scriptexists', shas });

it('the script operations keep their bytes, and lead to the same checkpoint items', () => {
  const machine = new KvMachine();
  for (const command of LOG) machine.apply(command, { time: TIME });
  const snapshot = machine.createSnapshot();
  const items = snapshot.items(0, snapshot.length).map(({ key, value }) => [hex(key), hex(value)]);
  const actual = { log: LOG.map((each) => hex(kvCommands.encode(each))), items };
  expect(actual).toEqual(SAMPLE);
  expect(SAMPLE.log.map((each) => kvCommands.decode(fromHex(each)))).toEqual(LOG);
  expect(LOG.map(needsVersion)).toEqual(LOG.map(() => 4));
});

it('a checkpoint of version 4 opens with its script cache', () => {
  const machine = new KvMachine();
  const snapshot = machine.emptySnapshot(4);
  snapshot.append(
    SAMPLE.items.map(([key = '', value = '']) => ({ key: fromHex(key), value: fromHex(value) })),
  );
  machine.installSnapshot(snapshot);
  expect(exists(machine, 'a', 'b', 'c')).toEqual({ kind: 'values', values: [null, '', ''] });
});

it('effects change nothing at another index or time than they were computed for', () => {
  const machine = new KvMachine();
  const effects = { ...NO_EFFECTS, index: 2, steps: [write] };
  expect(machine.apply(effects, { time: TIME, at: { index: 1 } }).kind).toBe('error');
  expect(machine.apply(effects, { time: TIME + 1, at: { index: 2 } }).kind).toBe('error');
  expect(machine.size).toBe(0);
});

it('the cache evicts the oldest script that EVAL added, and none that SCRIPT LOAD added', () => {
  const machine = new KvMachine();
  for (let index = 1; index <= MAX_EVICTABLE_SCRIPTS + 2; index++)
    machine.apply({ ...NO_EFFECTS, index, cache: [String(index), 'source', index === 1] }, { time: TIME });
  expect(exists(machine, '1', '2', '3')).toEqual({ kind: 'values', values: ['', null, ''] });
});
