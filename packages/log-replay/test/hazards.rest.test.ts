import { SmaltiError } from '@smalti/core';
import { damageFrames, framer, makeLog, sealEntries } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import { Harness } from './harness.ts';

const MIB = 1024 * 1024;

describe('availability', () => {
  it('H12: peers that had up to 90 are asked again, and the gap ends at 100', () => {
    const harness = new Harness({ source: makeLog(100) });
    const a = harness.add('a', { last: 90 });
    harness.joiner.start();
    harness.runTo(90);
    harness.sim.schedule(3_000, 'the rest comes', () => {
      a.log.write({ entries: harness.source.slice(90) }, () => {
        a.committed = { ...a.log.last };
      });
    });
    harness.run(5_000);
    expect(harness.joiner.end).toEqual({ done: { index: 100, term: 1 } });
  });

  it('H12: peers are asked again when the ceiling rises beyond their reported range', () => {
    const harness = new Harness({
      source: makeLog(9_000),
      position: 90,
      ceiling: 90,
      options: { batchEntries: 10 },
    });
    const a = harness.add('a', { last: 90 });
    harness.joiner.start();
    harness.runTo(50);
    harness.joiner.position = 9_000;
    harness.joiner.raise(9_000);
    a.log.write({ entries: harness.source.slice(90) }, () => {
      a.committed = { ...a.log.last };
    });
    harness.run(30_000);
    expect(harness.joiner.end).toEqual({ done: { index: 9_000, term: 1 } });
  });

  it('waits while there are no peers, and continues when one connects', () => {
    const harness = new Harness({ source: makeLog(100) });
    harness.joiner.start();
    harness.run(20_000);
    expect(harness.joiner.end).toBeNull();
    harness.add('a');
    harness.run(1_000);
    expect(harness.joiner.end).not.toBeNull();
  });
});

describe('responses', () => {
  it('H13: an empty run is discarded and its request reassigned', () => {
    const harness = new Harness({ source: makeLog(5_000), options: { batchEntries: 100 } });
    const a = harness.add('a');
    harness.add('b');
    a.lie = (m) => (m.type === 'run' ? { ...m, frames: new Uint8Array(0) } : m);
    harness.joiner.start();
    harness.run(5_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 5_000 } });
    expect(harness.joiner.sources()).toEqual({ b: 5_000 });
    // After three faults the peer gets no new requests, so the count includes only those three and the
    // requests that were already in flight.
    expect(harness.fetches('a')).toBeLessThanOrEqual(6);
  });

  it('H13: a run with the wrong start, or longer than requested, is rejected', () => {
    for (const shift of ['elsewhere', 'said elsewhere', 'inside', 'longer']) {
      const harness = new Harness({ source: makeLog(1_000), options: { batchEntries: 100 } });
      const a = harness.add('a');
      harness.add('b');
      a.lie = (m) => {
        if (m.type !== 'run') return m;
        if (shift === 'said elsewhere') return { ...m, first: m.first + 1 };
        const from = shift === 'longer' ? m.first - 1 : m.first;
        const to = shift === 'longer' ? m.first + 100 : m.first + 50;
        const first = shift === 'inside' ? m.first + 1 : m.first;
        return {
          ...m,
          first,
          frames: Buffer.concat(harness.source.slice(from, to).map(({ frame }) => frame)),
        };
      };
      harness.joiner.start();
      harness.run(5_000);
      expect(harness.joiner.end).toMatchObject({ done: { index: 1_000 } });
      // At the end of the log, even a reply that is meant to be too long has only the requested number of
      // entries.
      expect(harness.joiner.sources().a ?? 0).toBeLessThanOrEqual(shift === 'longer' ? 100 : 0);
    }
  });

  it('H13: a peer that answers the request to another peer is blamed', () => {
    const harness = new Harness({ source: makeLog(2_000), options: { batchEntries: 100 } });
    const a = harness.add('a');
    const b = harness.add('b');
    b.lie = (m) => {
      const other = harness.delivered.findLast(({ to, message }) => to === 'a' && message.type === 'fetch');
      return m.type === 'run' && other?.message.type === 'fetch' ? { ...m, id: other.message.id } : m;
    };
    harness.joiner.start();
    harness.pass(11);
    a.extraMs = 30;
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 2_000 } });
    expect(harness.joiner.sources()).toEqual({ a: 2_000 });
    // The other peer is not blamed, and continues.
    expect(harness.sim.now).toBeLessThan(500);
  });

  it('H13: a peer that has just compacted its log reports it, and other peers are asked', () => {
    const harness = new Harness({ source: makeLog(4_000), options: { batchEntries: 100 } });
    const a = harness.add('a');
    harness.add('b');
    harness.joiner.start();
    harness.runTo(500);
    a.prune(3_900);
    harness.run(5_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 4_000 } });
  });

  it('H14: a refetched run that overlaps entries received meanwhile is trimmed', () => {
    const harness = new Harness({
      source: makeLog(2_050),
      options: { batchEntries: 50, requestsPerPeer: 2 },
    });
    const a = harness.add('a');
    harness.add('b');
    let late = 0;
    // One peer's first replies arrive after the entries were requested from another peer, in different
    // ranges.
    a.extraMs = 700;
    harness.joiner.start();
    harness.sim.schedule(600, 'faster', () => {
      a.extraMs = 0;
      late++;
    });
    harness.run(10_000);
    expect(late).toBeLessThanOrEqual(1);
    expect(harness.joiner.end).toMatchObject({ done: { index: 2_050 } });
    expect(harness.joiner.refusals).toEqual([]);
  });

  it('H14: a gap of 50 entries is requested as 50 entries, whatever the batch size', () => {
    const harness = new Harness({ source: makeLog(6_000), options: { batchEntries: 2_000 } });
    const a = harness.add('a');
    harness.add('b');
    const c = harness.add('c');
    // One reply (a run of log entries) lacks its last 50 entries.
    let shortened = false;
    a.lie = (m) => {
      if (m.type !== 'run' || shortened) return m;
      shortened = true;
      const short = harness.source.slice(m.first - 1, m.first + 1_949);
      return { ...m, frames: Buffer.concat(short.map(({ frame }) => frame)) };
    };
    harness.joiner.start();
    harness.run(5_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 6_000 } });
    const spans = harness.delivered.flatMap(({ message }) => (message.type === 'fetch' ? [message] : []));
    expect(spans.some(({ first, last }) => last - first + 1 === 50)).toBe(true);
    expect(c.reads).toBeGreaterThan(0);
    const total = spans.reduce((sum, { first, last }) => sum + last - first + 1, 0);
    expect(total).toBe(6_050);
  });

  it('H17: a response to an older session is never accepted', () => {
    // When the second session begins, the first session's replies, requests or batches of entries are still
    // in flight.
    for (const at of [7, 12, 17]) {
      const harness = new Harness({ source: makeLog(3_000), options: { batchEntries: 100 } });
      harness.add('a');
      harness.joiner.start();
      harness.pass(at);
      harness.joiner.stop();
      harness.joiner.start();
      const old = harness.delivered.find(({ message }) => message.type === 'ask')?.message.nonce ?? 0;
      const before = harness.joiner.verifiedBytes;
      harness.run(5_000);
      expect(harness.joiner.end).toMatchObject({ done: { index: 3_000 } });
      const late = harness.delivered.filter(({ to, message }) => to === 'joiner' && message.nonce === old);
      expect(late.length).toBeGreaterThan(0);
      expect(before).toBe(0);
      const size = harness.source.reduce((sum, { frame }) => sum + frame.length, 0);
      expect(harness.joiner.verifiedBytes).toBe(size);
    }
  });

  it('H17: a run with the nonce of another session is ignored without blame', () => {
    const harness = new Harness({ source: makeLog(300), options: { batchEntries: 100 } });
    const a = harness.add('a');
    harness.joiner.start();
    let stale = 0;
    a.lie = (m) =>
      m.type === 'run' && stale++ < 2 ? { ...m, nonce: m.nonce + 1, frames: damageFrames(m.frames) } : m;
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 300 } });
    expect(harness.joiner.refusals).toEqual([]);
  });
});

describe('memory', () => {
  it('H20: no more is fetched than the window holds, while the disk is slow', () => {
    const harness = new Harness({
      source: makeLog(4_000, { 1: 1 }, 1_000),
      options: { windowBytes: MIB, batchBytes: 100_000 },
    });
    for (const name of ['a', 'b', 'leader']) harness.add(name);
    harness.joiner.stalled = true;
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.verifiedBytes).toBeGreaterThan(MIB / 3);
    expect(harness.joiner.verifiedBytes).toBeLessThanOrEqual(MIB);
    harness.joiner.release();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 4_000 } });
  });

  it('H20: pending appends stay within the limit of the runtime, with a slow disk and short runs', () => {
    const harness = new Harness({
      source: makeLog(6_000, { 1: 1 }),
      options: { batchEntries: 2, requestsPerPeer: 64 },
    });
    for (const name of ['a', 'b', 'leader']) harness.add(name);
    harness.joiner.stalled = true;
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.refusals).toEqual([]);
    harness.joiner.release();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 6_000 } });
  });

  it('H20: pending bytes stay within the limit of the runtime, however large the window', () => {
    const harness = new Harness({
      source: makeLog(90, { 1: 1 }, 1_000_000),
      options: { windowBytes: 256 * MIB, batchBytes: 2 * MIB },
    });
    for (const name of ['a', 'b', 'leader']) harness.add(name);
    harness.joiner.stalled = true;
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.refusals).toEqual([]);
    harness.joiner.release();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 90 } });
  });

  it('H20: the window is respected while the first run is missing, and later runs do not wait forever', () => {
    const harness = new Harness({
      source: makeLog(4_000, { 1: 1 }, 1_000),
      options: { windowBytes: MIB, batchBytes: 100_000 },
    });
    const a = harness.add('a');
    harness.add('b', { first: 300 });
    a.extraMs = 1_000;
    harness.joiner.start();
    harness.run(1_900);
    expect(harness.joiner.appended).toHaveLength(0);
    expect(harness.joiner.verifiedBytes).toBeLessThanOrEqual(MIB);
    harness.run(20_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 4_000 } });
  });

  it('H20: the read-ahead of a provider stays within its limit, however slow the peer', () => {
    const harness = new Harness({
      source: makeLog(4_000, { 1: 1 }, 1_000),
      options: { batchBytes: 100_000, servedBytes: 200_000 },
    });
    const a = harness.add('a');
    a.lane = 150_000;
    harness.joiner.start();
    harness.run(60_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 4_000 } });
  });
});

describe('leaders', () => {
  it('H24: what was fetched survives changes of leader', () => {
    const harness = new Harness({ source: makeLog(20_000), options: { batchEntries: 100 } });
    for (const name of ['a', 'b', 'c']) harness.add(name);
    harness.joiner.start();
    for (const [i, leader] of ['a', 'b', 'c', 'gone', 'a'].entries()) {
      harness.runTo(3_000 * (i + 1));
      harness.leader = leader as typeof harness.leader;
      harness.joiner.wake();
    }
    harness.run(20_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 20_000 } });
    const asked = harness.delivered.flatMap(({ message }) =>
      message.type === 'fetch' ? [message.last - message.first + 1] : [],
    );
    expect(asked.reduce((sum, count) => sum + count, 0)).toBe(20_000);
  });

  it('H24: a slow peer causes no head-of-line blocking', () => {
    const harness = new Harness({ source: makeLog(5_000), options: { batchEntries: 100 } });
    harness.add('a').extraMs = 450;
    harness.add('b');
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 5_000 } });
    // The request was also sent to another peer after two heartbeats, long before the slow peer has answered.
    expect(harness.sim.now).toBeLessThan(400);
  });

  it('H44: genuine entries of a deposed leader are rejected, and their sender is not asked again', () => {
    const source = makeLog(1_000, { 1: 1, 501: 3 });
    const harness = new Harness({ source, options: { batchEntries: 50 } });
    harness.add('stale', { entries: [...source.slice(0, 500), ...sealEntries(501, 1_000, 2)] });
    harness.add('b');
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 1_000, term: 3 } });
    expect(harness.joiner.refusals.length).toBeGreaterThan(0);
    expect(harness.joiner.appended).toHaveLength(1_000);
  });

  it('H44: the prevTerm of a run is checked when the preceding entry arrives', () => {
    const harness = new Harness({ source: makeLog(1_000, { 1: 1, 101: 2 }), options: { batchEntries: 100 } });
    const a = harness.add('a');
    harness.add('b').extraMs = 20;
    a.lie = (m) => (m.type === 'run' && m.first > 1 ? { ...m, prevTerm: 7 } : m);
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 1_000, term: 2 } });
    expect(harness.joiner.sources().a ?? 0).toBeLessThanOrEqual(100);
  });

  it('replaces the stale entries of a deposed leader on the first append', () => {
    const source = makeLog(20, { 1: 1, 11: 2 });
    const harness = new Harness({ source, held: source.slice(0, 10), phantoms: sealEntries(11, 15, 1) });
    harness.add('a');
    harness.joiner.start();
    harness.run(1_000);
    expect(harness.joiner.end).toEqual({ done: { index: 20, term: 2 } });
    expect(harness.joiner.log.termAt(harness.source[10]?.index ?? (0 as never))).toBe(2);
  });

  it('rejects corrupt frames from any peer', () => {
    const harness = new Harness({ source: makeLog(1_000), options: { batchEntries: 100 } });
    harness.add('a').lie = (m) => (m.type === 'run' ? { ...m, frames: damageFrames(m.frames) } : m);
    harness.add('b').garbled = true;
    harness.add('leader');
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ done: { index: 1_000 } });
    expect(harness.joiner.sources()).toEqual({ leader: 1_000 });
    expect(() => framer.open(damageFrames(harness.source[0]?.frame ?? new Uint8Array(0)))).toThrow();
  });

  it('fails with the range of each peer if all have compacted the entries', () => {
    const harness = new Harness({ source: makeLog(100) });
    harness.add('a', { first: 40 });
    harness.add('b', { first: 60 });
    harness.joiner.start();
    harness.run(10_000);
    expect(harness.joiner.end).toMatchObject({ failed: { code: 'CANNOT_SYNC' } });
    const { failed } = harness.joiner.end as { failed: SmaltiError };
    expect(failed).toBeInstanceOf(SmaltiError);
    expect(failed.message).toContain('a has 40 to 100, b has 60 to 100');
  });
});
