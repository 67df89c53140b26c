/**
 * Checks that each runtime and tool stops an endless handler, and with which mechanism. The routes of
 * `next-js.ts` do that for Next.js.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import { env, JEST, node, run, VITEST, write } from './project.ts';

type Mechanism = 'guard' | 'vm';

const PM2_WAIT_MS = 60_000;
const BUN = 'node_modules/.bin/bun';
const DENO = ['node_modules/.bin/deno', 'run', '-A'];
const PERMISSION = [node, '--permission', '--allow-fs-read=*'];
const IMPORTS = "import * as smalti from 'smalti'; import stopEndlessHandlers from './endless-handlers.cjs';";
const REQUIRES = "const smalti = require('smalti'), stopEndlessHandlers = require('./endless-handlers.cjs');";
const PROGRAM = `${IMPORTS} console.log(await stopEndlessHandlers(smalti));`;
const IN_WORKER = "new (require('node:worker_threads').Worker)('./endless.mjs');";

/** Sentry opens the inspector to collect local variables. Its transport here sends nothing. */
const SENTRY_SOURCE = `import * as Sentry from '@sentry/node';
const transport = () => ({ send: async () => ({}), flush: async () => true });
Sentry.init({ dsn: 'http://key@127.0.0.1/1', transport, includeLocalVariables: true });
while (process.getBuiltinModule('node:inspector').url() === undefined) await new Promise((resolve) => setTimeout(resolve, 10));`;

function tryProgram(
  expected: Mechanism,
  [program = '', ...args]: readonly string[],
  file = 'endless.mjs',
): void {
  write('endless.mjs', PROGRAM);
  assert.equal(run(program, [...args, file]).stdout, `${expected}\n`);
}

function tryInWorker(command: readonly string[]): void {
  tryProgram('vm', command, write('endless-in-worker.cjs', IN_WORKER));
}

/** Returns what the test runner has printed. */
function tryTest(expected: Mechanism, runner: readonly string[], file: string, header: string): string {
  const source = `${header}
test('endless handlers', async () => {
  const mechanism = await stopEndlessHandlers(smalti);
  if (mechanism !== '${expected}') throw new Error('the handler was stopped by ' + mechanism);
});`;
  const { stdout, stderr } = run(node, [...runner, write(file, source)]);
  return stdout + stderr;
}

function tryVitest(expected: Mechanism, pool: string): void {
  tryTest(
    expected,
    [...VITEST, `--pool=${pool}`],
    'endless.test.mjs',
    `import { test } from 'vitest'; ${IMPORTS}`,
  );
}

async function tryPm2(): Promise<void> {
  const pm2 = (...args: readonly string[]) => run(node, ['node_modules/pm2/bin/pm2', ...args]);
  const log = join(env.PM2_HOME, 'endless.log');
  rmSync(env.PM2_HOME, { recursive: true, force: true });
  mkdirSync(env.PM2_HOME);
  try {
    pm2(
      'start',
      write('endless.mjs', PROGRAM),
      '--instances',
      '1',
      '--no-autorestart',
      '--merge-logs',
      '--log',
      log,
    );
    const read = () => (existsSync(log) && readFileSync(log, 'utf8')) || false;
    assert.equal(await until('the program has printed its result', read, PM2_WAIT_MS), 'guard\n');
  } finally {
    pm2('kill');
  }
}

const BY_TOOL: Readonly<Record<string, () => unknown>> = {
  node: () => tryProgram('guard', [node]),
  'node in a Worker': () => tryInWorker([node]),
  'node --permission': () => tryProgram('vm', PERMISSION),
  'node --permission with the inspector': () => tryProgram('vm', [...PERMISSION, '--allow-inspector']),
  'node --permission with the inspector and threads': () =>
    tryProgram('guard', [...PERMISSION, '--allow-inspector', '--allow-worker']),
  sentry: () => tryProgram('guard', [node, '--import', `./${write('sentry.mjs', SENTRY_SOURCE)}`]),
  bun: () => tryProgram('vm', [BUN]),
  'bun in a Worker': () => tryInWorker([BUN]),
  deno: () => tryProgram('vm', DENO),
  'node:test': () =>
    tryTest('guard', ['--test'], 'endless-node.mjs', `import { test } from 'node:test'; ${IMPORTS}`),
  jest: () =>
    assert.doesNotMatch(
      tryTest('guard', [...JEST, '--detectOpenHandles'], 'endless-handlers.test.js', REQUIRES),
      /open handle/,
    ),
  vitest: () => tryVitest('guard', 'forks'),
  'vitest in threads': () => tryVitest('vm', 'threads'),
  pm2: tryPm2,
};

export const TIME_LIMIT_CASES = Object.fromEntries(
  Object.entries(BY_TOOL).map(([tool, attempt]) => [`${tool}, endless handlers`, attempt]),
);
