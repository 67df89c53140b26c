/**
 * A program that uses what 0.4.0 added to the library, as a member or as a client. It runs on the last release and on today's code.
 * Its parent process calls the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { type Collections, openSmalti, type SmaltiOptions } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { check, resume, type Stored, store } from './stored.ts';

let smalti: Collections & { close(): Promise<void> };

const api = {
  /** Starts a sole member, and resolves when the newest machine version is active. */
  async open(options: Partial<Omit<SmaltiOptions, 'machine'>>) {
    const member = await openSmalti(options);
    await member.cell('opened').set(true);
    const { inForce, newest } = member.group.status().machineVersion;
    assert.equal(inForce, newest);
    smalti = member;
  },
  async connect(addresses: readonly string[]) {
    const client = await connectSmalti(addresses);
    assert.equal(client.connection.state, 'connected');
    smalti = client;
  },
  close: () => smalti.close(),

  store: (prefix: string) => store(smalti, prefix),
  check: (stored: Stored) => check(smalti, stored),
  resume: (stored: Stored) => resume(smalti, stored),

  /** Runs a client of a test cluster through a cut link and a month of virtual time, and then a worker under random faults. */
  async simulate() {
    const { explore, testCluster } = await import('smalti/testing');
    const cluster = await testCluster({ nodes: 3, seed: 1, now: new Date('2031-01-15') });
    const reports = (await cluster.connect({ id: 'c1' })).queue<string>('reports');
    cluster.cut('c1', await cluster.leader());
    await reports.schedules.set('monthly', '0 0 1 * *', 'sales');
    cluster.heal();
    await cluster.advance(31 * 86_400_000);
    assert.deepEqual((await reports.take())?.schedule, { id: 'monthly', scheduledAt: new Date('2031-02-01') });
    await cluster.close();

    await explore({ seeds: 1 }, async ({ cluster, onEachNode, injectFaults }) => {
      const paid = new Set<string>();
      await cluster.node('n1').queue('payments').putAll(['ada', 'bob']);
      onEachNode((node) => node.queue<string>('payments').work(({ value }) => void paid.add(value)));
      await injectFaults();
      await cluster.advance(60_000);
      assert.deepEqual([...paid].sort(), ['ada', 'bob']);
    });
  },
};

export type Api = typeof api;

process.on('message', async ({ id, name, args }: { id: number; name: keyof Api; args: never[] }) => {
  try {
    process.send?.({ id, result: await Reflect.apply(api[name], undefined, args) });
  } catch (error) {
    process.send?.({ id, error: error instanceof Error ? error.stack : String(error) });
  }
});
process.on('disconnect', () => process.exit());
