import type { RedisConnection, Reply } from './redis-connection.ts';

/** A command for the target, as a list of latin1 strings (name and arguments). */
export type Words = readonly string[];

/** The source key to read, and the features that the target supports. */
export interface SourceKey {
  readonly source: Pick<RedisConnection, 'call'>;
  readonly key: string;
  /** False for a target older than Redis 7.0, which does not count the entries ever added to a stream. */
  readonly hasStreamCounters: boolean;
}

/** Returns the reply of `HPTTL` for fields of the key, or an empty list if their TTLs are unknown. */
export type ReadFieldTtls = (fields: Strings) => Promise<readonly number[]>;

type KeyReader = (from: SourceKey, readFieldTtls: ReadFieldTtls) => AsyncGenerator<Words>;
type Strings = readonly string[];

/** The number of elements that one read asks for. */
const PAGE_SIZE = 256;
/**
 * A string is copied in pieces of this size. A command that carries collection elements is also limited to
 * about this size. The remaining elements go into the next command.
 */
const PIECE_BYTES = 256 * 1024;
/** `HPTTL` returns these for a field without a TTL, and for a field that has expired since the scan. */
const [NO_TTL, NO_FIELD] = [-1, -2];
const MAX_STREAM_SEQUENCE = 2n ** 64n - 1n;

/**
 * For each type, a generator of the commands that recreate a key on a target where the key does not exist.
 * Each generator reads the source in pages.
 */
export const READERS: ReadonlyMap<string, KeyReader> = new Map(
  Object.entries<KeyReader>({
    string: readString,
    list: readList,
    set: scanReader('SSCAN', 'SADD', (members) => members.map((member) => [member])),
    hash: readHash,
    zset: scanReader('ZSCAN', 'ZADD', (items) => toPairs(items).map(([member, score]) => [score, member])),
    stream: readStream,
  }),
);

async function* readString({ source, key }: SourceKey): AsyncGenerator<Words> {
  // One GET sees a single version of the value, whereas several GETRANGE calls could see different versions.
  const value = await source.call<string | null>('GET', key);
  if (value === null) return;
  yield ['SET', key, value.slice(0, PIECE_BYTES)];
  for (let at = PIECE_BYTES; at < value.length; at += PIECE_BYTES)
    yield ['APPEND', key, value.slice(at, at + PIECE_BYTES)];
}

async function* readList({ source, key }: SourceKey): AsyncGenerator<Words> {
  for (let at = 0; ; at += PAGE_SIZE) {
    const page = await source.call<Strings>('LRANGE', key, String(at), String(at + PAGE_SIZE - 1));
    yield* packCommands(
      ['RPUSH', key],
      page.map((element) => [element]),
    );
    if (page.length < PAGE_SIZE) return;
  }
}

async function* readHash(from: SourceKey, readFieldTtls: ReadFieldTtls): AsyncGenerator<Words> {
  for await (const items of scanPages(from, 'HSCAN')) {
    const pairs = toPairs(items);
    if (pairs.length === 0) continue;
    const ttls = await readFieldTtls(pairs.map(([field]) => field));
    const readAt = performance.now();
    yield* packCommands(
      ['HSET', from.key],
      pairs.filter((_, at) => ttls[at] !== NO_FIELD),
    );
    for (const [at, [field]] of pairs.entries()) {
      const ttlMs = ttls[at] ?? NO_TTL;
      if (ttlMs < 0) continue;
      const leftMs = Math.max(0, Math.ceil(ttlMs - (performance.now() - readAt)));
      yield ['HPEXPIRE', from.key, String(leftMs), 'FIELDS', '1', field];
    }
  }
}

function scanReader(scan: string, add: string, toArguments: (items: Strings) => readonly Words[]): KeyReader {
  return async function* (from) {
    for await (const items of scanPages(from, scan)) yield* packCommands([add, from.key], toArguments(items));
  };
}

/** Yields the pages of `HSCAN`, `SSCAN` or `ZSCAN`. */
async function* scanPages({ source, key }: SourceKey, scan: string): AsyncGenerator<Strings> {
  let cursor = '0';
  do {
    const [next, items] = await source.call<[string, Strings]>(scan, key, cursor, 'COUNT', String(PAGE_SIZE));
    yield items;
    cursor = next;
  } while (cursor !== '0');
}

/** Spreads the argument groups over as many commands as needed. Each command starts with `head`. */
function* packCommands(head: Words, groups: readonly Words[]): Generator<Words> {
  let [words, bytes] = [[...head], 0];
  for (const group of groups) {
    const more = group.reduce((sum, word) => sum + word.length, 0);
    if (words.length > head.length && bytes + more > PIECE_BYTES) {
      yield words;
      [words, bytes] = [[...head], 0];
    }
    words.push(...group);
    bytes += more;
  }
  if (words.length > head.length) yield words;
}

async function* readStream(from: SourceKey): AsyncGenerator<Words> {
  const { source, key, hasStreamCounters } = from;
  const info = toFieldMap(await source.call<Reply[]>('XINFO', 'STREAM', key));
  const lastId = String(info.get('last-generated-id'));
  // The only way to create an empty stream is to create a consumer group.
  yield ['XGROUP', 'CREATE', key, 'copy', '0', 'MKSTREAM'];
  yield ['XGROUP', 'DESTROY', key, 'copy'];
  const entries = pageByStreamId<[string, Strings]>((start) =>
    source.call('XRANGE', key, start, lastId, 'COUNT', String(PAGE_SIZE)),
  );
  for await (const [id, fields] of entries) yield ['XADD', key, id, ...fields];
  const counters = (fields: ReadonlyMap<Reply, Reply>, option: string, name: string): Words =>
    hasStreamCounters && fields.get(name) != null ? [option, String(fields.get(name))] : [];
  yield [
    'XSETID',
    key,
    lastId,
    ...counters(info, 'ENTRIESADDED', 'entries-added'),
    ...counters(info, 'MAXDELETEDID', 'max-deleted-entry-id'),
  ];
  for (const group of (await source.call<Reply[][]>('XINFO', 'GROUPS', key)).map(toFieldMap)) {
    const [name, delivered] = [String(group.get('name')), String(group.get('last-delivered-id'))];
    yield ['XGROUP', 'CREATE', key, name, delivered, ...counters(group, 'ENTRIESREAD', 'entries-read')];
    yield* readConsumerGroup(from, name);
  }
}

async function* readConsumerGroup({ source, key }: SourceKey, group: string): AsyncGenerator<Words> {
  for (const consumer of (await source.call<Reply[][]>('XINFO', 'CONSUMERS', key, group)).map(toFieldMap))
    yield ['XGROUP', 'CREATECONSUMER', key, group, String(consumer.get('name'))];
  const pending = pageByStreamId<[string, string, number, number]>((start) =>
    source.call('XPENDING', key, group, start, '+', String(PAGE_SIZE)),
  );
  for await (const [id, consumer, idleMs, deliveries] of pending) {
    const state = ['IDLE', String(idleMs), 'RETRYCOUNT', String(deliveries)];
    yield ['XCLAIM', key, group, consumer, '0', id, ...state, 'FORCE', 'JUSTID'];
  }
}

/** Yields the items of all pages. Each item starts with its stream ID. */
async function* pageByStreamId<Item extends readonly [string, ...Reply[]]>(
  pageFrom: (start: string) => Promise<readonly Item[]>,
): AsyncGenerator<Item> {
  for (let start = '-'; ;) {
    const page = await pageFrom(start);
    yield* page;
    if (page.length < PAGE_SIZE) return;
    // Redis has exclusive ranges only since 6.2.
    const [ms = 0n, sequence = 0n] = (page.at(-1)?.[0] ?? '').split('-').map(BigInt);
    start = sequence < MAX_STREAM_SEQUENCE ? `${ms}-${sequence + 1n}` : `${ms + 1n}-0`;
  }
}

function toPairs<Item>(items: readonly Item[]): [Item, Item][] {
  return Array.from({ length: items.length / 2 }, (_, at) => [
    items[2 * at] as Item,
    items[2 * at + 1] as Item,
  ]);
}

function toFieldMap(reply: readonly Reply[]): ReadonlyMap<Reply, Reply> {
  return new Map(toPairs(reply));
}
