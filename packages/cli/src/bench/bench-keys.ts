import { randomBytes } from 'node:crypto';
import { encodeCommand } from '../requests/redis-socket.ts';
import type { LoadConnection } from './load-connection.ts';

/** The TTL of the keys, so that they disappear even if they cannot be deleted. */
const KEY_TTL_SECONDS = 3_600;
/** The maximum number of commands in a batch. */
const MAX_BATCH_COMMANDS = 100;
/** The approximate maximum size of a batch. */
const MAX_BATCH_BYTES = 1024 * 1024;
const LETTERS = 'abcdefghijklmnopqrstuvwxyz0123456789';

/** The keys that a benchmark writes, under a unique random prefix. */
export class BenchKeys {
  readonly prefix = `smalti-bench:${randomBytes(6).toString('hex')}:`;
  readonly count: number;
  readonly #connect: () => Promise<LoadConnection>;

  /** @param open returns a connection to any node, or throws. */
  constructor(count: number, open: () => Promise<LoadConnection>) {
    this.count = count;
    this.#connect = open;
  }

  get(number: number): string {
    return encodeCommand('GET', this.#nameOf(number));
  }

  set(number: number, value: string): string {
    return encodeCommand('SET', this.#nameOf(number), value, 'EX', String(KEY_TTL_SECONDS));
  }

  /**
   * Returns the total number of keys in the database.
   * @throws Error with the reply, if that is an error.
   */
  async databaseSize(): Promise<number> {
    const connection = await this.#connect();
    try {
      const line = await connection.ask(encodeCommand('DBSIZE'));
      return Number(requireSuccess(line).slice(1));
    } finally {
      connection.close();
    }
  }

  /**
   * Writes each key once.
   * @throws Error with the reply, if a write is refused.
   */
  async fill(value: string): Promise<void> {
    const batchSize = Math.max(1, Math.min(MAX_BATCH_COMMANDS, Math.floor(MAX_BATCH_BYTES / value.length)));
    await this.#sendInBatches(batchSize, (number) => this.set(number, value));
  }

  /**
   * Deletes the keys.
   * @throws Error if they cannot be deleted; the message says when they will expire.
   */
  async remove(): Promise<void> {
    try {
      await this.#sendInBatches(MAX_BATCH_COMMANDS, (number) => encodeCommand('DEL', this.#nameOf(number)));
    } catch (error) {
      const rest = `the keys under ${this.prefix} could not be deleted, and will expire in ${KEY_TTL_SECONDS / 60} minutes`;
      throw new Error(`${(error as Error).message}; ${rest}`, { cause: error });
    }
  }

  #nameOf(number: number): string {
    return `${this.prefix}${number % this.count}`;
  }

  async #sendInBatches(batchSize: number, commandOf: (number: number) => string): Promise<void> {
    const connection = await this.#connect();
    try {
      for (let at = 0; at < this.count; at += batchSize) {
        const length = Math.min(batchSize, this.count - at);
        const commands = Array.from({ length }, (_, i) => commandOf(at + i));
        for (const line of await connection.askAll(commands)) requireSuccess(line);
      }
    } finally {
      connection.close();
    }
  }
}

/** Returns a random value, so that storage cannot deduplicate it. */
export function randomText(bytes: number): string {
  return Array.from(randomBytes(bytes), (byte) => LETTERS[byte % LETTERS.length]).join('');
}

function requireSuccess(line: string | null): string {
  if (line === null) throw new Error('NO_ANSWER the connection was lost');
  if (line.startsWith('-')) throw new Error(line.slice(1));
  return line;
}
