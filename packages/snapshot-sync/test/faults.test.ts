import { makeLog, TIMING } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { Bench } from './bench.ts';
import { checkpointAt } from './checkpoint-at.ts';
import type { Provider } from './provider.ts';

const SOURCE = makeLog(1_000);
const CHECKPOINT = checkpointAt(SOURCE[499], 15_000);

/** Three sync providers on links of 5 MB/s each, so that a fetch takes some time. */
function world(): { readonly bench: Bench; readonly a: Provider } {
  const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT] });
  const a = bench.add('a');
  for (const each of [a, bench.add('b'), bench.add('leader')]) each.bytesPerMs = 5_000;
  bench.joiner.start();
  return { bench, a };
}

function damaged(bytes: Uint8Array): Uint8Array {
  const copy = Uint8Array.from(bytes);
  copy[copy.length >> 1] = (copy[copy.length >> 1] ?? 0) ^ 1;
  return copy;
}

/** The faults to inject into a sync provider. Only a provider that sends false data keeps causing harm afterwards. */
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
  it.each([10, 50, 90])(
    'H24: at %i percent, the others finish soon, and little is fetched twice',
    (percent) => {
      const { bench, a } = world();
      bench.runTo(percent / 100);
      FAULTS[fault]?.(a);
      const since = bench.sim.now;
      bench.run();
      expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
      expect(bench.sim.now - since).toBeLessThan(2 * TIMING.electionMs);
      // The excess is the data that was in flight, plus the data from a lying provider.
      expect(bench.chunkBytes()).toBeLessThan(CHECKPOINT.bytes + 1_600_000);
    },
  );

  it('finishes when the only such peer returns', () => {
    const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT] });
    const a = bench.add('a');
    a.bytesPerMs = 5_000;
    bench.joiner.start();
    bench.runTo(0.5);
    FAULTS[fault]?.(a);
    bench.run(3_000);
    if (fault === 'wiped') return;
    a.lie = null;
    a.garbled = false;
    if (fault === 'paused') a.resume();
    if (fault === 'killed') a.restart();
    bench.run(20_000);
    expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
  });
});

describe('a joining node', () => {
  it.each([10, 50, 90])(
    'H24: that is killed at %i percent fetches again what was in flight, at most',
    (percent) => {
      const { bench } = world();
      bench.runTo(percent / 100);
      const stored = bench.joiner.storedBytes;
      const before = bench.chunkBytes();
      bench.joiner.crash();
      // Messages in flight to the old process are lost with its peer connections.
      for (const provider of bench.providers.values()) {
        provider.leave();
        provider.restart();
      }
      bench.pass(200);
      bench.joiner.start();
      bench.run();
      expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
      expect(bench.chunkBytes() - before).toBe(CHECKPOINT.bytes - stored);
      expect(bench.joiner.reports.at(-1)?.partsReused).toBeGreaterThan(0);
    },
  );

  it('H24: catches up although it is killed repeatedly', () => {
    const { bench } = world();
    for (let crashes = 0; crashes < 60 && bench.joiner.end === null; crashes++) {
      bench.run(60);
      if (bench.joiner.end !== null) break;
      bench.joiner.crash();
      for (const provider of bench.providers.values()) {
        provider.leave();
        provider.restart();
      }
      bench.joiner.start();
    }
    expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
  });

  it('H24: continues while the leader changes every second', () => {
    const checkpoint = checkpointAt(SOURCE[499], 60_000);
    const bench = new Bench({ source: SOURCE, checkpoints: [checkpoint] });
    for (const name of ['a', 'b', 'c']) bench.add(name).bytesPerMs = 500;
    bench.joiner.start();
    let changes = 0;
    const change = (): void => {
      changes += 1;
      bench.leader = ['a', 'b', 'c', 'gone'][changes % 4] as never;
      bench.joiner.wake();
      bench.sim.schedule(1_000, 'another leader', change);
    };
    change();
    bench.run();
    expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
    expect(changes).toBeGreaterThan(3);
    expect(bench.chunkBytes()).toBeLessThan(1.1 * checkpoint.bytes);
  });
});

describe('peer selection', () => {
  it('hedges to a second peer after two heartbeats if the first is slow', () => {
    const { bench, a } = world();
    bench.runTo(0.3);
    a.extraMs = 400;
    bench.run();
    expect(bench.joiner.end).toHaveProperty('done');
    expect(bench.sim.now).toBeLessThan(550);
    expect(bench.warnings).toEqual([]);
  });

  it('asks the leader last', () => {
    const { bench } = world();
    bench.run();
    const [a, b, leader] = [bench.chunkBytes('a'), bench.chunkBytes('b'), bench.chunkBytes('leader')];
    expect(a + b).toBeGreaterThan(3 * leader);
    expect(Math.min(a, b)).toBeGreaterThan((a + b) / 4);
  });

  it('asks the leader last, even if a newer checkpoint is announced before the offers arrive', () => {
    const [older, younger] = [checkpointAt(SOURCE[399], 10), CHECKPOINT];
    const bench = new Bench({ source: SOURCE, checkpoints: [older, younger] });
    bench.anchor = { at: older.at, root: older.root };
    bench.add('a').extraMs = 10;
    bench.add('leader');
    bench.joiner.start();
    bench.pass(11);
    bench.anchor = { at: younger.at, root: younger.root };
    bench.joiner.wake();
    bench.pass(36);
    expect([bench.fetches('a') > 0, bench.fetches('leader')]).toEqual([true, 0]);
  });

  it('soon asks a peer again that returns after a silence', () => {
    const bench = new Bench({
      source: SOURCE,
      checkpoints: [CHECKPOINT],
      options: { batchBytes: 64 * 1024 },
    });
    const a = bench.add('a');
    for (const each of [a, bench.add('leader')]) each.bytesPerMs = 300;
    bench.joiner.start();
    bench.runTo(0.1);
    a.pause();
    bench.pass(3 * TIMING.electionMs);
    a.leave();
    a.restart();
    const before = bench.fetches('a');
    bench.pass(TIMING.electionMs);
    expect(bench.joiner.end).toBeNull();
    expect(bench.fetches('a')).toBeGreaterThan(before);
  });

  it('asks only the leader if no other peer has the checkpoint', () => {
    const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT] });
    bench.add('a', { checkpoints: [], first: 501 });
    bench.add('leader');
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toHaveProperty('done');
    expect(bench.chunkBytes('a')).toBe(0);
  });

  it('increases the batch size while peers respond quickly', () => {
    const checkpoint = checkpointAt(SOURCE[499], 60_000);
    const bench = new Bench({ source: SOURCE, checkpoints: [checkpoint] });
    bench.add('quick').bytesPerMs = 50_000;
    bench.add('slow').bytesPerMs = 100;
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toHaveProperty('done');
    const asked = (name: string): number =>
      Math.max(
        ...bench.delivered.map(({ to, message }) =>
          to === name && message.type === 'fetch' ? message.maxBytes : 0,
        ),
      );
    expect(asked('quick')).toBe(1024 * 1024);
    expect(asked('slow')).toBe(128 * 1024);
  });

  it('skips a peer with a full lane without blaming it, and retries it later', () => {
    const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT] });
    for (const name of ['a', 'b']) bench.add(name).lane = 300_000;
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toHaveProperty('done');
    expect(bench.warnings).toEqual([]);
  });
});

describe('a session', () => {
  it('does not fail while the disk is slow, although each peer once lacked a chunk', () => {
    const bench = new Bench({
      source: SOURCE,
      checkpoints: [CHECKPOINT],
      options: { windowBytes: 64 * 1024, batchBytes: 4096 },
    });
    const a = bench.add('a');
    const b = bench.add('b');
    bench.joiner.start();
    bench.runTo(0.3);
    for (const each of [a, b]) {
      each.lie = (m) => {
        if (m.type !== 'parts') return m;
        each.lie = null;
        return { ...m, parts: m.parts.with(0, new Uint8Array(0)) };
      };
    }
    bench.runTo(0.4);
    expect([a.lie, b.lie]).toEqual([null, null]);
    // The received chunks are slow to become durable, so requests pause. The pause is much longer than the timeout for an unavailable
    // chunk.
    bench.joiner.putMs = 20 * TIMING.electionMs;
    bench.pass(15 * TIMING.electionMs);
    expect(bench.joiner.end).toBe(null);
    bench.joiner.putMs = 0;
    bench.run();
    expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
  });

  it('fails with a reason if no peer has the checkpoint', () => {
    const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT] });
    bench.add('a', { checkpoints: [] });
    bench.add('b', { checkpoints: [checkpointAt(SOURCE[99], 10)] });
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toMatchObject({ failed: { code: 'CANNOT_SYNC' } });
    const { failed } = bench.joiner.end as { failed: Error };
    expect(failed.message).toContain('no responding peer has the complete checkpoint at 500');
    expect(failed.message).toContain('a has none, b has 100');
  });

  it('fails with a reason if every peer keeps lacking the same chunk', () => {
    const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT] });
    const [chunk] = CHECKPOINT.chunks.keys();
    for (const name of ['a', 'b', 'leader']) bench.add(name).store.data.parts.delete(chunk as never);
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toMatchObject({
      failed: { code: 'CANNOT_SYNC', message: expect.stringContaining('the complete checkpoint') },
    });
    expect(bench.sim.now).toBeLessThan(10 * TIMING.electionMs);
  });

  it('fails with a reason if it needs a checkpoint and no leader has announced one', () => {
    const bench = new Bench({ source: SOURCE });
    bench.add('a');
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toMatchObject({
      failed: { code: 'CANNOT_SYNC', message: expect.stringContaining('no leader has announced one') },
    });
  });

  it('fails with a reason if no peer has the entries and no checkpoint helps', () => {
    const bench = new Bench({ source: SOURCE, held: SOURCE.slice(0, 100), mustInstall: false });
    bench.add('a', { first: 700 });
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toMatchObject({
      failed: { code: 'CANNOT_SYNC', message: expect.stringContaining('a has 700 to 1000') },
    });
  });

  it('needs no checkpoint if none was announced and the entries are available', () => {
    const bench = new Bench({ source: SOURCE, mustInstall: false });
    bench.add('a');
    bench.joiner.start();
    bench.run();
    expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
    expect(bench.joiner.reports.at(-1)?.phase).toBe('replaying');
  });

  it('falls back to a checkpoint if the entries turn out to be unavailable', () => {
    const bench = new Bench({ source: SOURCE, checkpoints: [CHECKPOINT], mustInstall: false });
    const announced = bench.anchor;
    bench.anchor = null;
    bench.add('a');
    bench.joiner.start();
    bench.pass(1_000);
    bench.anchor = announced;
    bench.run();
    expect(bench.joiner.end).toEqual({ done: { index: 1_000, term: 1 } });
    expect(bench.joiner.installs).toHaveLength(1);
  });

  it('reports its progress, its sources and the remaining work', () => {
    const { bench } = world();
    bench.run();
    const { reports } = bench.joiner;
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
