import { THOROUGH } from '@smalti/config/thorough';
import { type ChunkName, type Logger, SmaltiError, silentLogger, textCodec } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT, decodeRoot } from '@smalti/core/checkpoint';
import type { CheckpointOptions } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { describe, expect, it, vi } from 'vitest';
import { type JoinExtras, SimCluster } from '../../src/sim-cluster.ts';
import { type Addition, Database, DatabaseMachine, keyOf, rowOf } from './database-machine.ts';

const PERIOD_MS = 60_000;
const PAUSE_MS = 20_000;
const SIZES = THOROUGH ? [1, 3] : [1];

/** A cluster whose nodes keep their databases across restarts. */
class Cluster extends SimCluster<Addition, null, number, DatabaseMachine> {
  readonly logs: string[];
  readonly #next: { db: Database };

  constructor(size: number, options: Omit<CheckpointOptions, 'store'> = {}) {
    const logs: string[] = [];
    const log = (text: string) => void logs.push(text);
    const logger: Logger = { ...silentLogger, warn: log, error: log, with: () => logger };
    const next = { db: new Database() };
    super({
      size,
      machine: () => new DatabaseMachine(next.db),
      checkpoints: () => ({ keepBytes: 0, paging: { cacheBytes: 0 }, ...options }),
      sync: () => [snapshotSync()],
      logger: () => logger,
    });
    this.logs = logs;
    this.#next = next;
  }

  override boot(id: string, join: JoinExtras = {}) {
    this.#next.db = this.members.get(id)?.machine.db ?? new Database();
    return super.boot(id, join);
  }

  /** Returns a node's database, with its counts set to zero. */
  resetCounts(id: string): Database {
    return Object.assign(this.member(id).machine.db, { installedRows: 0, rebuilds: 0 });
  }

  async add(from: number, to: number, amount = 1): Promise<void> {
    await this.sim.complete((await this.untilLeader()).group.execute([from, to, amount]));
    await this.sim.runFor(200);
  }

  async checkpoint(): Promise<void> {
    await this.sim.complete((await this.untilLeader()).group.checkpoints.take());
    await this.sim.runFor(1_000);
  }

  /**
   * Adds 3 to the counter 200 in three checkpoints, after which the log no longer serves a node that has
   * missed them.
   */
  async advance(): Promise<void> {
    for (let round = 0; round < 3; round++) {
      await this.add(200, 201);
      await this.checkpoint();
    }
  }

  /** Deletes the leaves that hold this row from a node's store. */
  loseRow(id: string, i: number, count = 1): void {
    const { parts: chunks } = this.store(id).data;
    const lost = [...chunks].filter(([, bytes]) =>
      new RegExp(`${keyOf(i)}.${rowOf(count)}`, 's').test(Buffer.from(bytes).toString('latin1')),
    );
    expect(lost).not.toEqual([]);
    for (const [name] of lost) chunks.delete(name as ChunkName);
  }

  /** Checks that every node has this total, and computes the agreed root of another checkpoint. */
  async expectHealthy(total: number): Promise<void> {
    await this.sim.runFor(12_000);
    await this.add(0, 1);
    await this.checkpoint();
    const newest = this.leader?.group.checkpoints.list().at(-1);
    for (const { group, faults, machine } of this.running) {
      const { result } = await this.sim.complete(group.query(null, 'strong'));
      expect([result, group.status().trouble, faults]).toEqual([total + 1, null, []]);
      expect([machine.db.root, machine.db.written.size]).toEqual([newest?.root, 0]);
    }
    expect(this.logs.filter((text) => /diverged|state machine failed/.test(text))).toEqual([]);
  }
}

/**
 * Returns a cluster with 301 in 300 counters, two checkpoints and a compacted log, and one of its nodes,
 * which follows if there are several.
 */
async function setUp(size = 3, options: Omit<CheckpointOptions, 'store'> = {}) {
  const cluster = await new Cluster(size, options).ready();
  await cluster.add(0, 300);
  await cluster.checkpoint();
  await cluster.add(299, 300);
  await cluster.checkpoint();
  const { id } = size === 1 ? cluster.member('n1') : (await cluster.followers())[0];
  return { cluster, id, db: cluster.resetCounts(id) };
}

describe('a machine with its own database', () => {
  it('converts to format 2 in steps, across a crash, and rewrites no row for that', async () => {
    const options = { paging: { cacheBytes: 0, overlayBytes: 4096 }, format: DEFAULT_CHECKPOINT_FORMAT };
    const { cluster, id, db } = await setUp(3, options);
    await cluster.add(300, 1000);
    await cluster.checkpoint();
    const format = () => decodeRoot(cluster.store(id).getNow(db.root as ChunkName) as Uint8Array).format;
    expect(format().version).toBe(1);
    Reflect.deleteProperty(options, 'format');
    for (const each of cluster.ids) await cluster.restart(each);
    expect(await cluster.runUntil(() => format().unconverted !== undefined, 20_000)).toBe(true);
    cluster.crash(id);
    await cluster.boot(id);
    await cluster.add(0, 10);
    await cluster.expectHealthy(1011);
    expect(format()).toEqual({ ...DEFAULT_CHECKPOINT_FORMAT, version: 2 });
    expect(db).toMatchObject({ installedRows: 0, rebuilds: 0 });
  });

  it('writes only the rows that differ, at a restart and in a catch-up', async () => {
    const { cluster, id, db } = await setUp();
    await cluster.add(10, 15);
    await cluster.restart(id);
    await cluster.converge();
    expect(db).toMatchObject({ installedRows: 5, rebuilds: 0 });
    cluster.isolate(id);
    await cluster.add(100, 102, 0);
    await cluster.advance();
    cluster.resetCounts(id);
    cluster.heal();
    await cluster.expectHealthy(307);
    // The five rows that it had written are reset, and are also among the eight changes.
    expect([db.installedRows, db.rebuilds, cluster.syncStatus(id).totals.done]).toEqual([13, 0, 1]);
  });

  it('has its items appended if it declines the view, and takes the next one', async () => {
    const { cluster, id, db } = await setUp();
    db.root = 'ab'.repeat(32) as ChunkName;
    db.rows.set(keyOf(999), rowOf(7));
    for (let restarts = 0; restarts < 2; restarts++) await cluster.restart(id);
    await cluster.converge();
    expect(db).toMatchObject({ installedRows: 300, rebuilds: 1 });
    cluster.isolate(id);
    await cluster.advance();
    db.root = undefined;
    cluster.heal();
    await cluster.expectHealthy(304);
    expect(db).toMatchObject({ installedRows: 600, rebuilds: 2 });
  });

  it.each(SIZES)('is rebuilt in a repair, in a group of %d', async (size) => {
    const { cluster, id, db } = await setUp(size);
    cluster.loseRow(id, 299, 2);
    db.rows.set(keyOf(5), rowOf(9));
    cluster
      .member(id)
      .group.execute([299, 300, 1])
      .catch(() => {});
    await cluster.expectHealthy(302);
    expect(db.rebuilds).toBe(1);
  });

  it.runIf(THOROUGH)(
    'is rebuilt if changesSince meets a lost chunk of the earlier checkpoint in an install',
    async () => {
      const { cluster, id, db } = await setUp();
      cluster.isolate(id);
      await cluster.advance();
      cluster.loseRow(id, 200);
      cluster.heal();
      await cluster.expectHealthy(304);
      expect(db.rebuilds).toBe(1);
    },
  );

  it.each(['openSnapshot', 'installSnapshot'])(
    'starts as a sole voter, although %s meets a lost chunk of the checkpoint at which its database is',
    async (method) => {
      const { cluster, id, db } = await setUp(1);
      const earlier = structuredClone(db);
      await cluster.add(200, 201);
      await cluster.checkpoint();
      cluster.crash(id);
      Object.assign(db, earlier);
      cluster.loseRow(id, 200);
      const machine = new DatabaseMachine(db);
      const open = machine.openSnapshot.bind(machine);
      machine.openSnapshot = (view) => {
        if (method === 'openSnapshot') Array.from(view.changesSince(db.root ?? null) ?? []);
        return open(view);
      };
      await cluster.boot(id, { machine } as JoinExtras);
      await cluster.expectHealthy(302);
      expect(db.rebuilds).toBe(1);
    },
  );
});

describe('the full pass', () => {
  it('reads all rows once in each period, and otherwise only those near a change', async () => {
    const { cluster, id } = await setUp(1, { fullEveryMs: PERIOD_MS });
    const { machine } = cluster.member(id);
    const create = machine.createSnapshot.bind(machine);
    const reads: number[] = [];
    machine.createSnapshot = () => {
      const snapshot = create();
      const { items } = snapshot;
      const at = reads.push(0) - 1;
      snapshot.items = (from, to) => {
        reads[at] = (reads[at] ?? 0) + to - from;
        return items(from, to);
      };
      return snapshot;
    };
    await cluster.sim.runFor(PERIOD_MS);
    await cluster.advance();
    expect(reads.map((count) => count >= 300)).toEqual([true, ...reads.slice(1).map(() => false)]);
    expect(reads.length).toBeGreaterThanOrEqual(3);
  });

  it.each(SIZES.flatMap((size) => ['wrong', 'missing'].map((kind) => ({ kind, size }))))(
    'finds a $kind row in a group of $size, and has the database rebuilt',
    async ({ kind, size }) => {
      const { cluster, db } = await setUp(size, { fullEveryMs: PERIOD_MS });
      if (kind === 'wrong') db.rows.set(keyOf(100), rowOf(9));
      else db.rows.delete(keyOf(100));
      await cluster.sim.runFor(2 * PERIOD_MS);
      await cluster.expectHealthy(301);
      expect(db.rebuilds).toBe(1);
    },
  );

  it('reads a snapshot that is never stored, because a stored one may serve its view', async () => {
    const { cluster, id, db } = await setUp(1, { fullEveryMs: PERIOD_MS });
    const { machine } = cluster.member(id);
    const create = machine.createSnapshot.bind(machine);
    machine.createSnapshot = () => {
      const snapshot = create();
      const { stored } = snapshot;
      snapshot.stored = (view) => {
        snapshot.items = (from, to) => view.items(from, to);
        stored?.(view);
      };
      return snapshot;
    };
    db.rows.set(keyOf(100), rowOf(9));
    await cluster.sim.runFor(2 * PERIOD_MS);
    expect(db.rebuilds).toBe(1);
  });

  function countSnapshots(machine: DatabaseMachine) {
    const create = machine.createSnapshot.bind(machine);
    const snapshots = { open: 0 };
    machine.createSnapshot = () => {
      const snapshot = create();
      snapshots.open += 1;
      const release = () => {
        snapshots.open -= 1;
        snapshot.release();
      };
      return { ...snapshot, release };
    };
    return snapshots;
  }

  /** Returns a sole voter whose full pass has just begun, and takes about a second. */
  async function setUpInFullPass() {
    const paging = { overlayBytes: 4_096 };
    const { cluster, id, db } = await setUp(1, { fullEveryMs: PERIOD_MS, cutBytesPerSecond: 65_536, paging });
    await cluster.add(300, 1_000);
    await cluster.checkpoint();
    const { machine, group } = cluster.member(id);
    const snapshots = countSnapshots(machine);
    const { root } = db;
    await cluster.until('a checkpoint is stored', () => db.root !== root, 2 * PERIOD_MS);
    return { cluster, id, db, group, snapshots };
  }

  it('delays the vote, but neither writes nor private checkpoints', async () => {
    const { cluster, db, group, snapshots } = await setUpInFullPass();
    const marker = group.status().checkpoints?.open?.marker;
    for (let i = 0; i < 100; i += 10) await cluster.sim.complete(group.execute([i, i + 10, 1]));
    expect(group.status().checkpoints).toMatchObject({ open: { marker, own: null }, cutting: { marker } });
    await cluster.expectHealthy(1_101);
    expect([db.rebuilds, snapshots.open]).toEqual([0, 0]);
  });

  it('releases its snapshot when the node stops, and is repeated after the restart', async () => {
    const { cluster, id, db, snapshots } = await setUpInFullPass();
    await cluster.sim.complete(cluster.member(id).node.close());
    expect(snapshots.open).toBe(0);
    db.rows.set(keyOf(100), rowOf(9));
    await cluster.restart(id);
    await cluster.expectHealthy(1_001);
    expect(db.rebuilds).toBe(1);
  });

  /**
   * Returns a cluster in which some followers have a wrong row, and their full passes have begun and pause
   * for `PAUSE_MS`.
   */
  async function setUpInPausedPasses(count: number) {
    const { cluster } = await setUp(3, { fullEveryMs: PERIOD_MS, abandonMs: PAUSE_MS / 4 });
    const followers = (await cluster.followers()).slice(0, count).map(({ id, machine, sim, group }) => {
      const db = cluster.resetCounts(id);
      // The row keeps its number, because another sum would show in the results of commands.
      db.rows.set(keyOf(100), rowOf(1).trim());
      const { root } = db;
      const pause = { hasBegun: false };
      // The first slice after `stored` belongs to the full pass.
      const waitMs = (): number => {
        if (pause.hasBegun || db.root === root) return 0;
        pause.hasBegun = true;
        return PAUSE_MS;
      };
      Object.assign(sim.ports.scheduler, { pacer: { worked() {}, waitMs } });
      return { id, db, group, pause, snapshots: countSnapshots(machine) };
    });
    await cluster.until(
      'the passes pause',
      () => followers.every(({ pause }) => pause.hasBegun),
      2 * PERIOD_MS,
    );
    const follower = followers[0] ?? expect.fail();
    expect(follower.snapshots.open).toBe(1);
    return { cluster, ...follower };
  }

  it('goes on beside later checkpoints, and still finds a wrong row', async () => {
    const { cluster, db, snapshots } = await setUpInPausedPasses(1);
    await cluster.advance();
    const newest = cluster.leader?.group.checkpoints.list().at(-1);
    expect([db.root, db.rebuilds, snapshots.open]).toEqual([newest?.root, 0, 1]);
    await cluster.sim.runFor(PAUSE_MS);
    await cluster.expectHealthy(304);
    expect([db.rebuilds, snapshots.open]).toEqual([1, 0]);
  });

  it('ends at an install, and is repeated at the next marker', async () => {
    const { cluster, id, db, snapshots } = await setUpInPausedPasses(1);
    cluster.isolate(id);
    await cluster.advance();
    cluster.heal();
    await cluster.until('the install', () => cluster.syncStatus(id).totals.done === 1, PAUSE_MS / 2);
    expect([db.rebuilds, snapshots.open]).toEqual([0, 0]);
    await cluster.advance();
    await cluster.expectHealthy(307);
    expect([db.rebuilds, snapshots.open]).toEqual([1, 0]);
  });

  it('ends when its marker is abandoned, and is repeated at the next marker', async () => {
    const { cluster, db, group, snapshots } = await setUpInPausedPasses(2);
    await cluster.until('the outcome', () => group.status().checkpoints?.open === null, PAUSE_MS / 2);
    expect(cluster.logs.join()).toContain('was abandoned');
    expect([db.rebuilds, snapshots.open]).toEqual([0, 0]);
    await cluster.advance();
    await cluster.expectHealthy(304);
    expect([db.rebuilds, snapshots.open]).toEqual([1, 0]);
  });

  it('stops a machine whose commands write past its PagedStore', async () => {
    const { cluster, id, db } = await setUp(1, { fullEveryMs: PERIOD_MS });
    const { machine, group } = cluster.member(id);
    const apply = machine.apply.bind(machine);
    machine.apply = (command) => {
      db.rows.set(keyOf(100), rowOf(9));
      return apply(command);
    };
    await cluster.add(0, 1);
    await cluster.sim.runFor(2 * PERIOD_MS);
    expect([db.rebuilds, group.status().trouble]).toEqual([1, expect.stringContaining('PagedStore')]);
  });
});

describe.runIf(THOROUGH)('a failed install', () => {
  it('that the store refuses releases the view, and applying resumes for the next attempt', async () => {
    const { cluster, id, db } = await setUp();
    cluster.isolate(id);
    await cluster.advance();
    const open = vi.spyOn(cluster.member(id).machine, 'openSnapshot');
    vi.spyOn(cluster.store(id), 'commit').mockImplementationOnce((_, done) =>
      cluster.sim.node(id).ports.scheduler.endOfTurn(() => done(new SmaltiError('STORAGE_FULL', 'full'))),
    );
    cluster.heal();
    await cluster.expectHealthy(304);
    expect([open.mock.calls.length, db.installedRows, db.rebuilds]).toEqual([2, 1, 0]);
    expect(() => open.mock.calls[0]?.[0].items(0, 0)).toThrow('was released');
  });

  it('by an error of the machine stops the node, and a restart completes it', async () => {
    const { cluster, id, db } = await setUp();
    cluster.isolate(id);
    await cluster.advance();
    const { machine, group } = cluster.member(id);
    machine.installSnapshot = () => {
      throw new Error('the database is locked');
    };
    cluster.heal();
    await cluster.sim.runFor(10_000);
    await expect(cluster.sim.complete(group.query(null, 'weak'))).rejects.toMatchObject({
      code: 'MACHINE_FAILED',
      message: expect.stringContaining('the database is locked'),
    });
    await cluster.restart(id);
    cluster.logs.length = 0;
    await cluster.expectHealthy(304);
    expect(db).toMatchObject({ installedRows: 1, rebuilds: 0 });
  });
});

describe('a lost chunk in a batch hook', () => {
  it.each(
    [
      ['beginBatch', 'throws'],
      ['beginBatch', 'catches'],
      ['endBatch', 'throws'],
      ['endBatch', 'catches'],
    ].slice(0, THOROUGH ? undefined : 1),
  )('is repaired, and every batch is whole, if %s %s the error', async (hook, reaction) => {
    const { cluster, id, db } = await setUp();
    const machine = new DatabaseMachine(db);
    const calls: string[] = [];
    const read = (name: string) => {
      try {
        if (name === hook) machine.store.get(textCodec.encode(keyOf(100)));
      } catch (error) {
        if (reaction === 'throws') throw error;
      }
    };
    const apply = machine.apply.bind(machine);
    Object.assign(machine, {
      beginBatch: () => [read('beginBatch'), calls.push('(')],
      apply: (command: Addition) => calls.push('a') && apply(command),
      endBatch: () => [calls.push(')'), read('endBatch')],
      emptySnapshot: () => calls.push('e') && DatabaseMachine.prototype.emptySnapshot.call(machine),
    });
    cluster.crash(id);
    await cluster.boot(id, { machine } as JoinExtras);
    await cluster.converge();
    cluster.loseRow(id, 100);
    await cluster.add(0, 1);
    await cluster.expectHealthy(302);
    expect(db.rebuilds).toBe(1);
    expect(calls.join('')).toMatch(/^(\(a*\)|e)+$/);
  });
});
