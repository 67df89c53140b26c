import { conditionBytes, type KvCondition } from '@smalti/keyspace';
import type { RespCommand } from './commands/command.ts';
import { WORD_OVERHEAD } from './resp-parser.ts';

/** What a word counts for besides its bytes: no command is longer in the log than its words with that. */
const WORD_BYTES = 8;

/** A command that waits for `EXEC`. */
export interface QueuedCommand {
  readonly command: RespCommand;
  readonly words: readonly string[];
}

/** What a connection has to say of its next transaction: the keys that it watches, and the commands since `MULTI`. */
export class Transaction {
  /** The longest entry, in bytes. */
  readonly #maxBytes: number;
  readonly #watched = new Map<string, KvCondition>();
  #queue: QueuedCommand[] = [];
  #bytes = 0;
  #words = 0;
  #open = false;
  #spoiled = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** True between `MULTI` and `EXEC`. */
  get open(): boolean {
    return this.#open;
  }

  /** True if a command was refused since `MULTI`: nothing will be carried out. */
  get spoiled(): boolean {
    return this.#spoiled;
  }

  /** Of the entry, at most. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Memory that it takes, in bytes, about. */
  get held(): number {
    return this.#bytes + this.#words * WORD_OVERHEAD;
  }

  get conditions(): readonly KvCondition[] {
    return [...this.#watched.values()];
  }

  get commands(): readonly QueuedCommand[] {
    return this.#queue;
  }

  begin(): void {
    this.#open = true;
  }

  /** Keys have to stay as they are; what one held at the first look counts. False if that would be too much to say. */
  watch(conditions: readonly KvCondition[]): boolean {
    for (const each of conditions) {
      if (this.#watched.has(each.key)) continue;
      this.#watched.set(each.key, each);
      this.#bytes += conditionBytes(each);
    }
    return this.#bytes <= this.#maxBytes;
  }

  /** False if the transaction is too long with it: it is spoiled then. */
  add(command: RespCommand, words: readonly string[]): boolean {
    // Kept for nothing otherwise, and without a bound.
    if (this.#spoiled) return true;
    for (const word of words) this.#bytes += WORD_BYTES + word.length;
    this.#words += words.length;
    if (this.#bytes > this.#maxBytes) this.spoil();
    else this.#queue.push({ command, words });
    return !this.#spoiled;
  }

  spoil(): void {
    this.#spoiled = true;
    this.#queue = [];
  }
}
