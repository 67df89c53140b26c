import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvResult } from '../../../src/index.ts';
import { TOO_MUCH_WORK } from '../../../src/machine/budget.ts';
import { kvCommands } from '../../../src/machine/codecs.ts';
import { demandsOf } from '../../../src/machine/demands.ts';
import { needsMemory } from '../../../src/machine/requirements.ts';
import { MAX_DELIVERED } from '../../../src/types/streams/delivery.ts';
import { decodeStreamEntry } from '../../../src/types/streams/entry.ts';
import { MAX_STREAM_ID, streamId } from '../../../src/types/streams/id.ts';
import type { StreamTrim } from '../../../src/types/streams/operations.ts';
import { hexItems, restored } from '../../machine/restored.ts';

const key = 's';
const add = (trim: StreamTrim | null = null, value = 'v') =>
  ({ op: 'xadd', key, generate: 'auto', id: 0n, create: true, trim, fields: ['f', value] }) as const;
const addGroup = (group: string) =>
  ({ op: 'xgroupadd', key, group, id: 0n, read: null, create: true }) as const;
const read = (group: string, consumer: string, count = 0) =>
  ({ op: 'xreadgroup', group, consumer, streams: [[key, null]], count, noAck: false }) as const;
const ALL = { op: 'xrange', key, from: 0n, to: MAX_STREAM_ID, backwards: false, count: null } as const;
const LIMITS = { work: 400_000, allowance: 2 ** 40, spent: 0, spare: 0 };

function apply(machine: KvMachine, command: KvCommand, time = 1_000): KvResult {
  return machine.apply(kvCommands.decode(kvCommands.encode(command)), { time, at: { index: time } });
}

function withEntries(count: number, value = 'v'): KvMachine {
  const machine = new KvMachine();
  for (let left = count; left > 0; left--) machine.apply(add(null, value), { time: 1_000 });
  return machine;
}

function idsIn(result: KvResult): string[] {
  const tokens = result.kind === 'values' ? result.values : [];
  return tokens.flatMap((token) => (token?.startsWith('e') ? decodeStreamEntry(token).id : []));
}

describe('a stream', () => {
  it('takes IDs from group time, and never uses one again, even after it was emptied and restored', () => {
    const first = withEntries(2);
    apply(first, { op: 'xtrim', key, trim: ['maxlen', 0n, 1, 0] });
    const machine = restored(first);
    const ids = [900, 1_000, 1_001].map((time) => apply(machine, add(), time));
    expect(ids).toMatchObject([{ value: '1000-2' }, { value: '1000-3' }, { value: '1001-0' }]);
  });

  it.each([3, 500])(
    'of %i entries is the same after a checkpoint, with groups whose names share a prefix',
    (count) => {
      const machine = withEntries(count);
      for (const group of ['a', 'a\0', 'a\0\0b']) {
        apply(machine, addGroup(group));
        for (const consumer of ['', '\0']) apply(machine, read(group, consumer, 1));
      }
      const copy = restored(machine);
      for (const each of [machine, copy]) {
        apply(each, { op: 'xgroupdel', key, group: 'a' });
        apply(each, add(['maxlen', 150n, 100, 10_000]));
      }
      expect(hexItems(copy)).toEqual(hexItems(machine));
      expect(copy.memory).toBe(machine.memory);
      expect(copy.query({ op: 'xlen', key })).toMatchObject({ value: count === 3 ? 4 : 201 });
      expect(copy.query({ op: 'xpending', key, group: 'a\0' })).toMatchObject({
        values: ['*4', ':2', '$1000-0', '$1000-1', '*2', '*2', '$', '$1', '*2', '$\0', '$1'],
      });
    },
  );

  it('is refused in a checkpoint of version 3, or if an item is damaged', () => {
    const machine = withEntries(1);
    expect(() => restored(machine, new KvMachine(), 3)).toThrow('type 5');
    const items = machine.createSnapshot().items(0, 4);
    const cut = items.map((item, at) => (at === 2 ? { ...item, value: item.value.subarray(0, -1) } : item));
    expect(() => machine.emptySnapshot(4).append(cut)).toThrow('invalid item of a stream');
  });

  it('counts its entries and pending entries as memory, until they are removed', () => {
    const machine = withEntries(1_000, 'v'.repeat(100));
    const filled = machine.memory;
    expect(machine.query({ op: 'memory', key })).toEqual({ kind: 'integer', value: filled });
    expect(filled / 1_000).toBeCloseTo(195, -1);
    apply(machine, addGroup('g'));
    apply(machine, read('g', 'c'));
    expect(machine.memory - filled).toBeGreaterThan(200_000);
    apply(machine, { op: 'xgroupdel', key, group: 'g' });
    expect(machine.memory).toBe(filled);
    apply(machine, { op: 'expire', key, in: 1, when: 'always' });
    machine.tick({ time: 1_001 });
    expect(machine.memory).toBe(0);
  });

  it('can be drained while memory is full, and needs no limits for a plain append', () => {
    const draining: KvCommand[] = [
      read('g', 'c'),
      { op: 'xack', key, group: 'g', ids: [1n] },
      { op: 'xdel', key, ids: [1n] },
    ];
    expect([add(), ...draining].map(needsMemory)).toEqual([true, false, false, false]);
    expect(demandsOf(add()).dependsOnState).toBe(false);
  });

  it('delivers only what fits into the answer, and the rest to the next call', () => {
    const machine = withEntries(10, 'v'.repeat(1_000));
    apply(machine, addGroup('g'));
    const limits = { ...LIMITS, allowance: 0, spare: 8_000 };
    expect(idsIn(apply(machine, { ...read('g', 'c'), limits }))).toEqual(['1000-0', '1000-1', '1000-2']);
    expect(idsIn(apply(machine, read('g', 'c', 1)))).toEqual(['1000-3']);
  });

  it('changes nothing if one of several streams lacks the group', () => {
    const machine = withEntries(1);
    apply(machine, addGroup('g'));
    const before = hexItems(machine);
    const streams = [key, 'absent'].map((each) => [each, null] as const);
    expect(apply(machine, { ...read('g', 'c'), streams }).kind).toBe('error');
    expect(hexItems(machine)).toEqual(before);
  });

  it('computes idle times from the time of the caller while no entries are applied', () => {
    const machine = withEntries(1);
    apply(machine, addGroup('g'));
    apply(machine, read('g', 'c'));
    const idle = {
      ...ALL,
      op: 'xpendingrange',
      group: 'g',
      consumer: null,
      count: 9,
      minIdleMs: 500,
    } as const;
    expect(machine.query({ ...idle, now: 0 })).toMatchObject({ values: ['*0'] });
    expect(machine.query({ ...idle, now: 1_600 })).toMatchObject({
      values: ['*1', '*4', '$1000-0', '$c', ':600', ':1'],
    });
  });
});

describe('a large stream', () => {
  const large = withEntries(MAX_DELIVERED + 1_000);
  const copy = (): KvMachine => {
    const machine = new KvMachine();
    machine.installSnapshot(large.createSnapshot());
    return machine;
  };

  it('is read in bounded pages, from the state at the start of the read', () => {
    const machine = copy();
    apply(machine, { op: 'xdel', key, ids: [streamId(1_000n, 0n)] });
    const stream = machine.read(ALL);
    if (stream.kind !== 'stream') throw new Error(`the result is a ${stream.kind}`);
    apply(machine, { op: 'xtrim', key, trim: ['maxlen', 20_000n, 1, 0] });
    const pages = [...stream.pages()].map((page) => idsIn(page).length);
    expect(Math.max(...pages)).toBeLessThanOrEqual(1_024);
    expect(pages.reduce((sum, each) => sum + each)).toBe(MAX_DELIVERED + 999);
  });

  it('bounds the work of one command', () => {
    const machine = copy();
    const half = { op: 'xtrim', key, trim: ['maxlen', 10_000n, 1, 0] } as const;
    expect(apply(machine, { ...half, limits: { ...LIMITS, work: 5_000 } })).toEqual(TOO_MUCH_WORK);
    apply(machine, addGroup('g'));
    expect(idsIn(apply(machine, { ...read('g', 'c'), limits: LIMITS }))).toHaveLength(MAX_DELIVERED);
  });
});
