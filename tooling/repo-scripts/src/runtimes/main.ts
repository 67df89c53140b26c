/**
 * Runs the all-in-one `smalti` package under the bundlers, runtimes, process managers and test runners that
 * the documentation names. Needs Linux.
 *
 * Usage: pnpm test:runtimes [--project DIR] [WORD...]
 * `--project` keeps the installed tools for the next run, and the words select cases by name.
 */

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { root } from '../turbo.ts';
import { installInto } from './bundles.ts';
import { tryNextJs } from './next-js.ts';
import { tryPeers } from './peers.ts';
import { isTemporary, JEST, node, project, run, VITEST, words, write } from './project.ts';
import { tryNextJsRecipe, tryPm2Recipe } from './recipes.ts';
import { TIME_LIMIT_CASES } from './time-limits.ts';

const TOOLS = [
  '@sentry/node@11.31.0',
  'bun@1.5.0',
  'deno@2.9.10',
  'jest@30.5.2',
  'next@16.5.3',
  'pm2@7.1.5',
  'react@19.3.1',
  'react-dom@19.3.1',
  'vitest@5.1.2',
];

/**
 * Returns a test file that checks the disk threads, and runs a failover and a TTL with real and with fake
 * timers.
 */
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
const VITEST_IMPORTS = `import { test, vi } from 'vitest'; ${IMPORTS}`;
const REQUIRES =
  "const { openSmalti } = require('smalti'); const { testCluster } = require('smalti/testing'); const findDiskCalls = require('./disk-calls.cjs');";

/**
 * Returns a test file in which real members work under fake timers that nobody advances. `runner` names the
 * object that fakes them.
 */
function fakeTimersSource(header: string, runner: string): string {
  return `${header}
const { mkdtempSync } = process.getBuiltinModule('node:fs');
async function use(smalti) {
  await smalti.map('m').set('a', 1);
  if ((await smalti.map('m').get('a')) !== 1) throw new Error('the entry is lost');
  // Only a timer ends this wait.
  const error = await smalti.once('never').wait({ timeoutMs: 50 }).catch((error) => error);
  if (error?.code !== 'TIMEOUT') throw new Error('the wait has not timed out: ' + error);
}
for (const options of [{}, { data: mkdtempSync('data-timers-') }]) test('options: ' + Object.keys(options), async () => {
  const before = await openSmalti();
  ${runner}.useFakeTimers();
  const during = await openSmalti(options);
  for (const smalti of [before, during]) await use(smalti);
  await before.close();
  ${runner}.useRealTimers();
  await use(during);
  await during.close();
});`;
}

/** Runs a node that restarts once, when a client asks for it. */
const RESTARTING_NODE_SOURCE = `import { openSmalti } from 'smalti';
const options = { data: 'data-client', http: process.argv[2], password: 'the pässword of a test of runtimes' };
const first = await openSmalti(options);
console.log('ready');
await first.once('restart').wait();
await first.close();
await (await openSmalti(options)).once('restarted').set(true);`;

/**
 * Runs the program `client.js` under the given JavaScript runtime, against a Smalti node that runs on
 * Node.js.
 */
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
    assert.equal(run(program, [...args, 'client.mjs', `${dead},${address}`]).stdout, 'works\n');
  } finally {
    server.kill('SIGKILL');
    await exited;
  }
}

const CASES: Readonly<Record<string, () => unknown>> = {
  'bun, disk threads': () =>
    assert.equal(run('node_modules/.bin/bun', ['app.mjs']).stdout, 'works, disk calls: threads\n'),
  'bun in a Worker, disk threads'() {
    const file = write('in-worker.cjs', "new (require('node:worker_threads').Worker)('./app.mjs');");
    assert.equal(run('node_modules/.bin/bun', [file]).stdout, 'works, disk calls: threads\n');
  },
  'deno, thread pool'() {
    const { stdout, stderr } = run('node_modules/.bin/deno', ['run', '-A', 'app.mjs']);
    assert.equal(stdout, 'works, disk calls: pool\n');
    assert.doesNotMatch(stderr, /TimeoutNaNWarning/);
  },
  'bun client': () => tryClient('node_modules/.bin/bun'),
  'deno client': () => tryClient('node_modules/.bin/deno', 'run', '--allow-net'),
  'bun peers': () => tryPeers('bun'),
  'deno peers': () => tryPeers('deno'),
  'node:test, disk threads'() {
    const text = testFileSource(`import { mock, test } from 'node:test'; ${IMPORTS}`, 'mock.timers.enable()');
    run(node, ['--test', write('node.mjs', text)]);
  },
  'jest, disk threads'() {
    const text = testFileSource(REQUIRES, 'jest.useFakeTimers()');
    const { stdout, stderr } = run(node, [...JEST, '--detectOpenHandles', write('jest.test.js', text)]);
    assert.doesNotMatch(stdout + stderr, /open handle/);
  },
  'jest, a member under fake timers': () =>
    run(node, [...JEST, write('jest-timers.test.js', fakeTimersSource(REQUIRES, 'jest'))]),
  'vitest, disk threads': () =>
    run(node, [...VITEST, write('vite.test.mjs', testFileSource(VITEST_IMPORTS, 'vi.useFakeTimers()'))]),
  'vitest, a member under fake timers': () =>
    run(node, [...VITEST, write('vite-timers.test.mjs', fakeTimersSource(VITEST_IMPORTS, 'vi'))]),
  'next build, disk threads and endless handlers': () => tryNextJs('start'),
  'next dev, disk threads and endless handlers': () => tryNextJs('dev'),
  'next webpack, disk threads and endless handlers': () => tryNextJs('start', '--webpack'),
  'next standalone recipe': () => tryNextJsRecipe(),
  'next standalone recipe, webpack': () => tryNextJsRecipe('--webpack'),
  'pm2 recipe': tryPm2Recipe,
  ...TIME_LIMIT_CASES,
};

try {
  if (!TOOLS.every((tool) => existsSync(join(project, 'node_modules', tool.replace(/@[^@]*$/, ''))))) {
    write('package.json', '{}');
    run('npm', ['install', '--no-audit', '--no-fund', ...TOOLS]);
  }
  execFileSync(node, [join(root, 'tooling/repo-scripts/src/one-package.js')], { stdio: 'inherit' });
  rmSync(join(project, 'node_modules/smalti'), { recursive: true, force: true });
  installInto(project);
  for (const [name, attempt] of Object.entries(CASES)) {
    if (words.length > 0 && !words.some((word) => name.includes(word))) continue;
    try {
      await attempt();
      console.log(`${name}: works`);
    } catch (error) {
      console.log(`${name}: FAILED\n${(error as Error).message}`);
      process.exitCode = 1;
    }
  }
} finally {
  if (isTemporary) rmSync(project, { recursive: true, force: true });
}
