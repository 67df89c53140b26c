import type { Clock, Codec, Cursor, Logger, OptionNames, Random, SmaltiError } from '@smalti/core';
import {
  type Changes,
  type KvCommand,
  type KvCondition,
  type KvQuery,
  type KvResult,
  withFallbacks,
} from '@smalti/keyspace/wire';

/** The timeout and the abort signal of a call. */
export interface CallOptions {
  readonly signal?: AbortSignal;
  /** In milliseconds. By default a call times out after ten seconds without progress. */
  readonly timeoutMs?: number;
}

export const CALL_OPTIONS: OptionNames<CallOptions> = { signal: true, timeoutMs: true };

/** How fresh a read must be: see `Consistency` of `@smalti/raft`. */
export type ReadConsistency = 'strong' | 'weak' | { readonly maxAgeMs: number };

/** The options of a read. */
export interface ReadOptions extends CallOptions {
  /** Default `strong`, which is linearizable: the read sees every write that was acknowledged anywhere before the call. */
  readonly consistency?: ReadConsistency;
}

export const READ_OPTIONS: OptionNames<ReadOptions> = { ...CALL_OPTIONS, consistency: true };

/** A result, with the log position at which it was computed. */
export interface Placed {
  readonly result: KvResult;
  readonly at: Cursor;
}

/** The connection of the typed API to a group that runs the keyspace. */
export interface KeyspaceClient {
  execute(command: KvCommand, options?: CallOptions): Promise<Placed>;
  /**
   * Set if `execute` itself calls `downgrade` to convert each command to the active state machine version. A client without this flag is
   * sent only the operations of version 3, so its locks are not fair and its jobs carry no options.
   */
  readonly downgrades?: boolean;
  query(query: KvQuery, consistency: ReadConsistency, options?: CallOptions): Promise<Placed>;
  /** Runs a query on the local replica. */
  peek(query: KvQuery): KvResult;
  /**
   * Optional. Yields the result of a query in pages, all from one snapshot, and lets other work run in between. A list can be split
   * anywhere, and a page can be empty; any other result is a single page. Without this member, iterators use `query` and read at most 64
   * MiB.
   */
  pages?(query: KvQuery, consistency: ReadConsistency, options?: CallOptions): AsyncIterable<KvResult>;
  /**
   * Optional. Like `peek`, but yields the result as `pages` does, from a snapshot that is taken during the call. The caller must start
   * iterating.
   */
  peekPages?(query: KvQuery): AsyncIterable<KvResult>;
  /** Returns a condition that holds while a key, or one member of the key, still has its current value in the local replica. */
  conditionOn(key: string, member?: string): KvCondition;
  /** Returns true if the condition holds in the local replica. */
  holds(condition: KvCondition): boolean;
  /** The recent changes of the local replica. */
  readonly changes: Changes;
  /** The recent changes of the system database, which holds locks and job queues. */
  readonly systemChanges: Changes;
  /** Optional. Counts this many workers of a queue for the dashboard and the metrics, until the returned function is called. */
  countWorkers?(queue: string, workers: number): () => void;
  /** Optional support for publish and subscribe. Without it, `topic` cannot be used. */
  readonly topics?: TopicPort;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborts when this process leaves the group. All calls fail from then on. If the reason is a `SmaltiError` other than `GROUP_CLOSED`, loops throw it. */
  readonly ended: AbortSignal;
  readonly logger: Logger;
  /** Returns the current group time in milliseconds; null while this process does not know it. */
  time(): number | null;
  /** Returns how far group time is ahead of calendar time, in milliseconds. Default 0. */
  leadMs?(): number;
  /** Returns the index of the last log entry that this process has applied. */
  applied(): number;
  /** Optional. Returns the cluster id; null while this process does not know it. Without it, watch positions name no cluster. */
  cluster?(): string | null;
  /** Optional. Returns the active state machine version; 0 if it is unknown. */
  machineVersion?(): number;
  /** Resolves when this process has applied the log entry at that index. */
  reaches(at: number, options?: CallOptions): Promise<unknown>;
}

/** Publish and subscribe, outside the log. Names and payloads are latin1 strings. */
export interface TopicPort {
  /** Sends a message after the earlier writes and messages of this process. Resolves with the number of subscribers. */
  publish(name: string, payload: string, options: CallOptions): Promise<number>;
  /** Returns the function that unsubscribes. */
  subscribe(name: string, listener: TopicListener): () => void;
}

/** Receives the events of one subscription. Its methods must not throw. */
export interface TopicListener {
  /** Called once every connected node forwards the topic's messages to this process. */
  subscribed(): void;
  message(payload: string): void;
  /** Called at each point in the stream where messages may be missing. */
  lost(): void;
  /** Called if the subscription was refused or has ended. */
  failed(error: SmaltiError): void;
}

/** A condition of a transaction: that a value is unchanged, or that a lock or a job is still held. */
export type Condition = KvCondition;

/** A value that was read, with a transaction condition that holds while the value is unchanged. */
export interface Seen<V> {
  /** The read includes all writes up to this log index. */
  readonly at: number;
  /** Undefined if there was no value. */
  readonly value: V | undefined;
  readonly unchanged: Condition;
}

/** The result of a write. */
export interface Changed {
  /** The log index of the write. Pass it to `reaches` to wait for the write in another process. */
  readonly at: number;
  /** False if the write had no effect, or its condition failed. */
  readonly changed: boolean;
}

/** The result of `compareExchange`. */
export interface Exchanged<V> {
  readonly at: number;
  readonly exchanged: boolean;
  /** The value after the call. */
  readonly current: V | undefined;
}

/**
 * A validator for written values, from any library that implements Standard Schema (https://standardschema.dev): Zod, Valibot, ArkType.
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

/** How the values of a collection are encoded and validated. */
export interface ValueOptions<V> {
  /**
   * Default: JSON, which `redis-cli` can show; for a set, text. Use `textCodec` for text that Redis clients write, `bytesCodec` for bytes,
   * and `cborCodec()` for values that JSON loses, such as a `Map`.
   */
  readonly codec?: Codec<V>;
  /** Validates each value before it is written. */
  readonly schema?: Schema<V>;
}

export const VALUE_OPTIONS: OptionNames<ValueOptions<unknown>> = { codec: true, schema: true };

/** Sends a command, which may use the operations of the newest state machine version. */
export function execute(
  client: Pick<KeyspaceClient, 'execute' | 'downgrades'>,
  command: KvCommand,
  options: CallOptions,
): Promise<Placed> {
  return client.execute(client.downgrades ? command : withFallbacks(command), options);
}

/** Picks the options that are passed on to the group. */
export function callOf({ signal, timeoutMs }: CallOptions): CallOptions {
  return {
    ...(signal === undefined ? {} : { signal }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  };
}

/** Converts a group time to a date in calendar time. */
export function dateOf(client: Pick<KeyspaceClient, 'leadMs'>, groupTime: number): Date {
  return new Date(groupTime - (client.leadMs?.() ?? 0));
}
