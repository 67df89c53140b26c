import { often } from '@smalti/config/thorough';
import type { SnapshotItem, SnapshotSpan } from '@smalti/core';
import type { CheckpointHeader } from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type CheckpointBase, CheckpointCutter } from '../../src/cutting/checkpoint-cutter.ts';
import { itemSource } from '../../src/cutting/item-source.ts';
import { type Chunks, header, item } from './fixtures.ts';

/**
 * In this format, tree nodes have about eight children, and often end because the next entry does not fit.
 */
const LOW_FANOUT = header({ version: 1, minBytes: 256, targetBytes: 300, maxBytes: 400 });

/** A state with one span per item. */
class State {
  readonly #items = new Map<number, { readonly item: SnapshotItem; readonly span: SnapshotSpan }>();
  #version = 0;

  set(at: number, bytes: number): void {
    this.#items.set(at, { item: item(at, ++this.#version, bytes), span: { length: 1 } });
  }

  delete(at: number): void {
    this.#items.delete(at);
  }

  cut(base: CheckpointBase | null, of: CheckpointHeader = LOW_FANOUT) {
    const all = [...this.#items].sort(([a], [b]) => a - b).map(([, each]) => each);
    const source = { ...itemSource(all.map((each) => each.item)), spans: () => all.map(({ span }) => span) };
    const sections = new Map([['machine', source]]);
    const cutter = new CheckpointCutter({ header: of, sections, hasher: simHasher, base });
    const chunks: Chunks = new Map();
    while (cutter.result === null) for (const { name, bytes } of cutter.step(1_000)) chunks.set(name, bytes);
    return { result: cutter.result, base: cutter.base, done: cutter.done, reused: cutter.reused, chunks };
  }
}

function filled(count: number, bytes: (at: number) => number): State {
  const state = new State();
  for (let at = 0; at < count; at++) state.set(2 * at, bytes(at));
  return state;
}

describe('an incremental checkpoint', () => {
  it('equals a full one after any chain of changes, and returns every chunk that is new', async () => {
    // The sizes lie on both sides of two thresholds: the size at which an item is split into segments, and a
    // size at which a varint needs another byte.
    const sizes = [14, 15, 34, 141, 142, 200, 370, 400, 2_000];
    const change = fc.record({
      at: fc.nat(900),
      count: fc.constantFrom(1, 1, 1, 2, 30, 900),
      bytes: fc.constantFrom(...sizes, null, null, null),
    });
    const chain = fc.array(fc.array(change, { maxLength: 4 }), { minLength: 6, maxLength: 6 });
    await fc.assert(
      fc.property(fc.nat(400), fc.integer({ min: 1, max: 9 }), chain, (count, kinds, rounds) => {
        const state = filled(count, (at) => sizes[(at * at + (at >> 2)) % kinds] ?? 14);
        let { base, chunks: stored } = state.cut(null);
        for (const changes of rounds) {
          for (const { at, count, bytes } of changes) {
            if (bytes === null) for (let i = 0; i < count; i++) state.delete(at + i);
            else for (let i = 0; i < Math.min(count, 30); i++) state.set(at + i, bytes);
          }
          const [incremental, full] = [state.cut(base), state.cut(null)];
          expect(incremental.result).toEqual(full.result);
          const lacking = [...full.chunks.keys()].filter(
            (name) => !incremental.chunks.has(name) && !stored.has(name),
          );
          expect(lacking).toEqual([]);
          [base, stored] = [incremental.base, full.chunks];
        }
      }),
      { numRuns: often(60, 2_000) },
    );
  });

  it('equals a full one at every length of a state that grows at its end', () => {
    const state = new State();
    let base: CheckpointBase | null = null;
    for (let at = 0; at < 250; at++) {
      state.set(at, 280);
      const incremental = state.cut(base);
      expect(incremental.result.name).toBe(state.cut(null).result.name);
      base = incremental.base;
    }
  });

  it('reads less than 1 % of the state after one write', () => {
    const state = filled(20_000, () => 100);
    const first = state.cut(null, header());
    state.set(20_001, 100);
    const second = state.cut(first.base, header());
    expect(second.done).toBeLessThan(first.done / 100);
    expect(second.reused).toBeGreaterThan(0.98 * second.result.bytes);
  });

  it('reuses nothing of another format or machine version', () => {
    const state = filled(500, () => 100);
    const { base } = state.cut(null);
    expect(state.cut(base).reused).toBeGreaterThan(0);
    expect(state.cut(base, header()).reused).toBe(0);
    expect(state.cut(base, { ...LOW_FANOUT, machine: { ...LOW_FANOUT.machine, version: 99 } }).reused).toBe(
      0,
    );
  });

  it('fails if the spans do not cover the items', () => {
    const sections = new Map([
      ['machine', { ...itemSource([item(1), item(2)]), spans: () => [{ length: 1 }] }],
    ]);
    const cutter = new CheckpointCutter({ header: LOW_FANOUT, sections, hasher: simHasher });
    expect(() => cutter.step(1_000)).toThrow('cover 1 items instead of 2');
  });
});
