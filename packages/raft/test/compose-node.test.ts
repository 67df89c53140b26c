/*
 * Interrupts a composed node at each call of its plugins and of its disk. Its stores have no lock of their
 * own.
 */
import { Leaks } from '@smalti/config/leaks';
import {
  noopMachine,
  SmaltiError,
  type Snapshot,
  type StoreCallback,
  silentLogger,
  silentMeter,
  type Transport,
} from '@smalti/core';
import { type DiskOperationKind, Simulation } from '@smalti/simulator';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import { expect, it } from 'vitest';
import type { ComposedNode } from '../src/api/composed-node.ts';
import { composeNode } from '../src/compose-node.ts';

/** A plugin takes this long to open or to close, which is far longer than a disk takes to release a lock. */
const PLUGIN_MS = 100;
const EMPTY: Snapshot = { length: 0, items: () => [], append() {}, release() {} };
const snapshots = { createSnapshot: () => EMPTY, emptySnapshot: () => EMPTY, installSnapshot() {} };

/**
 * One start, join and close. `onPoint` is called at each call of a plugin, and makes the call fail if it
 * throws.
 */
class Run {
  readonly sim = new Simulation();
  readonly host = this.sim.node('n1');
  readonly checkpointDisk = this.sim.node('checkpoints').disk;
  readonly leaks = new Leaks();
  readonly points: string[] = [];
  node: ComposedNode | null = null;
  onPoint: (point: string) => void = () => {};

  /** Resolves with the first error, or with null. */
  async start(): Promise<unknown> {
    const errorOf = (work: Promise<unknown>) =>
      this.sim.complete(work.then(() => null).catch((error) => error));
    const opening = await errorOf(this.#compose());
    if (this.node === null) return opening;
    const machine = { ...noopMachine(), ...snapshots };
    const joining = await errorOf(this.node.join({ keys: ['a key of sixteen bytes'], machine, sync: [] }));
    const closing = await errorOf(this.node.close());
    return joining ?? closing;
  }

  /** The plugins that are still open, and the locks that are still held. */
  get left(): string[] {
    return [...this.leaks.remaining, ...this.host.disk.locks.keys()];
  }

  async #compose(): Promise<void> {
    const { ports, process } = this.host;
    const openDisk = async (path: string) =>
      path === 'n1' ? ports.disk : this.checkpointDisk.forProcess(process);
    this.node = await composeNode({
      id: 'n1',
      data: 'n1',
      listen: 'n1',
      platform: { ...ports, logger: silentLogger, meter: silentMeter, openDisk },
      plugins: {
        logStore: (context) => this.#openStore('log', () => memoryStore(context)),
        checkpointStore: (context) => this.#openStore('checkpoints', () => new MemorySnapshotStore(context)),
        transport: async (): Promise<Transport> => ({
          descriptor: { name: 'test/transport', version: '1.0.0', contract: 'transport', contractVersion: 1 },
          address: 'n1',
          maxMessageBytes: 1 << 20,
          attach: () => ({ bonds: [], dial() {}, undial() {}, close() {} }),
          close: await this.#acquire('transport'),
        }),
      },
    });
  }

  /** Opens a plugin, and returns the function that closes it. */
  async #acquire(name: string): Promise<() => Promise<void>> {
    await this.#reach(`${name} opens`);
    const closed = this.leaks.open(name);
    return () =>
      this.#reach(`${name} closes`).finally(() => {
        if (this.node !== null && this.host.disk.locks.size === 0)
          this.leaks.open(`${name} has outlived the lock`);
        closed();
      });
  }

  async #openStore<Store extends { close(done: StoreCallback): void }>(name: string, create: () => Store) {
    const release = await this.#acquire(name);
    const store = create();
    const close = store.close.bind(store);
    store.close = (done) => close(() => void release().then(() => done(null), done));
    return store;
  }

  async #reach(point: string): Promise<void> {
    this.points.push(point);
    this.onPoint(point);
    await new Promise<void>((resolve) => this.sim.schedule(PLUGIN_MS, point, resolve));
  }
}

const JOIN_AND_CLOSE = ['checkpoints opens', 'checkpoints closes', 'transport closes', 'log closes'];
const POINTS = ['transport opens', 'log opens', ...JOIN_AND_CLOSE];

it('a composed node holds its directory until its plugins have closed', async () => {
  const run = new Run();
  expect([await run.start(), run.points, run.left]).toEqual([null, POINTS, []]);
});

it.each(POINTS)('a failure as the %s is reported, and releases everything', async (point) => {
  const run = new Run();
  run.onPoint = (reached) => {
    if (reached === point) throw new SmaltiError('STORAGE_FAILED', 'injected');
  };
  expect([await run.start(), run.left]).toEqual([expect.objectContaining({ code: 'STORAGE_FAILED' }), []]);
});

it.each(JOIN_AND_CLOSE)('a close as the %s ends only when everything is released', async (point) => {
  const run = new Run();
  let left: Promise<string[]> | undefined;
  run.onPoint = (reached) => {
    if (reached === point)
      left = Promise.resolve()
        .then(() => run.node?.close())
        .then(() => run.left);
  };
  await run.start();
  expect(await left).toEqual([]);
});

it.each(['log', 'checkpoints'])(
  'a failure of any disk call for the %s releases everything',
  async (store) => {
    const diskOf = (run: Run) => (store === 'log' ? run.host.disk : run.checkpointDisk);
    const undisturbed = new Run();
    const calls: DiskOperationKind[] = [];
    diskOf(undisturbed).onOperation(({ kind }, stage) => {
      // A lock that cannot be released stays held, whatever the node does.
      if (stage === 'submitted' && kind !== 'unlock') calls.push(kind);
    });
    await undisturbed.start();
    const codes = new Set<unknown>();
    for (const [at, kind] of calls.entries()) {
      const run = new Run();
      diskOf(run).fail({ kind, after: calls.slice(0, at).filter((each) => each === kind).length });
      codes.add(((await run.start()) as SmaltiError | null)?.code);
      expect(run.left, `at call ${at}, ${kind}`).toEqual([]);
    }
    expect(codes).toContain('STORAGE_FAILED');
  },
);
