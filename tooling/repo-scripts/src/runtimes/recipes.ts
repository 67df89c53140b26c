/**
 * Runs the code blocks of the deployment guide's recipes. Only the path of the data directory is replaced.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { root } from '../turbo.ts';
import { NEXT_JS_BIN } from './next-js.ts';
import { env, node, project, run, write } from './project.ts';

const WAIT_MS = 60_000;
/** The directory lies inside the project, where a build could copy it. */
const DATA_FOLDER = 'data-recipe';
const MAIL_LOG = join(project, 'mails.log');

/**
 * Stands for the application's `mail.js`, and logs each attempt. The mail `slow` is sent two seconds after
 * the process has been asked to stop, which is later than pm2 kills by default.
 */
const MAIL_SOURCE = `import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
export async function send(mail, signal) {
  const name = mail.replace('/', '');
  const stopping = name === 'slow' && new Promise((resolve) => process.once('SIGINT', resolve).once('SIGTERM', resolve));
  appendFileSync(process.env.MAIL_LOG, 'start ' + name + '\\n');
  if (stopping) await stopping.then(() => sleep(2_000, undefined, { signal }));
  appendFileSync(process.env.MAIL_LOG, 'end ' + name + '\\n');
}`;

/** Next.js bundles the route and the page apart, so each evaluates its own copy of the service. */
const SERVICE_FILES = {
  'votes.js': `import { defineService, mapOf, sharedSmalti } from 'smalti';
const machine = defineService({ name: 'example.com/votes', state: { votes: mapOf() }, commands: { vote: ({ votes }) => votes.update('all', (count = 0) => count + 1) } });
export const vote = async () => (await sharedSmalti({ machine, data: process.env.DATA + '-votes' })).commands.vote();`,
  'app/vote/route.js': `import { vote } from '../../votes.js';
export const GET = async () => Response.json(await vote());`,
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;',
  'app/page.js': `import { connection } from 'next/server';
import { vote } from '../votes.js';
export default async function Page() { await connection(); return <p>{'vote ' + (await vote())}</p>; }`,
};

/** Returns the code blocks under a heading of a page in `docs`. */
function codeBlocks(page: string, heading: string): string[] {
  const [, rest = ''] = readFileSync(join(root, 'docs', page), 'utf8').split(`# ${heading}\n`);
  const [section = ''] = rest.split('\n## ');
  return [...section.matchAll(/```\w+\n(.*?)```/gs)].map(([, code = '']) =>
    code.replace('/var/lib/my-app', join(project, DATA_FOLDER)),
  );
}

/**
 * Runs `work` while these files are in the project. Other cases share the project, so nothing is left behind.
 */
async function withFiles(files: Record<string, string>, work: () => Promise<void>): Promise<void> {
  const names = [
    ...Object.keys(files),
    'app/count',
    '.next',
    'mails.log',
    DATA_FOLDER,
    `${DATA_FOLDER}-votes`,
  ];
  const clean = (): void => {
    for (const name of names) rmSync(join(project, name), { recursive: true, force: true });
  };
  clean();
  try {
    for (const [file, text] of Object.entries(files)) write(file, text);
    await work();
  } finally {
    clean();
  }
}

function mailLog(): string[] {
  return existsSync(MAIL_LOG) ? readFileSync(MAIL_LOG, 'utf8').trim().split('\n') : [];
}

function untilLogged(line: string): Promise<boolean> {
  return until(`the mail log has "${line}"`, () => mailLog().includes(line), WAIT_MS);
}

/** Returns the body of the first answer, which must be a success. */
async function request(url: string, init?: RequestInit): Promise<string> {
  const response = await until(`${url} answers`, () => fetch(url, init), WAIT_MS);
  assert.equal(response.status, 200);
  return await response.text();
}

/**
 * Builds and runs a standalone server twice. The first one receives SIGTERM during a job, while another job
 * waits.
 */
export function tryNextJsRecipe(...buildFlags: readonly string[]): Promise<void> {
  const [route = '', instrumentation = '', workers = '', command = ''] = codeBlocks(
    'operating/deployment.md',
    'Next.js',
  );
  const [counter = ''] = codeBlocks('reference/opening.md', 'Development servers');
  const files = {
    'app/mails/route.js': route,
    'app/hit/route.js': counter,
    'instrumentation.js': instrumentation,
    'workers.js': workers,
    'mail.js': MAIL_SOURCE,
    'next.config.mjs': "export default { output: 'standalone' };",
    ...SERVICE_FILES,
  };
  return withFiles(files, async () => {
    await deployNextJs(command, buildFlags, async (url) => {
      assert.deepEqual([await request(`${url}/hit`), await request(`${url}/vote`)], ['1', '1']);
      assert.match(await request(url), /vote 2/);
      await request(`${url}/mails`, { method: 'POST', body: 'slow' });
      await untilLogged('start slow');
      await request(`${url}/mails`, { method: 'POST', body: 'next' });
    });
    assert.deepEqual(mailLog(), ['start slow', 'end slow']);
    await deployNextJs(command, buildFlags, async (url) => {
      // The worker must start without a request.
      await untilLogged('end next');
      assert.deepEqual([await request(`${url}/hit`), await request(`${url}/vote`)], ['2', '3']);
    });
    assert.deepEqual(mailLog(), ['start slow', 'end slow', 'start next', 'end next']);
  });
}

/** Builds the project, starts the server with `command`, and stops it with SIGTERM after `use`. */
async function deployNextJs(
  command: string,
  buildFlags: readonly string[],
  use: (url: string) => Promise<void>,
): Promise<void> {
  const data = join(project, DATA_FOLDER);
  const hadData = existsSync(data);
  run(node, [NEXT_JS_BIN, 'build', ...buildFlags], { env: { DATA: data } });
  assert.equal(existsSync(data), hadData, 'the build has opened the data directory');
  assertNoDataInBuild();
  const port = await freePort();
  const PATH = dirname(node) + delimiter + process.env.PATH;
  const server = spawn('sh', ['-c', `exec env ${command}`], {
    cwd: project,
    env: { ...env, PATH, MAIL_LOG, HOSTNAME: '127.0.0.1', PORT: String(port) },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let errors = '';
  server.stderr.on('data', (text) => {
    errors += text;
  });
  const closed = once(server, 'close');
  try {
    await use(`http://127.0.0.1:${port}`);
    server.kill('SIGTERM');
    await until('the server exits', () => server.exitCode !== null || server.signalCode !== null, WAIT_MS);
  } finally {
    server.kill('SIGKILL');
    await closed;
    process.stderr.write(errors);
  }
  assert.equal(server.exitCode, 0);
  assert.doesNotMatch(errors, /smalti/i);
}

function assertNoDataInBuild(): void {
  const inBuild = (pattern: string): string[] => globSync(`.next/**/${pattern}`, { cwd: project });
  assert.deepEqual(inBuild(`${DATA_FOLDER}*`), [], 'the build has copied the data directory');
  const traces = inBuild('*.nft.json');
  assert.notEqual(traces.length, 0);
  const tracing = traces.filter((file) => readFileSync(join(project, file), 'utf8').includes(DATA_FOLDER));
  assert.deepEqual(tracing, [], 'the build has traced the data directory');
}

/** Reloads the application during a job, while another job waits and a client keeps its connection open. */
export function tryPm2Recipe(): Promise<void> {
  const [app = '', ecosystem = ''] = codeBlocks('operating/deployment.md', 'pm2');
  const files = { 'pm2/app.mjs': app, 'pm2/ecosystem.config.cjs': ecosystem, 'pm2/mail.js': MAIL_SOURCE };
  return withFiles({ ...files, 'pm2/package.json': '{ "type": "module" }' }, async () => {
    const port = await freePort();
    const options = { cwd: join(project, 'pm2'), env: { MAIL_LOG, HOST: '127.0.0.1', PORT: String(port) } };
    const pm2 = (...args: readonly string[]): string =>
      run(node, [join(project, 'node_modules/pm2/bin/pm2'), ...args], options).stdout;
    rmSync(env.PM2_HOME, { recursive: true, force: true });
    mkdirSync(env.PM2_HOME);
    try {
      pm2('start', 'ecosystem.config.cjs');
      await request(`http://127.0.0.1:${port}/slow`);
      await untilLogged('start slow');
      await request(`http://127.0.0.1:${port}/next`);
      const lasting = connect(port, '127.0.0.1').on('error', () => {});
      await once(lasting, 'connect');
      pm2('reload', 'app');
      lasting.destroy();
      await request(`http://127.0.0.1:${port}/last`);
      await untilLogged('end last');
      const attempts = ['slow', 'next', 'last'].flatMap((name) => [`start ${name}`, `end ${name}`]);
      assert.deepEqual(mailLog(), attempts);
      assert.doesNotMatch(readFileSync(join(env.PM2_HOME, 'pm2.log'), 'utf8'), /SIGKILL/);
      // Without the wait, pm2 could hide a failed start by restarting the process.
      const errors = readFileSync(join(env.PM2_HOME, 'logs/app-error-0.log'), 'utf8');
      assert.match(errors, /^[^\n]*waiting up to 60000 ms for another process[^\n]*\n$/);
    } finally {
      pm2('kill');
    }
  });
}
