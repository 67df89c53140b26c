import { SmaltiError } from '@smalti/core';
import { READ_BARRIER } from '@smalti/keyspace';
import type { GroupTopics, TopicPeer } from '@smalti/raft';
import { type GatewayDeps, gatewayOf } from '../gateway/index.ts';
import { isKeyspace, type NodeService } from '../service/index.ts';
import type { GlobBudget } from './glob.ts';
import {
  type ChannelKind,
  matchBudget,
  matchesChannel,
  type Subscriber,
  Subscribers,
  type SubscriptionKind,
  sharedMatchBudget,
} from './subscribers.ts';

/** The machine version from which every member supports pub/sub. */
const TOPICS_SINCE = 4;
/** A new group reaches the newest machine version within moments. The first calls wait this long for it. */
const VERSION_WAIT_MS = 2_000;
/** How long a subscription waits for the other members. The transport closes the connection to a dead member before this timeout. */
const SUBSCRIBE_TIMEOUT_MS = 10_000;
/** How long a publisher waits for a congested member. */
const MAX_PUBLISH_DELAY_MS = 1_000;
/** The longest channel or pattern, in bytes. */
const MAX_NAME_BYTES = 64 * 1024;
/** The largest payload, in bytes. */
const MAX_PAYLOAD_BYTES = 16 * 1024 * 1024;
/**
 * Limits the channels and patterns that one node subscribes to. Every member stores their names, and this is the maximum memory that
 * they may take there.
 */
const MAX_SUBSCRIBED_BYTES = 24 * 1024 * 1024;

/** Normal and sharded channels share the group's single topic namespace. A one-character prefix keeps them apart. */
const PREFIXES = { channel: 'c', shard: 's' } as const;

/** The channels of keyspace notifications begin with this. */
const KEYSPACE_PREFIX = '__key';

/** The parts of a node that the broker reads. */
export type BrokerDeps = GatewayDeps & Partial<Pick<NodeService, 'online' | 'notifyKeyspaceEvents'>>;

/** Receives the events of {@link TopicBroker.follow}. */
export interface ChannelListener {
  subscribed(): void;
  message(payload: string): void;
  lost(): void;
  failed(error: SmaltiError): void;
}

/** Implements pub/sub on one node, for both Redis clients and the typed API. Names and payloads are latin1 strings. */
export class TopicBroker {
  readonly #deps: BrokerDeps;
  readonly #subscribers = new Subscribers();
  readonly #peerBudget = sharedMatchBudget();
  #topics: GroupTopics | undefined;
  #isReady = false;
  #versionWait: Promise<void> | null = null;
  /** The subscribed names that keyspace notifications can match. While this set is empty, the state machine generates no notifications. */
  readonly #keyspaceNames = new Set<string>();

  constructor(deps: BrokerDeps) {
    this.#deps = deps;
  }

  /** True once this node has caught up after its start, and every member supports pub/sub. No subscription may be added before then. */
  get isReady(): boolean {
    return this.#isReady || (this.#deps.online === true && this.#begin());
  }

  /**
   * Resolves when {@link isReady} is true. A node that is replaying its log reports an old machine version, so this method waits for a
   * read barrier.
   */
  async ready(): Promise<void> {
    if (/* mark: broker-is-ready */ this.isReady) return;
    await /* mark: broker-read-barrier */ this.#deps.group?.query(READ_BARRIER, 'strong');
    this.#versionWait ??= this.#awaitVersion();
    await this.#versionWait;
    if (this.#begin()) return;
    throw needsUpgrade();
  }

  /**
   * Adds a subscription, or returns the error that prevents it. The subscription receives other nodes' messages once {@link
   * whenSubscribed} has called back.
   */
  subscribe(kind: SubscriptionKind, name: string, subscriber: Subscriber): SmaltiError | null {
    const refusal = this.#refuseSize(name, '');
    if (refusal !== null) return refusal;
    if (this.#subscribers.bytes >= MAX_SUBSCRIBED_BYTES && this.#subscribers.of(kind, name).size === 0) {
      const text = `the channels and patterns of this node's subscribers exceed ${MAX_SUBSCRIBED_BYTES} bytes: unsubscribe from some, or use a pattern`;
      return new SmaltiError('OVERLOADED', text, { retryable: true });
    }
    this.#subscribers.add(kind, name, subscriber);
    this.#announce(kind, name);
    return null;
  }

  unsubscribe(kind: SubscriptionKind, name: string, subscriber: Subscriber): void {
    if (!this.#subscribers.of(kind, name).has(subscriber)) return;
    this.#subscribers.remove(kind, name, subscriber);
    this.#announce(kind, name);
  }

  /** Calls `done` once every connected member has received all subscriptions made so far. That may be immediately. */
  whenSubscribed(done: (error: SmaltiError | null) => void): void {
    if (this.#topics === undefined) done(null);
    else this.#topics.whenAnnounced(SUBSCRIBE_TIMEOUT_MS, done);
  }

  /**
   * Subscribes to one channel once this node is ready, and returns the function that unsubscribes. The caller must call that function
   * even after the listener's `failed` was called.
   */
  follow(channel: string, listener: ChannelListener): () => void {
    const subscriber: Subscriber = {
      message: ({ payload }) => listener.message(payload),
      lost: () => listener.lost(),
    };
    let isClosed = false;
    const settle = (error: SmaltiError | null): void => {
      if (isClosed) return;
      if (error === null) listener.subscribed();
      else listener.failed(error);
    };
    this.ready().then(() => {
      if (isClosed) return;
      const refusal = this.subscribe('channel', channel, subscriber);
      if (refusal === null) this.whenSubscribed(settle);
      else settle(refusal);
    }, settle);
    return () => {
      isClosed = true;
      this.unsubscribe('channel', channel, subscriber);
    };
  }

  /**
   * Sends a message to the subscribers of all connected members. Returns the number of receivers, or the reason why nothing was sent.
   * Call it once this node is ready, or after a command has returned its result, which also proves that the node has caught up.
   */
  publish(kind: ChannelKind, channel: string, payload: string): number | SmaltiError {
    const refusal = this.#begin() ? this.#refuseSize(channel, payload) : needsUpgrade();
    if (refusal !== null) return refusal;
    const budget = this.#peerBudget();
    let bytes: Uint8Array | undefined;
    let receivers = 0;
    for (const peer of this.#peers) {
      const count = receiversAt(peer, kind, channel, budget);
      receivers += count;
      if (count === 0 && !peer.wantsAll && budget.steps >= 0) continue;
      bytes ??= Buffer.from(payload, 'latin1');
      peer.send(PREFIXES[kind] + channel, bytes);
    }
    return receivers + this.#subscribers.deliver(kind, channel, payload);
  }

  /**
   * Sends the messages in the result of a script. Only the node that called the script gets that result, and only once, so nothing is
   * sent when the leader runs the script or when the log is replayed.
   */
  publishForScript([, ...messages]: readonly (string | null)[]): void {
    for (let at = 0; at < messages.length; at += 3)
      this.publish(messages[at] as ChannelKind, messages[at + 1] ?? '', messages[at + 2] ?? '');
  }

  /** Delivers a message to this node's subscribers only. */
  publishLocally(channel: string, payload: string): void {
    this.#subscribers.deliver('channel', channel, payload);
  }

  /** True while the messages for any member are piling up. */
  get hasBacklog(): boolean {
    return this.#topics?.hasBacklog === true;
  }

  /** Calls `done` once a publisher may go on, which is at once unless a member is falling behind. */
  whenUncongested(done: () => void): void {
    if (this.#topics === undefined) done();
    else this.#topics.whenUncongested(MAX_PUBLISH_DELAY_MS, done);
  }

  /** Returns the number that {@link publish} would return. */
  receiversOf(kind: ChannelKind, channel: string): number {
    const budget = matchBudget();
    let count = this.#subscribers.of(kind, channel).size;
    for (const pattern of kind === 'shard' ? [] : this.#subscribers.names('pattern'))
      if (matchesChannel(pattern, channel, budget)) count += this.#subscribers.of('pattern', pattern).size;
    return this.#peers.reduce((sum, peer) => sum + receiversAt(peer, kind, channel, budget), count);
  }

  /** Returns the number of a channel's subscribers on all connected members, excluding pattern subscribers. */
  subscribersOf(kind: ChannelKind, channel: string): number {
    const own = this.#subscribers.of(kind, channel).size;
    return this.#peers.reduce((sum, { topics }) => sum + (topics.get(PREFIXES[kind] + channel) ?? 0), own);
  }

  /** Returns the channels or patterns that have subscribers on any connected member. */
  names(kind: SubscriptionKind): Set<string> {
    const names = new Set(this.#subscribers.names(kind));
    for (const { topics, patterns } of this.#peers) {
      if (kind === 'pattern') for (const pattern of patterns.keys()) names.add(pattern);
      else for (const topic of topics.keys()) if (topic[0] === PREFIXES[kind]) names.add(topic.slice(1));
    }
    return names;
  }

  /** Returns the number of channels or patterns that have subscribers on this node. */
  localNames(kind: SubscriptionKind): number {
    return this.#subscribers.size(kind);
  }

  get #peers(): readonly TopicPeer[] {
    return this.#topics?.peers() ?? [];
  }

  async #awaitVersion(): Promise<void> {
    const { group } = this.#deps;
    const end = (group?.time ?? 0) + VERSION_WAIT_MS;
    while (group?.time != null && group.time < end && !this.#begin()) {
      const next = group.when.reaches('applied', group.status().applied.index + 1, {
        timeoutMs: end - group.time,
      });
      if (
        await next.then(
          () => false,
          () => true,
        )
      )
        return;
    }
  }

  /** Starts to receive messages if the group's version allows it. The node must have caught up. */
  #begin(): boolean {
    if (this.#isReady) return true;
    if (gatewayOf(this.#deps).version < /* mark: topics-machine-version */ TOPICS_SINCE) return false;
    this.#isReady = true;
    this.#topics = this.#deps.group?.topics;
    this.#topics?.listen({
      message: (topic, { buffer, byteOffset, length }) =>
        this.#receive(topic, Buffer.from(buffer, byteOffset, length).toString('latin1')),
      lost: (topics) => {
        if (topics === null) this.#subscribers.lose(() => true);
        else for (const topic of topics) this.#receive(topic, null);
      },
    });
    return true;
  }

  #receive(topic: string, payload: string | null): void {
    this.#subscribers.deliver(topic[0] === PREFIXES.shard ? 'shard' : 'channel', topic.slice(1), payload);
  }

  #announce(kind: SubscriptionKind, name: string): void {
    const { size } = this.#subscribers.of(kind, name);
    if (kind === 'pattern') this.#topics?.announce('patterns', name, size);
    else this.#topics?.announce('topics', PREFIXES[kind] + name, size);
    if (mayMatchKeyspace(kind, name)) this.#followKeyspace(`${kind} ${name}`, size > 0);
  }

  #followKeyspace(name: string, isSubscribed: boolean): void {
    const { machine, notifyKeyspaceEvents: defaultFlags = '' } = this.#deps;
    if (!isKeyspace(machine)) return;
    if (isSubscribed && this.#keyspaceNames.size === 0) {
      machine.notifyTo({
        defaultFlags,
        // Every node applies the log entry that causes a keyspace notification, so each node notifies only its own subscribers.
        publish: (channel, payload) =>
          /* mark: publishes-notification */ this.publishLocally(channel, payload),
        lost: () => this.#subscribers.lose(mayMatchKeyspace),
      });
    }
    if (isSubscribed) this.#keyspaceNames.add(name);
    else if (this.#keyspaceNames.delete(name) && this.#keyspaceNames.size === 0) machine.notifyTo(null);
  }

  #refuseSize(name: string, payload: string): SmaltiError | null {
    const carried = (this.#topics?.maxMessageBytes ?? Number.POSITIVE_INFINITY) - 2 * (name.length + 1);
    const limit = Math.min(MAX_PAYLOAD_BYTES, carried);
    return refuseName(name) ?? (payload.length > limit ? tooLarge('a message', payload.length, limit) : null);
  }
}

/** Returns the error for a channel or pattern that is too long; otherwise null. */
export function refuseName({ length }: string): SmaltiError | null {
  return length > MAX_NAME_BYTES ? tooLarge('a channel or pattern', length, MAX_NAME_BYTES) : null;
}

/** Returns false if a subscription cannot receive keyspace notifications. */
function mayMatchKeyspace(kind: SubscriptionKind, name: string): boolean {
  const wildcardAt = kind === 'pattern' ? name.search(/[*?[\\]/) : -1;
  if (wildcardAt >= 0 && KEYSPACE_PREFIX.startsWith(name.slice(0, wildcardAt))) return true;
  return kind !== 'shard' && name.startsWith(KEYSPACE_PREFIX);
}

function needsUpgrade(): SmaltiError {
  const text = `publish and subscribe need version ${TOPICS_SINCE} of the state machine: upgrade all members first; see machineVersion in the status`;
  return new SmaltiError('REJECTED', text, { outcome: 'not-applied' });
}

function tooLarge(what: string, bytes: number, limit: number): SmaltiError {
  const text = `${what} has ${bytes} bytes, but at most ${limit} are allowed`;
  return new SmaltiError('COMMAND_TOO_LARGE', text, { outcome: 'not-applied' });
}

function receiversAt(peer: TopicPeer, kind: ChannelKind, channel: string, budget: GlobBudget): number {
  let count = peer.topics.get(PREFIXES[kind] + channel) ?? 0;
  if (kind === 'shard') return count;
  for (const [pattern, subscribers] of peer.patterns) {
    if (budget.steps < 0) break;
    if (matchesChannel(pattern, channel, budget)) count += subscribers;
  }
  return count;
}

const brokers = new WeakMap<BrokerDeps['machine'], TopicBroker>();

/** Returns the one broker of a node, which all its entry points share. */
export function brokerOf(deps: BrokerDeps): TopicBroker {
  const broker = brokers.get(deps.machine) ?? new TopicBroker(deps);
  brokers.set(deps.machine, broker);
  return broker;
}
