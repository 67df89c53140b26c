/** `node src/idle-groups/main.ts [groups] [seconds]` measures three processes with many idle groups. */

import { type ChildProcess, fork } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@smalti/config/free-port';
import type { NodeMessage } from './node.ts';

const [groups = '1000', seconds = '30'] = process.argv.slice(2);
const SETTLE_MS = 5_000;
const directory = mkdtempSync(join(process.env.SMALTI_BENCH_DIR ?? tmpdir(), 'smalti-bench-'));
const ports = await freePorts(3);
const ids = ['n1', 'n2', 'n3'];
const peers = JSON.stringify(Object.fromEntries(ids.map((id, i) => [id, `127.0.0.1:${ports[i]}`])));
const children = ids.map((id, i) =>
  fork(join(import.meta.dirname, 'node.ts'), [id, String(ports[i]), peers, join(directory, id), groups]),
);

function receiveFrom<T extends NodeMessage['type'] | 'up'>(
  child: ChildProcess,
  type: T,
): Promise<Extract<NodeMessage, { type: T }>> {
  return new Promise((resolve, reject) => {
    const listener = (output: NodeMessage): void => {
      if (output.type !== type) return;
      child.off('message', listener);
      resolve(output as Extract<NodeMessage, { type: T }>);
    };
    child.on('message', listener);
    child.once('exit', (code) => reject(new Error(`a node exited with ${code}`)));
  });
}

function receiveFromAll<T extends NodeMessage['type'] | 'up'>(
  type: T,
): Promise<Extract<NodeMessage, { type: T }>[]> {
  return Promise.all(children.map((child) => receiveFrom(child, type)));
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

const formatPercent = (part: number, whole: number): string => `${((100 * part) / whole).toFixed(1)} %`;

await receiveFromAll('up');
const [joined, led] = [receiveFromAll('joined'), receiveFromAll('led')];
for (const child of children) child.send({ type: 'begin' });
print(`${groups} groups on three nodes, each a process; WAL, WebSockets over loopback, default times`);
for (const [i, { ms }] of (await joined).entries())
  print(`  ${ids[i]}: joined all within ${ms.toFixed(0)} ms`);
const rssBeforeJoin = (await joined).map(({ rssBefore }) => rssBefore);
for (const [i, { ms, leads, rss }] of (await led).entries()) {
  const each = (rss - (rssBeforeJoin[i] ?? 0)) / Number(groups) / 1_024;
  print(
    `  ${ids[i]}: all led after ${ms.toFixed(0)} ms, ${leads} here; ${each.toFixed(1)} KiB of memory a group`,
  );
}
await sleep(SETTLE_MS);
const [used, elections] = [receiveFromAll('used'), receiveFromAll('elections')];
for (const child of children) child.send({ type: 'measure', ms: Number(seconds) * 1_000 });
let totalCoreShare = 0;
for (const [i, { userMs, systemMs, wallMs }] of (await used).entries()) {
  const total = userMs + systemMs;
  totalCoreShare += total / wallMs;
  const parts = `${formatPercent(userMs, wallMs)} user, ${formatPercent(systemMs, wallMs)} system`;
  print(`  ${ids[i]}: idle, ${formatPercent(total, wallMs)} of a core (${parts})`);
}
print(`  all three: ${formatPercent(totalCoreShare, 1)} of a core`);
print(`  elections meanwhile: ${Math.max(...(await elections).map(({ count }) => count))}`);
for (const child of children) child.send({ type: 'end' });
await Promise.all(children.map((child) => new Promise((resolve) => child.once('exit', resolve))));
rmSync(directory, { recursive: true });
process.exit(0);
