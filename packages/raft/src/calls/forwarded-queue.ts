import type { Index, MemberKey, Term } from '@smalti/core';
import { ownPieces } from '@smalti/core/internal';
import type { GroupContext } from '../context/context.ts';
import { type Backlog, hasCapacity } from './backlog.ts';
import { ForwardReplies, type RefusalCause } from './forward-replies.ts';
import type { Rounds } from './rounds/rounds.ts';

/** Commands that a follower has forwarded, and that wait to be proposed. */
export interface ForwardedBatch {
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
  /** True if the sender keeps its handles in order, whichever of its client sessions the leader parks. */
  readonly hasBarriers: boolean;
  /** The number of this batch's envelopes that are already in the log, and the log index of the first one. */
  appendedCount: number;
  first: Index;
}

export type ForwardedQueueContext = Pick<GroupContext, 'consensus' | 'limits' | 'send'>;

/** The memory that an envelope needs in addition to its bytes. */
const OVERHEAD_BYTES = 256;

/**
 * Holds the batches of commands that followers have forwarded to this leader, in order of arrival, and
 * replies to their senders.
 *
 * After one batch of a sender is refused, all that follow are refused too, so that later commands cannot
 * overtake the refused ones. The sender ends the refusals by skipping a batch number.
 */
export class ForwardedQueue {
  readonly #context: ForwardedQueueContext;
  readonly #backlog: Pick<Backlog, 'capacity'>;
  readonly #rounds: Pick<Rounds, 'needsPreparation'>;
  readonly #replies: ForwardReplies;
  #batches: ForwardedBatch[] = [];
  #bytes = 0;
  #lastSerial = 0;
  /** The term of the last accepted batch. */
  #lastAcceptedTerm: Term | null = null;
  /** The last refused batch of each sender. */
  readonly #lastRefused = new Map<MemberKey, { readonly term: Term; readonly id: number }>();

  constructor(
    context: ForwardedQueueContext,
    backlog: Pick<Backlog, 'capacity'>,
    rounds: Pick<Rounds, 'needsPreparation'>,
  ) {
    this.#context = context;
    this.#backlog = backlog;
    this.#rounds = rounds;
    this.#replies = new ForwardReplies((to, body) => context.send(to, body));
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** True if one of the queued commands must be prepared. */
  get hasUnprepared(): boolean {
    return this.#batches.some((batch) => batch.unprepared);
  }

  /** Returns a function that returns true once the batches that are queued now have all left the queue. */
  watch(): () => boolean {
    const last = this.#lastSerial;
    return () => !this.#batches.some(({ serial }) => serial <= last);
  }

  /** Queues or refuses a batch. */
  receive(
    from: MemberKey,
    term: Term,
    id: number,
    envelopes: readonly Uint8Array[],
    hasBarriers = false,
  ): void {
    const { consensus, limits } = this.#context;
    const refused = this.#lastRefused.get(from);
    const mayTake =
      !(refused?.term === term && refused.id + 1 === /* mark: follows-refusal */ id) &&
      !this.#replies.hasUnsentRefusal(from) &&
      consensus.leads &&
      consensus.term === term &&
      envelopes.length > 0;
    // The last accepted batch may exceed the limit.
    const full =
      this.#bytes >= limits.maxPendingBytes || (!this.isEmpty && !hasCapacity(this.#backlog.capacity));
    if (!mayTake || full) {
      this.refuse({ from, term, id }, mayTake ? { full } : {});
      return;
    }
    this.#lastRefused.delete(from);
    this.#lastAcceptedTerm = term;
    let bytes = 0;
    for (const envelope of envelopes) bytes += envelope.length + OVERHEAD_BYTES;
    const unprepared = envelopes.some((envelope) => this.#rounds.needsPreparation(envelope));
    this.#batches.push({
      sender: from,
      from,
      id,
      serial: ++this.#lastSerial,
      term,
      envelopes: ownPieces(envelopes),
      bytes,
      unprepared,
      hasBarriers,
      appendedCount: 0,
      first: 0 as Index,
    });
    this.#bytes += bytes;
  }

  /**
   * Resets a follower's state when its connection starts or ends. The follower then restarts the numbering of
   * its batches, or no longer waits for earlier replies.
   */
  forget(peer: MemberKey): void {
    this.#lastRefused.delete(peer);
    this.#replies.forget(peer);
    for (const batch of this.#batches) if (batch.from === peer) batch.from = null;
  }

  /** Refuses the queued batches after a change of leader or term, or the install of a checkpoint. */
  leaderLost(): void {
    const queued = this.#batches.splice(0);
    this.#bytes = 0;
    for (const batch of queued) this.abandon(batch);
    const { leads, term } = this.#context.consensus;
    // The followers of a node that still leads rely on its replies, and on the refusal of their later
    // batches.
    if (leads && term === this.#lastAcceptedTerm) return;
    this.#lastRefused.clear();
    this.#replies.forgetAll();
  }

  /**
   * Retries the replies for which the send buffer had no space. Called at the end of each event loop turn.
   */
  retryReplies(): void {
    this.#replies.retryUnsent();
  }

  /**
   * Removes the oldest batch. The caller must then requeue, refuse or abandon it, or record that it was
   * appended.
   */
  take(): ForwardedBatch | undefined {
    const batch = this.#batches.shift();
    this.#bytes -= batch?.bytes ?? 0;
    return batch;
  }

  /** Puts batches back at the front of the queue. */
  requeue(batches: readonly ForwardedBatch[]): void {
    this.#batches = [...batches, ...this.#batches];
    for (const { bytes } of batches) this.#bytes += bytes;
  }

  /**
   * Records that a batch's envelopes before `end` are in the log. The sender gets its reply once all are, and
   * until then the batch returns to the queue.
   *
   * @param index the log index of the first envelope that was appended now.
   */
  recordAppended(batch: ForwardedBatch, index: Index, end: number): void {
    if (batch.appendedCount === 0) batch.first = index;
    batch.appendedCount = end;
    const { from, term, id, first, envelopes } = batch;
    if (end < envelopes.length) this.requeue([batch]);
    else if (from !== null) this.#replies.sendOrQueue(from, { term, id, first });
  }

  /**
   * Gives up a batch. A refusal promises that none of the batch is in the log, so a partly appended batch is
   * never refused. If this node still leads, it appends the rest; otherwise the sender resends the batch to
   * the next leader.
   */
  abandon(batch: ForwardedBatch): void {
    const { leads, term } = this.#context.consensus;
    if (batch.appendedCount === 0) this.refuse(batch);
    else if (leads && term === batch.term) this.requeue([batch]);
  }

  refuse({ from, term, id }: Pick<ForwardedBatch, 'from' | 'term' | 'id'>, cause: RefusalCause = {}): void {
    if (from === null) return;
    const last = this.#lastRefused.get(from);
    if (last?.term !== term || last.id < id) this.#lastRefused.set(from, { term, id });
    this.#replies.sendOrQueue(from, { term, id, first: 0 as Index, ...cause });
  }

  /**
   * Refuses a batch that has an invalid envelope. The sender resends its later batches too, so none of them
   * may stay in the queue.
   */
  reject(batch: ForwardedBatch, cause: RefusalCause): void {
    this.refuse(batch, cause);
    const follows = ({ sender, from }: ForwardedBatch): boolean =>
      sender === batch.sender && from === batch.from;
    for (const later of this.#batches.filter(follows)) {
      this.#bytes -= later.bytes;
      this.refuse(later);
    }
    this.#batches = this.#batches.filter((each) => !follows(each));
  }
}
