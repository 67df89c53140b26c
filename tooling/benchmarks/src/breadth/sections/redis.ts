/** Commands of the Redis protocol, beside Redis. Only the server counts. */
import { hash } from 'node:crypto';
import type { Redis } from 'ioredis';
import {
  BATCH_SIZE,
  fillInBatches,
  keyOf,
  MEDIUM,
  RATE_LIMIT_SCRIPT,
  range,
  scatter,
  userOf,
} from '../data.ts';
import { atOnce, defineSection, type Frequency, type Operation, type Start } from '../section.ts';
import { connectRedis } from '../servers.ts';

interface Context {
  readonly smalti: Redis;
  readonly redis: Redis;
  readonly size: number;
}

type Words = readonly [command: string, ...words: (string | number)[]];
/** Returns the words of a command, or sends commands itself. `key` lies in the large collections. */
type Send = (step: {
  readonly key: string;
  readonly run: number;
  readonly client: Redis;
  readonly size: number;
}) => Words | Promise<unknown>;
type Data = (context: Context) => unknown;
type Line = readonly [name: string, called: Frequency, width: number, send: Send, data?: Data];

const VALUE = JSON.stringify(userOf(1));
const MEGABYTE = 'x'.repeat(1e6);
const STREAM_ENTRIES = 2_000;

/** Sends a command to both servers. */
function store(...[command, ...words]: Words): Data {
  return ({ smalti, redis }) => Promise.all([smalti, redis].map((client) => client.call(command, words)));
}

/** Fills a large collection on both servers. */
function fill(head: Words, wordsOf: (id: number) => (string | number)[]): Data {
  return (context) =>
    fillInBatches(context.size, (first) =>
      store(...head, ...range(BATCH_SIZE, (at) => wordsOf(first + at)).flat())(context),
    );
}

const strings = fill(['MSET'], (id) => [keyOf(id), VALUE]);
const largeHash = fill(['HSET', 'hash'], (id) => [keyOf(id), VALUE]);
const smallHash = store('HSET', 'small', ...range(20, (at) => [`f${at}`, `value ${at}`]).flat());
const sortedSet = fill(['ZADD', 'zset'], (id) => [scatter(id, 100_003), keyOf(id)]);
const list = fill(['RPUSH', 'list'], () => [VALUE]);
const bits = store('SET', 'bits', MEGABYTE);
const sets: Data = async (context) => {
  await fill(['SADD', 'set'], (id) => [keyOf(id)])(context);
  await store('SADD', 'few', ...range(100, (at) => keyOf(scatter(at, context.size))))(context);
};
const stream: Data = (context) =>
  Promise.all(
    range(STREAM_ENTRIES, () => store('XADD', 'stream', '*', 'user', VALUE, 'kind', 'login')(context)),
  );

const scanAll: Send = async ({ client }) => await client.scanStream({ count: 1_000 }).forEach(() => {});
const pushAndTrim: Send = ({ client }) =>
  Promise.all([client.lpush('feed', VALUE), client.ltrim('feed', 0, 999)]);
const consume: Send = async ({ client }) => {
  await client.xadd('work', '*', 'user', VALUE);
  const read = await client.xreadgroup('GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', 'work', '>');
  await client.xack('work', 'g', read?.[0]?.[1][0]?.[0] ?? '');
};

function script(name: string, called: Frequency, width: number, source: string, argument = VALUE): Line {
  const sha = hash('sha1', source);
  const send: Send = ({ run }) => ['EVALSHA', sha, 1, `${name} ${run % 100}`, argument];
  return [`EVALSHA, ${name}`, called, width, send, store('SCRIPT', 'LOAD', source)];
}

const LINES: readonly Line[] = [
  ['GET', 'constantly', 64, ({ key }) => ['GET', key], strings],
  ['GET', 'constantly', 1, ({ key }) => ['GET', key], strings],
  // These come before the writes, of which a faster server would leave more keys.
  ['SCAN of all keys', 'sometimes', 1, scanAll, strings],
  ['KEYS with a pattern', 'rarely', 1, () => ['KEYS', '*999'], strings],
  ['SET EX', 'constantly', 64, ({ key }) => ['SET', `e${key}`, VALUE, 'EX', 3_600]],
  ['SET EX', 'constantly', 1, ({ key }) => ['SET', `e${key}`, VALUE, 'EX', 3_600]],
  [
    'MGET of 100',
    'often',
    8,
    ({ run, size }) => ['MGET', ...range(100, (at) => keyOf(scatter(100 * run + at, size)))],
    strings,
  ],
  ['SET, 1 MB', 'rarely', 1, () => ['SET', 'large', MEGABYTE]],
  ['GET, 1 MB', 'rarely', 1, () => ['GET', 'large'], store('SET', 'large', MEGABYTE)],
  ['APPEND to 1 MB', 'rarely', 64, () => ['APPEND', 'grown', 'a line\n'], store('SET', 'grown', MEGABYTE)],
  ['SETBIT in 1 MB', 'rarely', 16, ({ run }) => ['SETBIT', 'bits', scatter(run, 8e6), run % 2], bits],
  ['BITCOUNT of 1 MB', 'rarely', 1, () => ['BITCOUNT', 'bits'], bits],
  ['HSET in 100,000', 'often', 64, ({ key }) => ['HSET', 'hash', key, VALUE], largeHash],
  ['HGET in 100,000', 'often', 64, ({ key }) => ['HGET', 'hash', key], largeHash],
  ['HSET in 20', 'often', 64, ({ run }) => ['HSET', 'small', `f${run % 20}`, run], smallHash],
  ['HGETALL of 20', 'often', 64, () => ['HGETALL', 'small'], smallHash],
  ['HGETALL of 100,000', 'rarely', 1, () => ['HGETALL', 'hash'], largeHash],
  ['ZINCRBY', 'often', 64, ({ key }) => ['ZINCRBY', 'zset', 7, key], sortedSet],
  ['ZRANK', 'sometimes', 64, ({ key }) => ['ZRANK', 'zset', key], sortedSet],
  [
    'ZRANGE of 100',
    'often',
    8,
    ({ run }) => ['ZRANGE', 'zset', run % 900, (run % 900) + 99, 'WITHSCORES'],
    sortedSet,
  ],
  ['ZUNIONSTORE of 100,000', 'rarely', 1, () => ['ZUNIONSTORE', 'union', 2, 'zset', 'zset'], sortedSet],
  ['LPUSH and LTRIM to 1,000', 'often', 64, pushAndTrim],
  ['LRANGE of 1,000', 'sometimes', 4, () => ['LRANGE', 'list', 0, 999], list],
  ['SINTER of 100 and 100,000', 'rarely', 8, () => ['SINTER', 'few', 'set'], sets],
  ['XADD with MAXLEN', 'often', 64, () => ['XADD', 'events', 'MAXLEN', '~', 10_000, '*', 'user', VALUE]],
  ['XRANGE of 1,000', 'sometimes', 2, () => ['XRANGE', 'stream', '-', '+', 'COUNT', 1_000], stream],
  [
    'XADD, XREADGROUP and XACK',
    'sometimes',
    64,
    consume,
    store('XGROUP', 'CREATE', 'work', 'g', '$', 'MKSTREAM'),
  ],
  ['MULTI of 3', 'often', 64, ({ client, key }) => client.multi().incr('n').expire('n', 60).get(key).exec()],
  script('return 1', 'rarely', 64, 'return 1'),
  script('a rate limit', 'often', 64, RATE_LIMIT_SCRIPT),
  script('100 calls', 'sometimes', 4, "for i = 1, 100 do redis.call('HSET', KEYS[1], i, ARGV[1]) end"),
  script(
    'cjson of 10 KB',
    'sometimes',
    4,
    'return #cjson.encode(cjson.decode(ARGV[1]))',
    JSON.stringify(MEDIUM.value),
  ),
  script(
    'a loop of 100,000',
    'rarely',
    1,
    'local sum = 0 for i = 1, 100000 do sum = sum + i % 7 end return sum',
  ),
  ['INFO', 'rarely', 1, () => ['INFO']],
];

function toOperation([name, called, width, send, data]: Line): Operation<Context> {
  const startOn =
    (server: 'smalti' | 'redis'): Start<Context> =>
    ({ [server]: client, size }) =>
    (run) => {
      const sent = send({ key: keyOf(scatter(run, size)), run, client, size });
      return sent instanceof Promise ? sent : client.call(sent[0], sent.slice(1));
    };
  const floor = { name: 'Redis', meters: ['redis'], start: startOn('redis') } as const;
  return { ...atOnce(name, width), called, data, start: startOn('smalti'), floor };
}

export const REDIS_SECTION = defineSection<Context>({
  name: 'redis',
  servers: ['keyspace', 'redis'],
  meters: ['keyspace'],
  open: ({ servers, size }) => ({
    smalti: connectRedis(servers.keyspace),
    redis: connectRedis(servers.redis),
    size,
  }),
  operations: LINES.map(toOperation),
});
