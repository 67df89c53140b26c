import { often } from '@smalti/config/thorough';
import { type SnapshotItem, type SnapshotSpan, toHex } from '@smalti/core';
import type { CheckpointFormat, CheckpointRoot, Section } from '@smalti/core/checkpoint';
import type { Subtree } from '@smalti/core/internal';
import { observeWalk } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BaseRecorder } from '../../src/cutting/base-recorder.ts';
import { type CheckpointBase, CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';
import { itemSource } from '../../src/cutting/item-source.ts';
import { type Chunks, FORMAT, header, item, runWalk } from './fixtures.ts';

/** In these formats, nodes have few children, and often end because the next entry does not fit. */
const UNKEYED = { version: 1, minBytes: 256, targetBytes: 300, maxBytes: 400 };
const KEYED = { version: 2, minBytes: 256, targetBytes: 330, maxBytes: 400 };

function convertedUpTo(at: number): CheckpointFormat {
  const { minBytes, targetBytes } = UNKEYED;
  return { ...KEYED, unconverted: { fromKey: toHex(item(at).key), minBytes, targetBytes } };
}

/** A state with one span per item. */
class State {
  readonly #entries = new Map<number, { readonly item: SnapshotItem; readonly span: SnapshotSpan }>();
  #version = 0;

  constructor(count: number, bytes: (at: number) => number) {
    for (let at = 0; at < count; at++) this.set(2 * at, bytes(at));
  }

  get spans(): SnapshotSpan[] {
    return this.#sorted().map(({ span }) => span);
  }

  /** Null deletes the item. */
  set(at: number, bytes: number | null): void {
    if (bytes === null) this.#entries.delete(at);
    else this.#entries.set(at, { item: item(at, ++this.#version, bytes), span: { length: 1 } });
  }

  /** Changes the values, but not their spans, as a faulty load does. */
  corrupt(): void {
    for (const { item } of this.#entries.values()) item.value.reverse();
  }

  cut(format: CheckpointFormat, base: CheckpointBase | null = null, version = 2) {
    const source = { ...itemSource(this.#sorted().map((each) => each.item)), spans: () => this.spans };
    const { machine, ...rest } = header(format);
    const cutter = new CheckpointCutter({
      header: { ...rest, machine: { ...machine, version } },
      sections: new Map([['machine', source]]),
      hasher: simHasher,
      base,
    });
    const chunks: Chunks = new Map();
    while (cutter.result === null) for (const { name, bytes } of cutter.step(1e6)) chunks.set(name, bytes);
    return { ...cutter.result, base: cutter.base, done: cutter.done, reused: cutter.reused, chunks };
  }

  #sorted() {
    return [...this.#entries].sort(([a], [b]) => a - b).map(([, each]) => each);
  }
}

function record({ root, chunks }: { root: CheckpointRoot; chunks: Chunks }, spans: readonly SnapshotSpan[]) {
  const section = root.sections[0] as Section;
  const recorder = new BaseRecorder(root, section, simHasher);
  const walk = observeWalk(section, root.format, simHasher, { onLeaf: (leaf) => recorder.addLeaf(leaf) });
  runWalk(walk, (name) => chunks.get(name) ?? null);
  for (const span of spans) recorder.addSpan(span);
  return recorder.finish();
}

/** Returns all nodes of a base's tree, parents first. */
function nodesOf(base: CheckpointBase | null): Subtree[] {
  const list = (node: Subtree): Subtree[] => [node, ...(node.outline?.children() ?? []).flatMap(list)];
  const top = base?.sections.get('machine')?.top;
  return top === undefined ? [] : list(top);
}

describe('the base that a load records', () => {
  // The last two sizes give split items.
  const sizes = [14, 15, 34, 141, 142, 200, 370, 400, 2_000];
  const states = fc.tuple(fc.oneof(fc.nat(5), fc.nat(400)), fc.integer({ min: 1, max: 9 })).map(
    ([count, kinds]) =>
      () =>
        new State(count, (at) => sizes[(at * at + (at >> 2)) % kinds] ?? 14),
  );
  const formats = fc.constantFrom<[CheckpointFormat, CheckpointFormat]>(
    [UNKEYED, UNKEYED],
    [KEYED, KEYED],
    [UNKEYED, convertedUpTo(100)],
    [convertedUpTo(100), convertedUpTo(300)],
    [convertedUpTo(300), KEYED],
  );

  it("has the nodes of the cutter's base, with no shorter lookahead", async () => {
    const property = fc.property(states, formats, (create, [format]) => {
      const state = create();
      const stored = state.cut(format);
      const [recorded, original] = [nodesOf(record(stored, state.spans)), nodesOf(stored.base)];
      const describeNode = ({ name, items, bytes, level, crc }: Subtree) =>
        [name, items, bytes, level, crc].join();
      expect(recorded.map(describeNode)).toEqual(original.map(describeNode));
      expect(recorded.filter(({ lookahead }, i) => lookahead < (original[i] as Subtree).lookahead)).toEqual(
        [],
      );
    });
    await fc.assert(property, { numRuns: often(40, 2_000) });
  });

  it('gives the root of a full checkpoint after any changes, and every chunk that is new', async () => {
    const change = fc.tuple(fc.nat(900), fc.constantFrom(1, 1, 2, 30), fc.constantFrom(...sizes, null, null));
    const rounds = fc.array(fc.array(change, { maxLength: 6 }), { minLength: 2, maxLength: 2 });
    const property = fc.property(states, formats, rounds, (create, [before, after], rounds) => {
      const state = create();
      let stored = state.cut(before);
      let base = record(stored, state.spans);
      for (const changes of rounds) {
        for (const [at, count, bytes] of changes) for (let i = 0; i < count; i++) state.set(at + i, bytes);
        const [incremental, full] = [state.cut(after, base), state.cut(after)];
        expect(incremental.name).toBe(full.name);
        const names = [...full.chunks.keys()];
        expect(names.filter((name) => !incremental.chunks.has(name) && !stored.chunks.has(name))).toEqual([]);
        [base, stored] = [incremental.base, full];
      }
    });
    await fc.assert(property, { numRuns: often(40, 2_000) });
  });

  it('lets the cutter reuse most chunks, also in a step of a conversion', () => {
    const state = new State(2_000, () => 100);
    for (const [before, after] of [
      [UNKEYED, UNKEYED],
      [KEYED, KEYED],
      [convertedUpTo(100), convertedUpTo(300)],
    ] as const) {
      const stored = state.cut(before);
      expect(state.cut(after, record(stored, state.spans)).done).toBeLessThan(stored.done / 4);
    }
  });

  it('leaves a sample of the items to be read, which shows a load that has changed many', () => {
    const state = new State(500, () => 100);
    const stored = state.cut(KEYED);
    state.corrupt();
    expect(state.cut(KEYED, record(stored, state.spans)).name).not.toBe(stored.name);
  });

  it('serves no other format or machine version', () => {
    const state = new State(500, () => 100);
    const base = record(state.cut(KEYED, null, 1), state.spans);
    expect(state.cut(KEYED, base, 1).reused).toBeGreaterThan(0);
    expect([state.cut(FORMAT, base, 1).reused, state.cut(KEYED, base, 2).reused]).toEqual([0, 0]);
  });

  it('does not exist if the spans miss an item, or if the cutter would have built another tree', () => {
    const state = new State(500, () => 100);
    const stored = state.cut(UNKEYED);
    expect(record(stored, state.spans.slice(1))).toBeNull();
    const root = { ...stored.root, format: { ...UNKEYED, targetBytes: 399 } };
    expect(record({ ...stored, root }, state.spans)).toBeNull();
  });
});
