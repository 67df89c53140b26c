import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { KvMachine } from '../../src/index.ts';

/** These two keys have the same CRC-32. */
const COLLIDING_KEYS = ['plumless', 'buckeroo'] as const;

function machineWithKeys(keys: readonly string[]): KvMachine {
  const machine = new KvMachine();
  for (const key of keys) put(machine, key);
  return machine;
}

function put(machine: KvMachine, key: string, expiry: number | 'never' = 'never', time = 0): void {
  machine.apply({ op: 'set', key, value: 'v', when: 'always', expiry, get: false }, { time });
}

function scanAll(machine: KvMachine, count: number, between: () => void = () => {}): string[] {
  const seen: string[] = [];
  for (let from: number | null = 0; from !== null;) {
    while (!machine.prepareScan(3)) between();
    const { keys, next } = machine.scan(from, count);
    seen.push(...keys);
    from = next;
    between();
  }
  return seen;
}

describe('a scan', () => {
  it('returns each key that exists throughout exactly once, despite concurrent changes', async () => {
    const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c', '\xff'), maxLength: 4 });
    const change = fc.record({ key, op: fc.constantFrom('set', 'del', 'expire', 'install') });
    await fc.assert(
      fc.property(
        fc.uniqueArray(key),
        fc.array(change),
        fc.integer({ min: 1, max: 9 }),
        (all, changes, count) => {
          const machine = machineWithKeys(all);
          const steady = new Set(all);
          const todo = [...changes];
          const seen = scanAll(machine, count, () => {
            const next = todo.shift();
            if (next === undefined) return;
            if (next.op === 'install') machine.installSnapshot(machine.createSnapshot());
            else if (next.op === 'set') put(machine, next.key);
            else {
              steady.delete(next.key);
              if (next.op === 'del') machine.apply({ op: 'del', keys: [next.key] }, { time: 0 });
              else put(machine, next.key, -1);
            }
          });
          expect(seen).toEqual(expect.arrayContaining([...steady]));
          expect(seen.filter((each) => steady.has(each))).toHaveLength(steady.size);
        },
      ),
    );
  });

  it('returns keys with the same hash together, and neither twice', () => {
    const machine = machineWithKeys([...COLLIDING_KEYS, 'other']);
    expect(scanAll(machine, 1).sort()).toEqual([...COLLIDING_KEYS, 'other'].sort());
    machine.apply({ op: 'del', keys: [COLLIDING_KEYS[0]] }, { time: 0 });
    expect(scanAll(machine, 1).sort()).toEqual([COLLIDING_KEYS[1], 'other'].sort());
  });

  it('returns no expired keys, and restarts after a long pause', () => {
    const machine = machineWithKeys(['a', 'b']);
    put(machine, 'gone', 5);
    expect(scanAll(machine, 10)).toHaveLength(3);
    put(machine, 'c', 'never', 5);
    expect(scanAll(machine, 10).sort()).toEqual(['a', 'b', 'c']);
    put(machine, 'd', 'never', 3_600_000);
    expect(machine.scan(0, 10)).toEqual({ keys: [], next: 0 });
    expect(scanAll(machine, 10).sort()).toEqual(['a', 'b', 'c', 'd']);
  });
});
