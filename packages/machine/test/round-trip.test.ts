import { often } from '@smalti/config/thorough';
import { type ApplyContext, cursor, type Snapshot } from '@smalti/core';
import { type CheckpointBase, CheckpointCutter, isLossless } from '@smalti/raft/internal';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type DefinedMachine,
  defineMachine,
  defineService,
  type MachineMap,
  mapOf,
  PagedStore,
} from '../src/index.ts';
import { HEADER } from './disk.ts';
import { ServiceReplica } from './service-replica.ts';

/** Sets or, without a value, deletes `count` keys that start with `prefix`. */
interface Write {
  readonly map: 'a' | 'ab';
  readonly prefix: string;
  readonly count: number;
  readonly value: unknown;
}

function write(state: Record<Write['map'], MachineMap<unknown>>, { map, prefix, count, value }: Write): void {
  for (let i = 0; i < count; i++) {
    if (value === null) state[map].delete(prefix + i);
    else state[map].set(prefix + i, value);
  }
}

const state = { a: mapOf<unknown>(), ab: mapOf<unknown>() };
const machineDefinition = defineMachine({ name: 'maps', state, commands: { write } });
const serviceDefinition = defineService({ name: 'maps', state, commands: { write } });

interface Replica {
  readonly machine: DefinedMachine;
  apply(write: Write): void;
}

const REPLICAS: Record<string, () => Replica> = {
  defineMachine() {
    const machine = machineDefinition();
    const context = { at: cursor(1, 1), time: 1, version: 1 } as ApplyContext;
    return { machine, apply: (input) => machine.apply(machineDefinition.command('write', input), context) };
  },
  defineService() {
    const replica = new ServiceReplica(serviceDefinition, { maxCommandBytes: 2 ** 24 });
    return {
      machine: replica.machine,
      apply: (input) => replica.round(serviceDefinition.command('write', input)),
    };
  },
};

function cut(snapshot: Snapshot, base: CheckpointBase | null = null) {
  const sections = new Map([['machine', snapshot]]);
  const header = { ...HEADER, format: { ...HEADER.format, version: 2 } };
  const cutter = new CheckpointCutter({ header, sections, hasher: simHasher, base });
  while (cutter.result === null) cutter.step(1 << 20);
  return { root: cutter.result.name, base: cutter.base, reused: cutter.reused };
}

const writes = fc.record<Write>({
  map: fc.constantFrom('a', 'ab'),
  prefix: fc.oneof(fc.constantFrom('', '1', '\0'), fc.string({ unit: 'grapheme', maxLength: 3 })),
  count: fc.constantFrom(1, 1, 3, 150),
  value: fc.oneof(
    fc.constant(null),
    fc.string({ unit: 'grapheme' }),
    fc.uint8Array({ maxLength: 40 }),
    fc.constant(Uint8Array.from({ length: 512 }, (_, i) => i)),
    fc.record(
      { at: fc.date({ noInvalidDate: true }), sum: fc.bigInt(), list: fc.array(fc.integer()) },
      { noNullPrototype: true },
    ),
  ),
});

describe('the round trip through a checkpoint', () => {
  it.each(Object.entries(REPLICAS))('keeps the items and the spans of %s', async (_, create) => {
    let reusedBytes = 0;
    const lists = fc.array(writes, { minLength: 1, maxLength: 5 });
    const property = fc.property(lists, lists, (before, after) => {
      const [original, restarted] = [create(), create()];
      for (const each of before) original.apply(each);
      const stored = original.machine.createSnapshot(1);
      const loaded = restarted.machine.emptySnapshot(1);
      for (let at = 0; at < stored.length; at += 50)
        loaded.append(stored.items(at, Math.min(at + 50, stored.length)));
      const { root, base } = cut(loaded);
      expect([isLossless(loaded), root]).toEqual([true, cut(stored).root]);
      restarted.machine.installSnapshot(loaded);
      loaded.release();
      for (const replica of [original, restarted]) for (const each of after) replica.apply(each);
      const incremental = cut(restarted.machine.createSnapshot(1), base);
      expect(incremental.root).toBe(cut(original.machine.createSnapshot(1)).root);
      reusedBytes += incremental.reused;
    });
    await fc.assert(property, { numRuns: often(30, 1_000) });
    expect(reusedBytes).toBeGreaterThan(0);
  });

  it('is not promised for a hand-written machine with a PagedStore', () => {
    expect(isLossless(PagedStore.snapshotOf(null))).toBe(false);
  });
});
