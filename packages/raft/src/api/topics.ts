import type { SmaltiError } from '@smalti/core';

/**
 * The number of subscribers that one member has for each topic and each pattern. The group treats topics and
 * patterns as opaque strings.
 */
export interface TopicInterest {
  readonly topics: ReadonlyMap<string, number>;
  readonly patterns: ReadonlyMap<string, number>;
}

/**
 * Lets a subscriber recognize a message that it has already received through another member. The group does
 * not interpret the id.
 */
export interface TopicMessageId {
  /** Names the publisher. It is an integer below 2^49. */
  readonly origin: number;
  /** The position of the message among those of its origin, from 1. */
  readonly number: number;
}

/** A connected member, as a destination of messages. */
export interface TopicPeer extends TopicInterest {
  /**
   * True while the member's subscriptions are not fully known, as on a new connection. Send the member every
   * message during that time.
   */
  readonly wantsAll: boolean;
  /**
   * Queues a message, or drops it if the queue is full. The caller must not modify the payload afterwards.
   */
  send(topic: string, payload: Uint8Array, id?: TopicMessageId): void;
}

/** Receives the messages of other members, in the order in which each has sent them. */
export interface TopicListener {
  /** Called for each message. The payload is a view of the receive buffer, not a copy. */
  message(topic: string, payload: Uint8Array, id?: TopicMessageId): void;
  /**
   * Called when a member has dropped messages for this node on these topics. Null means that the dropped
   * messages may belong to any topic.
   */
  lost(topics: readonly string[] | null): void;
  /** Called when a member's announcements have changed. */
  announced?(peer: TopicPeer): void;
}

/**
 * Carries messages between members, outside the log and at most once. Members announce their subscribers to
 * each other, so that a publisher can choose its destinations. Messages are not relayed: members that are not
 * connected miss each other's messages.
 */
export interface GroupTopics {
  /**
   * The maximum size of a message, counted as twice the length of its topic or pattern plus the bytes of its
   * payload.
   */
  readonly maxMessageBytes: number;
  /** Sets the listener, replacing any previous one. It is called synchronously, and must not throw. */
  listen(listener: TopicListener): void;
  /** Sets this member's number of subscribers to a topic or pattern. */
  announce(table: keyof TopicInterest, name: string, subscribers: number): void;
  /**
   * Calls `done` once every connected member has acknowledged the announcements so far, which may be at once.
   * `done` receives `TIMEOUT` after `timeoutMs`, or the error that ended the group.
   */
  whenAnnounced(timeoutMs: number, done: (error: SmaltiError | null) => void): void;
  /** Returns the connected members. */
  peers(): readonly TopicPeer[];
  /**
   * Calls `done` once none of this node's send queues to the members is congested, which may be at once, or
   * else after `timeoutMs`. Later calls do not wait for a queue that was still congested at that timeout,
   * until that queue has been empty again.
   */
  whenUncongested(timeoutMs: number, done: () => void): void;
  /**
   * True while this node's send queue to any member is congested, even if `whenUncongested` no longer waits
   * for that queue.
   */
  readonly hasBacklog: boolean;
  /** Calls `done` once the connected members have acknowledged all messages, or after `timeoutMs`. */
  whenFlushed(timeoutMs: number, done: () => void): void;
  /**
   * Calls `done` once the connected members have acknowledged the messages that were sent before this call,
   * which may be at once. If a member does not acknowledge them within `timeoutMs`, later calls ignore that
   * member until it has caught up with those messages.
   */
  whenReceived(timeoutMs: number, done: () => void): void;
}
