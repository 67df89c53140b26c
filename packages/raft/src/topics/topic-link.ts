import type { Bond } from '@smalti/core';
import type { TopicBatch, TopicCount, TopicMessage } from '@smalti/wire/internal';
import type { TopicInterest, TopicMessageId, TopicPeer } from '../api/topics.ts';
import type { PeerWire } from '../peers/peer-wire.ts';

/**
 * The encoding of one message or subscriber count takes at most this many bytes besides its name and payload.
 */
export const ITEM_OVERHEAD_BYTES = 32;
/** A batch holds at most this many bytes, or else a single item. */
const MAX_BATCH_BYTES = 256 * 1024;
/**
 * No batch is sent while this many bytes are unacknowledged, which leaves most of the bulk lane to state
 * sync.
 */
const MAX_UNACKED_BYTES = 1024 * 1024;
/** Publishers wait while this many bytes are queued. */
const CONGESTED_BYTES = 2 * 1024 * 1024;
/** Once this many bytes are queued, new messages are dropped until the queue is empty. */
const MAX_QUEUED_BYTES = 32 * 1024 * 1024;
/** A peer whose subscriptions take more than this many bytes is sent every message. */
const MAX_INTEREST_BYTES = 64 * 1024 * 1024;

const INTEREST_KINDS = ['topics', 'patterns'] as const;

/**
 * This node's interest: the topics and patterns that it has subscribers for. `version` counts the changes to
 * that set.
 */
export interface OwnInterest extends TopicInterest {
  readonly version: number;
}

/** The dependencies that all topic links of a group share. */
export interface TopicLinkDeps {
  readonly wire: Pick<PeerWire, 'sendControl' | 'sendBulk'>;
  readonly own: OwnInterest;
  /** The largest batch that the transport carries. */
  readonly carriedBytes: number;
  /** Schedules {@link TopicLink.flush}. */
  wake(): void;
}

interface OutgoingBatch {
  readonly batch: TopicBatch & { readonly type: 'topic-batch' };
  readonly bytes: number;
  /**
   * The version of this node's interest (its subscriptions) that the peer has after this batch; null if
   * further changes follow.
   */
  readonly version: number | null;
}

/**
 * Publish and subscribe over one peer connection: the peer's interest (its subscriptions), and the queue of
 * messages for the peer. Batches use the bulk lane, so that a flood cannot displace votes or appends. There
 * is no order between lanes, so the first batch waits for an acknowledgement with number 0. The peer sends
 * that acknowledgement on the control lane, after its hello message.
 */
export class TopicLink implements TopicPeer {
  readonly bond: Bond;
  readonly topics = new Map<string, number>();
  readonly patterns = new Map<string, number>();
  /** The version of this node's interest (its subscriptions) that the peer has acknowledged. */
  ackedVersion = 0;
  /** True from the moment a publisher times out waiting for this link, until the link's queue is empty. */
  isSlow = false;
  /**
   * The numbers of messages that were queued, that the peer has acknowledged, and for which a caller has
   * waited in vain.
   */
  sentMessages = 0;
  ackedMessages = 0;
  overdueMessages = 0;
  readonly #deps: TopicLinkDeps;
  /** The topics and patterns whose changed subscriber counts have not been sent to the peer yet. */
  readonly #unsentInterest: Record<keyof TopicInterest, Set<string>>;
  #interestBytes = 0;
  #hasWholeInterest = /* mark: interest-is-known-at-first */ false;
  #hasOverflowed = false;
  #queue: TopicMessage[] = [];
  #queuedBytes = 0;
  /** The topics of dropped messages, or `all` if the topic names do not fit into a batch. */
  #droppedTopics: Set<string> | 'all' | null = null;
  #droppedTopicBytes = 0;
  #isOpen = /* mark: link-is-open-at-first */ false;
  #batchCount = 0;
  /** The batch that the connection's bulk lane has refused. */
  #refusedBatch: OutgoingBatch | null = null;
  readonly #unacked: (Omit<OutgoingBatch, 'batch'> & {
    readonly number: number;
    readonly messages: number;
  })[] = [];
  #unackedBytes = 0;
  #batchToAck: number | null = 0;

  constructor(bond: Bond, deps: TopicLinkDeps) {
    this.bond = bond;
    this.#deps = deps;
    this.#unsentInterest = {
      topics: new Set(/* mark: existing-topics */ deps.own.topics.keys()),
      patterns: new Set(deps.own.patterns.keys()),
    };
    deps.wake();
  }

  get wantsAll(): boolean {
    return !this.#hasWholeInterest || this.#hasOverflowed;
  }

  get hasBacklog(): boolean {
    return this.#queuedBytes >= CONGESTED_BYTES;
  }

  get isCongested(): boolean {
    return this.hasBacklog && !this.isSlow;
  }

  get isOverdue(): boolean {
    return this.ackedMessages < this.overdueMessages;
  }

  /** True if the peer has acknowledged every message. */
  get isFlushed(): boolean {
    return this.#queue.length === 0 && this.#refusedBatch === null && this.#unacked.length === 0;
  }

  send(topic: string, payload: Uint8Array, id?: TopicMessageId): void {
    if (this.#droppedTopics !== null || this.#queuedBytes >= /* mark: topic-queue-limit */ MAX_QUEUED_BYTES) {
      this.#recordDropped(topic);
      return;
    }
    this.#queue.push({ topic, payload, origin: id?.origin, number: id?.number });
    this.sentMessages += 1;
    this.#queuedBytes += nameBytes(topic) + payload.length;
    this.#deps.wake();
  }

  /** Records that this node's subscriber count for a topic or pattern has changed. */
  changed(table: keyof TopicInterest, name: string): void {
    this.#unsentInterest[table].add(name);
  }

  /** Applies the peer's subscription changes, and schedules the acknowledgement. */
  received({ number, counts, complete }: TopicBatch): void {
    for (const count of counts) this.#setSubscriberCount(count);
    this.#hasWholeInterest ||= /* mark: interest-is-complete */ complete;
    this.#batchToAck = number;
  }

  acknowledged(number: number): void {
    this.#isOpen = true;
    for (
      let first = this.#unacked[0];
      first !== undefined && first.number <= number;
      first = this.#unacked[0]
    ) {
      this.#unacked.shift();
      this.#unackedBytes -= first.bytes;
      this.ackedMessages += first.messages;
      this.ackedVersion = first.version ?? this.ackedVersion;
    }
  }

  /**
   * Sends as much as the flow-control window and the connection's send buffers allow. The rest is sent after
   * an acknowledgement or `writable`.
   */
  flush(): void {
    const { wire } = this.#deps;
    if (
      this.#batchToAck !== null &&
      wire.sendControl(this.bond, { type: 'topic-ack', number: this.#batchToAck })
    )
      this.#batchToAck = null;
    while (this.#isOpen && this.#unackedBytes < /* mark: topic-window */ MAX_UNACKED_BYTES) {
      const next = this.#refusedBatch ?? this.#nextBatch();
      if (next === null) return;
      this.#refusedBatch = wire.sendBulk(this.bond, next.batch) ? null : next;
      if (this.#refusedBatch !== null) return;
      const { number, messages } = next.batch;
      this.#unacked.push({ number, messages: messages.length, bytes: next.bytes, version: next.version });
      this.#unackedBytes += next.bytes;
    }
  }

  get #maxBatchBytes(): number {
    return Math.min(MAX_BATCH_BYTES, this.#deps.carriedBytes);
  }

  /**
   * Builds the next batch. Subscription changes go first, because subscribers wait for them. A report of lost
   * messages comes after the messages that preceded the loss.
   */
  #nextBatch(): OutgoingBatch | null {
    const { own } = this.#deps;
    let bytes = 0;
    const fits = (more: number): boolean => {
      if (bytes > 0 && bytes + more > this.#maxBatchBytes) return false;
      bytes += more;
      return true;
    };
    const counts: TopicCount[] = [];
    for (const table of INTEREST_KINDS) {
      for (const name of this.#unsentInterest[table]) {
        if (!fits(nameBytes(name))) break;
        this.#unsentInterest[table].delete(name);
        counts.push({ name, pattern: table === 'patterns', subscribers: own[table].get(name) ?? 0 });
      }
    }
    const complete = INTEREST_KINDS.every((table) => this.#unsentInterest[table].size === 0);
    const countBytes = bytes;
    const end = this.#queue.findIndex(({ topic, payload }) => !fits(nameBytes(topic) + payload.length));
    const messages = this.#queue.splice(0, end < 0 ? this.#queue.length : end);
    this.#queuedBytes -= bytes - countBytes;
    if (end < 0) this.isSlow = false;
    const lost =
      end < 0 && this.#droppedTopics !== null && fits(this.#droppedTopicBytes) ? this.#droppedTopics : null;
    if (lost !== null) this.#droppedTopics = null;
    if (bytes === 0 && this.#batchCount > 0) return null;
    const losses = { lost: lost === null || lost === 'all' ? [] : [...lost], lostAll: lost === 'all' };
    const batch = {
      type: 'topic-batch',
      number: ++this.#batchCount,
      counts,
      complete,
      messages,
      ...losses,
    } as const;
    return { batch, bytes, version: complete ? own.version : null };
  }

  #recordDropped(topic: string): void {
    if (this.#droppedTopics === null) [this.#droppedTopics, this.#droppedTopicBytes] = [new Set(), 0];
    if (this.#droppedTopics === 'all' || this.#droppedTopics.has(topic)) return;
    this.#droppedTopics.add(topic);
    this.#droppedTopicBytes += nameBytes(topic);
    if (this.#droppedTopicBytes > this.#maxBatchBytes)
      [this.#droppedTopics, this.#droppedTopicBytes] = ['all', ITEM_OVERHEAD_BYTES];
  }

  #setSubscriberCount({ name, pattern, subscribers }: TopicCount): void {
    const table = pattern ? this.patterns : this.topics;
    if (table.delete(name)) this.#interestBytes -= nameBytes(name);
    if (subscribers === 0) return;
    if (this.#interestBytes + nameBytes(name) > MAX_INTEREST_BYTES) {
      this.#hasOverflowed = true;
      return;
    }
    table.set(name, subscribers);
    this.#interestBytes += nameBytes(name);
  }
}

/** A latin1 character takes up to two bytes in UTF-8. */
function nameBytes(name: string): number {
  return ITEM_OVERHEAD_BYTES + 2 * name.length;
}
