import type { GroupTopics, TopicPeer } from '@smalti/raft';

/**
 * A wait queue is announced as two topics, whose subscriber counts carry its two numbers. No message is ever
 * sent on them.
 */
const SINCE_TOPIC_PREFIX = 'w';
const DEMAND_TOPIC_PREFIX = 'd';
/** A subscriber count has 32 bits. */
const MAX_COUNT = 2 ** 32 - 1;
/** Every member stores the announced names. Queues beyond this much memory are not announced. */
const MAX_ANNOUNCED_BYTES = 8 * 1024 * 1024;
const NAME_OVERHEAD_BYTES = 128;
/** A longer name is not announced, because it might not fit into a message between members. */
const MAX_NAME_LENGTH = 4 * 1024;

/**
 * Exchanges the wait queues of blocked clients with the other members, so that a node can leave items to
 * those who have waited longer.
 */
export class RemoteWaiters {
  /** Called when another member's announcements have changed. */
  onChange: (() => void) | null = null;
  readonly #topics: () => Pick<GroupTopics, 'announce' | 'peers'> | undefined;
  readonly #announcedNames = new Set<string>();
  #announcedBytes = 0;
  readonly #ignoredPeers = new WeakSet<TopicPeer>();

  /** @param topics returns undefined while this node cannot use topics. */
  constructor(topics: () => Pick<GroupTopics, 'announce' | 'peers'> | undefined) {
    this.#topics = topics;
  }

  /** False if no other member has announced a waiter or a subscriber. */
  get mayExist(): boolean {
    return this.#peers.some(({ topics }) => topics.size > 0);
  }

  /**
   * Announces this node's waiters in a queue.
   * @param since is the group time since which the first of them waits, in milliseconds.
   * @param demand is the number of items that they want together. 0 withdraws the announcement.
   */
  announce(queue: string, since: number, demand: number): void {
    if (queue.length > MAX_NAME_LENGTH) return;
    const bytes = 2 * (NAME_OVERHEAD_BYTES + queue.length);
    if (this.#announcedNames.delete(queue)) this.#announcedBytes -= bytes;
    else if (demand === 0 || this.#announcedBytes + bytes > MAX_ANNOUNCED_BYTES) return;
    if (demand > 0) {
      this.#announcedNames.add(queue);
      this.#announcedBytes += bytes;
    }
    const topics = this.#topics();
    topics?.announce('topics', SINCE_TOPIC_PREFIX + queue, demand === 0 ? 0 : encodeTimeAsCount(since));
    topics?.announce('topics', DEMAND_TOPIC_PREFIX + queue, Math.min(demand, MAX_COUNT));
  }

  /**
   * Returns the demand of the members whose first waiter began before `since`; of all members if that is
   * null.
   */
  demandBefore(queue: string, since: number | null): number {
    let demand = 0;
    for (const peer of this.#peers) {
      const theirs = peer.topics.get(SINCE_TOPIC_PREFIX + queue);
      if (theirs === undefined || this.#ignoredPeers.has(peer)) continue;
      // The times wrap around, so the sign of their 32-bit difference orders them.
      if (since === null || ((theirs - encodeTimeAsCount(since)) | 0) < 0)
        demand += peer.topics.get(DEMAND_TOPIC_PREFIX + queue) ?? 0;
    }
    return demand;
  }

  /** Ignores the members that have waiters in the queue, each until its announcements change. */
  ignore(queue: string): void {
    for (const peer of this.#peers)
      if (peer.topics.has(SINCE_TOPIC_PREFIX + queue)) this.#ignoredPeers.add(peer);
  }

  /** Must be called when a member's announcements have changed. */
  changed(peer: TopicPeer): void {
    this.#ignoredPeers.delete(peer);
    this.onChange?.();
  }

  get #peers(): readonly TopicPeer[] {
    return this.#topics()?.peers() ?? [];
  }
}

/** Returns the low 32 bits of a time, but not 0, which would withdraw the announcement. */
function encodeTimeAsCount(time: number): number {
  return time >>> 0 || 1;
}
