import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { afterAll, expect, it } from 'vitest';

const scratch = mkdtempSync(join(tmpdir(), 'smalti-parts-'));
afterAll(() => rmSync(scratch, { recursive: true }));

/**
 * A copy of the program that prints the name of each pluggable component when the node uses it, and stops
 * once all have been used.
 */
const PROGRAM = `
import { runCommand } from '${import.meta.resolve('@smalti/cli')}';
import { logReplay } from '${import.meta.resolve('@smalti/log-replay')}';
import { protocols } from '${import.meta.resolve('@smalti/server')}';
import { snapshotSync } from '${import.meta.resolve('@smalti/snapshot-sync')}';
import { openChunks } from '${import.meta.resolve('@smalti/storage-chunks')}';
import { openWal } from '${import.meta.resolve('@smalti/storage-wal')}';
import { wsTransport } from '${import.meta.resolve('@smalti/transport-ws')}';

const used = new Set();
const spy = (name, part) => (...args) => {
  if (!used.has(name)) console.log(name);
  if (used.add(name).size === 5) process.kill(process.pid, 'SIGTERM');
  return part(...args);
};
await runCommand({
  plugins: {
    logStore: spy('log', openWal),
    checkpointStore: spy('checkpoints', openChunks),
    transport: spy('transport', wsTransport),
    strategies: [spy('replay', logReplay), spy('snapshot', snapshotSync)],
  },
  loadProtocols: async () => protocols,
});
`;

function run(...args: string[]) {
  writeFileSync(join(scratch, 'main.mjs'), PROGRAM);
  return spawnSync(process.execPath, ['main.mjs', ...args], {
    cwd: scratch,
    encoding: 'utf8',
    timeout: 60_000,
  });
}

it('a node uses the parts that the program passes to the CLI', async () => {
  writeFileSync(join(scratch, 'key'), '0123456789abcdef'.repeat(4), { mode: 0o600 });
  const ports = [
    '--listen',
    `127.0.0.1:${await freePort()}`,
    '--resp',
    '127.0.0.1:0',
    '--http',
    '127.0.0.1:0',
  ];
  const { stdout, stderr, status } = run(
    'node',
    '--id',
    'n1',
    '--data',
    'data',
    '--key-file',
    'key',
    '--bootstrap',
    ...ports,
  );
  expect(stdout.trim().split('\n').sort(), stderr).toEqual([
    'checkpoints',
    'log',
    'replay',
    'snapshot',
    'transport',
  ]);
  expect(status).toBe(0);
});
