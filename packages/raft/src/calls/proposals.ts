import type { Index, MemberKey, SmaltiError, Term } from '@smalti/core';
import { type EntryDraft, ownPieces } from '@smalti/core/internal';
import { MAX_BATCH_BYTES, MAX_BATCH_ENTRIES } from '../api/defaults.ts';
import type { GroupContext } from '../context/context.ts';
import { type Backlog, type Capacity, hasCapacity } from './backlog.ts';
import type { BeforeAppend } from './before-append.ts';
import type { Commands } from './commands.ts';
import { ForwardReplies, type RefusalCause } from './forward-replies.ts';
import type { Request } from './request.ts';
import type { QueuedCommands, Round, Rounds } from './rounds/rounds.ts';

/** Commands that a follower has forwarded, and that wait to be proposed. */
interface ForwardedBatch {
  readonly sender: MemberKey;
  /** Null if the sender no longer waits for the reply. */
  from: MemberKey | null;
  readonly id: number;
  /** The batch's position among all that this node has accepted. */
  readonly serial: number;
  readonly term: Term;
  envelopes: readonly Uint8Array[];
  readonly bytes: number;
  /** True if one of the commands must be prepared. Such a batch may be appended in pieces. */
  readonly unprepared: boolean;
  /** See {@link Round.add}. */
  readonly hasBarriers: boolean;
  /** The number of this batch's envelopes that are already in the log, and the log index of the first one. */
  appendedCount: number;
  first: Index;
}

/**
 * The part of a forwarded batch that one proposal holds. `at` is where the part starts among the proposal's draft entries. `end` is
 * where it ends, exclusive, among the batch's envelopes.
 */
interface BatchSlice {
  readonly item: ForwardedBatch;
  readonly at: number;
  readonly end: number;
}

/** The drafts of one round, and the commands that they stand for. The drafts of the `own` requests start at `ownAt`. */
interface Proposal {
  readonly drafts: readonly EntryDraft[];
  readonly own: readonly Request[];
  readonly ownAt: number;
  readonly slices: readonly BatchSlice[];
}

/** The error of a rejected envelope, and its position, from 1. */
interface Rejection {
  readonly error: SmaltiError;
  readonly position: number;
}

/** The memory that an envelope needs in addition to its bytes. */
const OVERHEAD_BYTES = 256;
/** A round that may leave envelopes is offered at most this many of the node's own, because most of them may have to be requeued. */
const MAX_ROUND_ENTRIES = 1_024;
/** A codec's error message is cut to this length, because it may quote a command of any size. */
const MAX_REASON_LENGTH = 500;

/**
 * Batches a leader's own and forwarded commands into proposals. A batch is proposed at the end of an event loop turn, once the previous
 * batch is on this node's disk, so batches grow while a write is in flight.
 *
 * After one forward (a follower's batch of commands) is refused, all that follow are refused too, so that later commands cannot overtake
 * the refused ones. The sender ends the refusals by skipping a forward number.
 *
 * A {@link Round} turns the commands of each proposal into entries. The commands that it leaves return to their queues.
 */
export class Proposals {
  readonly #context: Pick<GroupContext, 'consensus' | 'limits' | 'propose' | 'note' | 'wake'>;
  readonly #commands: Commands;
  readonly #backlog: Backlog;
  readonly #beforeAppend: BeforeAppend;
  readonly #replySender: ForwardReplies;
  readonly #rounds: Rounds;
  /**
   * Rounds that may leave envelopes start alternately with forwarded and own commands, so that neither kind can use up every round. A
   * kind keeps the first place until a round has taken one of its commands.
   */
  #isForwardedFirst = false;
  #forwardedBatches: ForwardedBatch[] = [];
  #forwardedBytes = 0;
  #lastBatchSerial = 0;
  /** The term of the last accepted batch. */
  #lastAcceptedTerm: Term | null = null;
  /** The last refused forwarded batch of each sender. */
  readonly #lastRefusedBatch = new Map<MemberKey, { readonly term: Term; readonly id: number }>();

  constructor(
    context: Pick<GroupContext, 'consensus' | 'limits' | 'propose' | 'send' | 'note' | 'wake'>,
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
    this.#replySender = new ForwardReplies((to, body) => context.send(to, body));
  }

  /** Queues or refuses a batch of commands that a follower forwarded. */
  receive(
    from: MemberKey,
    term: Term,
    id: number,
    envelopes: readonly Uint8Array[],
    hasBarriers = false,
  ): void {
    const { consensus, limits } = this.#context;
    const refused = this.#lastRefusedBatch.get(from);
    const mayTake =
      !(refused?.term === term && refused.id + 1 === /* mark: follows-refusal */ id) &&
      !this.#replySender.hasUnsentRefusal(from) &&
      consensus.leads &&
      consensus.term === term &&
      envelopes.length > 0;
    // The last accepted batch may exceed the limit.
    const full =
      this.#forwardedBytes >= limits.maxPendingBytes ||
      (this.#forwardedBatches.length > 0 && !hasCapacity(this.#backlog.capacity));
    if (!mayTake || full) {
      this.#refuse({ from, term, id }, mayTake ? { full } : {});
      return;
    }
    this.#lastRefusedBatch.delete(from);
    this.#lastAcceptedTerm = term;
    let bytes = 0;
    for (const envelope of envelopes) bytes += envelope.length + OVERHEAD_BYTES;
    const unprepared = envelopes.some((envelope) => this.#rounds.needsPreparation(envelope));
    this.#forwardedBatches.push({
      sender: from,
      from,
      id,
      serial: ++this.#lastBatchSerial,
      term,
      envelopes: ownPieces(envelopes),
      bytes,
      unprepared,
      hasBarriers,
      appendedCount: 0,
      first: 0 as Index,
    });
    this.#forwardedBytes += bytes;
  }

  /**
   * Resets a follower's state when its connection starts or ends. The follower then restarts the numbering of its forwarded batches, or
   * no longer waits for earlier replies.
   */
  forget(peer: MemberKey): void {
    this.#lastRefusedBatch.delete(peer);
    this.#replySender.forget(peer);
    for (const foreign of this.#forwardedBatches) if (foreign.from === peer) foreign.from = null;
  }

  /** Refuses the queued forwarded commands after a change of leader or term, or the install of a checkpoint. */
  leaderLost(): void {
    const queued = this.#forwardedBatches.splice(0);
    this.#forwardedBytes = 0;
    for (const item of queued) this.#abandon(item);
    const { leads, term } = this.#context.consensus;
    // The followers of a node that still leads rely on its replies, and on the refusal of their later batches.
    if (leads && term === this.#lastAcceptedTerm) return;
    this.#lastRefusedBatch.clear();
    this.#replySender.forgetAll();
  }

  /** Called at the end of each event loop turn. `busy` is true while commands must wait, as when a batch is being written. */
  endTurn(busy: boolean): void {
    this.#replySender.retryUnsent();
    this.#rounds.endTurn(busy, this.#queued);
    if (this.#context.consensus.leads && !busy && !this.#rounds.holdsLog) this.#propose();
  }

  readonly #queued: QueuedCommands = {
    isEmpty: () => this.#commands.queued === 0 && this.#forwardedBatches.length === 0,
    hasUnprepared: () =>
      this.#commands.hasUnprepared || this.#forwardedBatches.some((item) => item.unprepared),
    watch: () => {
      const [own, foreign] = [this.#commands.newestRequestNumber, this.#lastBatchSerial];
      return () =>
        !this.#commands.hasQueued(own) && !this.#forwardedBatches.some(({ serial }) => serial <= foreign);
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
    else this.#append(round, proposal);
  }

  /** Offers the queued commands to the round. */
  #collect(round: Round, capacity: Capacity): Proposal {
    const drafts: EntryDraft[] = [];
    const takesNew = round.begin(drafts);
    // Leave half of the capacity for forwarded commands.
    const share = this.#forwardedBatches.length > 0 ? Math.ceil(capacity.entries / 2) : capacity.entries;
    const isForwardedFirst = !round.takesAll && this.#isForwardedFirst;
    let slices = takesNew && isForwardedFirst ? this.#takeForwarded(drafts, capacity.entries, round) : [];
    const ownAt = drafts.length;
    let own = takesNew ? this.#takeOwn(drafts, share, capacity.bytes, round) : [];
    if (takesNew && !isForwardedFirst) slices = this.#takeForwarded(drafts, capacity.entries, round);
    const offered = drafts.length;
    round.finish(drafts);
    if (drafts.length < offered) {
      own = this.#keepOwn(own, drafts.length - ownAt);
      slices = this.#keepForwarded(slices, drafts.length);
    }
    const isFirstKindServed = (isForwardedFirst ? slices : own).length > 0;
    if (/* mark: first-kind-served */ isFirstKindServed) this.#isForwardedFirst = !isForwardedFirst;
    return { drafts, own, ownAt, slices };
  }

  /** Appends the drafts and reports their indexes to the senders, or requeues the commands if the engine refuses. */
  #append(round: Round, { drafts, own, ownAt, slices }: Proposal): void {
    const foreign = slices.map(({ item }) => item);
    const writers = foreign.flatMap(({ from }) => (from === null ? [] : [from]));
    const entries = this.#context.propose(drafts, writers, round.position);
    const head = entries?.[0];
    round.end(head === undefined ? 'refused' : 'appended');
    if (head === undefined) {
      this.#commands.requeue(own);
      // A leader refuses proposals during a leadership transfer, so keep the forwarded commands until the transfer has ended.
      if (this.#context.consensus.leads) this.#requeue(foreign);
      else for (const item of foreign) this.#abandon(item);
      return;
    }
    this.#backlog.recordProposed(entries ?? []);
    this.#backlog.recordAppended(own.length);
    this.#commands.recordAppended(own, (head.index + ownAt) as Index, head.term);
    for (const { item, at, end } of slices) {
      if (item.appendedCount === 0) item.first = (head.index + at) as Index;
      item.appendedCount = end;
      const { from, term, id, first, envelopes } = item;
      if (end < envelopes.length) this.#requeue([item]);
      else if (from !== null) this.#replySender.sendOrQueue(from, { term, id, first });
    }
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
   * Shortens the slices to the first `entries` drafts of the proposal, and requeues the batches that have no draft left. A shortened batch
   * is requeued after the proposal, and so ends up in front of them.
   */
  #keepForwarded(slices: readonly BatchSlice[], entries: number): BatchSlice[] {
    this.#requeue(slices.filter(({ at }) => at >= entries).map(({ item }) => item));
    return slices
      .filter(({ at }) => at < entries)
      .map(({ item, at, end }) => ({ item, at, end: Math.min(end, item.appendedCount + entries - at) }));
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
      if (addDrafts(round, drafts, envelopes, 0, this.#commands.hasBarriers) === envelopes.length) continue;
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
   * Takes queued forwarded batches up to `capacity`, but at least one, because a single batch may exceed the whole capacity. Only the last
   * batch can be taken in part.
   */
  #takeForwarded(drafts: EntryDraft[], capacity: number, round: Round): BatchSlice[] {
    const taken: BatchSlice[] = [];
    let bytes = 0;
    const max = Math.min(2 * MAX_BATCH_ENTRIES, capacity);
    while (
      this.#forwardedBatches.length > 0 &&
      (taken.length === 0 || (drafts.length < max && bytes < MAX_BATCH_BYTES))
    ) {
      const item = this.#forwardedBatches.shift() as ForwardedBatch;
      this.#forwardedBytes -= item.bytes;
      const at = drafts.length;
      if (item.appendedCount === 0 && !this.#accept(item)) continue;
      const end = addDrafts(round, drafts, item.envelopes, item.appendedCount, item.hasBarriers);
      if (end === item.appendedCount) this.#requeue([item]);
      else taken.push({ item, at, end });
      if (end < item.envelopes.length) break;
      bytes += item.bytes;
    }
    return taken;
  }

  /** Checks a forwarded batch. Returns false if the batch was refused. */
  #accept(item: ForwardedBatch): boolean {
    if (item.term !== this.#context.consensus.term) {
      this.#refuse(item);
      return false;
    }
    const checked = this.#check(item.envelopes, item.sender);
    if (Array.isArray(checked)) {
      item.envelopes = checked;
      return true;
    }
    const reason = checked.error.message.slice(0, MAX_REASON_LENGTH);
    this.#context.note('warn', `refuses what ${item.sender} has forwarded: ${reason}`);
    this.#refuse(item, { rejected: checked.position, reason });
    // The sender resends its later batches too, so none of them may stay in the queue.
    const follows = ({ sender, from }: ForwardedBatch): boolean =>
      /* mark: later-forwards */ sender === item.sender && from === item.from;
    for (const later of this.#forwardedBatches.filter(follows)) {
      this.#forwardedBytes -= later.bytes;
      this.#refuse(later);
    }
    this.#forwardedBatches = this.#forwardedBatches.filter((each) => !follows(each));
    return false;
  }

  /**
   * Gives up a queued forwarded batch. A refusal promises that none of the batch is in the log, so a partly appended batch is never
   * refused. If this node still leads, it appends the rest; otherwise the sender resends the batch to the next leader.
   */
  #abandon(item: ForwardedBatch): void {
    const { leads, term } = this.#context.consensus;
    if (item.appendedCount === 0) this.#refuse(item);
    else if (leads && term === item.term) this.#requeue([item]);
  }

  #requeue(foreign: readonly ForwardedBatch[]): void {
    this.#forwardedBatches = [...foreign, ...this.#forwardedBatches];
    for (const { bytes } of foreign) this.#forwardedBytes += bytes;
  }

  #refuse({ from, term, id }: Pick<ForwardedBatch, 'from' | 'term' | 'id'>, cause: RefusalCause = {}): void {
    if (from === null) return;
    const last = this.#lastRefusedBatch.get(from);
    if (last?.term !== term || last.id < id) this.#lastRefusedBatch.set(from, { term, id });
    this.#replySender.sendOrQueue(from, { term, id, first: 0 as Index, ...cause });
  }
}

/** Offers the envelopes from `start` on to the round. Returns the position of the first one that it has not taken. */
function addDrafts(
  round: Round,
  drafts: EntryDraft[],
  envelopes: readonly Uint8Array[],
  start: number,
  hasBarriers: boolean,
): number {
  let at = start;
  while (at < envelopes.length && round.add(drafts, envelopes[at] as Uint8Array, hasBarriers)) at += 1;
  return at;
}
