import { cursor, type Index } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { encodeSyncEntry } from '../../src/catch-up/sync-entry-payload.ts';
import { createEntries } from './support/engine-session.ts';
import { type ProviderCx, ScriptedStrategy } from './support/strategy.ts';
import { catchErrorCode, peer, World } from './support/world.ts';

const polling = (name: string, poll: (cx: ProviderCx) => 'pending' | 'again'): ScriptedStrategy =>
  new ScriptedStrategy(name, { provider: { poll } });

describe('a background task', () => {
  const setup = (): { world: World; sync: ScriptedStrategy; reported: string[] } => {
    const reported: string[] = [];
    const sync = new ScriptedStrategy('a', {
      session: {
        completed: (tag, outcome) =>
          reported.push(
            `${tag} ${outcome.ok ? String(outcome.value) : String((outcome.error as Error).message)}`,
          ),
      },
    });
    const world = new World([sync]);
    world.open();
    return { world, sync, reported };
  };

  it('is logged if it rejects and the strategy has no method completed', async () => {
    const start = (cx: Pick<ProviderCx, 'start'>): void => {
      cx.start(async () => 1, 'good');
      cx.start(() => Promise.reject(new Error('planted')), 'bad');
    };
    const world = new World([new ScriptedStrategy('a', { createProvider: start, createSession: start })]);
    world.open();
    await world.run();
    expect(world.logTexts('warn').toSorted()).toEqual([
      'a: the task bad of its provider failed: planted',
      'a: the task bad of its session failed: planted',
    ]);
  });

  it('is delivered in the order in which it settles, and causes a poll', async () => {
    const { world, sync, reported } = setup();
    await world.run();
    const waits = new Map<string, (value: string) => void>();
    const start = (tag: string): void =>
      sync.cx.start(() => new Promise((resolve) => waits.set(tag, resolve)), tag);
    start('first');
    start('second');
    waits.get('second')?.('2');
    await world.run();
    expect(sync.calls.slice(-2)).toEqual(['session 1 completed', 'session 1 poll']);
    waits.get('first')?.('1');
    await world.run();
    expect(reported).toEqual(['second 2', 'first 1']);
  });

  it('that throws or rejects is delivered as an error', async () => {
    const { world, sync, reported } = setup();
    await world.run();
    sync.cx.start(() => {
      throw new Error('at once');
    }, 'throw');
    sync.cx.start(() => Promise.reject(new Error('later')), 'reject');
    sync.cx.start((() => 5) as never, 'value');
    expect(catchErrorCode(() => sync.cx.start(undefined as never, 'none'))).toBe('TypeError');
    await world.run();
    expect([...reported].sort()).toEqual(['reject later', 'throw at once', 'value 5']);
  });

  it('is aborted at the end, and its result is not delivered afterwards', async () => {
    const { world, sync, reported } = setup();
    await world.run();
    let aborted = 0;
    let settle = (): void => {};
    sync.cx.start((signal) => {
      signal.addEventListener('abort', () => {
        aborted += 1;
      });
      return new Promise<void>((resolve) => {
        settle = resolve;
      });
    }, 'late');
    sync.cx.start(async (signal) => {
      await Promise.resolve();
      signal.throwIfAborted();
    }, 'lost');
    world.host.sessionOver(1, 'elected');
    expect(aborted).toBe(1);
    settle();
    await world.run(1_000);
    expect(reported).toEqual([]);
    expect(sync.calls.at(-1)).toBe('session 1 close');
  });

  it('cannot crash the node with an abort listener that throws', async () => {
    const { world, sync } = setup();
    await world.run();
    const received: string[] = [];
    const { cx } = sync;
    cx.start((signal) => {
      const removed = (): void => void received.push('removed');
      signal.addEventListener('abort', removed);
      signal.removeEventListener('abort', removed);
      signal.addEventListener('abort', { handleEvent: () => received.push('object') } as never);
      signal.addEventListener('abort', () => received.push(String(cx.committed)), { once: true });
      signal.addEventListener('abort', () => received.push(signal.reason.code));
      return new Promise(() => {});
    }, 'careless');
    world.host.sessionOver(1, 'elected');
    await world.run();
    expect(received).toEqual(['object', 'CONTEXT_REVOKED']);
    expect(world.logTexts('warn')[0]).toContain('a: an abort listener of a session that has ended threw');
  });

  it('is limited while its results are undelivered', async () => {
    const { world, sync, reported } = setup();
    await world.run();
    let settle = (): void => {};
    const wait = new Promise<void>((resolve) => {
      settle = resolve;
    });
    for (let i = 0; i < 64; i++) sync.cx.start(() => wait, `${i}`);
    expect(catchErrorCode(() => sync.cx.start(() => wait, 'more'))).toBe('SYNC_REFUSED');
    settle();
    await world.run();
    expect(reported).toHaveLength(64);
    expect(catchErrorCode(() => sync.cx.start(() => wait, 'more'))).toBe('nothing');
  });

  it('may use the context, which is revoked after the end', async () => {
    const codes: string[] = [];
    const { world, sync } = setup();
    await world.run();
    const { cx } = sync;
    let go = (): void => {};
    const wait = new Promise<void>((resolve) => {
      go = resolve;
    });
    cx.start(async () => {
      codes.push(catchErrorCode(() => cx.append(createEntries(3, [1]), () => {})));
      await wait;
      for (let i = 0; i < 3; i++)
        codes.push(catchErrorCode(() => cx.append(createEntries(4, [2]), () => {})));
      cx.append(createEntries(4, [2]), () => {});
    }, 'append');
    world.host.sessionOver(1, 'replication');
    go();
    await world.run();
    expect(codes).toEqual(['nothing', 'CONTEXT_REVOKED', 'CONTEXT_REVOKED', 'CONTEXT_REVOKED']);
    expect(world.log.last.index).toBe(3);
  });

  it('that ends the session during a context call is not called re-entrantly', async () => {
    const order: string[] = [];
    const sync: ScriptedStrategy = new ScriptedStrategy('a', {
      session: { close: () => order.push('close') },
    });
    const world = new World([sync]);
    const engineSession = world.open();
    await world.run();
    Object.assign(engineSession, {
      setCommitted: () => {
        world.host.sessionOver(1, 'disk-full');
        return null;
      },
    });
    const { cx } = sync;
    cx.start(async () => {
      await undefined;
      cx.setCommitted(cursor(1, 2));
      order.push('after');
    }, 'work');
    await world.run();
    expect(order).toEqual(['after', 'close']);
  });
});

describe('wakeAfter', () => {
  it('polls once, at the earliest requested time', async () => {
    const at: number[] = [];
    const sync = polling('a', (cx) => {
      at.push(cx.clock.now());
      return 'pending';
    });
    const world = new World([sync]);
    await world.run();
    sync.providerCx?.wakeAfter(50);
    sync.providerCx?.wakeAfter(20);
    sync.providerCx?.wakeAfter(80);
    await world.run(200);
    expect(at).toEqual([0, 20]);
    sync.providerCx?.wakeAfter(10);
    await world.run(50);
    expect(at).toEqual([0, 20, 210]);
  });

  it.each([-1, Number.NaN, Number.POSITIVE_INFINITY, 'x' as never])('refuses %s', (ms) => {
    const sync = new ScriptedStrategy('a');
    new World([sync]);
    expect(catchErrorCode(() => sync.providerCx?.wakeAfter(ms))).toBe('RangeError');
  });

  it('may be called any number of times, with any delay, and ends with its owner', async () => {
    const sync = new ScriptedStrategy('a');
    const world = new World([sync]);
    world.open();
    await world.run();
    const polls = sync.count('session 1 poll');
    for (let i = 100_000; i > 0; i--) sync.cx.wakeAfter(i);
    sync.cx.wakeAfter(Number.MAX_SAFE_INTEGER);
    world.host.sessionOver(1, 'elected');
    await world.run(200_000);
    expect(sync.count('session 1 poll')).toBe(polls);
  });
});

describe('a turn', () => {
  it('polls at most 16 times, and continues in a later turn', () => {
    let polls = 0;
    const world = new World([
      polling('a', () => {
        polls += 1;
        return polls < 40 ? 'again' : 'pending';
      }),
    ]);
    world.sim.step();
    expect(polls).toBe(16);
    while (world.sim.step());
    expect(polls).toBe(40);
    expect(world.turns).toBe(3);
  });

  it('ends at its time limit, and every other strategy gets its own', () => {
    const polls: Record<string, number> = { busy: 0, other: 0, session: 0 };
    let now = 0;
    const busy = polling('busy', () => {
      now += 3;
      polls.busy = (polls.busy ?? 0) + 1;
      return 'again';
    });
    const other = new ScriptedStrategy('other', {
      provider: {
        poll: () => {
          polls.other = (polls.other ?? 0) + 1;
          return 'again';
        },
      },
      session: {
        poll: () => {
          polls.session = (polls.session ?? 0) + 1;
          return 'again';
        },
      },
    });
    const world = new World([other, busy], {
      tune: (port) => {
        const { clock } = port.platform;
        port.platform = { ...port.platform, clock: { ...clock, now: () => now, setTimer: clock.setTimer } };
      },
    });
    world.open();
    world.turn();
    expect(polls).toEqual({ other: 16, busy: 2, session: 16 });
    world.turn();
    expect(polls).toEqual({ other: 32, busy: 4, session: 32 });
  });

  it('delivers no more callbacks after its time limit, and the rest in the next turn', () => {
    let now = 0;
    const reported: number[] = [];
    const receive = (): boolean => {
      reported.push(now);
      now += 3;
      return true;
    };
    const world = new World([new ScriptedStrategy('busy', { provider: { receive } })], {
      tune: (port) => {
        const { clock } = port.platform;
        port.platform = { ...port.platform, clock: { ...clock, now: () => now, setTimer: clock.setTimer } };
      },
    });
    world.bond('n2');
    const bytes = new TextEncoder().encode('1:x');
    for (let i = 0; i < 4; i++) world.host.received(peer('n2'), { strategy: 'busy', version: 1, bytes });
    world.turn();
    expect(reported).toEqual([0, 3]);
    world.turn();
    expect(reported).toEqual([0, 3, 6, 9]);
  });

  it('delivers callbacks in order, and then polls', async () => {
    const sync = new ScriptedStrategy('a', {
      provider: { committed: () => {}, poll: () => 'pending', receive: () => true },
    });
    const world = new World([sync]);
    world.bond('n2');
    await world.run();
    sync.calls.length = 0;
    const bytes = new TextEncoder().encode('1:x');
    world.host.received(peer('n2'), { strategy: 'a', version: 1, bytes });
    world.host.committed(cursor(1, 3));
    world.host.received(peer('n2'), { strategy: 'a', version: 1, bytes });
    expect(sync.calls).toEqual([]);
    await world.run();
    expect(sync.calls).toEqual([
      'provider receive',
      'provider committed',
      'provider receive',
      'provider poll',
    ]);
  });

  it('of an idle group polls nothing', async () => {
    const sync = polling('a', () => 'pending');
    const world = new World([sync]);
    await world.run();
    for (let i = 0; i < 10; i++) world.turn();
    expect(sync.count('provider poll')).toBe(1);
  });
});

describe('calls into strategies', () => {
  it('never happen during a strategy’s own call', async () => {
    const stack: string[] = [];
    let commits = 1;
    const events = (): void => {
      commits += 1;
      world.host.committed(cursor(1, commits));
      world.host.received(peer('n2'), { strategy: 'b', version: 1, bytes: new TextEncoder().encode('1:x') });
      world.host.received(peer('n2'), {
        strategy: 'a',
        version: 1,
        bytes: new TextEncoder().encode('nonsense'),
      });
      world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array(1)), cursor(1, 2));
      world.host.safeToPrune();
      world.host.sessionMoved();
      world.host.buffered(cursor(1, 2), 1, 1);
      world.host.writable(peer('n2'));
      world.host.offered(peer('n2'), [], true);
      world.host.turn();
    };
    // Each event causes several more, so a limit is needed.
    let left = 300;
    const upset = (): void => {
      left -= 1;
      if (left > 0) events();
    };
    const script = {
      createSession: upset,
      provider: {
        committed: upset,
        marker: upset,
        safeToPrunePrefix: () => {
          upset();
          return 0 as Index;
        },
        receive: () => {
          upset();
          return false;
        },
      },
      session: { receive: upset, buffer: upset, unreadable: upset },
    };
    const first = new ScriptedStrategy('a', script, stack);
    const second = new ScriptedStrategy('b', script, stack);
    const world: World = new World([first, second]);
    world.bond('n2', []);
    const engineSession = world.open();
    Object.assign(engineSession, {
      // An engine that emits many events within one call.
      setCommitted: () => {
        events();
        return null;
      },
    });
    events();
    await world.run(100);
    first.cx.setCommitted(cursor(1, 2));
    await world.run(100);
    expect(left).toBeLessThan(0);
    expect(first.count('provider committed')).toBeGreaterThan(1);
    expect(first.count('session 1 buffer')).toBeGreaterThan(10);
    expect([...first.overlaps, ...second.overlaps]).toEqual([]);
  });

  it('yield to the group, however much work one causes in another', () => {
    let commits = 0;
    const sync: ScriptedStrategy = new ScriptedStrategy('a', {
      provider: {
        committed: () => {
          commits += 1;
          world.host.committed(cursor(1, commits + 1));
        },
      },
    });
    const world: World = new World([sync]);
    world.host.committed(cursor(1, 1));
    world.sim.step();
    expect(commits).toBe(1);
    for (let i = 0; i < 10; i++) world.sim.step();
    expect(commits).toBeLessThan(12);
  });

  it('yield to the group, however quickly a session’s requests are answered', () => {
    let polls = 0;
    const sync: ScriptedStrategy = new ScriptedStrategy('a', {
      session: {
        poll: (cx) => {
          polls += 1;
          // Appends of existing entries complete immediately. Stop after a hundred polls, in case the sync
          // host does not wait for the next event loop turn.
          if (polls < 100) cx.append(createEntries(2, [1]), () => {});
          return 'pending';
        },
      },
    });
    const world = new World([sync]);
    world.open();
    world.sim.step();
    expect(polls).toBe(1);
    for (let i = 0; i < 10; i++) world.sim.step();
    expect(polls).toBeGreaterThan(1);
    expect(polls).toBeLessThan(12);
  });

  it('end when the group is closed from within one', async () => {
    const order: string[] = [];
    const sync: ScriptedStrategy = new ScriptedStrategy('a', {
      provider: {
        committed: (_, cx) => {
          world.host.close();
          order.push(catchErrorCode(() => cx.committed));
        },
        close: () => order.push('close'),
      },
    });
    const world: World = new World([sync]);
    world.host.committed(cursor(1, 2));
    await world.run(1_000);
    expect(order).toEqual(['CONTEXT_REVOKED', 'close']);
    expect(sync.overlaps).toEqual([]);
  });
});
