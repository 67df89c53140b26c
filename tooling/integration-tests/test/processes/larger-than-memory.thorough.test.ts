import { createCipheriv } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { verifyBackup } from '@smalti/backup';
import { until } from '@smalti/config/until';
import { nodeHasher } from '@smalti/platform-node';
import { connectSmalti } from 'smalti/client';
import { expect, it } from 'vitest';
import { Cluster, SLOW_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { tokenFlags } from '../../processes/operator.ts';
import { Program } from '../../processes/program.ts';
import { blobs } from '../../src/blob-machine.ts';

const MIB = 1024 * 1024;
const [PAGES, ROWS, VALUE_BYTES] = [4_096, 64, 4_096];
const LONG_TIMEOUT_MS = 600_000;
const env = { NODE_OPTIONS: '--max-old-space-size=256' };

const prefixOf = (page: number) => `${String(page).padStart(4, '0')}/`;
/** Returns the values of one command. They do not compress, and no two are equal. */
const generateValues = (page: number) =>
  createCipheriv('aes-128-ctr', prefixOf(page).padEnd(16), Buffer.alloc(16)).update(
    Buffer.alloc(ROWS * VALUE_BYTES),
  );

const peakMib = (pid: number) =>
  Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

async function readMachineSection(path: string) {
  await using file = await open(path);
  const read = async (offset: number, length: number) => {
    const { buffer, bytesRead } = await file.read(new Uint8Array(length), 0, length, offset);
    return buffer.subarray(0, bytesRead);
  };
  const source = { name: path, length: (await file.stat()).size, read };
  const { root } = await verifyBackup(source, { hasher: nodeHasher });
  return root.sections.find(({ name }) => name === 'machine');
}

it('a paged state of 1 GiB is written, restarted, joined, backed up, restored and cleared with heaps of 256 MiB', {
  timeout: 3 * LONG_TIMEOUT_MS,
}, async ({ annotate }) => {
  await using cluster = await Cluster.plan({ nodes: 5, joining: true, redis: false, env: () => env });
  const at = (name: string) => join(cluster.directory, name);
  writeFileSync(
    at('smalti.config.mjs'),
    `import { blobs } from '${import.meta.resolve('../../src/blob-machine.ts')}';
     export default { machine: blobs, paging: true, timing: ${JSON.stringify(SLOW_ELECTIONS)} };`,
  );
  const config = ['--config', at('smalti.config.mjs')];
  const token = tokenFlags(cluster.directory);
  const three = cluster.nodes.slice(0, 3);
  const [first, fourth, restored] = [cluster.node('n1'), cluster.node('n4'), cluster.node('n5')];
  const peers = ['--peers', three.map(({ id, listen }) => `${id}=${listen}`).join(',')];

  const expectSmall = async (name: string, mib: number) => {
    await annotate(`${name} had at most ${Math.round(mib)} MiB`);
    expect(mib).toBeGreaterThan(0);
    expect(mib).toBeLessThan(512e6 / MIB);
  };
  const start = async (nodes: readonly ClusterNode[], flags: readonly string[]) => {
    for (const node of nodes) node.launch([...config, ...token, ...flags]);
    await Promise.all(nodes.map((node) => node.ready(LONG_TIMEOUT_MS)));
  };
  const kill = async (nodes: readonly ClusterNode[]) => {
    for (const node of nodes) {
      await expectSmall(node.id, peakMib(node.pid));
      await node.kill();
    }
  };
  const smalti = async (...args: string[]) => {
    const program = new Program(args, { log: at('commands.log'), env });
    let mib = 0;
    const hasEnded = () => {
      // A process that is exiting has no figures any more.
      if (program.exit === null) mib = peakMib(program.pid) || mib;
      return program.exit;
    };
    expect((await until(`${args[0]} has ended`, hasEnded, LONG_TIMEOUT_MS)).code, program.output).toBe(0);
    await expectSmall(`${args[0]}`, mib);
  };
  const operate = (node: ClusterNode, ...args: string[]) =>
    smalti(...args, '--http', node.http, '--token-file', token[1] as string);
  const connect = (nodes: readonly ClusterNode[]) =>
    connectSmalti(
      nodes.map(({ http }) => `ws://${http}`),
      { machine: blobs },
    );
  /** Takes a checkpoint, and returns its size once all nodes have it, with one root. */
  const checkpoint = async (nodes: readonly ClusterNode[]) => {
    const leader = await cluster.leader(nodes);
    const { committed } = await leader.status();
    const headers = { authorization: `Bearer ${readFileSync(token[1] as string, 'utf8').trim()}` };
    const response = await fetch(`http://${leader.http}/admin/checkpoint`, { method: 'POST', headers });
    expect(response.status, await response.text()).toBe(200);
    return until(
      'all nodes have the checkpoint',
      async () => {
        const statuses = await Promise.all(nodes.map((node) => node.status()));
        const newest = statuses.map(({ checkpoints }) => checkpoints?.kept.at(-1));
        const isDone = newest.every((each) => each?.agreed && each.marker > committed);
        return isDone && new Set(newest.map((each) => each?.root)).size === 1 && newest[0]?.bytes;
      },
      LONG_TIMEOUT_MS,
    );
  };

  await start(three, peers);
  {
    await using client = await connect(three);
    let next = 0;
    const write = async () => {
      for (let page = next++; page < PAGES; page = next++) {
        const bytes = generateValues(page);
        const rows = Array.from({ length: ROWS }, (_, row): [string, Uint8Array] => [
          `${prefixOf(page)}${String(row).padStart(2, '0')}`,
          new Uint8Array(bytes.subarray(row * VALUE_BYTES, (row + 1) * VALUE_BYTES)),
        ]);
        await client.commands.put(rows, { timeoutMs: LONG_TIMEOUT_MS });
      }
    };
    await Promise.all(Array.from({ length: 8 }, write));
  }
  expect(await checkpoint(three)).toBeGreaterThan(1024 * MIB);

  await kill(three);
  await start(three, peers);
  await start([fourth], ['--join', first.listen]);
  await checkpoint([...three, fourth]);
  await operate(fourth, 'backup', at('before.backup'));
  await kill([...three, fourth]);

  const place = ['--data', restored.location.data, '--id', restored.id, '--listen', restored.listen];
  await smalti('restore', at('before.backup'), ...config, ...place, '--key-file', cluster.keyFile);
  await start([restored], ['--bootstrap']);
  await operate(restored, 'backup', at('after.backup'), '--fresh');
  const section = await readMachineSection(at('after.backup'));
  expect(section).toEqual(await readMachineSection(at('before.backup')));
  expect(section?.items).toBe(PAGES * ROWS);

  await using client = await connect([restored]);
  for (let page = 0; page < PAGES; page++)
    expect(await client.queries.checksum(prefixOf(page))).toBe(crc32(generateValues(page)));
  await client.commands.clear();
  expect(await client.queries.size()).toBe(0);
  expect(await checkpoint([restored])).toBeLessThan(MIB);
  await kill([restored]);
});
