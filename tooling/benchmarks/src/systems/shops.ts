/** The three systems that can hold the shop's data: Smalti's keyspace, a paged service, and etcd. */
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { connectService, connectSmalti } from 'smalti';
import { type Pair, SHOP_MEGABYTES, type ShopBatch, toPairs } from '../load/shop-data.ts';
import { FULL_COMPACTION, SNAPSHOT_OFTEN } from '../rows/catch-up.ts';
import { EtcdMembers } from './etcd.ts';
import { programPath } from './program.ts';
import type { defineShop } from './shop-service.ts';
import { SmaltiMembers } from './smalti.ts';

export interface ShopOptions {
  /** A checkout of Smalti, or etcd's program. */
  readonly path: string;
  /** The multiple of the shop's data to store. */
  readonly share: number;
  /** If false, the keyspace and etcd are configured to keep as little log as they can. */
  readonly hasDefaultOptions: boolean;
}

export interface Shop {
  readonly members: SmaltiMembers | EtcdMembers;
  putBatch(batch: ShopBatch): Promise<unknown>;
  put(pair: Pair): Promise<unknown>;
  /** Reads up to a batch of keys from the watched member's own state. */
  readWatched(keys: string[]): Promise<unknown[]>;
  /** Overwrites one key until the running members have compacted all earlier entries. */
  compactLogs(): Promise<void>;
}

/**
 * These exceed the log that a node keeps by default: 16 MiB, or with paging half its state, up to 256 MiB.
 */
const KEPT_LOG_MEGABYTES = 32;
const MAX_PAGED_LOG_MEGABYTES = 280;
const FILLER_VALUE = 'z'.repeat(1e6);

async function compactPastTail(members: SmaltiMembers, put: Shop['put'], megabytes: number): Promise<void> {
  const before = await members.leaderApplied();
  for (let i = 0; i < megabytes; i++) await put(['zz', i + FILLER_VALUE]);
  // The log is kept back to the second-newest checkpoint.
  for (const value of ['1', '2']) {
    await put(['zz', value]);
    await members.takeCheckpoint();
  }
  await members.untilCompacted(before);
}

async function openKeyspace({ path, hasDefaultOptions }: ShopOptions, directory: string): Promise<Shop> {
  const config = hasDefaultOptions ? {} : { checkpoints: FULL_COMPACTION };
  const members = await SmaltiMembers.start({ root: path, directory, config });
  const redis = new Redis(members.endpoint.port, '127.0.0.1');
  const queue = (await connectSmalti(`127.0.0.1:${members.httpPort}`)).queue<object>('mail');
  const put: Shop['put'] = (pair) => redis.set(...pair);
  return {
    members,
    put,
    putBatch: (batch) =>
      batch.kind === 'job'
        ? queue.putAll(batch.items.map(([, job]) => job))
        : redis.mset(toPairs(batch).flat()),
    async readWatched(keys) {
      const reader = new Redis(members.watchedPorts.resp, '127.0.0.1', { enableReadyCheck: false });
      await reader.readonly();
      return reader.mget(keys).finally(() => reader.disconnect());
    },
    compactLogs: () => compactPastTail(members, put, hasDefaultOptions ? KEPT_LOG_MEGABYTES : 0),
  };
}

async function openPagedService({ path, share }: ShopOptions, directory: string): Promise<Shop> {
  const serviceModule = `
    import * as library from ${JSON.stringify(join(path, 'packages/smalti/dist/index.js'))};
    import { defineShop } from ${JSON.stringify(programPath('shop-service.ts'))};
    export default { machine: defineShop(library), paging: true };`;
  const members = await SmaltiMembers.start({ root: path, directory, serviceModule });
  const { commands } = await connectService<ReturnType<typeof defineShop>>(`127.0.0.1:${members.httpPort}`);
  const put: Shop['put'] = (pair) => commands.put([pair]);
  const tailMegabytes = Math.min(KEPT_LOG_MEGABYTES + SHOP_MEGABYTES * share, MAX_PAGED_LOG_MEGABYTES);
  return {
    members,
    put,
    putBatch: (batch) => commands.put(toPairs(batch)),
    async readWatched(keys) {
      const url = `http://127.0.0.1:${members.watchedPorts.http}/queries/get?consistency=weak`;
      const answer = await fetch(url, { method: 'POST', body: JSON.stringify(keys) });
      if (!answer.ok) throw new Error(`a read is refused: ${await answer.text()}`);
      return ((await answer.json()) as { result: unknown[] }).result;
    },
    compactLogs: () => compactPastTail(members, put, tailMegabytes),
  };
}

async function openEtcd({ path, hasDefaultOptions }: ShopOptions, directory: string): Promise<Shop> {
  const members = await EtcdMembers.start(path, hasDefaultOptions ? null : SNAPSHOT_OFTEN, 3, directory);
  return {
    members,
    put: (pair) => members.putAll([pair]),
    putBatch: (batch) => members.putAll(toPairs(batch)),
    readWatched: (keys) => members.readWatched(keys),
    compactLogs: () => members.compactLogs(),
  };
}

export const SHOPS = { keyspace: openKeyspace, paged: openPagedService, etcd: openEtcd };
