import {
  type GroupId,
  type GroupLog,
  type LogStore,
  type NodeRecord,
  type PeerId,
  type PluginDescriptor,
  type Random,
  type Scheduler,
  SmaltiError,
  type StoreCallback,
  type StoreIdentity,
  toHex,
  toIncarnation,
} from '@smalti/core';
import { LogState } from '@smalti/core/storage';
import type { MemoryData } from './memory-data.ts';
import { type LogHost, MemoryLog } from './memory-log.ts';
import { WriteQueue } from './write-queue.ts';

/** The options of {@link memoryStore}. */
export interface MemoryStoreOptions {
  /** The node that owns the store. */
  readonly node: PeerId;
  /** The source of randomness for a new incarnation. */
  readonly random: Random;
  /** Defers the store's callbacks, which must never run synchronously. */
  readonly scheduler: Scheduler;
  /**
   * The contents of an earlier store of this node. By default the store starts empty, with a new incarnation.
   */
  readonly data?: MemoryData;
  /** The maximum total size of the encoded entries of all groups, in bytes. The default is unlimited. */
  readonly capacity?: number;
}

const DESCRIPTOR: PluginDescriptor = Object.freeze({
  name: '@smalti/storage-memory',
  version: '0.10.0-dev',
  contract: 'log-store',
  contractVersion: 1,
});

/**
 * Creates an in-memory log store, for tests and for groups that need not outlive their processes. It meets
 * the whole contract except durability, and declares `durable: false`. Its contents,
 * {@link MemoryStore.data}, last as long as that object is referenced.
 *
 * To use it in `openSmalti` or `composeNode`, pass
 * `plugins: { logStore: memoryStore, checkpointStore: MemorySnapshotStore }`.
 *
 * @throws SmaltiError `STORAGE_FOREIGN` if `options.data` belongs to another node, `STORAGE_LOCKED` if
 * another store is using that data.
 */
export function memoryStore(options: MemoryStoreOptions): MemoryStore {
  return new MemoryStore(options);
}

/** An in-memory {@link LogStore}, with fault injection for tests. */
export class MemoryStore implements LogStore {
  readonly descriptor = DESCRIPTOR;
  readonly durable = false;
  readonly record: NodeRecord;
  /**
   * The store's contents after all completed changes. Pass this object to this node's next store after
   * `close` or `crash`.
   */
  readonly data: MemoryData;
  /** The maximum total size of all encoded entries, in bytes. A test may change it at any time. */
  capacity: number;
  readonly #scheduler: Scheduler;
  readonly #queue: WriteQueue;
  readonly #openLogs = new Map<GroupId, MemoryLog>();
  readonly #host: LogHost;
  #fault: SmaltiError | null = null;
  #hasCrashed = false;
  #isClosing = false;
  #holdsData = true;
  #onFault: ((error: SmaltiError) => void) | null = null;

  constructor(options: MemoryStoreOptions) {
    const { node, random, scheduler, data, capacity } = options;
    if (data !== undefined && data.identity.node !== node) {
      const message = `this log belongs to ${data.identity.node}, but this node is ${node}: give each node its own log`;
      throw new SmaltiError('STORAGE_FOREIGN', message, { details: { owner: data.identity.node, node } });
    }
    if (data?.inUse) {
      throw new SmaltiError('STORAGE_LOCKED', `another store of ${node} is using this log: close it first`);
    }
    const identity = data?.identity ?? { node, incarnation: toIncarnation(toHex(random.bytes(16))) };
    this.data = data ?? { identity, groups: new Map(), inUse: false };
    this.data.inUse = true;
    this.capacity = capacity ?? Number.POSITIVE_INFINITY;
    this.#scheduler = scheduler;
    this.#queue = new WriteQueue(scheduler, (log) => (log as MemoryLog).rollBack());
    this.#host = this.#makeHost();
    this.record = this.#makeRecord();
  }

  get identity(): StoreIdentity {
    return this.data.identity;
  }

  get groups(): readonly GroupId[] {
    return [...this.data.groups.keys()];
  }

  openGroup(group: GroupId, done: StoreCallback<GroupLog>): void {
    const error = this.#fault ?? this.#alreadyOpenError(group);
    if (error !== null) {
      this.#defer(() => done(error, undefined as unknown as GroupLog));
      return;
    }
    const kept = this.data.groups.get(group) ?? new LogState();
    this.data.groups.set(group, kept);
    const log = new MemoryLog(group, kept, this.#host);
    this.#openLogs.set(group, log);
    this.#defer(() => done(null, log));
  }

  onFault(listener: (error: SmaltiError) => void): void {
    this.#onFault = listener;
  }

  close(done: StoreCallback): void {
    if (this.#fault !== null) {
      const error = this.#fault;
      // A pending close releases the data itself, after the changes before it.
      if (!this.#isClosing) this.#releaseData();
      this.#defer(() => done(error.code === 'STORAGE_CLOSED' ? null : error));
      return;
    }
    this.#fault = new SmaltiError('STORAGE_CLOSED', `the store of ${this.identity.node} is closed`);
    this.#isClosing = true;
    const keep = (): null => {
      this.#releaseData();
      return null;
    };
    this.#queue.submit({ owner: this, keep, done });
  }

  /**
   * Simulates a process crash, for tests. No more callbacks run. The first `kept` pending changes survive
   * (none by default), and the rest are lost.
   */
  crash(kept = 0): void {
    this.#hasCrashed = true;
    for (const change of this.#queue.takeAll().slice(0, kept)) change.keep();
    this.#fault = new SmaltiError('STORAGE_CLOSED', `the store of ${this.identity.node} has crashed`);
    this.#releaseData();
  }

  /** Simulates a permanent disk failure, for tests. All pending and later calls fail. */
  fail(message = 'injected fault'): void {
    const error = new SmaltiError('STORAGE_FAILED', `${this.identity.node}: ${message}`, {
      outcome: 'unknown',
    });
    this.#fault = error;
    const pending = this.#queue.takeAll();
    // A close that fails still releases the data.
    if (this.#isClosing) this.#releaseData();
    this.#defer(() => {
      for (const { done } of pending) done(error);
      if (pending.length === 0) this.#onFault?.(error);
    });
  }

  /** Releases the data only once, because another store may be using it afterwards. */
  #releaseData(): void {
    if (this.#holdsData) this.data.inUse = false;
    this.#holdsData = false;
  }

  #alreadyOpenError(group: GroupId): SmaltiError | null {
    return this.#openLogs.has(group)
      ? new SmaltiError('STORAGE_LOCKED', `the log of ${group} is already open`)
      : null;
  }

  #defer(work: () => void): void {
    this.#scheduler.nextTurn(() => {
      if (!this.#hasCrashed) work();
    });
  }

  #makeHost(): LogHost {
    return {
      submit: (owner, keep, done) => this.#queue.submit({ owner, keep, done }),
      defer: (work) => this.#defer(work),
      fault: () => this.#fault,
      checkSpace: (bytes) => this.#checkSpace(bytes),
      closed: (log) => this.#openLogs.delete(log.group),
    };
  }

  #makeRecord(): NodeRecord {
    const { data } = this;
    return {
      get bytes() {
        return data.record ?? new Uint8Array(0);
      },
      replace: (bytes, done) => {
        const fault = this.#fault;
        if (fault !== null) {
          this.#defer(() => done(fault));
          return;
        }
        const keep = (): null => {
          data.record = bytes;
          return null;
        };
        this.#queue.submit({ owner: data, keep, done });
      },
    };
  }

  #checkSpace(bytes: number): SmaltiError | null {
    let used = 0;
    for (const log of this.data.groups.values()) used += log.bytes;
    if (used + bytes <= this.capacity) return null;
    const message = `no space is left for ${bytes} bytes: ${used} of ${this.capacity} are used`;
    return new SmaltiError('STORAGE_FULL', message, { retryable: true, outcome: 'not-applied' });
  }
}
