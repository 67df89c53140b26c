import { autoSync } from '@smalti/auto-sync';
import { logReplay } from '@smalti/log-replay';
import { toLogger } from '@smalti/platform-node';
import { describe, expect, it } from 'vitest';
import { type FalsifyChunks, faultySnapshotSync } from '../../src/faulty-snapshot-sync.ts';
import { bulkWrite, items, KvCluster } from '../../src/kv-cluster.ts';
import { expectInstalled } from '../../src/kv-rows.ts';

const ITEMS = 3_000;

/** Each kind of false response corrupts or reorders every chunk of every reply. */
const FALSIFIERS: Readonly<Record<string, FalsifyChunks>> = {
  'damages chunks': (chunks) =>
    chunks.map((bytes) => {
      const copy = Uint8Array.from(bytes);
      const at = copy.length >> 1;
      copy[at] = (copy[at] ?? 0) ^ 1;
      return copy;
    }),
  'shortens chunks': (chunks) => chunks.map((bytes) => bytes.slice(0, -1)),
  'adds to chunks': (chunks) => chunks.map((bytes) => Uint8Array.from([...bytes, 0])),
  'gives chunks in another order': (chunks) =>
    // A single chunk cannot be reordered.
    chunks.length < 2 ? [new Uint8Array(9)] : [...chunks.slice(1), ...chunks.slice(0, 1)],
  'gives chunks without bytes': (chunks) => chunks.map(() => new Uint8Array(0)),
  'gives no chunks': () => [],
};

describe.each(Object.keys(FALSIFIERS))('a provider that %s', (lie) => {
  // The leader is asked last, and is the only honest source when all followers lie.
  it.each([
    ['one of three', 1],
    ['all followers', 2],
  ])('is named in the log, and other peers supply the data: %s', async (_, count) => {
    let faultyPeers: readonly string[] = [];
    const named = new Set<unknown>();
    const warn = (_: string, fields?: Record<string, unknown>) => void named.add(fields?.peer);
    const cluster = new KvCluster({
      sync: (id) => [
        autoSync([
          logReplay(),
          faultySnapshotSync((chunks) =>
            faultyPeers.includes(id) ? (FALSIFIERS[lie] as FalsifyChunks)(chunks) : chunks,
          ),
        ]),
      ],
      logger: (id) => toLogger(id === 'r1' && { warn }),
    });
    await cluster.ready();
    await cluster.writeEach(bulkWrite(items(ITEMS)));
    await cluster.compactLogs();
    const followers = cluster.others(await cluster.untilLeader()).map(({ id }) => id);
    faultyPeers = followers.slice(0, count);
    const reader = await cluster.addReader('r1');
    await cluster.untilEqual(reader, 20_000);
    expectInstalled(cluster, reader);
    await cluster.expectEqual(ITEMS);
    expect([...named].sort()).toEqual(faultyPeers);
    const { bySource } = reader.group.status().sync?.totals ?? {};
    const gave = Object.entries(bySource ?? {}).filter(([, chunks]) => chunks > 0);
    expect(gave.map(([id]) => id).filter((id) => faultyPeers.includes(id))).toEqual([]);
  });
});
