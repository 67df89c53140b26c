import type { Clock, Codec, Cursor, Logger, OptionNames, Random } from '@smalti/core';
import {
  type Changes,
  downgrade,
  type KvCommand,
  type KvCondition,
  type KvQuery,
  type KvResult,
} from '@smalti/keyspace';

/** How long a call may take, and what ends it before. */
export interface CallOptions {
  readonly signal?: AbortSignal;
  /** In milliseconds. Default 10,000. */
  readonly timeoutMs?: number;
}

export const CALL_OPTIONS: OptionNames<CallOptions> = { signal: true, timeoutMs: true };

/** How fresh an answer has to be: see `Consistency` of `@smalti/raft`. */
export type ReadConsistency = 'strong' | 'weak' | { readonly maxAgeMs: number };

/** How something is read. */
export interface ReadOptions extends CallOptions {
  /** Default `strong`: the answer sees all that was acknowledged anywhere before the call. */
  readonly consistency?: ReadConsistency;
}

export const READ_OPTIONS: OptionNames<ReadOptions> = { ...CALL_OPTIONS, consistency: true };

/** A result, and the position that it is of. */
export interface Placed {
  readonly result: KvResult;
  readonly at: Cursor;
}

/** What collections need of the group whose keyspace they are in. */
export interface KeyspaceClient {
  execute(command: KvCommand, options?: CallOptions): Promise<Placed>;
  /**
   * Set if `execute` applies `downgrade` with the machine version in force. A client without it gets only the operations of version 3, so its
   * locks are not fair and its jobs carry no options.
   */
  readonly downgrades?: true;
  query(query: KvQuery, consistency: ReadConsistency, options?: CallOptions): Promise<Placed>;
  /** What this process has in memory. */
  peek(query: KvQuery): KvResult;
  /**
   * Optional. Yields the result of a query in parts, all from one snapshot, and lets other work run in between. A list can be cut anywhere,
   * and a part can be empty; any other result is a single part. Without this member, iterators use `query` and read at most 64 MiB.
   */
  pages?(query: KvQuery, consistency: ReadConsistency, options?: CallOptions): AsyncIterable<KvResult>;
  /** Optional. Like `peek`, but yields the result as `pages` does, from a snapshot that it takes at once. The caller must start iterating. */
  peekPages?(query: KvQuery): AsyncIterable<KvResult>;
  /** That a key, or that member of it, goes on holding what this process has of it. */
  conditionOn(key: string, member?: string): KvCondition;
  /** True if that is so in what this process has. */
  holds(condition: KvCondition): boolean;
  /** What happened lately in this process's copy. */
  readonly changes: Changes;
  /** The same, where locks and queues of work are. */
  readonly systemChanges: Changes;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborts when this process leaves the group: nothing can be asked here any more. */
  readonly ended: AbortSignal;
  readonly logger: Logger;
  /** Group time now, in milliseconds; null while this process does not know it. */
  time(): number | null;
  /** The place in the log of the last entry that was applied in this process. */
  applied(): number;
  /** Resolves when that entry of the log was applied in this process. */
  reaches(at: number, options?: CallOptions): Promise<unknown>;
}

/** What a transaction can ask for: that something is as it was when one looked. */
export type Condition = KvCondition;

/** What was seen, and that it is still so. */
export interface Seen<V> {
  /** What was acknowledged up to there is in it. */
  readonly at: number;
  /** Undefined if there was nothing. */
  readonly value: V | undefined;
  readonly unchanged: Condition;
}

/** What became of a change. */
export interface Changed {
  /** Its place in the log: `reaches` waits for it in another process. */
  readonly at: number;
  /** False if everything was as it should be already, or a condition did not hold. */
  readonly changed: boolean;
}

/** What became of an exchange. */
export interface Exchanged<V> {
  readonly at: number;
  readonly exchanged: boolean;
  /** What is there now. */
  readonly current: V | undefined;
}

/**
 * A check of what is written, from any library that knows Standard Schema (https://standardschema.dev): Zod, Valibot, ArkType.
 */
export interface Schema<V> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<V> | Promise<SchemaResult<V>>;
    readonly types?: { readonly input: unknown; readonly output: V } | undefined;
  };
}

type SchemaResult<V> =
  | { readonly value: V; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
      }[];
    };

/** What the values of a collection are. */
export interface ValueOptions<V> {
  /**
   * Default: JSON, which `redis-cli` can show; for a set, text. `textCodec` suits text that Redis clients write, `bytesCodec` bytes, and
   * `cborCodec()` values that JSON loses, such as a `Map`.
   */
  readonly codec?: Codec<V>;
  /** Looks at each value before it is written. */
  readonly schema?: Schema<V>;
}

export const VALUE_OPTIONS: OptionNames<ValueOptions<unknown>> = { codec: true, schema: true };

/** The machine version that a client gets commands for if it does not downgrade them itself. */
const BASE_VERSION = 3;

/** Sends a command, which may use the operations of the newest machine version. */
export function execute(client: KeyspaceClient, command: KvCommand, options: CallOptions): Promise<Placed> {
  return client.execute(client.downgrades ? command : downgrade(command, BASE_VERSION), options);
}

/** Picks the options that are passed on to the group. */
export function callOf({ signal, timeoutMs }: CallOptions): CallOptions {
  return {
    ...(signal === undefined ? {} : { signal }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  };
}
