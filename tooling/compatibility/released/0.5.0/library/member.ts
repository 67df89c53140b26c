/**
 * A program that uses what 0.5.0 added to the library, as a member or as a client. It runs on the last release and on today's code.
 * Its parent process calls the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { type Collections, openSmalti, type SmaltiOptions } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { checkDocuments, storeDocuments } from './paged.ts';
import { check, type Stored, store } from './stored.ts';

let smalti: Collections;

const api = {
  /** Starts a sole member. */
  async open(options: Partial<Omit<SmaltiOptions, 'machine'>>) {
    smalti = await openSmalti(options);
    await smalti.cell('opened').set(true);
  },
  async connect(addresses: readonly string[]) {
    smalti = await connectSmalti(addresses);
  },

  store: (prefix: string) => store(smalti, prefix),
  check: (stored: Stored) => check(smalti, stored),
  storeDocuments,
  checkDocuments,

  /** Pauses a node of a test cluster, whose watch must then get the write that it has missed. */
  async simulate() {
    const { testCluster } = await import('smalti/testing');
    const cluster = await testCluster({ nodes: 3, seed: 1 });
    const changes = cluster.node('n1').map<number>('stock').watch();
    await changes.ready;
    await cluster.pause('n1');
    await cluster.advance(10_000);
    await cluster.node('n2').map<number>('stock').set('tiles', 7);
    await cluster.resume('n1');
    assert.partialDeepStrictEqual((await changes.next()).value, { type: 'set', key: 'tiles', value: 7 });
    await changes.return?.();
    await cluster.close();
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
