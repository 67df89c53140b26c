import { bytesOf, type TopicPort } from '@smalti/collections/internal/backend';
import { latin1Of } from '@smalti/keyspace/internal/wire';
import type { Connection } from './connection.ts';

/** A subscription remembers this many origins of messages. Each start of a node that publishes adds one. */
const MAX_ORIGINS = 256;

/**
 * Returns the topics of a client. A subscription is renewed on every new connection, and then reports that
 * messages may have been missed.
 */
export function remoteTopics(connection: Connection): TopicPort {
  const { subscriptions } = connection;
  return {
    async publish(name, text, options) {
      // Include the topic name, because it counts towards the size limits of the call.
      const payload = bytesOf(name + text);
      const request = {
        publish: { topic: payload.subarray(0, name.length), payload: payload.subarray(name.length) },
      };
      const { answer } = await connection.call(
        { kind: 'publish', payload, request, operation: null },
        options,
      );
      return answer.receivers;
    },
    subscribe(name, listener) {
      let hasSubscribed = false;
      let hasReceived = false;
      /** True if an earlier node has replied, and the current one has not yet. */
      let hasGap = false;
      const received = new DuplicateFilter();
      const id = subscriptions.add({
        request() {
          hasGap = hasReceived;
          return { subscribe: bytesOf(name) };
        },
        receive({ answer, message, origin, number }) {
          // A node forwards messages before all members have confirmed the subscription, so a message can
          // precede the answer.
          if (hasGap) listener.lost();
          hasGap = false;
          hasReceived = true;
          if (message != null) {
            if (received.add(origin, number)) listener.message(latin1Of(message, 0));
          } else if (answer == null || hasSubscribed) listener.lost();
          else listener.subscribed();
          hasSubscribed ||= answer != null;
        },
        fail: (error) => listener.failed(error),
      });
      return () => subscriptions.remove(id);
    },
  };
}

/**
 * Recognizes the messages that an earlier node has delivered. The next node repeats those that were still in
 * flight to it.
 */
class DuplicateFilter {
  /** The newest number of each origin, with the origin of the newest message last. */
  readonly #newestByOrigin = new Map<number, number>();

  /** Records a message, or returns false if it or a later one of its origin has been received. */
  add(origin: number, number: number): boolean {
    if (number === 0) return true;
    if (number <= (this.#newestByOrigin.get(origin) ?? 0)) return false;
    this.#newestByOrigin.delete(origin);
    this.#newestByOrigin.set(origin, number);
    if (this.#newestByOrigin.size > MAX_ORIGINS)
      this.#newestByOrigin.delete(this.#newestByOrigin.keys().next().value as number);
    return true;
  }
}
