import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { needs } from '@smalti/config/requirements';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { Cluster, type ClusterNode, Namespaces, PROGRAM, until } from '@smalti/integration-tests/processes';
import * as today from 'smalti/client';
import { expect, it } from 'vitest';
import { WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import { LAST_ACTIVATION, LAST_RELEASE, releasedPackage, releasedProgram } from '../../src/released.ts';

const WRITERS_PER_CLIENT = 2;
/** Each client makes this many further writes after each restart. */
const WRITES_PER_STEP = 150;

it(`three hosts upgrade from ${LAST_RELEASE.version} without a failed call of either release's client: two, back again, and then all`, {
  ...needs('namespaces'),
}, async () => {
  using namespaces = new Namespaces(3);
  await using cluster = await Cluster.plan({ namespaces, checkpoints: { everyEntries: 200 } });
  const released = releasedProgram(LAST_RELEASE, cluster.directory);
  for (const node of cluster.nodes) node.program = released;
  cluster.launch();
  await cluster.ready(WAIT_TIMEOUT_MS);

  const oldModule = join(releasedPackage(LAST_RELEASE, cluster.directory), 'dist', 'client.js');
  const old: typeof today = await import(pathToFileURL(oldModule).href);
  const addresses = cluster.nodes.map(({ http }) => `ws://${http}`);
  await using oldClient = await old.connectSmalti(addresses);
  await using newClient = await today.connectSmalti(addresses);
  const loads = Object.entries({ oldClient, newClient }).map(([name, client]) => ({
    name,
    counters: client.map<number>('counters'),
    acknowledged: 0,
  }));
  const failures: unknown[] = [];
  let isWriting = true;
  const writers = loads.flatMap((load) =>
    Array.from({ length: WRITERS_PER_CLIENT }, async () => {
      while (isWriting)
        await load.counters.increment(load.name).then(
          () => load.acknowledged++,
          (error) => failures.push(error),
        );
    }),
  );
  const untilMoreWrites = async () => {
    for (const load of loads) {
      const goal = load.acknowledged + WRITES_PER_STEP;
      await until(
        'the writes continue',
        () => load.acknowledged > goal || failures.length > 0,
        WAIT_TIMEOUT_MS,
      );
    }
  };
  const restart = async (nodes: readonly ClusterNode[], program: string) => {
    for (const node of nodes) {
      expect(await node.stop()).toEqual({ code: 0, signal: null });
      node.program = program;
      node.launch();
      await cluster.ready(WAIT_TIMEOUT_MS);
      await untilMoreWrites();
    }
  };
  const activations = () =>
    Promise.all(cluster.nodes.map(async (node) => (await node.status('?digest=none')).activation.inForce));
  const two = cluster.nodes.slice(0, 2);
  try {
    await restart(two, PROGRAM);
    expect(await activations()).toEqual(Array(3).fill(LAST_ACTIVATION));
    await restart(two, released);
    await restart(cluster.nodes, PROGRAM);
    await expect.poll(activations, { timeout: WAIT_TIMEOUT_MS }).toEqual(Array(3).fill(NEWEST_ACTIVATION));
    await untilMoreWrites();
  } finally {
    isWriting = false;
    await Promise.all(writers);
  }
  expect(failures).toEqual([]);
  for (const { name, counters, acknowledged } of loads) expect(await counters.get(name)).toBe(acknowledged);
  await cluster.converge();

  const [node] = cluster.nodes as [ClusterNode];
  const { committed } = await node.status();
  await until('a checkpoint has the activation', async () => {
    await Promise.all(Array.from({ length: 20 }, () => newClient.map<number>('counters').increment('later')));
    return (await node.status('?digest=none')).checkpoints?.kept.some(
      (each) => each.agreed && each.marker > committed,
    );
  });
  await node.stop();
  node.program = released;
  node.launch();
  expect((await node.ended).code).not.toBe(0);
  expect(node.output).toContain(`(activation ${NEWEST_ACTIVATION}: upgrade Smalti)`);
  node.program = PROGRAM;
  node.launch();
  await cluster.ready(WAIT_TIMEOUT_MS);
  await cluster.converge();
});
