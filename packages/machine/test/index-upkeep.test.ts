import { describe, expect, it } from 'vitest';
import { AWAITS_INDEX } from '../src/calls/failures.ts';
import { encodeWrites } from '../src/formats/service-codecs.ts';
import { defineService, type MapDeclaration, mapOf } from '../src/index.ts';
import { encodeIndexCall } from '../src/indexes/index-calls.ts';
import { CATALOG_KEY, checkCatalogRow, isRebuiltKey, stampCommand } from '../src/offline.ts';
import { encodeTaskCall } from '../src/tasks/task-calls.ts';
import type { TaskRef } from '../src/tasks/tasks.ts';
import { encodeStored, valueCodec } from '../src/values/value-codec.ts';
import { type Change, cardService, IndexedReplica } from './indexed-replica.ts';
import { ServiceReplica } from './service-replica.ts';

/** A map of this size is too large to be sorted for a read. */
const LARGE = 2_001;
const plain = cardService();
const byRank = cardService((map) => map.index('byRank', ['rank']));
const unique = cardService((map) => map.unique('byRank', ['rank']));
const RANK = { map: 'cards', fields: ['rank'], isUniqueOnly: false };

const count = (replica: IndexedReplica) => replica.read('byRank', [], 'count');
const states = (replica: IndexedReplica) => replica.indexes.map(({ state }) => state).join();
const flush = () => new Promise((resolve) => setImmediate(resolve));

function lead(replica: IndexedReplica): void {
  const { signal } = new AbortController();
  replica.hooks.lead({
    ...replica.group,
    signal,
    time: () => replica.now + 7,
    openHandle: undefined as never,
  });
}

function install(from: IndexedReplica, term: number, cluster = 'a'): IndexedReplica {
  const replica = new IndexedReplica(from.service, { cluster: () => cluster });
  replica.machine.installSnapshot(from.machine.createSnapshot(1));
  replica.hooks.onInstalled(term);
  replica.term = term;
  return replica;
}

describe('the catalog', () => {
  it('is absent from a service without indexes', () => {
    const replica = new IndexedReplica(plain).fill(1);
    expect([replica.build(), replica.storedKeys, replica.indexes]).toEqual([0, 3, []]);
  });

  it('is maintained and enforced by a leader whose code declares nothing', () => {
    const older = new IndexedReplica(unique).fill(LARGE).successor(plain);
    expect([older.write(['x', { rank: -1 }], ['r0']), older.write(['y', { rank: 1 }])]).toEqual([
      undefined,
      'duplicate',
    ]);
    expect(older.indexes).toMatchObject([
      { names: [], isUnique: true, isDeclaredUnique: false, state: 'ready' },
    ]);
    expect(older.successor(unique).keys('byRank', [], { limit: 2 })).toEqual(['x', 'r1']);
  });

  it('keeps an index whose name changes, and adds one whose direction changes', () => {
    const next = cardService((map) => map.index('renamed', ['rank']).index('byRank', ['-rank']));
    const replica = new IndexedReplica(byRank).fill(3).successor(next);
    expect(states(replica)).toBe('ready,pending');
    replica.step();
    expect(states(replica)).toBe('ready,building');
  });

  it('loses an index only on request, and only if the leader does not declare it', async () => {
    const declaring = new IndexedReplica(byRank).fill(4_500);
    await expect(declaring.hooks.dropIndex(declaring.group, RANK)).rejects.toThrow(
      "the leader's code declares it",
    );
    const replica = declaring.successor(plain);
    expect(await replica.hooks.dropIndex(replica.group, RANK)).toBe(true);
    expect(await replica.hooks.dropIndex(replica.group, RANK)).toBe(false);
    // The rows, the switch, the secret of cursors, the catalog and the stamp remain.
    expect([replica.build(), replica.storedKeys]).toEqual([3, 4_504]);
  });

  it('takes no id whose entries were loaded without it', () => {
    const replica = new IndexedReplica(plain).fill(2);
    replica.applyOldWrite('@i1\0\x01ghost', 1);
    const leader = replica.successor(byRank);
    leader.build();
    expect([states(leader), leader.keys('byRank'), leader.storedKeys]).toEqual(['ready', ['r0', 'r1'], 8]);
  });

  it('is the only row of the indexes that a dump needs, and is validated', () => {
    const keys = ['@index\0catalog', '@index\0stamp', '@index\0progress/1', '@i12\0x', '@tasks\0x', 'i1\0x'];
    expect(keys.map(isRebuiltKey)).toEqual([false, true, true, true, false, false]);
    const index = { id: 1, map: 'cards', fields: ['-a.b'], isUnique: false, phase: 'ready' };
    const check = (change: object) => () =>
      checkCatalogRow(CATALOG_KEY, encodeStored({ lastId: 2, indexes: [index], garbage: [2], ...change }));
    expect(check({})).not.toThrow();
    const wrongIndexes = [[{ ...index, fields: [] }], [{ ...index, map: '@tasks' }], [null]];
    for (const change of [{ lastId: 1 }, { garbage: [1] }, ...wrongIndexes.map((indexes) => ({ indexes }))])
      expect(check(change)).toThrow('the catalog');
  });
});

describe('the entries of a command', () => {
  it('count against its size, and are rolled back with it', () => {
    const replica = new IndexedReplica(byRank, { maxCommandBytes: 1000 });
    const results = replica.round(
      byRank.command('write', [['a', { rank: 'x'.repeat(600) }]]),
      byRank.command('write', [['b', { rank: 1, text: 'x'.repeat(600) }]]),
      byRank.command('read', ['byRank', [], 'count']),
    );
    expect([results, states(replica)]).toEqual([['too-large', undefined, 1], 'ready']);
  });

  it('never make a row too large to delete', () => {
    const service = cardService((map) => map.index('a', ['-a']).index('b', ['-b']).index('c', ['-c']));
    const replica = new IndexedReplica(service, { maxCommandBytes: 3000 });
    const long = 'x'.repeat(510);
    expect(replica.write(['k', { a: long }])).toBeUndefined();
    expect(replica.write(['k', { a: long, b: long }])).toBeUndefined();
    expect(replica.write(['k', { a: long, b: long, c: 'x'.repeat(454) }])).toBe('too-large');
    expect(replica.write(['k'])).toBeUndefined();
  });

  it('are refused to a command that every replica runs', () => {
    const service = cardService((map) => map.index('byRank', ['rank']), { version: 2, logWritesSince: 2 });
    const replica = new IndexedReplica(service);
    const send = (name: 'read' | 'write', input: never) =>
      replica.round(replica.hooks.outgoing(service.command(name, input)));
    send('write', [['a', { rank: 1 }]] as never);
    expect([count(replica), replica.storedKeys]).toEqual([1, 1]);
    expect(() => send('read', ['byRank', [], 'count'] as never)).toThrow('cannot read an index');
  });
});

describe('the trust in indexes', () => {
  it('ends with a write of a leader that does not stamp, and returns with a rebuild', () => {
    const replica = new IndexedReplica(byRank).fill(LARGE);
    replica.applyOldWrite('@hold\0', [1]);
    expect(count(replica)).toBe(LARGE);
    replica.applyOldWrite('x', { rank: -1 });
    expect([states(replica), count(replica)]).toEqual(['stale', 'index-not-ready']);
    const leader = replica.successor();
    leader.write(['y', { rank: -2 }]);
    expect([states(leader), count(leader)]).toEqual(['building', 'index-not-ready']);
    leader.build();
    expect([leader.keys('byRank', [], { limit: 2 }), leader.storedKeys]).toEqual([
      ['y', 'x'],
      2 * (LARGE + 2) + 5,
    ]);
  });

  it('ends when such a leader clears a map', () => {
    const replica = new IndexedReplica(byRank).fill(2);
    replica.term += 1;
    replica.apply([
      encodeWrites('x', 0, valueCodec.encode(0), { ranges: [['cards\0', 'cards\0\xff']], keys: [] }),
    ]);
    expect(count(replica)).toBe(0);
  });

  it('follows an install only if the stamp has the cluster and the last term of the checkpoint', () => {
    const source = new IndexedReplica(byRank).fill(1);
    const replicas = [install(source, 1), install(source, 2), install(source, 1, 'restored')];
    expect(replicas.map(states)).toEqual(['ready', 'stale', 'stale']);
    replicas[0]?.write(['x', { rank: 1 }]);
    replicas[2]?.apply([stampCommand('restored', 1)]);
    expect(replicas.map(states)).toEqual(['ready', 'stale', 'ready']);
  });

  it('belongs to the state that a queued query reads', () => {
    const replica = new IndexedReplica(byRank).fill(LARGE);
    const query = byRank.query('read', ['byRank', [], 'count']);
    replica.ask(query).applyOldWrite('x', { rank: 1 });
    replica.ask(query).term += 1;
    replica.build();
    expect(replica.ask(query).settle()).toEqual([LARGE, 'index-not-ready', LARGE + 1]);
  });

  it('marks live queries when it ends, and when the index is usable again', () => {
    const replica = new IndexedReplica(byRank).fill(LARGE);
    let isStale = false;
    const { query } = replica.hooks.track(
      byRank.query('read', ['byRank', [], 'count']),
      () => (isStale = true),
    );
    const answers = replica.ask(query).settle();
    const follow = () => {
      if (isStale) answers.push(...replica.ask(query).settle());
      isStale = false;
    };
    replica.applyOldWrite('x', { rank: 1 });
    follow();
    expect(answers).toEqual([LARGE, 'index-not-ready']);
    replica.term += 1;
    while (replica.step() === 'done') follow();
    expect(answers.at(-1)).toBe(LARGE + 1);
  });
});

describe('a backfill', () => {
  const building = (rows: number, value?: (at: number) => unknown, host = {}) => {
    const replica = new IndexedReplica(plain).fill(rows, value).successor(byRank, host);
    replica.step();
    return replica;
  };
  const rowsAfterStep = (replica: IndexedReplica) => replica.step() && replica.indexes[0]?.rowsDone;

  it('limits each step by rows, bytes and time, but adds at least one row', () => {
    expect(rowsAfterStep(building(600))).toBe(500);
    expect(rowsAfterStep(building(9, () => ({ rank: 'x'.repeat(100_000) })))).toBe(2);
    expect(rowsAfterStep(building(2, () => ({ rank: 'x'.repeat(300_000) })))).toBe(1);
    let now = 0;
    expect(
      rowsAfterStep(building(9, undefined, { clock: { now: () => (now += 11), wallNow: () => 0 } })),
    ).toBe(1);
  });

  it('continues under another leader, beside writes on both sides of its progress', () => {
    const first = building(LARGE);
    first.step();
    const replica = first.successor();
    replica.write(['r0', { rank: 9e9 }], ['r999', { rank: -1 }], ['r1'], ['r998'], ['a', { rank: -2 }]);
    expect(replica.build()).toBe(4);
    expect([count(replica), replica.keys('byRank', [], { limit: 3 })]).toEqual([
      LARGE - 1,
      ['a', 'r999', 'r2'],
    ]);
  });

  it('waits for memory, and logs that once', () => {
    let freeBytes = 0;
    const replica = building(9, undefined, { freeBytes: () => freeBytes });
    expect([replica.build(), replica.indexes[0]?.obstacle]).toEqual([1, { kind: 'memory', key: 'r0' }]);
    freeBytes = 400;
    expect(rowsAfterStep(replica)).toBe(2);
    replica.build();
    expect(replica.indexes).toMatchObject([{ state: 'ready', obstacle: null, rowsDone: 9 }]);
  });

  it('names a row that cannot fit, builds the other indexes, and goes on once that row has changed', () => {
    const service = cardService((map) => map.index('byRank', ['-rank']), {
      notes: mapOf<{ a: 1 }>().index('other', ['a']),
    });
    const old = new IndexedReplica(plain).fill(40, (at) => ({ rank: at === 5 ? 'x'.repeat(600) : at }));
    old.applyOldWrite('notes\0a', { a: 1 });
    const replica = old.successor(service, { maxCommandBytes: 1000 });
    replica.build();
    expect(replica.indexes).toMatchObject([{ obstacle: { kind: 'size', key: 'r5' } }, { state: 'ready' }]);
    expect(replica.write(['r5', { rank: 5 }])).toBeUndefined();
    replica.build();
    expect(states(replica)).toBe('ready,ready');
  });

  it('is run by a leader while the tasks are on hold', async () => {
    const replica = new IndexedReplica(plain).fill(LARGE).successor(byRank);
    await byRank.scheduled(replica.group as never).hold();
    lead(replica);
    expect(replica.hooks.nextTaskAt()).toBe(0);
    await flush();
    expect([count(replica), replica.hooks.nextTaskAt()]).toEqual([LARGE, Infinity]);
  });

  it('leaves the pace of a paged node to other writes, but stamps at once', async () => {
    let isPaced = true;
    const replica = new IndexedReplica(plain).fill(LARGE).successor(byRank, { isPaced: () => isPaced });
    replica.page();
    lead(replica);
    await flush();
    expect(replica.indexes).toMatchObject([{ state: 'building', rowsDone: 0 }]);
    isPaced = false;
    replica.settle();
    await flush();
    expect([count(replica), replica.keys('byRank', [7])]).toEqual([LARGE, ['r7']]);
  });

  it('lets scheduled commands wait without an attempt, and spreads their retries', async () => {
    let freeBytes = 0;
    const host = { freeBytes: (isLimited: boolean) => (isLimited ? freeBytes : 1e9) };
    const replica = new IndexedReplica(plain).fill(LARGE).successor(byRank, host);
    const tasks = () =>
      byRank
        .scheduled({ query: async (call: never) => ({ result: replica.machine.query(call) }) } as never)
        .list();
    replica.round(byRank.command('readLater', ['byRank', [], 'count']));
    lead(replica);
    await flush();
    const waiting = await tasks();
    expect(waiting.map(({ attempts, error }) => [attempts, error])).toEqual(Array(20).fill([0, null]));
    expect(new Set(waiting.map(({ nextAt }) => nextAt))).toEqual(
      new Set(waiting.map((_, at) => 1_007 + 10 * at)),
    );
    freeBytes = 1e9;
    Object.defineProperty(replica, 'context', { value: { ...replica.context, time: 5_000 } });
    replica.now = 5_000;
    replica.build();
    replica.settle();
    await flush();
    expect(await tasks()).toEqual([]);
  });
});

describe('a handler that sorts small maps', () => {
  const ROWS = 100;
  const MAPS = ['a', 'b', 'c'] as const;
  /** Each access to the state takes 1 ms, so the time limit of 250 ms allows two sorts. */
  function startBuild(): ServiceReplica {
    const before = new ServiceReplica(lookups(mapOf()), { maxCommandBytes: 1e6 });
    before.round(indexed.command('fill', undefined));
    let now = 0;
    const clock = { now: () => now++, wallNow: () => 0, setTimer: () => ({ cancel() {} }) };
    const replica = new ServiceReplica(indexed, { maxCommandBytes: 1e6, cluster: () => 'a', clock });
    replica.apply(before.log);
    replica.term += 1;
    return replica;
  }
  const count = (state: object, names: string[]) =>
    names.map((name) => Reflect.get(state, name).by.byRank.where(7).count());
  const lookups = (map: MapDeclaration<{ rank: number }>) =>
    defineService({
      name: 'test/lookups',
      state: { a: map, b: map, c: map },
      commands: {
        fill(state) {
          for (const name of MAPS)
            for (let rank = 0; rank < ROWS; rank++) state[name].set(`r${rank}`, { rank });
        },
        plan: (_, names: string[], { schedule }) => schedule('task', 0, 'count', names),
        count,
      },
      queries: { count },
    });
  const indexed = lookups(mapOf<{ rank: number }>().index('byRank', ['rank']));

  /** Fires a new task until a run has an outcome, and returns that. */
  function fire(replica: ServiceReplica, names: readonly string[]): unknown {
    replica.round(indexed.command('plan', [...names]));
    const [task] = replica.machine.query(encodeTaskCall('@list', {})) as TaskRef[];
    for (;;) for (const outcome of replica.round(encodeTaskCall('@fire', task as TaskRef))) return outcome;
  }

  it('sorts each map once in a call', () => {
    const [replica, names] = [startBuild(), Array(20).fill('a')];
    expect(replica.ask(indexed.query('count', names)).settle()).toEqual([Array(20).fill(1)]);
    expect(replica.round(indexed.command('count', names))).toEqual([Array(20).fill(1)]);
    expect(fire(replica, names)).toBe(true);
  });

  it('leaves its task waiting if it times out, but only until the indexes are ready', () => {
    expect(fire(startBuild(), MAPS)).toBe(AWAITS_INDEX);
    const replica = startBuild();
    while (replica.round(encodeIndexCall('step'))[0] === 'done');
    expect([fire(replica, MAPS), fire(replica, Array(300).fill('a'))]).toEqual([true, 'time-limit']);
  });

  it.each([1, 3])('lets the other tasks of its command run before it times out again (%i)', async (slow) => {
    const endless = Array.from({ length: slow }, (_, i) => `endless ${i}`);
    const done: string[] = [];
    let ms = 0;
    const jobs = (map: MapDeclaration<{ rank: number }>) =>
      defineService({
        name: 'test/jobs',
        state: { a: map },
        commands: {
          plan({ a }, _, { schedule }) {
            a.set('row', { rank: 7 });
            for (const key of [...endless, 'quick']) schedule(key, 0, 'job', key);
          },
          job(state, key: string) {
            for (; key !== 'quick'; ms += 100) count(state, ['a']);
            done.push(key);
          },
        },
      });
    const before = new ServiceReplica(jobs(mapOf()), { maxCommandBytes: 1e6 });
    before.round(jobs(mapOf()).command('plan', undefined));
    const timers = new Set<() => void>();
    const now = () => ms;
    const setTimer = (_: number, fire: () => void) => {
      timers.add(fire);
      return { cancel: () => void timers.delete(fire) };
    };
    // Without free memory, the index is never built.
    const replica = new IndexedReplica(jobs(mapOf<{ rank: number }>().index('byRank', ['rank'])) as never, {
      clock: { now, wallNow: now, setTimer },
      freeBytes: (isLimited) => (isLimited ? 0 : 1e9),
    });
    replica.apply(before.log);
    replica.term += 1;
    const { context } = replica;
    Object.defineProperty(replica, 'context', { get: () => ({ ...context, time: replica.now + 7 }) });
    lead(replica);
    for (; ms < slow * 30_000; ms += 1_000) {
      replica.now = ms;
      for (const fire of [...timers]) if (timers.delete(fire)) fire();
      await flush();
    }
    expect([states(replica), done]).toEqual(['building', ['quick']]);
    expect(replica.machine.query(encodeTaskCall('@list', {}))).toMatchObject(
      endless.map((key) => ({ key, error: null })),
    );
  });
});

describe('a unique index', () => {
  const get = (replica: IndexedReplica, ...values: unknown[]) =>
    replica.ask(unique.query('get', ['byRank', ...values])).settle()[0];

  it.each<[string, Change[], string | undefined]>([
    ['a new duplicate', [['x', { rank: 1 }]], 'duplicate'],
    [
      'two new rows',
      [
        ['x', { rank: 5 }],
        ['y', { rank: 5 }],
      ],
      'duplicate',
    ],
    [
      'a duplicate that is written twice',
      [
        ['x', { rank: 1 }],
        ['x', { rank: 1, other: 1 }],
      ],
      'duplicate',
    ],
    [
      'a swap',
      [
        ['r0', { rank: 1 }],
        ['r1', { rank: 0 }],
      ],
      undefined,
    ],
    ['a duplicate that is deleted again', [['x', { rank: 1 }], ['x']], undefined],
    ['a duplicate before a clear', [['x', { rank: 1 }], null], undefined],
    ...[undefined, null].map((rank): [string, Change[], undefined] => [
      `${rank} twice`,
      [
        ['x', { rank }],
        ['y', { rank }],
      ],
      undefined,
    ]),
  ])('decides on %s after the handler, also during its build', (_, changes, result) => {
    expect(new IndexedReplica(unique).fill(2).write(...changes)).toBe(result);
    expect(
      new IndexedReplica(plain)
        .fill(2)
        .successor(unique)
        .write(...changes),
    ).toBe(result);
  });

  it('names no other row in its rejection', async () => {
    const replica = new IndexedReplica(unique).fill(1);
    const sent = replica.group.execute(unique.command('write', [['x', { rank: 0 }]]));
    await expect(sent).rejects.toMatchObject({
      cause: {
        message:
          'another row of cards has the same rank\nduplicate: {"map":"cards","index":"byRank","fields":["rank"]}',
      },
    });
  });

  it('refuses only new values while it is built on a large map', () => {
    const replica = new IndexedReplica(plain).fill(LARGE + 1).successor(unique);
    const results = [['x', { rank: -1 }], ['r1', { rank: 1, other: 1 }], ['r2'], ['y', {}]].map((each) =>
      replica.write(each as never),
    );
    expect(results).toEqual(['index-not-ready', undefined, undefined, undefined]);
  });

  it('returns one row, and none for a missing value', () => {
    const replica = new IndexedReplica(unique).fill(3, (at) => (at === 0 ? { rank: 7 } : {}));
    expect([7, 8, undefined, null].map((each) => get(replica, each))).toEqual([
      ['r0', { rank: 7 }],
      undefined,
      undefined,
      undefined,
    ]);
    expect(get(replica)).toBe('exception');
  });

  it('needs no rebuild, reports older duplicates, and notices their repair', () => {
    // The first duplicate lies across two steps of the scan.
    const rankAt = (at: number) => (at < 5 ? null : at - Number(at === 2_000 || at === 2_100));
    const replica = new IndexedReplica(byRank).fill(2_200, (at) => ({ rank: rankAt(at) })).successor(unique);
    replica.step();
    expect([states(replica), count(replica), replica.write(['x', { rank: 7 }])]).toEqual([
      'checking',
      2_200,
      'duplicate',
    ]);
    expect(replica.build()).toBe(2);
    expect(replica.indexes).toMatchObject([
      { state: 'ready', duplicates: 2, duplicateKeys: ['r1999', 'r2000'] },
    ]);
    expect([get(replica, 1_999), replica.write(['r2000', { rank: 1_999, other: 1 }])]).toEqual([
      'exception',
      undefined,
    ]);
    replica.write(['r2000']);
    // The scan starts again at the repaired duplicate.
    expect(replica.build()).toBe(2);
    expect(replica.indexes).toMatchObject([{ duplicates: 1, duplicateKeys: ['r2099', 'r2100'] }]);
  });

  it('stays unique until an operator drops the flag', async () => {
    const first = new IndexedReplica(unique).fill(1);
    const flag = { ...RANK, isUniqueOnly: true };
    await expect(first.hooks.dropIndex(first.group, flag)).rejects.toThrow('the uniqueness of');
    const replica = first.successor(byRank);
    expect(replica.write(['x', { rank: 0 }])).toBe('duplicate');
    expect(await replica.hooks.dropIndex(replica.group, flag)).toBe(true);
    expect([replica.write(['x', { rank: 0 }]), states(replica)]).toEqual([undefined, 'ready']);
  });
});

describe('an operator', () => {
  it('reads rows through a declared or an undeclared index, in pages of a limited size', () => {
    const replica = new IndexedReplica(byRank).fill(3, (rank) => ({ rank, text: 'x'.repeat(600_000) }));
    const first = replica.hooks.indexRows({ map: 'cards', index: 'byRank', reverse: true, limit: 9 });
    const { hooks } = replica.successor(plain);
    const rest = hooks.indexRows({
      map: 'cards',
      index: 'rank',
      reverse: true,
      after: first.next ?? '',
      limit: 9,
    });
    expect([first, rest].map(({ rows }) => rows.map(([key]) => key))).toEqual([['r2', 'r1'], ['r0']]);
    expect(() => hooks.indexRows({ map: 'cards', index: 'x', limit: 1 })).toThrow('its indexes are rank');
    expect(() => hooks.indexRows({ map: 'cards', index: 'rank', values: [{}], limit: 1 })).toThrow(
      expect.objectContaining({ code: 'BAD_OPTION' }),
    );
  });
});
