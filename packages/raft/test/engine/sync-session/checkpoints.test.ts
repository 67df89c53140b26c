import type { Anchor, Entry, Index } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/engine/io.ts';
import { catchUp, refusal, refusalOf, sessionEndReasons } from '../support/catch-up.ts';
import {
  ack,
  append,
  at,
  EngineHarness,
  heartbeat,
  messages,
  messagesTo,
  persists,
} from '../support/engine-harness.ts';
import {
  anchorAt,
  command,
  configuration,
  createLog,
  createLogMetadata,
  genesis,
  key,
} from '../support/members.ts';

const voters = configuration(['a', 'b', 'c']);
/** Entry 1, then 2 to 5 of term 1, 6 to 9 of term 2, 10 to 12 of term 3. */
const LOG = [1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3];

function sliceLog(first: number, last: number): Entry[] {
  return createLog(voters, LOG).slice(first - 1, last);
}

function resets(effects: readonly Effect[]): Extract<Effect, { type: 'reset' }>[] {
  return effects.flatMap((effect) => (effect.type === 'reset' ? [effect] : []));
}

function commits(effects: readonly Effect[]): number[] {
  return effects.flatMap((effect) => (effect.type === 'commit' ? [effect.index] : []));
}

function install(harness: EngineHarness, anchor: Anchor, sessionNumber = 1): readonly Effect[] {
  return harness.step({
    type: 'session-install',
    sessionNumber,
    anchor,
    configuration: genesis(voters),
    stamp: 77,
  });
}

describe('checkpoints, at a leader', () => {
  /** Returns the leader of term 4 with 13 committed entries. Node b has never replied. */
  function leads(): EngineHarness {
    const harness = new EngineHarness({ log: LOG });
    harness.winElection('c');
    harness.completeAllWrites();
    harness.receive('c', ack(4, 13));
    return harness;
  }

  function prune(harness: EngineHarness, through: number): void {
    harness.step({ type: 'prune', through: through as Index });
  }

  it('H41: the log is pruned no further than the announced checkpoint and the commit index', () => {
    const harness = leads();
    prune(harness, 9);
    expect(harness.engine.base).toEqual(at(0, 0));
    harness.step({ type: 'anchor', anchor: anchorAt(7, 2) });
    prune(harness, 9);
    expect(harness.engine.base).toEqual(at(7, 2));
    harness.step({ type: 'propose', drafts: [command('x')] });
    harness.step({ type: 'anchor', anchor: anchorAt(14, 4) });
    prune(harness, 14);
    expect(harness.engine.base).toEqual(at(13, 4));
    expect(harness.engine.termAt(12 as Index)).toBeUndefined();
    expect(harness.engine.view.wasEverMember(harness.engine.view.leader ?? ('' as never))).toBe(true);
  });

  it('announces it to a follower that is behind the log’s base, once per probe', () => {
    const harness = new EngineHarness();
    harness.winElection('c');
    for (let i = 3; i <= 12; i++) harness.step({ type: 'propose', drafts: [command(`${i}`)] });
    harness.completeAllWrites();
    harness.receive('c', ack(2, 12));
    harness.step({ type: 'anchor', anchor: anchorAt(9, 2) });
    prune(harness, 7);
    harness.step({ type: 'bonded', peer: key('b'), boot: '2' });
    // The leader has the later entries in memory, but still cannot send an append that continues b's log.
    const question = messagesTo(harness.receive('b', refusal(2, 12, at(1, 1))), 'b');
    expect(question).toMatchObject([{ type: 'append', prev: at(7, 2) }]);
    const asked = messagesTo(harness.receive('b', refusal(2, 7, at(1, 1))), 'b');
    expect(asked).toMatchObject([
      {
        type: 'catch-up',
        since: at(9, 2),
        position: at(9, 2),
        rows: [{ first: 10, term: 2 }],
        entries: [{ index: 10 }, { index: 11 }, { index: 12 }],
        anchor: anchorAt(9, 2),
      },
    ]);
    expect(messagesTo(harness.receive('b', refusal(2, 7, at(1, 1))), 'b')).toEqual([]);
    expect(messagesTo(harness.receive('b', refusal(2, 9, at(1, 1))), 'b')).toEqual([]);
  });

  it('announces it even if the log is empty', () => {
    const harness = leads();
    harness.step({ type: 'anchor', anchor: anchorAt(13, 4) });
    prune(harness, 13);
    const [asked] = messagesTo(harness.receive('b', refusal(4, 13, at(3, 1))), 'b');
    // The rejected probe was sent before the pruning, but the leader learns as much from it as from a newer
    // probe.
    expect(asked).toMatchObject({
      type: 'catch-up',
      since: at(13, 4),
      position: at(13, 4),
      rows: [{ first: 14, term: 4 }],
      entries: [],
    });
    const follower = new EngineHarness();
    follower.receive('b', asked ?? heartbeat(4));
    expect(follower.engine.session).toMatchObject({ mustInstall: true, position: at(13, 4) });
  });

  it('announces none that its log does not continue from', () => {
    const harness = leads();
    harness.step({ type: 'anchor', anchor: anchorAt(12, 3) });
    prune(harness, 12);
    // This is the only checkpoint that the node has left.
    harness.step({ type: 'anchor', anchor: anchorAt(9, 2) });
    harness.receive('b', refusal(4, 13, at(3, 1)));
    const [asked] = messagesTo(harness.receive('b', refusal(4, 12, at(3, 1))), 'b');
    expect(asked).toMatchObject({ type: 'catch-up', since: at(12, 3), position: at(12, 3), anchor: null });
  });

  it('announces a newer one only to followers that are still fetching', () => {
    const harness = leads();
    harness.step({ type: 'anchor', anchor: anchorAt(9, 2) });
    prune(harness, 9);
    harness.receive('b', refusal(4, 12, at(3, 1)));
    const [first] = messagesTo(harness.receive('b', refusal(4, 9, at(3, 1))), 'b');
    const effects = harness.step({ type: 'anchor', anchor: anchorAt(12, 3) });
    expect(messages(effects)).toHaveLength(1);
    const [moved] = messagesTo(effects, 'b');
    expect(moved).toMatchObject({ type: 'catch-up', since: at(12, 3), anchor: { at: at(12, 3) } });
    expect(first).not.toMatchObject({ ticket: moved?.type === 'catch-up' ? moved.ticket : 0 });
    // The follower has installed the newer checkpoint, and the remaining entries are replicated normally.
    harness.receive('b', {
      type: 'append-reply',
      term: 4 as never,
      match: 13 as Index,
      refused: null,
      session: 0,
    });
    expect(messages(harness.step({ type: 'anchor', anchor: anchorAt(13, 4) }))).toEqual([]);
  });

  it('knows after a restart that what its agreed checkpoint covers is committed', () => {
    const harness = new EngineHarness({ log: LOG, commit: 6, base: 5 });
    expect(commits(harness.step({ type: 'anchor', anchor: anchorAt(9, 2) }))).toEqual([9]);
    expect(commits(harness.step({ type: 'anchor', anchor: anchorAt(20, 3) }))).toEqual([]);
    expect(harness.engine.view).toMatchObject({ commit: 9, verified: 9, last: at(12, 3) });
    harness.winElection('c');
    harness.completeAllWrites();
    expect(commits(harness.receive('c', ack(4, 13)))).toEqual([13]);
  });
});

describe('checkpoints, at a follower', () => {
  /**
   * The follower has entries 1 to 3 and two entries of a deposed leader. The leader of term 3 has no entries
   * before index 9.
   */
  function behind(log: readonly number[] = [1, 1, 2, 2], term?: number): EngineHarness {
    const harness = new EngineHarness({ log, commit: 3, ...(term === undefined ? {} : { term }) });
    harness.receive('b', asks());
    return harness;
  }

  function asks(changes: Partial<Parameters<typeof catchUp>[0]> = {}): ReturnType<typeof catchUp> {
    const asked = { term: 3, log: LOG, since: at(8, 2), position: 10, commit: 12, more: 2 };
    return catchUp({ ...asked, anchor: anchorAt(9, 2), ...changes });
  }

  it('must install the checkpoint that bridges the gap before it accepts entries or finishes the session', () => {
    const harness = behind();
    expect(harness.engine.session).toMatchObject({
      mustInstall: true,
      lacksEntries: true,
      anchor: anchorAt(9, 2),
      end: at(3, 1),
      position: at(10, 3),
      ceiling: 12,
    });
    const ask = (entries: readonly Entry[]): string | null =>
      refusalOf(harness.step({ type: 'session-append', sessionNumber: 1, entries }));
    expect(ask(sliceLog(4, 6))).toMatch(/gave no term for entry 4/);
    expect(ask(sliceLog(9, 10))).toMatch(/does not follow 3/);
    expect(
      refusalOf(harness.step({ type: 'session-finish', sessionNumber: 1, at: at(5, 2) })),
    ).not.toBeNull();
  });

  it('refuses, with a hint, if nothing bridges the gap', () => {
    for (const anchor of [undefined, anchorAt(7, 2), anchorAt(11, 3)]) {
      const harness = new EngineHarness({ log: [1, 1] });
      const message = { ...asks(), anchor: anchor ?? null };
      expect(messages(harness.receive('b', message))).toMatchObject([
        { refused: { prev: 8, hint: at(3, 1) } },
      ]);
      expect(harness.engine.session).toBeNull();
    }
  });

  it('refuses an invalid checkpoint', () => {
    for (const anchor of [anchorAt(9, 3), anchorAt(13, 3)]) {
      const harness = new EngineHarness();
      const effects = harness.receive('b', { ...asks(), anchor });
      expect(harness.engine.session).toBeNull();
      expect(effects.filter((effect) => effect.type === 'note')).toHaveLength(1);
    }
  });

  it('H39: installs by one write, which alone makes the checkpoint committed', () => {
    const harness = behind([1, 1, 2, 2], 3);
    const effects = install(harness, anchorAt(9, 2));
    expect(refusalOf(effects)).toBeNull();
    expect(resets(effects)).toMatchObject([
      {
        cursor: at(9, 2),
        hardState: { term: 3, vote: null, commit: 9, doubt: false },
        configuration: { index: 1 },
      },
    ]);
    expect(persists(effects)).toEqual([]);
    expect(commits(effects)).toEqual([]);
    expect(harness.engine.view).toMatchObject({ commit: 3, durable: 3, last: at(9, 2) });
    expect(harness.engine.base).toEqual(at(9, 2));
    expect(refusalOf(install(harness, anchorAt(9, 2)))).toMatch(/is being installed/);
    const done = harness.completeAllWrites();
    expect(commits(done)).toEqual([9]);
    expect(messages(done)).toMatchObject([{ type: 'append-reply', match: 9, session: 7 }]);
    expect(harness.engine.session).toMatchObject({ mustInstall: false, end: at(9, 2) });
    // Later entries are fetched normally, and join up with those that the leader sent meanwhile.
    harness.step({ type: 'session-append', sessionNumber: 1, entries: sliceLog(10, 10) });
    harness.completeAllWrites();
    const finished = harness.step({ type: 'session-finish', sessionNumber: 1, at: at(10, 3) });
    expect(refusalOf(finished)).toBeNull();
    expect(persists(finished)).toMatchObject([{ entries: [{ index: 11 }, { index: 12 }] }]);
  });

  it('keeps what the leader sent if a checkpoint beyond the position is installed', () => {
    const harness = behind();
    harness.receive(
      'b',
      asks({ ticket: 8, since: at(10, 3), position: 11, more: 1, anchor: anchorAt(11, 3) }),
    );
    install(harness, anchorAt(11, 3));
    harness.completeAllWrites();
    const finished = harness.step({ type: 'session-finish', sessionNumber: 1, at: at(11, 3) });
    expect(refusalOf(finished)).toBeNull();
    expect(persists(finished)).toMatchObject([{ entries: [{ index: 12 }] }]);
  });

  it('group time does not go back behind an installed checkpoint', () => {
    const harness = behind();
    install(harness, anchorAt(9, 2));
    harness.completeAllWrites();
    const [first] = harness
      .winElection()
      .flatMap((effect) => (effect.type === 'persist' ? effect.entries : []));
    expect(first?.index).toBe(10);
    expect(first?.stamp).toBeGreaterThanOrEqual(77);
  });

  it('H38, H45: a pending write vouches for nothing that the install truncated', () => {
    const harness = new EngineHarness({ log: [1, 1], commit: 3 });
    // Entries 4 and 5 of term 2 are being written when the leader of term 3 contradicts them.
    harness.receive('b', append(2, at(3, 1), [2, 2]), 'slow');
    harness.receive('c', asks(), 'slow');
    expect(refusalOf(install(harness, anchorAt(9, 2)))).toBeNull();
    const last = harness.writes.at(-1) ?? 0;
    const before = harness.writes.slice(0, -1).flatMap(() => harness.completeWrite());
    for (const message of messages(before)) expect(message).not.toMatchObject({ match: 5 });
    expect(harness.engine.view.durable).toBe(3);
    expect(harness.writes).toEqual([last]);
    harness.completeWrite();
    expect(harness.engine.view).toMatchObject({ durable: 9, commit: 9 });
  });

  it('commits no entry that a pending install has removed from the log', () => {
    const harness = new EngineHarness({ log: [1, 1], commit: 3, term: 3 });
    harness.receive('b', append(3, at(3, 1), [1, 1], 5), 'slow');
    harness.receive('b', asks({ since: at(3, 1) }), 'slow');
    expect(refusalOf(install(harness, anchorAt(9, 2)))).toBeNull();
    expect(commits(harness.completeAllWrites())).toEqual([9]);
  });

  it('H36: keeps what it acknowledged beyond the checkpoint', () => {
    // After a restart, the node holds the leader's whole log but knows only that entry 3 is committed.
    const harness = new EngineHarness({ log: [...LOG.slice(0, 9)], commit: 3 });
    harness.receive('b', asks({ since: at(3, 1), position: 11, commit: 12, more: 0 }));
    expect(harness.engine.session).toMatchObject({ mustInstall: false, end: at(10, 3) });
    const effects = install(harness, anchorAt(9, 2));
    expect(resets(effects)).toHaveLength(1);
    expect(harness.engine.view).toMatchObject({ last: at(10, 3), durable: 10, verified: 10 });
    const done = harness.completeAllWrites();
    expect(commits(done)).toEqual([9]);
    expect(harness.engine.session).toMatchObject({ end: at(10, 3) });
    expect(harness.engine.termAt(10 as Index)).toBe(3);
  });

  it('H22: installs nothing that it already has', () => {
    const harness = new EngineHarness({ log: [...LOG.slice(0, 8)], commit: 9 });
    harness.receive('b', asks({ since: at(9, 2), position: 11, more: 0, anchor: anchorAt(9, 2) }));
    const sessionNumber = harness.engine.session?.sessionNumber ?? 0;
    expect(harness.engine.mayInstall(sessionNumber, anchorAt(9, 2))).toMatch(/commit index, 9/);
    expect(resets(install(harness, anchorAt(9, 2)))).toEqual([]);
  });

  it('accepts every announced checkpoint, by index and root, and moves to the newest', () => {
    const harness = behind();
    for (const [i, index] of [10, 11, 12].entries()) {
      const since = at(index, 3);
      harness.receive(
        'b',
        asks({ ticket: 8 + i, since, position: index, more: 0, anchor: anchorAt(index, 3) }),
      );
    }
    expect(harness.engine.session).toMatchObject({ anchor: anchorAt(12, 3), position: at(12, 3) });
    const may = (anchor: Anchor): string | null => harness.engine.mayInstall(1, anchor);
    expect(may(anchorAt(8, 2))).toMatch(/not among those/);
    expect(may(anchorAt(9, 2))).toBeNull();
    for (const index of [10, 11, 12]) expect(may(anchorAt(index, 3))).toBeNull();
    expect(may({ ...anchorAt(12, 3), root: anchorAt(9, 2).root })).toMatch(/not among those/);
    expect(harness.engine.mayInstall(2, anchorAt(12, 3))).toMatch(/session 2 has ended/);
    // After an older checkpoint is installed, the term table of an older catch-up request still applies.
    install(harness, anchorAt(10, 3));
    harness.completeAllWrites();
    expect(
      refusalOf(harness.step({ type: 'session-append', sessionNumber: 1, entries: sliceLog(11, 12) })),
    ).toBeNull();
    expect(harness.engine.session).toMatchObject({ mustInstall: false, end: at(12, 3) });
  });

  it('H24: needs no install under a new leader whose log reaches further back', () => {
    const harness = behind();
    const log = [...LOG, 4];
    harness.receive(
      'c',
      catchUp({ term: 4, log, since: at(1, 1), position: 12, commit: 12, anchor: anchorAt(5, 1) }),
    );
    expect(harness.engine.session).toMatchObject({
      sessionNumber: 1,
      mustInstall: false,
      anchor: anchorAt(9, 2),
    });
    expect(
      refusalOf(harness.step({ type: 'session-append', sessionNumber: 1, entries: sliceLog(4, 6) })),
    ).toBeNull();
    expect(persists(harness.step({ type: 'turn-end' }))).toEqual([]);
    expect(harness.engine.session?.end).toEqual(at(6, 2));
  });

  it('H36: keeps fetched entries that the log already holds, under a leader whose log reaches further back', () => {
    const harness = behind([1, 1, 1, 1, 2, 2]);
    expect(harness.engine.session).toMatchObject({ end: at(3, 1), mustInstall: true });
    // This leader has a lower commit index, and its term table covers the log only that far.
    harness.receive('c', catchUp({ term: 4, log: [...LOG, 4], since: at(3, 1), position: 5 }));
    expect(harness.engine.session).toMatchObject({ end: at(5, 1), mustInstall: false, position: at(10, 3) });
    const effects = harness.step({ type: 'session-append', sessionNumber: 1, entries: sliceLog(6, 10) });
    expect(refusalOf(effects)).toBeNull();
    expect(persists(effects)).toMatchObject([{ truncateFrom: null, entries: [{ index: 8 }, {}, {}] }]);
    expect(harness.engine.session?.end).toEqual(at(10, 3));
  });

  it('H44: a term table that ends before the installed checkpoint takes nothing from the previous table', () => {
    const harness = behind();
    install(harness, anchorAt(9, 2));
    harness.completeAllWrites();
    harness.receive('c', catchUp({ term: 4, log: [...LOG, 4], since: at(3, 1), position: 6, through: 6 }));
    expect(
      refusalOf(harness.step({ type: 'session-append', sessionNumber: 1, entries: sliceLog(10, 12) })),
    ).toBeNull();
    expect(harness.engine.session?.end).toEqual(at(12, 3));
  });

  it('H32: a reset that fails on a full disk leaves the log as the store has it', () => {
    const harness = behind();
    const [reset] = resets(install(harness, anchorAt(9, 2)));
    const shape = createLogMetadata(harness.entries);
    const effects = harness.step({ type: 'disk-full', seq: reset?.seq ?? 0, shape });
    expect(sessionEndReasons(effects)).toEqual(['disk-full']);
    expect(commits(effects)).toEqual([]);
    expect(harness.engine.view).toMatchObject({ last: at(5, 2), commit: 3, durable: 5, isDiskFull: true });
    expect(harness.engine.base).toEqual(at(0, 0));
    // The completion of a refused write is ignored.
    expect(commits(harness.completeAllWrites())).toEqual([]);
    harness.step({ type: 'space-back' });
    harness.receive('b', asks({ ticket: 9 }));
    expect(refusalOf(install(harness, anchorAt(9, 2), 2))).toBeNull();
  });

  it('H39: restarts from a log that was reset, and accepts the following entries', () => {
    const harness = new EngineHarness({ log: LOG.slice(0, 8), base: 9, commit: 0 });
    expect(harness.engine.view).toMatchObject({
      commit: 9,
      last: at(9, 2),
      durable: 9,
      configurationIndex: 1,
    });
    // An old append that ends below the log's base changes nothing, and is acknowledged.
    expect(messages(harness.receive('b', append(3, at(2, 1), [1, 1])))).toMatchObject([
      { match: 9, refused: null },
    ]);
    const next = { ...append(3, at(9, 2), [], 10), entries: sliceLog(10, 11), logEnd: 12 as Index };
    expect(commits(harness.receive('b', next))).toEqual([10]);
    expect(harness.engine.view.last).toEqual(at(11, 3));
  });

  it('adopts the checkpoint’s configuration immediately, and no other kind of entry', () => {
    const harness = behind();
    const [other] = sliceLog(2, 2);
    if (other === undefined) throw new Error('there is an entry 2');
    const wrong = { type: 'session-install', sessionNumber: 1, anchor: anchorAt(9, 2), stamp: 0 } as const;
    expect(refusalOf(harness.step({ ...wrong, configuration: other }))).toMatch(/has no configuration/);
    expect(harness.engine.base).toEqual(at(0, 0));
    const grown = { ...genesis(configuration(['a', 'b', 'c', 'd'])), index: 4 as Index };
    const effects = harness.step({ ...wrong, configuration: grown });
    expect(effects).toContainEqual(
      expect.objectContaining({ type: 'configuration', index: 4, committed: false }),
    );
    expect(harness.engine.view.configuration.voters).toHaveLength(4);
    expect(harness.completeAllWrites()).toContainEqual(
      expect.objectContaining({ type: 'configuration', index: 4, committed: true }),
    );
  });
});
