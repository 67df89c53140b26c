import { SmaltiError } from '@smalti/core';
import { damageFrames, type HarnessProvider, makeLog, TIMING } from '@smalti/sync-harness';
import { describe, expect, it } from 'vitest';
import type { LogReplayMessage } from '../src/messages.ts';
import { Harness } from './harness.ts';

const LENGTH = 10_000;

function setUp() {
  return new Harness({ source: makeLog(LENGTH, { 1: 1, 2500: 2, 7500: 4 }), options: { batchEntries: 100 } });
}

/**
 * The faults that can be injected into a sync provider. Only a provider that sends false data keeps causing
 * harm.
 */
const FAULTS: Readonly<Record<string, (provider: HarnessProvider<LogReplayMessage>) => void>> = {
  killed: (provider) => provider.leave(),
  restarted: (provider) => {
    provider.leave();
    provider.restart();
  },
  paused: (provider) => provider.pause(),
  wiped: (provider) => provider.wipe(),
  pruned: (provider) => provider.prune(9_900),
  lying: (provider) => {
    provider.lie = (m) => (m.type === 'run' ? { ...m, frames: damageFrames(m.frames) } : m);
  },
  garbling: (provider) => {
    provider.garbled = true;
  },
};

describe.each(Object.keys(FAULTS))('with a provider that is %s', (fault) => {
  it.each([10, 50, 90])('at %i percent, the others finish soon', (percent) => {
    const world = setUp();
    const a = world.add('a');
    world.add('b');
    world.add('leader');
    world.joiner.start();
    world.runTo((LENGTH * percent) / 100);
    FAULTS[fault]?.(a);
    const since = world.sim.now;
    world.run();
    expect(world.joiner.end).toEqual({ done: { index: LENGTH, term: 4 } });
    expect(world.joiner.appended).toHaveLength(LENGTH);
    // The ranges assigned to a peer that leaves are reassigned immediately, without waiting for a hedged
    // request.
    const left = fault === 'killed' || fault === 'restarted';
    const soon = left && percent === 90 ? 2 * TIMING.heartbeatMs : TIMING.electionMs;
    expect(world.sim.now - since).toBeLessThan(soon);
  });

  it('finishes when the only such peer returns', () => {
    const world = setUp();
    const a = world.add('a');
    world.joiner.start();
    world.runTo(LENGTH / 2);
    FAULTS[fault]?.(a);
    world.run(3_000);
    if (fault !== 'restarted') expect(world.joiner.end === null || 'failed' in world.joiner.end).toBe(true);
    if (fault === 'wiped' || fault === 'pruned') return;
    a.lie = null;
    a.garbled = false;
    if (fault === 'paused') a.resume();
    if (fault === 'killed') a.restart();
    world.run(10_000);
    expect(world.joiner.end).toEqual({ done: { index: LENGTH, term: 4 } });
  });
});

describe('entries that no peer has', () => {
  it.each([
    ['that is as far behind', (world: Harness) => world.add('b', { last: 500 })],
    ['that is further behind', (world: Harness) => world.add('b', { last: 300 })],
    ['that has nothing', (world: Harness) => world.add('b').wipe()],
  ])('end the session, and are not awaited from a node %s', (_, other) => {
    const source = makeLog(1_000);
    const world = new Harness({ source, held: source.slice(0, 500) });
    world.add('a', { first: 700 });
    other(world);
    world.joiner.start();
    world.run(10 * TIMING.electionMs);
    expect(world.joiner.end).toEqual({ failed: expect.objectContaining({ code: 'CANNOT_SYNC' }) });
  });

  it('are awaited from a peer that may still get them, unless a peer has compacted them', () => {
    const source = makeLog(1_000);
    const world = new Harness({ source, held: source.slice(0, 500) });
    world.add('b', { last: 500 });
    world.joiner.start();
    world.run(10 * TIMING.electionMs);
    expect(world.joiner.end).toBeNull();
  });
});

describe('peer selection', () => {
  it('does not ask the leader while other peers have capacity', () => {
    const world = new Harness({ source: makeLog(800), options: { batchEntries: 100 } });
    for (const name of ['a', 'b', 'leader']) world.add(name);
    world.joiner.start();
    world.run();
    expect(world.joiner.sources()).toEqual({ a: 400, b: 400 });
  });

  it('sends the leader one request at a time while other peers serve', () => {
    const world = setUp();
    for (const name of ['a', 'leader']) world.add(name);
    world.joiner.start();
    world.run();
    const sources = world.joiner.sources();
    expect(sources.leader).toBeGreaterThan(0);
    expect(sources.a).toBeGreaterThanOrEqual(3 * (sources.leader ?? 0));
    let open = 0;
    let max = 0;
    for (const { from, to, message } of world.delivered) {
      if (to === 'leader' && message.type === 'fetch') max = Math.max(max, ++open);
      if (from === 'leader' && message.type === 'run') open--;
    }
    expect(max).toBe(1);
  });

  it('sends the leader all requests if no other peer can serve', () => {
    const world = setUp();
    world.add('leader');
    world.add('a', { last: 0 });
    world.joiner.start();
    world.run();
    expect(world.joiner.sources()).toEqual({ leader: LENGTH });
    expect(world.sim.now).toBeLessThan(500);
  });

  it('divides the work evenly between two providers', () => {
    const world = setUp();
    for (const name of ['a', 'b']) world.add(name);
    world.joiner.start();
    world.run();
    const { a = 0, b = 0 } = world.joiner.sources();
    expect(a + b).toBe(LENGTH);
    expect(Math.min(a, b)).toBeGreaterThan(LENGTH / 3);
  });

  it('hedges to a second peer after two heartbeats, without blaming the slow one', () => {
    const world = new Harness({ source: makeLog(300), options: { batchEntries: 100 } });
    const a = world.add('a');
    world.add('b');
    world.joiner.start();
    world.pass(11);
    a.extraMs = 300;
    world.run();
    expect(world.joiner.sources()).toEqual({ b: 300 });
    expect(world.sim.now).toBeGreaterThanOrEqual(2 * TIMING.heartbeatMs);
    expect(world.sim.now).toBeLessThan(3 * TIMING.heartbeatMs);
    expect(world.joiner.refusals).toEqual([]);
  });

  it('skips a peer with a full lane without blaming it, and retries it later', () => {
    const world = new Harness({ source: makeLog(3_000, { 1: 1 }, 200), options: { batchBytes: 20_000 } });
    for (const name of ['a', 'b']) world.add(name).lane = 25_000;
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toMatchObject({ done: { index: 3_000 } });
    expect(world.sim.now).toBeLessThan(3_000);
  });
});

describe('a session', () => {
  it('finishes under a steady write load', () => {
    const world = new Harness({ source: makeLog(20_000), position: 10_000, ceiling: 10_000 });
    for (const name of ['a', 'b']) world.add(name);
    world.joiner.start();
    const load = () => {
      if (world.joiner.ceiling < 20_000) world.joiner.raise(world.joiner.ceiling + 50);
      world.sim.schedule(5, 'load', load);
    };
    load();
    world.run();
    expect(world.joiner.end).toHaveProperty('done');
    expect(world.joiner.ceiling).toBeLessThan(15_000);
    expect(world.joiner.verified.index).toBeGreaterThanOrEqual(10_000);
  });

  it('does not wait for a silent peer once others have sent the same entries', () => {
    const source = makeLog(300);
    const world = new Harness({ source, position: 200, ceiling: 200, options: { batchEntries: 100 } });
    const a = world.add('a');
    world.add('b');
    world.joiner.start();
    world.pass(11);
    a.pause();
    // The leader has these entries in memory, and may need this node to commit later ones.
    world.joiner.raise(210);
    world.run();
    expect(world.joiner.end).toMatchObject({ done: { index: 200 } });
    expect(world.sim.now).toBeLessThan(3 * TIMING.heartbeatMs);
  });

  it('fails at once, blaming no peer, if only an install can fill the gap', () => {
    const world = setUp();
    world.add('a');
    world.joiner.toldFrom = 100;
    world.joiner.start();
    world.run(1_000);
    // A leader may still announce the missing terms.
    expect(world.joiner.end).toBeNull();
    world.joiner.mustInstall = true;
    world.run(3_000);
    expect(world.joiner.end).toMatchObject({ failed: { code: 'CANNOT_SYNC', details: { first: 1 } } });
    expect(String((world.joiner.end as { failed: Error }).failed.message)).toContain(
      'has compacted some of them',
    );
    expect(world.joiner.refusals).toEqual([]);
  });

  it('finishes at the durable position, even if the log extends further', () => {
    const source = makeLog(100);
    const world = new Harness({
      source,
      held: source.slice(0, 90),
      phantoms: source.slice(90),
      position: 90,
      ceiling: 90,
    });
    world.add('a');
    world.joiner.repairs = true;
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual({ done: { index: 90, term: source[89]?.term } });
  });

  it('does not succeed while a checkpoint must be installed', () => {
    const world = setUp();
    world.add('a');
    world.joiner.mustInstall = true;
    world.joiner.start();
    world.run(10_000);
    expect(world.joiner.end).toMatchObject({ failed: { code: 'CANNOT_SYNC' } });
    expect(String((world.joiner.end as { failed: Error }).failed.message)).toContain('the log is complete');
  });

  it('fails if no leader announces the terms of the missing entries', () => {
    const world = setUp();
    world.add('a');
    world.joiner.toldFrom = LENGTH;
    world.joiner.start();
    world.run(10_000);
    expect(String((world.joiner.end as { failed: Error }).failed.message)).toContain(
      'the leader has compacted some of them',
    );
  });

  it('keeps entries up to the last announced term, even in the middle of a response', () => {
    const world = setUp();
    world.add('a');
    world.joiner.position = 150;
    world.joiner.toldTo = 150;
    world.joiner.start();
    world.run(10_000);
    expect(world.joiner.end).toEqual({ done: { index: 150, term: 1 } });
  });

  it('continues once a leader has announced the terms', () => {
    const world = setUp();
    world.add('a');
    world.joiner.toldFrom = 100;
    world.joiner.start();
    world.run(1_000);
    world.joiner.toldFrom = 1;
    world.run(10_000);
    expect(world.joiner.end).toHaveProperty('done');
  });

  it('fails with a reason if the log accepts no more entries', () => {
    const world = setUp();
    world.add('a');
    world.joiner.refuseNext = [new SmaltiError('STORAGE_FAILED', 'planted')];
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toMatchObject({ failed: { code: 'CANNOT_SYNC' } });
  });

  it('finishes despite appends that the runtime rejected', () => {
    const world = setUp();
    world.add('a');
    const refused = () => new SmaltiError('SYNC_REFUSED', 'planted');
    world.joiner.refuseNext = [refused(), refused(), refused()];
    world.joiner.start();
    world.run();
    expect(world.joiner.end).toEqual({ done: { index: LENGTH, term: 4 } });
  });

  it('reports its progress, its sources and the remaining work', () => {
    const world = setUp();
    for (const name of ['a', 'b']) world.add(name);
    world.joiner.start();
    world.run();
    const { reports } = world.joiner;
    expect(reports[0]).toMatchObject({ phase: 'asking', bytesDone: 0, bytesTotal: null, remainingMs: null });
    const size = world.source.reduce((sum, { frame }) => sum + frame.length, 0);
    expect(reports.at(-1)).toMatchObject({
      phase: 'fetching',
      bytesDone: size,
      bytesTotal: size,
      remainingMs: 0,
    });
    expect(reports.some(({ remainingMs, peers }) => (remainingMs ?? 0) > 0 && peers.length === 2)).toBe(true);
  });
});
