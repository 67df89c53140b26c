import type { Database } from '../operation/database.ts';
import { type EventClass, enablesClass } from '../operation/event-flags.ts';
import type { KeyState, KeyWrite } from '../operation/events.ts';
import type { AnyOperation } from '../operation/operation.ts';
import type { KvResult } from '../operation/result.ts';
import { storedEventFlags } from '../types/keys/notify.ts';
import { lastMessageIndex } from '../types/keys/publish.ts';
import { readStream } from '../types/streams/stream.ts';
import type { LiveDatabases } from './live-database.ts';
import type { KvStep } from './types.ts';

/** A message on a channel or a sharded channel. */
type Message = Extract<KvStep, { readonly op: 'publish' }>;

/**
 * Receives the keyspace notifications and the logged messages of one node, in log order. Its methods must
 * neither throw nor change the machine.
 */
export interface NotificationSink {
  /** The `notify-keyspace-events` flags that apply as long as the group has not stored any. */
  readonly defaultFlags: string;
  /** If set, no keyspace notifications are generated. */
  readonly wantsOnlyMessages?: boolean;
  publish(channel: string, payload: string): void;
  /**
   * Called when a checkpoint has replaced the state, so that the events of the entries in between are
   * missing.
   */
  lost(): void;
  /** Receives a message of a script or a transaction. */
  message?(kind: 'channel' | 'shard', channel: string, payload: string): void;
  /** Called before the first message or notification of the log entry at `index`. */
  flushing?(index: number): void;
  /** Called after the last message or notification of a log entry. */
  flushed?(): void;
  /** Called when a checkpoint has replaced the state, and the entries in between have published a message. */
  lostMessages?(): void;
}

const ABSENT: KeyState = { expiry: undefined, entries: 0, hasConsumer: false };

/**
 * Derives keyspace notifications and messages from the commands that one node applies. The notifier never
 * writes the state, and exists only while the node has subscribers.
 */
export class Notifier {
  readonly #databases: LiveDatabases;
  readonly #sink: NotificationSink;
  /** The active notification flags, or empty if they enable no channel. Null if they must be read again. */
  #flags: string | null = null;
  /** The notifications and messages of the entry that is being applied. */
  readonly #events: (readonly [channel: string, payload: string, kind?: Message['kind']])[] = [];
  #eventCountAtBegin = 0;

  constructor(live: LiveDatabases, sink: NotificationSink) {
    this.#databases = live;
    this.#sink = sink;
  }

  /** Runs a step, and records its events. */
  run(operation: AnyOperation, database: Database, step: KvStep): KvResult {
    const rule = this.#activeFlags === '' ? null : (operation.events ?? null);
    if (step.op === 'notify') this.#flags = null;
    if (step.op === 'publish') this.#events.push([step.channel, step.payload, step.kind]);
    if (rule === null) return operation.run(database, step);
    const before = new Map(
      writableKeys(operation, step).map((key) => [
        idOf(database.number, key),
        this.#stateOf(step, database.number, key),
      ]),
    );
    const written = new Set<string>();
    this.#databases.onWrite = (db, key) => written.add(idOf(db, key));
    const result = operation.run(database, step);
    this.#databases.onWrite = null;
    if (result.kind === 'error') return result;
    const at = (key: string, db = database.number): KeyWrite => ({
      isWritten: written.has(idOf(db, key)),
      before: before.get(idOf(db, key)) ?? ABSENT,
      after: this.#stateOf(step, db, key),
      emit: (eventClass, event) => this.#addEvent(eventClass, db, key, event),
    });
    rule(step, at, result);
    return result;
  }

  expired(db: number, key: string): void {
    this.#addEvent('x', db, key, 'expired');
  }

  /** Begins a transaction that can be rolled back. */
  begin(): void {
    this.#eventCountAtBegin = this.#events.length;
  }

  /** @param counts true to commit, false to drop the events since `begin`. */
  end(counts: boolean): void {
    if (counts) return;
    this.#events.length = this.#eventCountAtBegin;
    this.#flags = null;
  }

  /**
   * Publishes the events of the log entry that was just applied.
   * @param isNew is false if this node has applied the entry before. Its events are then dropped.
   */
  flush(isNew: boolean): void {
    if (this.#events.length === 0) return;
    const events = this.#events.splice(0);
    if (!isNew) return;
    this.#sink.flushing?.(this.#databases.entry.index);
    for (const [channel, payload, kind] of events) {
      if (kind === undefined) this.#sink.publish(channel, payload);
      else this.#sink.message?.(kind, channel, payload);
    }
    this.#sink.flushed?.();
  }

  /**
   * Must be called after a snapshot was installed.
   * @param appliedIndex is the newest entry that this node has ever applied.
   */
  onSnapshotInstalled(appliedIndex: number): void {
    const wasActive = this.#flags !== null && this.#flags !== '';
    this.#flags = null;
    if (wasActive || this.#activeFlags !== '') this.#sink.lost();
    if (lastMessageIndex(this.#databases.system) > /* mark: last-delivered-entry */ appliedIndex)
      this.#sink.lostMessages?.();
  }

  get #activeFlags(): string {
    if (this.#flags !== null) return this.#flags;
    const flags = storedEventFlags(this.#databases.system) ?? this.#sink.defaultFlags;
    this.#flags = /[KE]/.test(flags) && this.#sink.wantsOnlyMessages !== true ? flags : '';
    return this.#flags;
  }

  #addEvent(eventClass: EventClass, db: number, key: string, event: string): void {
    const flags = this.#activeFlags;
    if (!enablesClass(flags, eventClass)) return;
    if (flags.includes('K')) this.#events.push([`__keyspace@${db}__:${key}`, event]);
    if (flags.includes('E')) this.#events.push([`__keyevent@${db}__:${event}`, key]);
  }

  #stateOf(step: KvStep, db: number, key: string): KeyState {
    const database: Database = this.#databases.at(db);
    const expiry = database.expiry(key);
    if (database.typeOf(key) !== 'stream') return { ...ABSENT, expiry };
    return readStream(database, key, (stream) => ({
      expiry,
      entries: stream?.length ?? 0,
      hasConsumer:
        'consumer' in step &&
        step.consumer !== null &&
        stream?.hasConsumer(step.group, step.consumer) === true,
    })) as KeyState;
  }
}

function idOf(db: number, key: string): string {
  return `${db} ${key}`;
}

/**
 * Returns the keys whose state must be recorded before a step runs, because the step's event rule may need
 * it.
 */
function writableKeys(operation: AnyOperation, step: KvStep): string[] {
  const touches = operation.touches(step);
  if (touches === 'all') return 'to' in step && typeof step.to === 'string' ? [step.to] : [];
  return touches.filter(([right]) => right === 'write').map(([, key]) => key);
}
