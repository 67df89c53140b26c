import type { SmaltiError } from '@smalti/core';
import type { Subscriber, SubscriptionKind, TopicBroker, TopicDelivery } from '@smalti/node/internal';
import { bulk, type Protocol, push } from '../protocol/reply.ts';
import { WORD_OVERHEAD_BYTES } from '../protocol/resp-parser.ts';
import type { ClientLink } from './client-link.ts';

const MESSAGE_TAG = bulk('message');
const PMESSAGE_TAG = bulk('pmessage');
const SMESSAGE_TAG = bulk('smessage');

/** The connection that receives the messages. */
interface Receiver {
  readonly protocol: Protocol;
  readonly link: ClientLink;
}

/** The channels and patterns of one connection. */
export class Subscriptions implements Subscriber {
  /** The approximate memory held, in bytes. */
  held = 0;
  readonly #broker: TopicBroker;
  readonly #connection: Receiver;
  readonly #names: Record<SubscriptionKind, Set<string>> = {
    channel: new Set(),
    shard: new Set(),
    pattern: new Set(),
  };

  constructor(broker: TopicBroker, connection: Receiver) {
    this.#broker = broker;
    this.#connection = connection;
  }

  get isEmpty(): boolean {
    return this.held === 0;
  }

  names(kind: SubscriptionKind): ReadonlySet<string> {
    return this.#names[kind];
  }

  /**
   * Returns the subscription count that a confirmation reports. Redis counts channels and patterns together,
   * and sharded channels separately.
   */
  count(kind: SubscriptionKind): number {
    const { channel, pattern, shard } = this.#names;
    return kind === 'shard' ? shard.size : channel.size + pattern.size;
  }

  /** Subscribes, or returns the reason why not. */
  add(kind: SubscriptionKind, name: string): SmaltiError | null {
    if (this.#names[kind].has(name)) return null;
    const refusal = this.#broker.subscribe(kind, name, this);
    if (refusal !== null) return refusal;
    this.#names[kind].add(name);
    this.held += WORD_OVERHEAD_BYTES + name.length;
    return null;
  }

  remove(kind: SubscriptionKind, name: string): void {
    if (!this.#names[kind].delete(name)) return;
    this.#broker.unsubscribe(kind, name, this);
    this.held -= WORD_OVERHEAD_BYTES + name.length;
  }

  clear(): void {
    for (const kind of ['channel', 'shard', 'pattern'] as const)
      for (const name of this.#names[kind]) this.remove(kind, name);
  }

  message({ kind, pattern, channel, payload }: TopicDelivery): void {
    const head =
      pattern !== null ? [PMESSAGE_TAG, bulk(pattern)] : [kind === 'shard' ? SMESSAGE_TAG : MESSAGE_TAG];
    this.#connection.link.push(push([...head, bulk(channel), bulk(payload)], this.#connection.protocol));
  }

  /**
   * RESP cannot report lost messages, so the client is disconnected, as Redis does with a client that falls
   * behind.
   */
  lost(): void {
    this.#connection.link.kill(false);
  }
}
