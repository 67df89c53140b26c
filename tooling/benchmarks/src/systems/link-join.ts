/**
 * `node link-join.ts SYSTEM SHARE [PATH]` fills a group with the shop's data once, and then times one join for each task on its input.
 * PATH is a checkout of Smalti, or etcd's program.
 * This program limits the loopback device, so it must run in a network namespace of its own.
 */
import { createInterface } from 'node:readline';
import { Redis } from 'ioredis';
import { connectSmalti } from 'smalti';
import { type ShopBatch, shopBatches, shopSize } from '../load/shop-data.ts';
import { FULL_COMPACTION, SNAPSHOT_OFTEN, timeCatchUp } from '../rows/catch-up.ts';
import type { Measured } from '../rows/row.ts';
import { bareTransfer } from './bare-transfer.ts';
import { EtcdMembers } from './etcd.ts';
import { loopbackBytes, openPrivateLoopback } from './loopback.ts';
import type { Members } from './members.ts';
import { SmaltiMembers } from './smalti.ts';

export interface JoinTask {
  /** The rate that all connections share during the join, or null for no limit. */
  readonly mbitPerSecond: number | null;
}

const WRITERS = 8;
const [system, shareText, path = ''] = process.argv.slice(2);
const dataShare = Number(shareText);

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

async function timeBareTransfer(): Promise<Measured> {
  const before = loopbackBytes();
  const measured = await bareTransfer(bytes, items);
  return { ...measured, more: { 'MB sent': (loopbackBytes() - before) / 1e6 } };
}

const withRate = openPrivateLoopback();
const { items, bytes } = shopSize(dataShare);
const members =
  system === 'bare' ? null : await (system === 'etcd' ? startFilledEtcd() : startFilledSmalti());
await members?.compactLogs();
for await (const line of createInterface({ input: process.stdin })) {
  await members?.untilIdle();
  await members?.announceJoiner();
  const measured = await withRate((JSON.parse(line) as JoinTask).mbitPerSecond, () =>
    members === null ? timeBareTransfer() : timeCatchUp(members, () => members.join(), items),
  );
  await members?.removeJoiner();
  process.stdout.write(`${JSON.stringify(measured)}\n`);
}
await members?.close();
