import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { afterAll, beforeAll, expect, it } from 'vitest';

const home = mkdtempSync(join(tmpdir(), 'smalti-workers-'));
let primary: ChildProcess;
let first: string;
let second: string;
let redis: string;
let http: string;

/** Opens a member in one of the two workers. Returns whether it acquired the lock, or the error. */
async function openIn(worker: 0 | 1, options: object): Promise<unknown> {
  const defaults = { key: 'the key of the workers', data: join(home, `worker-${worker}`) };
  primary.send({ worker, options: { ...defaults, ...options } });
  const [reply] = await once(primary, 'message');
  return reply;
}

beforeAll(async () => {
  primary = fork(join(import.meta.dirname, 'cluster-workers.program.ts'), { execArgv: [] });
  await once(primary, 'message');
  [first = '', second = '', redis = '', http = ''] = await freeAddresses(4);
  expect(await openIn(0, { id: 'a', listen: first, redis, http })).toEqual({ acquired: true });
}, 30_000);

afterAll(async () => {
  primary.disconnect();
  await once(primary, 'exit');
  rmSync(home, { recursive: true, force: true });
});

it('refuses a second worker on the same peer port, with advice for node:cluster', async () => {
  expect(await openIn(1, { id: 'b', listen: first })).toEqual({
    code: 'ADDRESS_IN_USE',
    message: expect.stringMatching(/node:cluster or pm2 .* its own port and data directory/),
  });
});

it('refuses a second worker on the same Redis or HTTP port', async () => {
  for (const [option, address] of Object.entries({ redis, http })) {
    expect(await openIn(1, { id: 'b', listen: second, [option]: address })).toEqual({
      code: 'ADDRESS_IN_USE',
      message: expect.stringContaining(`${option} ${address}`),
    });
  }
});

it('refuses a second worker in the same data directory', async () => {
  const data = join(home, 'worker-0');
  expect(await openIn(1, { id: 'a', listen: second, data })).toMatchObject({ code: 'STORAGE_LOCKED' });
});

it('lets a worker with its own port join the group and see the lock', async () => {
  expect(await openIn(1, { id: 'b', listen: second, join: [first] })).toEqual({ acquired: false });
}, 30_000);
