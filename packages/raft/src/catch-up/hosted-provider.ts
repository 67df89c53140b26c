import {
  type Anchor,
  type AnyStateMachine,
  type Cursor,
  EntryKind,
  type Index,
  isSnapshotStateMachine,
  type PeerId,
  type Settled,
  SmaltiError,
  type SyncProvider,
  type SyncProviderContext,
} from '@smalti/core';
import type { AnyStateSync } from '../api/sync.ts';
import { CheckedSnapshot } from '../cutting/checked-snapshot.ts';
import { MAX_PENDING_PROMISES } from './bounds.ts';
import { createContext } from './contexts.ts';
import { errorMessage, refusedError } from './errors.ts';
import type { HostContext } from './host-context.ts';
import type { SyncEnvelope } from './port.ts';
import { createProviderView } from './snapshot-view.ts';
import type { StrategyCodecs } from './strategy-codecs.ts';
import { StrategyInstance, silenceIfPromise, THREW } from './strategy-instance.ts';
import { encodeSyncEntry } from './sync-entry-payload.ts';

/** Receives the messages that a sync provider does not consume. */
export interface ProviderHost {
  onUnconsumedMessage(message: unknown, sender: PeerId, bytes: number): void;
  unreadable(sender: PeerId): void;
  /** Counts a dropped message. */
  dropped(): void;
}

const OPTIONAL_METHODS = ['poll', 'completed', 'committed', 'marker', 'safeToPrunePrefix', 'close'] as const;
type OptionalMethod = (typeof OPTIONAL_METHODS)[number];

/**
 * Wraps one strategy's sync provider and all calls to it. An error from the provider is logged with the
 * method's name, and has no other effect.
 */
export class HostedProvider {
  readonly instance: StrategyInstance;
  readonly #host: HostContext;
  readonly #codecs: StrategyCodecs;
  readonly #owner: ProviderHost;
  readonly #context: SyncProviderContext<AnyStateMachine, unknown>;
  readonly #provider: SyncProvider<never, unknown>;
  /**
   * The optional methods that the provider has. They are looked up once, because a getter would run strategy
   * code.
   */
  readonly #implementedMethods: ReadonlySet<OptionalMethod>;
  #pendingCheckpoints = 0;
  #undeliveredCommit: Cursor | null = null;
  /** The snapshot of each marker that waits for delivery. */
  readonly #queuedSnapshots: (CheckedSnapshot | null)[] = [];
  #snapshot: CheckedSnapshot | null = null;

  /** @throws any error from `createProvider`, or SmaltiError `PLUGIN_MISMATCH` if it returns no provider. */
  constructor(strategy: AnyStateSync, codecs: StrategyCodecs, host: HostContext, owner: ProviderHost) {
    this.#host = host;
    this.#codecs = codecs;
    this.#owner = owner;
    this.instance = new StrategyInstance(codecs.name, 'provider', host, {
      poll: () => this.#poll(),
      completed: (tag, outcome) => this.#notifyCompleted(tag, outcome),
      threw: (method, error) => this.#logThrow(method, error),
    });
    this.#context = this.#makeContext();
    try {
      this.#provider = host.guard.call(() => strategy.createProvider(this.#context));
      if (silenceIfPromise(this.#provider) || typeof this.#provider?.receive !== 'function') {
        const text = `${codecs.name}: createProvider returned no provider: it must be synchronous, and return an object with a method receive`;
        throw new SmaltiError('PLUGIN_MISMATCH', text, { details: { strategy: codecs.name } });
      }
      this.#implementedMethods = new Set(
        OPTIONAL_METHODS.filter((method) => this.#provider[method] !== undefined),
      );
    } catch (error) {
      this.instance.end();
      throw error;
    }
  }

  #makeContext(): SyncProviderContext<AnyStateMachine, unknown> {
    const { port } = this.#host;
    const { snapshots } = port;
    return createContext(this.instance, this.#host, this.#codecs, {
      snapshots: snapshots === null ? null : createProviderView(snapshots, this.instance, port),
      isLeader: () => port.leads(),
      pauseMs: () => port.platform.scheduler.pacer?.waitMs() ?? 0,
      logBytesAfter: (index: Index) => port.logBytesAfter?.(index) ?? null,
      requestCheckpoint: (signal?: AbortSignal) => {
        const request = this.#requestCheckpoint(signal);
        // A provider may ignore the result, and a rejection must not end the process then.
        silenceIfPromise(request);
        return request;
      },
      feedCommand: (entry: { readonly command: unknown } | { readonly bytes: Uint8Array }) => {
        if (!port.leads()) return false;
        if ('bytes' in entry) {
          const payload = encodeSyncEntry(this.#codecs.name, entry.bytes);
          this.#host.feed({ kind: EntryKind.sync, payload });
        } else this.#host.feed(port.commandDraft(entry.command));
        return true;
      },
    });
  }

  async #requestCheckpoint(signal: AbortSignal | undefined): Promise<Anchor> {
    const { requestCheckpoint } = this.#host.port;
    const { name } = this.#codecs;
    if (requestCheckpoint === null)
      throw refusedError(name, 'this node keeps no checkpoints: pass the checkpoints option to join');
    if (this.#pendingCheckpoints >= MAX_PENDING_PROMISES)
      throw refusedError(name, `${MAX_PENDING_PROMISES} requests for a checkpoint are already pending`);
    this.#pendingCheckpoints += 1;
    try {
      // During `createProvider` the state is not restored yet, and during `marker` an entry is being applied.
      await Promise.resolve();
      return await requestCheckpoint(signal);
    } finally {
      this.#pendingCheckpoints -= 1;
    }
  }

  get offer(): StrategyCodecs['offer'] {
    return this.#codecs.offer;
  }

  /** Runs the provider's due callbacks and polls, as background work. */
  run(): void {
    if (!this.instance.hasWork) return;
    const { clock, scheduler } = this.#host.port.platform;
    const began = clock.now();
    this.instance.run();
    scheduler.pacer?.worked(clock.now() - began);
  }

  /** Queues a peer's message, whose version this strategy supports. */
  receive(sender: PeerId, envelope: SyncEnvelope): void {
    const kept = this.instance.postMessage(() => this.#receive(sender, envelope), envelope.bytes.length);
    if (kept) return;
    this.#dropMessage(`full ${sender}`, `dropped a message from ${sender}: too many are queued`, sender);
  }

  committed(at: Cursor): void {
    if (!this.#implementedMethods.has('committed')) return;
    const waits = this.#undeliveredCommit !== null;
    this.#undeliveredCommit = at;
    if (waits) return;
    this.instance.post(() => {
      const newest = this.#undeliveredCommit;
      this.#undeliveredCommit = null;
      if (newest !== null) this.#call('committed', () => this.#provider.committed?.(newest, this.#cx));
    });
  }

  /**
   * Called right after this node applies an entry that this strategy added with `feed`. The sync provider may
   * keep the bytes.
   */
  marker(bytes: Uint8Array, at: Cursor): void {
    if (!this.#implementedMethods.has('marker') || this.instance.over) return;
    const snapshot = this.#captureSnapshot();
    if (!this.#host.guard.isHeld && this.#queuedSnapshots.length === 0) {
      this.#deliverMarker(bytes, at, snapshot);
      this.instance.requestPoll();
      return;
    }
    this.#queuedSnapshots.push(snapshot);
    this.instance.post(() => {
      this.#queuedSnapshots.shift();
      this.#deliverMarker(bytes, at, snapshot);
    });
  }

  /** Returns the index up to which the sync provider allows log compaction, or null if it has no opinion. */
  safeToPrune(): Index | null {
    if (!this.#implementedMethods.has('safeToPrunePrefix')) return null;
    const through = this.#call(
      'safeToPrunePrefix',
      () => this.#provider.safeToPrunePrefix?.(this.#cx) ?? null,
    );
    this.instance.requestPoll();
    if (through === null) return null;
    if (through !== THREW && Number.isSafeInteger(through) && through >= 0) return through;
    if (through !== THREW)
      this.#logThrow('safeToPrunePrefix', new TypeError(`it returned ${String(through)}`));
    return 0 as Index;
  }

  close(): void {
    if (this.instance.over) return;
    this.instance.end();
    this.#host.guard.whenFree(() => {
      this.#releaseSnapshot();
      for (const snapshot of this.#queuedSnapshots.splice(0)) snapshot?.release();
      if (this.#implementedMethods.has('close')) this.#call('close', () => this.#provider.close?.());
    });
  }

  get #cx(): never {
    // Contexts are built for any state machine, so the provider's own types are unknown here.
    return this.#context as never;
  }

  #receive(sender: PeerId, { version, bytes, error: corruption }: SyncEnvelope): void {
    let message: unknown;
    try {
      if (corruption !== undefined) throw corruption;
      message = this.#host.guard.call(() => this.#codecs.decode(version, bytes));
    } catch (error) {
      const why = `cannot decode a message from ${sender}: ${errorMessage(error)}`;
      this.#dropMessage(`unreadable ${sender}`, why, sender);
      this.#owner.unreadable(sender);
      return;
    }
    const taken: unknown = this.#call('receive', () => this.#provider.receive(message, sender, this.#cx));
    if (taken === false) this.#owner.onUnconsumedMessage(message, sender, bytes.length);
    else if (taken !== true && taken !== THREW) {
      this.#logThrow('receive', new TypeError(`it returned ${typeof taken} instead of a boolean`));
    }
  }

  #poll(): boolean {
    if (!this.#implementedMethods.has('poll')) return false;
    const answer: unknown = this.#call('poll', () => this.#provider.poll?.(this.#cx));
    if (answer === 'again') return true;
    if (answer !== 'pending' && answer !== THREW) {
      this.#logThrow('poll', new TypeError('it returned an invalid result: expected pending or again'));
    }
    return false;
  }

  #notifyCompleted(tag: string, outcome: Settled): void {
    if (this.#implementedMethods.has('completed'))
      this.#call('completed', () => this.#provider.completed?.(tag, outcome, this.#cx));
    else if (!outcome.ok)
      this.#warn('start', `the task ${tag} of its provider failed: ${errorMessage(outcome.error)}`);
  }

  #captureSnapshot(): CheckedSnapshot | null {
    const { port } = this.#host;
    if (!isSnapshotStateMachine(port.machine)) return null;
    try {
      return new CheckedSnapshot(port.machine.createSnapshot(port.machineVersion()), {
        method: `createSnapshot of ${port.machine.descriptor.name}`,
        released: (_, error) => {
          if (error !== null)
            this.#warn('snapshot', `cannot release a snapshot of the state machine: ${error.message}`);
        },
      });
    } catch (error) {
      this.#warn('snapshot', `cannot take a snapshot of the state machine: ${errorMessage(error)}`);
      return null;
    }
  }

  #deliverMarker(bytes: Uint8Array, at: Cursor, snapshot: CheckedSnapshot | null): void {
    this.#releaseSnapshot();
    this.#snapshot = snapshot;
    this.#call('marker', () => this.#provider.marker?.(bytes, at, snapshot?.inner ?? null, this.#cx));
  }

  #releaseSnapshot(): void {
    this.#snapshot?.release();
    this.#snapshot = null;
  }

  #call<T>(method: string, work: () => T): T | typeof THREW {
    return this.instance.call(method, work);
  }

  #logThrow(method: string, error: unknown): void {
    this.#warn(method, `${method} of its provider threw: ${errorMessage(error)}`);
  }

  #dropMessage(key: string, text: string, peer: PeerId): void {
    this.#owner.dropped();
    this.#warn(key, text, peer);
  }

  #warn(key: string, text: string, peer?: PeerId): void {
    const { name } = this.#codecs;
    const fields = peer === undefined ? { strategy: name } : { strategy: name, peer };
    this.#host.warnings.warn(`${name} ${key}`, `${name}: ${text}`, fields);
  }
}
