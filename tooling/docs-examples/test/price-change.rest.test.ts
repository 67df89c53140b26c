import { defineService, mapOf } from 'smalti';
import { testCluster } from 'smalti/testing';
import { expect, it } from 'vitest';
import { added, removed, switched } from '../src/service/price-change.ts';

/** This code keeps the fields that it does not know, so it leaves an outdated `cents`. */
const old = defineService({
  name: 'example.com/prices',
  state: { items: mapOf<{ euros: number }>().index('byEuros', ['euros']) },
  commands: {
    setPrice: ({ items }, { key, cents }: { key: string; cents: number }) =>
      items.set(key, { ...items.get(key), euros: cents / 100 }),
  },
  queries: {
    cheapest: ({ items }) =>
      items.by.byEuros
        .where()
        .list({ limit: 3 })
        .map(([key]) => key),
  },
});

it('each step of the change can be rolled back, and every node always answers correctly', async () => {
  await using cluster = await testCluster({ machine: old });
  const prices = new Map<string, number>();
  const setPrice = (key: string, cents: number) => {
    prices.set(key, cents);
    return cluster.node('n1').commands.setPrice({ key, cents });
  };
  const check = async () => {
    const cheapest = [...prices].sort(([, a], [, b]) => a - b).map(([key]) => key);
    for (const id of cluster.ids)
      expect(await cluster.node(id).queries.cheapest()).toEqual(cheapest.slice(0, 3));
  };
  let edits = 0;
  const deploy = async (...releases: unknown[]) => {
    for (const machine of releases as (typeof old)[])
      for (const id of cluster.ids) {
        await cluster.restart(id, { machine });
        await setPrice(`item ${(++edits * 37) % 250}`, 999 - edits);
        await check();
      }
  };
  const fill = async () => {
    await (await cluster.restart('n1', { machine: added })).commands.fill('');
    await cluster.advance(1_000);
    expect(await cluster.node('n1').scheduled.list()).toEqual([]);
  };

  await Promise.all(Array.from({ length: 250 }, (_, i) => setPrice(`item ${i}`, 1_000 + i)));
  await deploy(added);
  await fill();
  await deploy(old, added);
  await fill();
  await deploy(switched, added, switched, removed, switched, removed);
});

it('no step loses a field that it does not change, or the price of a row without euros', async () => {
  const editor = defineService({
    name: 'example.com/prices',
    state: { items: mapOf<object>() },
    commands: { put: ({ items }, [key, row]: [string, object]) => items.set(key, row) },
    queries: { all: ({ items }) => Object.fromEntries(items.scan()) },
  });
  await using cluster = await testCluster({ machine: editor, nodes: 1 });
  for (const key of ['filled', 'added', 'removed'])
    await cluster.node('n1').commands.put([key, { euros: 1, title: key }]);
  await cluster.node('n1').commands.put(['converted', { cents: 500 }]);

  const { commands } = await cluster.restart('n1', { machine: added });
  await commands.fill('');
  await commands.setPrice({ key: 'added', cents: 200 });
  await (await cluster.restart('n1', { machine: removed })).commands.setPrice({ key: 'removed', cents: 300 });

  expect(await (await cluster.restart('n1', { machine: editor })).queries.all()).toEqual({
    filled: { euros: 1, cents: 100, title: 'filled' },
    added: { euros: 2, cents: 200, title: 'added' },
    removed: { cents: 300, title: 'removed' },
    converted: { cents: 500 },
  });
});
