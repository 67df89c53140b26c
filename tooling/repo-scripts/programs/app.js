/**
 * Uses each part of the installed package that a bundler or a runtime can break. Prints `works` and where
 * disk calls run, or fails.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
// biome-ignore lint/correctness/noUndeclaredDependencies: the program runs in a project in which the package is installed
import { connectSmalti, openSmalti } from 'smalti';
import findDiskCalls from './disk-calls.cjs';

const key = 'the key of a test of runtimes';
const logger = { error: console.error };

async function freeAddress() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
}

async function main() {
  const diskCalls = await findDiskCalls(openSmalti);
  const memory = await openSmalti();
  await memory.cell('name').set('Ada');
  await memory.close();

  const home = mkdtempSync('data-');
  const data = join(home, 'first');
  const alone = await openSmalti({ data });
  await alone.cell('name').set('Ada');
  await alone.group.checkpoints.take();
  await assert.rejects(openSmalti({ data }), { code: 'STORAGE_LOCKED' });
  await alone.close();

  const listen = await freeAddress();
  const first = await openSmalti({ data, listen, key, logger, http: '127.0.0.1:0', redis: '127.0.0.1:0' });
  const get = async (path) =>
    (await fetch(`http://${first.servers.http}${path}`, { headers: { accept: 'text/html' } })).text();
  assert.match(await get('/'), /page\/main\.js/);
  assert.match(await get('/page/main.js'), /^import /m);
  assert.match(await get('/metrics'), /^smalti_/m);
  const socket = connect(Number(first.servers.redis.split(':')[1]), '127.0.0.1');
  socket.write('PING\r\n');
  assert.equal(String(await once(socket, 'data')), '+PONG\r\n');
  socket.destroy();
  const client = await connectSmalti(first.servers.http);
  await client.cell('visitor').set('Bob');
  await client.close();

  const second = await openSmalti({
    data: join(home, 'second'),
    listen: await freeAddress(),
    join: [listen],
    key,
    logger,
  });
  assert.equal(await second.cell('name').get(), 'Ada');
  await second.close();
  await first.close();
  console.log(`works, disk calls: ${diskCalls}`);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
