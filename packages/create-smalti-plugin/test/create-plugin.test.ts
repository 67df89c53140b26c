import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { oneIn, THOROUGH } from '@smalti/config/thorough';
import { afterAll, describe, expect, it } from 'vitest';
import { createPlugin } from '../src/create-plugin.ts';
import { coreRangeOf, KINDS, kinds, parseKind } from '../src/kinds.ts';

const own = join(import.meta.dirname, '..');
/** A directory from which generated plugins can resolve this repository's packages. */
const scratch = mkdtempSync(join(own, '.generated-'));
afterAll(() => rmSync(scratch, { recursive: true }));

it.each(oneIn(4, kinds))('creates a %s that passes its suite', async (kind) => {
  const folder = createPlugin({ kind, place: `@me/my-${kind}`, cwd: scratch });
  const test = join(folder, 'test', 'compliance.test.ts');
  // Use fewer seeds than a plugin's author would.
  writeFileSync(
    test,
    readFileSync(test, 'utf8').replace('StoreSuite(store)', 'StoreSuite(store, { seeds: 2 })'),
  );
  // Run only one case, because the state sync suite is long and also runs in another test file.
  const some = kind === 'state-sync' ? ['--test-name-pattern', 'fetches 3,000'] : [];
  const args = ['--test', '--test-reporter=tap', ...some, test];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: folder });
  expect(stdout).toMatch(/^# fail 0$/m);
  if (kind === 'storage' || kind === 'transport') expect(stdout).toMatch(/^# skipped 0$/m);
  expect(Number(/^# pass (\d+)$/m.exec(stdout)?.[1])).toBeGreaterThan(0);
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const core = expect.stringMatching(/^\^0\.1\.\d+$/);
  expect(manifest).toMatchObject({ name: `@me/my-${kind}`, peerDependencies: { '@smalti/core': core } });
  expect(manifest.types).toBe(manifest.exports['.'].types);
  expect(readFileSync(join(folder, 'src', 'index.ts'), 'utf8')).toContain(`'@me/my-${kind}'`);
  expect(readFileSync(join(folder, 'README.md'), 'utf8')).toContain(`# @me/my-${kind}\n`);
});

it('requires the core that sync-kit needs for a state-sync', () => {
  const folder = createPlugin({ kind: 'state-sync', place: 'with-sync-kit', cwd: scratch });
  const { peerDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  expect(peerDependencies['@smalti/core']).toBe('^0.1.6');
});

it('requires the core that has snapshotStoreOver for a checkpoint-store, once that is released', () => {
  const ranges = ['0.1.7', '0.1.8', '0.1.10'].map((current) => coreRangeOf('checkpoint-store', current));
  expect(ranges).toEqual(['^0.1.7', '^0.1.8', '^0.1.8']);
});

it.runIf(THOROUGH).each(['storage', 'checkpoint-store'] as const)(
  'creates a %s that passes its suite in a child process that is killed',
  async (kind) => {
    const folder = createPlugin({ kind, place: `killed-${kind}`, cwd: scratch });
    const args = ['--test', '--test-reporter=tap', join('test', 'killed.test.ts')];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: folder });
    expect(stdout).toMatch(/^# fail 0$/m);
    expect(stdout).toMatch(/^ +ok \d+ - [^#\n]*crash[^#\n]*$/m);
  },
);

it('has a transport template of at most 70 lines', () => {
  const text = readFileSync(join(own, 'templates/transport/src/index.ts'), 'utf8');
  expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(70);
});

it.each(kinds)('names a guide for a %s that ships with the contracts', (kind) => {
  expect(readFileSync(join(own, '../core/README.md'), 'utf8')).toContain(`(../../${KINDS[kind].guide}`);
});

describe('the command', () => {
  const say = (...args: string[]) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [join(own, 'src', 'main.ts'), ...args], {
      cwd: scratch,
      encoding: 'utf8',
    });
    return { status, said: stdout + stderr };
  };

  it('creates the plugin that the flags describe, and prints the next steps', () => {
    const { status, said } = say('counter', '--state-machine');
    expect(said).toContain('cd counter\n  npm install\n  npm test\n');
    expect(status).toBe(0);
    expect(say('counter', '--storage').said).toMatch(
      /counter already exists and is not empty: choose another name\n$/,
    );
  });

  it.each([
    [['x'], 'cannot prompt without a terminal: give --storage, --transport, --state-sync, --state-machine'],
    [['--storage'], 'cannot prompt without a terminal: give its name'],
    [['x', '--storage', '--transport'], 'choose only one kind of plugin: --storage, --transport'],
    [['My Store', '--storage'], 'My Store is not a valid package name: npm allows lower-case letters'],
    [['x', '--stroage'], "Unknown option '--stroage'"],
  ])('explains what is wrong with %j', (args, message) => {
    const { status, said } = say(...args);
    expect(said).toContain(`create-smalti-plugin: ${message}`);
    expect(status).toBe(1);
  });

  it('parses interactive answers leniently', () => {
    expect(['Storage', ' state sync', 'state_machine', 't'].map(parseKind)).toEqual([
      'storage',
      'state-sync',
      'state-machine',
      'transport',
    ]);
    expect(() => parseKind('state')).toThrow('state is not one of storage, transport');
  });
});
