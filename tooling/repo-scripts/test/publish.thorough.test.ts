import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FreshMachine } from '../src/machine.ts';
import { LocalRegistry } from '../src/release/local-registry.ts';
import { packFolders, publishTo } from '../src/release/pack.ts';
import { completeRelease, findUnpublished, publish } from '../src/release/publish.ts';

it('publishes only the versions that the registry lacks', async () => {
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

  await publish([a], tarballs, false, env);
  expect(await findUnpublished([a, b], env)).toEqual([b]);
  await publish([b], tarballs, false, env);
  const next = { ...a, version: '1.1.0' };
  expect(await findUnpublished([next, b], env)).toEqual([next]);

  const unreachable = { ...env, npm_config_registry: 'http://127.0.0.1:1/', npm_config_fetch_retries: '0' };
  await expect(findUnpublished([a], unreachable)).rejects.toThrow('ECONNREFUSED');
});

it('a second run tags what the first has published, and no run releases a development version', async () => {
  using machine = new FreshMachine('tag');
  await using registry = await LocalRegistry.start('http://127.0.0.1:1/', () => true);
  const release = { name: 'own-a', version: '1.0.0' };
  const checkout = join(machine.directory, 'checkout');
  for (const folder of ['a', '.changeset']) mkdirSync(join(checkout, folder), { recursive: true });
  writeFileSync(join(checkout, 'a/package.json'), JSON.stringify(release));
  writeFileSync(join(checkout, '.changeset/config.json'), '{}');
  writeFileSync(join(checkout, 'pnpm-workspace.yaml'), 'packages: [a]');
  const env = { ...machine.env, npm_config_registry: registry.url };
  const git = (...args: string[]) => machine.runSync('git', args, env, checkout);
  git('init');
  git('config', 'user.email', 'ada@example.com');
  git('config', 'user.name', '');
  git('-c', 'user.name=Ada', 'commit', '--allow-empty', '--message=release');
  const upload = vi.fn(async () => void (await publishTo(registry, machine, checkout, env)));

  await completeRelease([release, { name: 'own-b', version: '1.0.0-dev' }], checkout, env, upload);
  expect(upload).not.toHaveBeenCalled();
  await expect(completeRelease([release], checkout, env, upload)).rejects.toThrow('own-a@1.0.0 is missing');
  git('config', 'user.name', 'Ada');
  await completeRelease([release], checkout, env, upload);
  expect(git('tag')).toBe('own-a@1.0.0');
  expect(upload).toHaveBeenCalledOnce();
  git('add', 'a');
  await expect(completeRelease([release], checkout, env, upload)).rejects.toThrow('commit them first');
}, 180_000);

it('a failed upload leaves no package without its dependencies, and a second run publishes the rest', async () => {
  using machine = new FreshMachine('resume');
  await using registry = await LocalRegistry.start('http://127.0.0.1:1/', () => true);
  const settings = join(machine.directory, 'npmrc');
  writeFileSync(settings, `${registry.url.replace('http:', '')}:_authToken=local\n`);
  const env = { ...machine.env, npm_config_registry: registry.url, npm_config_userconfig: settings };
  const app = { name: 'own-app', version: '1.0.0', dependencies: { 'own-plugin': '1.0.0' } };
  const core = { name: 'own-core', version: '1.0.0' };
  const plugin = { name: 'own-plugin', version: '1.0.0', peerDependencies: { 'own-core': '^1.0.0' } };
  const packages = [app, core, plugin];
  const checkout = join(machine.directory, 'checkout');
  const folders = packages.map((manifest) => {
    const folder = join(checkout, manifest.name);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest));
    return folder;
  });
  mkdirSync(join(checkout, '.changeset'));
  writeFileSync(join(checkout, '.changeset/config.json'), '{}');
  writeFileSync(join(checkout, 'pnpm-workspace.yaml'), 'packages: [own-*]');
  writeFileSync(join(checkout, 'package.json'), '{ "private": true }');
  const git = (...args: string[]) => machine.runSync('git', args, env, checkout);
  git('init');
  git('config', 'user.email', 'ada@example.com');
  git('config', 'user.name', 'Ada');
  git('commit', '--allow-empty', '--message=release');
  const tarballs = join(machine.directory, 'tarballs');
  await packFolders(machine, folders, tarballs);
  const uploads: string[][] = [];
  const release = () =>
    completeRelease(packages, checkout, env, (missing) => {
      uploads.push(missing.map(({ name }) => name));
      return publish(missing, tarballs, false, env);
    });

  registry.refused.add(plugin.name);
  await expect(release()).rejects.toThrow('npm did not publish own-plugin@1.0.0');
  expect(git('tag')).toBe('');
  registry.refused.clear();
  await release();
  expect(uploads).toEqual([
    ['own-core', 'own-plugin', 'own-app'],
    ['own-plugin', 'own-app'],
  ]);
  expect(await findUnpublished(packages, env)).toEqual([]);
  expect(git('tag').split('\n')).toEqual(packages.map(({ name }) => `${name}@1.0.0`));
}, 180_000);
