/*
 * Passes wrong shapes for every list and object that a method of the typed API takes. The type check demands
 * a valid call of each method.
 */
import { jsonCodec } from '@smalti/core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SmaltiRateLimitStore } from '../src/adapters/express-rate-limit.ts';
import { SmaltiSessionStore } from '../src/adapters/express-session.ts';
import { SmaltiKeyvStore } from '../src/adapters/keyv.ts';
import { createAdapter } from '../src/adapters/socket-io.ts';
import {
  type Batch,
  type Collections,
  cborCodec,
  connectSmalti,
  type Duration,
  defineMachine,
  issueTicket,
  type Job,
  mapOf,
  openSmalti,
  type Smalti,
  type SmaltiClient,
  type Time,
  type Transaction,
  type WorkQueue,
} from '../src/index.ts';
import { explore, type TestCluster, testCluster } from '../src/testing.ts';

// biome-ignore lint/suspicious/noExplicitAny: the calls ignore the types on purpose
type Untyped = any;

/**
 * Strings stand for all values and keys, so that every list and object in a call has a shape that the API
 * prescribes.
 */
function createObjects(smalti: Collections) {
  const queue = smalti.queue<string>('queue');
  return {
    smalti,
    map: smalti.map<string>('map'),
    cell: smalti.cell<string>('cell'),
    once: smalti.once<string>('once'),
    set: smalti.set('set'),
    vec: smalti.vec<string>('vec'),
    priorityQueue: smalti.priorityQueue<string>('sorted'),
    queue,
    dead: queue.dead,
    batch: smalti.batch('batch'),
    schedules: queue.schedules,
    rateLimiter: smalti.rateLimiter('limiter', rate),
    topic: smalti.topic<string>('topic'),
    lock: smalti.lock('lock'),
  };
}

interface Objects extends ReturnType<typeof createObjects> {
  readonly job: Omit<Job<string>, 'followTransaction'>;
  readonly tx: Transaction;
  readonly member: Omit<Smalti, keyof Collections>;
  readonly client: Omit<SmaltiClient, keyof Collections>;
}

type Shaped<T> = Exclude<
  Extract<T, object>,
  Uint8Array | Extract<Time | Duration, object> | Batch | ((...given: never) => unknown)
>;

/** An object must have each of its optional members that is a list or an object itself. */
type Complete<T> = T extends Iterable<unknown> | ((...given: never) => unknown)
  ? T
  : T extends object
    ? T & { [Name in keyof T as [Shaped<T[Name]>] extends [never] ? never : Name]-?: Shaped<T[Name]> }
    : T;

/** All arguments of a method, and a list or an object wherever one is allowed. */
type Arguments<Given extends readonly unknown[]> = {
  [At in keyof Given]-?: [Shaped<Given[At]>] extends [never] ? Given[At] : Complete<Shaped<Given[At]>>;
};

type Calls<T> = {
  readonly [Name in keyof T & string as T[Name] extends (...given: infer Given) => unknown
    ? [{ [At in keyof Given]-?: Shaped<Given[At]> }[number]] extends [never]
      ? never
      : Name
    : never]: T[Name] extends (...given: infer Given) => unknown ? Arguments<Given> : never;
};

const opaque = new WeakSet<object>();
/** Marks an object whose members the program does not write itself. */
function asOpaque<T extends object>(value: T): T {
  opaque.add(value);
  return value;
}

const ID = '1798140000000000-0';
const CRON = '0 3 * * *';
const noop = (): void => {};
const same = (value = ''): string => value;
const signal = asOpaque(new AbortController().signal);
const schema = asOpaque({
  '~standard': { version: 1, vendor: 'test', validate: (value: Untyped) => ({ value }) },
} as const);
const call = { signal };
const read = { signal, consistency: { maxAgeMs: 100 } };
const values = { codec: asOpaque(jsonCodec<Untyped>()), schema };
const rate = { limit: 5, windowMs: 1_000 };
const limits = { rateLimit: rate, keyRateLimit: rate, keepDead: { maxJobs: 5 } };
const backoff = { delayMs: 100 };
const put = { signal, backoff, dedupKey: same, dedupUntil: { afterMs: 100 } };
const telemetry: Untyped = asOpaque({ ROOT_CONTEXT: {}, context: {}, propagation: {}, trace: {} });
const collection = { clear: [call], size: [read], unchanged: [read], watch: [call] } satisfies Record<
  string,
  [unknown]
>;

const CALLS: { readonly [Name in keyof Objects]: Calls<Objects[Name]> } = {
  smalti: {
    map: ['a', values],
    cell: ['a', values],
    once: ['a', values],
    set: ['a', values],
    vec: ['a', values],
    priorityQueue: ['a', values],
    topic: ['a', values],
    queue: ['a', { ...values, backoff, telemetry }],
    queues: [read],
    schedule: ['a', { everyMs: 86_400_000 }, noop, { signal, backoff }],
    batch: ['a', { run: 1 }],
    runSchedule: ['a', call],
    unschedule: ['a', call],
    schedules: [read],
    rateLimiter: ['a', rate],
    transaction: [noop, { signal, if: [asOpaque({ key: 'a', held: null })] }],
    lock: ['a', {}],
    elect: ['a', noop, call],
    reaches: [1, call],
    close: [{}],
  },
  map: {
    ...collection,
    mirror: [call],
    set: ['k', 'v', call],
    extend: [[['k', 'v']], call],
    delete: [['k'], call],
    compareExchange: ['k', 'v', 'w', call],
    update: ['k', same, call],
    increment: ['count', 1, call],
    expire: ['k', 100, call],
    see: ['k', read],
    get: ['k', read],
    has: ['k', read],
    entries: [read],
  },
  cell: {
    set: ['v', call],
    clear: [call],
    compareExchange: ['v', 'w', call],
    update: [same, call],
    increment: [1, call],
    expire: [100, call],
    see: [read],
    unchanged: [read],
    watch: [call],
    get: [read],
    mirror: [call],
  },
  once: { set: ['v', call], get: [read], mirror: [call], wait: [call] },
  set: {
    ...collection,
    mirror: [call],
    add: [['v'], call],
    delete: [['v'], call],
    has: ['v', read],
    isSubsetOf: ['other', read],
    values: [read],
  },
  vec: {
    ...collection,
    mirror: [call],
    push: ['v', call],
    extend: [['v'], call],
    pushFront: ['v', call],
    pop: [call],
    popFront: [call],
    insert: [0, ['v'], call],
    remove: [0, call],
    set: [0, 'v', call],
    swap: [0, 1, call],
    truncate: [1, call],
    get: [0, read],
    indexOf: ['v', read],
    values: [read],
  },
  priorityQueue: {
    ...collection,
    set: ['k', 1, 'v', call],
    extend: [[{ key: 'k', priority: 1, value: 'v' }], call],
    updatePriority: ['k', 2, call],
    updateValue: ['k', 'w', call],
    compareExchange: ['k', 'v', 'w', call],
    delete: [['k'], call],
    deleteRange: [0, 1, call],
    popMin: [call],
    popMax: [call],
    min: [read],
    max: [read],
    get: ['k', read],
    see: ['k', read],
    entries: [read],
  },
  queue: {
    put: ['v', put],
    putAll: [['v'], put],
    work: [noop, { signal, ...limits, validate: schema }],
    take: [call],
    size: [read],
    stats: [read],
    get: [{ dedupKey: 'k' }, read],
    status: [{ dedupKey: 'k' }, read],
    list: ['waiting', read],
    result: [ID, call],
    cancel: [{ dedupKey: 'k' }, call],
    drain: [call],
    destroy: [call],
    retry: [ID, call],
    pause: [call],
    resume: [call],
    configure: [limits, call],
    events: [call],
  },
  dead: { size: [read], values: [read], putBack: [[ID], call], remove: [[ID], call] },
  schedules: {
    set: ['a', { everyMs: 86_400_000 }, 'v', { signal, backoff }],
    setAll: [[{ id: 'a', expression: CRON, value: 'v', backoff }], call],
    get: ['a', read],
    list: [read],
    delete: [['a'], call],
    runNow: ['a', call],
    pause: ['a', call],
    resume: ['a', call],
  },
  rateLimiter: { consume: ['k', call], refund: ['k', call], reset: ['k', call], get: ['k', read] },
  topic: { publish: ['v', call], subscribe: [call] },
  lock: { acquire: [call], tryAcquire: [call], run: [noop, call], holders: [read] },
  batch: { open: [{ ...call, keepMs: 1_000 }], status: [read], members: [read], cancel: [call] },
  job: { done: [call], retry: [100, call], extend: [call] },
  // These two take objects of the API itself, which the test replaces as a whole.
  tx: { on: [asOpaque({})], done: [asOpaque({} as Untyped), 'v'] },
  member: { leave: [call] },
  client: { renew: ['ticket', call] },
};

const NEITHER = {
  'a number': 5,
  'a string': 'ab',
  true: true,
  null: null,
  'a function': noop,
  'a promise': Promise.resolve(['ab']),
  'a Date': new Date(0),
  'a RegExp': /ab/,
};
const NOT_LISTS = {
  ...NEITHER,
  'an object': { ab: 'cd' },
  'an object without a prototype': Object.create(null),
  'a Buffer': Buffer.from('ab'),
  'an array-like object': { 0: 'ab', 1: 'cd', length: 2 },
  'an async iterable': { async *[Symbol.asyncIterator]() {} },
};
const NOT_OBJECTS = {
  ...NEITHER,
  'an array': ['ab', 'cd'],
  'an empty array': [],
  'a Map': new Map([['ab', 1]]),
};

/** The shapes that are valid although the sample has another one, by the end of their path. */
const VALID: readonly (readonly [path: RegExp, shapes: readonly string[]])[] = [
  // An option that is null counts as not given.
  [/\.\w+$/, ['null']],
  [/\.backoff$/, ['a number']],
  [/\.validate$/, ['true']],
  [/^(map|priorityQueue|schedules)\.delete\[0\]$/, ['a string', 'a Buffer']],
  [/^checkpoints\.take/, ['null']],
  [/^(when\.reaches\[1\]|explore.*\.seeds)$/, ['a number']],
  // The codec checks a command or a query.
  [/^group\.((execute|feed|query)\[0\]|\w+Many\[0\]\[0\])$/, Object.keys(NOT_OBJECTS)],
  // Anything but a list is one value, which the codec checks.
  [/^set\.(add|delete)\[0\]$/, Object.keys(NOT_LISTS)],
];

/** Yields copies of `valid` in which one list or object, at any depth, has a wrong shape. */
function* wrongCopies(valid: Untyped, path: string): Iterable<readonly [what: string, copy: Untyped]> {
  for (const [name, part] of Object.entries(valid)) {
    if (typeof part !== 'object' || part === null) continue;
    const at = Array.isArray(valid) ? `${path}[${name}]` : `${path}.${name}`;
    // A valid item comes first, because a list must not be stored in part.
    const isItem = Array.isArray(valid) && /[\]]/.test(path);
    const copyWith = (other: unknown) =>
      isItem ? [part, other] : Object.assign(Array.isArray(valid) ? [] : {}, valid, { [name]: other });
    for (const [shape, wrong] of Object.entries(Array.isArray(part) ? NOT_LISTS : NOT_OBJECTS))
      if (!VALID.some(([pattern, shapes]) => pattern.test(at) && shapes.includes(shape)))
        yield [`${at} is ${shape}`, copyWith(wrong)];
    if (!opaque.has(part)) for (const [what, copy] of wrongCopies(part, at)) yield [what, copyWith(copy)];
  }
}

/**
 * Returns the code of the error that a call throws, also if that happens at the first step of its iterator.
 */
async function errorCode(call: () => Untyped): Promise<unknown> {
  try {
    const result = await call();
    if (result?.next !== undefined) await result.next();
    return 'accepted';
  } catch (error) {
    return (error as Untyped).code ?? String(error);
  }
}

async function collect<T>(values: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const value of values) all.push(value);
  return all;
}

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await testCluster({ nodes: 1 });
});
afterAll(() => cluster.close());

async function expectRefusals(
  name: string,
  valid: unknown,
  call: (given: unknown[]) => unknown,
  reader: Collections = cluster.node('n1'),
) {
  const lastIndex = (): number => cluster.node('n1').group.status().applied.index;
  const before = lastIndex();
  const others: string[] = [];
  for (const [what, given] of wrongCopies(valid, name)) {
    const code = await errorCode(() => call(given));
    if (code !== 'BAD_OPTION') others.push(`${what}: ${code}`);
  }
  expect(others).toEqual([]);
  await reader.cell('cell').get();
  expect(lastIndex(), `${name} has written`).toBe(before);
}

describe.each(['member', 'client'] as const)('on a %s', (kind) => {
  let smalti: Collections;
  let objects: Record<string, Untyped>;

  beforeAll(async () => {
    smalti = kind === 'member' ? cluster.node('n1') : await cluster.connect();
    const taken: WorkQueue<string> = smalti.queue(`taken by a ${kind}`);
    await taken.put('v');
    objects = { ...createObjects(smalti), job: await taken.take({ timeoutMs: 0 }), [kind]: smalti };
  });

  const owners = Object.entries(CALLS).filter(
    ([owner]) => owner !== (kind === 'member' ? 'client' : 'member'),
  );
  it.each(owners)('the methods of %s refuse wrong shapes, and store nothing', async (owner, calls) => {
    for (const [method, valid] of Object.entries(calls))
      await expectRefusals(
        `${owner}.${method}`,
        valid,
        (given) =>
          owner === 'tx'
            ? smalti.transaction((tx: Untyped) => tx[method](...given))
            : objects[owner][method](...given),
        smalti,
      );
  });

  it.each([
    ['map', 'extend'],
    ['priorityQueue', 'extend'],
    ['vec', 'insert'],
    ['queue', 'putAll'],
  ] as const)('a transaction with a wrong %s.%s stores nothing', async (owner, method) => {
    await expectRefusals(
      `${owner}.${method}`,
      (CALLS[owner] as Untyped)[method],
      (given) =>
        smalti.transaction((tx: Untyped) => {
          tx.on(objects.cell).set('v');
          tx.on(objects[owner])[method](...given);
        }),
      smalti,
    );
  });

  it('accepts the valid calls, so each refusal above is due to its one wrong shape', async () => {
    const aborted = (given: Untyped) =>
      given.signal === signal ? { ...given, signal: AbortSignal.abort() } : given;
    const refused: string[] = [];
    for (const [owner, calls] of owners)
      for (const [method, valid] of Object.entries<Untyped>(calls)) {
        if (owner === 'tx' || method === 'close' || method === 'leave') continue;
        const code = await errorCode(() => objects[owner][method](...valid.map(aborted)));
        if (/BAD_OPTION|Error/.test(String(code))) refused.push(`${owner}.${method}: ${code}`);
      }
    expect(refused).toEqual([]);
  });

  it('takes any iterable of entries or values', async () => {
    const [map, vec] = [smalti.map(`${kind} map`), smalti.vec(`${kind} vec`)];
    await map.extend(new Map([['a', 1]]));
    await map.extend(new URLSearchParams('b=2').entries());
    await map.extend([['c', 3, 'ignored'], new Set(['d', 4])] as Untyped);
    await vec.extend(new Set([1, 2]));
    await vec.extend(Uint8Array.of(3));
    expect(Object.fromEntries(await collect(map))).toEqual({ a: 1, b: '2', c: 3, d: 4 });
    expect(await collect(vec)).toEqual([1, 2, 3]);
  });

  it('refuses one string or binary value in place of a list, and says what to pass', async () => {
    const bytes = smalti.vec<Untyped>('bytes', {
      codec: { encode: same as Untyped, decode: same as Untyped },
    });
    const calls = [
      () => objects.queue.putAll('ab'),
      () => objects.queue.putAll(Object('ab')),
      () => bytes.extend(Uint8Array.of(1, 2)),
    ];
    for (const each of calls)
      await expect(each()).rejects.toMatchObject({
        code: 'BAD_OPTION',
        message: expect.stringContaining('pass [value]'),
      });
  });

  it('refuses a Set or an iterator as the values of a set, unless its codec stores that as one value', async () => {
    for (const options of [{}, { codec: jsonCodec<Untyped>() }]) {
      const set = smalti.set<Untyped>('set', options);
      for (const given of [new Set(['a']), new Map([['a', 1]]).keys()])
        expect([await errorCode(() => set.add(given)), await errorCode(() => set.delete(given))]).toEqual([
          'BAD_OPTION',
          'BAD_OPTION',
        ]);
    }
    const sets = smalti.set<Set<string>>(`${kind} sets`, { codec: cborCodec() });
    await sets.add(new Set(['a']));
    expect(await collect(sets)).toEqual([new Set(['a'])]);
  });

  it('refuses an entry or a job in place of a condition', async () => {
    const conditions = [
      { key: 'k', priority: 1, value: 'v' },
      { key: 'k', held: objects.job.held },
    ] as Untyped[];
    for (const condition of conditions)
      expect(await errorCode(() => smalti.transaction(noop, { if: [condition] }))).toBe('BAD_OPTION');
  });
});

describe('the group of a member', () => {
  type Group = Smalti['group'];
  interface Parts extends Pick<Group, 'when' | 'members' | 'checkpoints' | 'memory'> {
    readonly group: Omit<Group, 'submit' | 'ask'>;
  }
  const command: Untyped = asOpaque({ op: 'publish', kind: 'channel', channel: 'a', payload: 'b' });
  const id = { session: '1'.repeat(32) as Untyped, sequence: 1 };
  const member = { id: 'n2', incarnation: '1'.repeat(16), address: '' } as Untyped;
  const GROUP_CALLS: { readonly [Name in keyof Parts]: Calls<Parts[Name]> } = {
    group: {
      execute: [command, { signal, as: id }],
      executeMany: [[command], { signal, as: id }],
      feed: [command, call],
      feedMany: [[command], call],
      query: [asOpaque({ op: 'size', key: 'a', type: 'set' }), { maxAgeMs: 100 }, call],
      ready: [call],
      outcome: [id, call],
      openSession: [call as Untyped],
      closeSession: [id.session],
      skip: [1, { signal, reason: 'test' }],
      events: [call],
      at: [1, noop, call],
    },
    when: {
      leaderElected: [call],
      leaderChanged: [call],
      leaderIs: [member.id, call],
      isLeader: [call],
      isFollower: [call],
      online: [call],
      offline: [call],
      safe: [call],
      reaches: ['applied', { first: 1, last: 1 }, call],
      changed: ['log', call],
      advanced: ['log', call],
      reverted: [call],
      leaders: [call],
      roles: [call],
      onlineChanges: [call],
      changes: ['log', call],
      advances: ['log', call],
      reverts: [call],
    },
    members: {
      add: [member, call],
      promote: ['n2', call],
      demote: ['n2', call],
      remove: ['n2', call],
      change: [[{ type: 'add', member }], call],
      transfer: ['n2', call],
      setVoters: [3, call],
      leave: [call],
      init: [call],
    },
    checkpoints: { take: [signal] },
    memory: { report: [{ used: 1, limit: 100 }] },
  };

  it.each(Object.entries(GROUP_CALLS))('the methods of %s refuse wrong shapes', async (owner, calls) => {
    const { group } = cluster.node('n1');
    const object = owner === 'group' ? group : (group as Untyped)[owner];
    for (const [method, valid] of Object.entries(calls))
      await expectRefusals(`${owner}.${method}`, valid, (given) => object[method](...given));
  });

  it('refuses an unknown kind of change, and options in place of a node or a position', async () => {
    const { members, when } = cluster.node('n1').group as Untyped;
    const calls = [
      () => members.change([{ type: 'delete', node: 'n1' }]),
      () => members.transfer(call),
      () => when.advanced(call),
      () => when.reaches(call, 1),
      () => when.changes(call),
    ];
    for (const each of calls) expect(await errorCode(each), String(each)).toBe('BAD_OPTION');
  });

  it('does not report a command as not applied when the question about it is invalid', async () => {
    await expect(cluster.node('n1').group.outcome(id, 5 as Untyped)).rejects.toMatchObject({
      outcome: 'unknown',
    });
  });
});

const declaration = {
  name: 'test',
  state: { counts: asOpaque(mapOf<number>()) },
  commands: { write: () => 1 },
  queries: { read: () => 1 },
};

it('the members and clients of a custom machine refuse wrong shapes', async () => {
  await using custom = await testCluster({ nodes: 1, machine: defineMachine(declaration) });
  for (const { commands, queries } of [custom.node('n1'), await custom.connect()] as Untyped[]) {
    await expectRefusals('write', [0, call], (given) => commands.write(...given));
    await expectRefusals('read', [0, read], (given) => queries.read(...given));
  }
});

describe('the functions of the package', () => {
  const sections = { timing: { heartbeatMs: 50 }, limits: {}, checkpoints: {} };
  const ticket = { key: 'k'.repeat(43), subject: 'ada', grants: { read: ['a'] } };
  const adapter =
    (Store: Untyped) =>
    (...given: unknown[]) =>
      new Store(cluster.node('n1'), ...given);
  const keyv = () => new SmaltiKeyvStore(cluster.node('n1')) as Untyped;

  it.each<[string, (...given: Untyped[]) => unknown, unknown[]]>([
    [
      'openSmalti',
      async (options) => (await openSmalti(options)).close(),
      [{ ...sections, signal, plugins: {} }],
    ],
    ['connectSmalti', (options) => connectSmalti('127.0.0.1:1', options), [{ signal, timeoutMs: 0 }]],
    ['defineMachine', defineMachine, [declaration]],
    ['issueTicket', issueTicket, [ticket]],
    ['testCluster', async (options) => (await testCluster(options)).close(), [{ nodes: 1, ...sections }]],
    ['cluster.connect', (options) => cluster.connect(options), [{ nodes: ['n1'] }]],
    ['explore', (options) => explore(options, noop), [{ nodes: 1, seeds: [1], ...sections }]],
    ['SmaltiKeyvStore', adapter(SmaltiKeyvStore), [{}]],
    ['SmaltiSessionStore', adapter(SmaltiSessionStore), [{}]],
    ['SmaltiRateLimitStore', adapter(SmaltiRateLimitStore), [{ name: 'a' }]],
    ['createAdapter', (options) => createAdapter(cluster.node('n1'), options), [{}]],
    ['keyv.getMany', (keys) => keyv().getMany(keys), [['k']]],
    ['keyv.hasMany', (keys) => keyv().hasMany(keys), [['k']]],
    ['keyv.deleteMany', (keys) => keyv().deleteMany(keys), [['k']]],
    ['keyv.setMany', (entries) => keyv().setMany(entries), [[{ key: 'k', value: 'v' }]]],
  ])('%s refuses wrong shapes', (name, run, valid) => expectRefusals(name, valid, (given) => run(...given)));
});
