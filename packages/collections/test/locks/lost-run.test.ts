import { leaseKey } from '@smalti/keyspace/internal/wire';
import { expect, it } from 'vitest';
import type { Held } from '../../src/index.ts';
import { markHandled, pause, threeProcesses } from './lock-harness.ts';

const TTL = 1_000;
const LOST = { code: 'LOCK_LOST', outcome: 'none', retryable: false, details: { result: 'paid' } };

it('run rejects with the result of its work if the lock was lost', async () => {
  const { sim, a } = threeProcesses();
  const run = a.collections.lock('x', { ttlMs: TTL }).run(async () => {
    a.isCut = true;
    await pause(a, 2 * TTL);
    a.isCut = false;
    return 'paid';
  });
  const error = await sim.complete(run).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject(LOST);
  expect(JSON.stringify(error)).not.toContain('paid');
});

it('run rejects if only the group knows that the lease has ended', async () => {
  const { harness, sim, a } = threeProcesses();
  const run = a.collections.lock('x', { ttlMs: TTL }).run(({ held }) => {
    expect(held.key).toBe(leaseKey('x'));
    const holder = 'member' in held ? held.member : '';
    harness.machine.apply({ op: 'release', name: 'x', holder }, { time: harness.time });
    return 'paid';
  });
  await expect(sim.complete(run)).rejects.toMatchObject(LOST);
});

it('run keeps the error of its work', async () => {
  const { sim, a } = threeProcesses();
  const run = a.collections.lock('x', { ttlMs: TTL }).run(async () => {
    a.isCut = true;
    await pause(a, 2 * TTL);
    throw new Error('declined');
  });
  await expect(sim.complete(run)).rejects.toThrow('declined');
});

it('run succeeds after an early release, an abort, and a release that does not reach the group', async () => {
  const { sim, a } = threeProcesses();
  const stop = new AbortController();
  const works: ((held: Held) => unknown)[] = [
    (held) => held.release().then(() => pause(a, 2 * TTL)),
    () => stop.abort(),
    () => Object.assign(a, { isCut: true }),
  ];
  for (const [place, work] of works.entries()) {
    const options = place === 1 ? { signal: stop.signal } : {};
    const run = a.collections
      .lock('x', { ttlMs: TTL })
      .run(async (held) => [await work(held), place][1], options);
    expect(await sim.complete(run)).toBe(place);
  }
});

it('a process that holds a lock cannot ask for it with other permits', async () => {
  const { sim, a } = threeProcesses();
  const held = await sim.complete(a.collections.lock('x').acquire());
  const semaphore = a.collections.lock('x', { permits: 2 });
  await expect(markHandled(semaphore.tryAcquire())).rejects.toThrow('permits is 2, but must be 1');
  await sim.complete(held.release());
  expect(await sim.complete(semaphore.tryAcquire())).toBeDefined();
});
