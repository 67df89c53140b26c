import type { Clock, Logger, Random, SmaltiError } from '@smalti/core';
import type { Changes, KvCommand, KvCondition, KvQuery, KvResult } from '@smalti/keyspace/internal/wire';
import type { Call, Consistency } from '../calls/call-options.ts';
import type { Placed } from '../calls/results.ts';
import type { Observers } from './observers.ts';

/** The connection of the typed API to a group that runs the keyspace. */
export interface KeyspaceClient {
  execute(command: KvCommand, options?: Call): Promise<Placed>;
  /**
   * Set if `execute` only adds the command to a transaction, whose steps share one limit on their results.
   */
  readonly isTransaction?: boolean;
  /** In a transaction, the stored values that it has read or that its option `if` names, by `readIdOf`. */
  readonly readValues?: Map<string, string>;
  /** Set for a client that has connected with a ticket, whose schemas the workers do not trust. */
  readonly hasTicket?: boolean;
  query(query: KvQuery, consistency: Consistency, options?: Call): Promise<Placed>;
  /** Runs a query on the local replica. */
  peek(query: KvQuery): KvResult;
  /**
   * Optional. Yields the result of a query in pages, all from one snapshot, and lets other work run in
   * between. A list can be split anywhere, and a page can be empty; any other result is a single page.
   * Without this member, iterators use `query` and read at most 64 MiB.
   */
  pages?(query: KvQuery, consistency: Consistency, options?: Call): AsyncIterable<KvResult>;
  /**
   * Optional. Like `peek`, but yields the result as `pages` does, from a snapshot that is taken during the
   * call. The caller must start iterating.
   */
  peekPages?(query: KvQuery): AsyncIterable<KvResult>;
  /**
   * Returns a condition that holds while a key, or one member of the key, still has its current value in the
   * local replica.
   */
  conditionOn(key: string, member?: string): KvCondition;
  /** Returns true if the condition holds in the local replica. */
  holds(condition: KvCondition): boolean;
  /** The recent changes of the local replica. */
  readonly changes: Changes;
  /** The observers of the local replica's locks and job queues. */
  readonly observers: Observers;
  /**
   * Optional. Counts this many workers of a queue for the dashboard and the metrics, until the returned
   * function is called.
   */
  countWorkers?(queue: string, workers: number): () => void;
  /** Optional support for publish and subscribe. Without it, `topic` cannot be used. */
  readonly topics?: TopicPort;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * Aborts when this process leaves the group. All calls fail from then on. If the reason is a `SmaltiError`
   * other than `GROUP_CLOSED`, loops throw it.
   */
  readonly ended: AbortSignal;
  readonly logger: Logger;
  /** Returns the current group time in milliseconds; null while this process does not know it. */
  time(): number | null;
  /** Returns how far group time is ahead of calendar time, in milliseconds. Default 0. */
  leadMs?(): number;
  /** Returns the index of the last log entry that this process has applied. */
  applied(): number;
  /**
   * Optional. Returns the cluster id; null while this process does not know it. Without it, watch positions
   * name no cluster.
   */
  cluster?(): string | null;
  /** Resolves when this process has applied the log entry at that index. */
  reaches(at: number, options?: Call): Promise<unknown>;
}

/** Publish and subscribe, outside the log. Names and payloads are latin1 strings. */
export interface TopicPort {
  /**
   * Sends a message after the earlier writes and messages of this process. Resolves with the number of
   * subscribers.
   */
  publish(name: string, payload: string, options: Call): Promise<number>;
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

/** Converts a group time to a date in calendar time. */
export function dateOf(client: Pick<KeyspaceClient, 'leadMs'>, groupTime: number): Date {
  return new Date(groupTime - (client.leadMs?.() ?? 0));
}

/** Identifies a value within a transaction, by its stored key and by its entry's name or its index. */
export function readIdOf(key: string, name: string | number = ''): string {
  return `${key.length} ${key}${name}`;
}
