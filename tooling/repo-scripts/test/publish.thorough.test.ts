import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FreshMachine } from '../src/machine.ts';
import { LocalRegistry } from '../src/release/local-registry.ts';
import { packFolders } from '../src/release/pack.ts';
import { findUnpublished, publish } from '../src/release/publish.ts';

it('publishes only the versions that the registry lacks, and no development version', async () => {
  using machine = new FreshMachine('publish');
  await using registry = await LocalRegistry.start('http://127.0.0.1:1/', () => true);
  const settings = join(machine.directory, 'npmrc');
  writeFileSync(settings, `${registry.url.replace('http:', '')}:_authToken=local\n`);
  const env = { ...machine.env, npm_config_registry: registry.url, npm_config_userconfig: settings };
  const a = { name: '@own/a', version: '1.0.0' };
  const b = { name: 'own-b', version: '1.0.0' };
  const folders = [a, b].map((manifest, i) => {
    const folder = join(machine.directory, `package-${i}`);
    mkdirSync(folder);
    writeFileSync(
      join(folder, 'package.json'),
      JSON.stringify({ ...manifest, publishConfig: { provenance: true } }),
    );
    return folder;
  });
  const tarballs = join(machine.directory, 'tarballs');
  await packFolders(machine, folders, tarballs);

  // Every user can write to the temporary folder, so its settings must not count.
  writeFileSync(join(machine.directory, '.npmrc'), '@own:registry=http://127.0.0.1:1/\nfetch-retries=0\n');
  writeFileSync(join(machine.directory, 'package.json'), '{}');
  vi.stubEnv('TMPDIR', machine.directory);
  onTestFinished(() => void vi.unstubAllEnvs());

  expect(await findUnpublished([a, { ...b, version: '1.0.0-dev' }], env)).toEqual([]);
  await publish([a], tarballs, false, env);
  expect(await findUnpublished([a, b], env)).toEqual([b]);
  await publish([b], tarballs, false, env);
  const next = { ...a, version: '1.1.0' };
  expect(await findUnpublished([next, b], env)).toEqual([next]);

  const unreachable = { ...env, npm_config_registry: 'http://127.0.0.1:1/', npm_config_fetch_retries: '0' };
  await expect(findUnpublished([a], unreachable)).rejects.toThrow('ECONNREFUSED');
});
