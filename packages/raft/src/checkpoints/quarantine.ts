import { type Anchor, type ChunkName, type Cursor, type Index, SmaltiError, showCursor } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { type QuarantineReason, quarantinedError } from '../api/errors.ts';
import type { GroupContext } from '../context/context.ts';
import type { Driver } from '../driver/driver.ts';
import { votersOf } from '../engine/state/quorum.ts';
import { DamageRepair, type RepairPort } from './damage-repair.ts';
import type { UnsavedStates } from './unsaved-states.ts';

/** The dependencies of the quarantine. */
export interface QuarantineDeps {
  readonly context: Pick<GroupContext, 'consensus' | 'note' | 'fail' | 'self' | 'applied' | 'wake'>;
  readonly driver: Pick<Driver, 'repair' | 'step'>;
  readonly unsaved: Pick<UnsavedStates, 'isEmpty' | 'isFailing'>;
  readonly repair: RepairPort;
  /** Returns this node's agreed checkpoints that its log continues, oldest first. */
  ownAnchors(): readonly Anchor[];
  /**
   * Stops reads, commands and leadership on this node, while replication and voting continue. Null resumes
   * them.
   */
  enter(why: QuarantineReason | null): void;
}

/** The interval at which a repair is requested again, in milliseconds. */
const REPAIR_RETRY_MS = 5_000;
/** A leader without a state steps down after this many requests for a successor. */
const MAX_TRANSFERS = 6;

/**
 * Handles a state that is unreadable, or differs from the majority's: the node stops answering calls from it,
 * waits until a diverged state is saved, and requests a repair.
 *
 * The quarantine need not survive a restart. A restart replays the log from an agreed checkpoint or from the
 * first entry, which should give the agreed state. If the state still differs, the same checkpoint marker
 * entry reveals the divergence again.
 */
export class Quarantine {
  readonly #divergenceSpan: number;
  readonly #deps: QuarantineDeps;
  #reason: SmaltiError | null = null;
  /** The number of checkpoints agreed since the last divergence; null if there was none. */
  #agreedSinceDivergence: number | null = null;
  /** The log index of the last checkpoint counted. */
  #lastCountedIndex = 0 as Index;
  /** The error with which the node stops once it has tried to save its state, or null. */
  #fatalError: SmaltiError | null = null;
  #nextRequestAt = 0;
  #awaitsSave = false;
  #lastRefusal = '';
  #isUnreadable = false;
  /**
   * The repair of an unreadable state. It is null if the state had diverged before, because only the peers
   * can repair that.
   */
  #repair: DamageRepair | null = null;
  #transferAttempts = 0;
  /** How many reads in a row have failed without the node getting further. */
  #readFailures = 0;
  /** The highest index that was applied when a read failed, or -1. */
  #failedAtIndex = -1;
  /**
   * After a paged state was repaired, calls are refused until this index is applied again, so that reads do
   * not go back in time.
   */
  #servesFromIndex: Index | null = null;

  constructor(span: number, deps: QuarantineDeps) {
    this.#divergenceSpan = span;
    this.#deps = deps;
  }

  /** The reason for the quarantine, or null. */
  get reason(): SmaltiError | null {
    return this.#reason;
  }

  /**
   * Counts an agreed checkpoint. Checkpoint outcome entries that are applied again after a checkpoint install
   * are ignored.
   */
  countAgreed({ index }: Cursor): void {
    if (index <= this.#lastCountedIndex) return;
    this.#lastCountedIndex = index;
    if (this.#agreedSinceDivergence !== null) this.#agreedSinceDivergence += 1;
  }

  /** Called when this node's root hash differs from the agreed root hash of a checkpoint. */
  diverged(agreed: Anchor, own: ChunkName): void {
    if (this.#reason !== null) return;
    if (this.#agreedSinceDivergence !== null && this.#agreedSinceDivergence <= this.#divergenceSpan) {
      const text =
        `the state of this node has diverged again at ${showCursor(agreed.at)}, ${this.#agreedSinceDivergence} checkpoints after ` +
        "it was repaired, so the node stops; check that the state machine is deterministic, and test the node's " +
        'memory and disk';
      this.#fatalError = new SmaltiError('DIVERGED', text, {
        details: { at: agreed.at, root: agreed.root, own },
      });
      if (this.#stopIfDue()) return;
    }
    this.#agreedSinceDivergence = 0;
    this.#enter({ at: agreed.at, damage: null });
  }

  /** Called when a replay has given another state at `at` than this node had. */
  onReplayMismatch(at: Cursor): void {
    this.#enter({ at, damage: null, isReplay: true });
  }

  /**
   * Called when the node starts without state because its checkpoint is unreadable. That checkpoint, or a
   * newer one, must then be installed.
   */
  onStateMissing({ at }: Anchor, damage: SmaltiError, now: number): void {
    this.#beginRepair(at, damage, now);
  }

  /**
   * Called when a view has failed to read a chunk, with `applied` as the last applied index. Further calls
   * before the repair do nothing.
   */
  unreadable(at: Cursor, damage: SmaltiError, applied: Index, now: number): void {
    if (this.#isUnreadable) return;
    const hasAdvanced = applied > this.#failedAtIndex;
    this.#failedAtIndex = Math.max(this.#failedAtIndex, applied);
    this.#readFailures = hasAdvanced ? 0 : this.#readFailures + 1;
    this.#servesFromIndex = Math.max(this.#servesFromIndex ?? 0, applied) as Index;
    this.#beginRepair(at, damage, now);
  }

  /** True from {@link onStateMissing} or {@link unreadable} until the state is replaced. */
  get isUnreadable(): boolean {
    return this.#isUnreadable;
  }

  get isRepairFailing(): boolean {
    return this.#repair?.isFailing === true;
  }

  #beginRepair(at: Cursor, damage: SmaltiError, now: number): void {
    this.#isUnreadable = true;
    if (this.#reason !== null) return;
    let hasAdvised = false;
    this.#repair = new DamageRepair(this.#deps.repair, now, this.#readFailures, (isImpossible) => {
      if (isImpossible && !hasAdvised) this.#adviseIfAlone(at, damage);
      hasAdvised ||= isImpossible;
      this.#deps.context.wake();
    });
    this.#enter({ at, damage });
  }

  #adviseIfAlone(at: Cursor, damage: SmaltiError): void {
    const { consensus, self } = this.#deps.context;
    if (this.#reason === null || votersOf(consensus.configuration).some((key) => key !== self)) return;
    const asks =
      consensus.configuration.learners.length === 0
        ? ''
        : ', so it asks the learners. If they cannot supply it';
    const text =
      `${damage.message}. No checkpoint on this node can replace it, and the group has no other voter${asks}: check the disk. The node ` +
      'keeps reading the chunk, and recovers if the error passes. If it does not, restore a backup with `smalti restore`';
    this.#enter({ at, damage: new SmaltiError(damage.code, text, { details: damage.details }) });
  }

  /**
   * A leader cannot fetch. It has no successor if it is the sole voter, or if the other voters are in
   * quarantine too. After its step-down it may be elected again, and then brings the other members up to
   * date.
   */
  #mustStepDown(): boolean {
    const { consensus } = this.#deps.context;
    const { configuration, leads } = consensus;
    this.#transferAttempts = leads ? this.#transferAttempts + 1 : 0;
    if (votersOf(configuration).length > 1)
      return this.#isUnreadable && this.#transferAttempts > MAX_TRANSFERS;
    return (
      leads && configuration.learners.some((learner) => consensus.peerOf(keyOf(learner))?.responsive === true)
    );
  }

  /**
   * A failed save does not delay the stop: the checkpoint stays in the store, and the next start saves it.
   */
  #stopIfDue(): boolean {
    const { unsaved, context } = this.#deps;
    if (this.#fatalError === null || !(unsaved.isEmpty || unsaved.isFailing)) return false;
    context.fail(this.#fatalError);
    return true;
  }

  #enter(why: QuarantineReason): void {
    this.#reason = quarantinedError(why, 'none');
    this.#nextRequestAt = 0;
    this.#deps.enter(why);
  }

  /** Ends the quarantine after an agreed checkpoint has replaced the state. */
  onStateReplaced(): void {
    if (this.#reason === null) return;
    this.#reason = null;
    // A repair of damage is not one of a divergence.
    if (this.#agreedSinceDivergence !== null && !this.#isUnreadable) this.#agreedSinceDivergence = 0;
    this.#isUnreadable = false;
    this.#repair = null;
    if (this.#servesFromIndex === null) this.#deps.enter(null);
  }

  #serveIfReplayed(): void {
    if (this.#servesFromIndex === null) return;
    const applied = this.#deps.context.applied().index;
    if (/* mark: serves-from */ applied < this.#servesFromIndex) return;
    this.#servesFromIndex = null;
    this.#deps.enter(null);
  }

  /** @returns the milliseconds until the next check is needed, unless an event comes first. */
  poll(now: number, agreed: Anchor | null): number {
    if (this.#stopIfDue()) return Number.POSITIVE_INFINITY;
    if (this.#reason === null) this.#serveIfReplayed();
    const repair = this.#repair;
    if (repair !== null && now < repair.startsAt) return repair.startsAt - now;
    const localMs = repair?.poll(now) ?? Number.POSITIVE_INFINITY;
    if (this.#reason === null || agreed === null || repair?.isFirstAttempt === true) return localMs;
    return Math.min(localMs, this.#askPeers(now, agreed));
  }

  #askPeers(now: number, newest: Anchor): number {
    const { isEmpty: isSaved } = this.#deps.unsaved;
    if (isSaved && this.#awaitsSave) this.#nextRequestAt = 0;
    this.#awaitsSave = !isSaved;
    if (now < this.#nextRequestAt) return this.#nextRequestAt - now;
    this.#nextRequestAt = now + REPAIR_RETRY_MS;
    // Try again to hand over leadership, in case no successor was ready before.
    this.#deps.context.consensus.transfer(null);
    if (!isSaved) return REPAIR_RETRY_MS;
    if (this.#mustStepDown())
      this.#deps.driver.step({ type: 'step-down', reason: 'it must fetch a checkpoint', lasting: true });
    const choice = this.#repair?.chooseCheckpoint(newest, this.#deps.ownAnchors());
    if (choice?.isNext === true) this.#deps.driver.step({ type: 'end-repair', cancels: true });
    const refusal = this.#deps.driver.repair(choice?.anchor ?? newest) ?? '';
    if (refusal !== '' && refusal !== this.#lastRefusal)
      this.#deps.context.note('warn', `the state is not repaired yet: ${refusal}`);
    this.#lastRefusal = refusal;
    return REPAIR_RETRY_MS;
  }
}
