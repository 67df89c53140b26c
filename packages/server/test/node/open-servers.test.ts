import { silentLogger } from '@smalti/core';
import { Redis } from 'ioredis';
import { expect, it } from 'vitest';
import { openServers } from '../../src/index.ts';
import { FakeGroup } from '../support/fake-group.ts';

it('opens servers over a group that a program holds', async () => {
  const group = new FakeGroup();
  const held = { group, machine: group.machine };
  const servers = await openServers(held, {
    redis: '127.0.0.1:0',
    http: '127.0.0.1:0',
    logger: silentLogger,
  });
  const redis = new Redis({ host: '127.0.0.1', port: Number(servers.redis?.split(':')[1]) });
  expect(await redis.set('a', '1')).toBe('OK');
  await redis.quit();
  expect(await (await fetch(`http://${servers.http}/kv/a`)).text()).toBe('1');
  await servers.close();
  await expect(fetch(`http://${servers.http}/kv/a`)).rejects.toThrow();
});

it('refuses an unknown option', async () => {
  const group = new FakeGroup();
  const opening = openServers({ group, machine: group.machine }, { resp: '127.0.0.1:0' } as never);
  await expect(opening).rejects.toMatchObject({ code: 'BAD_OPTION', details: { option: 'resp' } });
});

it.each([
  [{ ticketAudience: 'a' }, 'ticketIssuer'],
  [{ ticketIssuer: 'a' }, 'ticketAudience'],
])('refuses a JWKS URL with only %j', async (given, missing) => {
  const group = new FakeGroup();
  const options = { ...given, ticketJwksUrl: 'https://127.0.0.1:1/' };
  await expect(openServers({ group, machine: group.machine }, options)).rejects.toThrow(
    `ticketJwksUrl: needs ${missing}`,
  );
});

it('opens only the requested servers', async () => {
  const group = new FakeGroup();
  const servers = await openServers({ group, machine: group.machine }, { http: '127.0.0.1:0' });
  expect(servers).toMatchObject({ redis: null, http: expect.stringMatching(/^127\.0\.0\.1:\d+$/) });
  await servers.close();
});
