import type { SimRandom } from '@smalti/simulator';
import type { KvPlainCommand, KvResult } from '../../src/index.ts';
import { Tag } from '../../src/operation/reads/nested.ts';
import { ID_BYTES } from '../../src/storage/entries/stream-format.ts';
import { decodeStreamId, streamId } from '../../src/types/streams/id.ts';
import type { DueSchedule } from '../../src/wire.ts';

/** A job's lease, as a take operation returned it. */
interface Lease {
  readonly name: string;
  readonly id: string;
  readonly token: number;
}

/** The source of one run's arguments. It has very few keys, databases and names, so that operations meet. */
export class Source {
  readonly random: SimRandom;
  readonly keys: readonly string[];
  readonly names: readonly string[];
  readonly databases: readonly number[];
  /** How often a value is extreme: very long, very large or very numerous. */
  readonly extremes: number;
  /** The group time and the log index of the operation that is being generated. */
  time = 1_700_000_000_000;
  index = 0;
  /** How far group time is ahead of calendar time. */
  leadMs = 0;
  /**
   * The lease that the operation names. Ids and tokens cannot be guessed, so they come from earlier results.
   */
  lease: Lease = { name: 'a', id: 'none', token: 1 };
  /** The revision and the next occurrence of the schedule that an earlier result showed. */
  schedule = { revision: 0, at: 0 };
  /** The stored schedule that is due first. */
  due: DueSchedule = { name: 'a', id: 'a', record: null, bytes: 0 };
  /** A run of a batch whose results were unneeded at some time. */
  unneededRun = 1;
  /** The ids of the stream entries that were delivered. */
  readonly entryIds = [0n];
  /** Generates a write that a script may issue. */
  readonly scriptStep: () => KvPlainCommand;
  readonly #leases: Lease[] = [];

  constructor(random: SimRandom, scriptStep: () => KvPlainCommand) {
    this.scriptStep = scriptStep;
    this.random = random;
    this.keys = ['a', '\0\xff', 'b'].slice(0, random.pick([1, 2, 2, 3]));
    this.names = ['a', 'b'].slice(0, 1 + random.below(2));
    this.databases = random.pick([[0], [0], [0, 1], [15, 0], [0, 1, 2]]);
    this.extremes = random.pick([0, 0.03, 0.1]);
  }

  /** Chooses the lease for the next operation, usually a recent one. */
  chooseLease(): void {
    if (this.#leases.length > 0) this.lease = this.random.pick(this.#leases.slice(-4));
  }

  /**
   * Remembers the leases, the entry id or the schedule in a result. `name` is the operation's queue, if it
   * has one.
   */
  learn(name: string, result: KvResult): void {
    if (result.kind === 'results') for (const each of result.results) this.learn(name, each);
    if (result.kind === 'jobs')
      this.#leases.push(...result.jobs.map(({ id, token }) => ({ name, id, token })));
    for (const token of result.kind === 'values' ? result.values : [])
      if (token?.startsWith(Tag.entry) && token.length > ID_BYTES)
        this.entryIds.push(decodeStreamId(token, 1));
    if (result.kind !== 'value' || !result.value?.includes('"declarations"')) return;
    const { record } = JSON.parse(result.value);
    this.schedule = { revision: record?.revision ?? 0, at: record?.next?.[0] ?? 0 };
  }
}

export type Value<T> = (source: Source) => T;

export const oneOf =
  <const Values extends readonly unknown[]>(...values: Values): Value<Values[number]> =>
  ({ random }) =>
    random.pick(values);

export const either =
  <const Values extends readonly Value<unknown>[]>(...values: Values): Value<ReturnType<Values[number]>> =>
  (source) =>
    source.random.pick(values)(source) as ReturnType<Values[number]>;

/** Generates a `usual` value, and an `extreme` one as often as the run specifies. */
export const rarely =
  <A, B>(extreme: Value<A>, usual: Value<B>): Value<A | B> =>
  (source) =>
    source.random.chance(source.extremes) ? extreme(source) : usual(source);

export const optional = <T>(value: Value<T>): Value<T | null> => either(oneOf(null), value);

export const between =
  (min: number, max: number): Value<number> =>
  ({ random }) =>
    min + random.below(max - min + 1);

export const list =
  <T>(value: Value<T>, length = between(1, 3)): Value<T[]> =>
  (source) =>
    Array.from({ length: length(source) }, () => value(source));

export const tuple =
  <const Values extends readonly Value<unknown>[]>(
    ...values: Values
  ): Value<{ [At in keyof Values]: ReturnType<Values[At]> }> =>
  (source) =>
    values.map((value) => value(source)) as never;

export const record =
  <Values extends Record<string, Value<unknown>>>(
    values: Values,
  ): Value<{ [Name in keyof Values]: ReturnType<Values[Name]> }> =>
  (source) =>
    Object.fromEntries(Object.entries(values).map(([name, value]) => [name, value(source)])) as never;

/** The first length is within the limit of names and of a collection's key, and the second is beyond it. */
const longText = oneOf('x'.repeat(1_000), 'y'.repeat(2_000));

/** Most operations of a run use the same key, so that they build on each other. */
function favourFirst<T>(random: SimRandom, values: readonly T[]): T {
  return random.pick(random.chance(0.5) ? values.slice(0, 1) : values);
}

export const boolean = oneOf(false, true);
/** A flag that is usually off, because it usually keeps the operation from doing anything. */
export const flag = oneOf(false, false, false, true);
export const key = rarely(longText, ({ random, keys }) => favourFirst(random, keys));
export const name = rarely(longText, ({ random, names }) => favourFirst(random, names));
export const database: Value<number> = ({ random, databases }) => favourFirst(random, databases);
export const otherKey = rarely(longText, ({ random, keys }) => random.pick(keys));
export const otherDatabase: Value<number> = ({ random, databases }) => random.pick(databases);
export const text = rarely(longText, oneOf('', '1', '-2', '0.5', 'a', 'b', '\0\xff'));
export const count = rarely(oneOf(0, 100), between(1, 3));
export const integer = rarely(oneOf(2 ** 53 - 1, 2n ** 63n - 1n, -(2n ** 63n)), between(-3, 3));
export const float = rarely(oneOf(-0, 1e308, Infinity, -Infinity), oneOf(0, 1, 2, -1.5));
/** A duration in milliseconds. Most end within a few steps. */
export const duration = rarely(oneOf(2 ** 53 - 1), oneOf(1, 50, 400, 3_000, 86_400_000));
export const delay = either(oneOf(0), duration);
export const expiry = either(oneOf('never', 'keep'), duration);
export const groupTime = rarely(oneOf(0, 2 ** 53 - 1), ({ time, random }) => time + random.below(600) - 100);
const recentEntryId: Value<bigint> = ({ random, entryIds }) => random.pick(entryIds.slice(-3));
export const entryId = either(
  rarely(oneOf(2n ** 128n - 1n), oneOf(0n, 1n, streamId(2n, 1n))),
  recentEntryId,
  recentEntryId,
);

/** A few members, or enough different ones that a collection outgrows its packed form. */
export function members<T>(each: (member: Value<string>) => Value<T>): Value<T[]> {
  const numbered: Value<string> = ({ random }) => String(random.below(200));
  return rarely(list(each(numbered), oneOf(90)), list(each(text)));
}
