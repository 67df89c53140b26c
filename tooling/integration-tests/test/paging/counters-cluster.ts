import { type ChunkName, type Logger, silentLogger } from '@smalti/core';
import {
  type DefinedMachine,
  defineMachine,
  type MachineCommand,
  type MachineQuery,
  mapOf,
} from '@smalti/machine';
import type { CheckpointOptions } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { expect } from 'vitest';
import { SimCluster, type SimClusterOptions } from '../../src/sim-cluster.ts';

const keyOf = (i: number) => `key ${String(i).padStart(5, '0')}`;
export const counters = defineMachine({
  name: 'example.com/counters',
  state: { rows: mapOf<{ count: number; text: string }>() },
  commands: {
    add: ({ rows }, [from, to]: [number, number]) => {
      for (let i = from; i < to; i++)
        rows.update(keyOf(i), (row) => ({ count: (row?.count ?? 0) + 1, text: `${i} `.repeat(20) }));
    },
    // A careless handler, which turns any error into a result.
    sum: ({ rows }) => {
      try {
        return [...rows.values()].reduce((sum, { count }) => sum + count, 0);
      } catch {
        return -1;
      }
    },
  },
  queries: {
    total: ({ rows }) => {
      try {
        return [...rows.values()].reduce((sum, { count }) => sum + count, 0);
      } catch {
        return -1;
      }
    },
  },
});
export const TOTAL = counters.query('total', undefined);
export const PAGING = { cacheBytes: 0, overlayBytes: 1 << 20 };

export type Options = Omit<CheckpointOptions, 'store'>;

export class Cluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  readonly logs: string[];

  constructor(
    size: number,
    checkpoints: (id: string) => Options,
    machine: () => DefinedMachine = counters,
    more: Partial<SimClusterOptions<DefinedMachine>> = {},
  ) {
    const logs: string[] = [];
    const log = (text: string) => void logs.push(text);
    const logger: Logger = { ...silentLogger, warn: log, error: log, with: () => logger };
    super({
      size,
      machine,
      checkpoints: (id) => ({ keepBytes: 0, ...checkpoints(id) }),
      sync: () => [snapshotSync()],
      logger: () => logger,
      ...more,
    });
    this.logs = logs;
  }

  async add(from: number, to: number): Promise<void> {
    await this.sim.complete((await this.untilLeader()).group.execute(counters.command('add', [from, to])));
  }

  /** Returns the chunks that the checkpoint has added to the leader's store. */
  async checkpoint(): Promise<ChunkName[]> {
    const { id, group } = await this.untilLeader();
    const before = new Set(this.store(id).data.parts.keys());
    await this.sim.complete(group.checkpoints.take());
    await this.sim.runFor(1_000);
    const isLeaf = (bytes: Uint8Array) => bytes[0] === 1 && Buffer.from(bytes).includes('key 0');
    return [...this.store(id).data.parts].flatMap(([name, bytes]) =>
      !before.has(name) && isLeaf(bytes) ? [name] : [],
    );
  }

  loseChunk(id: string, chunk: ChunkName | undefined): void {
    expect(this.store(id).data.parts.delete(chunk as ChunkName)).toBe(true);
  }

  async total(id: string, consistency: 'weak' | 'strong' = 'strong'): Promise<unknown> {
    return (await this.sim.complete(this.member(id).group.query(TOTAL, consistency))).result;
  }

  paging(id: string) {
    return this.member(id).group.status().checkpoints?.paging;
  }

  untilServing(id: string): Promise<void> {
    return this.sim.complete(this.member(id).group.when.online({ timeoutMs: 60_000 }), 70_000);
  }

  /** Takes a checkpoint, and checks that every node has computed the agreed root and has this total. */
  async expectHealthy(total: number): Promise<void> {
    await this.add(0, 1);
    await this.checkpoint();
    const newest = this.running.map(({ group }) => group.checkpoints.list().at(-1));
    for (const [i, { id, group, faults }] of this.running.entries()) {
      expect(newest[i]).toEqual({ ...newest[0], agreed: true });
      expect([await this.total(id), group.status().trouble, faults]).toEqual([total + 1, null, []]);
    }
    expect(this.logs.filter((text) => /diverged|state machine failed/.test(text))).toEqual([]);
  }
}

/**
 * Returns a cluster with two checkpoints and a compacted log, with the leaves that both share and those of
 * the second alone.
 */
export async function setUp(
  size = 3,
  options: (id: string) => Options = () => ({ paging: PAGING }),
  machine?: () => DefinedMachine,
) {
  const cluster = await new Cluster(size, options, machine).ready();
  await cluster.add(0, 300);
  const shared = await cluster.checkpoint();
  await cluster.add(300, 400);
  const newest = await cluster.checkpoint();
  await cluster.add(0, 1);
  return { cluster, shared: shared[2], newest: newest.at(-1) };
}

/** Delays each call of a method of a node's checkpoint store. */
export function slowDown(cluster: Cluster, id: string, method: 'get' | 'commit', ms: number): void {
  const store = cluster.store(id);
  const call = store[method].bind(store);
  store[method] = (what: unknown, done: unknown) =>
    void cluster.sim.node(id).ports.clock.setTimer(ms, () => call(what as never, done as never));
}
