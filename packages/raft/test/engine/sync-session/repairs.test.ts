import type { Entry, Index } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import { catchUp, refusalOf, sessionEndReasons } from '../support/catch-up.ts';
import { Cluster } from '../support/cluster.ts';
import { append, at, EngineHarness, heartbeat, messages } from '../support/engine-harness.ts';
import { anchorAt, configuration, createLog, genesis, key } from '../support/members.ts';

const voters = configuration(['a', 'b', 'c']);
const LOG = [1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3];

function sliceLog(first: number, last: number): Entry[] {
  return createLog(voters, LOG).slice(first - 1, last);
}

/**
 * The node has entries 1 to 9, of which 8 are committed, and its state is corrupt. Its newest checkpoint is
 * at 6.
 */
function damaged(): EngineHarness {
  const harness = new EngineHarness({ log: LOG.slice(0, 8), commit: 8, base: 4 });
  harness.receive('b', heartbeat(3, 0, 1, 12));
  expect(refusalOf(harness.step({ type: 'repair', anchor: anchorAt(6, 2) }))).toBeNull();
  return harness;
}

function install(harness: EngineHarness, index: number, term: number): readonly Effect[] {
  const what = { sessionNumber: 1, configuration: genesis(voters), stamp: 0 };
  return harness.step({ type: 'session-install', anchor: anchorAt(index, term), ...what });
}

describe('a repair', () => {
  it('opens a session without a leader’s request, and fetches no entries', () => {
    const harness = damaged();
    expect(harness.engine.session).toMatchObject({
      mustInstall: true,
      lacksEntries: false,
      position: at(6, 2),
      end: at(8, 2),
      ceiling: 8,
      anchor: anchorAt(6, 2),
    });
    const termAt = (index: number) => harness.engine.session?.termAt(index as Index);
    expect([termAt(5), termAt(8), termAt(9)]).toEqual([1, 2, undefined]);
    expect(
      refusalOf(harness.step({ type: 'session-append', sessionNumber: 1, entries: sliceLog(9, 10) })),
    ).toMatch(/is repairing the state/);
    expect(refusalOf(harness.step({ type: 'session-finish', sessionNumber: 1, at: at(8, 2) }))).toMatch(
      /corrupt/,
    );
  });

  it('postpones no campaign of one of several voters', () => {
    const harness = damaged();
    harness.step({ type: 'session-progress', sessionNumber: 1, isInstalling: true });
    for (let i = 0; i < 20 && harness.engine.role === 'follower'; i++) harness.tick();
    expect(harness.engine.role).toBe('pre-candidate');
  });

  it('leaves the log to replication, whose appends do not end it', () => {
    const harness = damaged();
    const effects = harness.receive('b', { ...append(3, at(9, 2), [], 10), entries: sliceLog(10, 11) });
    expect(sessionEndReasons(effects)).toEqual([]);
    expect(messages(effects).at(-1)).toMatchObject({ match: 11, refused: null, session: 0 });
    expect(harness.engine.session).toMatchObject({ mustInstall: true, end: at(10, 3), ceiling: 10 });
    // An append that does not match the log gets the usual reply.
    const question = { ...append(3, at(12, 3), []), logEnd: 14 as Index };
    expect(messages(harness.receive('b', question))).toMatchObject([
      { refused: { prev: 12, hint: at(11, 3) } },
    ]);
  });

  it('H36: installs a checkpoint that the log covers, keeps later entries, and is done when that is on disk', () => {
    const harness = damaged();
    const effects = install(harness, 6, 2);
    expect(effects).toContainEqual(expect.objectContaining({ type: 'reset', cursor: at(6, 2) }));
    expect(harness.engine.view).toMatchObject({ last: at(9, 2), commit: 8, durable: 9 });
    expect(harness.engine.base).toEqual(at(6, 2));
    harness.completeAllWrites();
    expect(harness.engine.session).toMatchObject({ mustInstall: false, lacksEntries: false });
    const finish = (index: number, term: number): string | null =>
      refusalOf(harness.step({ type: 'session-finish', sessionNumber: 1, at: at(index, term) }));
    expect(finish(10, 3)).toMatch(/unknown/);
    expect(finish(8, 1)).toMatch(/has term 2, not 1/);
    expect(finish(8, 2)).toBeNull();
    expect(harness.engine.session).toBeNull();
  });

  it('installs no checkpoint that the log does not continue from', () => {
    const harness = new EngineHarness({ log: LOG.slice(0, 8), commit: 8, base: 4 });
    expect(refusalOf(harness.step({ type: 'repair', anchor: anchorAt(3, 1) }))).toMatch(/starts after/);
    expect(refusalOf(harness.step({ type: 'repair', anchor: anchorAt(6, 1) }))).toMatch(/starts after/);
    expect(harness.engine.session).toBeNull();
  });

  it('waits until the node does not lead, and until an install is on disk', () => {
    const leader = new EngineHarness({ log: LOG.slice(0, 8), commit: 8 });
    leader.winElection();
    expect(refusalOf(leader.step({ type: 'repair', anchor: anchorAt(6, 2) }))).toMatch(/is the leader/);
    const harness = damaged();
    install(harness, 6, 2);
    expect(refusalOf(harness.step({ type: 'repair', anchor: anchorAt(6, 2) }))).toMatch(/is being installed/);
  });

  it('joins a catch-up, outlasts it, and accepts a newer checkpoint', () => {
    const harness = damaged();
    harness.receive(
      'b',
      catchUp({ term: 3, log: LOG, since: at(8, 2), position: 11, anchor: anchorAt(11, 3) }),
    );
    expect(harness.engine.session).toMatchObject({
      sessionNumber: 1,
      lacksEntries: true,
      mustInstall: true,
      end: at(9, 2),
    });
    expect(
      refusalOf(harness.step({ type: 'session-append', sessionNumber: 1, entries: sliceLog(10, 10) })),
    ).toBeNull();
    // The leader has the missing entries in memory.
    const effects = harness.receive('b', { ...append(3, at(10, 3), [], 11), entries: sliceLog(11, 12) });
    expect(sessionEndReasons(effects)).toEqual([]);
    expect(harness.engine.session).toMatchObject({
      sessionNumber: 1,
      lacksEntries: false,
      mustInstall: true,
    });
    expect(harness.engine.mayInstall(1, anchorAt(11, 3))).toBeNull();
    expect(refusalOf(install(harness, 11, 3))).toBeNull();
    harness.completeAllWrites();
    expect(harness.engine.view).toMatchObject({ last: at(12, 3), commit: 11 });
    expect(refusalOf(harness.step({ type: 'session-finish', sessionNumber: 1, at: at(11, 3) }))).toBeNull();
  });

  it('makes an already open session one that must install', () => {
    const harness = new EngineHarness({ log: [1, 1, 1, 1], commit: 5 });
    harness.receive('b', catchUp({ term: 3, log: LOG, since: at(5, 1), position: 9 }));
    expect(harness.engine.session).toMatchObject({ mustInstall: false });
    expect(refusalOf(harness.step({ type: 'repair', anchor: anchorAt(4, 1) }))).toBeNull();
    expect(harness.engine.session).toMatchObject({ mustInstall: true, anchor: anchorAt(4, 1) });
    expect(refusalOf(install(harness, 4, 1))).toBeNull();
    expect(harness.engine.session).toMatchObject({ mustInstall: false, lacksEntries: true, end: at(5, 1) });
  });

  it('H5: persists the only voter’s vote with an install in the step in which it campaigns', () => {
    const harness = new EngineHarness({
      voters: ['a'],
      learners: ['b'],
      log: LOG.slice(0, 8),
      commit: 8,
      base: 4,
    });
    harness.step({ type: 'repair', anchor: anchorAt(6, 2) });
    harness.now = harness.engine.nextDeadline();
    const effects = harness.step({
      type: 'session-install',
      sessionNumber: 1,
      anchor: anchorAt(6, 2),
      configuration: genesis(configuration(['a'], ['b'])),
      stamp: 0,
    });
    const hardState = expect.objectContaining({ term: 3, vote: key('a') });
    expect(effects).toContainEqual(expect.objectContaining({ type: 'reset', hardState }));
    expect(harness.engine.role).toBe('candidate');
    harness.completeWrite();
    expect(harness.engine.role).toBe('leader');
  });

  it('ends when the node is elected', () => {
    const harness = damaged();
    expect(sessionEndReasons(harness.winElection())).toEqual(['elected']);
  });
});

describe('engines with checkpoints', () => {
  it('H10: a node that missed the whole log catches up by a checkpoint', () => {
    const cluster = new Cluster();
    cluster.elect('a');
    cluster.crash('c');
    for (let i = 0; i < 30; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(5);
    }
    for (const name of ['a', 'b']) {
      cluster.checkpoint(name, 25);
      cluster.prune(name, 25);
    }
    cluster.restart('c');
    cluster.runUntil(() => cluster.node('c').engine.commit === 32);
    const c = cluster.node('c');
    expect(c.engine.base.index).toBe(25);
    expect(c.fetchers.map(({ installs }) => installs)).toEqual([1]);
    // The node has everything that a joiner needs, and can lead.
    cluster.crash('a');
    cluster.elect('c');
    cluster.propose('c', 'on');
    cluster.run(50);
    expect(cluster.node('b').engine.commit).toBe(34);
  });

  it('a leader that compacts during a session announces a newer checkpoint, and the session ends', () => {
    const cluster = new Cluster({ tune: { windowBytes: 600, maxAppendBytes: 200 } });
    cluster.elect('a');
    cluster.crash('c');
    for (let i = 0; i < 30; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(5);
    }
    cluster.fetches = false;
    cluster.restart('c');
    const c = cluster.node('c');
    cluster.runUntil(() => c.engine.session !== null);
    expect(c.engine.session).toMatchObject({ mustInstall: false, anchor: null });
    for (const name of ['a', 'b']) {
      cluster.checkpoint(name, 28);
      cluster.prune(name, 28);
    }
    cluster.run(50);
    expect(c.engine.session).toMatchObject({ mustInstall: true, anchor: { at: { index: 28 } } });
    cluster.fetches = true;
    cluster.restart('c');
    cluster.runUntil(() => c.engine.commit === cluster.node('a').engine.commit);
  });
});
