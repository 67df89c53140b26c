import { THOROUGH } from '@smalti/config/thorough';
import { makeLog, TIMING } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { checkpointAt } from './checkpoint-at.ts';
import { Harness } from './harness.ts';
import type { Provider } from './provider.ts';

const SOURCE = makeLog(1_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 15_000);

/** Three sync providers on links of 5 MB/s each, so that a fetch takes some time. */
function threeProviders(): { readonly harness: Harness; readonly a: Provider } {
  const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
  const a = harness.add('a');
  for (const each of [a, harness.add('b'), harness.add('leader')]) each.bytesPerMs = 5_000;
  harness.joiner.start();
  return { harness, a };
}

function damaged(bytes: Uint8Array): Uint8Array {
  const copy = Uint8Array.from(bytes);
  copy[copy.length >> 1] = (copy[copy.length >> 1] ?? 0) ^ 1;
  return copy;
}

/**
 * The faults to inject into a sync provider. Only a provider that sends false data keeps causing harm
 * afterwards.
 */
const FAULTS: Readonly<Record<string, (provider: Provider) => void>> = {
  killed: (provider) => provider.leave(),
  restarted: (provider) => {
    provider.leave();
    provider.restart();
  },
  paused: (provider) => provider.pause(),
  wiped: (provider) => provider.wipe(),
  lying: (provider) => {
    provider.lie = (m) => (m.type === 'parts' ? { ...m, parts: m.parts.map(damaged) } : m);
  },
  garbling: (provider) => {
    provider.garbled = true;
  },
};

describe.each(Object.keys(FAULTS))('with a provider that is %s', (fault) => {
  it.each(THOROUGH ? [10, 50, 90] : [50])(
    'H24: at %i percent, the others finish soon, and little is fetched twice',
    (percent) => {
      const { harness, a } = threeProviders();
      harness.runTo(percent / 100);
      FAULTS[fault]?.(a);
      const since = harness.sim.now;
      harness.run();
      expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
      expect(harness.sim.now - since).toBeLessThan(2 * TIMING.electionMs);
      // The excess is the data that was in flight, plus the data from a lying provider.
      expect(harness.chunkBytes()).toBeLessThan(CHECKPOINT.bytes + 1_600_000);
    },
  );

  it('finishes when the only such peer returns', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
    const a = harness.add('a');
    a.bytesPerMs = 5_000;
    harness.joiner.start();
    harness.runTo(0.5);
    FAULTS[fault]?.(a);
    harness.run(3_000);
    if (fault === 'wiped') return;
    a.lie = null;
    a.garbled = false;
    if (fault === 'paused') a.resume();
    if (fault === 'killed') a.restart();
    harness.run(20_000);
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
  });
});

describe('a joining node', () => {
  it.each([10, 50, 90])(
    'H24: that is killed at %i percent fetches again what was in flight, at most',
    (percent) => {
      const { harness } = threeProviders();
      harness.runTo(percent / 100);
      const stored = harness.joiner.storedBytes;
      const before = harness.chunkBytes();
      harness.joiner.crash();
      // Messages in flight to the old process are lost with its peer connections.
      for (const provider of harness.providers.values()) {
        provider.leave();
        provider.restart();
      }
      harness.pass(200);
      harness.joiner.start();
      harness.run();
      expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
      expect(harness.chunkBytes() - before).toBe(CHECKPOINT.bytes - stored);
      expect(harness.joiner.reports.at(-1)?.partsReused).toBeGreaterThan(0);
    },
  );

  it('H24: catches up although it is killed repeatedly', () => {
    const { harness } = threeProviders();
    for (let crashes = 0; crashes < 60 && harness.joiner.end === null; crashes++) {
      harness.run(60);
      if (harness.joiner.end !== null) break;
      harness.joiner.crash();
      for (const provider of harness.providers.values()) {
        provider.leave();
        provider.restart();
      }
      harness.joiner.start();
    }
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
  });

  it('H24: continues while the leader changes every second', () => {
    const checkpoint = checkpointAt(SOURCE[499], 60_000);
    const harness = new Harness({ source: SOURCE, checkpoints: [checkpoint] });
    for (const name of ['a', 'b', 'c']) harness.add(name).bytesPerMs = 500;
    harness.joiner.start();
    let changes = 0;
    const change = (): void => {
      changes += 1;
      harness.leader = ['a', 'b', 'c', 'gone'][changes % 4] as never;
      harness.joiner.wake();
      harness.sim.schedule(1_000, 'another leader', change);
    };
    change();
    harness.run();
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
    expect(changes).toBeGreaterThan(3);
    expect(harness.chunkBytes()).toBeLessThan(1.1 * checkpoint.bytes);
  });
});

describe('peer selection', () => {
  it('hedges to a second peer after two heartbeats if the first is slow', () => {
    const { harness, a } = threeProviders();
    harness.runTo(0.3);
    a.extraMs = 400;
    harness.run();
    expect(harness.joiner.end).toHaveProperty('done');
    expect(harness.sim.now).toBeLessThan(550);
    expect(harness.warnings).toEqual([]);
  });

  it('asks the leader last', () => {
    const { harness } = threeProviders();
    harness.run();
    const [a, b, leader] = [harness.chunkBytes('a'), harness.chunkBytes('b'), harness.chunkBytes('leader')];
    expect(a + b).toBeGreaterThan(3 * leader);
    expect(Math.min(a, b)).toBeGreaterThan((a + b) / 4);
  });

  it('asks the leader last, even if a newer checkpoint is announced before the offers arrive', () => {
    const [older, younger] = [checkpointAt(SOURCE[399], 10), CHECKPOINT];
    const harness = new Harness({ source: SOURCE, checkpoints: [older, younger] });
    harness.anchor = { at: older.at, root: older.root };
    harness.add('a').extraMs = 10;
    harness.add('leader');
    harness.joiner.start();
    harness.pass(11);
    harness.anchor = { at: younger.at, root: younger.root };
    harness.joiner.wake();
    harness.pass(36);
    expect([harness.fetches('a') > 0, harness.fetches('leader')]).toEqual([true, 0]);
  });

  it('soon asks a peer again that returns after a silence', () => {
    const harness = new Harness({
      source: SOURCE,
      checkpoints: [CHECKPOINT],
      options: { batchBytes: 64 * 1024 },
    });
    const a = harness.add('a');
    for (const each of [a, harness.add('leader')]) each.bytesPerMs = 300;
    harness.joiner.start();
    harness.runTo(0.1);
    a.pause();
    harness.pass(3 * TIMING.electionMs);
    a.leave();
    a.restart();
    const before = harness.fetches('a');
    harness.pass(TIMING.electionMs);
    expect(harness.joiner.end).toBeNull();
    expect(harness.fetches('a')).toBeGreaterThan(before);
  });

  it('asks only the leader if no other peer has the checkpoint', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
    harness.add('a', { checkpoints: [], first: 501 });
    harness.add('leader');
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toHaveProperty('done');
    expect(harness.chunkBytes('a')).toBe(0);
  });

  it('increases the batch size while peers respond quickly', () => {
    const checkpoint = checkpointAt(SOURCE[499], 80_000);
    const harness = new Harness({ source: SOURCE, checkpoints: [checkpoint] });
    harness.add('quick').bytesPerMs = 50_000;
    harness.add('slow').bytesPerMs = 100;
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toHaveProperty('done');
    const asked = (name: string): number =>
      Math.max(
        ...harness.delivered.map(({ to, message }) =>
          to === name && message.type === 'fetch' ? message.maxBytes : 0,
        ),
      );
    expect(asked('quick')).toBe(1024 * 1024);
    expect(asked('slow')).toBe(128 * 1024);
  });

  it('skips a peer with a full lane without blaming it, and retries it later', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
    for (const name of ['a', 'b']) harness.add(name).lane = 300_000;
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toHaveProperty('done');
    expect(harness.warnings).toEqual([]);
  });
});

describe('a session', () => {
  it('does not fail while the disk is slow, although each peer once lacked a chunk', () => {
    const harness = new Harness({
      source: SOURCE,
      checkpoints: [CHECKPOINT],
      options: { windowBytes: 64 * 1024, batchBytes: 4096 },
    });
    const a = harness.add('a');
    const b = harness.add('b');
    harness.joiner.start();
    harness.runTo(0.3);
    for (const each of [a, b]) {
      each.lie = (m) => {
        if (m.type !== 'parts') return m;
        each.lie = null;
        return { ...m, parts: m.parts.with(0, new Uint8Array(0)) };
      };
    }
    harness.runTo(0.4);
    expect([a.lie, b.lie]).toEqual([null, null]);
    // The received chunks are slow to become durable, so requests pause. The pause is much longer than the
    // timeout for an unavailable chunk.
    harness.joiner.putMs = 20 * TIMING.electionMs;
    harness.pass(15 * TIMING.electionMs);
    expect(harness.joiner.end).toBe(null);
    harness.joiner.putMs = 0;
    harness.run();
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
  });

  it('fails with a reason if no peer has the checkpoint', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
    harness.add('a', { checkpoints: [] });
    harness.add('b', { checkpoints: [checkpointAt(SOURCE[99], 10)] });
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toMatchObject({ failed: { code: 'CANNOT_SYNC' } });
    const { failed } = harness.joiner.end as { failed: Error };
    expect(failed.message).toContain('no responding peer has the complete checkpoint at 500');
    expect(failed.message).toContain('a has none, b has 100');
  });

  it('fails with a reason if every peer keeps lacking the same chunk', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT] });
    const [chunk] = CHECKPOINT.chunks.keys();
    for (const name of ['a', 'b', 'leader']) harness.add(name).store.data.parts.delete(chunk as never);
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toMatchObject({
      failed: { code: 'CANNOT_SYNC', message: expect.stringContaining('the complete checkpoint') },
    });
    expect(harness.sim.now).toBeLessThan(10 * TIMING.electionMs);
  });

  it('fails with a reason if it needs a checkpoint and no leader has announced one', () => {
    const harness = new Harness({ source: SOURCE });
    harness.add('a');
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toMatchObject({
      failed: { code: 'CANNOT_SYNC', message: expect.stringContaining('no leader has announced one') },
    });
  });

  it('fails with a reason if no peer has the entries and no checkpoint helps', () => {
    const harness = new Harness({ source: SOURCE, held: SOURCE.slice(0, 100), mustInstall: false });
    harness.add('a', { first: 700 });
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toMatchObject({
      failed: { code: 'CANNOT_SYNC', message: expect.stringContaining('a has 700 to 1000') },
    });
  });

  it('needs no checkpoint if none was announced and the entries are available', () => {
    const harness = new Harness({ source: SOURCE, mustInstall: false });
    harness.add('a');
    harness.joiner.start();
    harness.run();
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
    expect(harness.joiner.reports.at(-1)?.phase).toBe('replaying');
  });

  it('falls back to a checkpoint if the entries turn out to be unavailable', () => {
    const harness = new Harness({ source: SOURCE, checkpoints: [CHECKPOINT], mustInstall: false });
    const announced = harness.anchor;
    harness.anchor = null;
    harness.add('a');
    harness.joiner.start();
    harness.pass(1_000);
    harness.anchor = announced;
    harness.run();
    expect(harness.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
    expect(harness.joiner.installs).toHaveLength(1);
  });

  it('reports its progress, its sources and the remaining work', () => {
    const { harness } = threeProviders();
    harness.run();
    const { reports } = harness.joiner;
    expect(reports[0]).toMatchObject({ phase: 'asking', bytesDone: 0, bytesTotal: null, remainingMs: null });
    const phases = new Set(reports.map(({ phase }) => phase));
    expect([...phases]).toEqual(['asking', 'fetching', 'installing', 'replaying']);
    const { bytesDone, bytesTotal } = reports.findLast(({ phase }) => phase === 'installing') ?? {};
    expect(bytesDone).toBe(bytesTotal);
    expect(reports.some(({ remainingMs, peers }) => (remainingMs ?? 0) > 0 && peers.length > 1)).toBe(true);
    for (const [i, report] of reports.entries()) {
      expect(report.bytesDone).toBeGreaterThanOrEqual(reports[i - 1]?.bytesDone ?? 0);
    }
  });
});
