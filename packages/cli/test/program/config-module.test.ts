import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { runProgram } from '../../src/program/program.ts';

const dir = mkdtempSync(join(tmpdir(), 'smalti-config-module-'));
const [config, keyFile, data] = [join(dir, 'config.mjs'), join(dir, 'key'), join(dir, 'data')];
writeFileSync(keyFile, 'k'.repeat(32));
writeFileSync(config, 'export default { plugins: { strategies: [() => createStrategy()] } };');

afterAll(() => rmSync(dir, { recursive: true }));
afterEach(() => {
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

it.each([
  ['node', '--http', '127.0.0.1:8001', '--bootstrap'],
  ['start'],
  ['doctor', dir],
  ['verify', 'a.backup'],
  ['restore', 'a.backup'],
  ['recover', dir],
])('%s calls the function of a strategy once, also with settings from variables', async (name, ...args) => {
  const variables = { ID: 'n1', DATA: data, LISTEN: '127.0.0.1:9001', KEY_FILE: keyFile };
  for (const [key, value] of Object.entries(variables)) vi.stubEnv(`SMALTI_${key}`, value);
  const descriptor = { name: 'mirror', version: '1.0.0', contract: 'state-sync', contractVersion: 1 };
  const createStrategy = vi.fn(() => ({ descriptor, name: 'mirror' }));
  vi.stubGlobal('createStrategy', createStrategy);
  const [action, error] = [vi.fn(async (_: { plugins?: object }) => 0), vi.fn()];
  await runProgram([name, ...args, '--config', config], { [name]: action } as never, { out() {}, error });
  expect(error.mock.calls).toEqual([]);
  expect(createStrategy).toHaveBeenCalledOnce();
  // The nodes of `start` import the module themselves, and `verify` passes on only the archive.
  if (name !== 'start' && name !== 'verify')
    expect(action.mock.calls[0]?.[0].plugins).toEqual({ strategies: [{ descriptor, name: 'mirror' }] });
});

it('advises installing a package that the module cannot find', async () => {
  const [file, error] = [join(dir, 'lacking.mjs'), vi.fn()];
  writeFileSync(file, "import 'a-missing-package';");
  await runProgram(['start', '--config', file], {} as never, { out() {}, error });
  expect(error.mock.calls.join()).toMatch(/a-missing-package.*Install the package.*recipe for an image/s);
});

it("takes the id of a restored group from the flag, and never from the node's configuration", async () => {
  const [file, group] = [join(dir, 'group.json'), 'a1'.repeat(32)];
  writeFileSync(file, JSON.stringify({ group: 'b2'.repeat(32) }));
  const [restore, error] = [vi.fn(async (_: { group?: string; keyFile: string }) => 0), vi.fn()];
  const command = [
    'restore',
    'a.backup',
    '--config',
    file,
    '--id',
    'n1',
    '--data',
    data,
    '--listen',
    'h:9001',
  ];
  vi.stubEnv('SMALTI_KEY_FILE', keyFile);
  for (const flags of [[], ['--group', group]])
    await runProgram([...command, ...flags], { restore } as never, { out() {}, error });
  expect(error.mock.calls).toEqual([]);
  expect(restore.mock.calls.map(([settings]) => [settings.group, settings.keyFile])).toEqual([
    [undefined, keyFile],
    [group, ''],
  ]);
});
