/**
 * A program that uses what 0.9.0 added to the library, as a member or as a client. It runs on the last release and on today's code.
 * Its parent process calls the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { type Collections, openSmalti, type SmaltiOptions } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { SECRETS } from '../../0.6.0/library/service.ts';
import { ledgerApi } from './ledger.ts';
import { service, serviceApi } from './service.ts';
import { check, checkNames, putNames, type Stored, store } from './stored.ts';
import { tour } from './tour/index.ts';

let smalti: Collections;

const api = {
  /** Starts a sole member with the keyspace, which has the secrets of `SECRETS`. */
  async openKeyspace(options: Partial<Omit<SmaltiOptions, 'machine'>>) {
    smalti = await openSmalti({ ...SECRETS, checkpoints: { keepBytes: 0 }, ...options });
    await smalti.cell('opened').set(true);
  },
  async connect(addresses: readonly string[]) {
    smalti = await connectSmalti(addresses, { password: SECRETS.password });
  },
  tour: (prefix: string) => tour(smalti, prefix),
  store: (prefix: string, http: string) => store(smalti, prefix, http),
  check: (stored: Stored, http: string) => check(smalti, stored, http),
  putNames,
  checkNames: (prefix: string) => checkNames(smalti, prefix),

  ...serviceApi,
  ...ledgerApi,

  /** Uses `giveBack` and `id` without a cluster. */
  async simulate() {
    const { testService } = await import('smalti/testing');
    const tested = testService(service);
    await tested.commands.planShipment('north');
    await tested.advance(86_400_000);
    assert.equal(await tested.queries.attempt('north'), undefined);
    const { key } = await tested.commands.place({ zone: 'north', code: 'first', lines: {} });
    assert.equal((await tested.queries.find('first'))?.[0], key);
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
