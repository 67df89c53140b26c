import { type Cursor, type Entry, type Index, ORIGIN, type PeerId, SmaltiError } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { AnyStateSync, SyncStatus, SyncSummary } from '../api/sync.ts';
import type { SyncSessionEvent } from '../driver/driver.ts';
import type { SessionEnd } from '../engine/io.ts';
import { CatchUp } from './catch-up.ts';
import { errorMessage } from './errors.ts';
import type { HostContext } from './host-context.ts';
import { HostedProvider } from './hosted-provider.ts';
import { LimitedWarnings } from './limited-warnings.ts';
import { PeerVersions } from './peer-versions.ts';
import type { EngineSession, SyncEnvelope, SyncOffer, SyncPort } from './port.ts';
import { ReentrancyGuard } from './reentrancy-guard.ts';
import { checkStrategies, isStrategyName, StrategyCodecs } from './strategy-codecs.ts';
import { SyncCounters } from './sync-counters.ts';
import { decodeSyncEntry } from './sync-entry-payload.ts';

const ALL_ABSTAIN =
  'no sync strategy returns an index from safeToPrunePrefix. Add one that does, or declare installs: false to keep the whole log';

export interface SyncHostOptions {
  /**
   * A session is ended after this many milliseconds without progress. Progress means that its reported
   * `bytesDone` grows, or that it stores missing data. Default 30,000.
   */
  readonly stallMs?: number;
}

/** The default of `stallMs`, in milliseconds. */
export const DEFAULT_STALL_MS = 30_000;

/**
 * Hosts a group's sync strategies on one node. Each strategy has a provider for the group's lifetime.
 * Sessions run one at a time while this node lacks committed entries that the leader does not have in memory.
 *
 * Strategies are called only from `turn`, except for `createProvider` (in the constructor), `marker` (in
 * `onSyncEntryApplied`), `safeToPrunePrefix` (in `safeToPrune`) and `close`. Errors from strategies are
 * caught, except those from `createProvider` and `messages`.
 */
export class SyncHost {
  readonly #port: SyncPort;
  readonly #guard: ReentrancyGuard;
  readonly #warnings: LimitedWarnings;
  readonly #peerVersions: PeerVersions;
  readonly #counters = new SyncCounters();
  readonly #providers = new Map<string, HostedProvider>();
  readonly #catchUp: CatchUp;
  readonly #needsWholeLog: boolean;
  #compactionLimit = ALL_ABSTAIN;
  /**
   * The names of strategies that this node lacks. The node ignores their entries, and has already logged that
   * for each name in this set.
   */
  readonly #unknownStrategies = new Set<string>();
  /**
   * Engine events that wait for the end of the event loop turn, because a strategy must never run during an
   * engine step.
   */
  #queuedEvents: SyncSessionEvent[] = [];
  /** The entries that strategies have submitted with `feed` in this event loop turn. */
  #pendingDrafts: EntryDraft[] = [];
  #committed: Cursor = ORIGIN;
  #isInTurn = false;
  #closed = false;
  #isTurnScheduled = false;

  /**
   * @param strategies in the order in which this node tries them.
   * @throws SmaltiError `BAD_OPTION`, or any error from `checkStrategies`, `messages` or `createProvider`.
   * Providers that were already created are closed.
   */
  constructor(strategies: readonly AnyStateSync[], port: SyncPort, options: SyncHostOptions = {}) {
    checkStrategies(strategies);
    const stallMs = options.stallMs ?? DEFAULT_STALL_MS;
    if (!Number.isFinite(stallMs) || stallMs < 1) {
      const text = `option stallMs is ${stallMs}, but must be at least 1 ms`;
      throw new SmaltiError('BAD_OPTION', text, { details: { option: 'stallMs', value: stallMs } });
    }
    this.#port = port;
    this.#guard = new ReentrancyGuard((work) => port.platform.scheduler.endOfTurn(work));
    this.#warnings = new LimitedWarnings(port.platform.clock, port.platform.logger);
    const withCodecs = strategies.map((strategy) => ({ strategy, codecs: new StrategyCodecs(strategy) }));
    const offers = Object.freeze(withCodecs.map(({ codecs }) => codecs.offer));
    this.#peerVersions = new PeerVersions(port, this.#warnings, {
      offers,
      installing: new Set(strategies.filter(({ installs }) => installs === true).map(({ name }) => name)),
    });
    this.#needsWholeLog = strategies.every(({ installs }) => installs === false);
    const host: HostContext = {
      port,
      guard: this.#guard,
      warnings: this.#warnings,
      peers: this.#peerVersions,
      feed: (draft) => {
        this.#pendingDrafts.push(draft);
        this.#wake();
      },
      wake: () => this.#wake(),
    };
    this.#catchUp = new CatchUp(host, withCodecs, stallMs, this.#counters);
    try {
      for (const { strategy, codecs } of withCodecs) {
        const { name } = codecs;
        const provider = new HostedProvider(strategy, codecs, host, {
          onUnconsumedMessage: (message, sender, bytes) =>
            this.#catchUp.receive(name, message, sender, bytes),
          unreadable: (sender) => this.#catchUp.onUnreadableMessage(name, sender),
          dropped: () => {
            this.#counters.dropped += 1;
          },
        });
        this.#providers.set(name, provider);
      }
    } catch (error) {
      this.close();
      throw error;
    }
    this.#wake();
  }

  /** Handles a new bond (peer connection), which replaces any earlier one with the same peer. */
  bonded(peer: PeerId): void {
    if (this.#closed) return;
    this.#peerVersions.bonded(peer);
    this.#requestAllPolls();
  }

  unbonded(peer: PeerId): void {
    if (this.#closed) return;
    this.#peerVersions.unbonded(peer);
    this.#requestAllPolls();
  }

  /** Called when this node's role or its leader has changed. */
  onRoleChanged(): void {
    if (!this.#closed) this.#requestAllPolls();
  }

  /** Called while a slow message arrives on a peer's bulk lane. */
  onBytesArriving(peer: PeerId): void {
    if (!this.#closed) this.#catchUp.onBytesArriving(peer);
  }

  /** Called when a peer's full bulk lane accepts messages again. */
  writable(_peer: PeerId): void {
    if (!this.#closed) this.#requestAllPolls();
  }

  /** Receives a peer's strategies and versions. With `ask`, the peer requests ours. */
  offered(sender: PeerId, offers: readonly SyncOffer[], ask: boolean): void {
    if (this.#closed) return;
    this.#peerVersions.offered(sender, offers, ask);
    this.#requestAllPolls();
  }

  /** Receives a peer's message, and takes ownership of its bytes. */
  received(sender: PeerId, envelope: SyncEnvelope): void {
    if (this.#closed) return;
    const { strategy, version, bytes, wireBytes = bytes.length } = envelope;
    this.#catchUp.recordMessage(bytes.length, wireBytes);
    const provider = this.#providers.get(strategy);
    if (provider === undefined) {
      const name = isStrategyName(strategy) ? strategy : 'with an invalid name';
      this.#dropMessage(sender, sender, `is for strategy ${name}, which this node does not have`);
      return;
    }
    if (this.#peerVersions.hasOtherSignature(sender, provider.offer)) {
      this.#dropMessage(
        sender,
        `${sender} ${strategy}`,
        `is for strategy ${strategy}, whose signature differs on this node`,
      );
      return;
    }
    const { min, max } = provider.offer;
    if (version >= min && version <= max) provider.receive(sender, envelope);
    else
      this.#dropMessage(
        sender,
        `${sender} ${strategy}`,
        `is for ${strategy} version ${version}, but this node supports ${min} to ${max}`,
      );
  }

  /** Receives the commit position at the end of each event loop turn, whether or not it has changed. */
  committed(at: Cursor): void {
    if (this.#closed || at.index <= this.#committed.index) return;
    this.#committed = at;
    for (const provider of this.#providers.values()) provider.committed(at);
  }

  /** Called right after a `sync` entry is applied, while the state machine is at exactly that position. */
  onSyncEntryApplied(payload: Uint8Array, at: Cursor): void {
    if (this.#closed) return;
    try {
      const { strategy, bytes } = decodeSyncEntry(payload);
      const provider = this.#providers.get(strategy);
      if (provider !== undefined) {
        provider.marker(Uint8Array.from(bytes), at);
        return;
      }
      if (this.#unknownStrategies.has(strategy)) return;
      this.#unknownStrategies.add(strategy);
      const text = `ignoring the entries of the sync strategy ${strategy}, which this node does not have`;
      this.#port.platform.logger.info(text, { strategy, index: at.index });
    } catch (error) {
      const text = `ignoring strategy entry ${at.index}, which cannot be decoded: ${errorMessage(error)}`;
      this.#warnings.warn('fed', text, { index: at.index });
    }
  }

  /** Queues an event of the engine's session. Called during an engine step. */
  queueSessionEvent(event: SyncSessionEvent): void {
    this.#queuedEvents.push(event);
    this.#port.wake();
  }

  /** Starts catching up. Sessions are tried until one succeeds or `sessionOver` is called. */
  openSession(engineSession: EngineSession, leaderCommit: Index, entries: readonly Entry[]): void {
    if (!this.#closed) this.#catchUp.open(engineSession, leaderCommit, entries);
  }

  /**
   * Called when the session's target position, or its ceiling (the highest index that it may append), has
   * risen.
   */
  sessionMoved(): void {
    if (!this.#closed) this.#catchUp.requestPoll();
  }

  /** Called when the engine has buffered entries from the leader, to append after the session. */
  buffered(position: Cursor, count: number, bytes: number): void {
    if (!this.#closed) this.#catchUp.buffered(position, count, bytes);
  }

  /** Called when the engine has ended the session of this number. */
  sessionOver(sessionNumber: number, why: SessionEnd): void {
    if (!this.#closed) this.#catchUp.endEpisode(sessionNumber, why);
  }

  /** Returns the index up to which all strategies allow compaction, or null if they allow none. */
  safeToPrune(): Index | null {
    // Strategies must not be called re-entrantly.
    if (this.#closed || this.#guard.isHeld || this.#needsWholeLog) return null;
    const [lowest] = [...this.#providers]
      .flatMap(([name, provider]) => {
        const through = provider.safeToPrune();
        return through === null ? [] : [{ name, through }];
      })
      .sort((a, b) => a.through - b.through);
    this.#compactionLimit = ALL_ABSTAIN;
    if (lowest === undefined) return null;
    const peer = this.#peerVersions.memberNeedingEntries();
    if (peer !== undefined) {
      this.#compactionLimit = `${peer} has no sync strategy that can install this node's checkpoints`;
      const text = `the log is not compacted, because ${this.#compactionLimit}`;
      this.#warnings.warn('needs entries', text, { peer });
      // Return 0 rather than null, so that log compaction asks again later.
      return 0 as Index;
    }
    this.#compactionLimit = `the sync strategy ${lowest.name} keeps the entries after ${lowest.through}. Unless it serves a catch-up, check its safeToPrunePrefix`;
    return Math.min(lowest.through, this.#port.committed().index) as Index;
  }

  /**
   * Describes what has determined the last result of {@link safeToPrune}. It is null if no strategy installs
   * checkpoints.
   */
  get compactionLimit(): string | null {
    return this.#needsWholeLog ? null : this.#compactionLimit;
  }

  /**
   * Runs due callbacks and polls, within the limits. Called at the end of the event loop turn, after
   * `port.wake()`.
   */
  turn(): void {
    if (this.#closed || this.#isInTurn) return;
    if (this.#queuedEvents.length > 0)
      for (const event of this.#queuedEvents.splice(0)) this.#dispatch(event);
    this.#catchUp.notifyDurableAppends();
    if (!this.#guard.isHeld) {
      this.#isInTurn = true;
      for (const provider of this.#providers.values()) provider.run();
      this.#catchUp.turn();
      this.#isInTurn = false;
    }
    if (this.#pendingDrafts.length > 0 && !this.#port.holdsLog?.()) {
      const fed = this.#pendingDrafts.splice(0);
      if (this.#port.leads()) this.#port.propose(fed);
    }
    if (this.#closed || this.#isTurnScheduled || !this.#hasWork()) return;
    this.#isTurnScheduled = true;
    this.#port.platform.scheduler.nextTurn(() => {
      this.#isTurnScheduled = false;
      this.#wake();
    });
  }

  #dispatch(event: SyncSessionEvent): void {
    switch (event.type) {
      case 'session-opened': {
        const engineSession = this.#port.engineSession(event.sessionNumber);
        if (engineSession !== null) this.openSession(engineSession, event.ceiling, event.entries);
        return;
      }
      case 'session-moved':
        this.sessionMoved();
        return;
      case 'session-buffered':
        this.buffered(event.position, event.count, event.bytes);
        return;
      case 'session-over':
        this.sessionOver(event.sessionNumber, event.why);
        return;
    }
  }

  status(): SyncStatus {
    return { ...this.#catchUp.status, totals: this.#counters.totals() };
  }

  /** Returns the part of the status from which events are derived in every event loop turn. */
  summary(): SyncSummary {
    const { session, failure } = this.#catchUp.status;
    const { sessions, done, failed } = this.#counters;
    return { session, failure, totals: { sessions, done, failed } };
  }

  /** Closes all providers and sessions. Only a strategy call that is in progress can outlast this method. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#catchUp.close();
    for (const provider of this.#providers.values()) provider.close();
  }

  /**
   * Work that becomes due during `turn` waits for the next event loop turn, so that I/O can run in between.
   */
  #wake(): void {
    if (!this.#closed && !this.#isInTurn) this.#port.wake();
  }

  #hasWork(): boolean {
    for (const { instance } of this.#providers.values()) if (instance.hasWork) return true;
    return this.#catchUp.hasWork;
  }

  #requestAllPolls(): void {
    for (const { instance } of this.#providers.values()) instance.requestPoll();
    this.#catchUp.requestPoll();
  }

  #dropMessage(peer: PeerId, key: string, why: string): void {
    this.#counters.dropped += 1;
    this.#warnings.warn(`dropped ${key}`, `dropped a sync message from ${peer}: it ${why}`, { peer });
  }
}
