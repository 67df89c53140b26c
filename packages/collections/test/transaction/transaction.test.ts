import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Collections } from '../../src/index.ts';
import { isUnsupported, isWrite } from '../../src/transaction/in-transaction.ts';
import { backend } from '../backend.ts';
import { setUp } from '../support.ts';

/** Returns a schema whose validation takes `turns` microtask turns. */
function slowSchema(turns: number) {
  const validate = async (value: unknown) => {
    for (let i = 0; i < turns; i++) await undefined;
    return { value: value as number };
  };
  return { schema: { '~standard': { version: 1, vendor: 'test', validate } } } as const;
}

describe('a transaction', () => {
  it('writes to several collections at once, visibly to Redis clients', async () => {
    const { collections, machine, log } = setUp();
    const [users, orders, tags] = [
      collections.map('users'),
      collections.vec('orders'),
      collections.set('tags'),
    ];
    const places = collections.priorityQueue('places');
    const done = await collections.transaction((tx) => {
      tx.on(users).set('ada', { name: 'Ada' });
      tx.on(orders).extend([1, 2]);
      tx.on(orders).pushFront(0);
      tx.on(tags).add(['new']);
      tx.on(places).set('ada', 3, null);
      tx.on(collections.cell('last')).set('ada');
      tx.on(collections.cell('first')).set('ada');
      tx.on(orders).extend([]);
    });
    expect([done, log.length]).toEqual([{ at: 1, applied: true }, 1]);
    const values = (...all: readonly string[]) => ({ kind: 'values', values: all });
    expect(machine.query({ op: 'hall', key: 'users', what: 'both' })).toEqual(
      values('ada', '{"name":"Ada"}'),
    );
    expect(machine.query({ op: 'lrange', key: 'orders', from: 0, to: -1 })).toEqual(values('0', '1', '2'));
    expect(machine.query({ op: 'shas', key: 'tags', members: ['new'] })).toEqual(values('new'));
    expect(machine.query({ op: 'mget', keys: ['last', 'first'] })).toEqual(values('"ada"', '"ada"'));
    expect(await places.min()).toMatchObject({ key: 'ada', priority: 3 });
  });

  it('keeps its writes in call order, however long their values take', async () => {
    const { collections } = setUp();
    const slow = collections.map<number>('m', slowSchema(9));
    const quick = collections.map<number>('m');
    await quick.mirror();
    await collections.transaction((tx) => {
      tx.on(slow).extend([
        ['a', 1],
        ['b', 1],
      ]);
      tx.on(quick).delete('a');
      tx.on(slow).set('b', 2);
      tx.on(quick).set('c', 3);
      tx.on(quick).set('b', 4);
    });
    expect([quick.peek('a'), quick.peek('b'), quick.peek('c')]).toEqual([undefined, 4, 3]);
  });

  it('loses no concurrent write, and neither creates nor loses money', async () => {
    const account = fc.nat({ max: 3 });
    const transfer = fc.record({
      from: account,
      to: account,
      amount: fc.nat({ max: 60 }),
      turns: fc.nat({ max: 9 }),
    });
    let tries = 0;
    let written = 0;
    await fc.assert(
      fc.property(fc.array(transfer, { minLength: 2, maxLength: 12 }), async (transfers) => {
        const { collections } = setUp();
        const accounts = collections.map<number>('accounts');
        const book = collections.vec<number>('book');
        await accounts.extend([0, 1, 2, 3].map((name) => [String(name), 100]));
        const one = async ({ from, to, amount, turns }: (typeof transfers)[number]): Promise<number> => {
          const { applied } = await collections.transaction(async (tx) => {
            tries++;
            const left = (await tx.on(accounts).get(String(from))) ?? 0;
            for (let i = 0; i < turns; i++) await undefined;
            if (from === to || left < amount) return;
            // A client cannot peek inside a transaction.
            const has = (await tx.on(accounts)[backend.isClient ? 'get' : 'peek'](String(to))) ?? 0;
            tx.on(accounts).extend([
              [String(from), left - amount],
              [String(to), has + amount],
            ]);
            tx.on(book).push(amount);
          });
          if (applied) written++;
          return applied ? amount : -1;
        };
        const moved = (await Promise.all(transfers.map(one))).filter((amount) => amount >= 0);
        const left: number[] = [];
        for await (const [, value] of accounts) left.push(value);
        expect(left.reduce((sum, value) => sum + value, 0)).toBe(400);
        expect(Math.min(...left)).toBeGreaterThanOrEqual(0);
        const booked: number[] = [];
        for await (const value of book) booked.push(value);
        expect(booked.sort()).toEqual(moved.sort());
      }),
      { seed: 9, numRuns: 25 },
    );
    // Many transactions had to retry.
    expect(tries).toBeGreaterThan(written + 50);
  });

  it('is retried if a value that it read has changed, and not after other changes', async () => {
    const { collections, log } = setUp();
    const [map, set, vec] = [
      collections.map<number>('m'),
      collections.set('s'),
      collections.vec<number>('v'),
    ];
    const queue = collections.priorityQueue<number>('q');
    await map.extend([
      ['a', 1],
      ['b', 1],
    ]);
    await set.add(['a', 'b']);
    await queue.set('a', 1, 1);
    await vec.push(1);
    type Read = (tx: Parameters<Parameters<Collections['transaction']>[0]>[0]) => Promise<unknown>;
    const triesOf = async (read: Read, between: () => Promise<unknown>): Promise<number> => {
      let tries = 0;
      await collections.transaction(async (tx) => {
        await read(tx);
        if (tries++ === 0) await between();
        tx.on(collections.cell('c')).set(tries);
      });
      return tries;
    };
    expect(
      await triesOf(
        (tx) => tx.on(map).get('a'),
        () => map.set('b', 2),
      ),
    ).toBe(1);
    expect(
      await triesOf(
        (tx) => tx.on(map).get('a'),
        () => map.set('a', 2),
      ),
    ).toBe(2);
    expect(
      await triesOf(
        (tx) => tx.on(map).has('none'),
        () => map.set('none', 2),
      ),
    ).toBe(2);
    expect(
      await triesOf(
        (tx) => tx.on(map).size(),
        () => map.delete('b'),
      ),
    ).toBe(2);
    expect(
      await triesOf(
        (tx) => tx.on(set).has('a'),
        () => set.add('c'),
      ),
    ).toBe(1);
    expect(
      await triesOf(
        (tx) => tx.on(set).has('a'),
        () => set.delete('a'),
      ),
    ).toBe(2);
    expect(
      await triesOf(
        (tx) => tx.on(queue).get('a'),
        () => queue.set('b', 1, 1),
      ),
    ).toBe(1);
    expect(
      await triesOf(
        (tx) => tx.on(queue).get('a'),
        () => queue.updatePriority('a', 2),
      ),
    ).toBe(2);
    expect(
      await triesOf(
        (tx) => tx.on(vec).get(0),
        () => vec.push(2),
      ),
    ).toBe(2);
    const first: Read = async (tx) => {
      for await (const value of tx.on(vec)) return value;
      return undefined;
    };
    expect(await triesOf(first, () => vec.popFront())).toBe(2);
    // There was no other writer, so the log contains only the transaction.
    const before = log.length;
    expect(
      await triesOf(
        (tx) => tx.on(vec).get(0),
        async () => {},
      ),
    ).toBe(1);
    expect(log.length).toBe(before + 1);
  });

  it('is applied only if its conditions hold', async () => {
    const { collections } = setUp();
    const map = collections.map<number>('m');
    await map.set('a', 1);
    const seen = await map.see('a');
    const whole = await map.unchanged();
    const write = (condition: typeof whole) => {
      return collections.transaction((tx) => tx.on(map).set('b', 1), { if: [condition] });
    };
    expect(await write(seen.unchanged)).toMatchObject({ applied: true });
    expect(await write(whole)).toMatchObject({ applied: false });
    await map.set('a', 2);
    expect(await write(seen.unchanged)).toMatchObject({ applied: false });
    const held = await collections.lock('l').acquire();
    expect(await write(held.held)).toMatchObject({ applied: true });
    await held.release();
    expect(await write(held.held)).toMatchObject({ applied: false });
  });

  it('writes nothing if it has no writes, and returns the position that it read', async () => {
    const { collections, log } = setUp();
    const map = collections.map('m');
    await map.set('a', 1);
    expect(await collections.transaction(async (tx) => void (await tx.on(map).get('a')))).toEqual({
      at: 1,
      applied: false,
    });
    expect(log).toHaveLength(1);
  });

  it('writes nothing if a step fails, and names the step', async () => {
    const { collections, machine, log } = setUp();
    const [map, vec] = [collections.map('m'), collections.vec('v')];
    await collections.cell('v').set('a text');
    const failed = collections.transaction((tx) => {
      tx.on(map).set('a', 1);
      tx.on(vec).push(1);
      tx.on(map).set('b', 1);
    });
    await expect(failed).rejects.toMatchObject({
      code: 'REJECTED',
      outcome: 'not-applied',
      message: 'nothing was written: push of vec v: the name is in use by another type of collection',
      details: { reason: 'wrong-type' },
    });
    expect(machine.query({ op: 'exists', keys: ['m'] })).toEqual({ kind: 'integer', value: 0 });
    const sent = log.length;
    await expect(collections.transaction((tx) => tx.on(map).set('a', undefined))).rejects.toMatchObject({
      code: 'ENCODING',
    });
    const thrown = collections.transaction((tx) => {
      tx.on(map).set('a', 1);
      throw new Error('not this way');
    });
    await expect(thrown).rejects.toThrow('not this way');
    expect(log).toHaveLength(sent);
  });

  it('is retried if its callback threw after inconsistent reads', async () => {
    const { collections } = setUp();
    const map = collections.map<number>('m');
    await map.extend([
      ['a', 1],
      ['b', -1],
    ]);
    let tries = 0;
    const { applied } = await collections.transaction(async (tx) => {
      const a = (await tx.on(map).get('a')) ?? 0;
      if (tries++ === 0)
        await map.extend([
          ['a', 5],
          ['b', -5],
        ]);
      const b = (await tx.on(map).get('b')) ?? 0;
      if (a + b !== 0) throw new Error('a and b are always as far from 0');
      tx.on(map).clear();
    });
    expect([applied, tries]).toEqual([true, 2]);
  });

  it('knows for each method of a collection whether it reads, writes or cannot take part', () => {
    const { collections } = setUp();
    const all = [
      collections.cell('a'),
      collections.once('b'),
      collections.map('c'),
      collections.set('d'),
      collections.vec('e'),
      collections.priorityQueue('f'),
      collections.queue('g'),
    ];
    const methods = all.flatMap((each) => Object.getOwnPropertyNames(Object.getPrototypeOf(each)));
    const others = methods.filter((name) => name !== 'constructor' && !isWrite(name) && !isUnsupported(name));
    expect([...new Set(others)].sort(), 'add a method to WRITES or UNFIT, or here if it only reads').toEqual(
      'entries get has indexOf isSubsetOf max min peek see size unchanged values'.split(' '),
    );
  });

  it('reports calls that cannot be part of it', async () => {
    const { collections, log } = setUp();
    const [map, once] = [collections.map<number>('m'), collections.once<number>('o')];
    const other = setUp().collections.map('m');
    const wrong: readonly (readonly [Parameters<Collections['transaction']>[0], string])[] = [
      [
        (tx) => (tx.on(map) as never as typeof map).compareExchange('a', 1, 2),
        'compareExchange of map m is not supported in a transaction: read the current value',
      ],
      [
        (tx) => (tx.on(once) as never as typeof once).wait(),
        'wait of once o is not supported in a transaction',
      ],
      [
        async (tx) => {
          for await (const _ of (tx.on(map) as never as typeof map).watch()) return;
        },
        'watch of map m is not supported in a transaction',
      ],
      [
        (tx) => tx.on(collections.queue('q')).size(),
        'size of queue q is not supported in a transaction: use it before or after',
      ],
      [
        (tx) => Reflect.get(tx.on(collections.queue('q')), 'dead'),
        'dead of queue q is not supported in a transaction',
      ],
      [
        (tx) => Reflect.get(tx.on(collections.queue('q')), 'schedules'),
        'schedules of queue q is not supported in a transaction',
      ],
      [
        async (tx) => {
          tx.on(map).set('a', 1);
          await tx.on(map).get('a');
        },
        'get of map m comes after a write',
      ],
      [(tx) => void tx.on(map).get('a'), 'get of map m was called after its transaction ended'],
      [(tx) => tx.on(other).set('a', 1), 'in the same group'],
      [(tx) => tx.on({}), 'tx.on needs a collection'],
    ];
    for (const [work, message] of wrong) {
      await expect(collections.transaction(work)).rejects.toMatchObject({
        code: 'BAD_OPTION',
        message: expect.stringContaining(message),
      });
    }
    let late = (): void => {};
    await collections.transaction((tx) => {
      late = () => tx.on(map).set('a', 1);
    });
    expect(late).toThrow('set of map m was called after its transaction ended');
    expect(log).toEqual([]);
  });
});
