import { MAX_SUBSCRIPTIONS, type Publish, tooManySubscriptions } from '@smalti/client/internal';
import type { SmaltiError } from '@smalti/core';
import { Fifo, latin1Of } from '@smalti/keyspace/internal/wire';
import type { TopicBroker } from '@smalti/node/internal';
import type { TopicMessageId } from '@smalti/raft';
import { transferMs } from '../shares/costs.ts';
import { isNodeFault, toCallError } from './call-codec.ts';
import type { ClientContext, Outbox } from './client-context.ts';
import { type ClientRights, overloaded } from './client-rights.ts';

/** Messages are dropped while this many bytes of messages are queued for the client. */
const MAX_QUEUED_BYTES = 8 * 1024 * 1024;
/**
 * A client's publishing waits while this many bytes of its own messages are queued for delivery back to it.
 */
const MAX_ECHO_BYTES = 1024 * 1024;
/** A ticket holder's message is refused once it has waited this long for a member that is falling behind. */
const MAX_BACKLOG_WAIT_MS = 1_000;
/** The memory of a queued message besides its payload. */
const MESSAGE_OVERHEAD_BYTES = 64;

interface Subscription {
  readonly name: string;
  readonly unsubscribe: () => void;
}

/**
 * The topics of one connection: its subscriptions, the messages that wait for its socket, and its publishing.
 */
export class ClientTopics {
  queuedBytes = 0;
  readonly #broker: TopicBroker;
  readonly #clock: ClientContext['clock'];
  readonly #outbox: Outbox;
  readonly #rights: ClientRights;
  readonly #subscriptions = new Map<number, Subscription>();
  /** A null payload marks a place where messages are missing. */
  readonly #queue = new Fifo<{
    readonly id: number;
    readonly payload: string | null;
    readonly messageId: TopicMessageId | undefined;
  }>();
  /** The subscriptions whose newest item in the queue is a null payload, which marks missing messages. */
  readonly #laggingIds = new Set<number>();
  /**
   * The bytes that the client's own messages have added to the queue. Any message that leaves the queue
   * reduces this count, even another publisher's, so other publishers cannot block this client.
   */
  #echoBytes = 0;
  /** `waiting` during the wait for the node to become ready, or the error with which that wait failed. */
  #readiness: 'waiting' | SmaltiError | null = null;

  constructor({ service, clock }: ClientContext, outbox: Outbox, rights: ClientRights) {
    this.#clock = clock;
    this.#broker = service.broker;
    this.#outbox = outbox;
    this.#rights = rights;
  }

  /** Returns the function that sends a message. That function returns false while the message has to wait. */
  publisher(id: number, request: Publish): () => boolean {
    const [name, payload] = [latin1Of(request.topic, 0), latin1Of(request.payload, 0)];
    const arrivedAt = this.#clock.now();
    return () => {
      try {
        this.#rights.authorizeTopic('write', name);
        if (this.#echoBytes >= MAX_ECHO_BYTES || !this.#ensureReady()) return false;
        const { tenant } = this.#rights;
        // A link whose queue overflows drops everybody's messages.
        if (tenant.isLimited && this.#broker.hasBacklog) {
          if (this.#clock.now() < arrivedAt + MAX_BACKLOG_WAIT_MS) return false;
          throw overloaded('a member is falling behind with messages: publish again later', 'not-applied');
        }
        tenant.charge(transferMs(name.length + payload.length));
        const queuedBefore = this.queuedBytes;
        const receivers = this.#broker.publish('channel', name, payload);
        this.#echoBytes += this.queuedBytes - queuedBefore;
        if (typeof receivers !== 'number') throw receivers;
        this.#broker.whenUncongested(() => this.#outbox.send({ id, answer: { receivers } }));
      } catch (error) {
        this.#outbox.fail(id, toCallError(error));
      }
      return true;
    };
  }

  subscribe(id: number, topic: Uint8Array): void {
    const name = latin1Of(topic, 0);
    this.cancel(id);
    if (this.#subscriptions.size >= MAX_SUBSCRIPTIONS) this.#outbox.fail(id, tooManySubscriptions());
    else if (this.#checkAllowed(id, name)) this.#addSubscription(id, name);
  }

  #addSubscription(id: number, name: string): void {
    try {
      const release = this.#rights.claimSubscription(name.length);
      const unfollow = this.#follow(id, name);
      const unsubscribe = (): void => {
        unfollow();
        release();
      };
      this.#subscriptions.set(id, { name, unsubscribe });
    } catch (error) {
      this.#outbox.fail(id, toCallError(error));
    }
  }

  cancel(id: number): void {
    this.#subscriptions.get(id)?.unsubscribe();
    this.#subscriptions.delete(id);
  }

  /**
   * Sends queued messages until the client's connection is congested, or the ticket holder has no more time.
   */
  poll(): void {
    while (!this.#outbox.isCongested && this.#rights.tenant.hasTime) {
      const next = this.#queue.shift();
      if (next === undefined) return;
      const { id, payload, messageId } = next;
      const bytes = MESSAGE_OVERHEAD_BYTES + (payload?.length ?? 0);
      this.queuedBytes -= bytes;
      this.#echoBytes = Math.max(0, this.#echoBytes - bytes);
      if (payload === null) this.#laggingIds.delete(id);
      if (!this.#subscriptions.has(id)) continue;
      if (payload === null) this.#outbox.send({ id, lagged: true });
      else this.#outbox.send({ id, message: Buffer.from(payload, 'latin1'), ...messageId }, payload.length);
    }
  }

  /** Ends the subscriptions that a renewed ticket does not allow. */
  reauthorize(): void {
    for (const [id, { name }] of this.#subscriptions) if (!this.#checkAllowed(id, name)) this.cancel(id);
  }

  close(): void {
    for (const id of this.#subscriptions.keys()) this.cancel(id);
  }

  #follow(id: number, name: string): () => void {
    const enqueue = (given: string | null, messageId?: TopicMessageId): void => {
      const payload = this.queuedBytes < MAX_QUEUED_BYTES ? given : null;
      if (payload !== null) this.#laggingIds.delete(id);
      else if (this.#laggingIds.has(id)) return;
      else this.#laggingIds.add(id);
      this.#queue.add({ id, payload, messageId });
      this.queuedBytes += MESSAGE_OVERHEAD_BYTES + (payload?.length ?? 0);
      this.#outbox.wake();
    };
    return this.#broker.follow(name, {
      subscribed: () => this.#outbox.send({ id, answer: {} }),
      message: enqueue,
      lost: () => enqueue(null),
      failed: (error) => {
        this.cancel(id);
        // The client subscribes again on its next connection.
        if (isNodeFault(error) && error.code !== 'OVERLOADED') this.#outbox.end(error);
        else this.#outbox.fail(id, error);
      },
    });
  }

  /** Fails the subscription unless the ticket allows it. */
  #checkAllowed(id: number, name: string): boolean {
    try {
      this.#rights.authorizeTopic('read', name);
      return true;
    } catch (error) {
      this.#outbox.fail(id, toCallError(error));
      return false;
    }
  }

  /**
   * Returns true if the node is ready for topics, and otherwise starts to wait for that.
   * @throws SmaltiError once for each failed wait.
   */
  #ensureReady(): boolean {
    if (this.#broker.isReady) return true;
    const readiness = this.#readiness;
    if (readiness === 'waiting') return false;
    this.#readiness = readiness === null ? 'waiting' : null;
    if (readiness !== null) throw readiness;
    this.#broker.ready().catch((error: unknown) => {
      this.#readiness = toCallError(error);
    });
    return false;
  }
}
