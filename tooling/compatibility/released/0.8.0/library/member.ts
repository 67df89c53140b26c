/**
 * A program that uses what 0.8.0 added to the library, and what it was the last release to accept. It runs on that release and on today's
 * code. Its parent process calls the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { type Collections, openSmalti, type SmaltiOptions } from 'smalti';
import { cardsApi } from './cards.ts';
import { cartsApi } from './carts.ts';
import { checkValues, type StoredValues, storeValues } from './lossy-values.ts';
import { service, serviceApi } from './service.ts';

let smalti: Collections;
let takeCheckpoint: () => Promise<unknown>;

const api = {
  /** Starts a sole member with the keyspace. */
  async openKeyspace(options: Partial<Omit<SmaltiOptions, 'machine'>>) {
    const member = await openSmalti(options);
    await member.cell('opened').set(true);
    [smalti, takeCheckpoint] = [member, () => member.group.checkpoints.take()];
  },
  checkpointKeyspace: async () => void (await takeCheckpoint()),
  storeValues: (prefix: string, http: string) => storeValues(smalti, prefix, http),
  checkValues: (stored: StoredValues) => checkValues(smalti, stored),

  ...serviceApi,
  ...cardsApi,
  ...cartsApi,

  /** Reads an index of the service without a cluster. */
  async simulate() {
    const { testService } = await import('smalti/testing');
    const tested = testService(service);
    await tested.commands.fill('a');
    assert.equal(await tested.queries.find('a slug 2'), 'a/2');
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
