import type { Index, MemberKey, SmaltiError } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import { MAX_BATCH_BYTES, MAX_BATCH_ENTRIES } from '../api/defaults.ts';
import type { GroupContext } from '../context/context.ts';
import { type Backlog, type Capacity, hasCapacity } from './backlog.ts';
import type { BeforeAppend } from './before-append.ts';
import type { Commands } from './commands.ts';
import { type ForwardedBatch, ForwardedQueue, type ForwardedQueueContext } from './forwarded-queue.ts';
import type { Request } from './request.ts';
import type { QueuedCommands, Round, Rounds } from './rounds/rounds.ts';

/**
 * The part of a forwarded batch that one proposal holds. `at` is where the part starts among the proposal's
 * draft entries. `end` is where it ends, exclusive, among the batch's envelopes.
 */
interface BatchSlice {
  readonly batch: ForwardedBatch;
  readonly at: number;
  readonly end: number;
}

/**
 * The drafts of one round, and the commands that they stand for. The drafts of the `own` requests start at
 * `ownAt`.
 */
interface Proposal {
  readonly drafts: readonly EntryDraft[];
  readonly own: readonly Request[];
  readonly ownAt: number;
  readonly slices: readonly BatchSlice[];
}

/**
 * A round whose drafts need a review in a later turn. Its commands are back in their queues meanwhile, so
 * that a timeout, a lost connection or a change of leader finds them there.
 */
interface OpenRound {
  readonly round: Round;
  readonly review: () => readonly EntryDraft[];
  readonly proposal: Proposal;
  /** The envelopes of the own requests. A request gets others if its caller gives up. */
  readonly envelopes: readonly Request['envelopes'][];
  isDue: boolean;
}

type ProposalContext = Pick<GroupContext, 'consensus' | 'propose' | 'note' | 'platform' | 'wake'>;

/** The error of a rejected envelope, and its position, from 1. */
interface Rejection {
  readonly error: SmaltiError;
  readonly position: number;
}

/**
 * A round that may leave envelopes is offered at most this many of the node's own, because most of them may
 * have to be requeued.
 */
const MAX_ROUND_ENTRIES = 1_024;
/** A codec's error message is cut to this length, because it may quote a command of any size. */
const MAX_REASON_LENGTH = 500;

/**
 * Batches a leader's own and forwarded commands into proposals. A batch is proposed at the end of an event
 * loop turn, once the previous batch is on this node's disk, so batches grow while a write is in flight.
 *
 * A {@link Round} turns the commands of each proposal into entries. The commands that it leaves return to
 * their queues.
 */
export class Proposals {
  readonly forwarded: ForwardedQueue;
  readonly #context: ProposalContext;
  readonly #commands: Commands;
  readonly #backlog: Backlog;
  readonly #beforeAppend: BeforeAppend;
  readonly #rounds: Rounds;
  /**
   * Rounds that may leave envelopes start alternately with forwarded and own commands, so that neither kind
   * can use up every round. A kind keeps the first place until a round has taken one of its commands.
   */
  #isForwardedFirst = false;
  #openRound: OpenRound | null = null;

  constructor(
    context: ForwardedQueueContext & ProposalContext,
    commands: Commands,
    backlog: Backlog,
    beforeAppend: BeforeAppend,
    rounds: Rounds,
  ) {
    this.#rounds = rounds;
    this.#context = context;
    this.#commands = commands;
    this.#backlog = backlog;
    this.#beforeAppend = beforeAppend;
    this.forwarded = new ForwardedQueue(context, backlog, rounds);
  }

  /**
   * Called at the end of each event loop turn. `busy` is true while commands must wait, as when a batch is
   * being written.
   */
  endTurn(busy: boolean): void {
    this.forwarded.retryReplies();
    this.#rounds.endTurn(busy, this.#queued);
    const mayPropose = this.#context.consensus.leads && !busy && !this.#rounds.holdsLog;
    if (this.#openRound?.isDue) this.#resume(this.#openRound, mayPropose);
    else if (this.#openRound === null && mayPropose) this.#propose();
  }

  readonly #queued: QueuedCommands = {
    isEmpty: () => this.#commands.queued === 0 && this.forwarded.isEmpty,
    hasUnprepared: () => this.#commands.hasUnprepared || this.forwarded.hasUnprepared,
    watch: () => {
      const [newestOwn, haveForwardedLeft] = [
        this.#commands.newestRequestNumber,
        this.forwarded.watchDrain(),
      ];
      return () => !this.#commands.hasQueued(newestOwn) && haveForwardedLeft();
    },
  };

  #propose(): void {
    const { capacity } = this.#backlog;
    if (!hasCapacity(capacity)) {
      this.#backlog.setFull(this.#commands.queued > 0);
      return;
    }
    const round = this.#rounds.open(capacity, this.#queued);
    if (round === null) return;
    const proposal = this.#collect(round, capacity);
    if (proposal.drafts.length === 0) round.end('empty');
    else if (round.review === undefined) this.#append(round, proposal);
    else this.#suspend(round, round.review, proposal);
  }

  #suspend(round: Round, review: OpenRound['review'], proposal: Proposal): void {
    const { own, slices } = proposal;
    const open = { round, review, proposal, envelopes: own.map(({ envelopes }) => envelopes), isDue: false };
    this.#openRound = open;
    this.#commands.requeue(own);
    this.forwarded.requeue(slices.map(({ batch }) => batch));
    this.#context.platform.scheduler.nextTurn(() => {
      open.isDue = true;
      this.#context.wake();
    });
  }

  /** The round's position keeps the engine from appending its drafts if the log has changed meanwhile. */
  #resume(open: OpenRound, mayPropose: boolean): void {
    const { round, proposal } = open;
    this.#openRound = null;
    if (mayPropose && this.#retake(open)) this.#append(round, this.#shorten(proposal, open.review()));
    else round.end('refused');
    this.#context.wake();
  }

  /**
   * Dequeues the commands of an open round again. Returns false, and takes none, if one has left or changed.
   */
  #retake({ proposal: { own, slices }, envelopes }: OpenRound): boolean {
    const entries = own.reduce((sum, { entryCount }) => sum + entryCount, 0);
    const requests = entries === 0 ? [] : this.#commands.dequeue(entries, Number.POSITIVE_INFINITY);
    const batches = slices.flatMap(() => this.forwarded.take() ?? []);
    const isIntact =
      requests.length === own.length &&
      requests.every((request, at) => request === own[at] && request.envelopes === envelopes[at]) &&
      slices.every(({ batch }, at) => batch === batches[at]);
    if (isIntact) return true;
    this.#commands.requeue(requests);
    this.forwarded.requeue(batches);
    return false;
  }

  /** Keeps the commands of the first drafts, which `kept` replaces, and requeues the others. */
  #shorten({ drafts, own, ownAt, slices }: Proposal, kept: readonly EntryDraft[]): Proposal {
    if (kept.length === drafts.length) return { drafts: kept, own, ownAt, slices };
    return {
      drafts: kept,
      own: this.#keepOwn(own, kept.length - ownAt),
      ownAt,
      slices: this.#keepForwarded(slices, kept.length),
    };
  }

  /** Offers the queued commands to the round. */
  #collect(round: Round, capacity: Capacity): Proposal {
    const drafts: EntryDraft[] = [];
    const takesNew = round.begin(drafts);
    // Leave half of the capacity for forwarded commands.
    const share = this.forwarded.isEmpty ? capacity.entries : Math.ceil(capacity.entries / 2);
    const isForwardedFirst = !round.takesAll && this.#isForwardedFirst;
    let slices = takesNew && isForwardedFirst ? this.#takeForwarded(drafts, capacity, round) : [];
    const ownAt = drafts.length;
    const own = takesNew ? this.#takeOwn(drafts, share, capacity.bytes, round) : [];
    if (takesNew && !isForwardedFirst) slices = this.#takeForwarded(drafts, capacity, round);
    const proposal = this.#shorten({ drafts, own, ownAt, slices }, round.finish(drafts));
    const isFirstKindServed = (isForwardedFirst ? proposal.slices : proposal.own).length > 0;
    if (/* mark: first-kind-served */ isFirstKindServed) this.#isForwardedFirst = !isForwardedFirst;
    return proposal;
  }

  /**
   * Appends the drafts and reports their indexes to the senders, or requeues the commands if the engine
   * refuses.
   */
  #append(round: Round, { drafts, own, ownAt, slices }: Proposal): void {
    const batches = slices.map(({ batch }) => batch);
    const writers = batches.flatMap(({ replyTo }) => (replyTo === null ? [] : [replyTo]));
    const entries = this.#context.propose(drafts, writers, round.position);
    const head = entries?.[0];
    round.end(head === undefined ? 'refused' : 'appended');
    if (head === undefined) {
      this.#commands.requeue(own);
      // A leader refuses proposals during a leadership transfer, so keep the forwarded commands until the
      // transfer has ended.
      if (this.#context.consensus.leads) this.forwarded.requeue(batches);
      else for (const batch of batches) this.forwarded.abandon(batch);
      return;
    }
    this.#backlog.recordProposed(entries ?? []);
    this.#backlog.recordAppended(own.length);
    this.#commands.recordAppended(own, (head.index + ownAt) as Index, head.term);
    for (const { batch, at, end } of slices)
      this.forwarded.recordAppended(batch, (head.index + at) as Index, end);
  }

  /** Returns the first requests, which have `entries` drafts together, and requeues the others. */
  #keepOwn(own: readonly Request[], entries: number): readonly Request[] {
    let end = 0;
    for (const [at, { entryCount }] of own.entries()) {
      end += entryCount;
      if (end <= entries) continue;
      this.#commands.requeue(own.slice(at));
      return own.slice(0, at);
    }
    return own;
  }

  /**
   * Shortens the slices to the first `entries` drafts of the proposal, and requeues the batches that have no
   * draft left. A shortened batch is requeued after the proposal, and so ends up in front of them.
   */
  #keepForwarded(slices: readonly BatchSlice[], entries: number): BatchSlice[] {
    this.forwarded.requeue(slices.filter(({ at }) => at >= entries).map(({ batch }) => batch));
    return slices
      .filter(({ at }) => at < entries)
      .map(({ batch, at, end }) => ({ batch, at, end: Math.min(end, batch.appendedCount + entries - at) }));
  }

  #takeOwn(drafts: EntryDraft[], entries: number, bytes: number, round: Round): readonly Request[] {
    const maxEntries = Math.min(round.takesAll ? MAX_BATCH_ENTRIES : MAX_ROUND_ENTRIES, entries);
    const own = this.#commands.dequeue(maxEntries, Math.min(MAX_BATCH_BYTES, bytes));
    this.#backlog.setFull(this.#commands.queued > 0);
    for (const [at, request] of own.entries()) {
      const checked = this.#check(request.envelopes, null);
      // The sequence number of a refused request must still be consumed, so the request gets other envelopes.
      if (!Array.isArray(checked)) this.#commands.refuse(request, checked.error);
      const envelopes = Array.isArray(checked) ? checked : request.envelopes;
      if (addDrafts(round, drafts, envelopes, 0, this.#commands.keepsHandleOrder) === envelopes.length)
        continue;
      this.#commands.requeue(own.slice(at));
      return own.slice(0, at);
    }
    return own;
  }

  /** Returns the envelopes to append, unless one of them is rejected. */
  #check(envelopes: readonly Uint8Array[], from: MemberKey | null): Uint8Array[] | Rejection {
    let position = 0;
    try {
      return envelopes.map((envelope) => {
        position += 1;
        return this.#beforeAppend(envelope, from);
      });
    } catch (error) {
      return { error: error as SmaltiError, position };
    }
  }

  /**
   * Takes queued forwarded batches up to `capacity`, but at least one, because a single batch may exceed the
   * whole capacity. Only the last batch can be taken in part.
   */
  #takeForwarded(drafts: EntryDraft[], capacity: Capacity, round: Round): BatchSlice[] {
    const taken: BatchSlice[] = [];
    let bytes = 0;
    const max = Math.min(2 * MAX_BATCH_ENTRIES, capacity.entries);
    const maxBytes = Math.min(MAX_BATCH_BYTES, capacity.bytes);
    while (taken.length === 0 || (drafts.length < max && bytes < maxBytes)) {
      const batch = this.forwarded.take();
      if (batch === undefined) break;
      const at = drafts.length;
      if (batch.appendedCount === 0 && !this.#accept(batch)) continue;
      const end = addDrafts(round, drafts, batch.envelopes, batch.appendedCount, batch.keepsHandleOrder);
      if (end === batch.appendedCount) this.forwarded.requeue([batch]);
      else taken.push({ batch, at, end });
      if (end < batch.envelopes.length) break;
      bytes += batch.bytes;
    }
    return taken;
  }

  /** Checks a forwarded batch. Returns false if the batch was refused. */
  #accept(batch: ForwardedBatch): boolean {
    if (batch.term !== this.#context.consensus.term) {
      this.forwarded.refuse(batch);
      return false;
    }
    const checked = this.#check(batch.envelopes, batch.sender);
    if (Array.isArray(checked)) {
      batch.envelopes = checked;
      return true;
    }
    const reason = checked.error.message.slice(0, MAX_REASON_LENGTH);
    this.#context.note('warn', `refuses what ${batch.sender} has forwarded: ${reason}`);
    this.forwarded.refuseWithLater(batch, { rejected: checked.position, reason });
    return false;
  }
}

/**
 * Offers the envelopes from `start` on to the round. Returns the position of the first one that it has not
 * taken.
 */
function addDrafts(
  round: Round,
  drafts: EntryDraft[],
  envelopes: readonly Uint8Array[],
  start: number,
  keepsHandleOrder: boolean,
): number {
  let at = start;
  while (at < envelopes.length && round.add(drafts, envelopes[at] as Uint8Array, keepsHandleOrder)) at += 1;
  return at;
}
