/**
 * The collections, on a member and on a client. A member's floor is a bare store, and a client's peer is
 * Redis.
 */
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Redis } from 'ioredis';
import type { Collections } from 'smalti';
import type * as Sessions from 'smalti/adapters/express-session';
import { BareStore } from '../bare-store.ts';
import { Countdown } from '../countdown.ts';
import {
  BATCH_SIZE,
  fillInBatches,
  keyOf,
  LARGE_SIZE,
  MANY_SMALL,
  RATE_LIMIT_SCRIPT,
  range,
  SAMPLES,
  type Sample,
  scatter,
  userOf,
  usersFrom,
} from '../data.ts';
import {
  atOnce,
  defineSection,
  type Environment,
  type Floor,
  type Frequency,
  type Operation,
  type Start,
} from '../section.ts';
import { connectRedis, entryPointOf, LONG_CALL, MEMBER_SETTINGS } from '../servers.ts';

interface Context extends Environment {
  readonly smalti: Collections;
  readonly bare: BareStore;
  /** Null on a member. */
  readonly redis: Redis | null;
  /** Returns the collections for a listener, which has a connection of its own on a client. */
  connect(cleanUp: AsyncDisposableStack): Promise<Collections>;
}

interface TypedOperation extends Operation<Context> {
  /** The floor on a member, and the peer on a client. `floor` replaces both. */
  readonly bare?: (bare: BareStore, run: number, size: number) => unknown;
  readonly redis?: (redis: Redis, run: number, size: number) => unknown;
  /** Takes the place of `redis` if the peer needs preparation. */
  readonly startRedis?: Start<Context>;
}

const { width } = MANY_SMALL;
const LISTENERS = 50;
const EVENTS_PER_STEP = 10;
const SESSION = { cookie: { originalMaxAge: 3_600_000, httpOnly: true, path: '/' }, user: userOf(1).email };
const BATCH = usersFrom(0);

const busyKey = (run: number): string => keyOf(run % BATCH_SIZE);
const parse = (text: string | null): unknown => JSON.parse(text ?? 'null');
const toTexts = (pairs: typeof BATCH) => new Map(pairs.map(([key, user]) => [key, JSON.stringify(user)]));
const increment = (bare: BareStore, key: string, shared = width) =>
  bare.set(key, Number(bare.get(key)) + 1, shared);

async function drain(values: AsyncIterable<unknown>, onValue = (): void => {}): Promise<void> {
  for await (const _ of values) onValue();
}

function storeUsers({ smalti, bare, redis, size }: Context): Promise<void> {
  return fillInBatches(size, (first) => {
    const users = usersFrom(first);
    const texts = toTexts(users);
    for (const [key, text] of texts) bare.texts.set(key, text);
    return Promise.all([
      smalti.map('users').extend(users, LONG_CALL),
      smalti.vec('list').extend(
        users.map(([, user]) => user),
        LONG_CALL,
      ),
      smalti.set('tags').add([...texts.keys()], LONG_CALL),
      redis?.hset('users', texts),
      redis?.rpush('list', ...texts.values()),
      redis?.sadd('tags', ...texts.keys()),
    ]);
  });
}

function valueOperations({ label, value, called, width }: Sample): TypedOperation[] {
  const data = ({ smalti, bare, redis }: Context) =>
    Promise.all([
      smalti.map('values').set(label, value),
      bare.set(label, value, 1),
      redis?.hset('values', label, JSON.stringify(value)),
    ]);
  const peek: TypedOperation = {
    name: `map.peek, ${label}`,
    called: called === 'constantly' ? 'often' : 'rarely',
    data,
    async start({ smalti }, cleanUp) {
      const map = smalti.map('values');
      cleanUp.adopt(await map.mirror(LONG_CALL), (mirror) => mirror.close());
      return () => map.peek(label);
    },
    floor: {
      name: 'Map + JSON',
      start:
        ({ bare }) =>
        () =>
          bare.get(label),
    },
  };
  return [
    {
      ...atOnce(`map.set, ${label}`, width),
      called,
      start: on('map', 'values', (map) => map.set(label, value, LONG_CALL)),
      bare: (bare) => bare.set(label, value, width),
      redis: (redis) => redis.hset('values', label, JSON.stringify(value)),
    },
    {
      ...atOnce(`map.get, ${label}`, width),
      called,
      data,
      start: on('map', 'values', (map) => map.get(label, LONG_CALL)),
      bare: (bare) => bare.get(label),
      redis: (redis) => redis.hget('values', label).then(parse),
    },
    ...(width === MANY_SMALL.width ? [] : [peek]),
  ];
}

const OPEN = {
  map: (smalti: Collections, name: string) => smalti.map<unknown>(name),
  vec: (smalti: Collections, name: string) => smalti.vec<unknown>(name),
  set: (smalti: Collections, name: string) => smalti.set<string>(name),
  priorityQueue: (smalti: Collections, name: string) => smalti.priorityQueue<unknown>(name),
  queue: (smalti: Collections, name: string) => smalti.queue<unknown>(name),
  rateLimiter: (smalti: Collections, name: string) =>
    smalti.rateLimiter(name, { limit: 1e9, windowMs: 60_000 }),
};

/** Opens a collection once, and calls `step` with it. */
function on<Kind extends keyof typeof OPEN>(
  kind: Kind,
  name: string,
  step: (collection: ReturnType<(typeof OPEN)[Kind]>, run: number, size: number) => unknown,
): Start<Context> {
  return ({ smalti, size }) => {
    const collection = OPEN[kind](smalti, name) as ReturnType<(typeof OPEN)[Kind]>;
    return (run) => step(collection, run, size);
  };
}

function snapshotOperation(entries: number, called: Frequency): TypedOperation {
  return {
    name: `mirror.getSnapshot after one write, ${entries.toLocaleString('en-US')} entries`,
    called,
    async start({ smalti, size }, cleanUp) {
      const map = smalti.map(`mirrored ${entries}`);
      await fillInBatches(Math.min(entries, size), (first) => map.extend(usersFrom(first), LONG_CALL));
      const mirror = cleanUp.adopt(await map.mirror(LONG_CALL), (each) => each.close());
      return (run) => map.set(busyKey(run), userOf(-run), LONG_CALL).then(() => mirror.getSnapshot());
    },
    floor: {
      name: 'copy of a Map + sync',
      start({ bare, size }) {
        const old = new Map(usersFrom(0, Math.min(entries, size)));
        return (run) => [bare.set('mirrored', userOf(-run), 1), new Map(old).set(busyKey(run), userOf(-run))];
      },
    },
  };
}

/** Each listener gets each event. */
function deliveryOperation(
  name: string,
  listen: (smalti: Collections) => Promise<AsyncIterableIterator<unknown>>,
  send: (smalti: Collections, event: number) => unknown,
): TypedOperation {
  const deliveries = LISTENERS * EVENTS_PER_STEP;
  const burst = (countdown: Countdown, sendOne: (event: number) => unknown) => (run: number) =>
    countdown.await(deliveries, () =>
      Promise.all(range(EVENTS_PER_STEP, (at) => sendOne(run * EVENTS_PER_STEP + at))),
    );
  return {
    name: `${name}, ${LISTENERS} listeners`,
    called: 'often',
    per: ['delivery', deliveries],
    async start({ smalti, connect }, cleanUp) {
      const countdown = new Countdown();
      for (let listener = 0; listener < LISTENERS; listener++) {
        const events = cleanUp.adopt(
          await listen(await connect(cleanUp)),
          async (each) => void (await each.return?.()),
        );
        void drain(events, countdown.count);
      }
      return burst(countdown, (event) => send(smalti, event));
    },
    bare: () => range(deliveries, (event) => parse(JSON.stringify(userOf(event)))),
    async startRedis({ redis, servers }, cleanUp) {
      const countdown = new Countdown();
      for (let listener = 0; listener < LISTENERS; listener++) {
        const subscriber = cleanUp.adopt(connectRedis(servers.redis), (each) => each.disconnect());
        await subscriber.on('message', (_, text) => [parse(text), countdown.count()]).subscribe('news');
      }
      return burst(countdown, (event) => redis?.publish('news', JSON.stringify(userOf(event))));
    },
  };
}

const WHOLE = { called: 'rarely', per: ['entry', LARGE_SIZE], data: storeUsers } as const;
const parseAll = (bare: BareStore, _: number, size: number) => range(size, (id) => bare.get(keyOf(id)));

const OPERATIONS: readonly TypedOperation[] = [
  ...SAMPLES.flatMap(valueOperations),
  {
    name: 'map.extend, 1,000 entries',
    called: 'sometimes',
    per: ['entry', BATCH_SIZE],
    data: storeUsers,
    start: on('map', 'users', (users) => users.extend(BATCH, LONG_CALL)),
    bare: (bare) => BATCH.map(([key, user]) => bare.set(key, user, BATCH_SIZE)),
    redis: (redis) => redis.hset('users', toTexts(BATCH)),
  },
  {
    ...WHOLE,
    name: 'map.entries, 100,000',
    start: on('map', 'users', (users) => drain(users.entries(LONG_CALL))),
    bare: parseAll,
    redis: async (redis) => Object.values(await redis.hgetall('users')).map(parse),
  },
  {
    ...WHOLE,
    name: 'vec.values, 100,000',
    start: on('vec', 'list', (list) => drain(list.values(LONG_CALL))),
    bare: parseAll,
    redis: async (redis) => (await redis.lrange('list', 0, -1)).map(parse),
  },
  {
    ...WHOLE,
    name: 'set.values, 100,000',
    start: on('set', 'tags', (tags) => drain(tags.values(LONG_CALL))),
    redis: (redis) => redis.smembers('tags'),
  },
  {
    ...atOnce('map.entries, 10', width),
    called: 'often',
    data: ({ smalti, redis }) =>
      Promise.all([
        smalti.map('few').extend(usersFrom(0, 10)),
        redis?.hset('few', toTexts(usersFrom(0, 10))),
      ]),
    start: on('map', 'few', (few) => drain(few.entries())),
    bare: () => BATCH.slice(0, 10).map(([, user]) => parse(JSON.stringify(user))),
    redis: async (redis) => Object.values(await redis.hgetall('few')).map(parse),
  },
  {
    ...atOnce('vec.get in 100,000', width),
    called: 'sometimes',
    data: storeUsers,
    start: on('vec', 'list', (list, run, size) => list.get(scatter(run, size))),
    bare: (bare, run, size) => bare.get(keyOf(scatter(run, size))),
    redis: (redis, run, size) => redis.lindex('list', scatter(run, size)).then(parse),
  },
  {
    ...atOnce('set.has in 100,000', width),
    called: 'often',
    data: storeUsers,
    start: on('set', 'tags', (tags, run, size) => tags.has(keyOf(scatter(run, size)))),
    bare: (bare, run, size) => bare.texts.has(keyOf(scatter(run, size))),
    redis: (redis, run, size) => redis.sismember('tags', keyOf(scatter(run, size))),
  },
  {
    ...atOnce('vec.push and popFront', width),
    called: 'sometimes',
    start: on('vec', 'line', (line, run) => line.push(userOf(run)).then(() => line.popFront())),
    bare: (bare, run) => [
      bare.set('line', userOf(run), width),
      bare.get('line'),
      bare.set('line', null, width),
    ],
    redis: (redis, run) =>
      redis.rpush('line', JSON.stringify(userOf(run))).then(() => redis.lpop('line').then(parse)),
  },
  {
    ...atOnce('priorityQueue.set and popMin', width),
    called: 'sometimes',
    start: on('priorityQueue', 'ranks', (ranks, run) =>
      ranks.set(keyOf(run), run % 997, userOf(run)).then(() => ranks.popMin()),
    ),
    bare: (bare, run) => [
      bare.set('rank', userOf(run), width),
      bare.get('rank'),
      bare.set('rank', null, width),
    ],
    redis: (redis, run) =>
      redis.zadd('ranks', run % 997, JSON.stringify(userOf(run))).then(() => redis.zpopmin('ranks')),
  },
  {
    ...atOnce('map.increment', width),
    called: 'often',
    start:
      ({ smalti }) =>
      (run) =>
        smalti.map<number>('hits').increment(busyKey(run)),
    bare: (bare, run) => increment(bare, `hits ${run % BATCH_SIZE}`),
    redis: (redis, run) => redis.hincrby('hits', busyKey(run), 1),
  },
  ...[BATCH_SIZE, 1].map(
    (keys): TypedOperation => ({
      ...atOnce(keys === 1 ? 'map.update of one hot key' : 'map.update', width),
      called: keys === 1 ? 'sometimes' : 'often',
      start: on('map', 'hits', (hits, run) =>
        hits.update(keyOf(run % keys), (count = 0) => Number(count) + 1, LONG_CALL),
      ),
      bare: (bare, run) => increment(bare, `hits ${run % keys}`),
      redis: async (redis, run) =>
        redis.hset('hits', keyOf(run % keys), Number(await redis.hget('hits', keyOf(run % keys))) + 1),
    }),
  ),
  {
    ...atOnce('transaction of 2 reads and 2 writes', width),
    called: 'often',
    start:
      ({ smalti }) =>
      (run) =>
        smalti.transaction(async (transaction) => {
          const [hits, keys] = [
            transaction.on(smalti.map<number>('hits')),
            [busyKey(2 * run), busyKey(2 * run + 1)],
          ];
          const counts = await Promise.all(keys.map((key) => hits.get(key)));
          for (const [at, key] of keys.entries()) hits.set(key, (counts[at] ?? 0) + 1);
        }),
    bare: (bare, run) => range(2, (at) => increment(bare, `hits ${(2 * run + at) % BATCH_SIZE}`, 2 * width)),
    async redis(redis, run) {
      const keys = [busyKey(2 * run), busyKey(2 * run + 1)];
      const counts = await redis.hmget('hits', ...keys);
      await redis.hset('hits', ...keys.flatMap((key, at) => [key, Number(counts[at]) + 1]));
    },
  },
  {
    ...atOnce('rateLimiter.consume', width),
    called: 'constantly',
    start: on('rateLimiter', 'logins', (limiter, run) => limiter.consume(busyKey(run))),
    bare: (bare, run) => increment(bare, `logins ${run % BATCH_SIZE}`),
    redis: (redis, run) => redis.eval(RATE_LIMIT_SCRIPT, 1, `logins ${run % BATCH_SIZE}`),
  },
  {
    ...atOnce('lock.run', width),
    called: 'often',
    start:
      ({ smalti }) =>
      (run) =>
        smalti.lock(busyKey(run)).run(() => {}),
    bare: (bare, run) => [bare.set('lock', run, width), bare.set('lock', null, width)],
    redis: (redis, run) =>
      redis.set(`lock ${run}`, run, 'PX', 10_000, 'NX').then(() => redis.del(`lock ${run}`)),
  },
  {
    ...atOnce('queue.put', width),
    called: 'often',
    start: on('queue', 'orders', (orders, run) => orders.put(userOf(run))),
    bare: (bare, run) => bare.set('order', userOf(run), width),
    redis: (redis, run) => redis.xadd('orders', '*', 'data', JSON.stringify(userOf(run))),
  },
  {
    name: 'smalti.map(name)',
    called: 'often',
    start:
      ({ smalti }) =>
      () =>
        smalti.map('users'),
  },
  {
    ...atOnce('get and touch of a web session', width),
    called: 'constantly',
    async start({ smalti, root, redis, bare }) {
      const adapter: typeof Sessions = await import(entryPointOf(root, 'adapters/express-session'));
      const store = new adapter.SmaltiSessionStore(smalti);
      const [get, set] = [promisify(store.get).bind(store), promisify(store.set).bind(store)];
      const touch = promisify(store.touch).bind(store);
      bare.set('session', SESSION, 1);
      await redis?.set('session', JSON.stringify(SESSION));
      await Promise.all(range(BATCH_SIZE, (id) => set(keyOf(id), SESSION)));
      return async (run) => {
        const request = { sessionID: busyKey(run) } as Parameters<typeof store.createSession>[0];
        await touch(busyKey(run), store.createSession(request, (await get(busyKey(run))) as typeof SESSION));
      };
    },
    bare: (bare, run) => [bare.get('session'), bare.set('expiry', run, width)],
    redis: (redis) =>
      redis
        .get('session')
        .then(parse)
        .then(() => redis.expire('session', 3_600)),
  },
  snapshotOperation(BATCH_SIZE, 'often'),
  snapshotOperation(LARGE_SIZE, 'rarely'),
  deliveryOperation(
    'map.watch',
    async (smalti) => {
      const changes = smalti.map('prices').watch();
      await changes.ready;
      return changes;
    },
    (smalti, event) => smalti.map('prices').set(keyOf(event % EVENTS_PER_STEP), userOf(event)),
  ),
  deliveryOperation(
    'topic.subscribe',
    (smalti) => smalti.topic('news').subscribe(),
    (smalti, event) => smalti.topic('news').publish(userOf(event)),
  ),
];

function bareFloorOf({ floor, bare: step }: TypedOperation): Floor<Context> | undefined {
  return (
    floor ??
    (step && {
      name: 'bare store',
      start:
        ({ bare, size }) =>
        (run) =>
          step(bare, run, size),
    })
  );
}

function redisPeerOf({ floor, redis: step, startRedis }: TypedOperation): Floor<Context> | undefined {
  const start: Start<Context> | undefined =
    startRedis ??
    (step &&
      (({ redis, size }) =>
        (run) =>
          step(redis as Redis, run, size)));
  return floor ?? (start && { name: 'ioredis + Redis', meters: ['self', 'redis'], start });
}

export const EMBEDDED_SECTION = defineSection<Context>({
  name: 'embedded',
  servers: [],
  meters: ['self'],
  async open(environment) {
    const { library, directory } = environment;
    const smalti = await library.openSmalti({ ...MEMBER_SETTINGS, data: join(directory, 'member') });
    return {
      ...environment,
      smalti,
      bare: new BareStore(directory),
      redis: null,
      connect: async () => smalti,
    };
  },
  operations: OPERATIONS.map((each) => ({ ...each, floor: bareFloorOf(each) })),
});

function connectClient({ library, servers }: Environment) {
  return library.connectSmalti(`ws://127.0.0.1:${servers.keyspace.httpPort}`);
}

const CONNECT: TypedOperation = {
  name: 'connect and close',
  called: 'sometimes',
  start: (context) => async () => (await connectClient(context)).close(),
  startRedis:
    ({ servers }) =>
    async () => {
      const redis = connectRedis(servers.redis);
      await redis.ping();
      redis.disconnect();
    },
};

export const CLIENT_SECTION = defineSection<Context>({
  name: 'client',
  servers: ['keyspace', 'redis'],
  meters: ['self', 'keyspace'],
  open: async (environment) => ({
    ...environment,
    smalti: await connectClient(environment),
    bare: new BareStore(environment.directory),
    redis: connectRedis(environment.servers.redis),
    connect: async (cleanUp) => cleanUp.use(await connectClient(environment)),
  }),
  operations: [...OPERATIONS, CONNECT].map((each) => ({ ...each, floor: redisPeerOf(each) })),
});
