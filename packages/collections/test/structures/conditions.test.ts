import { describe, expect, it } from 'vitest';
import type { Condition } from '../../src/index.ts';
import { setUp } from '../support.ts';

type Harness = ReturnType<typeof setUp>;

/**
 * For each collection: how to fill it, read it, and change either the value that was read or another value.
 */
const VERSIONED_READS: Readonly<
  Record<
    string,
    (collections: Harness['collections']) => {
      readonly fill: () => Promise<unknown>;
      readonly look: () => Promise<Condition>;
      readonly change: () => Promise<unknown>;
    }
  >
> = {
  'a map': (collections) => {
    const map = collections.map('k');
    return { fill: () => map.set('a', 1), look: () => map.unchanged(), change: () => map.set('b', 2) };
  },
  'an entry of a map': (collections) => {
    const map = collections.map('k');
    const look = async () => (await map.see('a')).unchanged;
    return { fill: () => map.set('a', 1), look, change: () => map.delete('a') };
  },
  'a set': (collections) => {
    const set = collections.set('k');
    return { fill: () => set.add('a'), look: () => set.unchanged(), change: () => set.delete('a') };
  },
  'a vec': (collections) => {
    const vec = collections.vec('k');
    return { fill: () => vec.push(1), look: () => vec.unchanged(), change: () => vec.set(0, 2) };
  },
  'a cell': (collections) => {
    const cell = collections.cell('k');
    const look = async () => (await cell.see()).unchanged;
    return { fill: () => cell.set(1), look, change: () => cell.set(2) };
  },
  'a priority queue': (collections) => {
    const queue = collections.priorityQueue('k');
    return {
      fill: () => queue.set('a', 1, 1),
      look: () => queue.unchanged(),
      change: () => queue.updatePriority('a', 2),
    };
  },
  'an entry of a priority queue': (collections) => {
    const queue = collections.priorityQueue('k');
    const look = async () => (await queue.see('a')).unchanged;
    return { fill: () => queue.set('a', 1, 1), look, change: () => queue.updateValue('a', 2) };
  },
};

describe('a versioned read is a condition for a transaction', () => {
  it.each(Object.keys(VERSIONED_READS))('%s', async (name) => {
    const { collections, machine } = setUp();
    const { fill, look, change } = VERSIONED_READS[name]?.(collections) ?? expect.unreachable();
    const holds = (condition: Condition): boolean => {
      const { kind } = machine.apply({ op: 'transaction', conditions: [condition], steps: [] }, { time: 1 });
      return kind === 'results';
    };
    const absent = await look();
    expect(holds(absent)).toBe(true);
    await fill();
    expect(holds(absent)).toBe(false);
    const there = await look();
    await collections.map('another').set('a', 1);
    expect(holds(there)).toBe(true);
    await change();
    expect(holds(there)).toBe(false);
  });
});
