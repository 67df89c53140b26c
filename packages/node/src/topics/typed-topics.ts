import { SmaltiError } from '@smalti/core';
import { abortedError } from '@smalti/core-internal';
import { READ_BARRIER } from '@smalti/keyspace/internal';
import type { CallOptions } from '@smalti/raft';
import type { TypedCalls } from '../gateway/typed-calls.ts';
import type { ChannelListener, TopicBroker } from './topic-broker.ts';

/**
 * Returns the topics of a member's typed API. Messages are sent in call order, each after the writes that
 * were called before it.
 */
export function typedTopics(broker: TopicBroker, calls: TypedCalls) {
  /** Settles once the newest message has been sent or refused. */
  let sent: Promise<unknown> = Promise.resolve();
  return {
    async publish(name: string, payload: string, options: CallOptions): Promise<number> {
      // A strong read waits for the earlier writes, and enforces the call's timeout and abort signal.
      const barrier =
        /* mark: has-earlier-writes */ calls.hasWrites || !broker.isReady
          ? calls.query(READ_BARRIER, 'strong', options)
          : null;
      const sending = sent.then(async () => {
        await barrier;
        await broker.ready();
        if (calls.ended.aborted)
          throw new SmaltiError('GROUP_CLOSED', 'this member has closed', { outcome: 'not-applied' });
        if (options.signal?.aborted) throw abortedError({ outcome: 'not-applied' });
        return broker.publish('channel', name, payload);
      });
      sent = sending.catch(() => {});
      calls.flushAlso(sending);
      // The barrier can time out or abort while an earlier message still waits.
      const [count] = await Promise.all([sending, barrier]);
      if (typeof count !== 'number') throw count;
      await new Promise<void>((resolve) => broker.whenUncongested(resolve));
      return count;
    },
    subscribe: (name: string, listener: ChannelListener) => broker.follow(name, listener),
  };
}
