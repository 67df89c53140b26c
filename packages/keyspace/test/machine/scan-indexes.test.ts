import { crc32OfLatin1 } from '@smalti/core/internal';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { MemberScans } from '../../src/machine/member-scans.ts';

const memberNames = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `m${from + at}`);
const byHash = (names: Iterable<string>): string[] =>
  [...names].sort((a, b) => crc32OfLatin1(a) - crc32OfLatin1(b));

/** Keys and members have the same scans, so the tests treat both as a set of names. */
interface ScanTarget {
  add(names: string[]): KvCommand;
  remove(names: string[]): KvCommand;
  grow(machine: KvMachine, max: number): boolean;
  page(machine: KvMachine, from: number, count: number): ReturnType<KvMachine['scan']>;
}

const SCAN_TARGETS: Record<string, ScanTarget> = {
  keys: {
    add: (names) => ({ op: 'mset', items: names.map((name) => [name, '']) }),
    remove: (keys) => ({ op: 'del', keys }),
    grow: (machine, max) => machine.prepareScan(max),
    page: (machine, from, count) => machine.scan(from, count),
  },
  members: {
    add: (members) => ({ op: 'sadd', key: 's', members }),
    remove: (members) => ({ op: 'srem', key: 's', members }),
    grow: (machine, max) => new MemberScans(machine).open('s', 'set').grow(max),
    page: (machine, from, count) => new MemberScans(machine).open('s', 'set').page(from, count, 2 ** 20),
  },
};

function apply(machine: KvMachine, command: KvCommand, time = 0): KvMachine {
  machine.apply(command, { time });
  return machine;
}

/** Returns a transaction that is rolled back after the command. */
function rolledBack(command: KvCommand): KvCommand {
  const steps = [command, { op: 'rename', key: 'absent', to: 'other', when: 'always' }];
  return { op: 'transaction', whole: true, conditions: [], steps } as KvCommand;
}

describe.each(Object.entries(SCAN_TARGETS))('the scan index of %s', (_, { add, remove, grow, page }) => {
  function scanAll(machine: KvMachine): string[] {
    const found: string[] = [];
    while (!grow(machine, 100));
    for (let from: number | null = 0; from !== null;) {
      const { keys, next } = page(machine, from, 200);
      found.push(...keys);
      from = next;
    }
    return found;
  }

  it('has exactly the names of the machine or fork that is scanned', async () => {
    const step = fc.record({
      action: fc.constantFrom('add', 'remove', 'undo-add', 'undo-remove', 'fork', 'grow', 'scan', 'flush'),
      side: fc.nat(2),
      names: fc.tuple(fc.nat(600), fc.integer({ min: 1, max: 300 })).map((range) => memberNames(...range)),
    });
    const property = fc.property(fc.array(step, { size: 'medium', maxLength: 30 }), (steps) => {
      const sides = [
        { machine: apply(new KvMachine(), add(memberNames(0, 400))), model: new Set(memberNames(0, 400)) },
      ];
      for (const { action, side, names } of steps) {
        const { machine, model } = sides[side % sides.length] as (typeof sides)[number];
        if (action === 'fork') sides.splice(1, 0, { machine: machine.fork(), model: new Set(model) });
        else if (action === 'grow') grow(machine, names.length);
        else if (action === 'scan') expect(scanAll(machine).join()).toBe(byHash(model).join());
        else if (action === 'flush') {
          apply(machine, { op: 'flushall' });
          model.clear();
        } else if (action.startsWith('undo'))
          apply(machine, rolledBack((action === 'undo-add' ? add : remove)(names)));
        else {
          apply(machine, (action === 'add' ? add : remove)(names));
          for (const name of names) model[action === 'add' ? 'add' : 'delete'](name);
        }
      }
      for (const { machine, model } of sides) expect(scanAll(machine).join()).toBe(byHash(model).join());
    });
    await fc.assert(property, { numRuns: process.env.SMALTI_THOROUGH ? 1_000 : 20 });
  });

  it('is built once, for all forks and despite writes and rollbacks', () => {
    const machine = apply(new KvMachine(), add(memberNames(0, 10_000)));
    const first = machine.fork();
    expect(grow(first, 1_000)).toBe(false);
    expect(scanAll(first)).toHaveLength(10_000);
    first.release();
    for (let round = 0; round < 5; round++) {
      apply(machine, remove(memberNames(round * 999, 1)));
      apply(machine, rolledBack(add(['undone'])));
      const fork = apply(machine.fork(), add([`aborted${round}`]));
      expect(grow(fork, 1_000)).toBe(true);
      expect(page(fork, 0, 10).keys).toHaveLength(10);
      fork.release();
      expect(grow(machine, 1_000)).toBe(true);
    }
    expect(scanAll(machine)).toHaveLength(9_995);
  });
});

describe('the scan index of a collection', () => {
  const { add, remove, grow, page } = SCAN_TARGETS.members as ScanTarget;
  const all = memberNames(0, 3_000);

  it.each<[string, (machine: KvMachine) => void]>([
    ['its key is deleted', (machine) => apply(machine, { op: 'del', keys: ['s'] })],
    ['all keys are deleted', (machine) => apply(machine, { op: 'flushall' })],
    ['most members are deleted', (machine) => apply(machine, remove(all.slice(1_000)))],
    ['it is not used for a minute', (machine) => apply(machine, { op: 'del', keys: [] }, 61_000)],
  ])('is dropped when %s', (_, act) => {
    const machine = apply(new KvMachine(), add(all));
    while (!grow(machine, 1_000));
    const fork = machine.fork();
    expect(grow(fork, 1)).toBe(true);
    act(machine);
    expect(grow(fork, 1_000)).toBe(false);
  });

  it('gives the machine its own members after a fork has used it', () => {
    const machine = apply(new KvMachine(), add(all));
    while (!grow(machine, 1_000));
    expect(grow(apply(machine.fork(), remove(['m7'])), 1_000)).toBe(true);
    expect(page(machine, 0, 5_000).keys).toEqual(byHash(all));
  });

  it('lets a caller that prepared it once delete each page that it reads', () => {
    const machine = apply(new KvMachine(), add(all));
    const scan = new MemberScans(machine).open('s', 'set');
    while (!scan.grow(1_000));
    const found: string[] = [];
    for (let [from, calls]: [number | null, number] = [0, 0]; from !== null && calls < 20; calls++) {
      const { keys, next } = scan.page(from, 500, 2 ** 20);
      found.push(...keys);
      apply(machine, remove([...keys]));
      from = next;
    }
    expect(found).toEqual(byHash(all));
  });

  it.each([
    ['makes way for those of many others once it is complete', 10_000, false],
    ['keeps its progress while many others are built', 2_500, true],
  ])('%s', (_, steps, isKept) => {
    const machine = apply(new KvMachine(), add(all));
    grow(machine, steps);
    for (const key of memberNames(0, 256)) {
      apply(machine, { op: 'sadd', key, members: ['m'] });
      new MemberScans(machine).open(key, 'set').grow(10);
    }
    expect(grow(machine, 1_000)).toBe(isKept);
  });
});

it('a random key can be any live key, of any type', () => {
  const machine = apply(new KvMachine(), {
    op: 'mset',
    items: memberNames(0, 300).map((name) => [name, '']),
  });
  for (const key of ['s', 't']) apply(machine, { op: 'sadd', key, members: ['m'] });
  apply(machine, { op: 'expire', key: 'm7', in: 0, when: 'always' });
  const drawn = Array.from({ length: 5_000 }, (_, at) => machine.scansAt().randomKey(at / 5_000));
  expect(new Set(drawn)).toEqual(new Set([...memberNames(0, 7), ...memberNames(8, 292), 's', 't']));
  expect(new KvMachine().scansAt().randomKey(0.5)).toBeNull();
});
