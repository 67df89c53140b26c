import {
  type DefinedMachine,
  defineMachine,
  defineService,
  type MachineCommand,
  type MachineMap,
  type MachineQuery,
  mapOf,
} from '@smalti/machine';
import type { AnyStateSync } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { SimCluster, type SimClusterOptions } from '../../src/sim-cluster.ts';

export const KIB = 1024;

type Rows = [prefix: string, text: string, count: number];

function setRows(rows: MachineMap<string>, [prefix, text, count]: Rows): void {
  for (let i = 0; i < count; i++) rows.set(`${prefix} ${i}`, text);
}

const blobs = defineMachine({
  name: 'example.com/blobs',
  state: { rows: mapOf<string>() },
  commands: { set: ({ rows }, input: Rows) => setRows(rows, input) },
  queries: { count: ({ rows }) => rows.size },
});

export const blobService = defineService({
  name: 'example.com/blobs',
  state: { rows: mapOf<string>() },
  commands: { set: ({ rows }, input: Rows) => setRows(rows, input) },
  queries: {},
});

interface BlobsOptions extends Pick<SimClusterOptions<DefinedMachine>, 'size' | 'checkpoints' | 'tap'> {
  readonly machine?: () => DefinedMachine;
  readonly sync?: () => AnyStateSync[];
}

/** A cluster with large values, whose checkpoints can take virtual time. */
export class BlobsCluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  /** The pause after each time slice of a node's background work, in milliseconds. A slice reads 128 KiB. */
  readonly sliceMs: Map<string, number>;
  /** The nodes that were stalled after any write. */
  readonly stalled = new Set<string>();
  writes = 0;

  constructor({ machine = blobs, sync = () => [snapshotSync()], ...options }: BlobsOptions) {
    const sliceMs = new Map<string, number>();
    super({
      ...options,
      machine: () => machine(),
      sync,
      alterStore: ({ identity }, { ports }) =>
        Object.assign(ports.scheduler, {
          pacer: { worked() {}, waitMs: () => sliceMs.get(identity.node) ?? 0 },
        }),
    });
    this.sliceMs = sliceMs;
  }

  /**
   * Writes rows of this size through the leader, by default under new keys. Returns the virtual milliseconds
   * that the call has taken.
   */
  async write(bytes: number, { key = `key ${this.writes}`, rows = 1 } = {}): Promise<number> {
    const { group } = await this.untilLeader();
    const began = this.sim.now;
    const command = blobs.command('set', [key, `${this.writes++}`.padEnd(bytes), rows]);
    await this.sim.complete(group.execute(command, { timeoutMs: 30_000 }));
    for (const { id, group } of this.running) if (group.status().stall != null) this.stalled.add(id);
    return this.sim.now - began;
  }

  async count(id: string): Promise<unknown> {
    return (await this.sim.complete(this.member(id).group.query(blobs.query('count', undefined), 'strong')))
      .result;
  }
}
