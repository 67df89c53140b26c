import { Fifo } from '@smalti/keyspace/internal';
import type { TopicMessageId, TopicPeer, When } from '@smalti/raft';

/** The topic of a fence. Its payload is a log index in decimal. */
const FENCE_TOPIC = 'f';
/**
 * A fence holds messages back for at most this long, so that they still arrive at a node that cannot apply
 * the log.
 */
const MAX_HOLD_MS = 1_000;

/** The dependencies of {@link MessageFences}. */
export interface MessageFencesDeps {
  /** Returns the index of the last logged message that this node has applied, or 0. */
  lastMessageIndex(): number;
  when(): Pick<When, 'reaches'> | undefined;
  /** A null payload stands for lost messages. */
  deliver(topic: string, payload: string | null, id?: TopicMessageId): void;
}

/**
 * Keeps the messages that travel directly between nodes from overtaking those in the log. Before a message,
 * the sender sends a fence: the index of the last entry that it has applied and that may have had a message
 * or a notification. The receiver holds later messages back until it has applied that entry too.
 */
export class MessageFences {
  readonly #deps: MessageFencesDeps;
  readonly #lastSentFence = new WeakMap<TopicPeer, number>();
  readonly #heldMessages = new Fifo<{
    readonly fence: number;
    readonly topic: string;
    readonly payload: string | null;
    readonly id: TopicMessageId | undefined;
  }>();
  /** The newest fence that has arrived, and the newest that no longer holds messages back. */
  #newestFence = 0;
  #passedFence = 0;

  constructor(deps: MessageFencesDeps) {
    this.#deps = deps;
  }

  /**
   * Sends a message to a peer, after a fence if the peer lacks the newest.
   * @param index is the entry that the message must follow.
   */
  send(
    peer: TopicPeer,
    topic: string,
    payload: Uint8Array,
    id?: TopicMessageId,
    index = this.#deps.lastMessageIndex(),
  ): void {
    if (index > /* mark: fence-sent */ (this.#lastSentFence.get(peer) ?? 0)) {
      this.#lastSentFence.set(peer, index);
      peer.send(FENCE_TOPIC, Buffer.from(String(index)));
    }
    peer.send(topic, payload, id);
  }

  /** Delivers or holds a peer's message. */
  receive(topic: string, payload: string | null, id?: TopicMessageId): void {
    if (topic === FENCE_TOPIC) this.#raiseFence(Number(payload));
    else if (this.#newestFence <= this.#passedFence) this.#deps.deliver(topic, payload, id);
    else this.#heldMessages.add({ fence: this.#newestFence, topic, payload, id });
  }

  /** Must be called when an entry's messages have been delivered, and before those of a later entry are. */
  applied(index = this.#deps.lastMessageIndex()): void {
    if (this.#newestFence > this.#passedFence) this.#releaseThrough(index);
  }

  #raiseFence(index: number): void {
    if (!(index > this.#newestFence && index > this.#deps.lastMessageIndex())) return;
    this.#newestFence = index;
    const pass = (): void => this.#releaseThrough(index);
    this.#deps
      .when()
      ?.reaches('applied', index, { timeoutMs: /* mark: fence-timeout */ MAX_HOLD_MS })
      .then(pass, pass);
  }

  #releaseThrough(index: number): void {
    this.#passedFence = Math.max(this.#passedFence, index);
    for (
      let next = this.#heldMessages.at(0);
      next !== undefined && next.fence <= index;
      next = this.#heldMessages.at(0)
    ) {
      this.#heldMessages.shift();
      this.#deps.deliver(next.topic, next.payload, next.id);
    }
  }
}
