import type { KvPlainCommand } from '../../src/index.ts';
import { NO_EXTRAS, NO_TERMS } from '../../src/types/jobs/job-options.ts';
import { FAMILIES, type Op } from './generators.ts';
import type { Source } from './values.ts';

const DAY_MS = 86_400_000;

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));

/**
 * A load decodes the first entries of a collection. These members take that place, because they sort before
 * those that the generators use.
 */
const FIRST_MEMBERS = times(130, (at) => `\0${at}`);
const GENERATED_MEMBERS = ['', '-2', '0.5', 'a', 'b', '\0\xff', ...times(200, String)];

function members({ random }: Source): string[] {
  return [...FIRST_MEMBERS, ...GENERATED_MEMBERS.filter(() => random.chance(0.8))].sort();
}

/** Returns a value that differs between entries, or one that the generators use too. */
function value({ random }: Source): string {
  if (random.chance(0.003)) return 'too long to stay undecoded'.repeat(700);
  return random.pick(['', '1', '-2', '0.5', 'a', `a longer value \xff ${random.below(1_000)}`]);
}

/** Returns a string that is too long for the buffer of its block, and is a valid float. */
function longString({ random }: Source): string {
  return `${random.below(1_000)}.`.padEnd(random.chance(0.02) ? 4_097 : 256 + random.below(50), '0');
}

/** Returns the commands that give a key, or a queue, data that a load leaves undecoded. */
type Filler = (source: Source, key: string) => KvPlainCommand[];

/** The fillers, by the command that creates their type in {@link FAMILIES}. */
const KEY_FILLERS = {
  set(source, key) {
    const { random } = source;
    // Neighbours that expire make blocks merge, and a new key splits a full block.
    const expiring = random.pick([0, 0.1, 0.9]);
    return [key, ...times(random.pick([3, 70]), (at) => `${key}${at}`)].map((each) => ({
      op: 'set',
      key: each,
      value: each !== key && random.chance(0.1) ? 'short' : longString(source),
      when: 'always',
      expiry: random.chance(expiring) ? random.pick([1, 500, DAY_MS]) : 'never',
      get: false,
    }));
  },
  hset(source, key) {
    const { random } = source;
    const items = members(source).map((member) => [member, value(source)] as const);
    const expiring = times(random.pick([0, 0, 1, 3]), () => random.pick(items));
    return [
      { op: 'hset', key, when: 'always', expiry: 'never', items },
      ...expiring.map(
        (item) =>
          ({ op: 'hset', key, when: 'always', expiry: random.pick([1, DAY_MS]), items: [item] }) as const,
      ),
    ];
  },
  push: (source, key) => [
    {
      op: 'push',
      key,
      side: 'right',
      when: 'always',
      values: [...FIRST_MEMBERS, ...times(170, () => value(source))],
    },
  ],
  sadd: (source, key) => [{ op: 'sadd', key, members: members(source) }],
  zadd(source, key) {
    const { random } = source;
    const scoreAt = random.pick<(at: number) => number>([
      (at) => (at - 200) / 50,
      (at) => (random.chance(0.01) ? random.below(3) : (at - 200) / 50),
      // Each leaf is in order by itself, but not with the one before it.
      (at) => (at - 129) % 64,
      () => random.pick([0, -0]),
      () => random.pick([-1.5, 1, 2, Infinity]),
    ]);
    const items = members(source).map(
      (member, at) => [scoreAt(at), member, random.chance(0.5) ? null : value(source)] as const,
    );
    const when = { nx: false, xx: false, gt: false, lt: false };
    return [{ op: 'zadd', key, when, options: { changed: false, keep: false }, items }];
  },
} satisfies Partial<Record<Op, Filler>>;

const fillQueue: Filler = (source, name) => {
  const { random } = source;
  const terms = { attempts: 2, leaseMs: random.pick([400, DAY_MS, DAY_MS]), maxLostLeases: 2 };
  return [
    { op: 'openbatch', name, keepMs: DAY_MS },
    {
      op: 'putlinked',
      name,
      delay: 0,
      terms,
      extras: NO_EXTRAS,
      dedupUntil: 'finished',
      dedupMs: null,
      keys: [],
      dedupKeys: random.chance(0.5) ? [] : [...FIRST_MEMBERS, ...times(168, String), 'a', 'b'],
      payloads: times(300, () => value(source)),
      at: null,
      replaces: false,
      trace: '',
      random: '',
      batch: random.chance(0.5) ? { name, run: 0 } : null,
      after: null,
      runsAnyway: false,
      startWithin: null,
      startBy: null,
    },
    // Later operations name the last leases, whose jobs are beyond the decoded ones.
    { op: 'takejobs', name, terms, count: 200, suspect: false },
  ];
};

const fillSchedules: Filler = (source, name) => {
  const schedules = [...FIRST_MEMBERS, 'a', 'b'].map((id) => ({
    id,
    spec: 's',
    skipAfterMs: null,
    terms: NO_TERMS,
    extras: NO_EXTRAS,
    payload: value(source),
  }));
  return [{ op: 'setschedules', name, schedules }];
};

const NAME_FILLERS = { takejobs: fillQueue, setschedules: fillSchedules } satisfies Partial<
  Record<Op, Filler>
>;

function familyOf(op: Op) {
  return FAMILIES.find(([operations]) => op in operations) as (typeof FAMILIES)[number];
}

/** Returns the fillers in the table that create the data on which `op` works. */
function fillersFor(op: Op, table: Record<string, Filler>): Filler[] {
  return familyOf(op)[1].flatMap((creator) => table[creator] ?? []);
}

/**
 * Returns true if {@link largeState} has undecoded data of the type on which `op` works. Streams are always
 * decoded, and the generators cannot make the records of locks and rate limits large.
 */
export function hasLargeState(op: Op): boolean {
  return fillersFor(op, { ...KEY_FILLERS, ...NAME_FILLERS }).length > 0;
}

/** Returns the commands that create a large state, mostly of the type on which `leading` works. */
export function largeState(leading: Op, source: Source): KvPlainCommand[] {
  const { random, databases, keys, names } = source;
  const [fillName] = fillersFor(leading, NAME_FILLERS);
  if (fillName !== undefined) return names.flatMap((name) => fillName(source, name));
  const [family] = familyOf(leading);
  const own = fillersFor(leading, KEY_FILLERS);
  const worksOnAnyType = own.length === 0 || 'del' in family || 'move' in family;
  return databases.slice(0, 2).flatMap((db) =>
    keys.flatMap((key) => {
      const fill = random.pick<Filler>(
        worksOnAnyType || random.chance(0.1) ? Object.values(KEY_FILLERS) : own,
      );
      return fill(source, key).map((command) => ({ ...command, db }));
    }),
  );
}
