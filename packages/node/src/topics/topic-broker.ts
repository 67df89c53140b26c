import { SmaltiError } from '@smalti/core';
import { type NotificationSink, READ_BARRIER } from '@smalti/keyspace/internal';
import type { GroupTopics, TopicMessageId, TopicPeer } from '@smalti/raft';
import type { GatewayDeps } from '../gateway/gateway.ts';
import { isKeyspace } from '../machine/node-machine.ts';
import type { GlobBudget } from './glob.ts';
import { MessageFences } from './message-fences.ts';
import { RemoteWaiters } from './remote-waiters.ts';
import {
  type ChannelKind,
  matchBudget,
  matchesChannel,
  type Subscriber,
  Subscribers,
  type SubscriptionKind,
  sharedMatchBudget,
} from './subscribers.ts';

/**
 * How long a subscription waits for the other members. The transport closes the connection to a dead member
 * before this timeout.
 */
const SUBSCRIBE_TIMEOUT_MS = 10_000;
/**
 * How long a new subscription waits for this node to catch up with the log. A subscription needs no majority,
 * so it then goes on.
 */
const MAX_CATCH_UP_MS = 1_000;
/** How long a publisher waits for a member that is congested, or that does not acknowledge messages. */
const MAX_PUBLISH_DELAY_MS = 1_000;
/** The longest channel or pattern, in bytes. */
const MAX_NAME_BYTES = 64 * 1024;
/** The largest payload, in bytes. */
const MAX_PAYLOAD_BYTES = 16 * 1024 * 1024;
/**
 * Limits the channels and patterns that one node subscribes to. Every member stores their names, and this is
 * the maximum memory that they may take there.
 */
const MAX_SUBSCRIBED_BYTES = 24 * 1024 * 1024;

/**
 * Normal and sharded channels share the group's single topic namespace. A one-character prefix keeps them
 * apart.
 */
const PREFIXES = { channel: 'c', shard: 's' } as const;

/** The channels of keyspace notifications begin with this. */
const KEYSPACE_PREFIX = '__key';

/** The size of the random number that names a broker in the ids of its messages. */
const ORIGIN_BYTES = 6;

/** The parts of a node that the broker reads. */
export interface BrokerDeps extends Pick<GatewayDeps, 'group' | 'machine' | 'ports' | 'online'> {
  readonly notifyKeyspaceEvents: string | undefined;
}

/** Receives the events of {@link TopicBroker.follow}. */
export interface ChannelListener {
  subscribed(): void;
  message(payload: string, id?: TopicMessageId): void;
  lost(): void;
  failed(error: SmaltiError): void;
}

/**
 * Implements pub/sub on one node, for both Redis clients and the typed API. Names and payloads are latin1
 * strings.
 */
export class TopicBroker {
  readonly remoteWaiters = new RemoteWaiters(() => (this.isReady ? this.#topics : undefined));
  readonly #deps: BrokerDeps;
  readonly #subscribers = new Subscribers();
  readonly #fences = new MessageFences({
    lastMessageIndex: () => this.#lastMessageIndex,
    when: () => this.#deps.group?.when,
    deliver: (topic, payload, id) =>
      this.#subscribers.deliver(
        topic[0] === PREFIXES.shard ? 'shard' : 'channel',
        topic.slice(1),
        payload,
        id,
      ),
  });
  readonly #peerMatchBudget = sharedMatchBudget();
  /**
   * Whether a peer has a subscription that keyspace notifications can match. An entry is dropped when its
   * subscriptions change.
   */
  readonly #keyspaceInterestByPeer = new WeakMap<TopicPeer, boolean>();
  #topics: GroupTopics | undefined;
  #isReady = false;
  /** The id of the last message that this node has published. */
  #lastId: TopicMessageId | null = null;
  /**
   * The subscribed names that keyspace notifications can match. While this set is empty, the state machine
   * generates no notifications.
   */
  readonly #keyspaceNames = new Set<string>();
  /**
   * Which events the state machine delivers to this broker: none, published messages, or those and keyspace
   * notifications.
   */
  #followedEvents: 'nothing' | 'messages' | 'all' = 'nothing';

  constructor(deps: BrokerDeps) {
    this.#deps = deps;
  }

  /** True once this node has caught up after its start. No subscription may be added before then. */
  get isReady(): boolean {
    if (this.#deps.online) this.#start();
    return this.#isReady;
  }

  /** Resolves when {@link isReady} is true. */
  async ready(): Promise<void> {
    if (/* mark: broker-is-ready */ this.isReady) return;
    await /* mark: broker-read-barrier */ this.#deps.group?.query(READ_BARRIER, 'strong');
    this.#start();
  }

  /** True if a write can cause a keyspace notification for a subscriber on another member. */
  get notifiesPeers(): boolean {
    const { machine, notifyKeyspaceEvents = '' } = this.#deps;
    if (!isKeyspace(machine) || !/[KE]/.test(machine.eventFlags ?? notifyKeyspaceEvents)) return false;
    return this.#peers.some((peer) => {
      const wants = this.#keyspaceInterestByPeer.get(peer) ?? subscribesToKeyspace(peer);
      this.#keyspaceInterestByPeer.set(peer, wants);
      return wants;
    });
  }

  /**
   * Resolves once this node has applied the messages that were committed before the call, so that a new
   * subscription gets none of them.
   */
  async caughtUp(): Promise<void> {
    await /* mark: subscription-barrier */ this.#deps.group
      ?.query(READ_BARRIER, 'strong', { timeoutMs: MAX_CATCH_UP_MS })
      .catch(() => {});
  }

  /**
   * Adds a subscription, or returns the error that prevents it. The subscription receives other nodes'
   * messages once {@link whenSubscribed} has called back.
   */
  subscribe(kind: SubscriptionKind, name: string, subscriber: Subscriber): SmaltiError | null {
    const refusal = this.#findSizeError(name, '');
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

  /**
   * Calls `done` once every connected member has received all subscriptions made so far. That may be
   * immediately.
   */
  whenSubscribed(done: (error: SmaltiError | null) => void): void {
    if (this.#topics === undefined) done(null);
    else this.#topics.whenAnnounced(SUBSCRIBE_TIMEOUT_MS, done);
  }

  /**
   * Subscribes to one channel once this node is ready, and returns the function that unsubscribes. The caller
   * must call that function even after the listener's `failed` was called.
   */
  follow(channel: string, listener: ChannelListener): () => void {
    const subscriber: Subscriber = {
      message: ({ payload, id }) => listener.message(payload, id),
      lost: () => listener.lost(),
    };
    let isClosed = false;
    const settle = (error: SmaltiError | null): void => {
      if (isClosed) return;
      if (error === null) listener.subscribed();
      else listener.failed(error);
    };
    this.ready().then(async () => {
      // A group without scripts and transactions that publish is spared the wait.
      if (this.#lastMessageIndex > 0) await this.caughtUp();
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
   * Sends a message to the subscribers of all connected members. Returns the number of receivers, or the
   * reason why nothing was sent. Call it once this node is ready, or after a command has returned its result,
   * which also proves that the node has caught up.
   */
  publish(kind: ChannelKind, channel: string, payload: string): number | SmaltiError {
    this.#start();
    const refusal = this.#findSizeError(channel, payload);
    if (refusal !== null) return refusal;
    const budget = this.#peerMatchBudget();
    const id = this.#nextId();
    let bytes: Uint8Array | undefined;
    let receivers = 0;
    for (const peer of this.#peers) {
      const count = countReceiversAt(peer, kind, channel, budget);
      receivers += count;
      if (count === 0 && !peer.wantsAll && budget.steps >= 0) continue;
      bytes ??= Buffer.from(payload, 'latin1');
      this.#fences.send(peer, PREFIXES[kind] + channel, bytes, id, this.#fenceIndex);
    }
    return receivers + this.#subscribers.deliver(kind, channel, payload, id);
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

  /**
   * Calls `done` once the other members have received the messages that this node has sent so far. That may
   * be immediately.
   */
  whenReceived(done: () => void): void {
    if (this.#topics === undefined) done();
    else this.#topics.whenReceived(MAX_PUBLISH_DELAY_MS, done);
  }

  /** Returns true if {@link publish} would send a message to another member. */
  reachesPeers(kind: ChannelKind, channel: string): boolean {
    const budget = this.#peerMatchBudget();
    return this.#peers.some((peer) => peer.wantsAll || countReceiversAt(peer, kind, channel, budget) > 0);
  }

  /**
   * Returns the number that {@link publish} would return. This node must have caught up, as for that method.
   */
  receiversOf(kind: ChannelKind, channel: string): number {
    this.#start();
    const budget = matchBudget();
    let count = this.#subscribers.of(kind, channel).size;
    for (const pattern of kind === 'shard' ? [] : this.#subscribers.names('pattern'))
      if (matchesChannel(pattern, channel, budget)) count += this.#subscribers.of('pattern', pattern).size;
    return this.#peers.reduce((sum, peer) => sum + countReceiversAt(peer, kind, channel, budget), count);
  }

  /**
   * Returns the number of a channel's subscribers on all connected members, excluding pattern subscribers.
   */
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

  get #lastMessageIndex(): number {
    const { machine } = this.#deps;
    return isKeyspace(machine) ? machine.lastMessageIndex : 0;
  }

  /** Each broker draws its own origin, because its numbers begin at 1 again. */
  #nextId(): TopicMessageId {
    const { random } = this.#deps.ports;
    const origin =
      this.#lastId?.origin ?? 1 + Buffer.from(random.bytes(ORIGIN_BYTES)).readUIntBE(0, ORIGIN_BYTES);
    this.#lastId = { origin, number: (this.#lastId?.number ?? 0) + 1 };
    return this.#lastId;
  }

  /**
   * Only nodes with subscribers know which entries cause notifications, so a message then follows every entry
   * that was applied here.
   */
  get #fenceIndex(): number {
    const { machine } = this.#deps;
    return Math.max(
      this.#lastMessageIndex,
      isKeyspace(machine) && this.notifiesPeers ? machine.lastIndex : 0,
    );
  }

  /** Starts to receive messages. The node must have caught up. */
  #start(): void {
    if (this.#isReady) return;
    this.#isReady = true;
    this.#topics = this.#deps.group?.topics;
    this.#topics?.listen({
      message: (topic, { buffer, byteOffset, length }, id) =>
        this.#fences.receive(topic, Buffer.from(buffer, byteOffset, length).toString('latin1'), id),
      lost: (topics) => {
        if (topics === null) this.#subscribers.reportLoss(() => true);
        else for (const topic of topics) this.#fences.receive(topic, null);
      },
      announced: (peer) => {
        this.#keyspaceInterestByPeer.delete(peer);
        this.remoteWaiters.changed(peer);
      },
    });
  }

  #announce(kind: SubscriptionKind, name: string): void {
    const { size } = this.#subscribers.of(kind, name);
    if (kind === 'pattern') this.#topics?.announce('patterns', name, size);
    else this.#topics?.announce('topics', PREFIXES[kind] + name, size);
    if (size > 0 && mayMatchKeyspace(kind, name)) this.#keyspaceNames.add(`${kind} ${name}`);
    else this.#keyspaceNames.delete(`${kind} ${name}`);
    this.#followLog();
  }

  /**
   * Every node applies the log, so each delivers the logged messages and the keyspace notifications only to
   * its own subscribers.
   */
  #followLog(): void {
    const { machine, notifyKeyspaceEvents: defaultFlags = '' } = this.#deps;
    const wanted =
      this.#keyspaceNames.size > 0 ? 'all' : this.#subscribers.bytes > 0 ? 'messages' : 'nothing';
    if (!isKeyspace(machine) || wanted === this.#followedEvents) return;
    this.#followedEvents = wanted;
    const sink: NotificationSink = {
      defaultFlags,
      wantsOnlyMessages: wanted === 'messages',
      publish: (channel, payload) => /* mark: publishes-notification */ this.publishLocally(channel, payload),
      lost: () => this.#subscribers.reportLoss(mayMatchKeyspace),
      message: (kind, channel, payload) =>
        /* mark: delivers-logged-message */ this.#subscribers.deliver(kind, channel, payload),
      flushing: (index) => this.#fences.applied(index - 1),
      flushed: () => this.#fences.applied(),
      lostMessages: () => this.#subscribers.reportLoss(() => true),
    };
    machine.notifyTo(wanted === 'nothing' ? null : sink);
  }

  #findSizeError(name: string, payload: string): SmaltiError | null {
    const carried = (this.#topics?.maxMessageBytes ?? Number.POSITIVE_INFINITY) - 2 * (name.length + 1);
    const limit = Math.min(MAX_PAYLOAD_BYTES, carried);
    return (
      refuseName(name) ?? (payload.length > limit ? tooLargeError('a message', payload.length, limit) : null)
    );
  }
}

/** Returns the error for a channel or pattern that is too long; otherwise null. */
export function refuseName({ length }: string): SmaltiError | null {
  return length > MAX_NAME_BYTES ? tooLargeError('a channel or pattern', length, MAX_NAME_BYTES) : null;
}

/** Returns false if a subscription cannot receive keyspace notifications. */
function mayMatchKeyspace(kind: SubscriptionKind, name: string): boolean {
  const wildcardAt = kind === 'pattern' ? name.search(/[*?[\\]/) : -1;
  if (wildcardAt >= 0 && KEYSPACE_PREFIX.startsWith(name.slice(0, wildcardAt))) return true;
  return kind !== 'shard' && name.startsWith(KEYSPACE_PREFIX);
}

function subscribesToKeyspace({ topics, patterns, wantsAll }: TopicPeer): boolean {
  for (const topic of topics.keys()) if (topic.startsWith(PREFIXES.channel + KEYSPACE_PREFIX)) return true;
  return wantsAll || [...patterns.keys()].some((pattern) => mayMatchKeyspace('pattern', pattern));
}

function tooLargeError(what: string, bytes: number, limit: number): SmaltiError {
  const text = `${what} has ${bytes} bytes, but at most ${limit} are allowed`;
  return new SmaltiError('COMMAND_TOO_LARGE', text, { outcome: 'not-applied' });
}

function countReceiversAt(peer: TopicPeer, kind: ChannelKind, channel: string, budget: GlobBudget): number {
  let count = peer.topics.get(PREFIXES[kind] + channel) ?? 0;
  if (kind === 'shard') return count;
  for (const [pattern, subscribers] of peer.patterns) {
    if (budget.steps < 0) break;
    if (matchesChannel(pattern, channel, budget)) count += subscribers;
  }
  return count;
}
