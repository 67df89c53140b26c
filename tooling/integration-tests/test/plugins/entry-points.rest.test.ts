/** Plugins behave the same in a program with `runCommand`, in a `--config` module, and in `openSmalti`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePorts } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { PLUGIN_KINDS } from '@smalti/node/internal';
import { describe, expect, it, onTestFinished } from 'vitest';

const MAIN = join(import.meta.dirname, '../../../../apps/node-cluster/src/main.ts');
const PASSWORD = 'a-password-of-some-length';
const KEY = 'a key of sixteen bytes or more';

const IMPORTS = `
import { runCommand } from '@smalti/cli';
import { protocols } from '@smalti/server';
import { openSmalti } from '${import.meta.resolve('smalti')}';
import { plugins } from '${import.meta.resolve('./announcing-plugins.ts')}';
const loadProtocols = async () => protocols;
`;

/** A folder in which programs run. They can import the packages that the reference app can. */
async function createProject() {
  const home = mkdtempSync(join(tmpdir(), 'smalti-entry-points-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const [listen = '', http = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  writeFileSync(join(home, 'key'), KEY, { mode: 0o600 });
  const { resolve } = createRequire(MAIN);
  const write = (name: string, source: string): void => {
    const resolved = source.replace(/from '(@smalti.+)'/g, (_, id) => `from '${pathToFileURL(resolve(id))}'`);
    writeFileSync(join(home, name), resolved);
  };
  const start = (source: string, args: readonly string[], env = {}) => {
    write('main.mts', source);
    const child = spawn(process.execPath, ['main.mts', ...args], {
      cwd: home,
      env: { ...process.env, LISTEN: listen, ...env },
    });
    const closed = once(child, 'close');
    const program = { output: '', code: closed.then(([code]) => code) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (program.output += text));
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await closed;
    });
    return program;
  };
  const node = [
    'node',
    '--id',
    'n1',
    '--data',
    'data',
    '--key-file',
    'key',
    '--listen',
    listen,
    '--http',
    http,
  ];
  const statusOf = () =>
    until('the node is online', async () => {
      const status = await (await fetch(`http://${http}/status`)).json();
      return (status as { online: boolean }).online && (status as { plugins: unknown });
    });
  return { home, listen, http, node, write, start, statusOf };
}

it.each(['runCommand', '--config', 'openSmalti'] as const)('%s uses each kind of plugin', async (entry) => {
  const { listen, http, node, write, start } = await createProject();
  write('config.mjs', `${IMPORTS} export default { plugins };`);
  const options = {
    id: 'n1',
    data: 'data',
    key: KEY,
    listen,
    http,
    password: PASSWORD,
    autoInit: true,
    voters: 1,
  };
  const source = {
    runCommand: 'await runCommand({ plugins, loadProtocols });',
    '--config': 'await runCommand({ loadProtocols });',
    openSmalti: `await openSmalti({ ...${JSON.stringify(options)}, plugins });`,
  }[entry];
  const config = entry === '--config' ? [entry, 'config.mjs'] : [];
  const program = start(IMPORTS + source, [...node, '--auto-init', '--voters', '1', ...config], {
    SMALTI_PASSWORD: PASSWORD,
  });

  // A new kind fails here until `announcing-plugins.ts` has a plugin for it, and all entry points use that.
  const unused = () => Object.keys(PLUGIN_KINDS).filter((kind) => !program.output.includes(`used ${kind}\n`));
  await until('the node has used all plugins', async () => {
    await fetch(`http://${http}/kv/a`, { headers: { authorization: 'Bearer aaaa.bbbb.cccc' } });
    return unused().length === 0;
  }).catch(() => {});
  expect(unused(), program.output).toEqual([]);
});

describe('the plugins of runCommand', () => {
  it.each([
    [
      '{ plugins: { logstore: plugins.logStore } }',
      [],
      'plugins.logstore of runCommand: is unknown; write it as "logStore"',
    ],
    ['{ plugins: { sync: [] } }', [], 'plugins.sync of runCommand []: must not be empty'],
    ['{ plugin: plugins }', [], 'runCommand: unknown option plugin; did you mean plugins?'],
    ['{ plugins: { ticketValidator: plugins.ticketValidator }, loadProtocols }', [], 'password'],
    [
      '{ plugins: { archive: plugins.archive } }',
      ['--archive', 'backups'],
      'cannot be given with plugins.archive',
    ],
    ['{ plugins: { sync: plugins.sync }, loadProtocols }', ['--sync', 'replay'], 'plugins.sync is a list'],
  ])('are checked before the node creates its directory: %s', async (deps, flags, text) => {
    const { home, node, start } = await createProject();
    const program = start(`${IMPORTS} await runCommand(${deps});`, [...node, '--bootstrap', ...flags]);
    expect(await program.code).not.toBe(0);
    expect(program.output).toContain(text);
    expect(existsSync(join(home, 'data'))).toBe(false);
  });

  it('are overridden by the config module, separately for each kind', async () => {
    const { node, write, start, statusOf } = await createProject();
    write(
      'config.mjs',
      `import { openWal } from '@smalti/storage-wal';
      export default { plugins: { logStore: openWal, checkpointStore: undefined } };`,
    );
    const deps =
      '{ plugins: { logStore: plugins.logStore, checkpointStore: plugins.checkpointStore }, loadProtocols }';
    start(`${IMPORTS} await runCommand(${deps});`, [...node, '--bootstrap', '--config', 'config.mjs']);
    expect((await statusOf()).plugins).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ kind: 'logStore', name: '@smalti/storage-wal' }),
        expect.objectContaining({ kind: 'checkpointStore', name: '@smalti/storage-memory' }),
      ]),
    );
  });

  it.each([
    ['verify'],
    ['dump', 'rows.jsonl', '--from'],
    ['forget', '--cluster', 'a'.repeat(32), '--old-layout'],
  ])('give %s its archive', async (...args) => {
    const program = (await createProject()).start(`${IMPORTS} await runCommand({ plugins });`, args);
    await program.code;
    expect(program.output).toContain('used archive');
  });
});

describe('a copy of the reference app', () => {
  const source = readFileSync(MAIN, 'utf8');

  it('runs the same components without any of its plugins', async () => {
    const pluginsOf = async (text: string) => {
      const { node, start, statusOf } = await createProject();
      start(text, [...node, '--bootstrap']);
      return (await statusOf()).plugins;
    };
    const without = source.replace(/^ {2}plugins: \{$.*?^ {2}\},$/ms, '');
    expect(without).not.toContain('logStore');
    expect(await pluginsOf(without)).toEqual(await pluginsOf(source));
  });

  it('does not start without its protocols', async () => {
    const { node, start } = await createProject();
    const program = start(source.replace(/^ {2}loadProtocols: .*$/m, ''), [...node, '--bootstrap']);
    expect(await program.code).toBe(2);
    expect(program.output).toContain('pass loadProtocols');
  });
});
