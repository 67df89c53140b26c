import { often } from '@smalti/config/thorough';
import { cursor } from '@smalti/core';
import type { CheckpointBase } from '@smalti/raft/internal';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine, type KvPlainCommand } from '../../src/index.ts';
import { cutSnapshot } from './cut-snapshot.ts';
import { loadCheckpoint } from './load-checkpoint.ts';

/** With this much spare heap, a load leaves values undecoded. */
const SPARE_HEAP = 2 ** 30;

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const set = (key: string, value: string, db = 0, expiry: number | 'never' = 'never') =>
  ({ op: 'set', db, key, value, when: 'always', expiry, get: false }) as const;
const hset = (
  key: string,
  fields: readonly string[],
  value: string,
  db = 0,
  expiry: number | 'never' = 'never',
) =>
  ({
    op: 'hset',
    db,
    key,
    when: 'always',
    expiry,
    items: fields.map((field) => [field, value] as const),
  }) as const;

/** Takes a checkpoint. The snapshot is released afterwards, so that later commands write blocks in place. */
function checkpoint(machine: KvMachine, base: CheckpointBase | null, meanwhile = (): void => {}) {
  const snapshot = machine.createSnapshot();
  meanwhile();
  const cut = cutSnapshot(snapshot, base);
  snapshot.release();
  return cut;
}

/**
 * Returns a machine with several blocks of strings, several tree leaves of small collections, and large
 * collections, in two databases.
 */
function filled(count: number): KvMachine {
  const machine = new KvMachine();
  for (const db of [0, 1]) {
    for (let at = 0; at < count; at++) {
      machine.apply(set(`s${at}`, 'value', db), { time: 1 });
      machine.apply(hset(`h${at}`, times(at % 100 === 0 ? count : 1, String), 'value', db), { time: 1 });
    }
  }
  return machine;
}

function plainCommand(random: SimRandom): KvPlainCommand {
  const db = random.below(2);
  const [text, hash, large] = [`s${random.below(330)}`, `h${random.below(330)}`, `h${100 * random.below(3)}`];
  const [key, to] = [random.pick([text, hash, large]), `h${random.below(330)}`];
  const value = 'v'.repeat(random.pick([0, 5, 300, 900]));
  const expiry = random.pick(['never', 'never', 20] as const);
  const members = times(random.pick([1, 1, 100]), () => String(random.below(330)));
  return random.pick<KvPlainCommand>([
    set(text, value, db, expiry),
    set(key, value, db),
    { op: 'append', db, key: text, value },
    { op: 'del', db, keys: times(random.pick([1, 60]), (at) => key.slice(0, -1) + at) },
    { op: 'expire', db, key, in: random.pick([20, 1e6]), when: 'always' },
    hset(random.pick([hash, large]), members, value.slice(0, 5), db, expiry),
    hset(large, members.slice(0, 1), value, db),
    { op: 'sadd', db, key: `${hash}set`, members },
    { op: 'hdel', db, key: large, fields: members },
    { op: 'rename', db, key, to, when: 'always' },
    { op: 'rename', db, key: large, to: `${large}!`, when: 'always' },
    { op: 'copy', db, key, to, when: 'always' },
    { op: 'move', db, key, target: 1 - db },
    random.chance(0.3) ? { op: 'swapdb', first: 0, second: 1 } : set(text, value, db),
  ]);
}

function command(random: SimRandom): KvCommand {
  if (random.chance(0.8)) return plainCommand(random);
  return { op: 'transaction', conditions: [], steps: times(3, () => plainCommand(random)) };
}

describe('an incremental checkpoint of the keyspace', () => {
  it.each(times(often(2, 200), (seed) => seed))('has the root of a full one, with seed %d', (seed) => {
    const random = new SimRandom(`incremental ${seed}`);
    const machine = filled(300);
    let time = 1;
    const write = (): void => {
      for (let left = random.below(5); left > 0; left--) machine.apply(command(random), { time: ++time });
      machine.tick({ time });
    };
    let { base } = checkpoint(machine, null);
    for (let round = 0; round < 30; round++) {
      write();
      const { root } = checkpoint(machine, null);
      const incremental = checkpoint(machine, base, random.chance(0.5) ? write : undefined);
      expect(incremental.root, `round ${round}`).toBe(root);
      base = incremental.base;
    }
  });

  it.each(times(often(1, 200), (seed) => seed))('is the same after a load, with seed %d', (seed) => {
    const random = new SimRandom(`loaded ${seed}`);
    const machine = filled(300);
    let stored = checkpoint(machine, null);
    for (let round = 0, time = 2; round < 10; round++) {
      const loaded = loadCheckpoint(stored, SPARE_HEAP);
      for (let left = random.below(12); left > 0; left--, time++) {
        const next = command(random);
        for (const each of [machine, loaded.machine]) each.apply(next, { time, at: cursor(1, time) });
      }
      stored = checkpoint(machine, null);
      expect(checkpoint(loaded.machine, loaded.base).root, `round ${round}`).toBe(stored.root);
      expect(checkpoint(loaded.machine, null).root, `round ${round}`).toBe(stored.root);
    }
  });

  it.each([
    ['in place', false],
    ['during a checkpoint', true],
  ])('has the root of a full one, and reads few long values, after writes %s', (_, isDuring) => {
    const machine = new KvMachine();
    const long = (text: string) => text.padEnd(300, '.');
    for (let at = 100; at < 164; at++) machine.apply(set(`s${at}`, long(`${at}`)), { time: 1 });
    const { done: all, ...first } = checkpoint(machine, null);
    let { base } = first;
    const writeAndCheck = (write: KvCommand): number => {
      const apply = () => void machine.apply(write, { time: 1 });
      if (isDuring) ({ base } = checkpoint(machine, base, apply));
      else apply();
      const next = checkpoint(machine, base);
      expect(next.root).toBe(checkpoint(machine, null).root);
      ({ base } = next);
      return next.done;
    };
    for (const key of ['s100', 's131', 's132'])
      expect(writeAndCheck(set(key, long('new')))).toBeLessThan(all / 3);
    writeAndCheck({ op: 'del', db: 0, keys: ['s110'] });
    writeAndCheck(set('s120a', 'short'));
  });

  it('reads little after a load', () => {
    const stored = checkpoint(filled(1_000), null);
    const { machine, base } = loadCheckpoint(stored, SPARE_HEAP);
    expect(checkpoint(machine, base).done).toBeLessThan(stored.done / 10);
  });

  it.each([
    ['a string', set('s500', 'new')],
    ['a small collection', hset('h501', ['new'], 'new')],
    ['a large collection', hset('h500', ['500'], 'new')],
  ])('reads little after a write to %s', (_, write) => {
    const machine = filled(1_000);
    const first = checkpoint(machine, null);
    machine.apply(write, { time: 2 });
    expect(checkpoint(machine, first.base).done).toBeLessThan(first.done / 25);
  });
});
