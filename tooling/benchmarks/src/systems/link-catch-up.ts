/**
 * `node link-catch-up.ts OPTIONS` fills a group with the shop's data once, and then times one catch-up for
 * each task on its input. This program limits the loopback device, so it must run in a network namespace of
 * its own.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import {
  BATCH_ITEMS,
  type Pair,
  SHOP_ITEMS,
  SHOP_MEGABYTES,
  scatteredUpdates,
  shopBatches,
  shopBytes,
} from '../load/shop-data.ts';
import { untilQuiet } from '../processor-time.ts';
import { PROVIDERS_CPU, timeCatchUp } from '../rows/catch-up.ts';
import type { Measured } from '../rows/row.ts';
import { makeScratch } from '../scratch.ts';
import { bareTransfer } from './bare-transfer.ts';
import { until } from './child.ts';
import { copyCluster, saveCluster } from './cluster-directory.ts';
import { loopbackBytes, openPrivateLoopback } from './loopback.ts';
import { SHOPS, type Shop, type ShopOptions } from './shops.ts';

export interface LinkOptions extends ShopOptions {
  readonly system: keyof typeof SHOPS | 'bare';
}

export interface LinkTask {
  /** The rate that all connections share during the catch-up, or null for no limit. */
  readonly mbitPerSecond: number | null;
  /** If present, a follower returns after missing some updates. Otherwise a new member joins. */
  readonly absence?: { readonly compactsLogs: boolean };
}

const BATCHES_IN_FLIGHT = 8;
const UPDATES_IN_FLIGHT = 64;
const RETRY_INTERVAL_MS = 200;
/** The directory that keeps filled clusters with default options for later runs. */
const SAVED_ROOT = process.env.SMALTI_BENCH_SAVED;

const options = JSON.parse(process.argv[2] ?? '{}') as LinkOptions;
const { system, share } = options;
const itemCount = SHOP_ITEMS * share;
const withRate = openPrivateLoopback();
let absenceCount = 0;
let hasUncompactedUpdates = false;

/** A failed write is repeated, because a saturated group may change its leader. */
async function writeAll<T>(
  items: IterableIterator<T>,
  inFlight: number,
  write: (item: T) => Promise<unknown>,
): Promise<void> {
  const writers = Array.from({ length: inFlight }, async () => {
    for (const item of items)
      await until('a write succeeds', () => write(item).then(() => true), RETRY_INTERVAL_MS);
  });
  await Promise.all(writers);
}

async function openFilled(open: (options: ShopOptions, directory: string) => Promise<Shop>): Promise<Shop> {
  const directory = makeScratch();
  const saved = SAVED_ROOT && options.hasDefaultOptions ? join(SAVED_ROOT, `${system}-${share}`) : null;
  if (saved !== null && existsSync(saved)) {
    // The members get their old addresses, because each new namespace allocates the same ports.
    copyCluster(saved, directory);
    return open(options, directory);
  }
  const shop = await open(options, directory);
  await writeAll(shopBatches(share), BATCHES_IN_FLIGHT, shop.putBatch);
  await shop.compactLogs();
  await shop.members.untilIdle();
  if (saved !== null) {
    saveCluster(shop.members.pids, directory, saved);
    // The pause may have caused an election.
    await writeAll([['zz', ''] as const].values(), 1, shop.put);
  }
  return shop;
}

async function timeJoin({ members }: Shop, { mbitPerSecond }: LinkTask): Promise<Measured> {
  await members.announceJoiner();
  const measured = await withRate(mbitPerSecond, () => timeCatchUp(members, () => members.join(), itemCount));
  const { strategy } = members;
  await members.removeJoiner();
  const providersMs = (measured.more?.[PROVIDERS_CPU] ?? Number.NaN) * 1_000;
  return {
    ...measured,
    strategy,
    more: { ...measured.more, "providers' ms / MB of JSON": providersMs / (SHOP_MEGABYTES * share) },
  };
}

async function verifyUpdates({ readWatched }: Shop, updates: readonly Pair[]): Promise<void> {
  for (let from = 0; from < updates.length; from += BATCH_ITEMS) {
    const batch = updates.slice(from, from + BATCH_ITEMS);
    const values = await readWatched(batch.map(([key]) => key));
    const stale = batch.find(([, value], i) => values[i] !== value);
    if (stale !== undefined) throw new Error(`the returned member lacks the update of ${stale[0]}`);
  }
}

async function timeReturn(shop: Shop, { mbitPerSecond, absence }: LinkTask): Promise<Measured> {
  const { members } = shop;
  // Without a checkpoint, the member would also replay or fetch the previous task's updates. etcd has them in
  // its database.
  if (hasUncompactedUpdates && 'takeCheckpoint' in members) await members.takeCheckpoint();
  await members.untilIdle();
  await members.watchFollower();
  await members.crash();
  const updates = scatteredUpdates(share, ++absenceCount);
  await writeAll(updates.values(), UPDATES_IN_FLIGHT, shop.put);
  hasUncompactedUpdates = !absence?.compactsLogs;
  if (absence?.compactsLogs) await shop.compactLogs();
  await members.untilIdle();
  // The members share the cores, so the work that the updates have left behind would slow the returning one.
  await untilQuiet(members.pids);
  const measured = await withRate(mbitPerSecond, () =>
    timeCatchUp(members, () => members.restart(), itemCount),
  );
  await verifyUpdates(shop, updates);
  const { strategy } = members;
  if (absence?.compactsLogs && !strategy.includes('snapshot'))
    throw new Error(`the member caught up by ${strategy}, so the logs were not compacted`);
  return { ...measured, strategy };
}

async function serveTasks(measure: (task: LinkTask) => Promise<Measured>): Promise<void> {
  for await (const line of createInterface({ input: process.stdin }))
    process.stdout.write(`${JSON.stringify(await measure(JSON.parse(line) as LinkTask))}\n`);
}

if (system === 'bare') {
  const bytes = shopBytes(share);
  await serveTasks(async ({ mbitPerSecond }) => {
    const before = loopbackBytes();
    const measured = await withRate(mbitPerSecond, () => bareTransfer(bytes, itemCount));
    return { ...measured, more: { 'MB sent': (loopbackBytes() - before) / 1e6 } };
  });
} else {
  const shop = await openFilled(SHOPS[system]);
  await serveTasks(async (task) => {
    await shop.members.untilIdle();
    return task.absence === undefined ? timeJoin(shop, task) : timeReturn(shop, task);
  });
  await shop.members.close();
}
// The clients would keep reconnecting.
process.exit();
