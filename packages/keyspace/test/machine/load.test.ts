import { often } from '@smalti/config/thorough';
import type { Snapshot } from '@smalti/core';
import { type WalkAnswer, walkTree } from '@smalti/core/checkpoint';
import { SimRandom, simHasher } from '@smalti/simulator';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { KvMachine, type KvPlainCommand } from '../../src/index.ts';
import type { KvSnapshot } from '../../src/machine/snapshot.ts';
import { DeadlineLoader } from '../../src/storage/items/deadline-loader.ts';
import { createDeadlineSet } from '../../src/storage/ordered-map.ts';
import { OrderedTree } from '../../src/storage/tree/index.ts';
import { cutSnapshot, SMALL_CHUNKS } from './cut-snapshot.ts';

const FORMAT = { ...SMALL_CHUNKS, minBytes: 512, targetBytes: 1024, maxBytes: 2048 };
const START = Date.UTC(2026, 0);

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));

function checkpoint(machine: KvMachine) {
  const snapshot = machine.createSnapshot();
  const { root, result, chunks } = cutSnapshot(snapshot, null, FORMAT);
  snapshot.release();
  return { name: root, tree: result.root.sections[0], chunks };
}

/**
 * Appends the source's checkpoint as the runtime does. Afterwards the chunks are overwritten, so the snapshot
 * must have copied them.
 */
function appendAll(source: KvMachine, snapshot: Snapshot, between = () => {}): void {
  const { tree, chunks } = checkpoint(source);
  const walk = walkTree(tree as NonNullable<typeof tree>, FORMAT, simHasher);
  let answer: WalkAnswer;
  for (let step = walk.next(); step.done !== true; step = walk.next(answer)) {
    const { value } = step;
    if ('get' in value) answer = value.get.map((name) => chunks.get(name) ?? null);
    else if (value.cursor === undefined) snapshot.append(value.items);
    else snapshot.appendFrom?.(value.cursor());
    between();
  }
  for (const bytes of chunks.values()) bytes.fill(0xee);
}

function command(random: SimRandom): KvPlainCommand {
  const db = random.pick([0, 0, 0, 1, 15]);
  const key =
    random.pick(['', 'k', 'k\0', '\xff', 'a long common prefix:']) + random.pick(['', random.below(400)]);
  const value = 'v'.repeat(random.chance(0.1) ? random.pick([246, 247, 255, 256, 3000]) : random.below(60));
  // Some expiries are equal, and the others differ in one or more digits of the sort.
  const ms = 1 + random.below(random.pick([3, 1e3, 1e7, 2 ** 31])) * random.pick([1, 1, 2 ** 20]);
  const expiry = random.pick(['never', ms] as const);
  const members = times(random.pick([1, 1, 1, 3, 200]), () => random.pick(['', `${random.below(999)}`]));
  const items = members.map((member) => [member, value.slice(0, 20)] as const);
  return random.pick<KvPlainCommand>([
    ...times(5, () => ({ op: 'set', db, key, value, when: 'always', expiry, get: false }) as const),
    { op: 'hset', db, key, when: 'always', expiry, items },
    { op: 'sadd', db, key, members },
    { op: 'expire', db, key, in: ms, when: 'always' },
    { op: 'expire', db, key, in: 2n ** 60n - BigInt(ms), when: 'always' },
  ]);
}

/** Returns what a load must reproduce. The root covers all items, and the rest is derived from them. */
async function stateOf(machine: KvMachine) {
  const snapshot = machine.createSnapshot() as KvSnapshot;
  const { main, system, others } = snapshot.content;
  const databases = [main, system, ...others.values()]
    .filter(({ items, collections }) => items.size + collections.size > 0)
    .map(({ items, collections, deadlines }) => ({
      expiries: [...deadlines.keys()].map(({ at, key }) => `${typeof at} ${at} ${key}`).join(),
      fields: [collections.expiringHashes, collections.firstExpiring],
      lostKeys: [...items.keys()].filter((key) => items.get(key) === undefined),
    }));
  snapshot.release();
  const capture = machine.capture();
  const digest = await capture.digest();
  capture.release();
  return {
    root: checkpoint(machine).name,
    digest,
    memory: machine.memory,
    next: machine.nextDeadline(),
    databases,
  };
}

describe('a keyspace that is loaded from a checkpoint', () => {
  it.each(times(often(6, 400), (seed) => seed))('equals its source, with seed %d', async (seed) => {
    const random = new SimRandom(`load ${seed}`);
    const [source, copy] = [new KvMachine(), new KvMachine()];
    let index = 0;
    const write = (count: number, time: number, ...machines: readonly KvMachine[]): void => {
      for (const each of times(count, () => command(random))) {
        const context = { time, at: { index: ++index } };
        for (const machine of machines) machine.apply(each, context);
      }
    };
    write(random.pick([5, 300, 1_000]), START, source);
    const snapshot = copy.emptySnapshot(copy.version);
    // The length may be read at any time, and an install must do the work that is left.
    appendAll(source, snapshot, () => void (seed % 2 === 1 && random.chance(0.3) && snapshot.length));
    for (let left = [0, 3, 1e6][seed % 3] as number; left > 0 && !snapshot.finishAppending?.(); left--);
    copy.installSnapshot(snapshot);
    snapshot.release();
    expect(await stateOf(copy)).toEqual(await stateOf(source));
    // Each command removes a few expired keys and fields, so the states stay equal only if their expiries are
    // in the same order.
    write(40, START + 1e8, source, copy);
    expect(await stateOf(copy)).toEqual(await stateOf(source));
  });

  it('indexes the expiries of strings, collections and fields without searching, once all items have come', () => {
    const source = new KvMachine();
    for (let i = 0; i < 100; i++) {
      const [ms, context] = [1 + 3 * ((i * 37) % 100), { time: START }];
      source.apply({ op: 'set', key: `s${i}`, value: '', when: 'always', expiry: ms, get: false }, context);
      source.apply({ op: 'hset', key: `h${i}`, when: 'always', expiry: ms + 1, items: [['f', '']] }, context);
      source.apply({ op: 'expire', key: `h${i}`, in: ms + 2, when: 'always' }, context);
    }
    const snapshot = source.emptySnapshot(source.version) as KvSnapshot;
    const set = vi.spyOn(OrderedTree.prototype, 'set');
    onTestFinished(() => set.mockRestore());
    appendAll(source, snapshot);
    while (!snapshot.finishAppending());
    const { deadlines, collections } = snapshot.content.main;
    expect([deadlines.size, collections.expiringHashes]).toEqual([200, 100]);
    expect(set.mock.calls.filter(([key]) => typeof key === 'object')).toEqual([]);
  });

  const SCORES = [0, -0, -1.5, 1e300, 5e-324, Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
  it.each([
    ['rising', (i: number) => i - 150, false],
    ['equal', () => 7, false],
    ['falling', (i: number) => 150 - i, true],
    ['mixed', (i: number) => SCORES[i % 11] ?? i, true],
  ])(
    'indexes a sorted set with %s scores, and searches only for those out of order',
    (_, scoreOf, searches) => {
      const source = new KvMachine();
      const items = times(300, (i) => [scoreOf(i), `${1000 + i}`, 'v'] as const);
      const when = { nx: false, xx: false, gt: false, lt: false };
      const options = { changed: false, keep: false };
      source.apply({ op: 'zadd', key: 'z', when, options, items }, { time: START });
      const snapshot = source.emptySnapshot(source.version);
      const set = vi.spyOn(OrderedTree.prototype, 'set');
      onTestFinished(() => set.mockRestore());
      appendAll(source, snapshot);
      const orderOf = (each: Snapshot) => [
        ...((each as KvSnapshot).content.main.collections.get('z')?.order?.walk() ?? []),
      ];
      expect(orderOf(snapshot)).toHaveLength(300);
      expect(orderOf(snapshot)).toEqual(orderOf(source.createSnapshot()));
      // The member that makes the set too large to stay packed is always searched for, before and after a
      // split.
      expect(set.mock.calls.filter(([, value]) => value === '').length > 2).toBe(searches);
    },
  );
});

it('the loader of deadlines sorts any times, and adds a bounded number in each step', () => {
  const random = new SimRandom('deadlines');
  const [loaded, inserted] = [createDeadlineSet(), createDeadlineSet()];
  const loader = new DeadlineLoader(loaded);
  const extremes = [-(2n ** 63n), -1, 0, Number.MAX_SAFE_INTEGER, 2n ** 53n, 2n ** 63n - 1n];
  for (let i = 0; i < 10_000; i++) {
    const at = random.chance(0.01) ? random.pick(extremes) : START + random.below(5_000) * 99_991;
    loader.add(`${i}`, at);
    inserted.set({ at, key: `${i}` }, undefined);
  }
  for (let before = 0; !loader.finish(); before = loaded.size)
    expect(loaded.size - before).toBeLessThanOrEqual(4_096);
  const textOf = (set: typeof loaded) => [...set.keys()].map(({ at, key }) => `${typeof at} ${at} ${key}`);
  expect(textOf(loaded)).toEqual(textOf(inserted));
});
