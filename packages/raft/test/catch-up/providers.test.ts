import { type Cursor, cursor, EntryKind, type Index, noopMachine, type Snapshot } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { checkStrategies } from '../../src/catch-up/strategy-codecs.ts';
import { decodeSyncEntry, encodeSyncEntry } from '../../src/catch-up/sync-entry-payload.ts';
import { FakeLog } from './support/engine-session.ts';
import { type Provider, ScriptedStrategy } from './support/strategy.ts';
import { catchErrorCode, peer, World } from './support/world.ts';

describe('strategies', () => {
  it('have one provider each, created once, and one codec for each version', async () => {
    const first = new ScriptedStrategy('first', { versions: { min: 2, max: 3 } });
    const second = new ScriptedStrategy('second');
    const world = new World([first, second]);
    await world.run(60_000);
    expect(first.calls).toEqual(['messages 2', 'messages 3', 'createProvider']);
    expect(second.calls).toEqual(['messages 1', 'createProvider']);
  });

  it('are rejected if they are invalid', () => {
    const named = (name: unknown): ScriptedStrategy => new ScriptedStrategy(name as string);
    const ranged = (min: number, max: number): ScriptedStrategy =>
      new ScriptedStrategy('a', { versions: { min, max } });
    const other = named('a');
    Object.assign(other, { descriptor: { ...other.descriptor, contractVersion: 2 } });
    const unsigned = named('a');
    Object.assign(unsigned, { signature: '' });
    for (const [strategies, code] of [
      [[named('a'), named('a')], 'BAD_OPTION'],
      [[named('')], 'BAD_OPTION'],
      [[named('a b')], 'BAD_OPTION'],
      [[named('a'.repeat(65))], 'BAD_OPTION'],
      [[named(undefined)], 'BAD_OPTION'],
      [[ranged(0, 1)], 'BAD_OPTION'],
      [[ranged(2, 1)], 'BAD_OPTION'],
      [[ranged(1, 1.5)], 'BAD_OPTION'],
      [[ranged(1, 500)], 'BAD_OPTION'],
      [[unsigned], 'BAD_OPTION'],
      [Array.from({ length: 17 }, (_, i) => named(`s${i}`)), 'BAD_OPTION'],
      [[other], 'PLUGIN_MISMATCH'],
      [[{} as ScriptedStrategy], 'PLUGIN_MISMATCH'],
      [[undefined as unknown as ScriptedStrategy], 'PLUGIN_MISMATCH'],
      [[named('log-replay_1.x'), named('b')], 'nothing'],
    ] as const) {
      expect(catchErrorCode(() => checkStrategies(strategies))).toBe(code);
      expect(catchErrorCode(() => new World(strategies))).toBe(code);
    }
    expect(catchErrorCode(() => new World([], { stallMs: 0 }))).toBe('BAD_OPTION');
  });

  it('without a codec for one of their versions are refused', () => {
    const sync = new ScriptedStrategy('a');
    sync.messages = () => undefined as never;
    expect(catchErrorCode(() => new World([sync]))).toBe('PLUGIN_MISMATCH');
  });

  it('that cannot create a provider make the join fail, and the others are closed', () => {
    let closed = 0;
    const good = new ScriptedStrategy('good', { provider: { close: () => closed++ } });
    const bad = new ScriptedStrategy('bad', {
      createProvider: () => {
        throw new Error('planted');
      },
    });
    expect(() => new World([good, bad])).toThrow('planted');
    expect(closed).toBe(1);
    expect(catchErrorCode(() => good.providerCx?.committed)).toBe('CONTEXT_REVOKED');
    expect(catchErrorCode(() => bad.providerCx?.committed)).toBe('CONTEXT_REVOKED');
    const none = new ScriptedStrategy('none');
    none.createProvider = () => ({}) as never;
    expect(catchErrorCode(() => new World([none]))).toBe('PLUGIN_MISMATCH');
    none.createProvider = () => Promise.reject(new Error('planted')) as never;
    expect(catchErrorCode(() => new World([none]))).toBe('PLUGIN_MISMATCH');
  });
});

describe('a provider', () => {
  it('may use its context during creation', async () => {
    const done: string[] = [];
    const sync = new ScriptedStrategy('a', {
      createProvider: (cx) => {
        cx.start(async () => 'made', 'early');
        cx.wakeAfter(5);
        done.push(cx.localId);
      },
      provider: { completed: (tag, outcome) => done.push(`${tag} ${outcome.ok && outcome.value}`) },
    });
    const world = new World([sync]);
    await world.run();
    expect(done).toEqual(['n1', 'early made']);
    expect(sync.overlaps).toEqual([]);
  });

  it('receives the newest commit once per turn', async () => {
    const reported: Cursor[] = [];
    const sync = new ScriptedStrategy('a', { provider: { committed: (at) => reported.push(at) } });
    const world = new World([sync]);
    world.host.committed(cursor(1, 3));
    world.host.committed(cursor(1, 4));
    expect(reported).toEqual([]);
    await world.run();
    world.host.committed(cursor(1, 5));
    await world.run();
    expect(reported).toEqual([cursor(1, 4), cursor(1, 5)]);
  });

  it('is closed once, as its last call', async () => {
    const sync = new ScriptedStrategy('a', {
      provider: { close: () => {}, poll: () => 'pending', committed: () => {} },
    });
    const world = new World([sync]);
    world.open();
    await world.run();
    world.host.close();
    world.host.close();
    world.host.committed(cursor(1, 3));
    world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array(1)), cursor(1, 3));
    world.bond('n2');
    world.open();
    world.host.turn();
    await world.run(60_000);
    expect(sync.count('provider close')).toBe(1);
    expect(sync.calls.slice(-2)).toEqual(['session 1 close', 'provider close']);
    expect(world.host.safeToPrune()).toBeNull();
  });

  it('leaves no pending work when it is closed', async () => {
    const sync = new ScriptedStrategy('a', { createProvider: (cx) => cx.wakeAfter(60_000) });
    const world = new World([sync]);
    world.open();
    await world.run();
    sync.cx.wakeAfter(60_000);
    world.host.close();
    await world.run();
    expect(world.sim.nextAt).toBe(Number.POSITIVE_INFINITY);
  });

  it.each(['poll', 'receive', 'committed', 'marker', 'completed', 'safeToPrunePrefix', 'close'] as const)(
    'that throws in %s is logged by name, and the group continues',
    async (method) => {
      const fail = (): never => {
        throw new Error('planted');
      };
      const handed: string[] = [];
      const bad = new ScriptedStrategy('bad', {
        createProvider: (cx) => cx.start(async () => 1, 'work'),
        provider: { [method]: fail } as Partial<Provider>,
        session: { receive: (text) => handed.push(text) },
      });
      const good = new ScriptedStrategy('good', {
        provider: { committed: () => {}, safeToPrunePrefix: () => 2 as Index },
      });
      const world = new World([bad, good]);
      world.bond('n2', []);
      world.open();
      await world.run();
      const bytes = new TextEncoder().encode('1:hello');
      world.host.received(peer('n2'), { strategy: 'bad', version: 1, bytes });
      world.host.committed(cursor(1, 2));
      world.host.onSyncEntryApplied(encodeSyncEntry('bad', new Uint8Array(1)), cursor(1, 2));
      await world.run();
      expect(world.host.safeToPrune()).toBe(method === 'safeToPrunePrefix' ? 0 : 2);
      // A `receive` that throws has consumed the message.
      expect(handed).toEqual(method === 'receive' ? [] : ['hello']);
      expect(good.count('provider committed')).toBe(1);
      expect(world.host.status().session?.strategy).toBe('bad');
      world.host.close();
      expect(world.logTexts('warn')).toEqual([`bad: ${method} of its provider threw: planted`]);
      expect([...bad.overlaps, ...good.overlaps]).toEqual([]);
    },
  );

  it.each([
    ['poll', { poll: () => Promise.reject(new Error('lost')) as never }, 'must be synchronous'],
    ['poll', { poll: () => true as never }, 'expected pending or again'],
    ['receive', { receive: () => undefined as never }, 'instead of a boolean'],
    ['receive', { receive: async () => true }, 'must be synchronous'],
  ])('whose %s returns an invalid value is logged', async (method, provider, why) => {
    const sync = new ScriptedStrategy('bad', { provider: provider as Partial<Provider> });
    const world = new World([sync]);
    world.bond('n2');
    world.host.received(peer('n2'), { strategy: 'bad', version: 1, bytes: new TextEncoder().encode('1:x') });
    await world.run();
    expect(world.logTexts('warn')[0]).toContain(`bad: ${method} of its provider threw: `);
    expect(world.logTexts('warn')[0]).toContain(why);
  });

  it('that consumes a message causes no log line', async () => {
    const world = new World([new ScriptedStrategy('good', { provider: { receive: () => true } })]);
    world.bond('n2');
    world.host.received(peer('n2'), { strategy: 'good', version: 1, bytes: new TextEncoder().encode('1:x') });
    await world.run();
    expect(world.logTexts('warn')).toEqual([]);
  });

  it.each(['poll', 'committed', 'marker', 'safeToPrunePrefix', 'completed', 'close'] as const)(
    'whose %s throws on access makes the join fail, and is harmless later',
    async (method) => {
      let lives = true;
      const provider = Object.defineProperty({ receive: () => false }, method, {
        get: () => {
          if (lives) return undefined;
          throw new Error('planted');
        },
      });
      const bad = Object.assign(new ScriptedStrategy('bad'), { createProvider: () => provider as Provider });
      const good = new ScriptedStrategy('good', { provider: { committed: () => {} } });
      const world = new World([bad, good]);
      lives = false;
      world.host.committed(cursor(1, 2));
      world.host.onSyncEntryApplied(encodeSyncEntry('bad', new Uint8Array(1)), cursor(1, 2));
      expect(world.host.safeToPrune()).toBeNull();
      await world.run();
      expect(good.count('provider committed')).toBe(1);
      world.host.close();
      expect(() => new World([bad])).toThrow('planted');
    },
  );

  it('that throws in each poll does not fill the log', async () => {
    const sync = new ScriptedStrategy('bad', {
      provider: {
        poll: (cx) => {
          cx.wakeAfter(10);
          throw new Error('planted');
        },
      },
    });
    const world = new World([sync]);
    await world.run(60_000);
    expect(sync.count('provider poll')).toBeGreaterThan(5_000);
    expect(world.logTexts('warn').length).toBeLessThanOrEqual(7);
  });

  it('that throws in safeToPrunePrefix is reported with the right count', async () => {
    const fail = (): never => {
      throw new Error('planted');
    };
    const world = new World([new ScriptedStrategy('bad', { provider: { safeToPrunePrefix: fail } })]);
    for (let times = 0; times < 4; times++) {
      world.host.safeToPrune();
      await world.run(4_000);
    }
    expect(world.logTexts('warn')[1]).toContain('(repeated 2 times since the last warning)');
  });
});

describe('the compaction limit', () => {
  it.each([
    [[null, null], null],
    [[null, 2], 2],
    [[1, 2], 1],
    [[9, 8], 2],
    [[-1, 2], 0],
    [[1.5, 2], 0],
    [[Number.NaN], 0],
    [[], null],
  ])('for the strategy limits %j is %j', (words, min) => {
    const strategies = words.map(
      (word, i) =>
        new ScriptedStrategy(`s${i}`, { provider: { safeToPrunePrefix: () => word as Index | null } }),
    );
    const world = new World([...strategies, new ScriptedStrategy('silent')]);
    expect(world.host.safeToPrune()).toBe(min);
  });

  it('allows nothing while a strategy is being called', async () => {
    const words: unknown[] = [];
    const sync: ScriptedStrategy = new ScriptedStrategy('a', {
      provider: {
        safeToPrunePrefix: () => 2 as Index,
        committed: () => words.push(world.host.safeToPrune()),
      },
    });
    const world = new World([sync]);
    world.host.committed(cursor(1, 2));
    await world.run();
    expect(words).toEqual([null]);
    expect(sync.overlaps).toEqual([]);
  });
});

describe('fed data', () => {
  it('is an entry of its own kind, with the name of the strategy', async () => {
    const sync = new ScriptedStrategy('a');
    const world = new World([sync]);
    const bytes = new Uint8Array([1, 2, 3]);
    expect(sync.providerCx?.feedCommand({ bytes })).toBe(false);
    expect(world.proposed).toEqual([]);
    world.leads = true;
    expect(sync.providerCx?.feedCommand({ bytes })).toBe(true);
    expect(sync.providerCx?.feedCommand({ command: 9 })).toBe(true);
    await world.run();
    expect(world.proposed.map(({ kind }) => kind)).toEqual([EntryKind.sync, EntryKind.command]);
    expect(decodeSyncEntry(world.proposed[0]?.payload ?? bytes)).toEqual({ strategy: 'a', bytes });
    expect(world.proposed[1]?.payload).toEqual(new Uint8Array([9]));
  });

  it('must be bytes, and is limited in size', () => {
    const sync = new ScriptedStrategy('a');
    const world = new World([sync]);
    world.leads = true;
    const feed = (bytes: unknown): string =>
      catchErrorCode(() => sync.providerCx?.feedCommand({ bytes: bytes as Uint8Array }));
    expect(feed(new Uint8Array(64 * 1024))).toBe('nothing');
    expect(feed(new Uint8Array(64 * 1024 + 1))).toBe('RangeError');
    expect(feed('text')).toBe('TypeError');
  });

  it('is delivered at its position, with the state there', () => {
    const reported: unknown[] = [];
    const released: number[] = [];
    let count = 0;
    const machine = {
      ...noopMachine(),
      createSnapshot: (version: number): Snapshot => {
        expect(version).toBe(3);
        count += 1;
        const mine = count;
        return { length: mine, release: () => released.push(mine) } as unknown as Snapshot;
      },
      installSnapshot: () => {},
    };
    const marker: Provider['marker'] = (bytes, at, snapshot) =>
      reported.push([...bytes], at, snapshot?.length);
    const sync = new ScriptedStrategy('a', { provider: { marker } });
    const world = new World([sync, new ScriptedStrategy('b')], { machine });
    world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array([1])), cursor(1, 3));
    expect(reported).toEqual([[1], cursor(1, 3), 1]);
    expect(released).toEqual([]);
    world.host.onSyncEntryApplied(encodeSyncEntry('b', new Uint8Array([7])), cursor(1, 4));
    world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array([2])), cursor(1, 5));
    expect(reported.slice(3)).toEqual([[2], cursor(1, 5), 2]);
    expect(released).toEqual([1]);
    world.host.close();
    expect(released).toEqual([1, 2]);
  });

  it('is delivered as a copy, even if the entry is in a Buffer whose slices share memory', () => {
    const marker: Provider['marker'] = (bytes) => bytes.fill(9);
    const world = new World([new ScriptedStrategy('a', { provider: { marker } })]);
    const payload = Buffer.from(encodeSyncEntry('a', new Uint8Array([1, 2, 3])));
    const before = [...payload];
    world.host.onSyncEntryApplied(payload, cursor(1, 3));
    expect([...payload]).toEqual(before);
  });

  it('is delivered without a state if the machine cannot be captured', () => {
    const reported: unknown[] = [];
    const sync = new ScriptedStrategy('a', {
      provider: { marker: (_bytes, _at, snapshot) => reported.push(snapshot) },
    });
    new World([sync]).host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array(1)), cursor(1, 3));
    const createSnapshot = (): never => {
      throw new Error('planted');
    };
    const world = new World([sync], {
      machine: { ...noopMachine(), createSnapshot, installSnapshot: () => {} } as never,
    });
    world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array(1)), cursor(1, 3));
    expect(reported).toEqual([null, null]);
    expect(world.logTexts('warn')).toEqual(['a: cannot take a snapshot of the state machine: planted']);
  });

  it('is queued in order if it is applied during a strategy call', async () => {
    const reported: number[] = [];
    const sync = new ScriptedStrategy('a', {
      provider: {
        marker: (bytes) => reported.push(bytes[0] ?? 0),
        committed: () => {
          world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array([1])), cursor(1, 3));
          world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array([2])), cursor(1, 4));
        },
      },
    });
    const world: World = new World([sync]);
    world.host.committed(cursor(1, 4));
    world.turn();
    world.host.onSyncEntryApplied(encodeSyncEntry('a', new Uint8Array([3])), cursor(1, 5));
    await world.run();
    expect(reported).toEqual([1, 2, 3]);
    expect(sync.overlaps).toEqual([]);
  });

  it('is ignored and logged if the strategy is unknown or the payload is invalid', () => {
    const world = new World([new ScriptedStrategy('a')]);
    world.host.onSyncEntryApplied(encodeSyncEntry('other', new Uint8Array(1)), cursor(1, 3));
    world.host.onSyncEntryApplied(new Uint8Array([200]), cursor(1, 4));
    expect(world.logTexts('warn')).toEqual([expect.stringContaining('entry 4')]);
    expect(world.logTexts('info')).toEqual([expect.stringContaining('entries of the sync strategy other')]);
    expect(catchErrorCode(() => decodeSyncEntry(new Uint8Array([1, 32, 0])))).toBe('DecodeError');
    expect(
      catchErrorCode(() => decodeSyncEntry(new Uint8Array([...encodeSyncEntry('a', new Uint8Array(1)), 0]))),
    ).toBe('DecodeError');
  });
});

describe('a group’s log', () => {
  it('is never passed to a strategy directly', () => {
    const sync = new ScriptedStrategy('a');
    const world = new World([sync]);
    expect(sync.providerCx?.log).not.toBe(world.log);
    expect(sync.providerCx?.log).not.toBeInstanceOf(FakeLog);
  });
});
