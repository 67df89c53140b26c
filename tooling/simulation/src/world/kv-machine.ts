import { KvMachine as Keyspace } from '@smalti/collections';
import {
  type ApplyContext,
  ByteReader,
  ByteWriter,
  type Codec,
  RejectCommand,
  type Snapshot,
  type SnapshotSpan,
  type SnapshotStateMachine,
} from '@smalti/core';
import { kvCommands, kvResults } from '@smalti/keyspace/internal';
import { EMPTY_HISTORY, emptyValues, extendHistory, type HistoryDigest, KvSnapshot } from './kv-snapshot.ts';

/** A client's write. Each command has a unique id, so that it can be traced to its log position. */
export interface KvCommand {
  readonly id: number;
  /**
   * `poison` acts like `set` in programs that support it and makes other programs fail. It is always the
   * first command of its batch. The state machine always rejects a `refuse` command. In a `keyspace` command,
   * `value` holds a command for the product's own state machine.
   */
  readonly op: 'set' | 'append' | 'cas' | 'delete' | 'poison' | 'refuse' | 'keyspace';
  readonly key: string;
  readonly value: string;
  /** The value that `cas` expects. */
  readonly expected: string | null;
  /**
   * The number of later commands in the same batch. A batch is applied atomically, so the state at this entry
   * includes those commands too.
   */
  readonly more: number;
}

/**
 * The result of a command or query: the value before and after. For `keyspace`, `before` holds the group time
 * and the result from the product's state machine.
 */
export interface KvResult {
  readonly before: string | null;
  readonly value: string | null;
}

export function isSameResult(a: KvResult, b: KvResult): boolean {
  return a.before === b.before && a.value === b.value;
}

/** The state machine's signature, which is part of the group id. */
export const KV_SIGNATURE = 'smalti.test/kv/1';

/**
 * This limit is small enough that writes during a snapshot use both code paths: holding pending writes on the
 * heap, and copying blocks.
 */
const SPARE_HEAP_BYTES = 8 * 1024;

const OPS = ['set', 'append', 'cas', 'delete', 'poison', 'refuse', 'keyspace'] as const;

const commandCodec: Codec<KvCommand> = {
  encode: ({ id, op, key, value, expected, more }) =>
    new ByteWriter(64)
      .varint(id)
      .u8(OPS.indexOf(op) + (expected === null ? 0 : 16))
      .text(key)
      .text(value)
      .text(expected ?? '')
      .varint(more)
      .finish(),
  decode: (bytes) => {
    const reader = new ByteReader(bytes);
    const id = reader.varint();
    const head = reader.u8();
    const op = OPS[head % 16] ?? 'set';
    const [key, value, expected] = [reader.text(64), reader.text(1 << 20), reader.text(1 << 20)];
    const more = reader.varint();
    reader.end();
    // Reject a malformed keyspace command while decoding, so that it cannot stop a node.
    if (op === 'keyspace') kvCommands.decode(Buffer.from(value, 'latin1'));
    return { id, op, key, value, expected: head < 16 ? null : expected, more };
  },
};

const resultCodec: Codec<KvResult> = {
  encode: ({ before, value }) =>
    new ByteWriter(16)
      .u8((before === null ? 0 : 1) + (value === null ? 0 : 2))
      .text(before ?? '')
      .text(value ?? '')
      .finish(),
  decode: (bytes) => {
    const reader = new ByteReader(bytes);
    const head = reader.u8();
    const [before, value] = [reader.text(1 << 20), reader.text(1 << 20)];
    return { before: head % 2 === 1 ? before : null, value: head >= 2 ? value : null };
  },
};

const queryCodec: Codec<string> = {
  encode: (key) => new ByteWriter(16).text(key).finish(),
  decode: (bytes) => new ByteReader(bytes).text(64),
};

export const KV_CODECS = { commands: commandCodec, results: resultCodec, queries: queryCodec };

/** Computes the value that a command leaves, given the previous value. */
export function valueAfter(
  before: string | null,
  command: Pick<KvCommand, 'op' | 'value' | 'expected'>,
): string | null {
  const { op, value, expected } = command;
  if (op === 'set' || op === 'poison') return value;
  if (op === 'append') return (before ?? '') + value;
  if (op === 'delete' || op === 'keyspace') return null;
  if (op === 'refuse') return before;
  return before === expected ? value : before;
}

/** The position at which a command is applied, and the state machine version that applies it. */
export interface AppliedAt {
  readonly index: number;
  readonly term: number;
  readonly version: number;
}

/** Called as each command is applied. */
export type ApplyListener = (at: AppliedAt, command: KvCommand, result: KvResult) => void;

/** Called when the state machine fails on a command, halfway through applying it. */
export type FailListener = (at: AppliedAt, command: KvCommand) => void;

/** How a program handles poison commands. */
export interface PoisonHandling {
  /** The highest id of a poison command that the program can apply. */
  readonly maxPoisonId: number;
  readonly fails: FailListener;
}

/** Optional behaviours of a program that do not affect the state. */
export interface MachineQuirks {
  /** If true, the state machine sets deadlines, so that it is notified when time passes. */
  readonly alarms?: boolean;
  /** If true, the state machine applies commands in batches. */
  readonly batches?: boolean;
  /** If true, the state machine's checkpoints are incremental. */
  readonly incremental?: boolean;
}

/** One command in `ALARM_EVERY` sets an alarm, at most `MAX_ALARM_MS` ahead. */
const ALARM_EVERY = 16;
const MAX_ALARM_MS = 500;

/** Called whenever a restored state replaces the current one. */
export type RestoreListener = (values: Iterable<[string, string]>, trail: HistoryDigest) => void;

/** The simulation's state machine: a string key-value store plus a digest of its history. */
export class KvMachine implements SnapshotStateMachine<KvCommand, string, KvResult> {
  readonly descriptor = {
    name: 'seeds-kv',
    version: '1.0.0',
    contract: 'state-machine',
    contractVersion: 1,
  } as const;
  readonly signature = KV_SIGNATURE;
  readonly commands = commandCodec;
  readonly results = resultCodec;
  readonly queries = queryCodec;
  #values = emptyValues();
  #digest = EMPTY_HISTORY;
  readonly #valueSpans = new Map<string, SnapshotSpan>();
  /** The product's own strings, maps, lists, sets and sorted sets. */
  readonly #keyspace = new Keyspace();
  readonly #onApplied: ApplyListener;
  readonly #onRestored: RestoreListener;
  readonly #poisonHandling: PoisonHandling | null;
  readonly #quirks: MachineQuirks;
  readonly applyBatch?: NonNullable<SnapshotStateMachine<KvCommand, string, KvResult>['applyBatch']>;
  readonly nextDeadline?: () => number | null;
  readonly tick?: (context: Pick<ApplyContext, 'time'>) => void;
  /** Group time of the next alarm. */
  #alarmAt: number | null = null;

  /** @param poisonHandling null if the program can apply every command. */
  constructor(
    applied: ApplyListener,
    restored: RestoreListener,
    poisonHandling: PoisonHandling | null = null,
    quirks: MachineQuirks = {},
  ) {
    this.#onApplied = applied;
    this.#onRestored = restored;
    this.#poisonHandling = poisonHandling;
    this.#quirks = quirks;
    this.#keyspace.allowHeap(SPARE_HEAP_BYTES);
    if (quirks.alarms) {
      this.nextDeadline = () => {
        const next = this.#keyspace.nextDeadline();
        return this.#alarmAt === null || next === null
          ? (this.#alarmAt ?? next)
          : Math.min(this.#alarmAt, next);
      };
      this.tick = ({ time }) => {
        if (this.#alarmAt !== null && this.#alarmAt <= time) this.#alarmAt = null;
        this.#keyspace.tick({ time });
      };
    }
    if (quirks.batches) this.applyBatch = (commands, contexts) => this.#applyAll(commands, contexts);
  }

  get values(): Iterable<[string, string]> {
    return this.#values.entries();
  }

  #applyAll(commands: readonly KvCommand[], contexts: readonly ApplyContext[]): (KvResult | Error)[] {
    return commands.map((command, i) => {
      try {
        return this.apply(command, contexts[i] as ApplyContext);
      } catch (error) {
        if (error instanceof RejectCommand) return error;
        throw error;
      }
    });
  }

  apply(
    command: KvCommand,
    { at, version, time = 0 }: Pick<ApplyContext, 'at' | 'version'> & Partial<ApplyContext>,
  ): KvResult {
    if (command.op === 'refuse') throw new RejectCommand('unwanted', `command ${command.id} is not wanted`);
    if (this.#quirks.alarms && command.id % ALARM_EVERY === 0)
      this.#alarmAt ??= time + (command.id % MAX_ALARM_MS);
    const before =
      command.op === 'keyspace'
        ? this.#applyToKeyspace(command.value, { at, time })
        : (this.#values.get(command.key) ?? null);
    const value = valueAfter(before, command);
    if (value === null) this.#values.delete(command.key);
    else this.#values.set(command.key, value);
    const poisonHandling = this.#poisonHandling;
    const { index, term } = at;
    if (command.op === 'poison' && poisonHandling !== null && command.id > poisonHandling.maxPoisonId) {
      poisonHandling.fails({ index, term, version }, command);
      throw new Error(`cannot go on with command ${command.id}`);
    }
    this.#digest = extendHistory(this.#digest, index, command.id);
    const result = { before, value };
    this.#onApplied({ index, term, version }, command, result);
    return result;
  }

  #applyToKeyspace(command: string, context: Pick<ApplyContext, 'at' | 'time'>): string {
    const result = this.#keyspace.apply(kvCommands.decode(Buffer.from(command, 'latin1')), context);
    return `${context.time} ${Buffer.from(kvResults.encode(result)).toString('latin1')}`;
  }

  query(key: string): KvResult {
    const value = this.#values.get(key) ?? null;
    return { before: value, value };
  }

  createSnapshot(_version?: number): Snapshot {
    return this.withSpans(
      new KvSnapshot(this.#values.clone(), this.#digest, this.#keyspace.createSnapshot()),
    );
  }

  emptySnapshot(_version?: number): Snapshot {
    return this.withSpans(new KvSnapshot());
  }

  /** Gives a snapshot this machine's spans, if its checkpoints are incremental. */
  protected withSpans(snapshot: KvSnapshot): KvSnapshot {
    snapshot.valueSpans = this.#quirks.incremental === true ? this.#valueSpans : null;
    return snapshot;
  }

  installSnapshot(snapshot: Snapshot): void {
    if (!(snapshot instanceof KvSnapshot)) throw new TypeError('a snapshot of another machine');
    this.#values = snapshot.values.clone();
    this.#digest = snapshot.history ?? EMPTY_HISTORY;
    this.#keyspace.installSnapshot(snapshot.keyspace);
    this.#onRestored(this.values, this.#digest);
  }

  /** Index of the last command that is in the state. */
  get last(): number {
    return this.#digest.last;
  }

  /** Flips bits of the state that no client sees, so that this replica diverges from the others. */
  flipHiddenBits(bits: number): void {
    this.#digest = { ...this.#digest, sum: (this.#digest.sum ^ bits) >>> 0 };
  }
}
