import { DecodeError } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type KvCommand, KvMachine } from '../../src/index.ts';
import { type KvLimits, OUT_OF_MEMORY, TOO_MUCH_WORK } from '../../src/machine/budget.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import { needsVersion } from '../../src/machine/requirements.ts';
import type { KvStep } from '../../src/machine/types.ts';

const HIGH_LIMITS: KvLimits = { work: 1e9, allowance: 1e12, spent: 0, spare: 0 };
const MAX = 2 ** 32 - 1;
const members = Array.from({ length: 3_000 }, (_, index) => `m${String(index).padStart(4, '0')}`);
const when = { nx: false, xx: false, gt: false, lt: false };
const all = { by: 'rank', from: 0, to: -1 } as const;
const union = { how: 'union', keys: ['zset', 'set'], weights: [], aggregate: 'sum' } as const;
const page = { key: 'zset', range: all, direction: 'up', offset: 0, count: null } as const;
const copy = (to: string) => ({ op: 'copy', key: 'string', to, when: 'always' }) as const;

function apply(machine: KvMachine, command: KvCommand, limits?: Partial<KvLimits>) {
  const sent = limits === undefined ? command : { ...command, limits: { ...HIGH_LIMITS, ...limits } };
  return machine.apply(kvCommands.decode(kvCommands.encode(sent)), { time: 1_000 });
}

function transaction(...steps: KvStep[]) {
  return { op: 'transaction', conditions: [], steps } as const;
}

function copyOf(machine: KvMachine): KvMachine {
  const [snapshot, loaded] = [machine.createSnapshot(), new KvMachine()];
  const items = loaded.emptySnapshot(4);
  items.append(snapshot.items(0, snapshot.length));
  loaded.installSnapshot(items);
  return loaded;
}

const original = new KvMachine();
apply(
  original,
  transaction(
    { op: 'mset', items: [['string', 'v'.repeat(10_240)]] },
    { op: 'push', key: 'list', side: 'right', when: 'always', values: members },
    { op: 'sadd', key: 'set', members },
    { op: 'hset', key: 'hash', when: 'always', expiry: 'never', items: members.map((each) => [each, 'v']) },
    {
      op: 'zadd',
      key: 'zset',
      when,
      options: { changed: false, keep: false },
      items: members.map((each, index) => [-index, each, 'v']),
    },
  ),
);

function filled(): KvMachine {
  const machine = new KvMachine();
  machine.installSnapshot(original.createSnapshot());
  return machine;
}

/** Finds the smallest value of a limit that still lets the step run. */
function smallestLimit(
  step: KvStep,
  name: 'work' | 'allowance' | 'spare',
  others: Partial<KvLimits>,
): number {
  let [low, high] = [0, 2 ** 24];
  while (low < high) {
    const middle = (low + high) >> 1;
    const result = apply(filled(), transaction(step), { ...others, [name]: middle });
    if (result.kind === 'results' && result.results[0]?.kind !== 'error') high = middle;
    else low = middle + 1;
  }
  return low;
}

const STEPS: readonly KvStep[] = [
  { op: 'append', key: 'string', value: 'v' },
  { op: 'setrange', key: 'string', offset: 102_399, value: 'v' },
  { op: 'copy', key: 'zset', to: 'string', when: 'always' },
  { op: 'mget', keys: ['string', 'absent'] },
  { op: 'hall', key: 'hash', what: 'both' },
  { op: 'hrandom', key: 'hash', seed: 1, count: -5_000 },
  { op: 'pop', keys: ['absent', 'list'], side: 'left', count: MAX },
  { op: 'linsert', key: 'list', where: 'after', pivot: 'm0799', value: 'v' },
  { op: 'lrem', key: 'list', count: 0, value: 'm0001' },
  { op: 'ltrim', key: 'list', from: 5, to: 104 },
  { op: 'splice', key: 'list', index: 10, remove: 10, values: ['v'] },
  { op: 'lfind', key: 'list', value: 'm2000', rank: -1, count: 1, most: 0 },
  { op: 'spop', key: 'set', seed: 1, count: 2_000 },
  { op: 'sstore', to: 'new', how: 'inter', keys: ['set'] },
  { op: 'scombine', how: 'diff', keys: ['set', 'absent'], limit: 0 },
  { op: 'zremrange', key: 'zset', range: { by: 'rank', from: 0, to: 999 } },
  { op: 'zpop', keys: ['zset'], side: 'max', count: 100 },
  { op: 'zstore', to: 'new', ...union },
  { op: 'zstorerange', to: 'new', ...page },
  { op: 'zrange', ...page },
  { op: 'zcombine', ...union, limit: 1 },
];

describe('a command with limits', () => {
  it('has fixed bytes, needs version 4, and cannot have limits twice', () => {
    const command = {
      op: 'persist',
      key: 'k',
      limits: { work: 1, allowance: 2, spent: 3, spare: 4 },
    } as const;
    const bytes = kvCommands.encode(command);
    expect(Buffer.from(bytes).toString('hex')).toBe(
      '9601020000000000000003000000000000000400000000000000076b',
    );
    expect([kvCommands.decode(bytes), needsVersion(command)]).toEqual([command, 4]);
    expect(() => kvCommands.decode(Uint8Array.of(...bytes.subarray(0, -2), ...bytes))).toThrow(DecodeError);
  });

  it('has fixed costs, because a changed cost would change what replay does', () => {
    const costs = STEPS.map(
      (step) =>
        `${step.op}: work ${smallestLimit(step, 'work', {})}, retained ${smallestLimit(step, 'allowance', { spare: 1e12 })}, peak ${smallestLimit(step, 'allowance', {})}`,
    );
    expect(costs).toMatchInlineSnapshot(`
      [
        "append: work 0, retained 0, peak 10240",
        "setrange: work 200, retained 92159, peak 102399",
        "copy: work 0, retained 475760, peak 475760",
        "mget: work 10, retained 0, peak 10624",
        "hall: work 12000, retained 0, peak 1170000",
        "hrandom: work 40000, retained 0, peak 1960000",
        "pop: work 9000, retained 0, peak 591000",
        "linsert: work 100, retained 0, peak 0",
        "lrem: work 376, retained 0, peak 64",
        "ltrim: work 100, retained 0, peak 19200",
        "splice: work 50, retained 0, peak 5810",
        "lfind: work 127, retained 0, peak 192",
        "spop: work 18000, retained 0, peak 782000",
        "sstore: work 4542, retained 165000, peak 741000",
        "scombine: work 9000, retained 0, peak 591000",
        "zremrange: work 5000, retained 0, peak 64000",
        "zpop: work 1300, retained 0, peak 19800",
        "zstore: work 15100, retained 486000, peak 1062000",
        "zstorerange: work 33100, retained 486000, peak 1062000",
        "zrange: work 24000, retained 0, peak 594000",
        "zcombine: work 30000, retained 0, peak 594000",
      ]
    `);
  });

  it.each(STEPS)('$op gives the same result within its limits, and changes nothing beyond them', (step) => {
    const [limited, plain] = [filled(), filled()];
    const command = transaction(step);
    expect(apply(limited, command, { allowance: 0, work: 0 })).toEqual({
      kind: 'results',
      results: [expect.toBeOneOf([OUT_OF_MEMORY, TOO_MUCH_WORK])],
    });
    expect(limited.memory).toBe(plain.memory);
    expect(apply(limited, command, {})).toEqual(apply(plain, command));
    // The memory charged to the allowance covers the real growth of the state, apart from the new key and the
    // arguments.
    expect(plain.memory - original.memory).toBeLessThanOrEqual(limited.spentBytes + 1_000);
  });

  it('shares its allowance with the commands in flight beside it, also across a checkpoint', () => {
    const machine = filled();
    const limits = { allowance: 25_000, spent: machine.spentBytes };
    expect(apply(machine, copy('a'), limits)).toMatchObject({ value: 1 });
    for (const each of [copyOf(machine), machine]) {
      const results = ['b', 'c', 'b'].map((to) => apply(each, copy(to), limits));
      expect(results).toMatchObject([{ value: 1 }, OUT_OF_MEMORY, { value: 1 }]);
      expect(apply(each, copy('c'), { ...limits, spent: each.spentBytes })).toMatchObject({ value: 1 });
    }
  });

  it('charges each step on the state that the earlier steps left, and refunds a transaction that is undone', () => {
    const chain = transaction(copy('a'), { ...copy('b'), key: 'a' }, { ...copy('c'), key: 'b' });
    const machine = filled();
    const refused = { results: [{ value: 1 }, { value: 1 }, OUT_OF_MEMORY] };
    expect(apply(machine, { ...chain, whole: true }, { allowance: 25_000 })).toMatchObject(refused);
    expect([machine.spentBytes, machine.memory]).toEqual([0, original.memory]);
    expect(apply(machine, chain, { allowance: 25_000 })).toMatchObject(refused);
    expect(machine.spentBytes).toBe(20_480);
  });

  it('pays once for each long string that an append moves into the heap', () => {
    const machine = new KvMachine();
    apply(machine, { op: 'mset', items: ['a', 'b', 'c'].map((key) => [key, 'v'.repeat(1_000_000)]) });
    const appends = transaction(...[...'ababc'].map((key) => ({ op: 'append', key, value: 'v' }) as const));
    const lengths = [1, 1, 2, 2].map((more) => ({ value: 1_000_000 + more }));
    expect(apply(machine, appends, { allowance: 2_500_000, spare: 1_000_000 })).toMatchObject({
      results: [...lengths, OUT_OF_MEMORY],
    });
  });

  it('bounds the work and the answers of all steps together', () => {
    const read = { op: 'lrange', key: 'list', from: 0, to: -1 } as const;
    const answered = [{ kind: 'values' }, { kind: 'values' }];
    expect(apply(filled(), transaction(read, read, read), { work: 15_000 })).toMatchObject({
      results: [...answered, TOO_MUCH_WORK],
    });
    expect(apply(filled(), transaction(read, read, read), { allowance: 1_500_000 })).toMatchObject({
      results: [...answered, OUT_OF_MEMORY],
    });
  });

  it('can delete everything, or all but a few members, without memory', () => {
    const command = transaction(
      { op: 'ltrim', key: 'list', from: 0, to: 9 },
      { op: 'zremrange', key: 'zset', range: all },
      { op: 'pop', keys: ['list'], side: 'left', count: null },
      { op: 'del', keys: ['set', 'hash'] },
    );
    expect(apply(filled(), command, { work: 20, allowance: 0, spare: 2_000 })).toMatchObject({
      results: [{ kind: 'ok' }, { value: 3_000 }, { values: ['list', 'm0000'] }, { value: 2 }],
    });
  });

  it('takes fewer jobs rather than none when memory is short', () => {
    const machine = new KvMachine();
    apply(machine, {
      op: 'put',
      name: 'queue',
      delay: 0,
      payloads: members.slice(0, 10).map((each) => each.repeat(200)),
    });
    const take = { op: 'take', name: 'queue', lease: 1_000, attempts: 1, count: 10 } as const;
    const taken = [0, 7_000].map((spare) => apply(machine, take, { allowance: 0, spare }));
    expect(taken.map((each) => each.kind === 'jobs' && each.jobs.length)).toEqual([1, 3]);
  });
});

it('removing a large range leaves exactly the members outside it', async () => {
  const index = fc.integer({ min: 0, max: members.length - 1 });
  const property = fc.property(index, index, (a, b) => {
    const [from, to] = [Math.min(a, b) >> 2, Math.max(a, b)];
    const machine = filled();
    apply(machine, { op: 'ltrim', key: 'list', from, to: to >> 1 });
    expect(machine.query({ op: 'lrange', key: 'list', from: 0, to: -1 })).toMatchObject({
      values: members.slice(from, (to >> 1) + 1),
    });
    apply(machine, { op: 'zremrange', key: 'zset', range: { by: 'rank', from, to } });
    const byScore = members.map((member, at) => ({ member, score: -at, value: 'v' })).reverse();
    expect(machine.query({ op: 'zrange', ...page })).toEqual({
      kind: 'scored',
      key: null,
      members: [...byScore.slice(0, from), ...byScore.slice(to + 1)],
    });
    expect(copyOf(machine).memory).toBe(machine.memory);
  });
  await fc.assert(property, { numRuns: 12 });
});
