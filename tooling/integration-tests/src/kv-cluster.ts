import { autoSync } from '@smalti/auto-sync';
import { BASE_VERSION } from '@smalti/core-internal';
import { logReplay } from '@smalti/log-replay';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/node-cluster';
import type { AnyStateSync } from '@smalti/raft';
import { type SnapshotSyncOptions, snapshotSync } from '@smalti/snapshot-sync';
import { expect } from 'vitest';
import { type Member, SimCluster, type SimClusterOptions } from './sim-cluster.ts';

export type KvMember = Member<KvCommand, KvQuery, KvResult, KvMachine>;

/** The number of concurrent calls, which stays below a group handle's limit on pending calls. */
const CONCURRENCY = 1_000;
/** A long write timeout, in milliseconds, because many writes queue behind each other. */
const LONG_TIMEOUT = { timeoutMs: 120_000 };
/** The nodes through which a read-only node can join. */
const JOIN_ADDRESSES: readonly string[] = ['n1', 'n2', 'n3'];

export interface KvClusterOptions extends Partial<SimClusterOptions<KvMachine>> {
  readonly snapshotSync?: SnapshotSyncOptions;
}

/** Returns the reference cluster's sync strategies, with the given snapshot sync options. */
export function kvStrategies(options: SnapshotSyncOptions = {}): readonly AnyStateSync[] {
  return [autoSync([logReplay(), snapshotSync(options)])];
}

/**
 * A cluster of the reference state machine. By default it keeps the shortest possible log, and takes
 * checkpoints only on request.
 */
export class KvCluster extends SimCluster<KvCommand, KvQuery, KvResult, KvMachine> {
  constructor({ snapshotSync: syncOptions, ...options }: KvClusterOptions = {}) {
    const sync = () => kvStrategies(syncOptions);
    super({ machine: () => new KvMachine(), checkpoints: { keepBytes: 0 }, sync, ...options });
  }

  /** Starts a node that never votes. */
  async addReader(id: string): Promise<KvMember> {
    return await this.boot(id, { peers: {}, join: JOIN_ADDRESSES, preference: 'observer' });
  }

  /** Writes each command separately, through a leader or a follower. */
  async writeEach(commands: readonly KvCommand[], by: KvMember = this.member('n1')): Promise<void> {
    for (let from = 0; from < commands.length; from += CONCURRENCY) {
      const calls = commands
        .slice(from, from + CONCURRENCY)
        .map((command) => by.group.execute(command, LONG_TIMEOUT));
      await this.sim.complete(Promise.all(calls), LONG_TIMEOUT.timeoutMs);
    }
  }

  /**
   * Takes two checkpoints and waits until every running node has compacted its log past its current last
   * entry. Two are needed, because the log is kept back to the second-newest checkpoint.
   */
  async compactLogs(): Promise<void> {
    const { checkpoints } = this.member('n1').group;
    const { marker } = await this.sim.complete(checkpoints.take(), 60_000);
    // A second checkpoint requires a new committed entry.
    await this.writeEach([{ op: 'del', keys: ['what is not there'] }]);
    await this.sim.complete(checkpoints.take(), 60_000);
    const cut = (): boolean => this.running.every(({ group }) => group.status().log.first > marker.index);
    expect(await this.sim.runUntil(cut, 60_000), this.describe()).toBe(true);
  }

  /**
   * Runs until the node has applied everything its leader has committed by now. Returns the milliseconds
   * elapsed.
   */
  async untilEqual({ group }: KvMember, limitMs: number): Promise<number> {
    const began = this.sim.now;
    const end = (await this.untilLeader()).group.status().committed.index;
    const found = await this.sim.runUntil(() => group.status().applied.index >= end, limitMs);
    expect(found, this.describe()).toBe(true);
    return this.sim.now - began;
  }

  /** Asserts that all running nodes hold the same state, with `size` keys. */
  async expectEqual(size: number): Promise<void> {
    await this.converge(60_000);
    const digests = await Promise.all(this.running.map(({ machine }) => machine.capture().digest()));
    expect(new Set(digests).size, this.describe()).toBe(1);
    expect(this.running.map(({ machine }) => machine.size)).toEqual(this.running.map(() => size));
  }
}

/** Returns `count` keys starting at `first`, with values of about `bytes` bytes. */
export function items(count: number, first = 0, bytes = 10): [string, string][] {
  return Array.from({ length: count }, (_, i) => {
    const name = String(first + i).padStart(8, '0');
    return [`key ${name}`, `${name} `.repeat(Math.ceil(bytes / 9)).slice(0, bytes)];
  });
}

/** Returns one command per item. */
export function singleWrites(all: readonly (readonly [string, string])[]): KvCommand[] {
  return all.map(([key, value]) => ({ op: 'set', key, value, when: 'always', expiry: 'never', get: false }));
}

/** Returns one command that sets all items. */
export function bulkWrite(all: readonly (readonly [string, string])[]): KvCommand[] {
  return [{ op: 'mset', items: all }];
}

/**
 * Returns the keyspace of an earlier release that supports up to `version`. Its group begins at version 1,
 * and its leader waits for every member before it raises that.
 */
export function releasedKeyspace(version: number): KvMachine {
  return Object.assign(new KvMachine(), { version, [BASE_VERSION]: 1 });
}
