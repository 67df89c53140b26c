import type { TopicPeer } from '@smalti/raft';
import { expect, it } from 'vitest';
import { MessageFences } from '../../src/topics/message-fences.ts';

function node(index: number) {
  const state = { index, delivered: [] as (string | null)[] };
  const fences = new MessageFences({
    lastMessageIndex: () => state.index,
    when: () => ({ reaches: () => new Promise(() => {}) }),
    deliver: (_, payload) => state.delivered.push(payload),
  });
  return { state, fences };
}

it('a direct message is delivered right after the logged message that preceded it, and a fence is sent once', () => {
  const [sender, receiver] = [node(0), node(0)];
  const topics: string[] = [];
  const peer: TopicPeer = {
    topics: new Map(),
    patterns: new Map(),
    wantsAll: false,
    send(topic, payload) {
      topics.push(topic);
      receiver.fences.receive(topic, String(payload));
    },
  };
  for (const [at, index] of [0, 5, 5, 9].entries()) {
    sender.state.index = index;
    sender.fences.send(peer, 'c', Buffer.from(String(at)));
  }
  expect(topics.join('')).toBe('cfccfc');
  const deliveredAt = (index: number): string => {
    receiver.state.index = index;
    receiver.fences.applied();
    return receiver.state.delivered.join('');
  };
  expect([3, 5, 7, 9].map(deliveredAt)).toEqual(['0', '012', '012', '0123']);
});
