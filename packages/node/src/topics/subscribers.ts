import type { TopicMessageId } from '@smalti/raft';
import { type GlobBudget, matchesGlob } from './glob.ts';

/**
 * Sharded channels have a separate namespace, and no pattern matches them. They behave like other channels
 * otherwise.
 */
export type ChannelKind = 'channel' | 'shard';
export type SubscriptionKind = ChannelKind | 'pattern';

/** A message for one subscription. Names and payloads are latin1 strings. */
export interface TopicDelivery {
  readonly kind: ChannelKind;
  readonly channel: string;
  readonly payload: string;
  /** The pattern of the subscription, if it has one. */
  readonly pattern: string | null;
  /**
   * Only direct messages have an id. Logged ones need none, because a client never moves back in the log.
   */
  readonly id: TopicMessageId | undefined;
}

/** Receives messages. Its methods may unsubscribe, and must not throw. */
export interface Subscriber {
  message(delivery: TopicDelivery): void;
  /** Called when a message for one of this subscriber's subscriptions was dropped. */
  lost(): void;
}

/**
 * Matching channels against patterns takes at most this many steps at a time, which is about a quarter of a
 * second.
 */
const MAX_MATCH_STEPS = 25_000_000;
/** The memory that a subscribed name takes on every member, in addition to its characters. */
const NAME_OVERHEAD_BYTES = 128;

const NO_SUBSCRIBERS: ReadonlySet<Subscriber> = new Set();

/** The subscribers of one node. */
export class Subscribers {
  /** The estimated memory of the names that have subscribers. */
  bytes = 0;
  readonly #matchBudget = sharedMatchBudget();
  readonly #tables: Record<SubscriptionKind, Map<string, Set<Subscriber>>> = {
    channel: new Map(),
    shard: new Map(),
    pattern: new Map(),
  };

  names(kind: SubscriptionKind): IterableIterator<string> {
    return this.#tables[kind].keys();
  }

  /** Returns the number of names that have subscribers. */
  size(kind: SubscriptionKind): number {
    return this.#tables[kind].size;
  }

  of(kind: SubscriptionKind, name: string): ReadonlySet<Subscriber> {
    return this.#tables[kind].get(name) ?? NO_SUBSCRIBERS;
  }

  add(kind: SubscriptionKind, name: string, subscriber: Subscriber): void {
    const table = this.#tables[kind];
    if (!table.has(name)) this.bytes += NAME_OVERHEAD_BYTES + name.length;
    table.set(name, (table.get(name) ?? new Set<Subscriber>()).add(subscriber));
  }

  remove(kind: SubscriptionKind, name: string, subscriber: Subscriber): void {
    const subscribers = this.#tables[kind].get(name);
    if (!subscribers?.delete(subscriber) || subscribers.size > 0) return;
    this.#tables[kind].delete(name);
    this.bytes -= NAME_OVERHEAD_BYTES + name.length;
  }

  /**
   * Delivers a message once for each subscription that matches, and returns the number of deliveries. A null
   * payload instead notifies the subscribers that a message was lost.
   */
  deliver(kind: ChannelKind, channel: string, payload: string | null, id?: TopicMessageId): number {
    let count = 0;
    const deliverTo = (subscribers: ReadonlySet<Subscriber>, pattern: string | null) => {
      const delivery = payload === null ? null : { kind, channel, payload, pattern, id };
      if (delivery !== null) count += subscribers.size;
      for (const subscriber of subscribers) {
        if (delivery === null) subscriber.lost();
        else subscriber.message(delivery);
      }
    };
    deliverTo(this.of(kind, channel), null);
    if (kind === 'shard' || this.#tables.pattern.size === 0) return count;
    const budget = this.#matchBudget();
    for (const [pattern, subscribers] of this.#tables.pattern) {
      if (budget.steps < 0) break;
      const matches = matchesChannel(pattern, channel, budget);
      if (matches === true) deliverTo(subscribers, pattern);
      // No pattern is matched until the budget is renewed, so all pattern subscribers may miss messages.
      if (matches === null) this.reportLoss((each) => each === 'pattern');
    }
    return count;
  }

  /** Reports lost messages to the subscribers of each name that `isAffected` accepts. */
  reportLoss(isAffected: (kind: SubscriptionKind, name: string) => boolean): void {
    for (const kind of ['channel', 'shard', 'pattern'] as const) {
      for (const [name, subscribers] of this.#tables[kind])
        if (isAffected(kind, name)) for (const subscriber of subscribers) subscriber.lost();
    }
  }
}

export function matchBudget(): GlobBudget {
  return { steps: MAX_MATCH_STEPS };
}

/**
 * Returns a function that provides the matching budget. All messages that are handled without yielding, such
 * as the notifications of a large write, share one budget.
 */
export function sharedMatchBudget(): () => GlobBudget {
  let budget: GlobBudget | null = null;
  const renew = (): void => {
    budget = null;
  };
  return () => {
    if (budget === null) void Promise.resolve().then(renew);
    budget ??= matchBudget();
    return budget;
  };
}

/** Returns null if the budget is used up. As in Redis, the empty channel matches only the empty pattern. */
export function matchesChannel(pattern: string, channel: string, budget: GlobBudget): boolean | null {
  const matches = channel === '' ? pattern === '' : matchesGlob(pattern, channel, budget);
  return budget.steps < 0 ? null : matches;
}
