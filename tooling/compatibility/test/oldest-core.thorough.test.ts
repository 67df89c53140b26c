import { spawnSync } from 'node:child_process';
import { cpSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { repositoryRoot, TSC } from '@smalti/repo-checks';
import { OLDEST_CORE } from '@smalti/repo-scripts/release';
import { expect, it } from 'vitest';
import { RELEASES, type Release, scratchFolder } from '../src/released.ts';
import { unpackPackages } from '../src/released-packages.ts';

const PLUGINS = Object.keys(OLDEST_CORE);

/** These plugins compile with an older core than they need. */
const NEEDS_BEYOND_TYPES: Readonly<Record<string, string>> = {
  '@smalti/log-replay': 'its dependency sync-kit uses the same core',
  '@smalti/storage-memory': 'it declares checkpoint format 2, which core reads for it',
};

/** Returns the plugins whose sources compile with the core of a release. */
function findCompiling(release: Release): string[] {
  using scratch = scratchFolder();
  const modules = join(scratch.path, 'node_modules');
  unpackPackages(release, modules);
  for (const name of ['@aws-sdk', '@types', 'aws4fetch', 'protobufjs', 'ws'])
    symlinkSync(join(repositoryRoot, 'node_modules', name), join(modules, name), 'junction');
  for (const name of PLUGINS)
    cpSync(join(repositoryRoot, 'packages', basename(name), 'src'), join(scratch.path, name), {
      recursive: true,
    });
  const config = {
    extends: join(repositoryRoot, 'tooling/config/typescript/base.json'),
    compilerOptions: {
      noEmit: true,
      types: ['node'],
      paths: { '@smalti/sync-kit': ['./@smalti/sync-kit/index.ts'] },
    },
  };
  writeFileSync(join(scratch.path, 'tsconfig.json'), JSON.stringify(config));
  writeFileSync(join(scratch.path, 'package.json'), '{"type":"module"}');
  const { stdout } = spawnSync(process.execPath, [TSC], { cwd: scratch.path, encoding: 'utf8' });
  return PLUGINS.filter((name) => !`\n${stdout}`.includes(`\n${name}/`));
}

// Each release has raised the patch version of core by one.
it.each([...RELEASES.entries()])(
  'OLDEST_CORE accepts core 0.1.%i for exactly the plugins that can use it',
  (patch, release) => {
    const accepting = PLUGINS.filter((name) => Number(OLDEST_CORE[name]?.split('.')[2]) <= patch);
    const able = findCompiling(release).filter(
      (name) => accepting.includes(name) || !(name in NEEDS_BEYOND_TYPES),
    );
    expect(accepting).toEqual(able);
  },
  120_000,
);
