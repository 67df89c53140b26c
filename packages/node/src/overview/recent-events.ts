import type { SyncProgress } from '@smalti/core';
import type { GroupEvent } from '@smalti/raft';
import { inWords } from './event-words.ts';
import type { CatchUpReport, EventReport } from './view.ts';

const MOST = 40;
/** A text is cut there: what a report has is bounded. */
const MOST_CHARACTERS = 300;
/** How long a session that is over is shown, in milliseconds. */
const SHOWN_MS = 15_000;
/** A node that is back online within this time saw a leadership transfer, and no outage. */
const MAX_TRANSFER_MS = 500;

type CatchUp = Extract<GroupEvent, { readonly type: 'catch-up' }>;
type Sources = Readonly<Record<string, number>>;

interface Session {
  readonly report: CatchUpReport;
  readonly since: number;
  readonly until: number | null;
  /** What had come from whom before it began. */
  readonly before: Sources;
}

/** What has happened in a group on this node lately. */
export class RecentEvents {
  readonly #self: string;
  readonly #sources: () => Sources;
  readonly #now: () => number;
  readonly #told: EventReport[] = [];
  /** Peers that have gone and not come back. */
  readonly #lost = new Set<string>();
  #leader: { readonly id: string | null; readonly since: number } | null = null;
  #session: Session | null = null;
  #isDiskFull = false;

  /** @param sources how many entries, or parts, sessions have had from whom so far. */
  constructor(self: string, sources: () => Sources, now: () => number = () => performance.now()) {
    this.#self = self;
    this.#sources = sources;
    this.#now = now;
  }

  heard(event: GroupEvent): void {
    if (event.type === 'leader') this.#leader = { id: event.leader, since: this.#now() };
    if (event.type === 'disk') this.#isDiskFull = event.full;
    if (event.type === 'catch-up') this.#caughtUp(event);
    if (event.type === 'unbonded') this.#lost.add(event.peer);
    if (event.type === 'online' && event.online) this.#excuseTransfer(event.time);
    // That it finds the others when it starts is no news.
    if (event.type === 'bonded' && !this.#lost.delete(event.peer)) return;
    const told = inWords(event, this.#self);
    if (told !== null) this.tell(told);
  }

  tell(told: EventReport): void {
    const text = told.text.length > MOST_CHARACTERS ? `${told.text.slice(0, MOST_CHARACTERS)}…` : told.text;
    this.#told.push({ ...told, text });
    if (this.#told.length > MOST) this.#told.shift();
  }

  /** The newest last. */
  get told(): readonly EventReport[] {
    return this.#told;
  }

  /** For how long that one has led, as this node knows; null if it does not. */
  ledMs(leader: string | null): number | null {
    const known = this.#leader;
    if (known === null || known.id === null || known.id !== leader) return null;
    return Math.round(this.#now() - known.since);
  }

  /** The session that goes on, or one that has just ended. @param progress what it says now, if it goes on. */
  catchUp(progress: SyncProgress | null): CatchUpReport | null {
    const session = this.#session;
    if (session === null) return null;
    const { report, since, until } = session;
    if (until !== null && this.#now() - until > SHOWN_MS) return null;
    const now = until === null && progress !== null ? said(progress) : {};
    return { ...report, ...now, tookMs: Math.round((until ?? this.#now()) - since) };
  }

  #excuseTransfer(onlineAt: number): void {
    const keys = [`lost ${this.#self}`, `offline ${this.#self}`];
    for (const [at, told] of this.#told.entries()) {
      if (keys.includes(told.key) && onlineAt - told.time <= MAX_TRANSFER_MS)
        this.#told[at] = { ...told, tone: 'plain' };
    }
  }

  #caughtUp(event: CatchUp): void {
    const since = this.#now();
    if (event.stage === 'opened') {
      this.#session = { report: begun(event.strategy), since, until: null, before: this.#sources() };
      return;
    }
    const session = this.#session;
    if (session === null) return;
    const { report, before } = session;
    if (event.stage === 'progress') {
      this.#session = { ...session, report: { ...report, ...said(event.progress) } };
      return;
    }
    // Progress is told once a second: the last of it is in the counts alone.
    const came = Object.entries(this.#sources()).map(
      ([peer, count]) => [peer, count - (before[peer] ?? 0)] as const,
    );
    const sources = Object.fromEntries(came.filter(([, count]) => count > 0));
    // A session that ends with room on the disk is not needed any more: the log has what it was to fetch.
    const outcome = event.stage === 'ended' && !this.#isDiskFull ? 'done' : event.stage;
    const bytesDone = outcome === 'done' ? (report.bytesTotal ?? report.bytesDone) : report.bytesDone;
    const over = { outcome, bytesDone, sources, peers: [], leftMs: null };
    this.#session = { ...session, report: { ...report, ...over }, until: since };
  }
}

function begun(strategy: string): CatchUpReport {
  const nothing = { bytesDone: 0, bytesTotal: null, partsReused: 0, peers: [], sources: {}, leftMs: null };
  return { strategy, phase: 'beginning', ...nothing, tookMs: 0, outcome: null };
}

function said(progress: SyncProgress): Omit<CatchUpReport, 'strategy' | 'tookMs' | 'outcome'> {
  const { phase, bytesDone, bytesTotal, partsReused, peers, sources, remainingMs: leftMs } = progress;
  return { phase, bytesDone, bytesTotal, partsReused, peers, sources: Object.fromEntries(sources), leftMs };
}
