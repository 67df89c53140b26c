import { delayZeroTimers } from '@smalti/config/late-timers';
import { Leaks } from '@smalti/config/leaks';
import { often, oneIn, seeds, THOROUGH } from '@smalti/config/thorough';
import type { CheckpointView, ChunkName } from '@smalti/core';
import type { DefinedMachine } from '@smalti/machine';
import { SimRandom } from '@smalti/simulator';
import type { MemoryStore } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { Cluster, counters, PAGING, TOTAL } from './counters-cluster.ts';

const ROWS = 24;
/** Small chunks give a small state a tree with several leaves. */
const FORMAT = { version: 1, minBytes: 256, targetBytes: 512, maxBytes: 1024 };
/** This time covers the longest pause between two attempts of a repair several times. */
const MAX_RECOVERY_MS = 120_000;

/** Where a repair finds intact data. Damage spares that source, although reads of it may fail for a while. */
const SOURCES = {
  'its peers': { size: 3, keepBytes: 0, sparesOlder: false },
  'its whole log': { size: 1, keepBytes: 1 << 20, sparesOlder: false },
  'its older checkpoint': { size: 1, keepBytes: 0, sparesOlder: true },
};
type Source = keyof typeof SOURCES;

/**
 * A machine with a database reads the whole view while it opens or installs it, or declines the view to have
 * its items appended.
 */
const VIEW_USES = ['on demand', 'open', 'install', 'declined'] as const;

function countersThatRead(use: (typeof VIEW_USES)[number]): DefinedMachine {
  const machine = counters();
  const [open, install] = [machine.openSnapshot?.bind(machine), machine.installSnapshot.bind(machine)];
  let opened: CheckpointView | undefined;
  machine.openSnapshot = (view, ...rest) => {
    opened = view;
    if (use === 'open') view.items(0, view.length);
    return use === 'declined' && view.root !== null ? null : (open?.(view, ...rest) ?? null);
  };
  machine.installSnapshot = (snapshot) => {
    if (use === 'install') opened?.items(0, opened.length);
    install(snapshot);
  };
  return machine;
}

/** Spreads a replay over many events. */
function readEntriesSingly(store: MemoryStore): void {
  const openGroup = store.openGroup.bind(store);
  store.openGroup = (group, done) =>
    openGroup(group, (error, log) => {
      const read = log.read.bind(log);
      log.read = (from, to, _, finish) => read(from, to, 1, finish);
      done(error, log);
    });
}

/** A paged node with two checkpoints, whose store has faults while the node repairs its state. */
class Victim {
  readonly cluster: Cluster;
  readonly id = 'n1';
  /** Runs before each asynchronous call of the store. */
  onStoreCall = (): void => {};
  /** After `intactReads` more reads, `failingReads` of them fail. */
  intactReads = 0;
  failingReads = 0;
  /** The store still has these chunks, but cannot read them until they are put again. */
  readonly badSectors = new Set<ChunkName>();
  /** The chunks that may be damaged. */
  targets: ChunkName[] = [];
  /** The leaves of the newest checkpoint, in the order of their keys. */
  leaves: ChunkName[] = [];
  readonly #source: (typeof SOURCES)[Source];
  readonly #leaks = new Leaks();
  readonly #problems: string[] = [];
  /**
   * A read must give at least the total of an earlier read, and at most that of the writes that were sent.
   */
  readonly #totals = { min: 2 * ROWS, max: 2 * ROWS };
  #acknowledgedTotal = 2 * ROWS;

  constructor(source: Source, seed: number) {
    this.#source = SOURCES[source];
    const { size, keepBytes } = this.#source;
    const machine = () => countersThatRead(VIEW_USES[seed % VIEW_USES.length] ?? 'on demand');
    this.cluster = new Cluster(size, () => ({ paging: PAGING, keepBytes, format: FORMAT }), machine, {
      seed,
      join: { limits: { windowBytes: 1 } },
      alterStore: readEntriesSingly,
    });
    delayZeroTimers(this.cluster.sim, new SimRandom(`timers ${seed}`));
  }

  async start(callMs: number): Promise<this> {
    const { cluster, id } = this;
    await cluster.ready();
    const { parts } = cluster.store(id).data;
    await cluster.add(0, ROWS);
    await cluster.checkpoint();
    const spared = this.#source.sparesOlder ? [...parts.keys()] : [];
    await cluster.add(0, ROWS);
    this.leaves = await cluster.checkpoint();
    this.targets = [...parts.keys()].filter((name) => !spared.includes(name));
    this.#interceptStore(callMs);
    return this;
  }

  #interceptStore(callMs: number): void {
    const store = this.cluster.store(this.id);
    const { get, getNow, put, commit, drop, lease } = store;
    const fails = (name: ChunkName) =>
      this.badSectors.has(name) || (this.intactReads-- <= 0 && this.failingReads-- > 0);
    const later = (call: () => void): void => {
      this.cluster.sim.node(this.id).process.post(callMs, 'store call', () => {
        this.onStoreCall();
        call();
      });
    };
    store.getNow = (name) => (fails(name) ? null : getNow.call(store, name));
    store.get = (name, done) => later(() => (fails(name) ? done(null, null) : get.call(store, name, done)));
    store.commit = (manifest, done) => later(() => commit.call(store, manifest, done));
    store.lease = (root, untilMs) => {
      const taken = lease.call(store, root, untilMs);
      return untilMs < Number.MAX_SAFE_INTEGER ? taken : this.#leaks.until('lease', taken, 'release');
    };
    store.drop = (anchor, done) => {
      if (this.isRepairing) this.#problems.push(`dropped the checkpoint at ${anchor.index} during a repair`);
      drop.call(store, anchor, done);
    };
    store.put = (chunks, done) => {
      this.onStoreCall();
      for (const name of chunks.keys()) this.badSectors.delete(name);
      put.call(store, chunks, done);
    };
  }

  get isRepairing(): boolean {
    return this.cluster.member(this.id).group.status().checkpoints?.diverged != null;
  }

  corrupt(name: ChunkName | undefined): void {
    const { parts } = this.cluster.store(this.id).data;
    if (name !== undefined && parts.has(name)) parts.set(name, new Uint8Array(9));
  }

  /** Reads all rows, and resolves with false if the node refuses that. */
  async read(): Promise<boolean> {
    const totals = this.#totals;
    try {
      const total = (await this.cluster.member(this.id).group.query(TOTAL, 'weak')).result as number;
      if (total < totals.min || total > totals.max) this.#problems.push(`read ${total} after ${totals.min}`);
      totals.min = total;
      return true;
    } catch (error) {
      if ((error as { code?: string }).code !== 'OFFLINE') this.#problems.push(String(error));
      return false;
    }
  }

  /**
   * Runs the simulation, and reads after each event at which a replay has not reached the earlier state yet.
   */
  async runFor(ms: number): Promise<void> {
    const [{ sim }, { group }] = [this.cluster, this.cluster.member(this.id)];
    const [end, before] = [sim.now + ms, group.status().applied.index];
    await sim.runUntil(() => {
      if (this.#source.size === 1 && group.status().applied.index < before) void this.read();
      return false;
    }, ms);
    await sim.run(end);
  }

  write(row: number): void {
    this.#totals.max++;
    const written = this.cluster.running.at(-1)?.group.execute(counters.command('add', [row, row + 1]));
    written?.then(
      () => this.#acknowledgedTotal++,
      () => {},
    );
  }

  requestCheckpoint(): void {
    this.cluster.running
      .at(-1)
      ?.group.checkpoints.take()
      .catch(() => {});
  }

  /**
   * Reads until the node has served for a while. It must then agree with its peers, and have every
   * acknowledged write.
   */
  async expectRecovery(): Promise<void> {
    const { cluster, id } = this;
    const { sim } = cluster;
    const end = sim.now + MAX_RECOVERY_MS;
    for (let served = 0; served < 3; await sim.runFor(500)) {
      served = (await sim.complete(this.read())) ? served + 1 : 0;
      if (sim.now > end) expect.fail(`the node is not repaired: ${cluster.logs.slice(-5).join('\n')}`);
    }
    this.onStoreCall = () => {};
    const total = (await cluster.total(id)) as number;
    expect(this.#problems).toEqual([]);
    expect(total).toBeGreaterThanOrEqual(this.#acknowledgedTotal);
    await cluster.expectHealthy(total);
    // Only the view of the newest checkpoint may keep chunks from being collected.
    await sim.runFor(1_000);
    expect(this.#leaks.remaining.length).toBeLessThanOrEqual(1);
  }
}

describe.each(Object.keys(SOURCES) as Source[])('a node that repairs its state from %s', (source) => {
  const fixedSeeds = source === 'its peers' ? [2, 3] : [1, 2, 3, 4];

  it.each(seeds(fixedSeeds, 100))(
    'recovers from read errors and new damage meanwhile, with seed %i',
    async (seed) => {
      const random = new SimRandom(`${source} ${seed}`);
      const victim = await new Victim(source, seed).start(random.pick([0, 1, 20]));
      const faults = [
        () => victim.corrupt(random.pick(victim.targets)),
        () => victim.corrupt(random.pick(victim.leaves)),
        () => victim.badSectors.add(random.pick(victim.targets)),
        () => Object.assign(victim, { intactReads: random.below(30), failingReads: random.pick([1, 1, 3]) }),
      ];
      let faultsLeft = 5;
      let faultsDuringRepair = 0;
      victim.onStoreCall = () => {
        if (faultsLeft > 0 && random.chance(0.15)) {
          faultsLeft--;
          if (victim.isRepairing) faultsDuringRepair++;
          random.pick(faults)();
        }
        if (faultsLeft > 0 && random.chance(0.1)) victim.write(random.below(ROWS));
        if (faultsLeft > 0 && source === 'its peers' && random.chance(0.03)) victim.requestCheckpoint();
        if (random.chance(0.2)) void victim.read();
      };
      for (let round = 0; faultsLeft > 0 && round < 5; round++) {
        victim.corrupt(random.pick(victim.leaves));
        void victim.read();
        await victim.runFor(1_000);
      }
      faultsLeft = 0;
      // A fresh seed may draw no fault during a repair.
      if (fixedSeeds.includes(seed)) expect(faultsDuringRepair).toBeGreaterThan(0);
      await victim.expectRecovery();
    },
  );
});

it.each(
  oneIn(2, [
    ['its peers', 'unreadable'],
    ['its peers', 'corrupt'],
    ['its older checkpoint', 'corrupt'],
    ['its older checkpoint', 'unreadable'],
  ] as const),
)(
  'a repair from %s also mends a leaf that becomes %s at any of its store calls, although nothing reads it',
  async (source, kind) => {
    const victim = await new Victim(source, 0).start(1);
    const { cluster, leaves, id } = victim;
    const second = leaves.at(-1) as ChunkName;
    for (let point = 0, calls = 1; point < calls; point++) {
      calls = 0;
      victim.onStoreCall = () => {
        if (!victim.isRepairing || calls++ !== point) return;
        if (kind === 'corrupt') victim.corrupt(second);
        else victim.badSectors.add(second);
      };
      victim.corrupt(leaves[1]);
      expect(await cluster.sim.complete(victim.read())).toBe(false);
      await cluster.sim.runFor(1_000);
      expect(calls, 'the store calls of the repair').toBeGreaterThan(0);
      expect(
        leaves.filter((name) => cluster.store(id).getNow(name) === null),
        `call ${point}`,
      ).toEqual([]);
      // Without a new entry, the next repair would count as a relapse, and be delayed.
      await cluster.add(0, 0);
    }
  },
);

// A machine that has declined a view holds its state in memory, so it needs no second repair.
it.each(VIEW_USES.filter((use) => (THOROUGH ? use !== 'declined' : use === 'install')))(
  'a repair recovers, and no query goes back in time, if any one of its reads fails (%s)',
  async (use) => {
    const victim = await new Victim('its older checkpoint', VIEW_USES.indexOf(use)).start(0);
    const { cluster, leaves } = victim;
    // Most of the later reads belong to one replayed command, so the default run takes ever longer strides.
    for (let point = 0; victim.failingReads <= 0; point += often(1 + Math.floor(point / 3), 1)) {
      victim.corrupt(leaves[1]);
      const refused = victim.read();
      expect(await cluster.sim.runUntil(() => victim.isRepairing, 1_000), `read ${point}`).toBe(true);
      Object.assign(victim, { intactReads: point, failingReads: 1 });
      await victim.runFor(1_000);
      expect([await refused, victim.isRepairing], `read ${point}`).toEqual([false, false]);
      if (point === 0) expect(victim.failingReads, 'the first read must fail').toBeLessThanOrEqual(0);
      await cluster.add(0, 0);
    }
    victim.failingReads = 0;
    await victim.expectRecovery();
  },
);
