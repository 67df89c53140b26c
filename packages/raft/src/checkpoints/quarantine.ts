import {
  type Anchor,
  backoffMs,
  type ChunkName,
  type Cursor,
  type Index,
  keyOf,
  SmaltiError,
  showCursor,
} from '@smalti/core';
import { type Distrust, distrusted } from '../api/errors.ts';
import { votersOf } from '../engine/state/quorum.ts';
import type { GroupContext } from '../group/context.ts';
import type { Driver } from '../group/driver.ts';
import type { SkipsInLog } from '../machine/skips-in-log.ts';
import type { UnsavedStates } from './unsaved-states.ts';

/** The dependencies of the quarantine. */
export interface QuarantineDeps {
  readonly context: Pick<GroupContext, 'consensus' | 'note' | 'fail' | 'self' | 'applied' | 'wake'>;
  readonly driver: Pick<Driver, 'repair' | 'step'>;
  /** Finds agreed checkpoints in log entries that cannot be applied yet. */
  readonly skipsInLog: Pick<SkipsInLog, 'newestAgreed'>;
  readonly unsaved: Pick<UnsavedStates, 'isEmpty' | 'isFailing'>;
  /** Starts a repair from this node's own disk, and returns true; or returns false if it cannot start yet. */
  repairLocally(done: (isImpossible: boolean) => void): boolean;
  /** Stops reads, commands and leadership on this node, while replication and voting continue. Null resumes them. */
  enter(why: Distrust | null): void;
}

/** The interval at which a repair is requested again, in milliseconds. */
const REPAIR_MS = 5_000;
/** The delay before a local repair that could not start is tried again, in milliseconds. */
const BUSY_MS = 100;
/** The pause before a local repair doubles up to this many milliseconds while the repairs gain no entry. */
const MAX_LOCAL_PAUSE_MS = 60_000;

/**
 * Handles a state that differs from the majority's: the node stops answering calls from that state, waits until that state is
 * saved, and requests a repair.
 *
 * The quarantine need not survive a restart. A restart replays the log from an agreed checkpoint or from the first entry, which should give
 * the agreed state. If the state still differs, the same checkpoint marker entry reveals the divergence again.
 */
export class Quarantine {
  readonly #span: number;
  readonly #deps: QuarantineDeps;
  #why: SmaltiError | null = null;
  /** The number of checkpoints agreed since the last divergence; null if there was none. */
  #since: number | null = null;
  /** The log index of the last checkpoint counted. */
  #counted = 0 as Index;
  /** The checkpoint that this node failed to load at startup. */
  #lacking: Anchor | null = null;
  /** The error with which the node stops once it has tried to save its state, or null. */
  #fatal: SmaltiError | null = null;
  #next = 0;
  #awaitsSave = false;
  #refused = '';
  /** The unreadable paged state, and the stage of its repair. Only the peers are asked if the state was in quarantine before. */
  #unreadable: { readonly why: Distrust & { damage: SmaltiError }; stage: 'due' | 'local' | 'peers' } | null =
    null;
  /** No local repair starts before this time, so that a chunk that fails again and again cannot keep the node busy. */
  #localAt = 0;
  /** How many reads in a row have failed without the node getting further. */
  #failures = 0;
  /** The highest index that was applied when a read failed, or -1. */
  #failedAt = -1;
  /** After a paged state was repaired, calls are refused until this index is applied again, so that reads do not go back in time. */
  #servesFrom: Index | null = null;

  constructor(span: number, deps: QuarantineDeps) {
    this.#span = span;
    this.#deps = deps;
  }

  /** The reason for the quarantine, or null. */
  get why(): SmaltiError | null {
    return this.#why;
  }

  /** Counts an agreed checkpoint. Checkpoint outcome entries that are applied again after a checkpoint install are ignored. */
  agreed({ index }: Cursor): void {
    if (index <= this.#counted) return;
    this.#counted = index;
    if (this.#since !== null) this.#since += 1;
  }

  /** Called when this node's root hash differs from the agreed root hash of a checkpoint. */
  diverged(agreed: Anchor, own: ChunkName): void {
    if (this.#why !== null) return;
    if (this.#since !== null && this.#since <= this.#span) {
      const text =
        `the state of this node has diverged again at ${showCursor(agreed.at)}, ${this.#since} checkpoints after ` +
        "it was repaired, so the node stops; check that the state machine is deterministic, and test the node's " +
        'memory and disk';
      this.#fatal = new SmaltiError('DIVERGED', text, { details: { at: agreed.at, root: agreed.root, own } });
      if (this.#stopIfDue()) return;
    }
    this.#since = 0;
    this.#enter({ at: agreed.at, damage: null });
  }

  /**
   * Called when the node starts without state because its checkpoint is unreadable. That checkpoint, or a newer one, must then be
   * installed.
   */
  lacks(anchor: Anchor, damage: SmaltiError): void {
    this.#lacking = anchor;
    this.#enter({ at: anchor.at, damage });
  }

  /** Called when a view has failed to read a chunk, with `applied` as the last applied index. Further calls before the repair do nothing. */
  unreadable(at: Cursor, damage: SmaltiError, applied: Index, now: number): void {
    if (this.#unreadable !== null) return;
    const hasAdvanced = applied > this.#failedAt;
    this.#failedAt = Math.max(this.#failedAt, applied);
    this.#failures = hasAdvanced ? 0 : this.#failures + 1;
    if (!hasAdvanced) this.#localAt = now + backoffMs(REPAIR_MS, this.#failures, MAX_LOCAL_PAUSE_MS);
    this.#unreadable = { why: { at, damage }, stage: this.#why === null ? 'due' : 'peers' };
    this.#servesFrom = Math.max(this.#servesFrom ?? 0, applied) as Index;
    if (this.#why === null) this.#enter({ at, damage });
  }

  /** True from {@link unreadable} until the state is replaced. */
  get isUnreadable(): boolean {
    return this.#unreadable !== null;
  }

  /** Returns the milliseconds to wait, or null if the peers must be asked. */
  #repairLocally(now: number): number | null {
    const unreadable = this.#unreadable;
    if (unreadable === null || unreadable.stage === 'peers') return null;
    if (unreadable.stage === 'local') return Number.POSITIVE_INFINITY;
    if (now < this.#localAt) return this.#localAt - now;
    unreadable.stage = 'local';
    const hasBegun = this.#deps.repairLocally((isImpossible) => {
      unreadable.stage = isImpossible ? 'peers' : 'due';
      this.#next = 0;
      if (isImpossible) this.#adviseIfAlone(unreadable.why);
      this.#deps.context.wake();
    });
    if (hasBegun) this.#localAt = now + backoffMs(REPAIR_MS, this.#failures, MAX_LOCAL_PAUSE_MS);
    else unreadable.stage = 'due';
    return hasBegun ? Number.POSITIVE_INFINITY : BUSY_MS;
  }

  #adviseIfAlone({ at, damage }: { readonly at: Cursor; readonly damage: SmaltiError }): void {
    const { consensus, self } = this.#deps.context;
    if (this.#why === null || votersOf(consensus.configuration).some((key) => key !== self)) return;
    const asks =
      consensus.configuration.learners.length === 0
        ? ''
        : ', so it asks the learners. If they cannot supply it';
    const text =
      `${damage.message}. No checkpoint on this node can replace it, and the group has no other voter${asks}: restart the node, in ` +
      'case the read error has passed. If it has not, restore a backup with `smalti restore`';
    this.#enter({ at, damage: new SmaltiError(damage.code, text, { details: damage.details }) });
  }

  #leadsOnlyLearners(): boolean {
    const { consensus } = this.#deps.context;
    const { configuration } = consensus;
    return (
      consensus.leads &&
      votersOf(configuration).length === 1 &&
      configuration.learners.some((learner) => consensus.peerOf(keyOf(learner))?.responsive === true)
    );
  }

  /** A failed save does not delay the stop: the checkpoint stays in the store, and the next start saves it. */
  #stopIfDue(): boolean {
    const { unsaved, context } = this.#deps;
    if (this.#fatal === null || !(unsaved.isEmpty || unsaved.isFailing)) return false;
    context.fail(this.#fatal);
    return true;
  }

  #enter(why: Distrust): void {
    this.#why = distrusted(why, 'none');
    this.#next = 0;
    this.#deps.enter(why);
  }

  /** Ends the quarantine after an agreed checkpoint has replaced the state. */
  replaced(): void {
    if (this.#why === null) return;
    this.#why = null;
    this.#lacking = null;
    // A repair of damage is not one of a divergence.
    if (this.#since !== null && this.#unreadable === null) this.#since = 0;
    this.#unreadable = null;
    if (this.#servesFrom === null) this.#deps.enter(null);
  }

  #serveIfReplayed(): void {
    if (this.#servesFrom === null) return;
    const applied = this.#deps.context.applied().index;
    if (/* mark: serves-from */ applied < this.#servesFrom) return;
    this.#servesFrom = null;
    this.#deps.enter(null);
  }

  /** @returns the milliseconds until the next check is needed, unless an event comes first. */
  poll(now: number, agreed: Anchor | null): number {
    if (this.#stopIfDue()) return Number.POSITIVE_INFINITY;
    if (this.#why === null) this.#serveIfReplayed();
    const waitMs = this.#repairLocally(now);
    if (waitMs !== null) return waitMs;
    if (this.#why === null || (agreed ?? this.#lacking) === null) return Number.POSITIVE_INFINITY;
    const { isEmpty: isSaved } = this.#deps.unsaved;
    if (isSaved && this.#awaitsSave) this.#next = 0;
    this.#awaitsSave = !isSaved;
    if (now < this.#next) return this.#next - now;
    const anchor = agreed ?? this.#deps.skipsInLog.newestAgreed ?? this.#lacking;
    if (anchor === null) return Number.POSITIVE_INFINITY;
    this.#next = now + REPAIR_MS;
    // Try again to hand over leadership, in case no successor was ready before.
    this.#deps.context.consensus.transfer(null);
    if (!isSaved) return REPAIR_MS;
    // A leader cannot fetch, and a sole voter has no successor. Once the repair makes no progress it is elected again, and
    // then brings its learners up to date.
    if (this.#leadsOnlyLearners())
      this.#deps.driver.step({ type: 'step-down', reason: 'it must fetch a checkpoint', lasting: true });
    const refusal = this.#deps.driver.repair(anchor) ?? '';
    if (refusal !== '' && refusal !== this.#refused)
      this.#deps.context.note('warn', `the state is not repaired yet: ${refusal}`);
    this.#refused = refusal;
    return REPAIR_MS;
  }
}
