import type { SyncProgress } from '@smalti/core';
import { performance } from '@smalti/platform-node/internal';
import type { GroupEvent } from '@smalti/raft';
import type { CatchUpReport, EventReport } from '../view/view.ts';
import { describeEvent } from './event-descriptions.ts';

const MAX_EVENTS = 40;
/** Texts are truncated to this length, which bounds the size of a report. */
const MAX_CHARACTERS = 300;
/** How long a finished sync session stays visible. */
const SESSION_VISIBLE_MS = 15_000;
/**
 * If a node is back online within this time, the gap is treated as a leadership transfer rather than an
 * outage.
 */
const MAX_LEADER_TRANSFER_MS = 500;

type CatchUpEvent = Extract<GroupEvent, { readonly type: 'catch-up' }>;
type CountsByPeer = Readonly<Record<string, number>>;

interface SyncSession {
  readonly report: CatchUpReport;
  readonly since: number;
  readonly until: number | null;
  /** The number of entries or chunks that had been received from each peer before this sync session began. */
  readonly before: CountsByPeer;
}

/** The recent events of a group on this node. */
export class RecentEvents {
  readonly #self: string;
  readonly #receivedByPeer: () => CountsByPeer;
  readonly #now: () => number;
  readonly #reports: EventReport[] = [];
  /** The peers that have disconnected and not reconnected. */
  readonly #disconnectedPeers = new Set<string>();
  #leader: { readonly id: string | null; readonly since: number } | null = null;
  #syncSession: SyncSession | null = null;
  #isDiskFull = false;
  #wentOfflineAt = 0;

  /**
   * @param sources returns the number of entries or chunks that sync sessions have received from each peer so
   * far.
   */
  constructor(self: string, sources: () => CountsByPeer, now: () => number = () => performance.now()) {
    this.#self = self;
    this.#receivedByPeer = sources;
    this.#now = now;
  }

  onGroupEvent(event: GroupEvent): void {
    if (event.type === 'leader') this.#leader = { id: event.leader, since: this.#now() };
    if (event.type === 'disk') this.#isDiskFull = event.full;
    if (event.type === 'catch-up') this.#onCatchUpEvent(event);
    if (event.type === 'unbonded') this.#disconnectedPeers.add(event.peer);
    if (event.type === 'online' && !event.online) this.#wentOfflineAt = this.#now();
    if (event.type === 'online' && event.online) this.#downgradeTransferEvents(event.time);
    // The first connection to a peer at startup is not worth reporting.
    if (event.type === 'bonded' && !this.#disconnectedPeers.delete(event.peer)) return;
    const report = describeEvent(event, this.#self);
    if (report !== null) this.record(report);
  }

  record(report: EventReport): void {
    const text =
      report.text.length > MAX_CHARACTERS ? `${report.text.slice(0, MAX_CHARACTERS)}…` : report.text;
    this.#reports.push({ ...report, text });
    if (this.#reports.length > MAX_EVENTS) this.#reports.shift();
  }

  /** The events, oldest first. */
  get reports(): readonly EventReport[] {
    return this.#reports;
  }

  /**
   * Returns how long this node has known `leader` as the leader; null if `leader` is not the current leader.
   */
  ledMs(leader: string | null): number | null {
    const known = this.#leader;
    if (known === null || known.id === null || known.id !== leader) return null;
    return Math.round(this.#now() - known.since);
  }

  /**
   * Returns the running sync session, or one that has just ended. An ended session does not expire while the
   * node stays offline, because the node may still be applying the entries that it fetched.
   * @param progress the current progress of a running session.
   */
  catchUp(progress: SyncProgress | null, isOnline = true): CatchUpReport | null {
    const session = this.#syncSession;
    if (session === null) return null;
    const { report, since, until } = session;
    const lastOnlineAt = isOnline ? this.#now() : this.#wentOfflineAt;
    if (until !== null && lastOnlineAt - until > SESSION_VISIBLE_MS) return null;
    const now = until === null && progress !== null ? progressReport(progress) : {};
    return { ...report, ...now, tookMs: Math.round((until ?? this.#now()) - since) };
  }

  #downgradeTransferEvents(onlineAt: number): void {
    const keys = [`lost ${this.#self}`, `offline ${this.#self}`];
    for (const [at, report] of this.#reports.entries()) {
      if (keys.includes(report.key) && onlineAt - report.time <= MAX_LEADER_TRANSFER_MS)
        this.#reports[at] = { ...report, tone: 'plain' };
    }
  }

  #onCatchUpEvent(event: CatchUpEvent): void {
    const since = this.#now();
    if (event.stage === 'opened') {
      this.#syncSession = {
        report: initialReport(event.strategy),
        since,
        until: null,
        before: this.#receivedByPeer(),
      };
      return;
    }
    const session = this.#syncSession;
    if (session === null) return;
    const { report, before } = session;
    if (event.stage === 'progress') {
      this.#syncSession = { ...session, report: { ...report, ...progressReport(event.progress) } };
      return;
    }
    // Progress is reported once a second, so the final figures are only in the totals.
    const came = Object.entries(this.#receivedByPeer()).map(
      ([peer, count]) => [peer, count - (before[peer] ?? 0)] as const,
    );
    const sources = Object.fromEntries(came.filter(([, count]) => count > 0));
    // Unless the disk is full, a sync session is stopped only when it is no longer needed: the log already
    // has the entries that it was fetching.
    const outcome = event.stage === 'ended' && !this.#isDiskFull ? 'done' : event.stage;
    const bytesDone = outcome === 'done' ? (report.bytesTotal ?? report.bytesDone) : report.bytesDone;
    const over = { outcome, bytesDone, sources, peers: [], leftMs: null };
    this.#syncSession = { ...session, report: { ...report, ...over }, until: since };
  }
}

function initialReport(strategy: string): CatchUpReport {
  const nothing = { bytesDone: 0, bytesTotal: null, partsReused: 0, peers: [], sources: {}, leftMs: null };
  return { strategy, phase: 'beginning', ...nothing, tookMs: 0, outcome: null };
}

function progressReport(progress: SyncProgress): Omit<CatchUpReport, 'strategy' | 'tookMs' | 'outcome'> {
  const { phase, bytesDone, bytesTotal, partsReused, peers, sources, remainingMs: leftMs } = progress;
  return { phase, bytesDone, bytesTotal, partsReused, peers, sources: Object.fromEntries(sources), leftMs };
}
