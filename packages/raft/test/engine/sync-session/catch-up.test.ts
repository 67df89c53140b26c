import type { Entry, Index, Term } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { CatchUp, Message } from '../../../src/engine/messages.ts';
import { catchUp, refusal, refusalOf, sessionEndReasons } from '../support/catch-up.ts';
import { Cluster } from '../support/cluster.ts';
import {
  ack,
  append,
  at,
  EngineHarness,
  heartbeat,
  heartbeatReply,
  messages,
  messagesTo,
  persists,
} from '../support/engine-harness.ts';
import { command, configuration, createLog, createLogMetadata } from '../support/members.ts';

const voters = configuration(['a', 'b', 'c']);

/** Returns committed entries. `terms` starts at entry 2. */
function createEntries(terms: readonly number[], first: number, last: number): Entry[] {
  return createLog(voters, terms).slice(first - 1, last);
}

/**
 * The follower lacks entries 2 to 9, of terms 1, 1, 1, 1, 2, 2, 2, 2. The leader of term 3 has entries 10 to
 * 12 in memory.
 */
const LOG = [1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3];

function inSession(log: readonly number[] = []): EngineHarness {
  const harness = new EngineHarness({ log });
  harness.receive('b', catchUp({ term: 3, log: LOG, position: 9, commit: 10 }));
  return harness;
}

function ask(harness: EngineHarness, entries: readonly Entry[], sessionNumber = 1): string | null {
  return refusalOf(harness.step({ type: 'session-append', sessionNumber, entries }));
}

describe('the catch-up gate, at a leader', () => {
  /** Returns a leader whose log is on disk only, and not cached in memory. */
  function leads(commit: number): EngineHarness {
    const harness = new EngineHarness({ log: [1, 1, 2, 2, 2], commit: 1, tune: { windowBytes: 600 } });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('c', ack(3, commit));
    return harness;
  }

  it('requests a fetch of committed entries that are not in memory, with its term table', () => {
    const harness = leads(7);
    const [asked] = messagesTo(harness.receive('b', { ...refusal(3, 6, at(1, 1)), match: 1 as Index }), 'b');
    expect(asked).toMatchObject({
      type: 'catch-up',
      since: at(1, 1),
      position: at(6, 2),
      leaderCommit: 7,
      rows: [
        { first: 2, term: 1 },
        { first: 4, term: 2 },
        { first: 7, term: 3 },
      ],
      through: null,
      entries: [{ index: 7 }],
    });
  });

  it('H10: reads uncommitted entries from its disk, and sends them itself', () => {
    const harness = new EngineHarness({ log: [1, 1, 2, 2, 2], commit: 1, tune: { windowBytes: 600 } });
    harness.winElection();
    harness.completeAllWrites();
    const effects = harness.receive('b', { ...refusal(3, 6, at(1, 1)), match: 1 as Index });
    expect(effects).toMatchObject([{ type: 'read-log', first: 2, last: 6 }]);
  });

  it('delays a removal whose quorum needs the follower until its session has ended', () => {
    const harness = leads(7);
    harness.receive('b', { ...refusal(3, 6, at(1, 1)), match: 1 as Index });
    harness.step({ type: 'propose', drafts: [command('x')] });
    harness.completeAllWrites();
    harness.receive('c', ack(3, 8));
    const removeHealthy = () =>
      harness
        .step({ type: 'change', changes: [{ type: 'remove', node: 'c' }], force: false })
        .find((effect) => effect.type === 'change-answer')?.answer;
    harness.receive('b', { ...ack(3, 7), session: 1 } as Message);
    expect(removeHealthy()).toMatchObject({ reason: 'not-caught-up' });
    harness.receive('b', ack(3, 7));
    expect(removeHealthy()).toBe(9);
  });

  it('streams what comes after the position meanwhile, within its bound, and waits for the session', () => {
    const harness = leads(7);
    harness.receive('b', { ...refusal(3, 6, at(1, 1)), match: 1 as Index });
    const sent = messagesTo(harness.step({ type: 'propose', drafts: [command('x')] }), 'b');
    expect(sent).toMatchObject([{ type: 'append', prev: at(7, 3), entries: [{ index: 8 }] }]);
    // Meanwhile the follower rejects only the entries that it could not buffer.
    expect(messagesTo(harness.receive('b', { ...refusal(3, 7, at(3, 1)), session: 1 }), 'b')).toEqual([]);
    expect(messagesTo(harness.receive('b', { ...ack(3, 4), session: 1 } as Message), 'b')).toEqual([]);
    harness.receive('b', { ...ack(3, 8), session: 0 } as Message);
    const [next] = messagesTo(harness.step({ type: 'propose', drafts: [command('y')] }), 'b');
    expect(next).toMatchObject({ type: 'append', prev: at(8, 3), entries: [{ index: 9 }] });
  });

  it('sends committed entries after the position at one append per heartbeat, and the rest after the session', () => {
    const harness = new EngineHarness({ log: [1, 1, 2, 2, 2], commit: 1, tune: { maxAppendBytes: 1 } });
    harness.winElection();
    harness.step({ type: 'propose', drafts: ['v', 'w', 'x', 'y'].map((each) => command(each)) });
    harness.completeAllWrites();
    harness.receive('c', ack(3, 11));
    expect(
      messagesTo(harness.receive('b', { ...refusal(3, 6, at(1, 1)), match: 1 as Index }), 'b'),
    ).toMatchObject([{ type: 'catch-up', position: at(6, 2), entries: [{ index: 7 }] }]);
    expect(messagesTo(harness.step({ type: 'propose', drafts: [command('z')] }), 'b')).toEqual([]);
    const [sent] = messagesTo(harness.advanceBy(20), 'b');
    const answer = {
      ...heartbeatReply(3, sent?.type === 'heartbeat' ? sent.round : 0, 1),
      session: 1,
    } as Message;
    expect(messagesTo(harness.receive('b', answer), 'b')).toMatchObject([{ entries: [{ index: 8 }] }]);
    expect(messagesTo(harness.receive('b', ack(3, 8)), 'b')).toMatchObject(
      [9, 10, 11, 12].map((index) => ({ entries: [{ index }] })),
    );
  });

  it('asks again if the request was lost, or its session ended short', () => {
    const harness = leads(7);
    const [first] = messagesTo(harness.receive('b', { ...refusal(3, 6, at(1, 1)), match: 1 as Index }), 'b');
    const beatOf = (): number => {
      harness.now += 20;
      const [sent] = messagesTo(harness.tick(), 'b');
      return sent?.type === 'heartbeat' ? sent.round : 0;
    };
    const round = beatOf();
    expect(
      messagesTo(harness.receive('b', { ...heartbeatReply(3, round, 3), session: 1 } as Message), 'b'),
    ).toEqual([]);
    const [again] = messagesTo(harness.receive('b', heartbeatReply(3, beatOf(), 3)), 'b');
    expect(again).toMatchObject({ type: 'catch-up', since: at(3, 1), position: at(6, 2) });
    expect((again as CatchUp).ticket).not.toBe((first as CatchUp).ticket);
  });

  it('H44: sends only as many terms as fit, and no position beyond them', () => {
    const terms = Array.from({ length: 5000 }, (_, i) => i + 2);
    const harness = new EngineHarness({ log: terms, commit: 1, tune: { windowBytes: 600 } });
    harness.winElection();
    harness.completeAllWrites();
    harness.receive('c', ack(5002, 5002));
    const refused = { ...refusal(5002, 5001, at(1, 1)), match: 1 as Index };
    const [asked] = messagesTo(harness.receive('b', refused), 'b');
    expect(asked).toMatchObject({ type: 'catch-up', position: at(4097, 4097), through: 4097, entries: [] });
    expect((asked as CatchUp).rows).toHaveLength(4096);
  });
});

describe('the catch-up gate, at a follower', () => {
  it('opens a session, and reports it in its replies until it ends', () => {
    const harness = new EngineHarness();
    const effects = harness.receive('b', catchUp({ term: 3, log: LOG, position: 9, commit: 10, more: 2 }));
    expect(effects).toMatchObject([
      {
        type: 'session-opened',
        sessionNumber: 1,
        position: at(9, 2),
        ceiling: 10,
        entries: [{ index: 10 }, {}],
      },
      { type: 'session-buffered', position: at(9, 2), count: 2 },
      { type: 'persist' },
      { type: 'role' },
    ]);
    expect(messages(harness.receive('b', heartbeat(3, 1, 5, 12)))).toMatchObject([
      { round: 5, match: 1, session: 7 },
    ]);
    expect(ask(harness, createEntries(LOG, 2, 9))).toBeNull();
    expect(messages(harness.completeAllWrites())).toMatchObject([
      { type: 'append-reply', match: 9, session: 7 },
    ]);
    const done = harness.step({ type: 'session-finish', sessionNumber: 1, at: at(9, 2) });
    expect(refusalOf(done)).toBeNull();
    // The entries that the leader sent meanwhile follow, and are acknowledged once durable.
    expect(persists(done)).toMatchObject([{ truncateFrom: null, entries: [{ index: 10 }, { index: 11 }] }]);
    expect(messages(harness.completeAllWrites())).toMatchObject([
      { type: 'append-reply', match: 11, session: 0 },
    ]);
  });

  it('opens no session for entries that it already has', () => {
    const harness = new EngineHarness({ log: LOG.slice(0, 8) });
    const effects = harness.receive('b', catchUp({ term: 3, log: LOG, position: 9, more: 1 }));
    expect(effects.some((effect) => effect.type === 'session-opened')).toBe(false);
    expect(harness.engine.view.last).toEqual(at(10, 3));
    expect(harness.engine.view.verified).toBe(10);
  });

  it('accepts committed entries, keeps those it already had, and commits on request', () => {
    const harness = inSession([1, 1]);
    expect(harness.engine.session?.end).toEqual(at(3, 1));
    expect(ask(harness, createEntries(LOG, 2, 6))).toBeNull();
    const commit = (index: number, term: number): string | null =>
      refusalOf(harness.step({ type: 'session-commit', sessionNumber: 1, at: at(index, term) }));
    expect(commit(6, 2)).toMatch(/beyond the last verified, announced and durable entry, 3/);
    harness.completeAllWrites();
    expect(commit(6, 1)).toMatch(/has term 2/);
    expect(commit(6, 2)).toBeNull();
    expect(harness.engine.commit).toBe(6);
    expect(harness.engine.view.last).toEqual(at(6, 2));
  });

  it('H1: deletes a deposed leader’s entries where the committed run shows another term, from there on', () => {
    const harness = inSession([1, 1, 1, 1, 1, 1, 1]);
    expect(harness.engine.session?.end).toEqual(at(5, 1));
    expect(harness.engine.view.last).toEqual(at(8, 1));
    const effects = harness.step({
      type: 'session-append',
      sessionNumber: 1,
      entries: createEntries(LOG, 4, 7),
    });
    expect(persists(effects)).toMatchObject([
      { truncateFrom: 6, entries: [{ index: 6, term: 2 }, { index: 7 }] },
    ]);
  });

  it('H1: deletes nothing when a session opens', () => {
    const harness = new EngineHarness({ log: [1, 1, 1, 1, 1, 1, 1] });
    const effects = harness.receive('b', catchUp({ term: 3, log: LOG, position: 9 }));
    for (const write of persists(effects)) expect(write.truncateFrom).toBeNull();
  });

  it('H44: refuses genuine entries of a deposed leader', () => {
    const harness = inSession([1, 1, 1, 1]);
    const phantom = createLog(voters, [1, 1, 1, 1, 1, 1, 1, 1]).slice(5, 8);
    expect(ask(harness, phantom)).toMatch(/entry 6 has term 1, but the committed entry has term 2/);
    expect(harness.engine.view.last).toEqual(at(5, 1));
  });

  it('refuses a run that is above the ceiling, not contiguous, late or empty', () => {
    const harness = inSession();
    expect(ask(harness, createEntries(LOG, 2, 12))).toMatch(/entry 11 is above the ceiling 10/);
    expect(ask(harness, createEntries(LOG, 4, 6))).toMatch(/entry 4 does not follow 1/);
    const torn = createEntries(LOG, 2, 6).filter((entry) => entry.index !== 4);
    expect(ask(harness, torn)).toMatch(/entry 5 does not follow 3/);
    expect(ask(harness, [])).toMatch(/no entries/);
    expect(ask(harness, createEntries(LOG, 2, 3), 2)).toMatch(/session 2 has ended, and session 1 is open/);
    expect(harness.engine.view.last).toEqual(at(1, 1));
    harness.receive('b', append(3, at(1, 1), [3]));
    expect(ask(harness, createEntries(LOG, 2, 3))).toMatch(/session 1 has ended/);
  });

  it('is done only at the durable end of the log, at or beyond the position', () => {
    const harness = inSession();
    const finish = (index: number, term: number): string | null =>
      refusalOf(harness.step({ type: 'session-finish', sessionNumber: 1, at: at(index, term) }));
    expect(finish(1, 1)).toMatch(/position to reach is 9/);
    ask(harness, createEntries(LOG, 2, 9));
    expect(finish(8, 2)).toMatch(/log ends at 9/);
    expect(finish(9, 2)).toMatch(/durable only up to 1/);
    harness.completeAllWrites();
    expect(finish(9, 2)).toBeNull();
    expect(finish(9, 2)).toMatch(/session 1 has ended/);
  });

  it('raises the ceiling only for the leader whose table is open-ended', () => {
    const harness = inSession();
    const reported = (term: number, commit: number): Message => ({
      ...(heartbeat(term, 1, 1, 30) as Extract<Message, { type: 'heartbeat' }>),
      leaderCommit: commit as Index,
    });
    expect(harness.receive('b', reported(3, 12))).toContainEqual({ type: 'session-moved', sessionNumber: 1 });
    expect(harness.engine.session?.ceiling).toBe(12);
    expect(harness.engine.session?.termAt(12 as Index)).toBe(3);
    harness.receive('b', reported(3, 8));
    expect(harness.engine.session?.ceiling).toBe(12);
    // A new leader has its own term table (the terms of its log entries). Until that table arrives, the
    // follower knows only what the previous leader announced.
    harness.receive('c', reported(4, 25));
    expect(harness.engine.session?.ceiling).toBe(12);
    expect(harness.engine.session?.termAt(13 as Index)).toBeUndefined();
  });

  it('H24: continues under another leader with its fetched entries, up to the announced position', () => {
    const harness = inSession();
    ask(harness, createEntries(LOG, 2, 5));
    harness.completeAllWrites();
    harness.receive('c', heartbeat(4, 0, 1, 14));
    expect(harness.engine.session).toMatchObject({ sessionNumber: 1, end: at(5, 1), ceiling: 10 });
    expect(messages(harness.receive('c', heartbeat(4, 0, 2, 14)))).toMatchObject([{ match: 5, session: 0 }]);
    expect(ask(harness, createEntries(LOG, 6, 10))).toBeNull();
    harness.completeAllWrites();
    const longer = [...LOG.slice(0, 9), 4, 4, 4];
    const moved = harness.receive(
      'c',
      catchUp({ term: 4, log: longer, since: at(5, 1), position: 11, commit: 12 }),
    );
    expect(moved).toContainEqual({ type: 'session-moved', sessionNumber: 1 });
    expect(harness.engine.session).toMatchObject({
      sessionNumber: 1,
      end: at(10, 3),
      ceiling: 12,
      position: at(11, 4),
    });
    expect(ask(harness, createEntries(longer, 11, 12))).toBeNull();
  });

  it('H44: uses an older table beyond the end of a shortened one', () => {
    const harness = inSession();
    const longer = [...LOG, 4];
    harness.receive('c', catchUp({ term: 4, log: longer, position: 7, commit: 13, through: 7 }));
    const { session } = harness.engine;
    expect([7, 8, 9, 10, 11].map((index) => session?.termAt(index as Index))).toEqual([
      2,
      2,
      2,
      3,
      undefined,
    ]);
    expect(ask(harness, createEntries(LOG, 2, 10))).toBeNull();
    expect(ask(harness, createEntries(LOG, 11, 11))).toMatch(/above the ceiling 10/);
  });

  it('drops the leader’s entries if its own table contradicts them', () => {
    const harness = new EngineHarness();
    const entries = createLog(voters, [...LOG.slice(0, 8), 2, 2]).slice(9);
    harness.receive('b', { ...catchUp({ term: 3, log: LOG, position: 9, commit: 10 }), entries });
    ask(harness, createEntries(LOG, 2, 10));
    harness.completeAllWrites();
    const done = harness.step({ type: 'session-finish', sessionNumber: 1, at: at(10, 3) });
    expect(refusalOf(done)).toBeNull();
    expect(done).toContainEqual(expect.objectContaining({ type: 'note', level: 'warn' }));
    expect(harness.engine.view.last).toEqual(at(10, 3));
  });

  it('H11: holds elections during a session, and ends the session when it is elected', () => {
    const harness = inSession();
    const asked = harness.tick();
    expect(messages(asked).map(({ type }) => type)).toEqual(['pre-vote', 'pre-vote']);
    expect(harness.engine.session).not.toBeNull();
    const elected = harness.winElection();
    expect(sessionEndReasons(elected)).toEqual(['elected']);
    expect(harness.engine.session).toBeNull();
  });

  it('returns to replication when the leader has the missing entries in memory', () => {
    const harness = inSession();
    const effects = harness.receive('b', append(3, at(1, 1), [1, 1]));
    expect(sessionEndReasons(effects)).toEqual(['replication']);
    expect(harness.engine.view.last).toEqual(at(3, 1));
  });

  it('answers a probe without ending the session', () => {
    const harness = inSession([1, 1]);
    const effects = harness.receive('b', append(3, at(3, 1), []));
    expect(sessionEndReasons(effects)).toEqual([]);
    expect(messages(effects)).toMatchObject([{ match: 3, refused: null, session: 7 }]);
  });

  it('H20: buffers the leader’s entries only up to its limit', () => {
    const harness = new EngineHarness({ tune: { maxInflightBytes: 1500 } });
    harness.receive('b', catchUp({ term: 3, log: LOG, position: 9, commit: 9, more: 1 }));
    let kept = 0;
    const longer = [...LOG, ...Array.from({ length: 20 }, () => 3)];
    const all = createLog(voters, longer);
    let prev = 10;
    for (; prev < 25; prev++) {
      const entries = all.slice(prev, prev + 1);
      const effects = harness.receive('b', { ...append(3, at(prev, 3), []), entries, logEnd: 32 as Index });
      for (const effect of effects) if (effect.type === 'session-buffered') kept += effect.count;
    }
    expect(kept).toBeGreaterThan(1);
    expect(kept).toBeLessThan(8);
    // An append that no longer continues the buffered entries is rejected, so that the leader learns of the
    // gap.
    const late = { ...append(3, at(25, 3), []), entries: all.slice(25, 26) };
    expect(messages(harness.receive('b', late))).toMatchObject([
      { refused: { prev: 25, hint: at(1, 1) }, session: 7 },
    ]);
  });

  it('drops its buffer when the term changes', () => {
    const harness = new EngineHarness();
    harness.receive('b', catchUp({ term: 3, log: LOG, position: 9, commit: 9, more: 2 }));
    harness.receive('c', heartbeat(4, 0, 1, 14));
    ask(harness, createEntries(LOG, 2, 9));
    harness.completeAllWrites();
    const done = harness.step({ type: 'session-finish', sessionNumber: 1, at: at(9, 2) });
    expect(refusalOf(done)).toBeNull();
    expect(persists(done)).toEqual([]);
    expect(harness.engine.view.last).toEqual(at(9, 2));
  });

  it('refuses an invalid request, and opens nothing', () => {
    const good = catchUp({ term: 3, log: LOG, position: 9, commit: 10, more: 1 });
    const bad: CatchUp[] = [
      { ...good, ticket: 0 },
      { ...good, leaderCommit: 8 as Index },
      { ...good, position: at(9, 3) },
      { ...good, position: at(1, 1) },
      { ...good, rows: [] },
      { ...good, rows: good.rows.slice(1) },
      { ...good, rows: [...good.rows].reverse() },
      { ...good, rows: [...good.rows, { first: 13 as Index, term: 4 as Term }] },
      { ...good, through: 5 as Index },
      { ...good, entries: createLog(voters, LOG).slice(10, 11) },
    ];
    for (const message of bad) {
      const harness = new EngineHarness();
      const effects = harness.receive('b', message);
      expect(harness.engine.session).toBeNull();
      expect(effects.filter((effect) => effect.type === 'note')).toHaveLength(1);
    }
  });

  it('refuses with a hint if it lacks the entry at which the table starts', () => {
    const harness = new EngineHarness({ log: [1] });
    const message = catchUp({ term: 3, log: LOG, since: at(5, 1), position: 9 });
    expect(messages(harness.receive('b', message))).toMatchObject([{ refused: { prev: 5, hint: at(2, 1) } }]);
    expect(harness.engine.session).toBeNull();
  });

  it('ends the session when the disk is full, and restarts it on the next request', () => {
    const harness = inSession();
    const effects = harness.step({
      type: 'session-append',
      sessionNumber: 1,
      entries: createEntries(LOG, 2, 5),
    });
    const [write] = persists(effects);
    const shape = createLogMetadata(harness.entries);
    expect(sessionEndReasons(harness.step({ type: 'disk-full', seq: write?.seq ?? 0, shape }))).toEqual([
      'disk-full',
    ]);
    expect(ask(harness, createEntries(LOG, 2, 5))).toMatch(/session 1 has ended/);
    harness.step({ type: 'space-back' });
    harness.receive('b', catchUp({ term: 3, log: LOG, position: 9, ticket: 8 }));
    expect(harness.engine.session).toMatchObject({ sessionNumber: 2, end: at(1, 1) });
  });
});

describe('several engines', () => {
  it('H23: a follower with a full disk opens a session only once it has space', () => {
    const cluster = new Cluster({ tune: { windowBytes: 600, maxAppendBytes: 200 } });
    cluster.elect('a');
    cluster.crash('c');
    for (let i = 0; i < 30; i++) cluster.propose('a', `command ${i}`);
    cluster.run(50);
    cluster.restart('c');
    const c = cluster.node('c');
    c.disk.full = true;
    cluster.run(2000);
    // The first sync session finds the disk full. The node remembers that, and opens no further session.
    expect(c.fetchers.length).toBeLessThanOrEqual(1);
    cluster.freeDiskSpace('c');
    cluster.run(400);
    expect(c.engine.commit).toBe(cluster.node('a').engine.commit);
  });

  it('H10: two followers that were briefly away get uncommitted entries from the leader, and commit them', () => {
    const cluster = new Cluster({ tune: { windowBytes: 600 } });
    cluster.elect('a');
    for (let i = 0; i < 10; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(5);
    }
    for (const other of ['b', 'c']) cluster.cut('a', other);
    for (let i = 0; i < 10; i++) cluster.propose('a', `tail ${i}`);
    cluster.run(30);
    cluster.heal();
    for (const other of ['b', 'c']) cluster.bond('a', other);
    cluster.run(60);
    for (const node of cluster.liveNodes) expect(node.engine.commit).toBe(22);
  });

  it('H11: elects another leader while two of three catch up', () => {
    const cluster = new Cluster({ size: 5, tune: { windowBytes: 600 } });
    cluster.elect('a');
    for (const other of ['d', 'e']) cluster.crash(other);
    for (let i = 0; i < 30; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(5);
    }
    cluster.fetches = false;
    for (const other of ['d', 'e']) cluster.restart(other);
    cluster.run(60);
    for (const other of ['d', 'e']) expect(cluster.node(other).engine.session).not.toBeNull();
    cluster.crash('a');
    cluster.runUntil(() => cluster.leader !== undefined);
    const before = cluster.node(cluster.leader?.name ?? '').engine.commit;
    expect(before).toBeGreaterThanOrEqual(30);
  });

  it('pushes no committed entries from beyond the window', () => {
    const cluster = new Cluster({ tune: { windowBytes: 3000 } });
    cluster.elect('a');
    cluster.crash('c');
    for (let i = 0; i < 60; i++) {
      cluster.propose('a', `${i}`);
      cluster.run(5);
    }
    const windowFirst = 62 - 12;
    cluster.restart('c');
    const since = cluster.sent.length;
    cluster.run(300);
    expect(cluster.node('c').engine.commit).toBe(62);
    const pushed = cluster.sent.slice(since).flatMap(({ from, to: receiver, message }) => {
      if (from !== 'a' || receiver !== 'c') return [];
      return message.type === 'append' || message.type === 'catch-up' ? message.entries : [];
    });
    expect(pushed.length).toBeGreaterThan(0);
    for (const entry of pushed) expect(entry.index).toBeGreaterThanOrEqual(windowFirst);
    expect(cluster.node('c').fetchers).toHaveLength(1);
  });
});
