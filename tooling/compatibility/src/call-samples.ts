/** The samples of the client protocol that cannot be generated from the operation table. */

const hex = (text: string): { readonly hex: string } => ({ hex: text });
const JOB_TERMS = { attempts: 0, leaseMs: 60_000, maxLostLeases: 0 };
const JOB_EXTRAS = { priority: 1, keepResultMs: 60_000, timeLimitMs: 0, backoff: null };

/**
 * Generated calls use these names for every text. {@link SETUP} gives each of them a value of its type, and
 * `a` is a member of each.
 */
export const NAMES = ['string', 'hash', 'list', 'set', 'zset', 'stream', 'a', 'absent'];

/**
 * The commands that build the state on which each call runs. Then `a` also names a lock, a queue, a schedule
 * and a rate limiter.
 */
export const SETUP: readonly object[] = [
  { op: 'set', key: 'string', value: '1', when: 'always', expiry: 60_000, get: false },
  { op: 'hset', key: 'hash', when: 'always', expiry: 'never', items: [['a', '1']] },
  { op: 'push', key: 'list', side: 'left', when: 'always', values: ['a', 'b', 'c'] },
  { op: 'sadd', key: 'set', members: ['a', 'b'] },
  { op: 'zadd', key: 'zset', when: 'always', options: {}, items: [[1, 'a', 'value']] },
  { op: 'xadd', key: 'stream', generate: 'auto', id: 0n, create: true, trim: null, fields: ['a', '1'] },
  { op: 'xgroupadd', key: 'stream', group: 'a', id: 0n, read: null, create: false },
  ...['a', 'b'].map((holder) => {
    const place = { process: holder, since: null, next: null };
    return { op: 'lock', name: 'a', holder, ttl: 60_000, permits: 1, note: 'note', ...place };
  }),
  { op: 'limit', name: 'a', key: 'a', how: 'consume', cost: 1, limit: 3, windowMs: 60_000, window: null },
  { op: 'declare', name: 'a', spec: 'spec', since: null, skipAfterMs: 1, next: [2e12, 2e12] },
  { op: 'configure', name: 'a', paused: null, events: true, keyConcurrency: 9, rate: [100, 1_000] },
  ...[0, 60_000].map((delay) => {
    const jobs = { keys: ['k', 'k', 'k', 'k'], dedupKeys: [], payloads: ['1', '2', '3', '4'] };
    return {
      op: 'addjobs',
      name: 'a',
      delay,
      terms: JOB_TERMS,
      extras: JOB_EXTRAS,
      dedupUntil: 'finished',
      dedupMs: null,
      ...jobs,
    };
  }),
  { op: 'takejobs', name: 'a', terms: JOB_TERMS, count: 3, suspect: false },
];

/**
 * Returns the commands that complete {@link SETUP}, so that the queue has a job in every state.
 * @param jobs the taken jobs.
 */
export function jobEndingCommands(
  jobs: readonly { readonly id: string; readonly token: number }[],
): object[] {
  const [first, second, third] = jobs.map(({ id, token }) => ({ name: 'a', id, token }));
  return [
    { op: 'finish', ...first, result: '"result"' },
    { op: 'bury', ...second, reason: 'reason', error: '{}' },
    { op: 'progress', ...third, value: '50' },
  ];
}

/**
 * The commands that machine version 5 adds to the state. Then `a` also names a stored schedule with a job,
 * and a deduplication key.
 */
export const VERSION_5_SETUP: readonly object[] = [
  {
    op: 'setlimits',
    name: 'a',
    pauseMs: null,
    queueConcurrency: 9,
    keyRate: [9, 1_000],
    keepDead: [60_000, 9],
  },
  {
    op: 'setschedules',
    name: 'a',
    schedules: [
      { id: 'a', spec: 'spec', skipAfterMs: 1, terms: JOB_TERMS, extras: JOB_EXTRAS, payload: '5' },
    ],
  },
  {
    ...{
      op: 'enqueue',
      name: 'a',
      delay: 0,
      terms: JOB_TERMS,
      extras: JOB_EXTRAS,
      dedupUntil: 'started',
      dedupMs: null,
    },
    ...{
      keys: [],
      dedupKeys: ['a'],
      payloads: ['6'],
      at: null,
      replaces: false,
      trace: '{}',
      random: 'abcd',
    },
  },
  { op: 'runschedule', name: 'a', id: 'a', random: 'abcd' },
];

const GET = { op: 'get', key: 'string' };
const CONDITIONS = [
  { key: 'absent', held: null },
  { key: 'string', held: '1' },
  { key: 'string', held: { value: '1', at: 5 }, db: 3 },
  { key: 'hash', revision: 2, size: 1 },
  { key: 'hash', member: 'a', held: '1' },
  { key: 'hash', member: 'b', held: null },
  { key: 'la', member: 'a', token: 7 },
];

/**
 * Transactions, conditions and the fields that every operation has, and calls whose results have every
 * optional field.
 */
export const CALLS: readonly object[] = [
  { op: 'transaction', conditions: CONDITIONS, steps: [GET] },
  { op: 'transaction', conditions: [], steps: [GET, { op: 'del', keys: ['string'], db: 15 }], whole: true },
  { ...GET, db: 1 },
  { op: 'incrby', key: 'absent', delta: 2n ** 62n },
  {
    ...{ op: 'effects', index: 1, time: 2, steps: [{ op: 'persist', key: 'string' }], grownBytes: 3 },
    ...{ cache: null, aborted: false, reply: '+OK\r\n', messages: [] },
  },
  ...['waiting', 'delayed', 'running', 'dead', 'completed'].flatMap((state) =>
    [1, 9].map((count) => ({ op: 'listjobs', name: 'a', state, after: '', count })),
  ),
  { op: 'jobevents', name: 'a', after: 0, count: 9 },
  { op: 'queues', after: null, scheduled: false },
  { op: 'locks', after: null },
];

/**
 * One request of each kind, with every field set. Flags get a sample each, so that two of them cannot swap
 * their numbers unnoticed.
 */
export const REQUESTS: readonly object[] = [
  {
    hello: { minVersion: 1, maxVersion: 2, password: 'p', ticket: 't', cluster: 'c', seen: 3, machine: 'm' },
  },
  { write: { sequence: 5, through: 4, first: true, command: hex('01') } },
  { write: { sequence: 6, fill: true } },
  { read: { query: hex('02'), weak: true } },
  { read: { query: hex('02'), maxAgeMs: 0.5, conditions: true } },
  { read: { query: hex('02'), paged: true } },
  { renew: 'ticket' },
  { openSession: true },
  { resumeSession: hex('03') },
  { nextPages: 7 },
  { holds: hex('04') },
  { reach: 8 },
  { observe: hex('05') },
  { follow: { subject: hex('06'), merges: true, index: 0, ordinal: Number.MAX_SAFE_INTEGER, credit: 9 } },
  { follow: { subject: hex('06'), contentOnly: true } },
  { credit: 10 },
  { cancel: true },
  { ping: true },
  { goodbye: true },
  { publish: { topic: hex('07'), payload: hex('08') } },
  { subscribe: hex('09') },
].map((body, i) => ({ id: i + 1, ...body }));

const ANSWER = {
  results: [hex('01'), hex('02')],
  index: 3,
  term: 4,
  conditions: hex('05'),
  more: true,
  receivers: 6,
};
const FAILURE = {
  code: 'REJECTED',
  message: 'm',
  outcome: 'not-applied',
  retryable: true,
  details: '{}',
  reason: 'r',
};

/** One frame for each kind of reply, with every field set. */
export const NODE_FRAMES: readonly object[] = [
  { answer: ANSWER },
  { failure: FAILURE },
  { welcome: { version: 1, cluster: 'c', maxCommandBytes: 7, expiresInMs: 0.5 } },
  { change: { index: 8, ordinal: 9, member: hex('0a'), value: hex('0b') } },
  { content: ANSWER },
  { closing: FAILURE },
  { message: hex('0c') },
  { lagged: true },
].map((body, i) => ({
  replies: [{ id: i + 1, ...body }],
  applied: 10,
  time: 1.5,
  online: true,
  caughtUp: [11, 12],
}));

/** The fields that release 0.4.0 added to a node's frames. */
export const VERSION_5_FRAMES: readonly object[] = [
  {
    replies: [],
    applied: 10,
    time: 1.5,
    online: false,
    caughtUp: [],
    leadMs: 13,
    machineVersion: 5,
    diverged: true,
  },
];

/** Calls of machine version 5 that random arguments hardly make succeed. */
export const VERSION_5_CALLS: readonly object[] = [
  ...VERSION_5_SETUP,
  { op: 'runschedule', name: 'a', id: '', random: 'abcd' },
  { op: 'storedschedules', name: 'a', from: '', count: 9 },
];

/** The fields that release 0.5.0 added to a node's frames. */
export const VERSION_6_FRAMES: readonly object[] = [
  {
    replies: [{ id: 1, message: hex('0c'), origin: 14, number: 15 }],
    applied: 10,
    time: 1.5,
    online: true,
    caughtUp: [],
  },
];

const BATCH = { name: 'a', run: 0 };
const LINKED_PUT = {
  ...{
    op: 'putlinked',
    name: 'a',
    delay: 0,
    terms: JOB_TERMS,
    extras: JOB_EXTRAS,
    dedupUntil: 'finished',
    dedupMs: null,
  },
  ...{ keys: [], dedupKeys: [], payloads: ['7'], at: null, replaces: false, trace: '', random: 'abcd' },
  ...{ batch: null, after: null, runsAnyway: false, startWithin: null, startBy: null },
};

/**
 * The commands that machine version 6 adds to the state. Then `a` also names a batch with a member and a held
 * job.
 */
export const VERSION_6_SETUP: readonly object[] = [
  { ...LINKED_PUT, batch: BATCH, startWithin: 60_000 },
  { ...LINKED_PUT, after: BATCH, runsAnyway: true, startBy: 2e12 },
];

/** Calls of machine version 6 that random arguments hardly make succeed. */
export const VERSION_6_CALLS: readonly object[] = [
  ...VERSION_6_SETUP,
  { op: 'getbatch', batch: BATCH, after: '', count: 9 },
  { op: 'listbatches', before: null, count: 9 },
  { op: 'cancelbatch', batch: BATCH, before: null, running: true },
  { op: 'pauseschedule', name: 'a', id: 'a', paused: true },
  { op: 'expirenew', key: 'list', size: 3, at: 2e12 },
];

/** The fields that release 0.6.0 added to requests. */
export const VERSION_7_REQUESTS: readonly object[] = [
  { id: 1, write: { sequence: 7, command: hex('01'), given: hex('0d'), sentAtIndex: 16 } },
  { id: 2, write: { sequence: 8, command: hex('01'), given: hex('') } },
  { id: 3, read: { query: hex('02'), given: hex('0e') } },
];

/** The field that release 0.6.0 added to a node's frames. */
export const VERSION_7_FRAMES: readonly object[] = [
  { replies: [], applied: 10, time: 1.5, online: false, caughtUp: [], stalled: true },
];

/** Calls of machine version 7 that random arguments hardly make succeed. */
export const VERSION_7_CALLS: readonly object[] = [
  { op: 'openbatch', name: 'a', keepMs: 60_000 },
  { ...LINKED_PUT, op: 'putstrict', batch: BATCH },
];

/** The field that release 0.7.0 added to requests. */
export const LIVE_STORE_REQUESTS: readonly object[] = [{ id: 1, observe: hex('05'), keepOpen: true }];

/** The fields that release 0.7.0 added to a node's frames. */
export const LIVE_STORE_FRAMES: readonly object[] = [
  { failure: { ...FAILURE, isOpen: true } },
  { welcome: { version: 1, cluster: 'c', maxCommandBytes: 7, expiresInMs: 0.5, principal: '["","ada"]' } },
].map((body) => ({ replies: [{ id: 1, ...body }], applied: 10, time: 1.5, online: true, caughtUp: [] }));
