import { fdatasyncSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';

/** The floor of a member: JSON texts in a `Map`, and a file that is synced once for the writes in flight. */
export class BareStore {
  readonly texts = new Map<string, string>();
  readonly #descriptor: number;
  readonly #unsynced: string[] = [];

  constructor(directory: string) {
    this.#descriptor = openSync(join(directory, 'bare-store'), 'w');
  }

  get(key: string): unknown {
    return JSON.parse(this.texts.get(key) ?? 'null');
  }

  /** @param width the number of writes that share a sync. */
  set(key: string, value: unknown, width: number): void {
    const text = JSON.stringify(value);
    this.texts.set(key, text);
    if (this.#unsynced.push(key + text) >= width)
      this.writeAndSync(Buffer.from(this.#unsynced.splice(0).join('')));
  }

  writeAndSync(bytes: Uint8Array): void {
    writeSync(this.#descriptor, bytes, 0, bytes.length, 0);
    fdatasyncSync(this.#descriptor);
  }
}
