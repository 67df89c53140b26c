import { expect, it } from 'vitest';
import { LocalRegistry } from '../src/release/local-registry.ts';

it('serves the packages published to it, and redirects requests for others but never for its own scope', async () => {
  await using registry = await LocalRegistry.start('http://127.0.0.1:1/', (name) => name.startsWith('@own/'));
  const tarball = `${registry.url}@own/a/-/@own/a-1.0.0.tgz`;
  const body = JSON.stringify({
    name: '@own/a',
    'dist-tags': { latest: '1.0.0' },
    versions: { '1.0.0': { name: '@own/a', version: '1.0.0', dist: { tarball } } },
    _attachments: { '@own/a-1.0.0.tgz': { data: Buffer.from('packed').toString('base64') } },
  });
  expect((await fetch(`${registry.url}@own%2fa`)).status).toBe(404);
  expect((await fetch(`${registry.url}@own%2fa`, { method: 'PUT', body })).status).toBe(201);
  expect(await (await fetch(`${registry.url}@own%2fa`)).json()).toMatchObject({
    'dist-tags': { latest: '1.0.0' },
  });
  expect(await (await fetch(tarball)).text()).toBe('packed');

  const other = await fetch(`${registry.url}ws`, { redirect: 'manual' });
  expect([other.status, other.headers.get('location')]).toEqual([302, 'http://127.0.0.1:1/ws']);
  expect((await fetch(`${registry.url}ws`, { method: 'PUT', body })).status).toBe(404);
});
