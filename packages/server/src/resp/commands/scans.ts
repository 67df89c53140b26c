import type { KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import { type KvStream, MemberScans } from '@smalti/keyspace/internal';
import { SYNTAX_ERROR } from '../arguments/arguments.ts';
import { matchesKey } from '../arguments/glob.ts';
import { INVALID_CURSOR, pageHead, parseScanOptions } from '../arguments/scan-options.ts';
import type { Call, RespCommand } from '../context/command.ts';
import { readMachine } from '../execution/reads.ts';
import { withScanIndex } from '../execution/scan-index.ts';
import { defaultRenderer } from '../execution/writes.ts';
import { bulk, double, failure, type Reply, zeroCopyItems } from '../protocol/reply.ts';
import { itemsOf } from '../protocol/shapes.ts';

type Type = 'hash' | 'set' | 'zset';

/** A collection with at most this many members is returned in one page, as in Redis. */
const MAX_SINGLE_PAGE_MEMBERS = 128;
/** The approximate maximum size of a page of members, and the assumed size of one member. */
const PAGE_BYTES = 1024 * 1024;
const ASSUMED_MEMBER_BYTES = 1024;

const oneKeySpec = {
  arity: -3,
  flags: ['readonly'],
  keys: [1, 1, 1],
  inTransaction: 'script',
} as const;

/** Commands that iterate over the members of a collection. */
export const scanCommands: readonly RespCommand[] = [
  {
    ...oneKeySpec,
    name: 'hscan',
    group: 'hash',
    summary: 'Iterates over the fields and values of a hash.',
    differs: 'A hash of up to 128 fields is returned in one call.',
    run: (call) => scan(call, 'hash'),
  },
  {
    ...oneKeySpec,
    name: 'sscan',
    group: 'set',
    summary: 'Iterates over the members of a set.',
    differs: 'A set of up to 128 members is returned in one call.',
    run: (call) => scan(call, 'set'),
  },
  {
    ...oneKeySpec,
    name: 'zscan',
    group: 'sorted-set',
    summary: 'Iterates over the members and scores of a sorted set.',
    differs: 'A sorted set of up to 128 members is returned in one call.',
    run: (call) => scan(call, 'zset'),
  },
];

function scan(call: Call, type: Type): string | null {
  const [, key = ''] = call.words;
  const options = parseScanOptions(call.words.slice(1));
  if (options === INVALID_CURSOR) return options;
  const { count } = typeof options === 'string' ? { count: 1 } : options;
  call.weigh(Math.min(count * ASSUMED_MEMBER_BYTES, PAGE_BYTES));
  return readMachine(call, (machine, db) => {
    const size = machine.query({ op: 'size', key, type, db });
    if (size.kind !== 'integer') return defaultRenderer(call)(size);
    // Redis validates the options only if the key exists.
    if (size.value === 0) return encodePage(null, []);
    if (typeof options === 'string') return options;
    if (options.type !== null) return SYNTAX_ERROR;
    const pageOf = (next: number | null, members: readonly string[]): Reply => {
      const asked = members.filter((member) => matchesKey(options.pattern, member));
      return pageReply(machine.read({ ...membersQuery(key, type, asked), db }), type, asked, next);
    };
    const all = size.value <= MAX_SINGLE_PAGE_MEMBERS ? allMembers(machine, key, type, db) : null;
    if (all !== null) return pageOf(null, all);
    const scans = new MemberScans(machine, db);
    const order = scans.open(key, type);
    const answer = (): Reply => {
      const { keys, next } = order.page(options.from, count, PAGE_BYTES);
      if (next === null) scans.close(key);
      return pageOf(next, keys);
    };
    return withScanIndex(call, (maxItems) => order.grow(maxItems), answer);
  });
}

/**
 * Returns the members of a small collection, or null if they are too long for one result. As in Redis, a
 * sorted set's members are ordered by score.
 */
function allMembers(machine: KvMachine, key: string, type: Type, db: number): readonly string[] | null {
  const found = machine.query(
    type === 'zset'
      ? {
          op: 'zrange',
          key,
          range: { by: 'rank', from: 0, to: -1 },
          direction: 'up',
          offset: 0,
          count: null,
          db,
        }
      : { op: 'members', key, type, after: null, count: MAX_SINGLE_PAGE_MEMBERS, db },
  );
  if (found.kind === 'scored') return found.members.map((each) => each?.member ?? '');
  return found.kind === 'values' ? found.values.map((each) => each ?? '') : null;
}

function membersQuery(key: string, type: Type, members: readonly string[]): KvQuery {
  if (type === 'hash') return { op: 'hget', key, fields: members };
  return { op: type === 'set' ? 'shas' : 'zget', key, members };
}

function encodePage(next: number | null, items: readonly string[]): string {
  return pageHead(next, items.length) + items.join('');
}

/** @param found is the result of {@link membersQuery} for `members`. */
function pageReply(
  found: KvResult | KvStream,
  type: Type,
  members: readonly string[],
  next: number | null,
): Reply {
  if (found.kind === 'error') return failure(found.message);
  if (found.kind !== 'stream') return encodePage(next, encodeEntries(found, type, members, 0));
  function* pieces(stream: KvStream): Generator<string, undefined> {
    // The header must count only the members that still exist, so encode those first. The encoded pieces
    // share their values with the state until they are written to the socket.
    const parts: string[] = [];
    let [from, length] = [0, 0];
    for (const each of stream.pages()) {
      const items = encodeEntries(each, type, members, from);
      parts.push(zeroCopyItems('', items));
      from += itemsOf(each).length;
      length += items.length;
      yield '';
    }
    yield pageHead(next, length);
    while (parts.length > 0) yield parts.shift() ?? '';
  }
  return {
    pieces: pieces(found),
    memory: members.length * ASSUMED_MEMBER_BYTES,
    source: found.source,
    release: () => found.release(),
  };
}

/**
 * Encodes the members that exist, each with its value or score.
 * @param from is the index in `members` of the first result.
 */
function encodeEntries(
  found: KvResult,
  type: Type,
  members: readonly string[],
  from: number,
): readonly string[] {
  if (found.kind === 'scored') {
    return found.members.flatMap((each) => (each === null ? [] : [bulk(each.member), double(each.score, 2)]));
  }
  if (found.kind !== 'values') return [];
  return found.values.flatMap((value, at) => {
    if (value === null) return [];
    return type === 'set' ? [bulk(value)] : [bulk(members[from + at] ?? ''), bulk(value)];
  });
}
