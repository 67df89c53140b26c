import { createServer } from 'node:net';
import * as ports from '@smalti/config/free-port';
import { expect, it } from 'vitest';

/** Loads a fresh copy of the module, which, like another process, knows nothing of earlier allocations. */
function loadFreshModule(name: string): Promise<typeof ports> {
  return import(`${import.meta.resolve('@smalti/config/free-port')}?${name}`);
}

it('ports are free, and are not given to another process before they are used', async () => {
  const others = await loadFreshModule('others');
  const given: number[] = [];
  for (const { freeBase, freePort, freePorts } of [ports, others, ports]) {
    const base = await freeBase(3);
    given.push(...[0, 1_000, 2_000].flatMap((apart) => [1, 2, 3].map((i) => base + apart + i)));
    given.push(await freePort(), ...(await freePorts(7)));
  }
  expect(new Set(given).size).toBe(3 * 17);
  expect(await Promise.all(given.map(ports.isFree))).toEqual(given.map(() => true));
});

it('ports that are in use are skipped', async () => {
  const { freePort } = await loadFreshModule('beside somebody');
  const next = (await freePort()) + 1;
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(next, '127.0.0.1', resolve));
  expect(await freePort()).toBe(next + 1);
  server.close();
});
