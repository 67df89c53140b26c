import { describe, expect, it } from 'vitest';
import type { Transaction } from '../../src/index.ts';
import { collectAll, setUp } from '../support.ts';

const refusal = (text: RegExp) => ({
  code: 'BAD_OPTION',
  outcome: 'not-applied',
  message: expect.stringMatching(text),
});

async function shop() {
  const { collections, log } = setUp();
  const all = {
    names: collections.map<string>('names'),
    owner: collections.once<string>('owner'),
    todo: collections.vec<string>('todo'),
    doing: collections.vec<string>('doing'),
    ranks: collections.priorityQueue<string>('ranks'),
  };
  await all.names.set('ada', 'user 1');
  await all.todo.extend(['first', 'second']);
  await all.ranks.set('ada', 1, 'gold');
  return { ...all, collections, log };
}

type Work = (tx: Transaction, at: Awaited<ReturnType<typeof shop>>) => unknown;

describe('a conditional write in a transaction', () => {
  it.each<[string, Work]>([
    ['without a read', (tx, { names }) => tx.on(names).set('bob', 'x', { if: 'absent' })],
    ['if it needs the entry', (tx, { names }) => tx.on(names).set('ada', 'x', { if: 'present' })],
    ['of a once', (tx, { owner }) => tx.on(owner).set('ada')],
    [
      'if the read shows that it would be skipped',
      async (tx, { names }) => {
        await tx.on(names).get('ada');
        tx.on(names).set('ada', 'x', { if: 'absent' });
      },
    ],
    [
      'if only some of its entries were read',
      async (tx, { names }) => {
        await tx.on(names).get('bob');
        tx.on(names).extend(Object.entries({ bob: 'x', eve: 'x' }), { if: 'absent' });
      },
    ],
    [
      'if the transaction has written the entry since the read',
      async (tx, { names }) => {
        await tx.on(names).get('bob');
        for (const id of ['x', 'y']) tx.on(names).set('bob', id, { if: 'absent' });
      },
    ],
    [
      'if the transaction has cleared the map since the read',
      async (tx, { names }) => {
        await tx.on(names).get('ada');
        tx.on(names).clear();
        tx.on(names).set('ada', 'x', { if: 'present' });
      },
    ],
  ])('is refused %s', async (_, work) => {
    const at = await shop();
    const entries = at.log.length;
    const done = at.collections.transaction(async (tx) => {
      await work(tx, at);
      tx.on(at.doing).push('other write');
    });
    await expect(done).rejects.toMatchObject(refusal(/could be skipped.*tx\.on\((map|once)\)\.get/));
    expect(at.log).toHaveLength(entries);
  });

  it('gives a name to only one of two callers that read first', async () => {
    const { collections, names, owner, doing } = await shop();
    const signUp = (id: string) =>
      collections.transaction(async (tx) => {
        if ((await tx.on(names).has('bob')) || (await tx.on(owner).get()) !== undefined) return;
        tx.on(names).set('bob', id, { if: 'absent' });
        tx.on(owner).set(id);
        tx.on(doing).push(id);
      });
    const results = await Promise.all([signUp('user 2'), signUp('user 3')]);
    expect(results.map(({ applied }) => applied)).toEqual([true, false]);
    expect([await names.get('bob'), await owner.get(), await collectAll(doing)]).toEqual([
      'user 2',
      'user 2',
      ['user 2'],
    ]);
  });

  it('runs beside writes of other entries, and so does a counter with a TTL', async () => {
    const { collections, names } = await shop();
    const hits = collections.map<number>('hits');
    await collections.transaction(async (tx) => {
      await Promise.all([tx.on(names).get('ada'), tx.on(names).get('bob')]);
      tx.on(names).set('eve', 'user 3', { if: undefined as never });
      tx.on(names).delete('zoe');
      tx.on(names).set('bob', 'user 2', { if: 'absent' });
      tx.on(names).set('ada', 'user 4', { if: 'present' });
      tx.on(hits).increment('ada', 1, { ttlMs: 1_000 });
    });
    expect(Object.fromEntries(await collectAll(names))).toEqual({
      ada: 'user 4',
      bob: 'user 2',
      eve: 'user 3',
    });
    expect(await hits.get('ada')).toBe(1);
  });
});

describe('a removal in a transaction', () => {
  const removals: [string, Work][] = [
    ['pop', (tx, { todo }) => tx.on(todo).pop()],
    ['popFront', (tx, { todo }) => tx.on(todo).popFront()],
    ['remove', (tx, { todo }) => tx.on(todo).remove(0)],
    ['popMin', (tx, { ranks }) => tx.on(ranks).popMin()],
    ['popMax', (tx, { ranks }) => tx.on(ranks).popMax()],
  ];

  it.each(removals)('with %s is refused without a read, or if its result is used', async (name, remove) => {
    const at = await shop();
    const entries = at.log.length;
    const expected = refusal(new RegExp(`^${name} of .* cannot return its item`));
    const blind = at.collections.transaction(async (tx) => {
      await tx.on(at.doing).size();
      remove(tx, at);
    });
    await expect(blind).rejects.toMatchObject(expected);
    const used = at.collections.transaction(async (tx) => {
      await Promise.all([tx.on(at.todo).size(), tx.on(at.ranks).size()]);
      const taken = (await remove(tx, at)) as { readonly value?: string } | undefined;
      if (taken?.value !== undefined) tx.on(at.doing).push(taken.value);
    });
    await expect(used).rejects.toMatchObject(expected);
    expect(at.log).toHaveLength(entries);
  });

  it('moves each item once if the callers read it first', async () => {
    const { collections, todo, doing } = await shop();
    const move = () =>
      collections.transaction(async (tx) => {
        const item = await tx.on(todo).get(0);
        if (item === undefined) return;
        await tx.on(todo).popFront();
        tx.on(doing).push(item);
      });
    await Promise.all([move(), move(), move()]);
    expect([await collectAll(todo), await collectAll(doing)]).toEqual([[], ['first', 'second']]);
  });

  it('caps a list, and takes the best entry of a priority queue', async () => {
    const { collections, todo, ranks } = await shop();
    await collections.transaction(async (tx) => {
      const [size, best] = await Promise.all([tx.on(todo).size(), tx.on(ranks).max()]);
      if (size >= 2) tx.on(todo).popFront();
      tx.on(ranks).popMax();
      tx.on(todo).push(best?.value ?? '');
    });
    expect([await collectAll(todo), await ranks.size()]).toEqual([['second', 'gold'], 0]);
  });
});
