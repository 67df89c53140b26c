import type { KvMachine } from '@smalti/keyspace';
import type { KeyWatch } from '@smalti/keyspace/internal';
import { WORD_OVERHEAD_BYTES } from '../protocol/resp-parser.ts';

/**
 * The overhead added for each argument, so that a request's computed size is an upper bound on its size in
 * the log.
 */
const WORD_FRAMING_BYTES = 8;

/**
 * The size of a condition that checks a guard (a replicated change detector for a watched key), in bytes,
 * excluding the guarded key.
 */
const GUARD_BYTES = 24;
/** Tracking a watched key takes about as much memory as this many command arguments. */
const WATCH_OVERHEAD_WORDS = 8;
/** The same for a queued command, besides its arguments. */
const COMMAND_OVERHEAD_WORDS = 2;

/** A command that waits for `EXEC`. */
export interface QueuedCommand {
  /** The command's name in lower case. */
  readonly name: string;
  readonly words: readonly string[];
}

interface TransactionLimits {
  readonly maxCommandBytes: number;
  readonly maxTransactionBytes: number;
}

/** A connection's next transaction: its watched keys, and the commands since `MULTI`. */
export class Transaction {
  readonly #limits: TransactionLimits;
  #watch: KeyWatch | null = null;
  #isReleased = false;
  #queue: QueuedCommand[] = [];
  #bytes = 0;
  #wordCount = 0;
  #isOpen = false;
  #isAborted = false;

  constructor(limits: TransactionLimits) {
    this.#limits = limits;
  }

  /** True between `MULTI` and `EXEC`. */
  get open(): boolean {
    return this.#isOpen;
  }

  /** True from `WATCH` or `MULTI` until the transaction ends. */
  get hasBegun(): boolean {
    return this.#isOpen || this.#watch !== null;
  }

  /** True if a command was refused since `MULTI`, so that `EXEC` will abort. */
  get isAborted(): boolean {
    return this.#isAborted;
  }

  /** An upper bound on the size of the log entry. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The approximate memory held, in bytes. */
  get held(): number {
    return this.#bytes + this.#wordCount * WORD_OVERHEAD_BYTES;
  }

  get commands(): readonly QueuedCommand[] {
    return this.#queue;
  }

  begin(): void {
    this.#isOpen = true;
  }

  /**
   * Starts to watch the keys that are not watched yet. Returns false if their conditions do not fit into a
   * log entry. They will refer to guards (replicated change detectors), instead of containing values.
   */
  watch(machine: KvMachine, keys: readonly string[], db = 0): boolean {
    // The connection has closed while the WATCH waited.
    if (this.#isReleased) return true;
    this.#watch ??= machine.watch();
    for (const key of keys) {
      if (this.#watch.add(key, db) === null) continue;
      this.#bytes += GUARD_BYTES + key.length;
      this.#wordCount += WATCH_OVERHEAD_WORDS;
      if (this.#bytes > this.#limits.maxCommandBytes) return false;
    }
    return true;
  }

  /** Hands the watch over to the caller, who must release it. Returns null if no key is watched. */
  takeWatch(): KeyWatch | null {
    const watch = this.#watch;
    this.#watch = null;
    return watch;
  }

  /** Stops watching. */
  release(): void {
    this.#isReleased = true;
    this.takeWatch()?.release();
  }

  /**
   * Queues a command. If that makes the transaction too large, marks the transaction as failed, so that
   * `EXEC` aborts, and returns false.
   */
  add(name: string, words: readonly string[]): boolean {
    // A transaction that is already marked as failed never runs, and queueing its commands would use
    // unbounded memory.
    if (this.#isAborted) return true;
    for (const word of words) this.#bytes += WORD_FRAMING_BYTES + word.length;
    this.#wordCount += words.length + COMMAND_OVERHEAD_WORDS;
    if (this.#bytes > this.#limits.maxTransactionBytes) this.abort();
    // The parser's array has spare capacity, which would more than double the memory of a short command.
    else this.#queue.push({ name, words: words.slice() });
    return !this.#isAborted;
  }

  /** Makes `EXEC` abort, and frees what the transaction holds. */
  abort(): void {
    this.#isAborted = true;
    this.#queue = [];
    this.takeWatch()?.release();
    [this.#bytes, this.#wordCount] = [0, 0];
  }
}
