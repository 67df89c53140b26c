/**
 * Uses plugins as their users do, from tarballs in a project outside this repository. The cluster app, the
 * library and a custom state machine are each tested on three nodes, with the SQLite store and a generated
 * sync strategy. A node catches up through that strategy, and a backup is restored.
 *
 * Usage: node run.js try-plugin-kit [--base-port 18000]
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, copyFileSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { FreshMachine } from './machine.ts';
import { root } from './turbo.ts';

const KEY = '0123456789abcdef'.repeat(4);
const TOKEN = 'the-token-of-the-operator';
const WAIT_MS = 120_000;
const WRITE_COUNT = 100;

/**
 * Returns the source of a config module. Its small in-memory log window makes a restarted node catch up
 * through a sync strategy.
 */
const configModule = (machine: string): string => `
import { openSqlite } from '@smalti/storage-sqlite';
import { mirror } from 'my-sync';
import { defineMachine, mapOf } from 'smalti';

const notes = defineMachine({
  name: 'example.com/notes',
  state: { notes: mapOf() },
  commands: { set: ({ notes }, { key, value }) => void notes.set(key, value) },
  queries: { get: ({ notes }, key) => notes.get(key) },
});
export default { plugins: { logStore: openSqlite, strategies: [mirror()] }, limits: { windowBytes: 1024 }, ${machine} };
`;

/** A program that embeds a member, and answers its parent's reads and writes. */
const MEMBER_PROGRAM = `
import { openSmalti } from 'smalti';

const { config, ...options } = JSON.parse(process.argv[2]);
const smalti = await openSmalti({ ...(await import('./' + config)).default, ...options, logger: console });
const notes = smalti.commands
  ? { set: (key, value) => smalti.commands.set({ key, value }), get: (key) => smalti.queries.get(key) }
  : smalti.map('notes');
process.on('message', async ({ key, value }) => {
  if (value !== undefined) await notes.set(key, value);
  process.send({ value: await notes.get(key) });
});
process.on('SIGTERM', () => smalti.close().then(() => process.exit()));
console.log('member is open');
`;

interface Scenario {
  readonly name: string;
  readonly config: string;
  readonly isLibrary: boolean;
}

const SCENARIOS: readonly Scenario[] = [
  { name: 'cluster-app', config: 'keyspace.mjs', isLibrary: false },
  { name: 'library', config: 'keyspace.mjs', isLibrary: true },
  { name: 'custom-machine', config: 'machine.mjs', isLibrary: true },
];

const { values } = parseArgs({ options: { 'base-port': { type: 'string', default: '18000' } } });
const addressOf = (offset: number): string => `127.0.0.1:${Number(values['base-port']) + offset}`;

using machine = new FreshMachine('try-plugin-kit');
const [plugin, app] = [join(machine.directory, 'my-sync'), join(machine.directory, 'app')];
const runningChildren = new Set<ChildProcess>();

/** One node's process. */
class NodeProcess {
  readonly http: string;
  readonly #scenario: Scenario;
  readonly #logPath: string;
  readonly #child: ChildProcess;

  /** @param isRestored starts the only node of a restored cluster. */
  constructor(scenario: Scenario, number: number, isRestored = false) {
    const { name, config, isLibrary } = scenario;
    const data = `${name}-${isRestored ? 'restored' : number}`;
    const [listen, http] = [addressOf(number), addressOf(10 + number)];
    const numbers = isRestored ? [number] : [1, 2, 3];
    const peers = isRestored ? { id: 'n1' } : { peers: numbers.map(addressOf) };
    const flags = {
      id: `n${number}`,
      data,
      listen,
      http,
      config,
      resp: addressOf(20 + number),
      'key-file': 'key',
      peers: numbers.map((each) => `n${each}=${addressOf(each)}`).join(),
    };
    const args = isLibrary
      ? ['member.mjs', JSON.stringify({ config, data, listen, http, key: KEY, adminToken: TOKEN, ...peers })]
      : ['cluster.ts', 'node', ...toFlags(flags)];
    [this.http, this.#scenario, this.#logPath] = [http, scenario, join(app, `${data}.log`)];
    const output = openSync(this.#logPath, 'w');
    const env = { ...machine.env, SMALTI_TOKEN: TOKEN };
    this.#child = spawn(process.execPath, args, { cwd: app, env, stdio: ['ignore', output, output, 'ipc'] });
    closeSync(output);
    runningChildren.add(this.#child);
  }

  async untilLogged(text: string): Promise<void> {
    for (
      const end = Date.now() + WAIT_MS;
      !readFileSync(this.#logPath, 'utf8').includes(text);
      await sleep(100)
    ) {
      assert.ok(
        this.#child.exitCode === null && Date.now() < end,
        `${this.#logPath} does not contain ${text}`,
      );
    }
  }

  ready(): Promise<void> {
    return this.untilLogged(this.#scenario.isLibrary ? 'member is open' : '"online"');
  }

  /** Writes the value, if there is one, and then reads the key. */
  async call(key: string, value?: string): Promise<unknown> {
    const signal = AbortSignal.timeout(WAIT_MS);
    if (this.#scenario.isLibrary) {
      this.#child.send({ key, value });
      return (await once(this.#child, 'message', { signal }))[0].value;
    }
    const url = `http://${this.http}/kv/${key}`;
    if (value !== undefined) await (await fetch(url, { method: 'PUT', body: value, signal })).text();
    return await (await fetch(url, { signal })).text();
  }

  async stop(): Promise<void> {
    this.#child.kill();
    await once(this.#child, 'exit');
  }
}

function toFlags(flags: Readonly<Record<string, string>>): string[] {
  return Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
}

async function install(): Promise<void> {
  const kit = (...args: string[]) => machine.run('pnpm', ['plugin-kit', ...args], process.env, root);
  await kit(plugin, '--state-sync');
  await machine.run('npm', ['pack', '--pack-destination', machine.directory], process.env, plugin);
  await kit(app, '@smalti/cli', '@smalti/server', '@smalti/storage-sqlite', '@smalti/sync-kit');
  await machine.run('npm', ['install', '../my-sync-0.1.0.tgz'], machine.env, app);
  copyFileSync(join(root, 'apps', 'node-cluster', 'src', 'main.ts'), join(app, 'cluster.ts'));
  const files = {
    'keyspace.mjs': configModule(''),
    'machine.mjs': configModule('machine: notes'),
    'member.mjs': MEMBER_PROGRAM,
    key: KEY,
  };
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(app, name), content, { mode: 0o600 });
}

async function tryScenario(scenario: Scenario): Promise<void> {
  const { name, config } = scenario;
  const smalti = (...args: string[]) =>
    machine.run(process.execPath, [join(app, 'node_modules', '.bin', 'smalti'), ...args], machine.env, app);
  const noteOf = (i: number): string => `${i}`.padEnd(200, '.');
  const expectAll = async (node: NodeProcess): Promise<void> => {
    for (let i = 0; i < WRITE_COUNT; i++) assert.equal(await node.call(`key-${i}`), noteOf(i));
  };
  const [first, second, third] = [
    new NodeProcess(scenario, 1),
    new NodeProcess(scenario, 2),
    new NodeProcess(scenario, 3),
  ];
  await Promise.all([first.ready(), second.ready(), third.ready()]);
  await third.stop();
  for (let i = 0; i < WRITE_COUNT; i++) await first.call(`key-${i}`, noteOf(i));

  const lagging = new NodeProcess(scenario, 3);
  await lagging.untilLogged('my-sync sync session finished');
  await lagging.ready();
  await expectAll(lagging);
  const { plugins } = (await (await fetch(`http://${lagging.http}/status`)).json()) as {
    plugins: { name: string }[];
  };
  for (const each of ['@smalti/storage-sqlite', 'my-sync'])
    assert.ok(
      plugins.some((used) => used.name === each),
      `the status lacks ${each}`,
    );

  await smalti('backup', `${name}.backup`, '--http', first.http, '--token', TOKEN);
  await Promise.all([first.stop(), second.stop(), lagging.stop()]);
  const data = `${name}-restored`;
  await smalti(
    'restore',
    `${name}.backup`,
    ...toFlags({ config, data, id: 'n1', listen: addressOf(1), 'key-file': 'key' }),
  );
  await smalti('doctor', data, '--config', config);
  const restored = new NodeProcess(scenario, 1, true);
  await restored.ready();
  await expectAll(restored);
  await restored.stop();
}

try {
  await install();
  for (const scenario of SCENARIOS) {
    await tryScenario(scenario);
    console.log(
      `${scenario.name}: three nodes on SQLite, one caught up through my-sync, and a backup was restored`,
    );
  }
} catch (error) {
  machine.keepDirectory = true;
  console.error(`FAILED: ${(error as Error).message}\nthe files are in ${machine.directory}`);
  process.exitCode = 1;
} finally {
  for (const child of runningChildren) child.kill('SIGKILL');
}
