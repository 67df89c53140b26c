import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { DecodeError, type SnapshotItem } from '@smalti/core';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { KvMachine, type KvPlainCommand } from '../../src/index.ts';
import type { KvSnapshot } from '../../src/machine/snapshot.ts';
import { OrderedTree, textOrder } from '../../src/storage/tree/index.ts';
import { DECODED_STRING_BYTES, TextRun, TextRunWriter } from '../../src/storage/values/text-run.ts';
import { checkTree } from '../storage/tree/check-tree.ts';
import { hexItems, restored } from './restored.ts';

const AMPLE_HEAP = 2 ** 30;
const CONTEXT = { time: 1 };
const MIB = 2 ** 20;

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const keyAt = (at: number): string => `${100_000 + at}`;
const valueAt = (at: number, length = 300): string => keyAt(at).padEnd(length, '.');

const set = (at: number, value = valueAt(at)): KvPlainCommand => ({
  op: 'set',
  key: keyAt(at),
  value,
  when: 'always',
  expiry: 'never',
  get: false,
});
const del = (at: number): KvPlainCommand => ({ op: 'del', keys: [keyAt(at)] });
const hset = (at: number, length = 10, expiry: number | 'never' = 'never'): KvPlainCommand => ({
  op: 'hset',
  key: 'large',
  when: 'always',
  expiry,
  items: [[keyAt(at), valueAt(at, length)]],
});
const zadd = (at: number, score = at): KvPlainCommand => ({
  op: 'zadd',
  key: 'large',
  when: { nx: false, xx: false, gt: false, lt: false },
  options: { changed: false, keep: false },
  items: [[score, keyAt(at), null]],
});
const sadd = (at: number): KvPlainCommand => ({ op: 'sadd', key: 'large', members: [keyAt(at)] });

function machineWith(commands: readonly KvPlainCommand[]): KvMachine {
  const machine = new KvMachine();
  for (const command of commands) machine.apply(command, CONTEXT);
  return machine;
}

function load(source: KvMachine, spareHeap = AMPLE_HEAP): KvMachine {
  const target = new KvMachine();
  target.allowHeap(spareHeap);
  return restored(source, target);
}

afterEach(() => vi.restoreAllMocks());

describe('loaded long strings', () => {
  it.each([
    ['overwritten', (at: number) => set(at, 'new')],
    ['deleted', del],
  ])('stay undecoded until more than a sixteenth of their block is %s', (_, write) => {
    const machine = load(machineWith(times(128, (at) => set(at))));
    const decode = vi.spyOn(TextRun.prototype, 'decode');
    for (let at = 0; at < 4; at++) {
      // The count of dead bytes must survive the copy of a block that a snapshot shares.
      const snapshot = machine.createSnapshot();
      machine.apply(write(at), CONTEXT);
      snapshot.release();
    }
    expect(machine.query({ op: 'get', key: keyAt(9) })).toMatchObject({ value: valueAt(9) });
    expect(decode).not.toHaveBeenCalled();
    machine.apply(write(4), CONTEXT);
    expect(decode).toHaveBeenCalledOnce();
    expect(machine.query({ op: 'get', key: keyAt(9) })).toMatchObject({ value: valueAt(9) });
  });

  it("are decoded once their block's dead bytes exceed its share of the spare heap", () => {
    const machine = load(machineWith(times(128, (at) => set(at))));
    machine.allowHeap(2 * 300);
    const decode = vi.spyOn(TextRun.prototype, 'decode');
    machine.apply(set(0, 'new'), CONTEXT);
    expect(decode).not.toHaveBeenCalled();
    machine.apply(set(1, 'new'), CONTEXT);
    expect(decode).toHaveBeenCalledOnce();
  });

  it.each([0, 10, 100])('stay undecoded as far as the spare heap covers the decoding of %d', (count) => {
    const source = machineWith(times(128, (at) => set(at)));
    const add = vi.spyOn(TextRunWriter.prototype, 'add');
    expect(hexItems(load(source, count * DECODED_STRING_BYTES))).toEqual(hexItems(source));
    expect(add).toHaveBeenCalledTimes(count);
  });

  it.each([
    ['splits', [{ ...set(0), key: `${keyAt(10)}!` }]],
    ['merges with the next', times(50, del)],
  ])('stay the same when their block %s', (_, commands) => {
    const source = machineWith(times(80, (at) => set(at)));
    const machine = load(source);
    const held = machine.fork();
    const before = hexItems(source);
    for (const command of commands) for (const each of [source, machine]) each.apply(command, CONTEXT);
    expect([hexItems(machine), hexItems(held)]).toEqual([hexItems(source), before]);
  });

  it.each([
    [8 * MIB, 128],
    [8 * MIB + 1, 0],
  ])('with 1 MiB of spare heap and a checkpoint of %d bytes, include %d undecoded ones', (bytes, count) => {
    const machine = machineWith(times(128, (at) => set(at)));
    machine.allowHeap(MIB);
    const source = machine.createSnapshot();
    const add = vi.spyOn(TextRunWriter.prototype, 'add');
    machine.emptySnapshot(machine.version, bytes).append(source.items(0, source.length));
    expect(add).toHaveBeenCalledTimes(count);
  });

  it("fit into the writer's buffer at the greatest length", () => {
    // The first block ends just before the buffer would be emptied.
    const source = machineWith(times(130, (at) => set(at, valueAt(at, at < 64 ? 3_071 : 4_096))));
    const add = vi.spyOn(TextRunWriter.prototype, 'add');
    expect(hexItems(load(source))).toEqual(hexItems(source));
    expect(add).toHaveBeenCalledTimes(130);
  });
});

describe('a loaded large collection', () => {
  it('answers lookups of present and absent fields from a run, and decodes it at the sixteenth', () => {
    const machine = load(machineWith(times(1_000, (at) => hset(at))));
    const decode = vi.spyOn(TextRun.prototype, 'decode');
    const lookUp = (at: number, suffix = '') =>
      machine.query({ op: 'hget', key: 'large', fields: [keyAt(at) + suffix] });
    // Every leaf has 64 consecutive fields, so these are at most eight lookups in each.
    for (let at = 0; at < 1_000; at += 17) {
      expect(lookUp(at)).toMatchObject({ values: [valueAt(at, 10)] });
      expect(lookUp(at, '!')).toMatchObject({ values: [null] });
    }
    expect(decode).not.toHaveBeenCalled();
    for (let count = 0; count < 16; count++)
      expect(lookUp(500)).toMatchObject({ values: [valueAt(500, 10)] });
    expect(decode).toHaveBeenCalledOnce();
  });

  it.each([
    ['hash', hset],
    ['set', sadd],
    ['sorted set', zadd],
  ])('stays undecoded while the spans of a %s are listed', (_, write) => {
    const source = machineWith(times(1_000, (at) => write(at)));
    const decode = vi.spyOn(TextRun.prototype, 'decode');
    const snapshot = load(source).createSnapshot() as KvSnapshot;
    expect([...snapshot.spans()].reduce((sum, { length }) => sum + length, 0)).toBe(1_002);
    expect(decode).not.toHaveBeenCalled();
    snapshot.items(500, 501);
    expect(decode).toHaveBeenCalledOnce();
  });

  it.each<[string, number, (at: number) => KvPlainCommand]>([
    ['short entries', 300, (at) => hset(at)],
    ['entries of the greatest undecoded length', 120, (at) => hset(at, 16 * 1024 - 6)],
    ['some expiring fields', 1_000, (at) => hset(at, 10, at % 67 === 0 ? 1_000 : 'never')],
    ['some scores out of order', 1_000, (at) => zadd(at, at % 200 === 0 ? 0 : at)],
    ['leaves that are in order only by themselves', 1_000, (at) => zadd(at, (at + 63) % 64)],
  ])('has valid trees with %s', (_, count, write) => {
    const source = machineWith(times(count, write));
    const appendLeaf = vi.spyOn(OrderedTree.prototype, 'appendLeaf');
    const machine = load(source);
    expect(appendLeaf).toHaveBeenCalled();
    for (const tree of new Set(appendLeaf.mock.contexts))
      checkTree(tree as OrderedTree<string, unknown>, textOrder);
    expect([machine.memory, hexItems(machine)]).toEqual([source.memory, hexItems(source)]);
  });

  it.each<[string, number, (at: number) => KvPlainCommand]>([
    ['a few long entries', 20, (at) => hset(at, 600)],
    ['every other field expiring', 1_000, (at) => hset(at, 10, at % 2 === 0 ? 1_000 : 'never')],
  ])('has as many leaves as a decoded one, with %s', (_, count, write) => {
    const source = machineWith(times(count, write));
    const [decoded, undecoded] = [0, AMPLE_HEAP].map(
      (spareHeap) => [...(load(source, spareHeap).createSnapshot().spans?.() ?? [])].length,
    );
    expect(undecoded).toBe(decoded);
  });

  const NAN_SCORE = new Uint8Array(Float64Array.of(Number.NaN).buffer);
  it.each<[string, (at: number) => KvPlainCommand, Uint8Array]>([
    ['a hash field without a header', hset, Uint8Array.of()],
    ['a hash field with an unknown header', hset, Uint8Array.of(2)],
    ['a set member with a value', sadd, Uint8Array.of(0)],
    ['a short score', zadd, new Uint8Array(7)],
    ['a score that is not a number', zadd, NAN_SCORE],
    ['a score with an unknown marker', zadd, new Uint8Array(9)],
  ])('is refused for %s among undecoded entries', (_, write, value) => {
    const [snapshot, items] = beginLoad(times(300, (at) => write(at)));
    expect(() => snapshot.append(items.with(200, { ...(items[200] as SnapshotItem), value }))).toThrow(
      DecodeError,
    );
  });

  it('is refused if an undecoded entry comes twice', () => {
    const [snapshot, items] = beginLoad(times(300, sadd));
    snapshot.append(items.slice(0, 200));
    expect(() => snapshot.append(items.slice(199))).toThrow('not sorted');
  });

  /**
   * Returns an empty snapshot that leaves values undecoded, and the items of the state after the commands.
   */
  function beginLoad(commands: readonly KvPlainCommand[]) {
    const machine = machineWith(commands);
    machine.allowHeap(AMPLE_HEAP);
    const source = machine.createSnapshot();
    return [machine.emptySnapshot(machine.version), source.items(0, source.length)] as const;
  }
});

describe('the heap of runs', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const bytes = new Uint8Array(1_024).fill(1);

  /** Returns the heap that the result of `create` keeps alive. */
  function heapOf(create: () => unknown[]): number {
    const measure = (): number => {
      collect();
      return getHeapStatistics().used_heap_size;
    };
    const before = measure();
    const kept = create();
    const after = measure();
    expect(kept).toHaveLength(100);
    return after - before;
  }

  /** Returns twelve runs of 16 KiB, which share one string. */
  function sharers(): TextRun[] {
    const writer = new TextRunWriter(0);
    const runs = times(12, () => {
      const run = writer.begin();
      for (let i = 0; i < 16; i++) writer.add(bytes, 0, bytes.length);
      return run;
    });
    writer.flush();
    return runs;
  }

  // A hundred shared strings take 19 MiB, and a hundred runs 1.6 MiB.
  it('is not kept by a string that was read', () => {
    expect(heapOf(() => times(100, () => sharers()[0]?.textAt(1)))).toBeLessThan(MIB);
  });

  it('is not kept by a run whose sharer was decoded', () => {
    const survivor = (): TextRun | undefined => {
      const runs = sharers();
      runs[0]?.decode();
      return runs[1];
    };
    expect(heapOf(() => times(100, survivor))).toBeLessThan(4 * MIB);
  });
});
