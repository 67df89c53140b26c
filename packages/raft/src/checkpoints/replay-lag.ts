import { type Anchor, backoffMs, type Index } from '@smalti/core';
import { Retry } from '../async/retry.ts';
import type { GroupContext } from '../context/context.ts';
import type { Driver } from '../driver/driver.ts';
import type { Applier } from '../machine/applier.ts';
import type { SkipsInLog } from '../machine/skips-in-log.ts';
import type { Pager } from './pager.ts';

/**
 * The minimum time between two samples of the lag, in milliseconds. An online node waits longer, because an
 * install disturbs its clients.
 */
const OFFLINE_SAMPLE_GAP_MS = 2_000;
const ONLINE_SAMPLE_GAP_MS = 10_000;
/** A node gains on its leader if its lag falls to this share between two samples. */
const GAINING_SHARE = 3 / 4;
/**
 * Applying resumes after this many checks without progress of the fetch, which is before the node would count
 * as stalled.
 */
const MAX_IDLE_CHECKS = 5;
/** The pause after a failed fetch doubles between these limits, in milliseconds. */
const FIRST_BACKOFF_MS = 10_000;
const MAX_BACKOFF_MS = 600_000;

/** The dependencies of {@link ReplayLag}. */
export interface ReplayLagDeps {
  readonly context: Pick<GroupContext, 'platform' | 'consensus' | 'note'>;
  readonly driver: Pick<Driver, 'commit' | 'syncSession' | 'repair' | 'step'>;
  readonly applier: Pick<Applier, 'at' | 'paused' | 'stopped' | 'advance'>;
  readonly skipsInLog: Pick<SkipsInLog, 'newestAgreed'>;
  readonly pager: Pick<Pager, 'beginCatchUp'>;
  /** The interval at which the progress of a fetch is checked, in milliseconds. */
  readonly checkMs: number;
  /**
   * True if an install may rebuild the machine's own database, which takes too long for a node that serves
   * calls.
   */
  readonly hasOwnDatabase: boolean;
  isOnline(): boolean;
  isQuarantined(): boolean;
  /** Returns true if the node lags because of a fault, such as a full disk, which a fetch would meet too. */
  isStuck(): boolean;
  /** Returns true once every strategy has failed in the current sync session. */
  hasSyncFailed(): boolean;
  /** Returns a counter that grows while a sync session advances. */
  syncProgress(): number;
}

/** The number of committed entries that were not applied when a checkpoint was agreed. */
interface LagSample {
  readonly at: number;
  readonly anchorIndex: Index;
  readonly lag: number;
}

interface Fetch {
  /** The number of the sync session. */
  readonly sessionNumber: number;
  /** The index of the oldest checkpoint that the session may install. */
  readonly index: Index;
  /** Set while applying waits for the fetch. */
  hold: { progressCount: number; idleChecks: number } | null;
}

/**
 * Fetches a newer checkpoint for a paged follower that has the whole log, but does not gain on its leader by
 * applying it. Under saturating writes, checkpoints set the speed of both. Replication and voting go on
 * during the fetch, and the install keeps the log.
 */
export class ReplayLag {
  readonly #deps: ReplayLagDeps;
  readonly #checkTimer: Retry;
  /**
   * The term and the newest agreed checkpoint at the previous poll, and the last sample in that term. Null
   * while the node does not lag.
   */
  #watch: { readonly term: number; anchorIndex: number; sample: LagSample | null } | null = null;
  #fetch: Fetch | null = null;
  #failures = 0;
  #retryAt = 0;

  constructor(deps: ReplayLagDeps) {
    this.#deps = deps;
    this.#checkTimer = new Retry(deps.context.platform.clock, deps.checkMs, () => this.#checkProgress());
  }

  /**
   * True while an offline node applies nothing, because its replay would pass the checkpoint before that is
   * fetched.
   */
  get holdsApplying(): boolean {
    return this.#fetch?.hold != null;
  }

  /** Called when any checkpoint has replaced the state, before applying resumes. */
  onInstalled(): void {
    this.#fetch = null;
    this.#watch = null;
    this.#failures = 0;
  }

  /** Called at the end of each event loop turn. */
  poll(now: number): void {
    if (this.#fetch !== null) this.#superviseFetch(this.#fetch, now);
    else if (this.#isReplaying()) this.#sampleLag(now);
    else this.#watch = null;
  }

  close(): void {
    this.#checkTimer.close();
  }

  #isReplaying(): boolean {
    const { applier, driver, context } = this.#deps;
    if (applier.at.index >= driver.commit || applier.paused || applier.stopped) return false;
    const { leads, leader } = context.consensus;
    return !leads && leader !== null && !this.#deps.isQuarantined() && !this.#deps.isStuck();
  }

  /**
   * Samples only when a checkpoint has just been agreed, because the fewest entries then remain after its
   * install.
   */
  #sampleLag(now: number): void {
    const { applier, driver, context, skipsInLog, hasOwnDatabase } = this.#deps;
    const anchor = skipsInLog.newestAgreed;
    const { term } = context.consensus;
    if (this.#watch?.term !== term) this.#watch = { term, anchorIndex: anchor?.at.index ?? 0, sample: null };
    const watch = this.#watch;
    if (anchor === null || anchor.at.index === watch.anchorIndex) return;
    watch.anchorIndex = anchor.at.index;
    if (driver.syncSession !== null) return;
    const previous = watch.sample;
    const isOnline = this.#deps.isOnline();
    // A node that is less than one checkpoint behind needs nothing else.
    if (!isOnline) this.#deps.pager.beginCatchUp();
    if (previous !== null && now - previous.at < (isOnline ? ONLINE_SAMPLE_GAP_MS : OFFLINE_SAMPLE_GAP_MS))
      return;
    const applied = applier.at.index;
    const lag = driver.commit - applied;
    watch.sample = { at: now, anchorIndex: anchor.at.index, lag };
    if (previous === null || lag <= GAINING_SHARE * previous.lag || now < this.#retryAt) return;
    const isFarBehind = isOnline
      ? !hasOwnDatabase && applied < previous.anchorIndex
      : applied < anchor.at.index;
    if (isFarBehind) this.#beginFetch(anchor, lag);
  }

  #beginFetch(anchor: Anchor, lag: number): void {
    const { driver, context } = this.#deps;
    const session = driver.repair(anchor) === null ? driver.syncSession : null;
    if (session === null) return;
    const { index } = anchor.at;
    const hold = this.#deps.isOnline() ? null : { progressCount: this.#deps.syncProgress(), idleChecks: 0 };
    this.#fetch = { sessionNumber: session.sessionNumber, index, hold };
    this.#checkTimer.schedule();
    context.note(
      'info',
      `this node has ${lag} entries to apply, and does not gain on the leader: fetching the checkpoint at ${index}`,
    );
  }

  #superviseFetch(fetch: Fetch, now: number): void {
    const { driver, applier, context, skipsInLog } = this.#deps;
    const session = driver.syncSession;
    // A quarantine takes the session over for its repair.
    if (session?.sessionNumber !== fetch.sessionNumber || this.#deps.isQuarantined()) {
      this.#endFetch(fetch);
      return;
    }
    // The installer has paused applying.
    if (applier.paused) return;
    const hasFailed = this.#deps.hasSyncFailed();
    if (hasFailed) this.#retryAt = now + backoffMs(FIRST_BACKOFF_MS, this.#failures++, MAX_BACKOFF_MS);
    if (hasFailed || applier.stopped || applier.at.index >= fetch.index) {
      driver.step({ type: 'end-repair', cancels: true });
      this.#endFetch(fetch);
      return;
    }
    // The peers may delete the first checkpoint before the session has leased it.
    const newest = skipsInLog.newestAgreed;
    if (newest !== null && newest.at.index > (session.anchor?.at.index ?? 0)) driver.repair(newest);
    if (context.consensus.leader === null) this.#resumeApplying(fetch);
  }

  #checkProgress(): void {
    const fetch = this.#fetch;
    if (fetch?.hold == null) return;
    const progressCount = this.#deps.syncProgress();
    fetch.hold = {
      progressCount,
      idleChecks: progressCount === fetch.hold.progressCount ? fetch.hold.idleChecks + 1 : 0,
    };
    if (fetch.hold.idleChecks < MAX_IDLE_CHECKS) this.#checkTimer.schedule();
    else this.#resumeApplying(fetch);
  }

  #endFetch(fetch: Fetch): void {
    this.#fetch = null;
    this.#resumeApplying(fetch);
  }

  #resumeApplying(fetch: Fetch): void {
    if (fetch.hold === null) return;
    fetch.hold = null;
    this.#deps.applier.advance(0 as Index);
  }
}
