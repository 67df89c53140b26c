/**
 * A program that uses what 0.7.0 added to the library, as a member or as a client. It runs on the last release and on today's code.
 * Its parent process calls the functions of `api` over IPC.
 */
import assert from 'node:assert/strict';
import { service, serviceApi } from './service.ts';

const api = {
  ...serviceApi,

  /** Runs a repeating action of the service without a cluster. */
  async simulate() {
    const { testService } = await import('smalti/testing');
    const tested = testService(service, { now: new Date('2032-02-28') });
    await tested.advance(2 * 86_400_000);
    assert.deepEqual(await tested.queries.runs(), ['leap day']);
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
