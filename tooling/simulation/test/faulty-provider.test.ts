import { describe, expect, it } from 'vitest';
import type { ChunksAnswer } from '../src/world/false-chunks.ts';
import { FaultyProvider, LIES } from '../src/world/faulty-provider.ts';

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);

/**
 * Returns a function that sends a message through a sync provider wrapped by `faulty`. That function returns
 * the messages that were really sent.
 */
function createSender(faulty: FaultyProvider): (message: object) => readonly object[] {
  const provider = {
    receive: (message: object, _sender: unknown, cx: { sendTo(peer: string, message: object): boolean }) =>
      cx.sendTo('n2', message),
  };
  const strategy = faulty.wrap({ createProvider: () => provider } as never);
  const made = strategy.createProvider(null as never);
  return (message) => {
    const output: object[] = [];
    const sendTo = (_peer: string, each: object): boolean => output.push(each) > 0;
    made.receive(message as never, 'n2' as never, { sendTo } as never);
    return output;
  };
}

const answer = (nonce: number, id: number, ...chunks: Uint8Array[]): ChunksAnswer => ({
  type: 'parts',
  nonce,
  id,
  parts: chunks,
});

describe('a faulty checkpoint provider', () => {
  it('sends the messages of its strategy until it is set to lie', () => {
    const faulty = new FaultyProvider();
    const say = createSender(faulty);
    const honest = answer(1, 1, bytes(1, 2), bytes(3));
    expect(say(honest)).toEqual([honest]);
    expect(faulty.lieCount).toBe(0);
  });

  it.each(LIES)('has a distinct lie: %s', (lie) => {
    const faulty = new FaultyProvider();
    const say = createSender(faulty);
    say(answer(1, 1, bytes(7, 7, 7)));
    faulty.lie = lie;
    const honest = answer(1, 2, bytes(1, 2, 3, 4, 5, 6), bytes(3, 4, 5, 6, 7, 8));
    expect(say(honest)).not.toEqual([honest]);
    expect(faulty.lieCount).toBe(1);
  });

  it('answers an older session, and offers data that no node has', () => {
    const faulty = new FaultyProvider();
    const say = createSender(faulty);
    say(answer(1, 1, bytes(7)));
    faulty.lie = 'old session';
    const honest = answer(2, 9, bytes(1));
    expect(say(honest)).toEqual([answer(1, 9, bytes(7)), honest]);
    const offer = {
      type: 'offer',
      nonce: 2,
      checkpoints: [{ at: { index: 5, term: 2 }, root: 'r', bytes: 1 }],
    };
    expect(say(offer)).toEqual([{ ...offer, nonce: 1 }, offer]);
    faulty.lie = 'boastful';
    expect(say(offer)).toEqual([
      { ...offer, checkpoints: [{ at: { index: 1_000_005, term: 2 }, root: 'r', bytes: 1 }] },
    ]);
  });

  it('answers requests meant for another peer, and offers pruned entries', () => {
    const faulty = new FaultyProvider();
    const say = createSender(faulty);
    faulty.lie = 'other request';
    expect(say(answer(1, 4, bytes(1)))).toEqual([answer(1, 5, bytes(1))]);
    faulty.lie = 'never pruned';
    const message = { type: 'available', nonce: 1, first: 70, last: 90 };
    expect(say(message)).toEqual([{ ...message, first: 1 }]);
    expect(say(answer(1, 4, bytes(1)))).toEqual([answer(1, 4, bytes(1))]);
  });

  it('sends more than was requested', () => {
    const faulty = new FaultyProvider();
    const say = createSender(faulty);
    faulty.lie = 'too much';
    const fetch = { type: 'fetch', nonce: 1, id: 1, first: 1, last: 4, maxBytes: 100 };
    const more = { ...fetch, last: 54, maxBytes: 5_000 };
    expect(say(fetch)).toEqual([more]);
    expect(say({ type: 'entries', message: fetch })).toEqual([{ type: 'entries', message: more }]);
    expect(faulty.mayBeReported).toBe(true);
  });

  it('also lies about the entries after a checkpoint', () => {
    const faulty = new FaultyProvider();
    const say = createSender(faulty);
    faulty.lie = 'boastful';
    const message = { type: 'available', nonce: 1, first: 1, last: 2 };
    expect(say({ type: 'entries', message })).toEqual([
      { type: 'entries', message: { ...message, last: 1_000_002 } },
    ]);
  });
});
