import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { touchesOf } from '../../src/machine/demands.ts';
import { LAST_HOLDERS_KEY } from '../../src/wire.ts';

const TIME = 1_000;
const TOKEN = 1_000_000;
const GRANT = {
  op: 'acquire',
  name: 'x',
  holder: 'h',
  ttl: 500,
  permits: 1,
  note: '',
  when: 'always',
} as const;
const PROOF = { key: LAST_HOLDERS_KEY, member: 'x', token: TOKEN };

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function consume(windowMs: number): KvCommand {
  return { op: 'limit', name: 'api', key: 'ada', how: 'consume', cost: 1, limit: 9, windowMs, window: null };
}

function machineAfter(...entries: readonly (readonly [activation: number, command: KvCommand])[]): KvMachine {
  const machine = new KvMachine();
  for (const [activation, command] of entries) machine.apply(command, { time: TIME, activation });
  return machine;
}

function itemsOf(machine: KvMachine): string[] {
  const snapshot = machine.createSnapshot();
  return snapshot.items(0, snapshot.length).map(({ key, value }) => `${hex(key)} ${hex(value)}`);
}

function reopen(items: readonly string[]): KvMachine {
  const machine = new KvMachine();
  const snapshot = machine.emptySnapshot(7);
  const bytes = (text = ''): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));
  snapshot.append(
    items.map((item) => item.split(' ')).map(([key, value]) => ({ key: bytes(key), value: bytes(value) })),
  );
  machine.installSnapshot(snapshot);
  return machine;
}

/** The checkpoint items of the logs below. They must never change. */
const SAMPLES = {
  lockBefore: [
    '00 e803000000000000',
    '036c780000 01010000000000000000',
    '036c7800000168 01dc0500000000000040420f0000000000',
    '03740000 01010000000000000000',
    '0374000001 0040420f0000000000',
  ],
  lock: [
    '00 e803000000000000',
    '03236c6173742d686f6c646572730000 01010000000000000000',
    '03236c6173742d686f6c6465727300000178 015cf436000000000040420f000000000068',
    '036c780000 01010000000000000000',
    '036c7800000168 01dc0500000000000040420f0000000000',
    '03740000 01010000000000000000',
    '0374000001 0040420f0000000000',
  ],
  windowBefore: [
    '00 e803000000000000',
    '03626170690000 01020000000000000000',
    '0362617069000001616461 01701700000000000000000000000017700000000000000002',
  ],
  windows: [
    '00 e803000000000000',
    '03626170690000 01030000000000000000',
    '0362617069000001616461 017017000000000000000000000000177000000000000000020000000000001388000000000000044c00000000000000010000000000000064000000000000177000000000000000010000000000000000',
  ],
};

describe('the last holder of a lock', () => {
  it('is not recorded before the activation', () => {
    expect(itemsOf(machineAfter([6, GRANT]))).toEqual(SAMPLES.lockBefore);
  });

  it('keeps its stored form, and outlasts its lease until the next grant', () => {
    expect(itemsOf(machineAfter([7, GRANT]))).toEqual(SAMPLES.lock);
    const machine = reopen(SAMPLES.lock);
    const later = { time: 9_000, activation: 7 };
    machine.apply({ op: 'release', name: 'x', holder: 'stranger' }, later);
    expect(machine.holds(PROOF)).toBe(true);
    // Even the same holder gets a new token.
    machine.apply(GRANT, later);
    expect(machine.holds(PROOF)).toBe(false);
  });

  it('can be asked for with the right to that lock', () => {
    expect(touchesOf({ op: 'transaction', conditions: [PROOF], steps: [] })).toEqual([['lock', 'x']]);
  });
});

describe("the windows of a limiter's key", () => {
  it('are one before the activation', () => {
    expect(itemsOf(machineAfter([6, consume(5_000)], [6, consume(100)]))).toEqual(SAMPLES.windowBefore);
  });

  it('keep their stored form, and begin their answer with the last written one', () => {
    const machine = machineAfter([6, consume(5_000)], [7, consume(100)], [7, consume(5_000)]);
    expect(itemsOf(machine)).toEqual(SAMPLES.windows);
    const integers = [0, 2, 5_000, 6_000, 5_000, 6_000, 2, 100, 1_100, 1, 0, 6_000, 1];
    expect(reopen(SAMPLES.windows).query({ op: 'limitstate', name: 'api', key: 'ada' })).toEqual({
      kind: 'results',
      results: integers.map((value) => ({ kind: 'integer', value })),
    });
  });
});
