import {
  backoffMs,
  type Cursor,
  type Entry,
  type Index,
  invariant,
  type PeerId,
  type SmaltiError,
  type Timer,
} from '@smalti/core';
import type { AnyStateSync, SyncStatus } from '../api/sync.ts';
import type { SessionEnd } from '../engine/io.ts';
import { MAX_DISK_FULL_PAUSE_MS, MAX_PAUSE_MS } from './bounds.ts';
import { DownloadLeases } from './download-leases.ts';
import type { HostContext } from './host-context.ts';
import { HostedSession, type SessionEnding } from './hosted-session.ts';
import type { EngineSession } from './port.ts';
import type { StrategyCodecs } from './strategy-codecs.ts';
import type { SyncCounters } from './sync-counters.ts';

/** A sync strategy with its codecs. */
export interface StrategyWithCodecs {
  readonly strategy: AnyStateSync;
  readonly codecs: StrategyCodecs;
}

/** One period during which this node lacks entries that the leader does not have in memory. */
interface Episode {
  readonly engineSession: EngineSession;
  /**
   * The log position at which the leader started this catch-up episode. `entries` start right after that
   * position.
   */
  readonly position: Cursor;
  readonly leaderCommit: Index;
  readonly download: DownloadLeases;
  entries: readonly Entry[];
}

/**
 * Runs catch-up on this node: one episode (a period of lagging) at a time. Within an episode the strategies
 * are tried in order, one sync session at a time. If all fail, they are retried after a backoff that doubles
 * until there is verified progress.
 */
export class CatchUp {
  readonly #host: HostContext;
  readonly #strategies: readonly StrategyWithCodecs[];
  readonly #stallMs: number;
  readonly #counters: SyncCounters;
  #episode: Episode | null = null;
  #session: HostedSession | null = null;
  /** The strategies in the order in which the current round tries them. */
  #strategyOrder: readonly StrategyWithCodecs[] = [];
  /** The next strategy to try, and whether it is due. */
  #nextStrategyIndex = 0;
  #isAttemptDue = false;
  /** How often all strategies have failed since the last verified progress. */
  #failedRounds = 0;
  /** True if a session of the current round has failed on a full disk. */
  #wasDiskFull = false;
  /** How often this episode has left a strategy for one that the leader serves. */
  #fallbacks = 0;
  #backoffTimer: Timer | null = null;
  #leader: PeerId | null = null;
  #failure: SyncStatus['failure'] = null;
  #last: SyncStatus['last'];

  constructor(
    host: HostContext,
    strategies: readonly StrategyWithCodecs[],
    stallMs: number,
    counters: SyncCounters,
  ) {
    this.#host = host;
    this.#strategies = strategies;
    this.#stallMs = stallMs;
    this.#counters = counters;
  }

  get status(): Pick<SyncStatus, 'session' | 'last' | 'failure'> {
    const status = { session: this.#session?.status ?? null, failure: this.#failure };
    return this.#last === undefined ? status : { ...status, last: this.#last };
  }

  get hasWork(): boolean {
    return this.#mayBegin || (this.#session?.hasWork ?? false);
  }

  open(engineSession: EngineSession, leaderCommit: Index, entries: readonly Entry[]): void {
    const { platform, snapshots } = this.#host.port;
    // An episode that replaces another goes on with its download.
    const download = this.#episode?.download ?? new DownloadLeases(platform.clock, snapshots);
    this.#stop();
    this.#failure = null;
    this.#fallbacks = 0;
    this.#lastKnownLeader();
    this.#episode = { engineSession, position: engineSession.view.position, leaderCommit, download, entries };
    this.#beginRound();
  }

  /** Ends the catch-up episode, because the Raft engine has ended the episode's sync session. */
  endEpisode(sessionNumber: number, why: SessionEnd): void {
    if (this.#episode?.engineSession.sessionNumber !== sessionNumber) return;
    const { logger } = this.#host.port.platform;
    if (this.#session !== null) {
      logger.info(`the ${this.#session.strategy} sync session ended: ${why}`, { epoch: sessionNumber, why });
      const { fetched } = this.#session;
      if (why !== 'disk-full' && fetched.bytes > 0) this.#last = fetched;
    }
    this.close();
    if (why !== 'disk-full') this.#failure = null;
  }

  /** Ends the episode. No session follows that could resume its download. */
  close(): void {
    const download = this.#episode?.download;
    this.#stop();
    download?.release();
  }

  #stop(): void {
    const session = this.#session;
    this.#episode = null;
    this.#session = null;
    this.#isAttemptDue = false;
    this.#backoffTimer?.cancel();
    this.#backoffTimer = null;
    session?.stop();
  }

  onBytesArriving(peer: PeerId): void {
    this.#session?.onBytesArriving(peer);
  }

  recordMessage(plainBytes: number, wireBytes: number): void {
    this.#session?.recordMessage(plainBytes, wireBytes);
  }

  requestPoll(): void {
    this.#session?.requestPoll();
  }

  receive(strategy: string, message: unknown, sender: PeerId, bytes: number): void {
    if (this.#session?.strategy !== strategy) return;
    if (!this.#session.receive(message, sender, bytes)) this.#counters.dropped += 1;
  }

  onUnreadableMessage(strategy: string, sender: PeerId): void {
    if (this.#session?.strategy === strategy) this.#session.onUnreadableMessage(sender);
  }

  buffered(position: Cursor, count: number, bytes: number): void {
    this.#counters.buffered += count;
    this.#session?.buffered(position, count, bytes);
  }

  /** Notifies the session of appends that have become durable. */
  notifyDurableAppends(): void {
    this.#session?.notifyDurableAppends();
  }

  /** Runs the session. If it fails, the next strategy starts immediately. */
  turn(): void {
    for (let tries = 0; tries <= this.#strategies.length; tries++) {
      if (this.#session === null && this.#mayBegin) this.#tryNextStrategy();
      const session = this.#session;
      if (session === null) {
        if (this.#mayBegin) continue;
        return;
      }
      session.run();
      if (this.#session === session) return;
    }
  }

  /**
   * The state sync contract guarantees that a session knows a leader, but the repair of a diverged or damaged
   * state may start before any leader is known.
   */
  get #mayBegin(): boolean {
    return this.#isAttemptDue && this.#lastKnownLeader() !== null;
  }

  /**
   * A strategy that no peer serves is tried last. It is not skipped, because it may read an archive and need
   * no peer.
   */
  #beginRound(waitedMs = 0): void {
    const { peers, port } = this.#host;
    const { heartbeatMs, electionMs } = port.timing;
    if (waitedMs < electionMs && peers.awaitsOffers()) {
      this.#backoffTimer = port.platform.clock.setTimer(heartbeatMs, () =>
        this.#beginRound(waitedMs + heartbeatMs),
      );
      return;
    }
    const isServed = ({ codecs }: StrategyWithCodecs): number =>
      Number(peers.peersServing(codecs.offer).length > 0);
    this.#strategyOrder = this.#strategies.toSorted((a, b) => isServed(b) - isServed(a));
    this.#nextStrategyIndex = 0;
    this.#wasDiskFull = false;
    this.#isAttemptDue = this.#strategies.length > 0;
    if (this.#isAttemptDue) this.#host.wake();
  }

  #tryNextStrategy(): void {
    this.#isAttemptDue = false;
    const episode = this.#episode;
    const candidate = this.#strategyOrder[this.#nextStrategyIndex];
    if (episode === null || candidate === undefined) return;
    this.#nextStrategyIndex += 1;
    this.#counters.sessions += 1;
    const { engineSession, download } = episode;
    const { position, ceiling, anchor } = engineSession.view;
    download.onSessionStarted(anchor?.root ?? null);
    if (position.index !== episode.position.index) episode.entries = [];
    const session: HostedSession = new HostedSession(candidate.codecs, engineSession, this.#host, {
      stallMs: this.#stallMs,
      // The timeout doubles, so that a slow strategy gets its time if all the others fail, even after some
      // progress.
      fallbackMs: 2 * this.#backoffMs(this.#fallbacks),
      tryFallback: () => this.#tryFallback(candidate),
      counters: this.#counters,
      download,
      lastResort: this.#failure !== null,
      leader: () => {
        const leader = this.#lastKnownLeader();
        invariant(leader !== null, 'a session begins only after a leader is known');
        return leader;
      },
      progressed: () => {
        this.#failedRounds = 0;
      },
      ended: (ending) => {
        if (this.#session === session) this.#onSessionEnded(episode, candidate.codecs.name, ending);
      },
    });
    this.#session = session;
    const { logger } = this.#host.port.platform;
    logger.info(`starting a ${candidate.codecs.name} sync session`, {
      epoch: engineSession.sessionNumber,
      position: position.index,
    });
    session.begin(
      candidate.strategy,
      position,
      Math.max(episode.leaderCommit, ceiling) as Index,
      episode.entries,
    );
  }

  /**
   * Only the leader is certain to have the missing data. The other peers that serve a strategy may lag as
   * well, may have been removed from the group, or may restart without the strategy. A strategy that has
   * already failed counts too, because its fault may be over.
   */
  #tryFallback(current: StrategyWithCodecs): boolean {
    const leader = this.#lastKnownLeader();
    const leaderServes = ({ codecs }: StrategyWithCodecs): boolean =>
      this.#host.peers.peersServing(codecs.offer).some(({ id }) => id === leader);
    if (leaderServes(current) || !this.#strategies.some(leaderServes)) return false;
    this.#fallbacks += 1;
    return true;
  }

  #onSessionEnded({ engineSession, download }: Episode, strategy: string, ending: SessionEnding): void {
    const { logger } = this.#host.port.platform;
    const fetched = this.#session?.fetched;
    this.#session = null;
    if ('done' in ending) {
      this.#last = fetched;
      this.#counters.done += 1;
      this.close();
      this.#failure = null;
      this.#failedRounds = 0;
      logger.info(`the ${strategy} sync session finished`, {
        epoch: engineSession.sessionNumber,
        at: ending.done.index,
      });
      return;
    }
    this.#counters.failed += 1;
    const { failed, wasDiskFull } = ending;
    this.#wasDiskFull ||= wasDiskFull;
    if (wasDiskFull) download.onDiskFull();
    if (this.#nextStrategyIndex < this.#strategies.length) {
      this.#isAttemptDue = true;
      logger.warn(`${failed.message}: trying the next strategy`, { code: failed.code, ...failed.details });
      this.#host.wake();
      return;
    }
    this.#onAllStrategiesFailed(failed, strategy);
  }

  #backoffMs(failures: number): number {
    return backoffMs(this.#host.port.timing.electionMs, failures, MAX_PAUSE_MS);
  }

  #onAllStrategiesFailed(failed: SmaltiError, strategy: string): void {
    const backoff = this.#backoffMs(this.#failedRounds);
    const pause = this.#wasDiskFull ? Math.min(backoff, MAX_DISK_FULL_PAUSE_MS) : backoff;
    this.#failedRounds += 1;
    this.#failure = { code: failed.code, message: failed.message, strategy };
    this.#host.port.platform.logger.warn(
      `this node cannot catch up: ${failed.message}: every strategy failed; retrying in ${pause} ms`,
      { code: failed.code, ...failed.details },
    );
    this.#backoffTimer = this.#host.port.platform.clock.setTimer(pause, () => {
      this.#backoffTimer = null;
      this.#beginRound();
    });
  }

  /** Returns the last known leader, or null if there has been none. */
  #lastKnownLeader(): PeerId | null {
    this.#leader = this.#host.port.leader() ?? this.#leader;
    return this.#leader;
  }
}
