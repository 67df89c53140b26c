import { type Index, type Logger, silentLogger } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import {
  type DefinedMachine,
  defineMachine,
  type MachineCommand,
  type MachineQuery,
  mapOf,
} from '@smalti/machine';
import type { AnyStateSync } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it } from 'vitest';
import { SimCluster, type SimClusterOptions } from '../../src/sim-cluster.ts';

const rowsMachine = defineMachine({
  name: 'example.com/rows',
  state: { rows: mapOf<string>() },
  commands: { put: ({ rows }, [key, value]: [string, string]) => void rows.set(key, value) },
  queries: {},
});

class Cluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  readonly warnings: string[];
  /** Every `trouble` that a node has shown after a write. */
  readonly troubles = new Set<string>();
  #writeCount = 0;

  constructor(options: Partial<SimClusterOptions<DefinedMachine>>) {
    const warnings: string[] = [];
    const logger: Logger = { ...silentLogger, warn: (text) => void warnings.push(text), with: () => logger };
    const sync = () => [options.checkpoints === undefined ? logReplay() : snapshotSync()];
    super({ machine: () => rowsMachine(), sync, logger: () => logger, ...options });
    this.warnings = warnings;
  }

  /** Starts a write of 2 kB at each interval. */
  async write(count: number, everyMs = 1_000): Promise<void> {
    for (let i = 0; i < count; i++) {
      const key = `row ${this.#writeCount++}`;
      this.leader?.group.execute(rowsMachine.command('put', [key, key.padEnd(2_000)])).catch(() => {});
      await this.sim.runFor(everyMs);
      for (const { group } of this.running) {
        const { trouble } = group.status();
        if (trouble !== null) this.troubles.add(trouble);
      }
    }
  }
}

describe('a disk that finishes each call slowly', () => {
  const paged = { hasChunkStore: true, checkpoints: { keepBytes: 0, paging: { overlayBytes: 4_096 } } };

  it('stalls no checkpoint, until it hangs', async () => {
    const cluster = await new Cluster({ size: 1, ...paged }).ready();
    const { group } = cluster.member('n1');
    cluster.chunkDisk('n1').latency = () => 2_000;
    cluster.warnings.length = 0;
    await cluster.write(90);
    expect([...cluster.troubles, ...cluster.warnings]).toEqual([]);
    expect(group.status().checkpoints?.kept).not.toEqual([]);
    cluster.chunkDisk('n1').hangSyncs();
    await cluster.write(30);
    expect(group.status().stall?.waitsFor).toBe('its disk to write a checkpoint');
  });

  it('stalls no install', async () => {
    const cluster = await new Cluster({ hasChunkStore: true, checkpoints: { keepBytes: 0 } }).ready();
    const leader = await cluster.untilLeader();
    const [{ id, group }] = await cluster.followers();
    cluster.isolate(id);
    for (let i = 0; i < 3; i++) {
      await cluster.write(5);
      await cluster.sim.complete(leader.group.checkpoints.take());
    }
    cluster.chunkDisk(id).latency = () => 2_000;
    cluster.heal();
    await cluster.write(60);
    expect([...cluster.troubles]).toEqual([]);
    expect(group.status().log.first).toBeGreaterThan(15);
    expect(group.status().applied).toEqual(leader.group.status().applied);
  });

  it('stalls no log that starts new segments', async () => {
    const cluster = await new Cluster({ storage: 'wal', join: { timing: { diskStallMs: 60_000 } } }).ready();
    for (const { sim } of cluster.running)
      sim.disk.latency = ({ kind }) => (kind.startsWith('sync') ? 1_300 : 300);
    await cluster.write(80, 300);
    expect([...cluster.troubles, ...cluster.warnings]).toEqual([]);
    expect(cluster.leader?.group.status().applied.index).toBeGreaterThan(60);
  });
});

it('a leader reports that it commits nothing while only small messages arrive', async () => {
  const cluster = await new Cluster({ tap: {} }).ready();
  const { group } = await cluster.untilLeader();
  const ids = (await cluster.followers()).map(({ id }) => id).join(', ');
  let maxBytes = 1_000;
  cluster.tap.arrive = (deliver, _, bytes) => bytes.length <= maxBytes && deliver();
  await cluster.write(1, 30_000);
  expect(group.status().trouble).toMatch(new RegExp(`commits nothing: .* ${ids}\\. `));
  expect(cluster.warnings.filter((text) => text.includes('commits nothing'))).toHaveLength(1);
  maxBytes = Number.POSITIVE_INFINITY;
  await cluster.converge();
  expect(group.status().trouble).toBeNull();
});

describe('a log that is not compacted', () => {
  /** Starts a sole member whose second strategy allows compaction up to the given index. */
  function start(limit: (committed: number) => number | null = () => null): Promise<Cluster> {
    const holder: AnyStateSync = {
      ...snapshotSync(),
      name: 'holder',
      createProvider: () => ({
        receive: () => false,
        safeToPrunePrefix: (cx) => limit(cx.committed.index) as Index | null,
      }),
    };
    const checkpoints = { keepBytes: 0, everyBytes: 4_096 };
    return new Cluster({ size: 1, checkpoints, sync: () => [snapshotSync(), holder] }).ready();
  }

  it('is reported once with the strategy that holds it, until that lets go', async () => {
    let limit: number | null = 5;
    const cluster = await start(() => limit);
    await cluster.write(20);
    expect([...cluster.troubles]).toEqual([]);
    await cluster.write(2, 160_000);
    expect([...cluster.troubles]).toEqual([expect.stringMatching(/not compacted: .*holder .* after 5/)]);
    expect(cluster.warnings).toHaveLength(1);
    limit = null;
    await cluster.sim.runFor(11_000);
    expect(cluster.member('n1').group.status().trouble).toBeNull();
  });

  it('is reported if no checkpoint becomes agreed', async () => {
    const cluster = await start();
    const store = cluster.store('n1');
    const commit = store.commit.bind(store);
    store.commit = (manifest, done) => void (manifest.agreed || commit(manifest, done));
    await cluster.write(60);
    await cluster.write(1, 300_000);
    expect([...cluster.troubles]).toEqual([
      expect.stringMatching(/not compacted: .*no new agreed checkpoint/),
    ]);
  });

  it('is not reported for a strategy that keeps a tail, in a busy or an idle group', async () => {
    const cluster = await start((committed) => Math.max(0, committed - 15));
    await cluster.write(25, 15_000);
    await cluster.write(1, 320_000);
    expect([...cluster.troubles, ...cluster.warnings]).toEqual([]);
  });
});
