import { type Entry, readFrames } from '@smalti/core';
import { makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { logReplay } from '../src/index.ts';
import type { Fetch, LogReplayMessage } from '../src/messages.ts';
import { Harness } from './harness.ts';

/** Returns a sync provider. The test acts as the joining node that sends it requests. */
function manualJoiner(source: readonly Entry[], options = {}, lane: number | null = null) {
  const harness = new Harness({ source, options, maxMessageBytes: 100_000 });
  const provider = harness.add('a');
  provider.lane = lane;
  const fetch = (id: number, first: number, last: number, more: Partial<Fetch> = {}): Fetch => ({
    type: 'fetch',
    nonce: 1,
    id,
    first,
    last,
    maxBytes: 1_000_000,
    ...more,
  });
  const ask = (...messages: LogReplayMessage[]) => {
    for (const message of messages) provider.take(message, harness.joiner.id);
  };
  const answers = () => {
    harness.pass(1_000);
    return harness.delivered
      .splice(0)
      .flatMap(({ to, message }) => (to === harness.joiner.id ? [message] : []));
  };
  ask({ type: 'ask', nonce: 1 });
  return { harness, provider, fetch, ask, answers };
}

describe('a provider', () => {
  it('waits out one pause of its node’s pacer before a response, even if other work renews the pause', () => {
    const { harness, provider, fetch, ask, answers } = manualJoiner(makeLog(100));
    provider.pacedUntil = harness.sim.now + 1_500;
    ask(fetch(1, 1, 20));
    expect(answers().map(({ type }) => type)).toEqual(['available']);
    provider.pacedUntil += 10_000;
    expect(answers().map(({ type }) => type)).toEqual(['run']);
  });

  it('reports its readable committed range, and sends frames unchanged', () => {
    const source = makeLog(100, { 1: 1, 50: 2 });
    const { provider, fetch, ask, answers } = manualJoiner(source);
    provider.committed = { index: source[79]?.index as never, term: 2 as never };
    provider.prune(10);
    ask({ type: 'ask', nonce: 1 }, fetch(1, 11, 20), fetch(2, 75, 90), fetch(3, 51, 51));
    const [before, available, first, second, third] = answers();
    expect(before).toMatchObject({ type: 'available', first: 1, last: 100 });
    expect(available).toEqual({ type: 'available', nonce: 1, first: 11, last: 80 });
    expect(first).toMatchObject({ type: 'run', id: 1, first: 11, prevTerm: 1 });
    expect(second).toMatchObject({ type: 'run', id: 2, first: 75, prevTerm: 2 });
    expect(third).toMatchObject({ type: 'run', id: 3, first: 51, prevTerm: 2 });
    if (second?.type !== 'run') return expect.unreachable();
    expect(readFrames(second.frames).map(({ index }) => index)).toEqual([75, 76, 77, 78, 79, 80]);
    const sent = Buffer.concat(source.slice(74, 80).map(({ frame }) => frame));
    expect(Buffer.compare(second.frames, sent)).toBe(0);
  });

  it('rejects requests for missing or uncommitted entries', () => {
    const source = makeLog(100);
    const { provider, fetch, ask, answers } = manualJoiner(source);
    provider.committed = { index: 80 as never, term: 1 as never };
    provider.prune(10);
    ask(fetch(1, 81, 90), fetch(2, 10, 20), fetch(3, 101, 101));
    expect(answers().slice(1)).toEqual(
      [1, 2, 3].map((id) => ({ type: 'unavailable', nonce: 1, id, first: 11, last: 80 })),
    );
  });

  it('respects the size limits of the request, its own options and the transport', () => {
    const source = makeLog(1_000, { 1: 1 }, 964);
    for (const [maxBytes, batchBytes, entries] of [
      [5_500, 50_000, 5],
      [1, 50_000, 1],
      [50_000, 3_000, 3],
      [1_000_000, 1_000_000, 99],
    ] as const) {
      const { fetch, ask, answers } = manualJoiner(source, { batchBytes });
      ask(fetch(1, 1, 1_000, { maxBytes }));
      const run = answers()[1];
      expect(run?.type === 'run' && readFrames(run.frames)).toHaveLength(entries);
    }
  });

  it('reports an entry that is too large for any message', () => {
    const { fetch, ask, answers } = manualJoiner(makeLog(3, { 1: 1 }, 200_000));
    ask(fetch(1, 1, 3));
    expect(answers()[1]).toEqual({ type: 'unavailable', nonce: 1, id: 1, first: 1, last: 3 });
  });

  it('queues a limited number of requests per peer, and rejects more', () => {
    const { provider, fetch, ask, answers } = manualJoiner(makeLog(100));
    answers();
    provider.pause();
    ask(...Array.from({ length: 40 }, (_, i) => fetch(i + 1, i + 1, i + 1)));
    provider.resume();
    const types = answers().map(({ type }) => type);
    // Two requests are served at once, and sixteen are queued.
    expect(types.filter((type) => type === 'run')).toHaveLength(18);
    expect(types.filter((type) => type === 'unavailable')).toHaveLength(22);
  });

  it('stops reading at its memory limit while sends are blocked, and resumes afterwards', () => {
    const { harness, provider, fetch, ask, answers } = manualJoiner(makeLog(1_000, { 1: 1 }, 964), {
      batchBytes: 10_000,
    });
    harness.pass(100);
    provider.lane = 0;
    ask(...Array.from({ length: 10 }, (_, i) => fetch(i + 1, 1 + 10 * i, 10 + 10 * i)));
    harness.pass(1_000);
    expect(provider.reads).toBeLessThanOrEqual(3);
    provider.lane = null;
    provider.writable();
    expect(answers().filter(({ type }) => type === 'run')).toHaveLength(10);
  });

  it('drops requests from older or unannounced sessions', () => {
    const { provider, fetch, ask, answers } = manualJoiner(makeLog(100));
    answers();
    provider.lane = 0;
    ask(fetch(1, 1, 10), fetch(2, 11, 20), fetch(3, 21, 30));
    ask({ type: 'ask', nonce: 2 }, fetch(4, 31, 40), fetch(1, 1, 10, { nonce: 2 }));
    provider.lane = null;
    provider.writable();
    const runs = answers().filter(({ type }) => type === 'run');
    expect(runs.map(({ nonce }) => nonce)).toEqual([2]);
    // Two reads were in flight when the new sync session announced itself. The third read is for the new
    // session.
    expect(provider.reads).toBe(3);
  });

  it('drops all state of a disconnected peer', () => {
    const { harness, provider, fetch, ask } = manualJoiner(makeLog(100));
    provider.lane = 0;
    ask(fetch(1, 1, 10));
    harness.pass(10);
    provider.leave();
    provider.bonded = true;
    provider.lane = null;
    harness.delivered.splice(0);
    provider.writable();
    harness.pass(5_000);
    expect(harness.delivered.filter(({ message }) => message.type === 'run')).toEqual([]);
  });

  it('abstains on log compaction', () => {
    const { provider } = manualJoiner(makeLog(10));
    const own = logReplay().createProvider(provider.cx);
    expect(own.safeToPrunePrefix?.(provider.cx)).toBeNull();
    expect(own.receive({ type: 'available', nonce: 1, first: 1, last: 2 }, provider.id, provider.cx)).toBe(
      false,
    );
  });
});
