import type { KvPlainCommand, KvQuery } from '../../src/index.ts';
import { JOB_STATES } from '../../src/wire.ts';
import {
  between,
  boolean,
  count,
  database,
  delay,
  duration,
  either,
  entryId,
  expiry,
  flag,
  float,
  groupTime,
  integer,
  key,
  list,
  members,
  name,
  oneOf,
  optional,
  otherDatabase,
  otherKey,
  rarely,
  record,
  type Source,
  text,
  tuple,
  type Value,
} from './values.ts';

type Operation = KvPlainCommand | KvQuery;

/** One generator for each field of each operation. An operation that is missing here is a compile error. */
export type Generators = {
  readonly [Each in Operation as Each['op']]: {
    readonly [Field in Exclude<keyof Each, 'op' | 'db'>]: Value<Each[Field]>;
  };
};

const keys = list(either(key, otherKey));
const texts = members((member) => member);
const pairs = members((member) => tuple(member, text));
const seed = between(0, 1_000);
const signedCount = between(-4, 4);
const setIf = oneOf('always', 'always', 'nx', 'xx');
const ifAbsent = oneOf('always', 'nx');
const expireIf = oneOf('always', 'always', 'always', 'nx', 'xx', 'gt', 'lt', 'xx-gt', 'xx-lt');
const memberType = oneOf('hash', 'list', 'set', 'zset');
const combination = oneOf('inter', 'union', 'diff');

const sortFields = {
  key,
  by: optional(oneOf('*', '*->a', 'nosort')),
  get: list(oneOf('#', '*', '*->a'), between(0, 2)),
  offset: between(0, 1),
  count: optional(count),
  descending: boolean,
  alpha: boolean,
};

const KEY_GENERATORS = {
  del: { keys },
  expire: { when: expireIf, in: either(duration, integer), key },
  expireat: { when: expireIf, at: either(groupTime, integer), key },
  expirenew: { size: between(1, 2), at: either(groupTime, integer), key },
  persist: { key },
  rename: { key, to: otherKey, when: ifAbsent },
  copy: { key, to: otherKey, when: ifAbsent },
  exists: { keys },
  expiry: { key },
  memory: { key },
  type: { key },
  size: { key, type: memberType },
  members: { key, type: memberType, after: optional(text), count },
  sort: sortFields,
  sortstore: { ...sortFields, to: otherKey },
} satisfies Partial<Generators>;

const DATABASE_GENERATORS = {
  guard: { keys },
  dbsize: {},
  scan: { after: optional(key), count: between(1, 3) },
  flushall: {},
  flushdbs: {},
  swapdb: { first: database, second: otherDatabase },
  move: { key, target: otherDatabase },
  copyto: { key, to: otherKey, target: otherDatabase, when: ifAbsent },
  publish: { kind: oneOf('channel', 'shard'), channel: text, payload: text },
  notify: { flags: either(oneOf('KEA', 'Eg'), text) },
} satisfies Partial<Generators>;

const offset = rarely(oneOf(3_000), between(0, 9));
const bitField = tuple(boolean, between(1, 64), rarely(oneOf(24_000), between(0, 20)));
const bitRange = { key, from: integer, to: optional(integer), unit: oneOf('byte', 'bit') };

const STRING_GENERATORS = {
  set: { when: setIf, expiry, get: boolean, key, value: text },
  setat: { key, value: text, when: setIf, at: groupTime, get: oneOf('no', 'yes') },
  mset: { items: list(tuple(key, text)) },
  msetnx: { items: list(tuple(key, text)) },
  incrby: { delta: integer, key },
  incrbyfloat: { key, delta: text },
  append: { key, value: text },
  setrange: { key, offset, value: text },
  getdel: { key },
  getex: { key, expiry, at: optional(groupTime) },
  get: { key },
  mget: { keys },
  strlen: { key },
  getrange: { key, from: integer, to: integer },
  bitfield: {
    key,
    actions: list(tuple(oneOf('get', 'set', 'incrby'), bitField, integer, oneOf('wrap', 'sat', 'fail'))),
  },
  bitop: { how: oneOf('and', 'or', 'xor', 'not'), to: otherKey, keys },
  bitget: { key, bitFields: list(bitField) },
  bitcount: bitRange,
  bitpos: { ...bitRange, bit: boolean },
} satisfies Partial<Generators>;

const HASH_GENERATORS = {
  hset: { key, when: setIf, expiry, items: pairs },
  hdel: { key, fields: texts },
  hexpire: { key, field: text, in: optional(delay) },
  hexpirefields: {
    key,
    when: oneOf('always', 'always', 'nx', 'xx', 'gt', 'lt'),
    from: oneOf('in', 'in', 'at'),
    time: optional(either(delay, groupTime)),
    fields: texts,
  },
  hexpiry: { key, fields: list(text) },
  hincrby: { key, field: text, delta: integer },
  hincrbyfloat: { key, field: text, delta: text },
  hget: { key, fields: list(text) },
  hall: { key, what: oneOf('both', 'fields', 'values') },
  hrandom: { key, seed, count: signedCount },
} satisfies Partial<Generators>;

const side = oneOf('left', 'right');

const LIST_GENERATORS = {
  push: { key, side, when: oneOf('always', 'always', 'xx'), values: texts },
  pop: { keys, side, count: optional(count) },
  lset: { key, index: integer, value: text },
  linsert: { key, where: oneOf('before', 'after'), pivot: text, value: text },
  lrem: { key, count: integer, value: text },
  ltrim: { key, from: integer, to: integer },
  lmove: { key, to: otherKey, from: side, side },
  splice: { key, index: integer, remove: count, values: either(oneOf([]), texts) },
  lswap: { key, a: integer, b: integer },
  lrange: { key, from: integer, to: integer },
  lfind: { key, value: text, rank: oneOf(1, 2, -1), count, most: count },
} satisfies Partial<Generators>;

const SET_GENERATORS = {
  sadd: { key, members: texts },
  srem: { key, members: texts },
  spop: { key, seed, count: optional(count) },
  smove: { key, to: otherKey, member: text },
  sstore: { to: otherKey, how: combination, keys },
  scombine: { how: combination, keys, limit: count },
  shas: { key, members: list(text) },
  srandom: { key, seed, count: optional(signedCount) },
} satisfies Partial<Generators>;

const scoreIf = record({ nx: flag, xx: flag, gt: flag, lt: flag });
const open = record({ min: flag, max: flag });
const range = either(
  record({ by: oneOf('rank'), from: integer, to: integer }),
  record({ by: oneOf('score'), min: float, max: float, open }),
  record({ by: oneOf('lex'), min: optional(text), max: optional(text), open }),
);
const direction = oneOf('up', 'down');
const page = { key, range, direction, offset: between(0, 1), count: optional(count) };
const combineFields = {
  how: combination,
  keys,
  weights: list(float, between(0, 3)),
  aggregate: oneOf('sum', 'min', 'max'),
};

const SORTED_SET_GENERATORS = {
  zadd: {
    key,
    when: scoreIf,
    options: record({ changed: boolean, keep: boolean }),
    items: members((member) => tuple(float, member, optional(text))),
  },
  zincrby: { key, when: scoreIf, delta: float, member: text },
  zrem: { key, members: texts },
  zremrange: { key, range },
  zpop: { keys, side: oneOf('min', 'max'), count },
  zstore: { to: otherKey, ...combineFields },
  zstorerange: { to: otherKey, ...page },
  zget: { key, members: list(text) },
  zrange: page,
  zcombine: { ...combineFields, limit: count },
  zrandom: { key, seed, count: signedCount },
  zcount: { key, range },
  zrank: { key, member: text, direction },
} satisfies Partial<Generators>;

const [group, consumer] = [name, name];
const trim = tuple(oneOf('maxlen', 'minid'), either(oneOf(1n, 3n), entryId), between(1, 2), between(0, 2));
const newEntry = {
  key,
  generate: oneOf('auto', 'auto', 'auto', 'sequence', 'no'),
  id: entryId,
  create: oneOf(true, true, false),
  trim: either(oneOf(null), optional(trim)),
  fields: list(text, oneOf(2, 4)),
};
const cursor = { key, group, id: optional(either(oneOf(0n), entryId)), read: optional(count) };
const streams = list(tuple(key, either(oneOf(null), optional(entryId))), oneOf(1, 1, 2));
const claim = { key, group, consumer, minIdleMs: oneOf(0, 0, 100), idsOnly: boolean };

const STREAM_GENERATORS = {
  xadd: newEntry,
  xaddtrim: newEntry,
  xtrim: { key, trim },
  xdel: { key, ids: list(entryId) },
  xsetid: { key, id: entryId, added: optional(count), maxDeletedId: entryId },
  xgroupadd: { ...cursor, create: boolean },
  xgroupset: cursor,
  xgroupdel: { key, group },
  xconsumeradd: { key, group, consumer },
  xconsumerdel: { key, group, consumer },
  xreadgroup: { group, consumer, streams, count, noAck: flag },
  xack: { key, group, ids: list(entryId) },
  xclaim: {
    ...claim,
    ids: list(entryId),
    force: boolean,
    delivered: tuple(oneOf('idle', 'time'), integer),
    deliveries: optional(rarely(oneOf(2n ** 63n - 1n), count)),
    lastId: entryId,
  },
  xautoclaim: { ...claim, from: either(oneOf(0n), entryId), count: between(1, 3) },
  xlen: { key },
  xrange: { key, from: entryId, to: entryId, backwards: boolean, count: optional(count) },
  xread: { streams, count },
  xcursor: { key, group },
  xpending: { key, group },
  xpendingrange: {
    key,
    group,
    consumer: optional(consumer),
    from: entryId,
    to: entryId,
    count,
    minIdleMs: integer,
    now: groupTime,
  },
  xinfo: { key, full: optional(count) },
  xgroups: { key },
  xconsumers: { key, group, now: groupTime },
} satisfies Partial<Generators>;

const permits = between(1, 2);
const holderFields = { name, holder: text, ttl: duration, permits, note: text };

const LOCK_GENERATORS = {
  acquire: { ...holderFields, when: oneOf('always', 'held') },
  lock: { ...holderFields, process: optional(text), since: optional(groupTime), next: optional(groupTime) },
  release: { name, holder: text },
  abandon: { name, holder: text, process: text },
  holders: { name },
  lockturn: { name, permits, process: optional(text), since: optional(groupTime) },
  locks: { after: optional(name) },
} satisfies Partial<Generators>;

const RATE_LIMIT_GENERATORS = {
  limit: {
    name,
    key: text,
    how: oneOf('consume', 'refund'),
    cost: between(1, 2),
    limit: count,
    windowMs: duration,
    window: optional(groupTime),
  },
  limitstate: { name, key: text },
} satisfies Partial<Generators>;

const leasedQueue: Value<string> = ({ lease }) => lease.name;
const id: Value<string> = ({ lease }) => lease.id;
const token: Value<number> = ({ lease }) => lease.token;
const lease = { name: leasedQueue, id, token };
const extras = record({
  priority: between(0, 2),
  keepResultMs: delay,
  timeLimitMs: delay,
  backoff: optional(record({ delayMs: delay, maxDelayMs: delay, jitterPercent: count })),
});
const terms = record({ attempts: between(0, 2), leaseMs: delay, maxLostLeases: between(0, 2) });
const jobKey = oneOf('', 'a', 'b');
const jobKeys = list(jobKey, between(0, 3));

const addJobFields = {
  name,
  delay,
  terms,
  extras,
  dedupUntil: oneOf('finished', 'started'),
  dedupMs: optional(duration),
  keys: jobKeys,
  dedupKeys: jobKeys,
  payloads: texts,
};

const batch = record({ name: oneOf('a', 'a', 'b', 'b', ''), run: oneOf(0, 0, 0, 0, 0, 1) });
const linkedPut = {
  ...addJobFields,
  at: optional(groupTime),
  replaces: oneOf(false, false, false, true),
  trace: text,
  random: oneOf('', 'abcd'.repeat(16)),
  batch: optional(batch),
  after: optional(batch),
  runsAnyway: boolean,
  startWithin: optional(delay),
  startBy: optional(groupTime),
};

const unneededRun: Value<number> = (source) => source.unneededRun;

const BATCH_RESULT_GENERATORS = {
  dropresults: { runs: list(either(unneededRun, token)) },
} satisfies Partial<Generators>;

const JOB_GENERATORS = {
  put: { name, delay, payloads: texts },
  putjobs: { name, delay, terms, payloads: texts },
  addjobs: addJobFields,
  enqueue: {
    ...addJobFields,
    at: optional(groupTime),
    replaces: boolean,
    trace: text,
    random: oneOf('', 'a', 'abcd'.repeat(16), '\xff'.repeat(64)),
  },
  putlinked: linkedPut,
  putstrict: linkedPut,
  openbatch: { name: oneOf('a', 'b', ''), keepMs: delay },
  cancelbatch: { batch, before: optional(id), running: boolean },
  getbatch: { batch, after: text, count },
  listbatches: { before: optional(token), count },
  savestep: { ...lease, step: text, result: text },
  failjob: { ...lease, delay, reason: text },
  canceljob: { name: leasedQueue, by: oneOf('id', 'dedupKey'), id: either(id, jobKey), running: boolean },
  drainjobs: { name, before: optional(id) },
  deletequeue: { name },
  setlimits: {
    name,
    pauseMs: optional(duration),
    queueConcurrency: optional(between(0, 2)),
    keyRate: optional(tuple(between(0, 2), duration)),
    keepDead: optional(tuple(delay, optional(between(0, 2)))),
  },
  findjob: { name, dedupKey: jobKey, values: boolean },
  cancelledjobs: { name: leasedQueue },
  take: { name, lease: duration, attempts: between(1, 2), count },
  takejobs: { name, terms, count, suspect: boolean },
  finishjobs: { name: leasedQueue, leases: list(tuple(id, token)), next: optional(tuple(terms, count)) },
  settle: { ...lease, how: oneOf('done', 'again', 'back', 'keep', 'dead'), delay, reason: text },
  finish: { ...lease, result: text },
  bury: { ...lease, reason: text, error: text },
  progress: { ...lease, value: text },
  deadjobs: { name: leasedQueue, ids: list(id), how: oneOf('remove', 'revive') },
  changejob: { name: leasedQueue, id, how: oneOf('cancel', 'retry') },
  configure: {
    name,
    paused: optional(flag),
    events: optional(boolean),
    keyConcurrency: optional(between(1, 2)),
    rate: optional(tuple(count, duration)),
  },
  jobs: { name, after: optional(id), dead: count },
  getjobs: { name: leasedQueue, ids: list(id), values: boolean },
  listjobs: { name, state: oneOf(...JOB_STATES), after: text, count },
  jobevents: { name, after: count, count },
  queuestats: { name },
  queues: { after: optional(name), scheduled: boolean },
} satisfies Partial<Generators>;

const occurrence = optional(tuple(groupTime, oneOf(0, 60)));
const revision: Value<number> = ({ schedule }) => schedule.revision;

const at: Value<number> = ({ schedule }) => schedule.at;
const leadMs: Value<number> = (source) => source.leadMs;
const declaration = {
  name,
  spec: text,
  since: optional(revision),
  skipAfterMs: optional(delay),
  next: occurrence,
};
const firing = { name, revision, at, next: occurrence };

const missed = optional(tuple(groupTime, groupTime, oneOf(1, 100)));
const overlap = oneOf('queue', 'skip', 'latest');
const scheduleId = rarely(text, oneOf('a', 'a', 'b'));
const randomId = rarely(text, oneOf('rand'));
/** The stored schedule that the operation's batch is about. */
const due = {
  name: ({ due }: Source) => due.name,
  id: ({ due }: Source) => due.id,
  revision: ({ due }: Source) => due.record?.revision ?? 0,
};
const dueAt: Value<number> = ({ due }) => due.record?.next?.[0] ?? 0;

const STORED_SCHEDULE_GENERATORS = {
  setschedules: {
    name,
    schedules: list(
      record({
        id: scheduleId,
        spec: rarely(text, oneOf('s', 't')),
        skipAfterMs: optional(delay),
        terms,
        extras,
        payload: text,
      }),
    ),
    origin: oneOf(undefined, 'raw', 'checked', 'claimed', 'untrusted'),
  },
  deleteschedules: { name, ids: list(scheduleId) },
  pauseschedule: { name, id: scheduleId, paused: boolean },
  fireschedules: {
    leadMs,
    moves: list(record({ ...due, next: occurrence }), oneOf(0, 1, 1)),
    firings: list(
      record({ ...due, at: dueAt, next: occurrence, missed, overlap, random: randomId }),
      between(0, 2),
    ),
    delays: list(record({ ...due, ms: count }), oneOf(0, 0, 1)),
    bytes: oneOf(0, 100, 5_000),
  },
  runschedule: { name, id: either(oneOf(''), scheduleId), random: randomId },
  storedschedules: { name, from: text, count },
} satisfies Partial<Generators>;

const SCHEDULE_GENERATORS = {
  declare: declaration,
  calendardeclare: { ...declaration, leadMs, replaces: optional(tuple(revision, optional(at))) },
  fire: firing,
  calendarfire: { ...firing, leadMs, missed, overlap },
  unschedule: { name },
  schedule: { name },
} satisfies Partial<Generators>;

const sha = oneOf('a'.repeat(40), 'b'.repeat(40));

const SCRIPT_GENERATORS = {
  eval: { mode: oneOf('write', 'read', 'load'), sha, source: optional(text), keys, args: list(text) },
  effects: {
    index: ({ index }) => index,
    time: ({ time }) => time,
    steps: list(({ scriptStep }) => scriptStep()),
    grownBytes: count,
    cache: optional(tuple(sha, text, boolean)),
    aborted: oneOf(false),
    reply: text,
    messages: list(tuple(oneOf('channel', 'shard'), text, text), between(0, 1)),
  },
  scriptflush: {},
  scriptexists: { shas: list(sha) },
} satisfies Partial<Generators>;

export const GENERATORS: Generators = {
  ...KEY_GENERATORS,
  ...DATABASE_GENERATORS,
  ...STRING_GENERATORS,
  ...HASH_GENERATORS,
  ...LIST_GENERATORS,
  ...SET_GENERATORS,
  ...SORTED_SET_GENERATORS,
  ...STREAM_GENERATORS,
  ...LOCK_GENERATORS,
  ...RATE_LIMIT_GENERATORS,
  ...JOB_GENERATORS,
  ...BATCH_RESULT_GENERATORS,
  ...SCHEDULE_GENERATORS,
  ...STORED_SCHEDULE_GENERATORS,
  ...SCRIPT_GENERATORS,
};

export type Op = keyof Generators;

/** Operations that work on the same data, and the commands that create that data. */
export const FAMILIES: readonly (readonly [operations: Partial<Generators>, creators: readonly Op[]])[] = [
  [KEY_GENERATORS, ['set', 'hset', 'push']],
  [DATABASE_GENERATORS, ['set']],
  [STRING_GENERATORS, ['set']],
  [HASH_GENERATORS, ['hset']],
  [LIST_GENERATORS, ['push']],
  [SET_GENERATORS, ['sadd']],
  [SORTED_SET_GENERATORS, ['zadd']],
  [STREAM_GENERATORS, ['xadd', 'xgroupadd', 'xreadgroup']],
  [LOCK_GENERATORS, ['lock']],
  [RATE_LIMIT_GENERATORS, ['limit']],
  [JOB_GENERATORS, ['addjobs', 'putlinked', 'takejobs']],
  [BATCH_RESULT_GENERATORS, ['putlinked', 'takejobs', 'takejobs', 'finish', 'finish', 'drainjobs']],
  [SCHEDULE_GENERATORS, ['declare']],
  [STORED_SCHEDULE_GENERATORS, ['setschedules', 'fireschedules']],
  [SCRIPT_GENERATORS, ['effects']],
];
