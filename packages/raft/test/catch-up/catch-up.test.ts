import { cursor, type Index, type SessionPoll, SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { createEntries } from './support/engine-session.ts';
import { report } from './support/report.ts';
import { type Script, ScriptedStrategy, type Session, type SessionCx } from './support/strategy.ts';
import { peer, World } from './support/world.ts';

const failing = (why = 'no peer has it'): Partial<Session> => ({
  poll: () => ({ failed: new SmaltiError('CANNOT_SYNC', why) }),
});

describe('a session', () => {
  it('is created by the preferred strategy during a turn, with the leader’s entries', async () => {
    const seen: unknown[] = [];
    const first = new ScriptedStrategy('first', {
      createSession: (cx, position, commit, entries) =>
        seen.push(position, commit, entries.length, cx.leader(), cx.position, cx.ceiling, cx.verified),
    });
    const second = new ScriptedStrategy('second');
    const world = new World([first, second]);
    const engineSession = world.open([1, 1, 1, 2, 2, 2], 4);
    expect(first.contexts).toHaveLength(0);
    world.host.openSession(engineSession, 6 as Index, createEntries(5, [2, 2]));
    await world.run();
    expect(seen).toEqual([cursor(2, 4), 6, 2, 'n2', cursor(2, 4), 6, cursor(1, 2)]);
    expect(second.contexts).toHaveLength(0);
    expect(world.host.status()).toMatchObject({
      session: { strategy: 'first', epoch: 1, since: 0, ceiling: 6, progress: null },
      failure: null,
      totals: { sessions: 1, done: 0, failed: 0 },
    });
  });

  it('still knows its leader after the leader is gone', async () => {
    const sync = new ScriptedStrategy('replay');
    const world = new World([sync]);
    world.open();
    world.leader = null;
    await world.run();
    expect(sync.cx.leader()).toBe('n2');
    world.leader = peer('n3');
    expect(sync.cx.leader()).toBe('n3');
  });

  it('is not created before a leader is known', async () => {
    const sync = new ScriptedStrategy('replay', { createSession: (cx) => cx.leader() });
    const world = new World([sync]);
    world.leader = null;
    world.open();
    await world.run(1_000);
    expect(sync.contexts).toHaveLength(0);
    expect(world.turns).toBeLessThan(5);
    world.leader = peer('n3');
    world.host.sessionMoved();
    world.turn();
    expect(sync.cx.leader()).toBe('n3');
    expect(world.logTexts('warn')).toEqual([]);
  });

  it('catches up, is done where the log durably ends, and is closed', async () => {
    let done = false;
    const sync: ScriptedStrategy = new ScriptedStrategy('replay', {
      session: { poll: (cx) => (done ? { done: cx.verified } : 'pending') },
    });
    const world = new World([sync]);
    const engineSession = world.open();
    await world.run();
    sync.cx.append(createEntries(3, [1, 2, 2, 2]), () => {
      done = true;
    });
    engineSession.completeWrite();
    await world.run();
    expect(sync.calls.at(-1)).toBe('session 1 close');
    expect(sync.count('session 1 close')).toBe(1);
    expect(world.host.status()).toMatchObject({
      session: null,
      failure: null,
      last: { strategy: 'replay', bytes: 0 },
      totals: { done: 1, entries: 4 },
    });
    expect(world.logTexts('warn')).toEqual([]);
  });

  it('is polled when its position or ceiling rises, and is notified of the leader’s entries', async () => {
    const reported: unknown[] = [];
    const sync = new ScriptedStrategy('replay', {
      session: { buffer: (position, count, bytes) => reported.push(position, count, bytes) },
    });
    const world = new World([sync]);
    world.open();
    await world.run();
    const polls = sync.count('session 1 poll');
    world.host.sessionMoved();
    await world.run();
    expect(sync.count('session 1 poll')).toBe(polls + 1);
    world.host.buffered(cursor(2, 6), 3, 120);
    await world.run();
    expect(reported).toEqual([cursor(2, 6), 3, 120]);
    expect(world.host.status().totals.buffered).toBe(3);
  });

  it.each(['elected', 'replication', 'disk-full'] as const)('is closed when it ends: %s', async (why) => {
    const sync = new ScriptedStrategy('replay');
    const world = new World([sync]);
    const engineSession = world.open();
    await world.run();
    world.host.sessionOver(engineSession.sessionNumber + 1, why);
    expect(sync.count('session 1 close')).toBe(0);
    world.host.sessionOver(engineSession.sessionNumber, why);
    world.host.sessionOver(engineSession.sessionNumber, why);
    await world.run(120_000);
    expect(sync.calls.at(-1)).toBe('session 1 close');
    expect(sync.count('session 1 close')).toBe(1);
    expect(world.host.status()).toMatchObject({ session: null, failure: null, totals: { failed: 0 } });
  });

  it.each([
    ['replication', 700, { strategy: 'replay', bytes: 700 }],
    ['replication', 0, undefined],
    ['disk-full', 700, undefined],
  ] as const)('that ends by %s after %i bytes leaves %o as the last catch-up', async (why, bytes, last) => {
    const sync = new ScriptedStrategy('replay');
    const world = new World([sync]);
    const { sessionNumber } = world.open();
    await world.run();
    sync.cx.report(report(bytes));
    expect(world.host.status().last).toBeUndefined();
    world.host.sessionOver(sessionNumber, why);
    expect(world.host.status().last).toEqual(last);
  });

  it('is replaced by a newer one', async () => {
    const sync = new ScriptedStrategy('replay');
    const world = new World([sync]);
    world.open();
    await world.run();
    world.open();
    await world.run();
    expect(sync.count('session 1 close')).toBe(1);
    expect(sync.calls.indexOf('session 1 close')).toBeLessThan(sync.calls.indexOf('createSession 2'));
    expect(() => sync.contexts[0]?.append([], () => {})).toThrow(/has ended/);
  });

  it('is not created without strategies', async () => {
    const world = new World([]);
    world.open();
    await world.run(60_000);
    expect(world.host.status()).toMatchObject({ session: null, failure: null });
  });
});

describe('a session that fails', () => {
  const throwing = (method: string): Script => {
    const fail = (): never => {
      throw new Error('planted');
    };
    if (method === 'createSession') return { createSession: fail };
    if (method === 'receive') return { session: { receive: fail } };
    if (method === 'unreadable') return { session: { unreadable: fail } };
    if (method === 'buffer') return { session: { buffer: fail } };
    if (method === 'completed') {
      return { createSession: (cx) => cx.start(async () => 1, 'work'), session: { completed: fail } };
    }
    if (method === 'the callback of append') return { createSession: (cx) => cx.append([], fail) };
    if (method === 'the callback of read') {
      return { createSession: (cx) => cx.log.read(1 as Index, 2 as Index, 100, fail) };
    }
    return { session: { poll: fail } };
  };

  it.each([
    'createSession',
    'poll',
    'receive',
    'unreadable',
    'buffer',
    'completed',
    'the callback of append',
    'the callback of read',
  ])('by a throw in %s gives way to the next strategy at once', async (method) => {
    const bad = new ScriptedStrategy('bad', throwing(method));
    const good = new ScriptedStrategy('good');
    const world = new World([bad, good]);
    world.bond('n2', [{ strategy: 'bad', min: 1, max: 1, signature: 'test/bad/1' }]);
    world.open();
    await world.run();
    const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
    world.host.received(peer('n2'), { strategy: 'bad', version: 1, bytes: encode('1:hello') });
    world.host.received(peer('n2'), { strategy: 'bad', version: 1, bytes: encode('nonsense') });
    world.host.buffered(cursor(2, 6), 1, 40);
    for (const answer of world.log.reads) answer();
    await world.run();
    expect(good.contexts).toHaveLength(1);
    expect(bad.count('session 1 close')).toBe(method === 'createSession' ? 0 : 1);
    expect(world.logTexts('warn').filter((text) => text.includes('next strategy'))).toEqual([
      `bad: ${method} threw: planted: trying the next strategy`,
    ]);
    expect(world.host.status()).toMatchObject({ session: { strategy: 'good' }, totals: { failed: 1 } });
    expect([...bad.overlaps, ...good.overlaps]).toEqual([]);
  });

  it.each([
    ['its own verdict', failing(), 'no peer has it'],
    ['an invalid result', { poll: () => 'maybe' as never }, 'it returned an invalid result'],
    ['no answer', { poll: () => undefined as never }, 'it returned an invalid result'],
    [
      'a done that is not a cursor',
      { poll: () => ({ done: null }) as never },
      'it returned an invalid result',
    ],
    ['a promise', { poll: () => Promise.reject(new Error('lost')) as never }, 'must be synchronous'],
    ['a false done', { poll: () => ({ done: cursor(2, 6) }) }, 'it reported done at 6 (term 2)'],
    ['a premature done', { poll: (cx: SessionCx) => ({ done: cx.verified }) }, '6 has to be reached'],
  ])('by %s names the strategy and the reason', async (_, session, why) => {
    const bad = new ScriptedStrategy('bad', { session });
    const world = new World([bad]);
    world.open();
    await world.run();
    const { failure } = world.host.status();
    expect(failure).toMatchObject({ code: 'CANNOT_SYNC', strategy: 'bad' });
    expect(failure?.message).toMatch(/^bad: /);
    expect(failure?.message).toContain(why);
    expect(bad.count('session 1 close')).toBe(1);
  });

  it.each([
    ['nothing', () => undefined],
    ['no session', () => ({})],
    ['a promise', () => Promise.reject(new Error('lost'))],
  ])('because createSession returned %s is named', async (_, made) => {
    const bad = new ScriptedStrategy('bad');
    bad.createSession = made as never;
    const world = new World([bad]);
    world.open();
    await world.run();
    expect(world.host.status().failure?.message).toMatch(/^bad: createSession threw: /);
  });

  it('by throwing in close is logged by name, and still closed', async () => {
    const bad = new ScriptedStrategy('bad', {
      session: {
        close: () => {
          throw new Error('planted');
        },
      },
    });
    const world = new World([bad]);
    const engineSession = world.open();
    await world.run();
    world.host.sessionOver(engineSession.sessionNumber, 'elected');
    expect(world.logTexts('warn')).toEqual(['bad: close of a session that has ended threw: planted']);
    await world.run(60_000);
    expect(bad.count('session 1 close')).toBe(1);
  });
});

describe('a session without progress', () => {
  it('is ended when the deadline has passed', async () => {
    const sync = new ScriptedStrategy('replay');
    const world = new World([sync], { stallMs: 500 });
    world.open();
    await world.run(499);
    expect(world.host.status().session).not.toBeNull();
    await world.run(1);
    expect(world.host.status().failure?.message).toBe('replay: no progress for 500 ms');
    expect(sync.count('session 1 close')).toBe(1);
  });

  it('has 30 seconds by default', async () => {
    const world = new World([new ScriptedStrategy('replay')]);
    world.open();
    await world.run(29_999);
    expect(world.host.status().session).not.toBeNull();
    await world.run(1);
    expect(world.host.status().session).toBeNull();
  });

  it('is not ended while bytes or entries grow', async () => {
    const sync = new ScriptedStrategy('replay');
    const world = new World([sync], { stallMs: 500 });
    const engineSession = world.open();
    await world.run(400);
    sync.cx.report(report(10));
    await world.run(400);
    sync.cx.append(createEntries(3, [1]), () => {});
    await world.run(400);
    expect(world.host.status().session).not.toBeNull();
    // Neither a repeated report nor existing data counts as progress.
    sync.cx.report(report(10));
    sync.cx.append(createEntries(3, [1]), () => {});
    sync.cx.append(createEntries(5, [1]), () => {});
    engineSession.completeWrite();
    await world.run(100);
    expect(world.host.status().session).toBeNull();
  });

  it('cannot run forever on its own progress reports', async () => {
    const sync = new ScriptedStrategy('replay');
    const world = new World([sync], { stallMs: 500 });
    const engineSession = world.open();
    await world.run(400);
    sync.cx.append(createEntries(3, [1]), () => {});
    engineSession.completeWrite();
    for (let i = 1; i < 25; i++) {
      sync.cx.report(report(i));
      await world.run(400);
      expect(world.host.status().session).not.toBeNull();
    }
    sync.cx.report(report(25));
    await world.run(400);
    expect(world.host.status().failure?.message).toMatch(/any of the missing entries for 10000 ms/);
  });

  it('is ended even if it always wants to be polled again', async () => {
    const sync = new ScriptedStrategy('busy', { session: { poll: () => 'again' } });
    const world = new World([sync], {
      stallMs: 500,
      tune: (port) => {
        // In this test, event loop turns take time, as they do in production.
        const { clock, scheduler } = port.platform;
        const late = { ...scheduler, nextTurn: (work: () => void) => void clock.setTimer(1, work) };
        port.platform = { ...port.platform, scheduler: late };
      },
    });
    world.open();
    await world.run(600);
    expect(world.host.status().failure?.message).toBe('busy: no progress for 500 ms');
  });
});

describe('when every strategy has failed', () => {
  it('each is tried once, in order, and then all again after a pause that doubles to 30 seconds', async () => {
    const first = new ScriptedStrategy('first', { session: failing('first reason') });
    const second = new ScriptedStrategy('second', { session: failing('second reason') });
    const world = new World([first, second]);
    world.open();
    await world.run();
    expect(first.contexts).toHaveLength(1);
    expect(second.contexts).toHaveLength(1);
    expect(world.host.status()).toMatchObject({
      session: null,
      failure: { code: 'CANNOT_SYNC', message: 'second: second reason', strategy: 'second' },
      totals: { sessions: 2, failed: 2 },
    });
    expect(world.logTexts('warn').at(-1)).toContain('this node cannot catch up: second: second reason');
    const at: number[] = [];
    let known = 1;
    while (world.sim.now < 200_000) {
      await world.run(100);
      if (first.contexts.length > known) at.push(world.sim.now);
      known = first.contexts.length;
    }
    const pauses = at.map((time, i) => time - (at[i - 1] ?? 0));
    expect(pauses.slice(0, 11)).toEqual([
      100, 200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 30_000, 30_000,
    ]);
    expect(second.contexts).toHaveLength(first.contexts.length);
  });

  it('the pause is at most 5 seconds while any of them meets a full disk', async () => {
    let failed = new SmaltiError('STORAGE_FULL', 'no space is left');
    const first = new ScriptedStrategy('first', { session: { poll: () => ({ failed }) } });
    const world = new World([first, new ScriptedStrategy('second', { session: failing() })]);
    world.open();
    await world.run(60_000);
    const tries = first.contexts.length;
    failed = new SmaltiError('CANNOT_SYNC', 'nobody answers');
    await world.run(5_000);
    expect(first.contexts).toHaveLength(tries + 1);
    await world.run(20_000);
    expect(first.contexts).toHaveLength(tries + 1);
  });

  it('the backoff resets after verified progress', async () => {
    let append = false;
    const sync: ScriptedStrategy = new ScriptedStrategy('replay', {
      createSession: (cx) => {
        if (append) cx.append(createEntries(3, [1]), () => {});
      },
      session: failing(),
    });
    const world = new World([sync]);
    world.open();
    await world.run(3_000);
    append = true;
    await world.run(150);
    expect(sync.contexts).toHaveLength(6);
    append = false;
    await world.run(100);
    expect(sync.contexts).toHaveLength(7);
  });

  it('the backoff resets after a successful session, even if it had nothing to fetch', async () => {
    const failed: SessionPoll = { failed: new SmaltiError('CANNOT_SYNC', 'nobody answers') };
    let answer: SessionPoll = failed;
    const sync = new ScriptedStrategy('replay', { session: { poll: () => answer } });
    const world = new World([sync]);
    world.open([1, 1]);
    await world.run(3_000);
    answer = { done: cursor(1, 2) };
    await world.run(200);
    expect(world.host.status()).toMatchObject({ failure: null, totals: { sessions: 6, done: 1 } });
    answer = failed;
    world.open();
    await world.run(100);
    expect(sync.contexts).toHaveLength(8);
  });

  it('nothing is retried after the session has ended', async () => {
    const sync = new ScriptedStrategy('replay', { session: failing() });
    const world = new World([sync]);
    const engineSession = world.open();
    await world.run();
    world.host.sessionOver(engineSession.sessionNumber, 'replication');
    await world.run(60_000);
    expect(sync.contexts).toHaveLength(1);
    expect(world.host.status().failure).toBeNull();
  });

  it('the leader’s entries are passed on only while they still follow the position', async () => {
    const shown: number[] = [];
    const sync = new ScriptedStrategy('replay', {
      createSession: (_cx, _position, _commit, entries) => shown.push(entries.length),
      session: failing(),
    });
    const world = new World([sync]);
    const engineSession = world.open([1, 1, 1, 2, 2, 2], 4);
    world.host.openSession(engineSession, 6 as Index, createEntries(5, [2]));
    await world.run();
    engineSession.position = cursor(2, 6);
    await world.run(100);
    expect(shown).toEqual([1, 0]);
  });
});
