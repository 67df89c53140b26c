import {
  type AnyStateMachine,
  type Cursor,
  type Entry,
  type GroupLog,
  type Index,
  ORIGIN,
  type PeerId,
  type SnapshotStore,
  type SnapshotView,
  type SyncContext,
  type SyncProvider,
  type SyncProviderContext,
} from '@smalti/core';
import type { SimNode } from '@smalti/simulator';
import { createLogView } from './log-view.ts';
import { identityOf } from './source.ts';
import type { SyncHarness, TypedMessage } from './sync-harness.ts';

/** The part of the source log that a sync provider has. Default: all of it. */
export interface ProviderOptions {
  readonly last?: number;
  /** Entries before this index are compacted. */
  readonly first?: number;
  /** Entries to use instead of the source's. */
  readonly entries?: readonly Entry[];
}

/** A serving node, with the switches that tests need. */
export class HarnessProvider<M extends TypedMessage> {
  readonly id: PeerId;
  readonly log: GroupLog;
  bonded = true;
  paused = false;
  boot = 0;
  /**
   * The number of peer connections that the sync provider has had. Messages in flight are lost when a
   * connection ends.
   */
  epoch = 0;
  committed: Cursor;
  /** The lane's capacity in bytes, for both directions together, or null for no limit. */
  lane: number | null = null;
  inLane = 0;
  /** The link's bandwidth, or null for no limit. */
  bytesPerMs: number | null = null;
  busyUntil = 0;
  /** The extra delay of the provider's messages. */
  extraMs = 0;
  /** Falsifies the provider's messages. */
  lie: ((message: M) => M) | null = null;
  /** If true, the provider's messages cannot be decoded. */
  garbled = false;
  /**
   * The node's pacer, which throttles background work, keeps the sync provider from starting a response
   * before this time.
   */
  pacedUntil = 0;
  /** The size that the runtime reports for each entry, or null if it reports no sizes. */
  entryBytes: number | null = null;
  /** How often the log was read. */
  reads = 0;
  /** The number of chunks that the provider has requested from its store. */
  chunksRead = 0;
  provider: SyncProvider<AnyStateMachine, M>;
  #deferredWork: (() => void)[] = [];
  readonly #harness: SyncHarness<M>;
  readonly #node: SimNode;
  readonly #snapshots: SnapshotView | null;

  /** @param store the provider's checkpoint store, if it has one. */
  constructor(
    harness: SyncHarness<M>,
    name: string,
    options: ProviderOptions,
    store: SnapshotStore | null = null,
  ) {
    this.#harness = harness;
    this.id = identityOf(name).id;
    const { first = 1, last = harness.lastIndex(), entries = harness.source.slice(0, last) } = options;
    const { node, log } = harness.openLog(name, entries);
    this.#node = node;
    this.log = log;
    this.#snapshots = store === null ? null : this.#createSnapshotView(store);
    if (first > 1) harness.sim.call((done) => log.prunePrefix((first - 1) as Index, done));
    this.committed = log.last.index === 0 ? ORIGIN : { ...log.last };
    this.provider = this.#createProvider();
  }

  get cx(): SyncProviderContext<AnyStateMachine, M> {
    const provider = this;
    const { log } = this;
    return {
      ...this.#harness.common(this.id, this.#node),
      log: createLogView(log, (first, last, maxBytes, done) => {
        provider.reads++;
        log.read(first, last, maxBytes, (error, entries) => provider.#schedule(() => done(error, entries)));
      }),
      snapshots: this.#snapshots,
      get committed() {
        return provider.committed;
      },
      get bonds() {
        return provider.bonded ? [identityOf(provider.#harness.joiner.id)] : [];
      },
      leader: () => this.#harness.leader,
      isLeader: () => this.#harness.leader === this.id,
      pauseMs: () => Math.max(0, this.pacedUntil - this.#harness.sim.now),
      logBytesAfter: (index) =>
        this.entryBytes === null ? null : (this.committed.index - index) * this.entryBytes,
      sendTo: (peer, message) => this.#harness.send(this.id, peer, message),
      broadcast: () => [],
      start: () => {},
      wakeAfter: (ms) => {
        this.#harness.sim.schedule(ms, 'wake', () => this.#schedule(() => this.provider.poll?.(this.cx)));
      },
      feedCommand: () => false,
    };
  }

  take(message: M, from: PeerId): void {
    this.#schedule(() => {
      this.provider.receive(message, from, this.cx);
      this.provider.poll?.(this.cx);
    });
  }

  /** Signals that the lane has capacity again. */
  writable(): void {
    this.#schedule(() => this.provider.poll?.(this.cx));
    this.#harness.joiner.wake();
  }

  /** Ends the provider's bond (peer connection), which drops all messages in flight. */
  leave(): void {
    this.bonded = false;
    this.#unbond();
    this.provider.poll?.(this.cx);
    this.#harness.joiner.wake();
  }

  /** Restarts the provider as a new process. */
  restart(): void {
    this.provider.close?.();
    this.boot++;
    this.#unbond();
    this.bonded = true;
    this.paused = false;
    this.#deferredWork = [];
    this.provider = this.#createProvider();
    this.#harness.joiner.wake();
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
    for (const work of this.#deferredWork.splice(0)) work();
  }

  /** Deletes the provider's log. */
  wipe(): void {
    this.log.write({ truncateFrom: (this.log.base.index + 1) as Index }, () => {});
    this.committed = { ...this.log.last };
  }

  /** Compacts the log through this index. */
  prune(through: number): void {
    this.log.prunePrefix(through as Index, () => {});
  }

  #unbond(): void {
    this.epoch++;
    this.inLane = 0;
    this.busyUntil = 0;
  }

  #createProvider(): SyncProvider<AnyStateMachine, M> {
    return this.#harness.strategy().createProvider(this.cx as SyncContext<AnyStateMachine, M>);
  }

  #createSnapshotView(store: SnapshotStore): SnapshotView {
    return {
      manifests: () => store.manifests(),
      has: (name) => store.has(name),
      get: (name, done) => {
        this.chunksRead += 1;
        store.get(name, (error, bytes) => this.#schedule(() => done(error, bytes)));
      },
      lease: (root, until) => store.lease(root, until),
    };
  }

  /** Schedules work, or defers it while the process is paused. */
  #schedule(work: () => void): void {
    if (this.paused) this.#deferredWork.push(work);
    else work();
  }
}
