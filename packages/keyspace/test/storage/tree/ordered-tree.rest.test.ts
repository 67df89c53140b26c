import { oneIn } from '@smalti/config/thorough';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import {
  Generation,
  KeyDiff,
  leafSpans,
  leavesOf,
  OrderedTree,
  orderBy,
  textOrder,
} from '../../../src/storage/tree/index.ts';
import { checkTree } from './check-tree.ts';

/** A tree paired with a naive reference model. */
class TreeWithModel {
  readonly tree: OrderedTree<string, number>;
  readonly map: Map<string, number>;

  constructor(tree = new OrderedTree<string, number>(textOrder), map = new Map<string, number>()) {
    this.tree = tree;
    this.map = map;
  }

  get sorted(): [string, number][] {
    return [...this.map].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  set(key: string, value: number): void {
    expect(this.tree.set(key, value)).toBe(this.map.get(key));
    this.map.set(key, value);
  }

  delete(key: string): void {
    expect(this.tree.delete(key)).toBe(this.map.get(key));
    this.map.delete(key);
  }

  append(key: string, value: number): void {
    const last = this.sorted.at(-1);
    const isLast = last === undefined || last[0] < key;
    expect(this.tree.append(key, value)).toBe(isLast);
    if (isLast) this.map.set(key, value);
  }

  copy(generation: Generation): TreeWithModel {
    return new TreeWithModel(this.tree.of(generation), new Map(this.map));
  }

  check(): void {
    checkTree(this.tree, textOrder);
    expect([...this.tree.entries()]).toEqual(this.sorted);
  }

  /** Compares all read methods with the model, for the given key and index. */
  checkReads(key: string, index: number): void {
    const { tree, sorted } = this;
    const rank = sorted.filter(([each]) => each < key).length;
    expect(tree.get(key)).toBe(this.map.get(key));
    expect(tree.rankOf(key)).toBe(rank);
    expect(tree.at(index)).toEqual(sorted[index]);
    expect(tree.at(sorted.length - 1)).toEqual(sorted.at(-1));
    expect([...tree.entries(key)]).toEqual(sorted.slice(rank));
    const past = this.map.has(key) ? rank + 1 : rank;
    expect([...tree.entries(key, true)]).toEqual(sorted.slice(0, past).reverse());
  }
}

function randomKey(random: SimRandom, max: number): string {
  return String(random.below(max));
}

describe('an ordered tree', () => {
  it.each(oneIn(2, [1, 2, 3, 4]))('matches a sorted list, as do all its copies (seed %i)', (seed) => {
    const random = new SimRandom(seed);
    const pairs = [new TreeWithModel()];
    for (let round = 0; round < 50; round++) {
      const pair = random.pick(pairs);
      // The tree grows in some rounds and shrinks in others, at scattered keys or in one place.
      const grows = random.chance(0.55);
      const max = random.pick([300, 3_000]);
      const from = random.below(max);
      for (let i = 0; i < 150; i++) {
        const key = random.chance(0.5) ? randomKey(random, max) : String(from + i);
        if (random.chance(grows ? 0.9 : 0.2)) pair.set(key, random.below(1_000));
        else pair.delete(key);
        checkTree(pair.tree, textOrder);
      }
      pair.append(randomKey(random, max), 0);
      pair.checkReads(randomKey(random, max), random.below(pair.map.size + 2) - 1);
      if (random.chance(0.3)) pairs.push(pair.copy(new Generation()));
      if (pairs.length > 4) pairs.shift();
      for (const each of pairs) each.check();
    }
  });

  it.each(oneIn(3, [1, 2, 3]))(
    'finds a key again while its leaf is shared, copied, split and merged (seed %i)',
    (seed) => {
      const random = new SimRandom(seed);
      const pairs = [new TreeWithModel()];
      const name = (number: number): string => String(number).padStart(3, '0');
      for (let round = 0; round < 400; round++) {
        const pair = random.pick(pairs);
        const hot = random.below(200);
        pair.set(name(hot), -1);
        expect(pair.tree.get(name(hot))).toBe(-1);
        if (random.chance(0.3)) pairs.push(pair.copy(new Generation()));
        // Only new keys are set, because replacing a value would make the tree remember that key instead.
        const grows = random.chance(0.5);
        const reach = random.pick([0, 1, 60]);
        for (let number = Math.max(0, hot - reach); number <= hot + reach; number++) {
          if (number === hot && random.chance(0.8)) continue;
          if (!grows) pair.delete(name(number));
          else if (!pair.map.has(name(number))) pair.set(name(number), round);
        }
        if (random.chance(0.5)) expect(pair.tree.get(name(hot))).toBe(pair.map.get(name(hot)));
        pair.set(name(hot), round);
        for (const each of pairs) each.check();
        if (pairs.length > 2) pairs.splice(random.below(3), 1);
      }
    },
  );

  it('can be emptied from any side', () => {
    const keys = Array.from({ length: 5_000 }, (_, i) => i);
    for (const order of [keys, keys.toReversed(), keys.toSorted((a, b) => (a % 10) - (b % 10))]) {
      const tree = new OrderedTree<number, string>(numbers);
      for (const key of keys) tree.append(key, 'v');
      for (const [i, key] of order.entries()) {
        if (tree.delete(key) !== 'v') throw new Error(`${key} was not there`);
        if (i % 10 === 0) checkTree(tree, numbers);
      }
      expect([tree.size, tree.height, tree.minKey()]).toEqual([0, 0, undefined]);
      expect(tree.set(7, 'v')).toBeUndefined();
      expect([...tree.entries()]).toEqual([[7, 'v']]);
    }
  });

  it('fills its nodes if keys arrive in order, by append or by set', () => {
    const [appended, set] = [new OrderedTree<number, true>(numbers), new OrderedTree<number, true>(numbers)];
    for (let i = 0; i < 10_000; i++) {
      appended.append(i, true);
      set.set(i, true);
    }
    for (const tree of [appended, set]) {
      checkTree(tree, numbers);
      expect(countLeaves(tree)).toBeLessThan(10_000 / 60);
    }
  });

  it('keeps no nearly empty nodes after most keys are removed', () => {
    const random = new SimRandom(8);
    const tree = new OrderedTree<number, true>(numbers);
    for (let i = 0; i < 20_000; i++) tree.append(i, true);
    for (let i = 0; i < 20_000; i++) if (!random.chance(0.05)) tree.delete(i);
    checkTree(tree, numbers);
    expect(countLeaves(tree)).toBeLessThan(tree.size / 16 + 1);
  });

  it('is copied only on the first write, and only along the path to the key', () => {
    const tree = new OrderedTree<number, number>(numbers);
    for (let i = 0; i < 100_000; i++) tree.append(i, i);
    const before = tree.root;
    const copy = tree.of(new Generation());
    expect(copy.root).toBe(before);
    copy.set(5, -5);
    expect(tree.root).toBe(before);
    const nodes = new Set(levelsOf(tree).flat());
    expect(
      levelsOf(copy)
        .flat()
        .filter((each) => !nodes.has(each)),
    ).toHaveLength(copy.height + 1);
    const own = copy.root;
    copy.set(6, -6);
    expect(copy.root).toBe(own);
    expect([tree.get(5), copy.get(5), tree.get(6), copy.get(6)]).toEqual([5, -5, 6, -6]);
  });

  it('is not copied within its own generation, and may be written after a copy', () => {
    const [generation, next] = [new Generation(), new Generation()];
    const tree = new OrderedTree<number, number>(numbers, generation);
    tree.set(1, 1);
    expect(tree.of(generation)).toBe(tree);
    const copy = tree.of(next);
    tree.set(1, 2);
    copy.set(1, 3);
    expect([tree.get(1), copy.get(1)]).toEqual([2, 3]);
    // The earlier `of(next)` moved `tree` to a private generation, so `of` now returns a copy.
    expect(tree.of(generation)).not.toBe(tree);
  });
});

describe('an iterator', () => {
  it.each([false, true])(
    'yields each key that exists throughout once and in order (backwards: %s)',
    (back) => {
      const random = new SimRandom(back ? 1 : 2);
      for (let round = 0; round < 40; round++) {
        const tree = new OrderedTree<number, number>(numbers);
        const steady = new Set(Array.from({ length: 200 }, () => random.below(1_000) * 2));
        for (const key of steady) tree.set(key, key);
        const seen: number[] = [];
        for (const [key, value] of tree.entries(undefined, back)) {
          expect(value).toBe(key);
          seen.push(key);
          for (let i = random.below(4); i > 0; i--) {
            const key = random.below(1_000) * 2 + 1;
            if (random.chance(0.5)) tree.set(key, key);
            else tree.delete(key);
          }
          if (random.chance(0.1)) tree.of(new Generation());
        }
        const inOrder = seen.toSorted((a, b) => (back ? b - a : a - b));
        expect(seen).toEqual(inOrder);
        expect(new Set(seen).size).toBe(seen.length);
        expect(seen.filter((each) => each % 2 === 0)).toHaveLength(steady.size);
      }
    },
  );

  it('yields the current values, and nothing after its end', () => {
    const tree = new OrderedTree<number, string>(numbers);
    for (const key of [1, 2]) tree.set(key, 'old');
    const walk = tree.entries();
    expect(walk.next().value).toEqual([1, 'old']);
    tree.set(2, 'new');
    expect(walk.next().value).toEqual([2, 'new']);
    expect(walk.next().done).toBe(true);
    tree.set(3, 'late');
    expect(walk.next().done).toBe(true);
  });
});

const numbers = orderBy<number>((a, b) => a < b);

/** The nodes of each level, the root first. */
function levelsOf<K, V>(tree: OrderedTree<K, V>): OrderedTree<K, V>['root'][][] {
  const levels = [[tree.root]];
  for (let i = 0; i < tree.height; i++) {
    const below = levels[i]?.flatMap((node) => node.items.slice(0, node.size) as (typeof node)[]) ?? [];
    levels.push(below);
  }
  return levels;
}

function countLeaves<K, V>(tree: OrderedTree<K, V>): number {
  return levelsOf(tree).at(-1)?.length ?? 0;
}

describe('a leaf that is appended with a source', () => {
  const keyAt = (at: number): string => `${1_000_000 + at}`;

  /** Appends `size` keys to the model, and a leaf for them to the tree. */
  function appendLeaf({ tree, map }: TreeWithModel, size: number): void {
    const values = Array.from({ length: size }, (_, i) => map.size + i);
    const leaf = tree.appendLeaf(keyAt(map.size), size, { fill: () => leaf.fill(values.map(keyAt), values) });
    for (const value of values) map.set(keyAt(value), value);
  }

  function appendKeys({ tree, map }: TreeWithModel, count: number): void {
    for (let left = count; left > 0; left--) {
      tree.append(keyAt(map.size), map.size);
      map.set(keyAt(map.size), map.size);
    }
  }

  function loaded(firstKeys: number, leaves: number): TreeWithModel {
    const both = new TreeWithModel();
    appendKeys(both, firstKeys);
    for (let i = 0; i < leaves; i++) appendLeaf(both, 64);
    return both;
  }

  const countClosed = ({ tree }: TreeWithModel): number =>
    [...leavesOf(tree)].filter(({ source }) => source !== null).length;

  it.each([16, 64, 65, 78, 79, 64 * 63 + 2])("keeps the tree's invariants after %d keys", (count) => {
    const both = loaded(count, 3);
    expect(countClosed(both)).toBe(3);
    both.check();
  });

  it("keeps the tree's invariants among leaves of any size, appended keys and clones", () => {
    const random = new SimRandom('append leaves');
    const both = loaded(16, 0);
    const clones: TreeWithModel[] = [];
    while (both.tree.height < 3) {
      if (random.chance(0.001)) clones.push(both.copy(new Generation()));
      if (random.chance(0.1)) appendKeys(both, random.pick([1, 2, 70]));
      else appendLeaf(both, random.pick([1, 15, 16, 16, 16]));
    }
    for (const each of [both, ...clones.slice(0, 2)]) {
      checkTree(each.tree, textOrder);
      expect([...each.tree.entries()].join()).toBe([...each.map].join());
    }
  });

  it('stays closed while spans are listed, and keeps its span when it is opened', () => {
    const both = loaded(64, 100);
    const spans = [...leafSpans(both.tree)];
    expect([spans.length, countClosed(both)]).toEqual([101, 100]);
    both.checkReads(keyAt(500), 500);
    expect([...leafSpans(both.tree)].every((span, i) => span === spans[i])).toBe(true);
  });

  it.each<[string, (tree: OrderedTree<string, number>) => unknown, unknown]>([
    ['get', (tree) => tree.get(keyAt(130)), 130],
    ['at', (tree) => tree.at(130), [keyAt(130), 130]],
    ['rankOf', (tree) => tree.rankOf(keyAt(130)), 130],
    ['entries', (tree) => tree.entries(keyAt(130), true).next().value, [keyAt(130), 130]],
    ['set', (tree) => tree.set(keyAt(130), 0), 130],
    ['delete', (tree) => tree.delete(keyAt(130)), 130],
    ['append', (tree) => tree.append(keyAt(130), 0), false],
  ])('is opened by %s, which leaves the others closed', (_, use, result) => {
    const both = loaded(64, 3);
    expect(use(both.tree)).toEqual(result);
    expect(countClosed(both)).toBe(2);
  });

  it('is opened by a comparison of keys', () => {
    const { tree, map } = loaded(64, 3);
    const added: string[] = [];
    new KeyDiff(null, tree).advance(1_000, { add: (key) => added.push(key), remove() {} });
    expect(added).toEqual([...map.keys()]);
  });

  it('is opened when its neighbour merges with it, and stays the same in a clone', () => {
    const both = loaded(64, 3);
    const clone = both.copy(new Generation());
    for (const from of [0, 192]) for (let at = from; at < from + 60; at++) both.delete(keyAt(at));
    both.check();
    clone.check();
  });
});
