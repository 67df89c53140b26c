import { redact } from './redact.ts';

/** As in Redis, an entry keeps this many words of a request, and this many bytes of each. */
const MAX_WORDS = 32;
const MAX_WORD_BYTES = 128;
/** The highest value of `slowlog-max-len`. */
export const MAX_SLOW_LOG_LENGTH = 10_000;

/** One entry of `SLOWLOG GET`. */
export interface SlowCommand {
  readonly id: number;
  /** The time of the reply, in milliseconds since 1970. */
  readonly time: number;
  readonly ms: number;
  /** The words as a JSON array. Encoding copies them, so an entry does not keep a large request in memory. */
  readonly words: string;
  readonly address: string;
  readonly clientName: string;
}

/** The most recent commands whose replies took long on this node. */
export class SlowLog {
  /**
   * In microseconds; a negative value turns the log off. It is ten times Redis's default, because the time
   * includes replication.
   */
  thresholdUs = 100_000;
  #maxLength = 128;
  /** Oldest first. Up to twice `maxLength` are held, so that old entries are dropped in bulk. */
  #entries: SlowCommand[] = [];
  #nextId = 0;

  get maxLength(): number {
    return this.#maxLength;
  }

  set maxLength(length: number) {
    this.#entries = this.#newestEntries(Math.min(length, this.#maxLength));
    this.#maxLength = length;
  }

  /** The entries, newest first. */
  get entries(): readonly SlowCommand[] {
    return this.#newestEntries(this.#maxLength).reverse();
  }

  /** Adds a command if it took at least the threshold. */
  record(
    name: string,
    words: readonly string[],
    ms: number,
    client: { readonly address: string; readonly name: string },
  ): void {
    if (ms * 1_000 < this.thresholdUs || this.thresholdUs < 0) return;
    this.#entries.push({
      id: this.#nextId++,
      time: Date.now(),
      ms,
      words: JSON.stringify(truncateWords(redact(name, words))),
      address: client.address,
      clientName: client.name,
    });
    if (this.#entries.length > 2 * this.#maxLength) this.#entries = this.#newestEntries(this.#maxLength);
  }

  reset(): void {
    this.#entries = [];
  }

  #newestEntries(count: number): SlowCommand[] {
    return this.#entries.slice(Math.max(0, this.#entries.length - count));
  }
}

function truncateWords(words: readonly string[]): readonly string[] {
  const kept = words.slice(0, words.length > MAX_WORDS ? MAX_WORDS - 1 : MAX_WORDS).map((word) => {
    const excess = word.length - MAX_WORD_BYTES;
    return excess > 0 ? `${word.slice(0, MAX_WORD_BYTES)}... (${excess} more bytes)` : word;
  });
  return kept.length < words.length ? [...kept, `... (${words.length - kept.length} more arguments)`] : kept;
}
