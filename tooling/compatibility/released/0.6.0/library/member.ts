/**
 * A program that uses what 0.6.0 added to the library, as a member or as a client. It runs on the last release and on today's code.
 * Its parent process calls the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { type Collections, openSmalti, type SmaltiOptions } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { service, serviceApi } from './service.ts';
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
  ...serviceApi,

  /** Runs a task of the service without a cluster. */
  async simulate() {
    const { testService } = await import('smalti/testing');
    const tested = testService(service);
    await tested.commands.write('a', { caller: 'ada' });
    await tested.commands.plan(['a', 1_000, 'remove']);
    assert.equal((await tested.queries.read('a'))?.author, 'ada');
    await tested.advance(1_000);
    assert.equal(await tested.queries.read('a'), undefined);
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
