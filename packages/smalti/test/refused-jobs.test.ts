import { expect, it } from 'vitest';
import { testCluster } from '../src/testing.ts';

it.each([
  ['member', 'set', 'UNKNOWN_OUTCOME'],
  ['member', 'get', 'TIMEOUT'],
  ['client', 'get', 'TIMEOUT'],
  ['client', 'publish', 'LINK_LOST'],
] as const)('a job on a %s keeps its only attempt when a %s finds no quorum', async (where, call, code) => {
  const cluster = await testCluster({ nodes: 3 });
  // A message needs no quorum, so it fails only if the client's own node crashes.
  const nodes = [call === 'publish' ? 'n2' : 'n1'];
  const smalti = where === 'member' ? cluster.node('n1') : await cluster.connect({ nodes });
  const [queue, cell] = [smalti.queue('q', { attempts: 1, leaseMs: 120_000 }), smalti.cell('c')];
  const calls = {
    set: () => cell.set(1),
    get: () => cell.get(),
    publish: () => smalti.topic('t').publish(1),
  };
  await queue.put('x');
  const codes: string[] = [];
  let start = (): void => {};
  const started = new Promise<void>((resolve) => {
    start = resolve;
  });
  void queue.work(async () => {
    await started;
    await calls[call]().catch((error) => {
      codes.push(error.code);
      throw error;
    });
  });
  await cluster.advance(1_000);
  for (const id of ['n2', 'n3']) await cluster.crash(id);
  start();
  await cluster.advance(15_000);
  for (const id of ['n2', 'n3']) await cluster.restart(id);
  await cluster.advance(20_000);
  expect([codes[0], (await queue.stats()).totals]).toMatchObject([code, { completed: 1, dead: 0 }]);
  await cluster.close();
});
