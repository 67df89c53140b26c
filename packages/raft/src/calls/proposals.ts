import {
  type EntryDraft,
  EntryKind,
  type Index,
  type MemberKey,
  ownPieces,
  type SmaltiError,
  type Term,
} from '@smalti/core';
import { MAX_BATCH_BYTES, MAX_BATCH_ENTRIES } from '../api/defaults.ts';
import type { GroupContext } from '../context/context.ts';
import type { Backlog, Room } from './backlog.ts';
import type { BeforeAppend } from './before-append.ts';
import type { Commands } from './commands.ts';
import { ForwardReplies, type RefusalCause } from './forward-replies.ts';
import { PLAIN_ROUND, type PreparedRound } from './prepared-round.ts';
import type { Request } from './request.ts';
import type { MarkQueues, SlowCommands } from './slow-commands.ts';

/** Commands that a follower has forwarded, and that wait to be proposed. */
interface Foreign {
  readonly sender: MemberKey;
  /** Null if the sender no longer waits for the reply. */
  from: MemberKey | null;
  readonly id: number;
  /** The batch's position among all that this node has accepted. */
  readonly serial: number;
  readonly term: Term;
  readonly envelopes: readonly Uint8Array[];
  readonly bytes: number;
  /** True if one of the commands must be prepared. Such a batch may be appended in pieces. */
  readonly unprepared: boolean;
  /** The number of this batch's envelopes that are already in the log, and the log index of the first one. */
  done: number;
  first: Index;
}

/**
 * The part of a forwarded batch that one proposal holds. `at` is where the part starts among the proposal's draft entries. `end` is
 * where it ends, exclusive, among the batch's envelopes.
 */
interface Piece {
  readonly item: Foreign;
  readonly at: number;
  readonly end: number;
}

/** The memory that an envelope needs in addition to its bytes. */
const OVERHEAD_BYTES = 256;
/** A preparation round takes at most this many of the node's own entries, because most of them may have to be requeued. */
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
 * While a command waits to be prepared, all commands are proposed in rounds: see `PreparedRounds`. Effects exist only in the drafts of
 * their round, so a command that is requeued or resent is prepared again. Commands that do not fit into a round are left to {@link SlowCommands}.
 */
export class Proposals {
  readonly #context: Pick<GroupContext, 'consensus' | 'limits' | 'propose' | 'note' | 'wake'>;
  readonly #commands: Commands;
  readonly #backlog: Backlog;
  readonly #beforeAppend: BeforeAppend;
  readonly #replies: ForwardReplies;
  /** Null if the group has no preparer. */
  readonly #slow: SlowCommands | null;
  /**
   * Preparation rounds start alternately with forwarded commands and with this node's own commands, so that neither kind can use up the
   * time of every round.
   */
  #foreignFirst = false;
  #foreign: Foreign[] = [];
  #foreignBytes = 0;
  #accepted = 0;
  /** The term of the last accepted batch. */
  #acceptedIn: Term | null = null;
  /** The last refused forwarded batch of each sender. */
  readonly #refused = new Map<MemberKey, { readonly term: Term; readonly id: number }>();

  constructor(
    context: Pick<GroupContext, 'consensus' | 'limits' | 'propose' | 'send' | 'note' | 'wake'>,
    commands: Commands,
    backlog: Backlog,
    beforeAppend: BeforeAppend,
    slow: SlowCommands | null = null,
  ) {
    this.#slow = slow;
    this.#context = context;
    this.#commands = commands;
    this.#backlog = backlog;
    this.#beforeAppend = beforeAppend;
    this.#replies = new ForwardReplies((to, body) => context.send(to, body));
  }

  /** Queues or refuses a batch of commands that a follower forwarded. */
  receive(from: MemberKey, term: Term, id: number, envelopes: readonly Uint8Array[]): void {
    const { consensus, limits } = this.#context;
    const refused = this.#refused.get(from);
    const mayTake =
      !(refused?.term === term && refused.id + 1 === /* mark: follows-refusal */ id) &&
      !this.#replies.owesRefusal(from) &&
      consensus.leads &&
      consensus.term === term &&
      envelopes.length > 0;
    // The last accepted batch may exceed the limit.
    const full =
      this.#foreignBytes >= limits.maxPendingBytes ||
      (this.#foreign.length > 0 && !hasRoom(this.#backlog.room));
    if (!mayTake || full) {
      this.#refuse({ from, term, id }, mayTake ? { full } : {});
      return;
    }
    this.#refused.delete(from);
    this.#acceptedIn = term;
    let bytes = 0;
    for (const envelope of envelopes) bytes += envelope.length + OVERHEAD_BYTES;
    const unprepared = envelopes.some((envelope) => this.#slow?.rounds.wants(envelope));
    this.#foreign.push({
      sender: from,
      from,
      id,
      serial: ++this.#accepted,
      term,
      envelopes: ownPieces(envelopes),
      bytes,
      unprepared,
      done: 0,
      first: 0 as Index,
    });
    this.#foreignBytes += bytes;
  }

  /**
   * Resets a follower's state when its connection starts or ends. The follower then restarts the numbering of its forwarded batches, or
   * no longer waits for earlier replies.
   */
  forget(peer: MemberKey): void {
    this.#refused.delete(peer);
    this.#replies.forget(peer);
    for (const foreign of this.#foreign) if (foreign.from === peer) foreign.from = null;
  }

  /** Refuses the queued forwarded commands after a change of leader or term, or the install of a checkpoint. */
  leaderLost(): void {
    const queued = this.#foreign.splice(0);
    this.#foreignBytes = 0;
    for (const item of queued) this.#abandon(item);
    const { leads, term } = this.#context.consensus;
    // The followers of a node that still leads rely on its replies, and on the refusal of their later batches.
    if (leads && term === this.#acceptedIn) return;
    this.#refused.clear();
    this.#replies.forgetAll();
  }

  /** Called at the end of each event loop turn. `busy` is true while commands must wait, as when a batch is being written. */
  turn(busy: boolean): void {
    this.#replies.pay();
    // Computing the room reads the clock, and the result matters only to parked commands.
    this.#slow?.turn(busy || (!this.#slow.parked.isEmpty && !hasRoom(this.#backlog.room)), this.#markQueues);
    if (this.#context.consensus.leads && !busy && !this.#slow?.holdsLog) this.#propose();
  }

  readonly #markQueues: MarkQueues = () => {
    const [own, foreign] = [this.#commands.newest, this.#accepted];
    return () => !this.#commands.hasQueued(own) && !this.#foreign.some(({ serial }) => serial <= foreign);
  };

  #propose(): void {
    const { room } = this.#backlog;
    if (!hasRoom(room)) {
      this.#backlog.setFull(this.#commands.queued > 0);
      return;
    }
    const parked = this.#slow?.parked;
    const needsRound =
      this.#commands.hasUnprepared || parked?.hasReleased || this.#foreign.some((item) => item.unprepared);
    let round = parked?.isEmpty === false ? PLAIN_ROUND : null;
    if (needsRound && this.#slow !== null) {
      round = this.#slow.rounds.open(room);
      if (round === null) return;
    }
    const drafts: EntryDraft[] = [];
    if (round !== null) parked?.drain(drafts, round, room);
    const takesMore = !this.#slow?.isFull;
    // Leave half of the capacity for forwarded commands.
    const share = this.#foreign.length > 0 ? Math.ceil(room.entries / 2) : room.entries;
    this.#foreignFirst = round === null ? false : !this.#foreignFirst;
    let pieces = takesMore && this.#foreignFirst ? this.#takeForeign(drafts, room.entries, round) : [];
    const ownAt = drafts.length;
    const own = takesMore ? this.#takeOwn(drafts, share, room.bytes, round) : [];
    if (takesMore && !this.#foreignFirst) pieces = this.#takeForeign(drafts, room.entries, round);
    round?.close();
    if (drafts.length === 0) {
      // A parked command may have turned out to be slow.
      if (parked?.endProposal(true)) this.#context.wake();
      return;
    }
    const foreign = pieces.map(({ item }) => item);
    const writers = foreign.flatMap(({ from }) => (from === null ? [] : [from]));
    const entries = this.#context.propose(drafts, writers, round?.position);
    const head = entries?.[0];
    parked?.endProposal(head !== undefined);
    if (head === undefined) {
      this.#commands.back(own);
      // A leader refuses proposals during a leadership transfer, so keep the forwarded commands until the transfer has ended.
      if (this.#context.consensus.leads) this.#keep(foreign);
      else for (const item of foreign) this.#abandon(item);
      return;
    }
    this.#backlog.proposed(entries ?? []);
    this.#backlog.placed(own.length);
    this.#commands.placed(own, (head.index + ownAt) as Index, head.term);
    for (const { item, at, end } of pieces) {
      if (item.done === 0) item.first = (head.index + at) as Index;
      item.done = end;
      const { from, term, id, first, envelopes } = item;
      if (end < envelopes.length) this.#keep([item]);
      else if (from !== null) this.#replies.give(from, { term, id, first });
    }
  }

  #takeOwn(
    drafts: EntryDraft[],
    entries: number,
    bytes: number,
    round: PreparedRound | null,
  ): readonly Request[] {
    const maxEntries = Math.min(round === null ? MAX_BATCH_ENTRIES : MAX_ROUND_ENTRIES, entries);
    const own = this.#commands.take(maxEntries, Math.min(MAX_BATCH_BYTES, bytes));
    this.#backlog.setFull(this.#commands.queued > 0);
    for (const [at, request] of own.entries()) {
      const refusal = this.#draft(round === null ? drafts : [], request.envelopes, null);
      // The sequence number of a refused request must still be consumed.
      if (refusal !== null) this.#commands.refuse(request, refusal.error);
      if (round === null && refusal !== null)
        drafts.push(...request.envelopes.map((payload) => ({ kind: EntryKind.command, payload })));
      if (round === null || this.#addDrafts(drafts, request.envelopes, 0, round) === request.envelopes.length)
        continue;
      this.#commands.back(own.slice(at));
      return own.slice(0, at);
    }
    return own;
  }

  /** Adds drafts for all of the envelopes, or for none. @returns the error and the position, from 1, of an envelope that was rejected. */
  #draft(
    drafts: EntryDraft[],
    envelopes: readonly Uint8Array[],
    from: MemberKey | null,
  ): { readonly error: SmaltiError; readonly position: number } | null {
    const { length } = drafts;
    try {
      for (const envelope of envelopes)
        drafts.push({ kind: EntryKind.command, payload: this.#beforeAppend(envelope, from) });
      return null;
    } catch (error) {
      const position = drafts.length - length + 1;
      drafts.length = length;
      return { error: error as SmaltiError, position };
    }
  }

  /**
   * Takes queued forwarded batches up to `room`, but at least one, because a single batch may exceed the whole capacity. Only the last
   * batch can be taken in part.
   */
  #takeForeign(drafts: EntryDraft[], room: number, round: PreparedRound | null): Piece[] {
    const taken: Piece[] = [];
    let bytes = 0;
    const most = Math.min(2 * MAX_BATCH_ENTRIES, room);
    while (
      this.#foreign.length > 0 &&
      (taken.length === 0 || (drafts.length < most && bytes < MAX_BATCH_BYTES))
    ) {
      const item = this.#foreign.shift() as Foreign;
      this.#foreignBytes -= item.bytes;
      const at = drafts.length;
      if (item.done === 0 && !this.#accept(round === null ? drafts : [], item)) continue;
      const end =
        round === null ? item.envelopes.length : this.#addDrafts(drafts, item.envelopes, item.done, round);
      if (end === item.done) this.#keep([item]);
      else taken.push({ item, at, end });
      if (end < item.envelopes.length) break;
      bytes += item.bytes;
    }
    return taken;
  }

  /**
   * Adds draft entries for the envelopes from `start` on, until the preparation round defers an envelope. Returns the position of the
   * first envelope that was not added.
   */
  #addDrafts(
    drafts: EntryDraft[],
    envelopes: readonly Uint8Array[],
    start: number,
    round: PreparedRound,
  ): number {
    for (let at = start; at < envelopes.length; at++) {
      const draft = this.#slow?.parked.draftOf(envelopes[at] as Uint8Array, round) ?? null;
      if (draft === null) return at;
      drafts.push(draft);
    }
    return envelopes.length;
  }

  /** Adds the drafts of a forwarded batch, or refuses the batch and returns false. */
  #accept(drafts: EntryDraft[], item: Foreign): boolean {
    if (item.term !== this.#context.consensus.term) {
      this.#refuse(item);
      return false;
    }
    const refusal = this.#draft(drafts, item.envelopes, item.sender);
    if (refusal === null) return true;
    const reason = refusal.error.message.slice(0, MAX_REASON_LENGTH);
    this.#context.note('warn', `refuses what ${item.sender} has forwarded: ${reason}`);
    this.#refuse(item, { rejected: refusal.position, reason });
    // The sender resends its later batches too, so none of them may stay in the queue.
    const follows = ({ sender, from }: Foreign): boolean =>
      /* mark: later-forwards */ sender === item.sender && from === item.from;
    for (const later of this.#foreign.filter(follows)) {
      this.#foreignBytes -= later.bytes;
      this.#refuse(later);
    }
    this.#foreign = this.#foreign.filter((each) => !follows(each));
    return false;
  }

  /**
   * Gives up a queued forwarded batch. A refusal promises that none of the batch is in the log, so a partly appended batch is never
   * refused. If this node still leads, it appends the rest; otherwise the sender resends the batch to the next leader.
   */
  #abandon(item: Foreign): void {
    const { leads, term } = this.#context.consensus;
    if (item.done === 0) this.#refuse(item);
    else if (leads && term === item.term) this.#keep([item]);
  }

  #keep(foreign: readonly Foreign[]): void {
    this.#foreign = [...foreign, ...this.#foreign];
    for (const { bytes } of foreign) this.#foreignBytes += bytes;
  }

  #refuse({ from, term, id }: Pick<Foreign, 'from' | 'term' | 'id'>, cause: RefusalCause = {}): void {
    if (from === null) return;
    const last = this.#refused.get(from);
    if (last?.term !== term || last.id < id) this.#refused.set(from, { term, id });
    this.#replies.give(from, { term, id, first: 0 as Index, ...cause });
  }
}

function hasRoom({ entries, bytes }: Room): boolean {
  return entries > 0 && bytes > 0;
}
