/**
 * `node link-join.ts SYSTEM SHARE [PATH]` fills a group with the shop's data once, and then times one join for each task on its input.
 * PATH is a checkout of Smalti, or etcd's program.
 * This program limits the loopback device, so it must run in a network namespace of its own.
 */
import { execFileSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { createInterface } from 'node:readline';
import { Redis } from 'ioredis';
import { connectSmalti } from 'smalti';
import { type ShopBatch, shopBatches, shopSize } from '../load/shop-data.ts';
import { FULL_COMPACTION, SNAPSHOT_OFTEN, timeCatchUp } from '../rows/catch-up.ts';
import type { Measured } from '../rows/row.ts';
import { bareTransfer } from './bare-transfer.ts';
import { EtcdMembers } from './etcd.ts';
import type { Members } from './members.ts';
import { SmaltiMembers } from './smalti.ts';

export interface JoinTask {
  /** The rate that all connections share during the join, or null for no limit. */
  readonly mbitPerSecond: number | null;
}

const WRITERS = 8;
const [system, shareText, path = ''] = process.argv.slice(2);
const dataShare = Number(shareText);

function runCommand(line: string): string {
  const [program = '', ...args] = line.split(' ');
  return execFileSync(program, args, { encoding: 'utf8' });
}

function sentBytes(): number {
  return JSON.parse(runCommand('ip -json -statistics link show lo'))[0].stats64.tx.bytes;
}

async function fill(write: (batch: ShopBatch) => Promise<unknown>): Promise<void> {
  const batches = shopBatches(dataShare);
  const writers = Array.from({ length: WRITERS }, async () => {
    for (const batch of batches) await write(batch);
  });
  await Promise.all(writers);
}

const pairsOf = ({ items }: ShopBatch) => items.map(([key, value]) => [key, JSON.stringify(value)] as const);

async function startFilledSmalti(): Promise<Members> {
  const members = await SmaltiMembers.start({ root: path, config: { checkpoints: FULL_COMPACTION } });
  const redis = new Redis(members.endpoint.port, '127.0.0.1');
  const client = await connectSmalti(`127.0.0.1:${members.httpPort}`);
  const queue = client.queue<object>('mail');
  await fill((batch) =>
    batch.kind === 'job'
      ? queue.putAll(batch.items.map(([, job]) => job))
      : redis.mset(pairsOf(batch).flat()),
  );
  redis.disconnect();
  await client.close();
  return members;
}

async function startFilledEtcd(): Promise<Members> {
  const members = await EtcdMembers.start(path, SNAPSHOT_OFTEN);
  await fill((batch) => members.putAll(pairsOf(batch)));
  return members;
}

async function measureOnLink(
  { mbitPerSecond }: JoinTask,
  measure: () => Promise<Measured>,
): Promise<Measured> {
  // The burst must hold a packet, which has up to 64 KiB on this device.
  if (mbitPerSecond !== null)
    runCommand(`tc qdisc add dev lo root tbf rate ${mbitPerSecond}mbit burst 128kb latency 50ms`);
  const before = sentBytes();
  const measured = await measure();
  const more = { 'MB sent': (sentBytes() - before) / 1e6 };
  if (mbitPerSecond !== null) runCommand('tc qdisc del dev lo root');
  return { ...measured, more };
}

// In a new namespace, even the loopback device is down.
if (Object.keys(networkInterfaces()).length > 0) throw new Error('run this program with unshare --net');
runCommand('ip link set lo up');
const { items, bytes } = shopSize(dataShare);
const members =
  system === 'bare' ? null : await (system === 'etcd' ? startFilledEtcd() : startFilledSmalti());
await members?.compactLogs();
for await (const line of createInterface({ input: process.stdin })) {
  await members?.untilIdle();
  await members?.announceJoiner();
  const measured = await measureOnLink(JSON.parse(line) as JoinTask, () =>
    members === null ? bareTransfer(bytes, items) : timeCatchUp(members, () => members.join(), items),
  );
  await members?.removeJoiner();
  process.stdout.write(`${JSON.stringify(measured)}\n`);
}
await members?.close();
