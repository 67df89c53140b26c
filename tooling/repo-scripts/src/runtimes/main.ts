/**
 * Runs the all-in-one `smalti` package under the bundlers, runtimes and test runners that the documentation names. Needs Linux.
 *
 * Usage: pnpm test:runtimes [--project DIR] [WORD...]
 * `--project` keeps the installed tools for the next run, and the words select cases by name.
 */

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { freeAddress } from '@smalti/config/free-port';
import { root } from '../turbo.ts';
import { installInto } from './bundles.ts';

const TOOLS = [
  'bun@1.5.0',
  'deno@2.9.6',
  'jest@30.5.2',
  'next@16.5.3',
  'react@19.3.1',
  'react-dom@19.3.1',
  'vitest@5.1.1',
];
const NEXT_JS_BIN = 'node_modules/next/dist/bin/next';
const TIMEOUT_MS = 600_000;

const { values, positionals } = parseArgs({
  options: { project: { type: 'string' } },
  allowPositionals: true,
});
const project = values.project ?? mkdtempSync(join(tmpdir(), 'smalti-runtimes-'));
const env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1', DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };
const node = process.execPath;

function run(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, {
    cwd: project,
    env,
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
    stdio: 'pipe',
  });
}

function write(file: string, text: string): string {
  mkdirSync(dirname(join(project, file)), { recursive: true });
  writeFileSync(join(project, file), text);
  return file;
}

/** Returns a test file that checks the disk threads, and runs a failover and a TTL with real and with fake timers. */
function testFileSource(header: string, fakeTimers: string): string {
  return `${header}
test('disk calls', async () => {
  if ((await findDiskCalls(openSmalti)) !== 'threads') throw new Error('disk calls use the pool');
});
for (const fake of [false, true]) test('fake timers: ' + fake, async () => {
  if (fake) ${fakeTimers};
  const cluster = await testCluster();
  await cluster.node('n1').map('m').set('a', { b: [1] }, { ttlMs: 60_000 });
  cluster.crash(await cluster.leader());
  if ((await cluster.nodes[0].map('m').get('a')).b[0] !== 1) throw new Error('the entry is lost');
  await cluster.advance(60_000);
  if (await cluster.nodes[0].map('m').has('a')) throw new Error('the entry has not expired');
  await cluster.close();
  if (!fake) await (await openSmalti()).close();
});`;
}
const IMPORTS =
  "import { openSmalti } from 'smalti'; import { testCluster } from 'smalti/testing'; import findDiskCalls from './disk-calls.cjs';";

/**
 * Writes the source file of a route. The route counts its calls in a durable node that listens on a port, and answers with `version` and
 * the count.
 */
function writeRoute(version: string, listen: string): void {
  write(
    'app/count/route.js',
    `import { openSmalti, sharedSmalti } from 'smalti';
import findDiskCalls from '../../disk-calls.cjs';
export const dynamic = 'force-dynamic';
export async function GET() {
  if ((await (globalThis.diskCalls ??= findDiskCalls(openSmalti))) !== 'threads') throw new Error('disk calls use the pool');
  const smalti = await sharedSmalti({ data: './data-next', listen: '${listen}', key: 'the key of a test of Next.js', http: '127.0.0.1:0' });
  const page = await fetch('http://' + smalti.servers.http + '/page/page.css');
  return new Response('${version} ' + page.status + ' ' + (await smalti.cell('count').increment(1)).value);
}`,
  );
}

async function tryNextJs(mode: 'dev' | 'start', ...flags: readonly string[]): Promise<void> {
  const [address, listen] = [await freeAddress(), await freeAddress()];
  for (const old of ['data-next', '.next']) rmSync(join(project, old), { recursive: true, force: true });
  writeRoute('first', listen);
  if (mode === 'start') run(node, NEXT_JS_BIN, 'build', ...flags);
  const args = [
    NEXT_JS_BIN,
    mode,
    '-H',
    '127.0.0.1',
    '-p',
    address.split(':')[1] ?? '',
    ...(mode === 'dev' ? flags : []),
  ];
  const server = spawn(node, args, {
    cwd: project,
    env,
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const exited = once(server, 'exit');
  /** Waits for the first answer from this version of the route, and returns the count in that answer. */
  const countOf = async (version: string): Promise<number> => {
    for (
      const end = Date.now() + TIMEOUT_MS;
      Date.now() < end && server.exitCode === null;
      await sleep(250)
    ) {
      const response = await fetch(`http://${address}/count`).catch(() => null);
      if (response === null) continue;
      const [answered, page, count] = (await response.text()).split(' ');
      assert.deepEqual([response.status, page], [200, '200']);
      if (answered === version) return Number(count);
    }
    throw new Error(`Next.js did not serve the ${version} version of the route`);
  };
  try {
    assert.equal(await countOf('first'), 1);
    if (mode === 'start') return;
    writeRoute('second', listen);
    assert.ok((await countOf('second')) > 1);
  } finally {
    if (server.exitCode === null && server.pid !== undefined) process.kill(-server.pid, 'SIGKILL');
    await exited;
  }
}

/** Runs a node that restarts once, when a client asks for it. */
const RESTARTING_NODE_SOURCE = `import { openSmalti } from 'smalti';
const options = { data: 'data-client', http: process.argv[2], password: 'the pässword of a test of runtimes' };
const first = await openSmalti(options);
console.log('ready');
await first.once('restart').wait();
await first.close();
await (await openSmalti(options)).once('restarted').set(true);`;

/** Runs the program `client.js` under the given JavaScript runtime, against a Smalti node that runs on Node.js. */
async function tryClient(program: string, ...args: readonly string[]): Promise<void> {
  const [address, dead] = [await freeAddress(), await freeAddress()];
  rmSync(join(project, 'data-client'), { recursive: true, force: true });
  cpSync(join(import.meta.dirname, '../../programs/client.js'), join(project, 'client.mjs'));
  const server = spawn(node, [write('restarting.mjs', RESTARTING_NODE_SOURCE), address], {
    cwd: project,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = once(server, 'exit');
  try {
    await Promise.race([once(server.stdout, 'data'), exited]);
    assert.equal(run(program, ...args, 'client.mjs', `${dead},${address}`), 'works\n');
  } finally {
    server.kill('SIGKILL');
    await exited;
  }
}

const CASES: Readonly<Record<string, () => unknown>> = {
  'bun, disk threads': () =>
    assert.equal(run('node_modules/.bin/bun', 'app.mjs'), 'works, disk calls: threads\n'),
  'bun in a Worker, disk threads'() {
    const file = write('in-worker.cjs', "new (require('node:worker_threads').Worker)('./app.mjs');");
    assert.equal(run('node_modules/.bin/bun', file), 'works, disk calls: threads\n');
  },
  'deno, thread pool': () =>
    assert.equal(run('node_modules/.bin/deno', 'run', '-A', 'app.mjs'), 'works, disk calls: pool\n'),
  'bun client': () => tryClient('node_modules/.bin/bun'),
  'deno client': () => tryClient('node_modules/.bin/deno', 'run', '--allow-net'),
  'node:test, disk threads': () =>
    run(
      node,
      '--test',
      write(
        'node.mjs',
        testFileSource(`import { mock, test } from 'node:test'; ${IMPORTS}`, 'mock.timers.enable()'),
      ),
    ),
  'jest, disk threads'() {
    const header =
      "const { openSmalti } = require('smalti'); const { testCluster } = require('smalti/testing'); const findDiskCalls = require('./disk-calls.cjs');";
    run(
      node,
      'node_modules/jest/bin/jest.js',
      '--testTimeout=60000',
      write('jest.test.js', testFileSource(header, 'jest.useFakeTimers()')),
    );
  },
  'vitest, disk threads'() {
    const text = testFileSource(`import { test, vi } from 'vitest'; ${IMPORTS}`, 'vi.useFakeTimers()');
    run(node, 'node_modules/vitest/vitest.mjs', 'run', '--testTimeout=60000', write('vite.test.mjs', text));
  },
  'next build, disk threads': () => tryNextJs('start'),
  'next dev, disk threads': () => tryNextJs('dev'),
  'next webpack, disk threads': () => tryNextJs('start', '--webpack'),
};

try {
  if (!existsSync(join(project, 'node_modules/next'))) {
    write('package.json', '{}');
    run('npm', 'install', '--no-audit', '--no-fund', ...TOOLS);
  }
  execFileSync(node, [join(root, 'tooling/repo-scripts/src/one-package.js')], { stdio: 'inherit' });
  rmSync(join(project, 'node_modules/smalti'), { recursive: true, force: true });
  installInto(project);
  for (const [name, attempt] of Object.entries(CASES)) {
    if (positionals.length > 0 && !positionals.some((word) => name.includes(word))) continue;
    try {
      await attempt();
      console.log(`${name}: works`);
    } catch (error) {
      console.log(
        `${name}: FAILED\n${(error as Error).message}\n${Reflect.get(Object(error), 'stdout') ?? ''}`,
      );
      process.exitCode = 1;
    }
  }
} finally {
  if (values.project === undefined) rmSync(project, { recursive: true, force: true });
}
