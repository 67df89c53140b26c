import type { Index, MemberKey, Term } from '@smalti/core';
import type { GroupContext } from '../context/context.ts';
import { type Backlog, hasCapacity } from './backlog.ts';
import { ForwardReplies, type RefusalCause } from './forward-replies.ts';
import { ownPieces } from './own-pieces.ts';
import type { Rounds } from './rounds/rounds.ts';

/** Commands that a follower has forwarded, and that wait to be proposed. */
export interface ForwardedBatch {
  readonly sender: MemberKey;
  /** The sender, or null once its connection has ended and it no longer waits for the reply. */
  replyTo: MemberKey | null;
  /** The number that the sender gave the batch. It counts up on each connection. */
  readonly id: number;
  /** The batch's position among all that this node has accepted. */
  readonly arrivalNumber: number;
  readonly term: Term;
  /** The encoded commands, each with the identity of its client session. Each becomes one log entry. */
  envelopes: readonly Uint8Array[];
  readonly bytes: number;
  /**
   * True if the leader must run one of the commands before it can log it, as it does with a script. Such a
   * batch may be appended in pieces.
   */
  readonly unprepared: boolean;
  /**
   * True if the sender itself keeps the commands of each handle in order across client sessions. The leader
   * may then defer one of those sessions, and let the others overtake it.
   */
  readonly keepsHandleOrder: boolean;
  /** The number of this batch's envelopes that are already in the log. */
  appendedCount: number;
  /** The log index of the first envelope, or 0 until that is appended. */
  firstIndex: Index;
}

export type ForwardedQueueContext = Pick<GroupContext, 'consensus' | 'limits' | 'send'>;

/** The memory that an envelope needs in addition to its bytes. */
export const OVERHEAD_BYTES = 256;

/**
 * Holds the batches of commands that followers have forwarded to this leader, in order of arrival, and
 * replies to their senders.
 *
 * A *refusal* promises the sender that none of a batch is in the log, so that it can safely resend the batch.
 * The sender may have further batches in flight, which must not overtake the refused one. So each batch whose
 * id directly follows a refused id is refused too. When the sender resends, it skips one id to end that
 * chain.
 */
export class ForwardedQueue {
  readonly #context: ForwardedQueueContext;
  readonly #backlog: Pick<Backlog, 'capacity'>;
  readonly #rounds: Pick<Rounds, 'needsPreparation'>;
  readonly #replies: ForwardReplies;
  #batches: ForwardedBatch[] = [];
  #bytes = 0;
  #lastArrivalNumber = 0;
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

  /** True if the leader must run one of the queued commands before it can log it. */
  get hasUnprepared(): boolean {
    return this.#batches.some((batch) => batch.unprepared);
  }

  /** Returns a function that returns true once the batches that are queued now have all left the queue. */
  watchDrain(): () => boolean {
    const last = this.#lastArrivalNumber;
    return () => !this.#batches.some(({ arrivalNumber }) => arrivalNumber <= last);
  }

  /** Queues or refuses a batch. */
  receive(
    from: MemberKey,
    term: Term,
    id: number,
    envelopes: readonly Uint8Array[],
    keepsHandleOrder = false,
  ): void {
    const { consensus, limits } = this.#context;
    const refused = this.#lastRefused.get(from);
    const isAcceptable =
      !(refused?.term === term && refused.id + 1 === /* mark: follows-refusal */ id) &&
      !this.#replies.hasUnsentRefusal(from) &&
      consensus.leads &&
      consensus.term === term &&
      envelopes.length > 0;
    // The size of this batch is not counted, so that a batch above the limit is still accepted.
    const full =
      this.#bytes >= limits.maxPendingBytes || (!this.isEmpty && !hasCapacity(this.#backlog.capacity));
    if (!isAcceptable || full) {
      this.refuse({ replyTo: from, term, id }, isAcceptable ? { full } : {});
      return;
    }
    this.#lastRefused.delete(from);
    this.#lastAcceptedTerm = term;
    let bytes = 0;
    for (const envelope of envelopes) bytes += envelope.length + OVERHEAD_BYTES;
    const unprepared = envelopes.some((envelope) => this.#rounds.needsPreparation(envelope));
    this.#batches.push({
      sender: from,
      replyTo: from,
      id,
      arrivalNumber: ++this.#lastArrivalNumber,
      term,
      envelopes: ownPieces(envelopes),
      bytes,
      unprepared,
      keepsHandleOrder,
      appendedCount: 0,
      firstIndex: 0 as Index,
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
    for (const batch of this.#batches) if (batch.replyTo === peer) batch.replyTo = null;
  }

  /** Abandons the queued batches after a change of leader or term, or the install of a checkpoint. */
  leaderLost(): void {
    const queued = this.#batches.splice(0);
    this.#bytes = 0;
    for (const batch of queued) this.abandon(batch);
    const { leads, term } = this.#context.consensus;
    // If this node still leads in the same term, its followers still wait for their replies, and their later
    // batches must still be refused.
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
    if (batch.appendedCount === 0) batch.firstIndex = index;
    batch.appendedCount = end;
    const { replyTo, term, id, firstIndex, envelopes } = batch;
    if (end < envelopes.length) this.requeue([batch]);
    else if (replyTo !== null) this.#replies.sendOrQueue(replyTo, { term, id, first: firstIndex });
  }

  /**
   * Refuses a batch, unless a part of it is already in the log. Such a batch returns to the queue if this
   * node still leads in its term. Otherwise it gets no reply, and the sender resends it to the next leader.
   */
  abandon(batch: ForwardedBatch): void {
    const { leads, term } = this.#context.consensus;
    if (batch.appendedCount === 0) this.refuse(batch);
    else if (leads && term === batch.term) this.requeue([batch]);
  }

  /** Sends the refusal of a batch that is not in the queue, and of which nothing is in the log. */
  refuse(batch: Pick<ForwardedBatch, 'replyTo' | 'term' | 'id'>, cause: RefusalCause = {}): void {
    const { replyTo, term, id } = batch;
    if (replyTo === null) return;
    const last = this.#lastRefused.get(replyTo);
    if (last?.term !== term || last.id < id) this.#lastRefused.set(replyTo, { term, id });
    this.#replies.sendOrQueue(replyTo, { term, id, first: 0 as Index, ...cause });
  }

  /**
   * Refuses a batch that has an invalid envelope, and the queued batches that arrived after it on the same
   * connection, because the sender resends those too.
   */
  refuseWithLater(batch: ForwardedBatch, cause: RefusalCause): void {
    this.refuse(batch, cause);
    const isFromSameConnection = ({ sender, replyTo }: ForwardedBatch): boolean =>
      sender === batch.sender && replyTo === batch.replyTo;
    for (const later of this.#batches.filter(isFromSameConnection)) {
      this.#bytes -= later.bytes;
      this.refuse(later);
    }
    this.#batches = this.#batches.filter((each) => !isFromSameConnection(each));
  }
}
