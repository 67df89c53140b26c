import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { needs } from '@smalti/config/requirements';
import {
  Cluster,
  type ClusterNode,
  fill,
  Namespaces,
  PROGRAM,
  until,
} from '@smalti/integration-tests/processes';
import { connectSmalti } from 'smalti/client';
import { expect, it } from 'vitest';
import { findRelease, releasedProgram } from '../../src/released.ts';

const WRITERS = 4;

/** Writes a value through every node, and returns whether the packets on the peer ports show it. */
async function captureShows(cluster: Cluster, value: string): Promise<boolean> {
  const filter = cluster.nodes.map(({ location }) => `tcp port ${location.ports.listen}`).join(' or ');
  const captures = await Promise.all(
    cluster.nodes.map(async ({ location }) => {
      const command = ['tcpdump', '-i', 'eth0', '--immediate-mode', '-U', '-w', '-', filter];
      const child = spawn('ip', ['netns', 'exec', location.namespace as string, ...command]);
      const packets: Buffer[] = [];
      child.stdout.on('data', (bytes) => packets.push(bytes));
      // Its first message says that it is listening.
      await once(child.stderr, 'data');
      return { child, packets };
    }),
  );
  const text = value.repeat(100);
  for (const node of cluster.nodes) await fill(node, 10, text);
  const captured = () => Buffer.concat(captures.flatMap(({ packets }) => packets));
  // Each value reaches two followers, and both ends of a link capture it.
  await until('the values have been captured', async () => captured().length > 4 * 30 * text.length);
  for (const { child } of captures) child.kill();
  return captured().includes(value);
}

it('three hosts upgrade from 0.8.0 without a failed call: two, back again, and then all', {
  ...needs('namespaces', 'tcpdump'),
  timeout: 300_000,
}, async () => {
  using namespaces = new Namespaces(3);
  await using cluster = await Cluster.plan({ namespaces, checkpoints: { everyEntries: 200 } });
  const released = releasedProgram(findRelease('0.8.0'), cluster.directory);
  for (const node of cluster.nodes) node.program = released;
  cluster.launch();
  await cluster.ready();
  expect(await captureShows(cluster, 'before the upgrade')).toBe(true);

  await using client = await connectSmalti(cluster.nodes.map(({ http }) => `ws://${http}`));
  const counters = client.map<number>('counters');
  const failures: unknown[] = [];
  let [acknowledged, isWriting] = [0, true];
  const writers = Array.from({ length: WRITERS }, async () => {
    while (isWriting)
      await counters.increment('calls').then(
        () => acknowledged++,
        (error) => failures.push(error),
      );
  });
  const restart = async (nodes: readonly ClusterNode[], program: string) => {
    for (const node of nodes) {
      expect(await node.stop()).toEqual({ code: 0, signal: null });
      node.program = program;
      node.launch();
      await cluster.ready();
      const goal = acknowledged + 300;
      await until('the writes continue', async () => acknowledged > goal || failures.length > 0);
    }
  };
  const activations = async (nodes: readonly ClusterNode[]) =>
    (await Promise.all(nodes.map((node) => node.status('?digest=none')))).map(
      (each) => each.activation.inForce,
    );
  const two = cluster.nodes.slice(0, 2);
  try {
    await restart(two, PROGRAM);
    expect(await activations(two)).toEqual([0, 0]);
    await restart(two, released);
    await restart(cluster.nodes, PROGRAM);
    await until('the activation', async () => (await activations(cluster.nodes)).join() === '6,6,6');
  } finally {
    isWriting = false;
    await Promise.all(writers);
  }
  expect(failures).toEqual([]);
  expect(await counters.get('calls')).toBe(acknowledged);
  await cluster.converge();
  expect(await captureShows(cluster, 'after the upgrade')).toBe(false);

  // More than 200 entries follow the activation, so a checkpoint has it.
  const [node] = cluster.nodes as [ClusterNode];
  const { committed } = await node.status();
  await until('a checkpoint has the activation', async () => {
    await counters.increment('calls');
    return (await node.status('?digest=none')).checkpoints?.kept.some(
      (each) => each.agreed && each.marker > committed,
    );
  });
  await node.stop();
  node.program = released;
  node.launch();
  expect((await node.ended).code).not.toBe(0);
  expect(node.output).toContain('(activation 6: upgrade Smalti)');
  node.program = PROGRAM;
  node.launch();
  await cluster.ready();
  await cluster.converge();
});
