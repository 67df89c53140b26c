import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@smalti/config/until';
import { connectService, connectSmalti } from 'smalti';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Cluster, SLOW_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { Program } from '../../processes/program.ts';
import { DOCUMENT_SIZES, type documentsService } from '../../src/documents-service.ts';

const HEAP_MIB = 256;
const LIMIT_MS = 120_000;

async function startNode(isService: boolean): Promise<ClusterNode> {
  const env = () => ({ NODE_OPTIONS: `--max-old-space-size=${HEAP_MIB} --max-semi-space-size=16` });
  const cluster = await Cluster.plan({ nodes: 1, redis: !isService, timing: SLOW_ELECTIONS, env });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const config = join(cluster.directory, 'smalti.config.mjs');
  writeFileSync(
    config,
    `import { documentsService } from '${import.meta.resolve('../../src/documents-service.ts')}';
     export default { machine: documentsService, timing: ${JSON.stringify(SLOW_ELECTIONS)} };`,
  );
  const node = cluster.nodes[0] as ClusterNode;
  node.launch(['--bootstrap', ...(isService ? ['--config', config] : [])]);
  await node.ready();
  return node;
}

/**
 * Runs connections of each kind, of which a tenth stall. Returns the node's peak of resident memory, in MiB.
 */
async function runConnections(node: ClusterNode, counts: Record<string, number>): Promise<number> {
  const start = (kind: string, count: number, mode: string): Program => {
    const reader = new Program([kind, kind === 'redis' ? node.resp : node.http, `${count}`, mode], {
      program: join(import.meta.dirname, '../../processes/large-reader.ts'),
      log: `${node.location.data}-${kind}-${mode}.log`,
    });
    onTestFinished(() => reader.kill());
    return reader;
  };
  const stalling = Object.entries(counts).map(([kind, count]) => start(kind, count / 10, 'stall'));
  const healthy = Object.entries(counts).map(([kind, count]) => start(kind, count - count / 10, 'read'));
  const printed = (readers: Program[], word: string) =>
    until(word, () => readers.every(({ output, exit }) => output.includes(word) || exit !== null), LIMIT_MS);
  await printed([...stalling, ...healthy], 'ready');
  for (const reader of [...stalling, ...healthy]) reader.signal('SIGUSR2');
  const startedAt = performance.now();
  await printed(healthy, 'done');
  const peakMiB = Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${node.pid}/status`, 'utf8'))?.[1]) / 1024;
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  console.log(`after ${seconds} s, the node's resident memory had peaked at ${Math.round(peakMiB)} MiB`);
  for (const { output } of healthy) expect(output.trim(), node.output).toBe('ready\ndone');
  return peakMiB;
}

describe('a node with a small heap and 500 connections, of which a tenth stall,', {
  timeout: 2 * LIMIT_MS,
}, () => {
  it('serves large values over all three protocols', async () => {
    const node = await startNode(false);
    await using writer = await connectSmalti(node.http);
    for (const bytes of DOCUMENT_SIZES) {
      await writer.map('documents').set(`${bytes}`, 'x'.repeat(bytes));
      await fetch(`http://${node.http}/kv/raw-${bytes}`, { method: 'PUT', body: 'x'.repeat(bytes) });
    }
    expect(await runConnections(node, { client: 160, httpKeys: 170, redis: 170 })).toBeLessThan(2 * HEAP_MIB);
  });

  it('serves large results of a service', async () => {
    const node = await startNode(true);
    await using writer = await connectService<typeof documentsService>(node.http);
    for (const bytes of DOCUMENT_SIZES) await writer.commands.save(bytes);
    expect(await runConnections(node, { queries: 160, httpQueries: 170, stores: 170 })).toBeLessThan(
      2 * HEAP_MIB,
    );
  });
});

it.each([
  ['httpUploads', 40],
  ['writes', 20],
])(
  'a node with a small heap takes large %s of %i connections, and closes no healthy one',
  { timeout: 2 * LIMIT_MS },
  async (kind, count) => {
    await runConnections(await startNode(false), { [kind]: count });
  },
);
