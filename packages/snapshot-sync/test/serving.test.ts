import type { ChunkName } from '@smalti/core';
import { identityOf, makeLog } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import type { SnapshotSyncMessage, SnapshotSyncOptions } from '../src/index.ts';
import { checkpointAt } from './checkpoint-at.ts';
import { Harness } from './harness.ts';

const SOURCE = makeLog(600);
const OLD = checkpointAt(SOURCE[299], 500);
const NEW = checkpointAt(SOURCE[499], 500, (i) => i < 100);
const NAMES = [...NEW.chunks.keys()];

/** Returns a sync provider. The test itself plays the joining node. */
function manualJoiner(options: SnapshotSyncOptions = {}, maxMessageBytes = 100_000) {
  const harness = new Harness({ source: SOURCE, checkpoints: [OLD, NEW], options, maxMessageBytes });
  const provider = harness.add('a');
  const fetch = (id: number, names: readonly ChunkName[], maxBytes = 50_000): SnapshotSyncMessage => {
    return { type: 'fetch', nonce: 1, id, names, maxBytes };
  };
  const ask = (...all: SnapshotSyncMessage[]) => {
    for (const message of all) provider.take(message, harness.joiner.id);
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

function lengths(message: SnapshotSyncMessage | undefined): readonly number[] {
  return message?.type === 'parts' ? message.parts.map(({ length }) => length) : [];
}

describe('a provider', () => {
  it('waits out one pause of its node’s pacer before a response, even if other work renews the pause', () => {
    const { harness, provider, fetch, ask, answers } = manualJoiner();
    provider.pacedUntil = harness.sim.now + 1_500;
    ask(fetch(1, NAMES.slice(0, 2)));
    expect(answers().map(({ type }) => type)).toEqual(['offer']);
    provider.pacedUntil += 10_000;
    expect(answers().map(({ type }) => type)).toEqual(['parts']);
  });

  it('drops a request that has waited for half of the fetch timeout, and serves the newer one', () => {
    const { harness, provider, fetch, ask, answers } = manualJoiner({ fetchTimeoutMs: 2_000 });
    provider.pacedUntil = harness.sim.now + 1_500;
    ask(fetch(1, NAMES.slice(0, 2)));
    answers();
    ask(fetch(2, NAMES.slice(0, 2)));
    expect(answers()).toMatchObject([{ type: 'parts', id: 2 }]);
  });

  it('offers its complete checkpoints, newest first', () => {
    const { answers } = manualJoiner();
    expect(answers()).toEqual([
      {
        type: 'offer',
        nonce: 1,
        checkpoints: [NEW, OLD].map(({ at, root, manifest }) => ({ at, root, bytes: manifest.bytes })),
      },
    ]);
  });

  it('sends chunks in request order, with an empty value for each missing one', () => {
    const { fetch, ask, answers } = manualJoiner();
    const missing = '0'.repeat(64) as ChunkName;
    ask(fetch(1, [NAMES[2] as ChunkName, missing, NAMES[0] as ChunkName]));
    const [, answer] = answers();
    expect(lengths(answer)).toEqual([
      NEW.chunks.get(NAMES[2] as ChunkName)?.length,
      0,
      NEW.chunks.get(NAMES[0] as ChunkName)?.length,
    ]);
  });

  it('respects the size limits of the request, its own options and the transport, but always sends one chunk', () => {
    for (const [maxBytes, batchBytes, maxMessageBytes] of [
      [9_000, 128_000, 100_000],
      [50_000, 9_000, 100_000],
      [50_000, 128_000, 9_000],
      [1, 128_000, 100_000],
    ] as const) {
      const { fetch, ask, answers } = manualJoiner({ batchBytes }, maxMessageBytes);
      ask(fetch(1, NAMES.slice(0, 20), maxBytes));
      const sent = lengths(answers()[1]);
      const sum = sent.reduce((all, length) => all + length, 0);
      expect(sum).toBeLessThanOrEqual(maxBytes === 1 ? 4_096 : 9_000);
      expect(sent.length).toBeGreaterThanOrEqual(1);
      expect(sent.length).toBe(maxBytes === 1 ? 1 : sent.length);
      expect(sum).toBeGreaterThan(maxBytes === 1 ? 0 : 4_000);
    }
  });

  it('fills the requested byte limit exactly', () => {
    const { fetch, ask, answers } = manualJoiner({ batchBytes: 128_000 });
    const names = NAMES.slice(0, 3);
    const all = names.map((name) => NEW.chunks.get(name)?.length ?? 0);
    const sum = all.reduce((total, length) => total + length, 0);
    ask(fetch(1, names, sum), fetch(2, names, sum - 1));
    expect(answers().slice(1).map(lengths)).toEqual([all, all.slice(0, 2)]);
  });

  it('H20: reads hardly more than it sends, however much is requested at once', () => {
    const { provider, fetch, ask, answers } = manualJoiner();
    ask(
      fetch(
        1,
        Array.from({ length: 2_000 }, (_, i) => NAMES[i % NAMES.length] as ChunkName),
      ),
    );
    expect(lengths(answers()[1]).length).toBeGreaterThan(1);
    // 120 chunks are in flight before the first one arrives.
    expect(provider.chunksRead).toBeLessThan(300);
  });

  it('reports a chunk as missing if it is too large for any message', () => {
    const { fetch, ask, answers } = manualJoiner({}, 1_000);
    const long = NAMES.find((name) => (NEW.chunks.get(name)?.length ?? 0) > 2_000) as ChunkName;
    ask(fetch(1, [long]));
    expect(lengths(answers()[1])).toEqual([0]);
  });

  it('H20: limits queued requests per peer and buffered bytes while sends are blocked', () => {
    const { harness, provider, fetch, ask, answers } = manualJoiner({
      servedBytes: 65_536,
      batchBytes: 10_000,
    });
    answers();
    provider.lane = 0;
    ask(...Array.from({ length: 40 }, (_, i) => fetch(i + 1, NAMES.slice(i % 10, (i % 10) + 5))));
    harness.pass(1_000);
    provider.lane = null;
    provider.writable();
    // Two responses had already been read, and sixteen requests were queued.
    expect(answers().filter(({ type }) => type === 'parts')).toHaveLength(18);
  });

  it('H17: drops requests from older or unannounced sessions', () => {
    const { provider, fetch, ask, answers } = manualJoiner();
    answers();
    provider.lane = 0;
    ask(fetch(1, NAMES.slice(0, 2)), fetch(2, NAMES.slice(0, 2)), fetch(3, NAMES.slice(0, 2)));
    ask({ type: 'ask', nonce: 2 }, { ...fetch(4, NAMES.slice(0, 2)), nonce: 2 } as SnapshotSyncMessage);
    ask(fetch(5, NAMES.slice(0, 2)));
    provider.lane = null;
    provider.writable();
    const all = answers();
    expect(all.map((message) => (message.type === 'parts' ? message.id : message.type))).toEqual([
      'offer',
      4,
    ]);
  });

  it('drops all state of a disconnected peer', () => {
    const { harness, provider, fetch, ask } = manualJoiner();
    harness.pass(100);
    provider.lane = 0;
    ask(fetch(1, NAMES.slice(0, 2)));
    harness.pass(10);
    provider.leave();
    provider.bonded = true;
    provider.lane = null;
    harness.delivered.splice(0);
    provider.writable();
    harness.pass(5_000);
    expect(harness.delivered.filter(({ message }) => message.type === 'parts')).toEqual([]);
  });

  it('H28: serves peers in turn if they request more than the rate limit allows', () => {
    const { harness, provider, fetch } = manualJoiner({ servedBytesPerSecond: 200_000, batchBytes: 200_000 });
    harness.pass(100);
    const peers = Array.from({ length: 8 }, (_, i) => identityOf(`joiner-${i}`));
    let answers = 0;
    const cx: typeof provider.cx = {
      ...provider.cx,
      bonds: peers,
      sendTo: (_, { type }) => {
        if (type === 'parts') answers += 1;
        return true;
      },
      wakeAfter: (ms) => void harness.sim.schedule(ms, 'wake', () => provider.provider.poll?.(cx)),
    };
    const names = Array.from({ length: 300 }, (_, i) => NAMES[i % NAMES.length] as ChunkName);
    for (const { id } of peers) {
      provider.provider.receive({ type: 'ask', nonce: 1 }, id, cx);
      provider.provider.receive(fetch(1, names, 200_000), id, cx);
    }
    provider.provider.poll?.(cx);
    harness.pass(900);
    expect(answers).toBe(2);
    harness.pass(10_000);
    expect(answers).toBe(8);
  });

  it('passes on messages that are meant for sessions', () => {
    const { provider } = manualJoiner();
    const offer: SnapshotSyncMessage = { type: 'offer', nonce: 1, checkpoints: [] };
    expect(provider.provider.receive(offer, provider.id, provider.cx)).toBe(false);
    const range: SnapshotSyncMessage = {
      type: 'entries',
      message: { type: 'available', nonce: 1, first: 1, last: 2 },
    };
    expect(provider.provider.receive(range, provider.id, provider.cx)).toBe(false);
  });
});
