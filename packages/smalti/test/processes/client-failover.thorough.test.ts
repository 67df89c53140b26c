import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connectSmalti } from '../../src/client.ts';

const MEMBER = `
import { openSmalti } from 'smalti';
const smalti = await openSmalti(JSON.parse(process.argv[1]));
process.on('disconnect', () => process.exit());
process.on('message', () => process.send(smalti.group.status().role));
process.send(smalti.servers.http);
`;
/** This is more than a client keeps in flight, so some writes are pending when the first one completes. */
const WRITES = 1_200;
/** The TTL is short, so that the test outlasts the first lease of the lock. */
const LOCK_TTL_MS = 10_000;

it('a client keeps its writes, its lock and its watch when the leader is killed', {
  timeout: 120_000,
}, async () => {
  const home = mkdtempSync(join(tmpdir(), 'smalti-failover-'));
  const peers = await freeAddresses(3);
  const children = peers.map((listen, at) => {
    const options = {
      data: join(home, `n${at}`),
      listen,
      peers,
      key: 'the key of the failover test',
      http: '127.0.0.1:0',
    };
    return spawn(process.execPath, ['--input-type=module', '-e', MEMBER, JSON.stringify(options)], {
      cwd: join(import.meta.dirname, '../..'),
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
  });
  const exits = children.map((child) => once(child, 'exit'));
  onTestFinished(async () => {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(exits);
    rmSync(home, { recursive: true });
  });
  const replies = () =>
    Promise.all(children.map(async (child) => (await once(child, 'message'))[0] as string));
  const addresses = await replies();
  const leader = await vi.waitFor(async () => {
    for (const child of children) child.send('role');
    const at = (await replies()).indexOf('leader');
    expect(at).not.toBe(-1);
    return at;
  }, 30_000);

  // A client starts at a random address, and this client must start at the leader.
  const random = vi.spyOn(Math, 'random').mockReturnValue((leader + 0.5) / addresses.length);
  await using client = await connectSmalti(addresses).finally(() => random.mockRestore());
  await using rival = await connectSmalti(addresses);
  const counters = client.map<number>('counters');
  const changes = counters.watch();
  const held = await client.lock('lock', { ttlMs: LOCK_TTL_MS }).acquire();
  const acquiredAt = performance.now();

  const writes = Array.from({ length: WRITES }, () => counters.increment('n', 1, { timeoutMs: 60_000 }));
  await writes[0];
  children[leader]?.kill('SIGKILL');
  const expected = Array.from({ length: WRITES }, (_, i) => ({ value: i + 1 }));
  expect(await Promise.all(writes)).toMatchObject(expected);
  expect(await rival.map('counters').get('n')).toBe(WRITES);

  const seen: unknown[] = [];
  for await (const change of changes) if (seen.push(change) === WRITES || change.type === 'lagged') break;
  expect(seen).toMatchObject(expected);

  const leaseLeftMs = acquiredAt + LOCK_TTL_MS - performance.now();
  const timeoutMs = Math.ceil(Math.max(0, leaseLeftMs)) + 500;
  await expect(rival.lock('lock').acquire({ timeoutMs })).rejects.toMatchObject({ code: 'TIMEOUT' });
  expect(held.signal.aborted).toBe(false);
  await held.release();
  expect(await rival.lock('lock').run(({ token }) => token)).toBeGreaterThan(held.token);
});
