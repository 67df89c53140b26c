import type { KvPlainCommand, KvQuery } from '@smalti/keyspace';

type Operation = KvPlainCommand | KvQuery;
type Arguments = { readonly [Each in Operation as Each['op']]: readonly Omit<Each, 'op'>[] };

/** The name of both the key and the queue that hold most of the data. */
export const BIG_KEY = 'big';

const MIB = 1024 * 1024;
const MAX = 2 ** 32 - 1;
const BATCH = { name: 'b'.repeat(256), run: 0 };
const JOB_TERMS = { attempts: 1, leaseMs: 1, maxLostLeases: 1 };

export function memberName(index: number): string {
  return `member:${index}`;
}

export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/**
 * Lists the most expensive arguments for each operation of the operation table. The type has a property for
 * each operation, so a new row must be added here. Each call builds the arguments of only one operation,
 * because the arguments share the small heap with the node.
 *
 * @param size the number of members at {@link BIG_KEY}.
 * @param length the number of elements in a long list of arguments.
 */
export function expensiveArguments(
  size: number,
  seed: number,
  length: number,
): { readonly [Op in keyof Arguments]: () => Arguments[Op] } {
  const [key, name, to] = [BIG_KEY, BIG_KEY, 'copy'];
  const long = () => 'v'.repeat(MIB);
  const existing = () => times(length, memberName);
  const fresh = () => times(length, (index) => `new:${index}`);
  const pairs = () => fresh().map((each) => [each, ''] as const);
  const linkedPuts = (): Arguments['putlinked'] => [
    {
      name,
      delay: 0,
      terms: JOB_TERMS,
      extras: { priority: 1, keepResultMs: 1, timeLimitMs: 1, backoff: null },
      dedupUntil: 'finished',
      dedupMs: null,
      keys: fresh().slice(0, 10_000),
      dedupKeys: fresh().slice(0, 10_000),
      payloads: fresh().slice(0, 10_000),
      at: null,
      replaces: false,
      trace: 't'.repeat(1_024),
      random: '',
      batch: BATCH,
      after: null,
      runsAnyway: false,
      startWithin: 1,
      startBy: null,
    },
  ];
  const repeated = [[key], [key, key], times(1_000, () => key), [key, 'absent']];
  const counts = [MAX, size >> 1, size >> 3, size >> 5];
  const samples = [-(2 ** 40), -4_000_000, -100_000, ...counts].map((count) => ({ key, seed, count }));
  const ranks = counts.flatMap((count) => [
    { from: 0, to: count },
    { from: count, to: -1 },
  ]);
  const ranges = [
    ...ranks.map((each) => ({ by: 'rank', ...each }) as const),
    { by: 'lex', min: null, max: memberName(5), open: { min: false, max: false } } as const,
  ];
  const pages = ranges.map((range) => ({ key, range, direction: 'down', offset: 0, count: null }) as const);
  const sets = (['union', 'inter', 'diff'] as const).flatMap((how) =>
    repeated.map((keys) => ({ how, keys })),
  );
  const scoredSets = sets.map((each) => ({ ...each, weights: [-1], aggregate: 'sum' }) as const);
  const types = ['hash', 'list', 'set', 'zset'] as const;
  const when = { nx: false, xx: false, gt: false, lt: false };
  const lock = { name, holder: 'holder', ttl: 1_000, permits: MAX };
  const job = { name, id: 'id', token: 1 };
  const schedules = (payload: string) =>
    times(1_000, (index) => ({
      id: memberName(index),
      spec: '\0'.repeat(1_024),
      skipAfterMs: null,
      terms: JOB_TERMS,
      extras: { priority: 1, keepResultMs: 1, timeLimitMs: 1, backoff: null },
      payload,
    }));
  const ids = () => times(length, (index) => BigInt(index + 1) << 64n);
  const all = { key, from: 0n, to: 2n ** 128n - 1n };
  const consumer = { key, group: 'group', consumer: 'consumer' };
  const claim = { ...consumer, consumer: 'c'.repeat(1_024), minIdleMs: 0, idsOnly: false };
  const cursor = { key, group: 'group', id: 0n, read: null };
  const trims = counts.map((count) => ['maxlen', BigInt(count), 1, 0] as const);
  const adds = () =>
    [fresh(), ['f', long()]].flatMap((fields) =>
      trims.map((trim) => ({ key, generate: 'auto', id: 0n, create: true, trim, fields }) as const),
    );
  const sorts = [[], ['*'], times(1_000, () => '#')].map((get) => ({
    key,
    by: null,
    get,
    offset: 0,
    count: null,
    descending: false,
    alpha: true,
  }));
  const bitRange = { key, from: 0, to: null, unit: 'byte' } as const;
  return {
    del: () => [{ keys: existing() }, { keys: [key] }],
    expire: () => [
      { key, when: 'always', in: 1e9 },
      { key, when: 'always', in: 0 },
    ],
    persist: () => [{ key }],
    flushall: () => [{}],
    flushdbs: () => [{}],
    swapdb: () => [{ first: 1, second: 2 }],
    move: () => [{ key: memberName(1), target: 1 }],
    copyto: () => times(8, (index) => ({ key, to, target: index + 1, when: 'always' })),
    expireat: () => [{ key, when: 'always', at: 1 }],
    expirenew: () => [{ key, size: 1, at: 2 ** 50 }],
    exists: () => [{ keys: existing() }],
    dbsize: () => [{}],
    expiry: () => [{ key }],
    scan: () => [{ after: null, count: MAX }],

    set: () => [{ key, value: long(), when: 'nx', expiry: 'keep', get: true }],
    mset: () => [{ items: pairs() }],
    msetnx: () => [{ items: pairs() }],
    setat: () => [{ key: to, value: long(), when: 'always', at: 2 ** 50, get: 'yes' }],
    incrby: () => [{ key, delta: 1 }],
    incrbyfloat: () => [{ key, delta: '1e308' }],
    append: () => [key, to].map((each) => ({ key: each, value: long() })),
    setrange: () =>
      [key, to].flatMap((each) =>
        [0, 8 * MIB, 63 * MIB].map((offset) => ({ key: each, offset, value: 'v' })),
      ),
    getdel: () => [{ key }],
    getex: () => [{ key, expiry: 1e9, at: null }],
    rename: () => [{ key, to: key, when: 'always' }],
    copy: () => times(8, (index) => ({ key, to: `${to} ${index}`, when: 'always' })),
    get: () => [{ key }],
    mget: () => [{ keys: existing() }, { keys: times(length, () => key) }],
    strlen: () => [{ key }],
    type: () => [{ key }],
    getrange: () => [{ key, from: 1, to: -1 }],
    size: () => types.map((type) => ({ key, type })),
    members: () => types.map((type) => ({ key, type, after: null, count: MAX })),

    bitfield: () =>
      [key, to].flatMap((each) =>
        [0, 64 * MIB, 504 * MIB].map((offset) => ({
          key: each,
          actions: [['set', [true, 64, offset], 1, 'wrap']],
        })),
      ),
    bitop: () => repeated.map((keys) => ({ how: 'xor', to, keys })),
    bitget: () => [{ key, bitFields: times(length, (index) => [true, 64, index]) }],
    bitcount: () => [bitRange],
    bitpos: () => [{ ...bitRange, bit: true }],
    sort: () => sorts,
    sortstore: () => sorts.map((each) => ({ ...each, to })),
    memory: () => [{ key }],

    hset: () => [{ key, when: 'always', expiry: 1e9, items: pairs() }],
    hdel: () => [{ key, fields: existing() }],
    hexpire: () => [{ key, field: memberName(1), in: 1 }],
    hexpirefields: () =>
      [1e9, null, 0].map((time) => ({ key, when: 'always', from: 'in', time, fields: existing() })),
    hexpiry: () => [{ key, fields: existing() }],
    hincrby: () => [{ key, field: 'new', delta: 1 }],
    hincrbyfloat: () => [{ key, field: 'new', delta: '1e308' }],
    hget: () => [{ key, fields: existing() }],
    hall: () => [{ key, what: 'both' }],
    hrandom: () => samples,

    push: () => [{ key, side: 'left', when: 'always', values: fresh() }],
    pop: () => counts.map((count) => ({ keys: [key], side: 'right', count })),
    lset: () => [{ key, index: size >> 1, value: long() }],
    linsert: () => [{ key, where: 'after', pivot: 'absent', value: 'v' }],
    lrem: () => ['absent', 'element'].map((value) => ({ key, count: 0, value })),
    ltrim: () => ranks.map((each) => ({ key, ...each })),
    lmove: () => [{ key, to, from: 'left', side: 'right' }],
    splice: () => [
      { key, index: size >> 1, remove: 0, values: fresh() },
      ...counts.map((remove) => ({ key, index: 1, remove, values: [] })),
    ],
    lswap: () => [{ key, a: 0, b: -1 }],
    lrange: () => ranks.map((each) => ({ key, ...each })),
    lfind: () => ['absent', 'element'].map((value) => ({ key, value, rank: 1, count: 0, most: 0 })),

    sadd: () => [{ key, members: fresh() }],
    srem: () => [{ key, members: existing() }],
    spop: () => counts.map((count) => ({ key, seed, count })),
    smove: () => [{ key, to, member: memberName(1) }],
    sstore: () =>
      sets.flatMap((each) => [
        { ...each, to },
        { ...each, to: key },
      ]),
    scombine: () => sets.map((each) => ({ ...each, limit: 0 })),
    shas: () => [{ key, members: existing() }],
    srandom: () => samples,

    zadd: () => [
      { key, when, options: { changed: false, keep: false }, items: fresh().map((each) => [1, each, null]) },
    ],
    zincrby: () => [{ key, when, delta: 1, member: long() }],
    zrem: () => [{ key, members: existing() }],
    zremrange: () => ranges.map((range) => ({ key, range })),
    zpop: () => counts.map((count) => ({ keys: [key], side: 'min', count })),
    zstore: () =>
      scoredSets.flatMap((each) => [
        { ...each, to },
        { ...each, to: key },
      ]),
    zstorerange: () => pages.map((each) => ({ ...each, to })),
    zget: () => [{ key, members: existing() }],
    zrange: () => pages,
    zcount: () => ranges.map((range) => ({ key, range })),
    zrank: () => [{ key, member: memberName(1), direction: 'down' }],
    zcombine: () => scoredSets.map((each) => ({ ...each, limit: 1 })),
    zrandom: () => samples,

    xadd: adds,
    xaddtrim: adds,
    xtrim: () => trims.map((trim) => ({ key, trim })),
    xdel: () => [{ key, ids: ids() }],
    xsetid: () => [{ key, id: 2n ** 120n, added: null, maxDeletedId: 0n }],
    xgroupadd: () => ['group', long()].map((group) => ({ ...cursor, group, create: true })),
    xgroupset: () => [cursor],
    xreadgroup: () =>
      [null, 0n].map((after) => ({
        ...claim,
        streams: times(1_000, () => [key, after] as const),
        count: 0,
        noAck: false,
      })),
    xclaim: () => [
      { ...claim, ids: ids(), force: true, delivered: ['idle', 0], deliveries: null, lastId: 0n },
    ],
    xautoclaim: () => [{ ...claim, from: 0n, count: MAX }],
    xack: () => [{ key, group: 'group', ids: ids() }],
    xconsumeradd: () => [{ ...consumer, consumer: long() }],
    xconsumerdel: () => [claim],
    xgroupdel: () => [{ key, group: 'group' }],
    xlen: () => [{ key }],
    xrange: () => [{ ...all, backwards: true, count: null }],
    xread: () => [{ streams: times(1_000, () => [key, 0n] as const), count: 0 }],
    xcursor: () => [consumer],
    xpending: () => [consumer],
    xpendingrange: () =>
      [0, MAX].map((minIdleMs) => ({ ...consumer, ...all, consumer: null, count: MAX, minIdleMs, now: 0 })),
    xinfo: () => [{ key, full: 0 }],
    xgroups: () => [{ key }],
    xconsumers: () => [{ ...consumer, now: 0 }],

    acquire: () => [{ ...lock, note: long(), when: 'always' }],
    release: () => [{ name, holder: 'holder' }],
    holders: () => [{ name }],
    locks: () => [{ after: null }],
    lock: () => [{ ...lock, note: long(), process: 'process', since: null, next: null }],
    abandon: () => [{ name, holder: 'holder', process: 'process' }],
    lockturn: () => [{ name, permits: MAX, process: null, since: null }],
    put: () => [{ name, delay: 0, payloads: fresh() }],
    putjobs: () => [{ name, delay: 0, terms: JOB_TERMS, payloads: fresh() }],
    take: () => [MAX, 1].map((attempts) => ({ name, lease: 1, attempts, count: MAX })),
    takejobs: () =>
      [MAX, 1].map((maxLostLeases) => ({
        name,
        terms: { ...JOB_TERMS, attempts: MAX, maxLostLeases },
        count: MAX,
        suspect: true,
      })),
    settle: () => [{ ...job, how: 'dead', delay: 0, reason: long() }],
    bury: () => [{ ...job, reason: '', error: long() }],
    deadjobs: () => [{ name, ids: existing(), how: 'revive' }],
    jobs: () => [{ name, after: null, dead: MAX }],
    addjobs: () =>
      [times(length, () => 'key'), fresh()].map((keys) => ({
        name,
        delay: 0,
        terms: JOB_TERMS,
        extras: { priority: 1, keepResultMs: 1, timeLimitMs: 1, backoff: null },
        dedupUntil: 'finished',
        dedupMs: null,
        keys,
        dedupKeys: fresh(),
        payloads: fresh(),
      })),
    enqueue: () => [
      {
        name,
        delay: 0,
        terms: JOB_TERMS,
        extras: { priority: 1, keepResultMs: 1, timeLimitMs: 1, backoff: null },
        dedupUntil: 'finished',
        dedupMs: null,
        keys: fresh(),
        dedupKeys: fresh(),
        payloads: fresh(),
        at: 1,
        replaces: true,
        trace: 't'.repeat(1_024),
        random: 'abcd'.repeat(length),
      },
    ],
    putlinked: linkedPuts,
    putstrict: linkedPuts,
    openbatch: () => [{ name: BATCH.name, keepMs: MAX }],
    dropresults: () => [{ runs: times(1_000, (index) => index) }],
    cancelbatch: () => [{ batch: BATCH, before: null, running: true }],
    getbatch: () => [{ batch: BATCH, after: '', count: MAX }],
    listbatches: () => [{ before: null, count: MAX }],
    savestep: () => [{ ...job, step: 'step', result: long() }],
    failjob: () => [{ ...job, delay: 0, reason: long() }],
    canceljob: () => [{ name, by: 'dedupKey', id: long(), running: true }],
    drainjobs: () => [{ name, before: null }],
    deletequeue: () => [{ name }],
    setlimits: () => [{ name, pauseMs: null, queueConcurrency: MAX, keyRate: [MAX, 1], keepDead: [1, 0] }],
    findjob: () => [{ name, dedupKey: long(), values: true }],
    cancelledjobs: () => [{ name }],
    finish: () => [{ ...job, result: long() }],
    finishjobs: () => [{ name, leases: fresh().map((id) => [id, 1]), next: null }],
    progress: () => [{ ...job, value: long() }],
    changejob: () => [{ name, id: 'id', how: 'cancel' }],
    configure: () => [{ name, paused: false, events: true, keyConcurrency: MAX, rate: [MAX, 1] }],
    getjobs: () => [{ name, ids: existing(), values: true }],
    listjobs: () => [{ name, state: 'waiting', after: '', count: MAX }],
    jobevents: () => [{ name, after: 0, count: MAX }],
    queuestats: () => [{ name }],
    queues: () => [{ after: null, scheduled: false }],
    declare: () => [{ name, spec: long(), since: null, skipAfterMs: null, next: null }],
    calendardeclare: () => [
      { name, spec: long(), since: null, skipAfterMs: null, next: null, leadMs: 0, replaces: null },
    ],
    calendarfire: () => [
      { name, revision: 1, at: 1, next: null, leadMs: 0, missed: [1, 2, MAX], overlap: 'latest' },
    ],
    fire: () => [{ name, revision: 1, at: 1, next: null }],
    unschedule: () => [{ name }],
    schedule: () => [{ name }],
    setschedules: () => [
      { name, schedules: schedules('') },
      { name, schedules: schedules(long()).slice(0, 1) },
    ],
    pauseschedule: () => [{ name, id: memberName(0), paused: true }],
    deleteschedules: () => [{ name, ids: times(1_000, memberName) }],
    fireschedules: () => [
      {
        leadMs: 0,
        moves: [],
        firings: times(1_000, (index) => ({
          name,
          id: memberName(index),
          revision: 1,
          at: 1,
          next: null,
          missed: null,
          overlap: 'latest',
          random: 'rand',
        })),
        delays: [],
        bytes: MAX,
      },
    ],
    runschedule: () => [{ name, id: memberName(0), random: 'rand' }],
    storedschedules: () => [{ name, from: '', count: MAX }],
    limit: () => [
      { name, key: long(), how: 'consume', cost: MAX, limit: MAX, windowMs: 2 ** 50, window: null },
    ],
    limitstate: () => [{ name, key: long() }],
    guard: () => [{ keys: existing() }],
    eval: () => [{ mode: 'write', sha: '', source: long(), keys: existing(), args: [] }],
    effects: () => [
      {
        index: 0,
        time: 0,
        steps: [],
        grownBytes: 0,
        cache: ['', long(), true],
        aborted: false,
        reply: '',
        messages: [],
      },
    ],
    publish: () => [{ kind: 'channel', channel: '', payload: long() }],
    notify: () => [{ flags: long() }],
    scriptflush: () => [{}],
    scriptexists: () => [{ shas: existing() }],
  };
}
