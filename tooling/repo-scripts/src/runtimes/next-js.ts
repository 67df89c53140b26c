/** Runs a route under the development server and the production server of Next.js. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freeAddress } from '@smalti/config/free-port';
import { env, node, project, run, TIMEOUT_MS, write } from './project.ts';

export const NEXT_JS_BIN = join(project, 'node_modules/next/dist/bin/next');

/**
 * Writes the source file of a route. The route counts its calls in a durable node that listens on a port, and
 * answers with `version` and the count.
 */
function writeRoute(version: string, listen: string): void {
  write(
    'app/count/route.js',
    `import { defineService, openSmalti, sharedSmalti } from 'smalti';
import findDiskCalls from '../../disk-calls.cjs';
import stopEndlessHandlers from '../../endless-handlers.cjs';
export const dynamic = 'force-dynamic';
export async function GET() {
  if ((await (globalThis.diskCalls ??= findDiskCalls(openSmalti))) !== 'threads') throw new Error('disk calls use the pool');
  if ((await (globalThis.stoppedBy ??= stopEndlessHandlers({ defineService, openSmalti }))) !== 'guard') throw new Error('no guard has stopped the handler');
  const smalti = await sharedSmalti({ data: './data-next', listen: '${listen}', key: 'the key of a test of Next.js', http: '127.0.0.1:0' });
  const page = await fetch('http://' + smalti.servers.http + '/page/page.css');
  return new Response('${version} ' + page.status + ' ' + (await smalti.cell('count').increment(1)).value);
}`,
  );
}

export async function tryNextJs(mode: 'dev' | 'start', ...flags: readonly string[]): Promise<void> {
  const [address, listen] = [await freeAddress(), await freeAddress()];
  for (const old of ['data-next', '.next']) rmSync(join(project, old), { recursive: true, force: true });
  writeRoute('first', listen);
  if (mode === 'start') run(node, [NEXT_JS_BIN, 'build', ...flags]);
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
