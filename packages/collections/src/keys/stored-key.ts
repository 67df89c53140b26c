import type { OptionNames } from '@smalti/core-internal';
import type {
  KvCommand,
  KvPlainCommand,
  KvQuery,
  KvResult,
  KvStep,
  MirroredQuery,
} from '@smalti/keyspace/internal/wire';
import { BARRIER, viewOf } from '../backend/local-view.ts';
import type {
  Backend,
  FeedSubject,
  LocalCopy,
  Looked,
  Mirror,
  MirrorOptions,
} from '../backend/state-view.ts';
import {
  CALL_OPTIONS,
  type Call,
  type CallOptions,
  pickCallOptions,
  READ_OPTIONS,
  type ReadOptions,
} from '../calls/call-options.ts';
import type { Duration } from '../calls/durations.ts';
import {
  type Checked,
  readOptions,
  toDuration,
  toList,
  wholeMs,
  wholeNumber,
} from '../calls/option-checks.ts';
import {
  type Changed,
  type Condition,
  integerOf,
  type Placed,
  throwIfError,
  toChanged,
} from '../calls/results.ts';
import { type Name, toStored, toText } from '../calls/stored-text.ts';
import { createReadIterator, type Pages } from '../waiting/iterators.ts';
import { createMirror } from './mirror.ts';
import type { Decoder } from './snapshot-builder.ts';

/** The types of the keys that hold the collections. */
type KeyType = Exclude<FeedSubject['type'], 'stream'>;

const MIRROR_OPTIONS: OptionNames<MirrorOptions> = { ...CALL_OPTIONS, maxBytes: true };

/** The key at which a collection is stored, and the calls that all kinds of collections make on it. */
export class StoredKey {
  readonly client: Backend;
  readonly key: string;
  /** Names the collection in messages: `map users`. */
  readonly where: string;
  readonly #memberLabel: string;

  constructor(client: Backend, what: string, name: Name) {
    this.client = client;
    this.key = toStored(name, `the name of a ${what}`);
    this.where = `${what} ${toText(this.key)}`;
    this.#memberLabel = `a key of ${this.where}`;
  }

  /**
   * Encodes a key within the collection, such as the key of a map entry.
   * @throws SmaltiError `BAD_OPTION`
   */
  member(key: Name): string {
    return toStored(key, this.#memberLabel);
  }

  /**
   * Encodes one key or several.
   * @throws SmaltiError `BAD_OPTION`
   */
  members(keys: Name | readonly Name[]): string[] {
    return toList(keys).map((key) => this.member(key));
  }

  /**
   * Checks and normalizes options.
   * @throws SmaltiError `BAD_OPTION`
   */
  options<Options extends object>(options: Options, known: OptionNames<Options>): Checked<Options> {
    return readOptions(this.where, options, known);
  }

  /**
   * Checks options, and returns those that are passed on to the group.
   * @throws SmaltiError `BAD_OPTION`
   */
  callOf<Options extends CallOptions>(options: Options, known: OptionNames<Options>): Call {
    return pickCallOptions(this.options(options, known) as Call);
  }

  /**
   * Checks that `option` is a whole number of at least `min`.
   * @throws SmaltiError `BAD_OPTION`
   */
  whole(option: string, value: number, min = Number.MIN_SAFE_INTEGER): number {
    return wholeNumber(this.where, option, value, min);
  }

  /**
   * Returns the option `ttlMs` in whole milliseconds.
   * @throws SmaltiError `BAD_OPTION`
   */
  ttlOf({ ttlMs }: { readonly ttlMs?: number }): number | undefined {
    return ttlMs === undefined ? undefined : wholeMs(this.where, 'ttlMs', ttlMs, 1);
  }

  /**
   * Checks the argument of `expire`, for which 0 is valid, and null removes the TTL.
   * @throws SmaltiError `BAD_OPTION`
   */
  newTtl(ttlMs: Duration | null): number | null {
    return ttlMs === null ? null : wholeMs(this.where, 'ttlMs', toDuration(this.where, 'ttlMs', ttlMs), 0);
  }

  /**
   * @throws SmaltiError of the group, `REJECTED` if the keyspace returns an error, `BAD_OPTION` for an
   * invalid option.
   */
  async execute(command: KvCommand, options: CallOptions): Promise<Placed> {
    const placed = await this.client.execute(command, this.callOf(options, CALL_OPTIONS));
    throwIfError(placed.result, this.where);
    return placed;
  }

  /** Applies all steps in one log entry. Returns null, and applies none, if a condition fails. */
  async transact(
    conditions: readonly Condition[],
    steps: readonly KvStep[],
    options: CallOptions,
  ): Promise<{ readonly at: number; readonly results: readonly KvResult[] } | null> {
    const { result, at } = await this.execute({ op: 'transaction', conditions, steps }, options);
    if (result.kind !== 'results') return null;
    for (const each of result.results) throwIfError(each, this.where);
    return { at: at.index, results: result.results };
  }

  /**
   * Runs a command whose result is the number of changes that it made.
   * @param and further steps to apply in the same log entry.
   */
  async change(command: KvPlainCommand, options: CallOptions, and?: readonly KvStep[]): Promise<Changed> {
    const all: KvCommand = and?.length
      ? { op: 'transaction', conditions: [], steps: [command, ...and] }
      : command;
    const { result, at } = await this.client.execute(all, this.callOf(options, CALL_OPTIONS));
    const count = (each: KvResult): number => integerOf(throwIfError(each, this.where));
    const changed = result.kind === 'results' ? (result.results.map(count)[0] ?? 0) : count(result);
    return { at: at.index, changed: changed > 0 };
  }

  async query(query: KvQuery, options: ReadOptions): Promise<Placed> {
    const read = this.options(options, READ_OPTIONS);
    const placed = await this.client.query(query, read.consistency ?? 'strong', pickCallOptions(read));
    throwIfError(placed.result, this.where);
    return placed;
  }

  /** Yields the result of a query in pages, all from one snapshot: see `pages` of the backend. */
  async *pages(query: KvQuery, options: ReadOptions): AsyncIterable<KvResult> {
    if (this.client.pages === undefined) return yield (await this.query(query, options)).result;
    const read = this.options(options, READ_OPTIONS);
    for await (const page of this.client.pages(query, read.consistency ?? 'strong', pickCallOptions(read))) {
      yield throwIfError(page, this.where);
    }
  }

  /** Returns an iterator over the values of the pages that `generate` yields. */
  iterate<T>(options: ReadOptions, generate: (options: ReadOptions) => Pages<T>): AsyncIterableIterator<T> {
    return createReadIterator(this.client, () => this.options(options, READ_OPTIONS), generate);
  }

  /**
   * Returns the first value in a query's result, or undefined if there is none. The query may have to search
   * a large collection for that value.
   */
  async firstValue(query: KvQuery, options: ReadOptions): Promise<string | null | undefined> {
    for await (const page of this.pages(query, options)) {
      if (page.kind === 'values' && page.values.length > 0) return page.values[0];
    }
    return undefined;
  }

  /** Runs a query on the local copy. */
  peek(query: MirroredQuery): KvResult {
    return throwIfError(this.client.peek(query), this.where);
  }

  /**
   * Runs a query. Returns its result, together with conditions that hold while the data it read is unchanged.
   */
  async look(query: KvQuery, options: ReadOptions): Promise<Looked> {
    const versioned = await viewOf(this.client).look(query, this.options(options, READ_OPTIONS));
    throwIfError(versioned.result, this.where);
    return versioned;
  }

  /** Returns the condition that the whole collection is unchanged from now on. */
  async unchanged(options: ReadOptions): Promise<Condition> {
    return (await this.look({ op: 'exists', keys: [this.key] }, options)).conditions[0] as Condition;
  }

  /**
   * Keeps a local copy of the collection.
   * @param content the query that returns the whole collection.
   */
  async mirror<Snapshot>(
    type: FeedSubject['type'],
    content: KvQuery,
    values: Decoder,
    options: MirrorOptions,
  ): Promise<Mirror<Snapshot>> {
    const read = this.options(options, MIRROR_OPTIONS);
    if (read.maxBytes !== undefined) this.whole('maxBytes', read.maxBytes, 1);
    const copy = await viewOf(this.client).mirror({ key: this.key, type, content }, read);
    return createMirror(this, type, values, copy as Required<LocalCopy>) as Mirror<Snapshot>;
  }

  /**
   * Runs a command that the keyspace would apply to a key of any type, such as `del`, and returns its result.
   * @throws SmaltiError `REJECTED` if the key holds another type than `type`.
   */
  async executeOn(type: KeyType, command: KvPlainCommand, options: CallOptions): Promise<Placed> {
    const { key } = this;
    const typeCheck: KvStep = type === 'string' ? { op: 'strlen', key } : { op: 'size', key, type };
    return await this.executeAll([typeCheck, command], options);
  }

  /** Applies all steps, or none if one fails, and returns the result of the last. */
  async executeAll(steps: readonly KvStep[], options: CallOptions): Promise<Placed> {
    const { result, at } = await this.execute(
      { op: 'transaction', whole: true, conditions: [], steps },
      options,
    );
    return {
      at,
      result: throwIfError((result.kind === 'results' && result.results.at(-1)) || result, this.where),
    };
  }

  async clear(type: KeyType, options: CallOptions): Promise<Changed> {
    return toChanged(await this.executeOn(type, { op: 'del', keys: [this.key] }, options));
  }

  /** Stands in for an empty write: it returns the current log index. */
  async nothing(options: CallOptions): Promise<Changed> {
    const call = this.callOf(options, CALL_OPTIONS);
    const { at } = await this.client.query(BARRIER, 'strong', call);
    return { at: at.index, changed: false };
  }
}
