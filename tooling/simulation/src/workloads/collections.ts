import type { KvPlainCommand } from '@smalti/collections';
import { type KvStep, kvCommands } from '@smalti/keyspace/internal';
import type { SimRandom } from '@smalti/simulator';
import type { Workload } from './workload.ts';

/**
 * The number of keys per data type, and the number of members per key. Large collections are stored
 * differently from small ones.
 */
const KEYS_PER_TYPE = 2;
const MEMBERS_PER_KEY = 200;
const MANY_MEMBERS = 90;
const EXPIRY_MS = [100, 1_000, 10_000] as const;
/** The scores for sorted sets. -0 and 0 are equal but have different encodings. */
const SCORES = [-0, 0, 0.5, 1, 2, Number.NEGATIVE_INFINITY] as const;

/**
 * A data type (a collection type or strings), with the commands that read its whole contents and that modify
 * it.
 */
interface DataType {
  readonly readAll: (key: string) => KvStep;
  readonly changes: readonly ((key: string, random: SimRandom) => KvPlainCommand)[];
}

const FULL_RANGE = { by: 'rank', from: 0, to: -1 } as const;
const NO_CONDITIONS = { nx: false, xx: false, gt: false, lt: false };

const DATA_TYPES: Readonly<Record<string, DataType>> = {
  // For strings, each "member" is a separate key. There are enough keys to fill several storage blocks.
  strings: {
    readAll: (key) => ({
      op: 'mget',
      keys: Array.from({ length: MEMBERS_PER_KEY }, (_, i) => `${key} member ${i}`),
    }),
    changes: [
      (key, random) => ({
        op: 'mset',
        items: pickMembers(random).map((name) => [`${key} ${name}`, drawText(random)]),
      }),
      (key, random) => ({
        op: 'mset',
        items: [[`${key} member ${random.below(MEMBERS_PER_KEY)}`, drawText(random)]],
      }),
      (key, random) => ({ op: 'del', keys: pickMembers(random).map((name) => `${key} ${name}`) }),
    ],
  },
  hash: {
    readAll: (key) => ({ op: 'hall', key, what: 'both' }),
    changes: [
      (key, random) => {
        const expiry = random.chance(0.5) ? 'never' : random.pick(EXPIRY_MS);
        const items = pickMembers(random).map((name) => [name, drawText(random)] as const);
        return { op: 'hset', key, when: 'always', expiry, items };
      },
      (key, random) => ({ op: 'hdel', key, fields: pickMembers(random) }),
    ],
  },
  list: {
    readAll: (key) => ({ op: 'lrange', key, from: 0, to: -1 }),
    changes: [
      (key, random) => {
        const values = pickMembers(random).map(() => drawText(random));
        return { op: 'push', key, side: random.pick(['left', 'right']), when: 'always', values };
      },
      // Inserts repeatedly at one position, so that the neighbouring elements have to move.
      (key, random) => ({ op: 'linsert', key, where: 'before', pivot: 'pivot', value: drawText(random) }),
      (key, random) => ({ op: 'linsert', key, where: 'after', pivot: drawText(random), value: 'pivot' }),
      (key, random) => {
        return {
          op: 'pop',
          keys: [key],
          side: random.pick(['left', 'right']),
          count: pickMembers(random).length,
        };
      },
    ],
  },
  set: {
    readAll: (key) => ({ op: 'scombine', how: 'union', keys: [key], limit: 0 }),
    changes: [
      (key, random) => ({ op: 'sadd', key, members: pickMembers(random) }),
      (key, random) => ({ op: 'srem', key, members: pickMembers(random) }),
      (key, random) => ({ op: 'spop', key, seed: random.below(2 ** 32), count: 1 + random.below(5) }),
    ],
  },
  stream: {
    readAll: (key) => ({ op: 'xinfo', key, full: 0 }),
    changes: [
      (key, random) => drawStreamAppend(key, random, null),
      (key, random) => drawStreamAppend(key, random, null),
      (key, random) => drawStreamAppend(key, random, ['maxlen', 6n, 3, 100]),
      (key, random) => ({ op: 'xtrim', key, trim: ['maxlen', random.pick([0n, 5n, 50n]), 1, 0] }),
      (key) => ({ op: 'xgroupadd', key, group: 'group', id: 0n, read: 0, create: true }),
      (key, random) => {
        const reader = { group: 'group', consumer: `consumer ${random.below(2)}`, noAck: false };
        return { op: 'xreadgroup', ...reader, streams: [[key, null]], count: 1 + random.below(3) };
      },
    ],
  },
  zset: {
    readAll: (key) => ({ op: 'zrange', key, range: FULL_RANGE, direction: 'up', offset: 0, count: null }),
    changes: [
      (key, random) => {
        const items = pickMembers(random).map((name) => [random.pick(SCORES), name, null] as const);
        return { op: 'zadd', key, when: NO_CONDITIONS, options: { changed: false, keep: false }, items };
      },
      (key, random) => ({ op: 'zrem', key, members: pickMembers(random) }),
      (key, random) => {
        return { op: 'zpop', keys: [key], side: random.pick(['min', 'max']), count: 1 + random.below(5) };
      },
    ],
  },
};

/** Occasional operations that apply to every type. */
const RARE_CHANGES: DataType['changes'] = [
  (key) => ({ op: 'del', keys: [key] }),
  (key, random) => ({ op: 'expire', key, in: random.pick(EXPIRY_MS), when: 'always' }),
];

/**
 * Modifies strings, hashes, lists, sets, sorted sets and streams in the product's state machine. Each command
 * returns the full contents.
 */
export const collections: Workload = {
  name: 'collections',
  share: 1 / 3,
  everyMs: [20, 150],
  act: (clients) => {
    const { random } = clients;
    const type = random.pick(Object.keys(DATA_TYPES));
    const { readAll, changes } = DATA_TYPES[type] as DataType;
    const key = `${type} ${random.below(KEYS_PER_TYPE)}`;
    const change = random.pick(random.chance(0.05) ? RARE_CHANGES : changes)(key, random);
    // The second key of each type is in another database.
    const steps = [change, readAll(key)].map((step) => (key.endsWith('1') ? { ...step, db: 1 } : step));
    const command = { op: 'transaction', conditions: [], steps } as const;
    const value = Buffer.from(kvCommands.encode(command)).toString('latin1');
    const first = { op: 'keyspace', key: 'keyspace', value } as const;
    clients.send((commands, options, group) => group.executeMany(commands, options), { first });
  },
};

/** A few long entries make a stream too large to be packed into one string. */
function drawStreamAppend(
  key: string,
  random: SimRandom,
  trim: Extract<KvStep, { op: 'xadd' }>['trim'],
): KvPlainCommand {
  const fields = ['field', drawText(random).repeat(random.pick([1, 60]))];
  return { op: 'xadd', key, generate: 'auto', id: 0n, create: true, trim, fields };
}

/** Picks one or many distinct members. */
function pickMembers(random: SimRandom): string[] {
  const [first, count] = [random.below(MEMBERS_PER_KEY), random.pick([1, 1, 2, MANY_MEMBERS])];
  return Array.from({ length: count }, (_, i) => `member ${(first + i) % MEMBERS_PER_KEY}`);
}

function drawText(random: SimRandom): string {
  return `text ${random.below(20)}`;
}
