import { bytesOf, type TopicPort } from '@smalti/collections/backend';
import { latin1Of } from '@smalti/keyspace/wire';
import type { Connection } from './connection.ts';

/**
 * Returns the topics of a client. A subscription is renewed on every new connection, and then reports that messages may have been
 * missed.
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
      const id = subscriptions.add({
        request() {
          hasGap = hasReceived;
          return { subscribe: bytesOf(name) };
        },
        receive({ answer, message }) {
          // A node forwards messages before all members have confirmed the subscription, so a message can precede the answer.
          if (hasGap) listener.lost();
          hasGap = false;
          hasReceived = true;
          if (message != null) listener.message(latin1Of(message, 0));
          else if (answer == null || hasSubscribed) listener.lost();
          else listener.subscribed();
          hasSubscribed ||= answer != null;
        },
        fail: (error) => listener.failed(error),
      });
      return () => subscriptions.remove(id);
    },
  };
}
